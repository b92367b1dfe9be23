package dev.muster.crdt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.StoreBackedValues.SlotCounter;
import dev.muster.crdt.StoreBackedValues.SlotMultiRegister;
import dev.muster.crdt.StoreBackedValues.SlotRegister;
import dev.muster.crdt.StoreBackedValues.SlotSet;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.HybridTime;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.CounterSlot;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.keyspace.KeySlot;
import dev.muster.crdt.keyspace.WriteGate;
import dev.muster.crdt.replication.Handles;
import dev.muster.membership.threads.ApplicationCode;
import dev.muster.membership.threads.NodeThreads;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class StoreTest {
    private static final ApplicationCode CALLER = new ApplicationCode(NodeThreads.standalone("test"));

    private static final long NOW = 1_700_000_000_000L;
    private static final Key SET = new Key("set", Key.Type.SET);

    private final CrdtStore store = new CrdtStore(1, new HybridClock(60_000), () -> NOW);
    private final HandleContext handleContext = Handles.handleContext(Runnable::run);

    @Test
    void only_the_first_write_runs_the_wake_up() {
        SlotSet<String> set = new SlotSet<>(store.slot(SET), Element.strings(), store, handleContext);
        List<String> wakeUps = new ArrayList<>();
        store.setWakeUp(() -> wakeUps.add("woken"));

        set.add("a");
        set.add("b");

        assertThat(wakeUps).hasSize(1);
    }

    @Test
    void an_addition_to_a_counter_runs_the_wake_up_before_it_is_flushed() {
        CounterSlot counter = store.counterSlot(new Key("counter", Key.Type.COUNTER));
        List<String> wakeUps = new ArrayList<>();
        store.setWakeUp(() -> wakeUps.add("woken"));

        counter.add(1);

        assertThat(wakeUps).hasSize(1);
    }

    @Test
    void an_empty_oversized_or_malformed_key_is_rejected() {
        for (String key : List.of("", "\uD800")) {
            assertThatThrownBy(() -> CrdtStore.requireValidKey(key)).isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> CrdtStore.requireValidKey("x".repeat(1025)))
                .isInstanceOf(TooLarge.class)
                .hasMessage("key [" + "x".repeat(32) + "...] must have at most 1024 bytes, had 1025");
        assertThat(CrdtStore.requireValidKey("x".repeat(1024))).hasSize(1024);
    }

    @Test
    void an_oversized_element_is_rejected_with_the_key_and_limit_and_changes_nothing() {
        Key registerKey = new Key("register", Key.Type.REGISTER);
        Key multiKey = new Key("multi", Key.Type.MULTI_REGISTER);
        SlotSet<String> set = new SlotSet<>(store.slot(SET), Element.strings(), store, handleContext);
        SlotRegister<String> register =
                new SlotRegister<>(store.slot(registerKey), Element.strings(), store, handleContext);
        SlotMultiRegister<String> multi =
                new SlotMultiRegister<>(store.slot(multiKey), Element.strings(), store, handleContext);
        Map<String, Consumer<String>> writes = Map.of("set", set::add, "register", register::set, "multi", multi::set);

        writes.forEach((key, write) -> assertThatThrownBy(() -> write.accept("x".repeat(65_537)))
                .isInstanceOfSatisfying(
                        TooLarge.class,
                        error ->
                                assertThat(List.of(error.bytes(), error.most())).containsExactly(65_537, 65_536))
                .hasMessage("an element of [" + key + "] must have at most 65536 bytes, had 65537"));

        requireThatNothingWasWritten();
    }

    private void requireThatNothingWasWritten() {
        for (int number = 0; number < Key.SHARDS; number++) {
            assertThat(store.shard(number)).isSameAs(Shard.EMPTY);
        }
    }

    @Test
    void a_second_type_for_a_key_is_rejected_unless_another_node_wrote_it_concurrently() {
        CounterSlot counter = store.counterSlot(Handles.counter("set"));
        Key flag = new Key("set", Key.Type.FLAG);
        assertThat(store.slot(flag).key()).as("nothing was written").isEqualTo(flag);
        counter.add(3);

        for (int time = 0; time < 2; time++) {
            assertThatThrownBy(() -> store.slot(SET))
                    .isInstanceOfSatisfying(
                            WrongType.class, error -> assertThat(error.key()).isEqualTo("set"))
                    .hasMessageContaining("was requested as a SET but holds a COUNTER");
        }
        requireThatNothingWasWritten();

        store.join(SET.shard(), Shard.EMPTY.written(2, SET, new byte[1], CausalContext.EMPTY));

        assertThat(AWSet.in(store.shard(SET.shard()), SET).size()).isEqualTo(1);
        assertThat(store.slot(SET).key()).isEqualTo(SET);
        assertThat(store.counterSlot(Handles.counter("set")).value()).isEqualTo(3);
    }

    @Test
    void a_key_can_have_another_type_once_its_value_was_deleted() {
        CounterSlot counter = store.counterSlot(Handles.counter("set"));
        counter.add(3);
        store.drainDirtyShards(shard -> {});
        assertThatThrownBy(() -> store.slot(new Key("set", Key.Type.FLAG))).isInstanceOf(WrongType.class);

        store.delete(counter.key());

        assertThat(store.slot(new Key("set", Key.Type.FLAG)).key().name()).isEqualTo("set");
    }

    @Test
    void unreferenced_slots_are_garbage_collected_without_losing_counter_additions() {
        List<Long> seen = new ArrayList<>();
        new SlotCounter(store.counterSlot(Handles.counter("watched")), store, handleContext).subscribe(seen::add);
        WeakReference<CounterSlot> counted = new WeakReference<>(store.counterSlot(Handles.counter("counted")));
        store.counterSlot(Handles.counter("counted")).add(5);
        store.drainDirtyShards(shard -> {});

        long deadline = System.nanoTime() + Duration.ofMinutes(2).toNanos();
        while (counted.get() != null) {
            assertThat(System.nanoTime() - deadline).isNegative();
            System.gc();
        }
        store.counterSlot(Handles.counter("watched")).add(1);
        store.counterSlot(Handles.counter("counted")).add(1);
        store.drainDirtyShards(shard -> {});

        assertThat(seen).containsExactly(0L, 1L);
        assertThat(store.counterSlot(Handles.counter("counted")).value()).isEqualTo(6);
    }

    @Test
    void concurrent_writes_are_all_applied_and_flushed_as_deltas() throws Exception {
        CounterSlot counter = store.counterSlot(Handles.counter("c"));
        List<Callable<Void>> writers = new ArrayList<>();
        for (int thread = 0; thread < 4; thread++) {
            writers.add(() -> {
                for (int i = 0; i < 10_000; i++) {
                    counter.add(1);
                }
                return null;
            });
        }

        ExecutorService threads = Executors.newFixedThreadPool(4);
        for (Future<Void> writer : threads.invokeAll(writers)) {
            writer.get();
            store.drainDirtyShards(shard -> {});
        }
        threads.shutdown();
        store.drainDirtyShards(shard -> {});

        assertThat(counter.value()).isEqualTo(40_000);
        assertThat(PNCounter.in(store.shard(counter.shardNumber()), counter.key())
                        .value())
                .isEqualTo(40_000);
    }

    @Test
    void a_counter_is_not_marked_dirty_before_it_is_enqueued() {
        CounterSlot[] counter = new CounterSlot[1];
        List<Long> queued = new ArrayList<>();
        counter[0] = new CounterSlot(Handles.counter("c"), new HashSet<>(), 1, new WriteGate(), slot -> {
            queued.add(slot.value());
            if (slot.value() < 2) {
                counter[0].add(1);
            }
        });

        counter[0].add(1);

        assertThat(queued).containsExactly(1L, 2L);
    }

    @Test
    void a_register_write_wins_over_the_value_it_read_even_if_that_clock_was_far_ahead() {
        Key key = new Key("r", Key.Type.REGISTER);
        HybridTime wild = HybridTime.ofMillis(NOW + 3_600_000);
        store.join(key.shard(), LWWRegister.in(Shard.EMPTY, key).written(wild, 99, new byte[] {1}));
        SlotRegister<byte[]> register = new SlotRegister<>(store.slot(key), Element.bytes(), store, handleContext);

        register.set(new byte[] {2});

        assertThat(LWWRegister.in(store.shard(key.shard()), key).time()).isEqualTo(wild.next());
        assertThat(register.value()).contains(new byte[] {2});
        assertThat(store.nextTimestampAfter(HybridTime.ZERO).millis())
                .as("our clock stayed")
                .isEqualTo(NOW);
    }

    @Test
    void a_subscriber_gets_the_value_now_then_changes_and_nothing_after_it_is_closed() {
        SlotCounter counter = new SlotCounter(store.counterSlot(Handles.counter("c")), store, handleContext);
        List<Long> seen = new ArrayList<>();
        counter.add(5);

        var subscription = counter.subscribe(seen::add);
        counter.increment();
        counter.add(0);
        subscription.close();
        counter.increment();

        assertThat(seen).containsExactly(5L, 6L);
    }

    @Test
    void a_slow_subscriber_gets_the_newest_value_only() {
        List<Runnable> queue = new ArrayList<>();
        SlotCounter counter =
                new SlotCounter(store.counterSlot(Handles.counter("c")), store, Handles.handleContext(queue::add));
        List<Long> seen = new ArrayList<>();

        var subscription = counter.subscribe(seen::add);
        for (int i = 0; i < 100; i++) {
            counter.increment();
        }
        assertThat(queue).hasSize(1);
        while (!queue.isEmpty()) {
            queue.remove(0).run();
        }
        subscription.close();

        assertThat(seen).containsExactly(100L);
    }

    @Test
    void a_subscriber_that_throws_stays_subscribed() {
        HandleContext guarded = Handles.handleContext(task -> CALLER.run("A subscriber", task::run));
        SlotCounter counter = new SlotCounter(store.counterSlot(Handles.counter("c")), store, guarded);
        List<Long> seen = new ArrayList<>();

        var subscription = counter.subscribe(value -> {
            seen.add(value);
            throw new IllegalStateException("on purpose");
        });
        counter.increment();
        subscription.close();

        assertThat(seen).containsExactly(0L, 1L);
    }

    @Test
    void a_value_a_subscriber_failed_on_does_not_count_as_delivered() {
        List<Runnable> signals = new ArrayList<>();
        HandleContext manual = Handles.handleContext(task -> signals.add(() -> CALLER.run("A subscriber", task::run)));
        SlotCounter counter = new SlotCounter(store.counterSlot(Handles.counter("c")), store, manual);
        List<Long> seen = new ArrayList<>();
        var subscription = counter.subscribe(value -> {
            seen.add(value);
            if (value == 1) {
                throw new IllegalStateException("on purpose");
            }
        });
        signals.remove(0).run();
        counter.increment();
        signals.remove(0).run();
        counter.add(1);
        counter.add(-1);
        signals.remove(0).run();
        subscription.close();

        assertThat(seen).containsExactly(0L, 1L, 1L);
    }

    @Test
    void an_error_in_a_subscriber_does_not_end_its_subscription() {
        SlotCounter counter = new SlotCounter(store.counterSlot(Handles.counter("c")), store, handleContext);
        List<Long> seen = new ArrayList<>();
        var subscription = counter.subscribe(value -> {
            seen.add(value);
            if (value == 1) {
                throw new AssertionError("on purpose");
            }
        });

        assertThatThrownBy(counter::increment).isInstanceOf(AssertionError.class);
        counter.increment();
        subscription.close();

        assertThat(seen).containsExactly(0L, 1L, 2L);
    }

    @Test
    void a_map_token_covers_unflushed_counter_additions_and_has_no_content_hash() {
        KeySlot map = store.slot(new Key("map", Key.Type.MAP));
        store.counterSlot(map.key().in("clicks", Key.Type.COUNTER)).add(1);

        SessionToken token = store.createToken(map);

        assertThat(token.seen()).containsEntry(map.shardNumber(), CausalContext.of(1, 1, 1));
        assertThat(token.content()).isZero();
    }
}
