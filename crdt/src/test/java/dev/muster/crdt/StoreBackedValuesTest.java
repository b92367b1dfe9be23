package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.CoalescingNotifier;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.replication.Handles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StoreBackedValuesTest {
    private final CrdtStore store = new CrdtStore(1, new HybridClock(60_000), () -> 1_700_000_000_000L);
    private final StoreBackedValues values =
            new StoreBackedValues.TopLevel(store, Handles.handleContext(Runnable::run));

    @Test
    void a_map_holds_values_of_all_types_and_lists_the_fields_that_were_written() {
        MapHandle user = values.maps().get("user:7");
        user.counters().get("visits").add(3);
        user.sets().get("tags", Element.strings()).add("new");
        user.registers().get("name", Element.strings()).set("Ann");
        user.flags().get("dark").enable();
        user.maps().get("address").registers().get("city", Element.strings()).set("Bern");
        user.counters().get("never used");
        store.drainDirtyShards(shard -> {});

        assertThat(user.fields()).containsExactly("address", "dark", "name", "tags", "visits");
        assertThat(user.contains("address")).isTrue();
        assertThat(user.contains("add")).isFalse();
        assertThat(user.maps().get("address").key()).isEqualTo("address");
        assertThat(user.counters().get("visits").value()).isEqualTo(3);
        assertThat(values.maps().get("user:70").fields()).isEmpty();
    }

    @Test
    void removing_a_field_removes_its_nested_values_and_the_field_can_be_reused() {
        MapHandle map = values.maps().get("map");
        CounterHandle counter = map.maps().get("inner").counters().get("clicks");
        counter.add(5);
        map.maps().get("inner").sets().get("tags", Element.longs()).add(1L);

        map.remove("inner");

        assertThat(map.fields()).isEmpty();
        assertThat(counter.value()).isZero();
        counter.add(2);
        store.drainDirtyShards(shard -> {});
        assertThat(map.fields()).containsExactly("inner");
        assertThat(counter.value()).isEqualTo(2);
    }

    @Test
    void a_map_listener_is_notified_of_fields_added_or_removed_at_any_depth() {
        MapHandle map = values.maps().get("map");
        List<Set<String>> seen = new ArrayList<>();

        var subscription = map.subscribe(seen::add);
        map.flags().get("dark").enable();
        map.maps().get("inner").flags().get("beta").enable();
        map.flags().get("dark").enable();
        map.delete();
        subscription.close();

        assertThat(seen).containsExactly(Set.of(), Set.of("dark"), Set.of("dark", "inner"), Set.of());
    }

    @Test
    void a_reset_undoes_earlier_additions_and_a_deleted_key_can_have_another_type() {
        CounterHandle counter = values.counters().get("key");
        counter.add(7);
        counter.reset();
        counter.add(2);
        assertThat(counter.value()).isEqualTo(2);
        store.drainDirtyShards(shard -> {});
        assertThat(counter.value()).isEqualTo(2);

        RegisterHandle<String> register = values.registers().get("other", Element.strings());
        register.set("a");
        register.delete();

        assertThat(register.value()).isEmpty();
    }

    @Test
    void concurrent_updates_of_a_register_on_one_node_all_count() {
        RegisterHandle<Long> register = values.registers().get("sum", Element.longs());

        IntStream.range(0, 2000).parallel().forEach(number -> register.update(0L, sum -> sum + 1));

        assertThat(register.value()).contains(2000L);
    }

    @Test
    void an_update_runs_again_if_the_register_is_written_meanwhile() {
        RegisterHandle<String> register = values.registers().get("text", Element.strings());
        List<String> arguments = new ArrayList<>();

        register.update("initial", text -> {
            if (arguments.isEmpty()) {
                CompletableFuture.runAsync(() -> register.set("other")).join();
            }
            arguments.add(text);
            return text + "!";
        });

        assertThat(arguments).containsExactly("initial", "other");
        assertThat(register.value()).contains("other!");
    }

    @Test
    void an_update_that_fails_leaves_the_register_unchanged() {
        RegisterHandle<String> register = values.registers().get("text", Element.strings());
        register.set("a");

        assertThatThrownBy(() -> register.update("", text -> text.repeat(70_000)))
                .isInstanceOf(TooLarge.class);

        assertThat(register.value()).contains("a");
    }

    @Test
    void an_update_of_a_multi_value_register_includes_a_value_that_arrives_meanwhile() {
        MultiRegisterHandle<String> register = values.registers().multi("text", Element.strings());
        Key key = new Key("text", Key.Type.MULTI_REGISTER);
        register.set("a");

        register.update(all -> {
            store.join(key.shard(), MVRegister.in(Shard.EMPTY, key).written(2, new byte[] {'b'}));
            return String.join("+", all);
        });

        assertThat(register.values()).containsExactly("a+b");
    }

    @Test
    void a_grow_only_counter_rejects_negative_amounts_and_writes_nothing_for_zero() {
        GrowOnlyCounterHandle counter = values.counters().growOnly("total");
        GrowOnlySetHandle<String> set = values.sets().growOnly("seen", Element.strings());
        counter.add(2);
        set.add("a");
        store.drainDirtyShards(shard -> {});
        List<Integer> written = new ArrayList<>();

        assertThatThrownBy(() -> counter.add(-1)).isInstanceOf(IllegalArgumentException.class);
        counter.add(0);
        store.drainDirtyShards(written::add);

        assertThat(counter.value()).isEqualTo(2);
        assertThat(set.values()).containsExactly("a");
        assertThat(written).isEmpty();
    }

    @Test
    void a_field_name_that_is_too_long_with_its_maps_or_contains_the_separator_is_rejected() {
        MapHandle map = values.maps().get("x".repeat(600));

        assertThatThrownBy(() -> map.counters().get("y".repeat(600)))
                .isInstanceOf(TooLarge.class)
                .hasMessageContaining("including the keys of its enclosing maps")
                .hasMessageContaining("1201");
        assertThatThrownBy(() -> values.counters().get("a\0b"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("U+0000");
    }

    @Test
    void a_key_cannot_be_both_a_map_and_another_type() {
        values.maps().get("map").flags().get("dark").enable();

        assertThatThrownBy(() -> values.counters().get("map"))
                .isInstanceOf(WrongType.class)
                .hasMessageContaining("MAP");
    }

    @Test
    void a_large_value_is_deleted_in_steps_and_writes_between_the_steps_are_kept() {
        MapHandle map = values.maps().get("map");
        SetHandle<Long> set = map.sets().get("set", Element.longs());
        new Random(1).longs(3000).forEach(set::add);
        int shard = new Key("map", Key.Type.MAP).shard();
        CrdtStore other = new CrdtStore(2, new HybridClock(60_000), () -> 0);
        other.join(shard, store.shard(shard).whole());
        List<Integer> here = new ArrayList<>();
        List<Integer> there = new ArrayList<>();
        new StoreBackedValues.TopLevel(other, Handles.handleContext(Runnable::run))
                .maps()
                .get("map")
                .sets()
                .get("set", Element.longs())
                .subscribe(now -> there.add(now.size()));
        set.subscribe(now -> {
            here.add(now.size());
            if (now.size() == 1976) {
                assertThat(CompletableFuture.runAsync(() -> set.add(7L))).succeedsWithin(Duration.ofMinutes(2));
            }
        });

        map.remove("set");
        other.join(shard, store.shard(shard).whole());

        assertThat(here).containsExactly(3000, 1976, 1977, 953, 1);
        assertThat(there).containsExactly(3000, 2049, 1025, 1);
        assertThat(set.values()).containsExactly(7L);
    }

    @Test
    void a_listener_is_called_at_most_once_per_interval_and_gets_the_last_value() {
        CounterHandle counter = values.counters().get("clicks");
        List<Long> daily = new ArrayList<>();
        counter.subscribe(Duration.ofDays(1), daily::add);
        CompletableFuture<Long> all = new CompletableFuture<>();
        counter.subscribe(Duration.ofMillis(20), value -> {
            if (value == 10_000) {
                all.complete(value);
            }
        });

        for (int click = 0; click < 10_000; click++) {
            counter.increment();
        }

        assertThat(all).succeedsWithin(Duration.ofMinutes(2));
        assertThat(daily).containsExactly(0L);
        assertThatThrownBy(() -> counter.subscribe(Duration.ofSeconds(-1), daily::add))
                .hasMessageStartingWith("interval must be positive");
    }

    @Test
    void a_flush_terminates_even_if_a_counter_is_incremented_during_each_write() {
        CounterHandle counter = values.maps().get("map").counters().get("hot");
        store.slot(new Key("map", Key.Type.MAP))
                .addListener(new CoalescingNotifier(Runnable::run, () -> counter.add(counter.value() < 1000 ? 1 : 0)));

        store.drainDirtyShards(shard -> {});

        assertThat(counter.value()).isEqualTo(2);
    }
}
