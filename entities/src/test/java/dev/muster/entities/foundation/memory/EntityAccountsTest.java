package dev.muster.entities.foundation.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests how the accounts of an {@link EntityMemory} share a heap whose occupancy the test sets. */
class EntityAccountsTest {
    private static final long HEAP_BYTES = 100_000_000;
    private static final long PERCENT = HEAP_BYTES / 100;

    private final FakeHeap heap = new FakeHeap();
    private final EntityMemory memory = new EntityMemory(HEAP_BYTES, heap);
    private final AtomicLong evictedBytes = new AtomicLong();
    private final EntityMemory.Account sessions = memory.open(bytes -> {}, false);
    private final EntityMemory.Account payments = memory.open(this::evictPayments, true);
    private final List<String> resumedCauses = new ArrayList<>();

    private static final class FakeHeap extends Heap {
        long used = 10 * PERCENT;
        long collected;
        long eden;

        @Override
        long edenBytes() {
            return eden;
        }

        @Override
        long maxBytes() {
            return HEAP_BYTES;
        }

        @Override
        long usedBytes() {
            return used;
        }

        @Override
        long collectedBytes() {
            return collected;
        }

        @Override
        double collectedOldOccupancy() {
            return (double) collected / HEAP_BYTES;
        }
    }

    @Test
    void one_of_many_types_may_use_all_the_room() {
        IntStream.range(0, 100).forEach(type -> memory.open(bytes -> {}, true));

        hold(sessions, 59 * PERCENT);

        assertThat(sessions.isFull()).isFalse();
        assertThat(start(sessions, 10)).isEqualTo(10);
    }

    @Test
    void only_the_type_that_holds_the_memory_is_refused() {
        IntStream.range(0, 100).forEach(type -> memory.open(bytes -> {}, true));

        hold(sessions, 65 * PERCENT);

        assertThat(sessions.isFull()).isTrue();
        assertThat(start(payments, 1000)).isEqualTo(1000);
        assertThat(payments.isFull()).isFalse();
        assertThat(evictedBytes).hasValue(0);
    }

    @Test
    void a_second_type_that_outgrows_its_share_leaves_room_for_a_third() {
        EntityMemory.Account games = memory.open(bytes -> {}, false);
        hold(sessions, 60 * PERCENT);

        hold(games, 5 * PERCENT);

        assertThat(games.isFull()).isTrue();
        assertThat(start(payments, 1000)).isEqualTo(1000);
    }

    @Test
    void a_type_is_not_refused_for_entities_that_grow_while_they_leave() {
        EntityMemory.Account documents = memory.open(bytes -> {}, true);
        hold(sessions, 60 * PERCENT);
        documents.addLeaving(PERCENT);

        hold(documents, 10 * PERCENT);
        memory.tick(System.nanoTime());

        assertThat(documents.isFull()).isFalse();
    }

    @Test
    void a_stored_type_is_not_refused_before_its_entities_have_been_asked_to_leave() {
        EntityMemory.Account documents = memory.open(bytes -> {}, true);
        hold(documents, 30 * PERCENT);
        memory.tick(System.nanoTime());

        memory.assumeHeap(HEAP_BYTES / 10);

        assertThat(documents.isFull()).isFalse();
    }

    @Test
    void a_stored_type_is_refused_if_none_of_its_entities_can_leave() {
        EntityMemory.Account watched = memory.open(bytes -> {}, true);

        hold(watched, 61 * PERCENT);
        memory.tick(System.nanoTime());

        assertThat(watched.isFull()).isTrue();
    }

    @Test
    void each_start_evicts_another_entity_while_the_heap_is_full() {
        start(payments, 100);
        heap.used = 90 * PERCENT;

        assertThat(start(payments, 1000)).isEqualTo(1000);

        assertThat(payments.bytes()).isEqualTo(100L * EntityMemory.ENTITY_BYTES);
    }

    @Test
    void a_burst_waits_while_the_heap_is_full() {
        start(payments, 1000);
        heap.used = 90 * PERCENT;

        long begun = IntStream.range(0, 1000)
                .filter(number -> payments.tryBeginLoad(newLoad("pay")))
                .count();

        assertThat(begun).isBetween(16L, 17L);
    }

    @Test
    void garbage_does_not_stop_entities_that_cannot_be_evicted() {
        start(sessions, 100);
        heap.used = 99 * PERCENT;

        assertThat(start(sessions, 1000)).isEqualTo(1000);
        assertThat(sessions.isFull()).isFalse();
    }

    @Test
    void a_large_eden_evicts_no_entity() {
        start(payments, 100);
        heap.used = 85 * PERCENT;
        heap.eden = 60 * PERCENT;

        assertThat(start(payments, 1000)).isEqualTo(1000);
        assertThat(evictedBytes).hasValue(0);
    }

    @Test
    void a_type_that_has_grown_in_a_full_heap_is_refused_once_a_collection_frees_nothing() {
        start(sessions, 100);
        heap.used = 95 * PERCENT;
        start(sessions, 100);

        heap.collected = heap.used;

        assertThat(sessions.isFull()).isTrue();
        assertThat(payments.isFull()).isFalse();
    }

    @Test
    void the_data_of_the_application_stops_no_type() {
        heap.used = 93 * PERCENT;
        heap.collected = heap.used;

        assertThat(start(sessions, 1000)).isEqualTo(1000);
        assertThat(start(payments, 1000)).isEqualTo(1000);
        assertThat(evictedBytes).hasValue(0);
    }

    @Test
    void a_read_does_not_start_behind_a_burst_of_writes() {
        List<EntityMemory.Load> writes =
                IntStream.range(0, 100).mapToObj(number -> newLoad("write")).toList();
        writes.forEach(payments::tryBeginLoad);
        payments.tryBeginLoad(newLoad("read"));

        writes.subList(0, 3).forEach(payments::endLoad);

        assertThat(resumedCauses).containsExactly("write", "read", "write");
    }

    private void evictPayments(long bytes) {
        evictedBytes.addAndGet(bytes);
        payments.add(-bytes);
    }

    private void hold(EntityMemory.Account account, long bytes) {
        heap.used += bytes;
        account.add(bytes);
    }

    /** Starts entities one after another until one has to wait, and returns their number. */
    private int start(EntityMemory.Account account, int count) {
        for (int started = 0; started < count; started++) {
            EntityMemory.Load load = newLoad("start");
            if (!account.tryBeginLoad(load)) {
                return started;
            }
            account.add(EntityMemory.ENTITY_BYTES);
            account.recordEstimate(EntityMemory.ENTITY_BYTES);
            account.endLoad(load);
        }
        return count;
    }

    private EntityMemory.Load newLoad(String cause) {
        EntityMemory.Loader loader = new EntityMemory.Loader() {
            @Override
            public void onRoom() {
                resumedCauses.add(cause);
            }

            @Override
            public void onFull() {}
        };
        return new EntityMemory.Load(loader, cause);
    }
}
