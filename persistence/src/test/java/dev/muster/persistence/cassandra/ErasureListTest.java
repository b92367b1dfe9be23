package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.cassandra.ErasureStore.Job;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ErasureListTest {
    private final Random random = new Random(1);
    private final SimulatedPartitions partitions = new SimulatedPartitions(random, 0);
    private final SimulatedErasureStore store = new SimulatedErasureStore(partitions);
    private final ErasureList list = listWithClockAhead(Duration.ZERO);
    private long attempts;

    @Test
    void a_new_node_reads_no_tombstone_of_the_erasures_that_have_finished() {
        finishErasuresFor(100);
        idleFor(2);
        long tombstones = store.tombstonesRead();
        int requests = partitions.requests();

        List<Job> jobs = result(listWithClockAhead(Duration.ZERO).read(10));

        assertThat(jobs).isEmpty();
        assertThat(store.tombstonesRead()).isEqualTo(tombstones);
        assertThat(partitions.requests() - requests).isEqualTo(3);
    }

    @Test
    void an_idle_listing_takes_about_three_requests_for_days() {
        int listings = 20_000;

        idleFor(listings);

        assertThat(partitions.requests()).isLessThan(listings * 31 / 10);
    }

    @Test
    void an_unfinished_job_stays_listed_and_does_not_make_later_listings_slower() {
        Job stuck = result(list.add(nextAttempt()));
        finishErasuresFor(100);
        idleFor(2);
        int requests = partitions.requests();

        List<Job> jobs = result(list.read(10));

        assertThat(jobs).containsExactly(stuck);
        assertThat(partitions.requests() - requests).isEqualTo(4);
    }

    @Test
    void a_limited_listing_returns_the_oldest_jobs_and_loses_none_of_the_others() {
        Job first = result(list.add(nextAttempt()));
        idleFor(2);
        Job second = result(list.add(nextAttempt()));
        idleFor(2);

        assertThat(result(list.read(1))).containsExactly(first);
        result(store.remove(first));
        assertThat(result(list.read(1))).containsExactly(second);
    }

    @Test
    void a_job_is_listed_although_other_nodes_move_the_cursor_while_it_is_added() {
        for (int round = 0; round < 2000; round++) {
            CompletableFuture<Job> added =
                    listWithClockAhead(Duration.ofSeconds(-random.nextInt(30))).add(nextAttempt());
            CompletableFuture<?> listed = listWithClockAhead(Duration.ofSeconds(random.nextInt(30)))
                    .read(10)
                    .thenCompose(jobs -> list.read(10));
            while (partitions.step()) {
                store.advance(Duration.ofMillis(random.nextInt(500)));
            }

            assertThat(listed).isCompleted();
            assertThat(result(list.read(10))).as("round %d", round).containsExactly(added.join());
            result(store.remove(added.join()));
        }
    }

    private void finishErasuresFor(int seconds) {
        for (int second = 0; second < seconds; second++) {
            for (int erasure = 0; erasure < 10; erasure++) {
                result(store.remove(result(list.add(nextAttempt()))));
            }
            store.advance(Duration.ofSeconds(1));
        }
    }

    private void idleFor(int listings) {
        for (int listing = 0; listing < listings; listing++) {
            store.advance(Duration.ofSeconds(10));
            result(list.read(10));
        }
    }

    private ErasureList listWithClockAhead(Duration skew) {
        return new ErasureList(store, store, store.clock(skew));
    }

    private ErasureAttempt nextAttempt() {
        return new ErasureAttempt("Type|" + attempts++, 0, 1, Erasure.GENERATION_SPAN, 1);
    }

    private <T> T result(CompletableFuture<T> operation) {
        while (!operation.isDone()) {
            assertThat(partitions.step()).isTrue();
        }
        return operation.join();
    }
}
