package dev.muster.runtime.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.store.StateFence;
import dev.muster.persistence.store.Erasures;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.States;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ErasureJobsTest {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    private final FakeStore store = new FakeStore();

    @Test
    void an_erasure_that_fails_delays_no_other_and_is_counted_until_it_succeeds() {
        List.of("A|1", "A|2", "A|3").forEach(id -> store.listed.add(new Erasures.Unfinished(id, 1 << 20, NOW)));
        store.failingId = "A|1";
        ErasureFinisher finisher = new ErasureFinisher(store);

        finisher.runRound().join();
        assertThat(store.listed).extracting(Erasures.Unfinished::persistenceId).containsExactly("A|1");
        assertThat(finisher.failedCount()).isEqualTo(1);

        store.failingId = "";
        finisher.runRound().join();
        assertThat(store.listed).isEmpty();
        assertThat(finisher.failedCount()).isZero();
    }

    @Test
    void a_restart_continues_a_sweep_from_its_last_checkpoint() {
        LeftoverSweep first = sweepAt(NOW);
        while (store.swept.size() < LeftoverSweep.STEPS_PER_CHECKPOINT + 5) {
            first.step().join();
        }
        store.swept.clear();

        runToEnd(sweepAt(NOW));

        assertThat(store.swept).startsWith(LeftoverSweep.STEPS_PER_CHECKPOINT).endsWith(FakeStore.LAST_POSITION);
    }

    @Test
    void a_finished_sweep_is_repeated_only_after_a_week() {
        runToEnd(sweepAt(NOW));
        store.swept.clear();

        assertThat(sweepAt(NOW.plus(Duration.ofDays(6))).step().join()).isEqualTo(Duration.ofDays(1));
        assertThat(store.swept).isEmpty();
        runToEnd(sweepAt(NOW.plus(Duration.ofDays(7))));
        assertThat(store.swept).hasSize(FakeStore.LAST_POSITION + 1);
    }

    @Test
    void a_wrong_clock_does_not_postpone_the_sweep_for_years() {
        runToEnd(sweepAt(NOW.plus(Duration.ofDays(3650))));

        assertThat(sweepAt(NOW).step().join()).isZero();
    }

    @Test
    void a_position_of_another_store_restarts_the_sweep() {
        store.progress = new SerializedValue(20, "", "at x".getBytes(StandardCharsets.UTF_8));
        LeftoverSweep sweep = sweepAt(NOW);
        sweep.step().join();

        assertThat(sweep.step()).isCompletedExceptionally();
        runToEnd(sweep);
        assertThat(store.swept).startsWith(0);
    }

    private LeftoverSweep sweepAt(Instant now) {
        return new LeftoverSweep(store, store, Clock.fixed(now, ZoneOffset.UTC));
    }

    private static void runToEnd(LeftoverSweep sweep) {
        Duration delay;
        do {
            delay = sweep.step().join();
        } while (delay.compareTo(LeftoverSweep.STEP_PAUSE) <= 0);
    }

    private static final class FakeStore implements Erasures, States {
        static final int LAST_POSITION = 250;

        final List<Unfinished> listed = new ArrayList<>();
        final List<Integer> swept = new ArrayList<>();
        String failingId = "";
        SerializedValue progress = SerializedValue.ABSENT;
        long storedRevision;

        @Override
        public CompletableFuture<List<Unfinished>> listUnfinished(int limit) {
            return CompletableFuture.completedFuture(List.copyOf(listed));
        }

        @Override
        public CompletableFuture<?> finish(Unfinished erasure) {
            return erasure.persistenceId().equals(failingId)
                    ? CompletableFuture.failedFuture(new IllegalStateException("locked"))
                    : CompletableFuture.completedFuture(listed.remove(erasure));
        }

        @Override
        public CompletableFuture<SweepStep> sweep(Optional<String> after) {
            return CompletableFuture.completedFuture(after.orElse("0"))
                    .thenApply(Integer::parseInt)
                    .thenApply(position -> {
                        swept.add(position);
                        return new SweepStep(
                                0, position == LAST_POSITION ? Optional.empty() : Optional.of("" + (position + 1)));
                    });
        }

        @Override
        public CompletableFuture<FencedState> acquireFence(String persistenceId) {
            return CompletableFuture.completedFuture(new FencedState(new StateFence(1, 1, storedRevision), progress));
        }

        @Override
        public CompletableFuture<?> write(String persistenceId, StateFence held, long revision, SerializedValue state) {
            assertThat(revision).isEqualTo(++storedRevision);
            progress = state;
            return CompletableFuture.completedFuture(true);
        }

        @Override
        public CompletableFuture<Long> readRevision(String persistenceId) {
            return CompletableFuture.completedFuture(storedRevision);
        }
    }
}
