package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.cassandra.FencedLog.FencingMode;
import dev.muster.persistence.cassandra.FencedLog.Head;
import dev.muster.persistence.cassandra.PartitionStore.HeadUpdate;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A new owner never reuses the number of an acknowledged event. */
class FencedLogRecoveryTest {
    private static final int PARTITION_EVENTS = 10;

    private final SimulatedPartitions partitions = new SimulatedPartitions(new Random(1), 0);

    @Test
    void unfenced_events_are_found_after_the_type_has_switched_to_fenced_writes() {
        write(recover(FencingMode.AT_RECOVERY), 5);

        assertThat(recover(FencingMode.EVERY_WRITE).cachedLastPartition().highestSequenceNr())
                .isEqualTo(5);
    }

    @Test
    void a_loss_at_the_end_of_a_full_partition_fails_the_next_write() {
        FencedLog owner = recover(FencingMode.EVERY_WRITE);
        write(owner, PARTITION_EVENTS);
        Head full = owner.cachedLastPartition().head();
        run(partitions.compareAndSet(
                        new HeadUpdate(new PartitionKey("a", 0), full, full.withHighestSequenceNr(8), List.of())))
                .join();

        CompletableFuture<Boolean> next = run(owner.writeOrFail(List.of(event(PARTITION_EVENTS + 1))));

        assertThat(next).failsWithin(Duration.ZERO).withThrowableThat().withCauseInstanceOf(LostWritesException.class);
        assertThat(recover(FencingMode.EVERY_WRITE).cachedLastPartition().highestSequenceNr())
                .isEqualTo(PARTITION_EVENTS);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void a_lost_partition_does_not_hide_those_after_it(int lost) {
        write(recover(FencingMode.EVERY_WRITE), 25);
        partitions.lose(lost);

        FencedLog reader = new FencedLog("a", partitions, PARTITION_EVENTS, FencingMode.EVERY_WRITE, () -> {});
        assertThat(run(reader.findLastPartition(1)).join().highestSequenceNr()).isEqualTo(25);
        for (int recovery = 0; recovery < 2; recovery++) {
            assertThat(recover(FencingMode.EVERY_WRITE).cachedLastPartition().highestSequenceNr())
                    .isEqualTo(25);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void a_lost_partition_of_an_erased_generation_does_not_hide_the_next(int lostGeneration) {
        FencedLog owner = recover(FencingMode.EVERY_WRITE);
        write(owner, 3);
        for (long end : List.of(Erasure.GENERATION_SPAN, 2 * Erasure.GENERATION_SPAN)) {
            run(owner.deleteUpToOrFail(end)).join();
            run(owner.writeOrFail(List.of(event(end + 1)))).join();
        }
        partitions.lose(lostGeneration * Erasure.GENERATION_SPAN / PARTITION_EVENTS);

        assertThat(recover(FencingMode.EVERY_WRITE).cachedLastPartition().highestSequenceNr())
                .isEqualTo(2 * Erasure.GENERATION_SPAN + 1);
    }

    private FencedLog recover(FencingMode fencingMode) {
        FencedLog log = new FencedLog("a", partitions, PARTITION_EVENTS, fencingMode, () -> {});
        run(log.acquireFence(1)).join();
        return log;
    }

    private void write(FencedLog log, int events) {
        for (int number = 1; number <= events; number++) {
            run(log.writeOrFail(List.of(event(number)))).join();
        }
    }

    private <T> CompletableFuture<T> run(CompletableFuture<T> operation) {
        while (!operation.isDone()) {
            partitions.step();
        }
        return operation;
    }

    private static SerializedEvent event(long sequenceNr) {
        PersistentRepr event = PersistentRepr.apply("event", sequenceNr, "a", "", false, ActorRef.noSender(), "writer");
        return new SerializedEvent(event, SerializedValue.ABSENT, SerializedValue.ABSENT);
    }
}
