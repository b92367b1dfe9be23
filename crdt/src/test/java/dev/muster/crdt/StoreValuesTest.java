package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.Notification;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.replication.Handles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class StoreValuesTest {
    private final Store store = new Store(1, new HybridClock(60_000), () -> 1_700_000_000_000L);
    private final StoreValues values = new StoreValues.Outermost(store, Handles.watching(Runnable::run));

    @Test
    void a_map_holds_values_of_all_types_and_maps_and_knows_those_that_something_was_written_to() {
        MapHandle user = values.maps().get("user:7");
        user.counters().get("visits").add(3);
        user.sets().get("tags", Element.strings()).add("new");
        user.registers().get("name", Element.strings()).set("Ann");
        user.flags().get("dark").enable();
        user.maps().get("address").registers().get("city", Element.strings()).set("Bern");
        user.counters().get("never used");
        store.flush(shard -> {});

        assertThat(user.fields()).containsExactly("address", "dark", "name", "tags", "visits");
        assertThat(user.contains("address")).isTrue();
        assertThat(user.contains("add")).isFalse();
        assertThat(user.maps().get("address").key()).isEqualTo("address");
        assertThat(user.counters().get("visits").value()).isEqualTo(3);
        assertThat(values.maps().get("user:70").fields()).isEmpty();
    }

    @Test
    void what_is_removed_from_a_map_goes_with_all_that_is_in_it_and_begins_anew() {
        MapHandle map = values.maps().get("map");
        CounterHandle counter = map.maps().get("inner").counters().get("clicks");
        counter.add(5);
        map.maps().get("inner").sets().get("tags", Element.longs()).add(1L);

        map.remove("inner");

        assertThat(map.fields()).isEmpty();
        assertThat(counter.value()).isZero();
        counter.add(2);
        store.flush(shard -> {});
        assertThat(map.fields()).containsExactly("inner");
        assertThat(counter.value()).isEqualTo(2);
    }

    @Test
    void who_watches_a_map_hears_of_names_that_come_and_go_at_any_depth() {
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
    void a_reset_takes_back_what_was_counted_before_it_and_a_deleted_key_can_have_another_type() {
        CounterHandle counter = values.counters().get("key");
        counter.add(7);
        counter.reset();
        counter.add(2);
        assertThat(counter.value()).isEqualTo(2);
        store.flush(shard -> {});
        assertThat(counter.value()).isEqualTo(2);

        RegisterHandle<String> register = values.registers().get("other", Element.strings());
        register.set("a");
        register.delete();

        assertThat(register.value()).isEmpty();
    }

    @Test
    void what_only_grows_refuses_to_shrink_and_costs_nothing_when_nothing_changes() {
        GrowOnlyCounterHandle counter = values.counters().growOnly("total");
        GrowOnlySetHandle<String> set = values.sets().growOnly("seen", Element.strings());
        counter.add(2);
        set.add("a");
        store.flush(shard -> {});
        List<Integer> written = new ArrayList<>();

        assertThatThrownBy(() -> counter.add(-1)).isInstanceOf(IllegalArgumentException.class);
        counter.add(0);
        store.flush(written::add);

        assertThat(counter.value()).isEqualTo(2);
        assertThat(set.values()).containsExactly("a");
        assertThat(written).isEmpty();
    }

    @Test
    void a_name_that_would_be_too_long_with_its_maps_or_looks_like_a_path_is_an_error() {
        MapHandle map = values.maps().get("x".repeat(600));

        assertThatThrownBy(() -> map.counters().get("y".repeat(600)))
                .isInstanceOf(TooLarge.class)
                .hasMessageContaining("with those of the maps it is in")
                .hasMessageContaining("1201");
        assertThatThrownBy(() -> values.counters().get("a\0b"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("U+0000");
    }

    @Test
    void a_key_is_a_map_or_something_else() {
        values.maps().get("map").flags().get("dark").enable();

        assertThatThrownBy(() -> values.counters().get("map"))
                .isInstanceOf(WrongType.class)
                .hasMessageContaining("MAP");
    }

    @Test
    void a_large_value_is_deleted_in_steps_here_and_elsewhere_and_what_is_written_between_them_stays() {
        MapHandle map = values.maps().get("map");
        SetHandle<Long> set = map.sets().get("set", Element.longs());
        new Random(1).longs(3000).forEach(set::add);
        int shard = new Key("map", Key.Type.MAP).shard();
        Store other = new Store(2, new HybridClock(60_000), () -> 0);
        other.join(shard, store.shard(shard).whole());
        List<Integer> here = new ArrayList<>();
        List<Integer> there = new ArrayList<>();
        new StoreValues.Outermost(other, Handles.watching(Runnable::run))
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
    void a_listener_is_called_once_in_its_interval_and_gets_the_last_value() {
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
    void a_flush_ends_although_a_counter_is_added_to_during_each_of_its_writes() {
        CounterHandle counter = values.maps().get("map").counters().get("hot");
        store.slot(new Key("map", Key.Type.MAP))
                .watch(new Notification(Runnable::run, () -> counter.add(counter.value() < 1000 ? 1 : 0)));

        store.flush(shard -> {});

        assertThat(counter.value()).isEqualTo(2);
    }
}
