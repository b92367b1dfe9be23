package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the number of requests that an id needs after repeated erasures, and that they leave no rows behind. */
class RepeatedErasureTest {
    private static final long PARTITION_EVENTS = 10_000;
    private static final long SPAN = Erasure.GENERATION_SPAN;

    private final SimulatedPartitions partitions = new SimulatedPartitions(new Random(1), 0);

    @ParameterizedTest
    @CsvSource({"1, 6", "30, 12", "1000, 22"})
    void activation_takes_a_logarithmic_number_of_requests(int erasures, int maxRequests) {
        liveAndErase(erasures);
        write(recovered(), 1);
        int before = partitions.requests();

        FencedLog log = recovered();

        assertThat(log.cachedLastPartition().highestSequenceNr()).isEqualTo(erasures * SPAN + 1);
        assertThat(partitions.requests() - before).isLessThanOrEqualTo(maxRequests);
    }

    @Test
    void a_reader_finds_the_last_partition_with_a_logarithmic_number_of_requests() {
        liveAndErase(1000);
        int before = partitions.requests();

        long deletedTo = result(newLog().readDeletionWatermark(1));

        assertThat(deletedTo).isEqualTo(1000 * SPAN);
        assertThat(partitions.requests() - before).isLessThanOrEqualTo(22);
    }

    @ParameterizedTest
    @CsvSource({"0", "2", "30", "1000"})
    void erasing_takes_a_constant_number_of_requests(int erasures) {
        liveAndErase(erasures);
        FencedLog log = recovered();
        write(log, 1);
        int before = partitions.requests();

        result(erase(log));

        assertThat(partitions.requests() - before).isLessThanOrEqualTo(8);
        assertThat(partitions.liveRows()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_next_erasure_removes_the_rows_of_interrupted_ones(boolean isUpgraded) {
        if (isUpgraded) {
            partitions.upgrade();
        }
        FencedLog first = recovered();
        write(first, 1);
        partitions.failErasing(true);
        for (int attempt = 0; attempt < 5; attempt++) {
            assertThat(run(erase(recovered()))).isCompletedExceptionally();
        }
        partitions.failErasing(false);

        result(erase(recovered()));

        assertThat(partitions.liveRows()).isEmpty();
    }

    @Test
    void a_generation_longer_than_the_span_is_recovered_and_erased_completely() {
        liveAndErase(3);
        FencedLog log = recovered();
        for (int i = 0; i < 500; i++) {
            write(log, 5_001);
        }
        result(log.deleteUpToOrFail(3 * SPAN + 20_000));
        FencedLog next = recovered();
        assertThat(next.cachedLastPartition().highestSequenceNr())
                .isEqualTo(log.cachedLastPartition().highestSequenceNr());

        result(erase(next));

        assertThat(partitions.liveRows()).isEmpty();
    }

    private void liveAndErase(int times) {
        for (int i = 0; i < times; i++) {
            FencedLog log = recovered();
            write(log, 1);
            result(erase(log));
        }
    }

    private static CompletableFuture<Boolean> erase(FencedLog log) {
        return log.deleteUpToOrFail((log.cachedLastPartition().highestSequenceNr() / SPAN + 1) * SPAN);
    }

    /** Writes one event, whose number is {@code step} above the highest. */
    private void write(FencedLog log, long step) {
        PersistentRepr event = PersistentRepr.apply(
                "event",
                log.cachedLastPartition().highestSequenceNr() + step,
                "a",
                "",
                false,
                ActorRef.noSender(),
                "writer");
        result(log.writeOrFail(List.of(new SerializedEvent(event, SerializedValue.ABSENT, SerializedValue.ABSENT))));
    }

    private FencedLog recovered() {
        FencedLog log = newLog();
        result(log.acquireFence(0));
        return log;
    }

    private FencedLog newLog() {
        return new FencedLog("a", partitions, PARTITION_EVENTS);
    }

    private <T> T result(CompletableFuture<T> operation) {
        return run(operation).join();
    }

    private <T> CompletableFuture<T> run(CompletableFuture<T> operation) {
        while (!operation.isDone()) {
            assertThat(partitions.step()).isTrue();
        }
        return operation;
    }
}
