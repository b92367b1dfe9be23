package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.persistence.cassandra.PartitionStore.HeadUpdate;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.plugin.LostWritesException;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A new owner never reuses the number of an acknowledged event. */
class FencedLogRecoveryTest {
    private static final int PARTITION_EVENTS = 10;

    private final SimulatedPartitions partitions = new SimulatedPartitions(new Random(1), 0);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void events_that_an_earlier_release_wrote_without_the_fence_are_found(boolean isUpgraded) {
        long epoch = recover().cachedLastPartition().head().epoch();
        for (int number = 1; number <= 5; number++) {
            partitions.addUnfenced(0, epoch, event(number));
        }
        if (isUpgraded) {
            partitions.upgrade();
        }

        assertThat(run(new FencedLog("a", partitions, PARTITION_EVENTS).findAllWrites(1))
                        .join()
                        .highestSequenceNr())
                .isEqualTo(5);
        assertThat(recover().cachedLastPartition().highestSequenceNr()).isEqualTo(5);
    }

    @Test
    void provisional_rows_that_have_lost_their_head_keep_their_numbers() {
        partitions.upgrade();
        FencedLog owner = recover();
        write(owner, 3);
        partitions.lose(0);
        run(owner.writeOrFail(List.of(event(4)))).join();

        assertThat(recover().cachedLastPartition().highestSequenceNr()).isEqualTo(4);
    }

    @ParameterizedTest
    @CsvSource({"false, false, 2", "false, true, 2", "true, false, 2", "true, true, 2", "true, true, 0"})
    void a_lost_activation_is_reported_and_its_epoch_is_not_reused(
            boolean isFirstReleased, boolean isLostReleased, int lostWrites) {
        partitions.upgrade();
        FencedLog first = recover();
        write(first, 3);
        if (isFirstReleased) {
            run(first.release()).join();
        }
        FencedLog lost = recover();
        Head lostHead = lost.cachedLastPartition().head();
        for (int number = 4; number < 4 + lostWrites; number++) {
            run(lost.writeOrFail(List.of(event(number)))).join();
        }
        if (isLostReleased) {
            run(lost.release()).join();
        }
        run(partitions.compareAndSet(new HeadUpdate(
                        new PartitionKey("a", 0),
                        lostHead,
                        first.cachedLastPartition().head(),
                        List.of())))
                .join();

        assertThatThrownBy(this::recover).hasMessageContaining("lost the acknowledged activation of [a]");

        Tail next = recover().cachedLastPartition();
        assertThat(next.highestSequenceNr()).isEqualTo(3 + lostWrites);
        assertThat(next.head().epoch()).isGreaterThan(lostHead.epoch() + 1);
        assertThat(partitions.events(0, 0)).hasSize(3 + lostWrites).allMatch(entry -> next.isFinal(entry.row()));
    }

    @Test
    void a_writer_stops_trusting_a_counter_that_has_gone_backward() {
        partitions.upgrade();
        recover();
        FencedLog owner = recover(); // Raises the counter to 1.
        write(owner, 2);
        partitions.loseTakeovers();
        run(owner.writeOrFail(List.of(event(3)))).join();

        recover(); // Raises it to 1 again.

        assertThat(run(owner.writeOrFail(List.of(event(4))))).isCompletedExceptionally();
        assertThat(partitions.counterLosses()).isOne();
    }

    @Test
    void a_release_spares_the_other_entities_of_a_process_a_takeover() {
        partitions.upgrade();
        FencedLog owner = recover();
        write(owner, 3);
        UUID process = owner.cachedLastPartition().head().writer();

        run(owner.release()).join();

        assertThat(recover().cachedLastPartition().highestSequenceNr()).isEqualTo(3);
        assertThat(run(partitions.readTakeovers(process)).join()).isZero();
    }

    @Test
    void a_loss_at_the_end_of_a_full_partition_fails_the_next_write() {
        FencedLog owner = recover();
        write(owner, PARTITION_EVENTS);
        Head full = owner.cachedLastPartition().head();
        run(partitions.compareAndSet(
                        new HeadUpdate(new PartitionKey("a", 0), full, full.withHighestSequenceNr(8), List.of())))
                .join();

        CompletableFuture<Boolean> next = run(owner.writeOrFail(List.of(event(PARTITION_EVENTS + 1))));

        assertThat(next).failsWithin(Duration.ZERO).withThrowableThat().withCauseInstanceOf(LostWritesException.class);
        assertThat(recover().cachedLastPartition().highestSequenceNr()).isEqualTo(PARTITION_EVENTS);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void a_lost_partition_does_not_hide_those_after_it(int lost) {
        write(recover(), 25);
        partitions.lose(lost);

        FencedLog reader = new FencedLog("a", partitions, PARTITION_EVENTS);
        assertThat(run(reader.findLastPartition(1)).join().highestSequenceNr()).isEqualTo(25);
        for (int recovery = 0; recovery < 2; recovery++) {
            assertThat(recover().cachedLastPartition().highestSequenceNr()).isEqualTo(25);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void a_lost_partition_of_an_erased_generation_does_not_hide_the_next(int lostGeneration) {
        FencedLog owner = recover();
        write(owner, 3);
        for (long end : List.of(Erasure.GENERATION_SPAN, 2 * Erasure.GENERATION_SPAN)) {
            run(owner.deleteUpToOrFail(end)).join();
            run(owner.writeOrFail(List.of(event(end + 1)))).join();
        }
        partitions.lose(lostGeneration * Erasure.GENERATION_SPAN / PARTITION_EVENTS);

        assertThat(recover().cachedLastPartition().highestSequenceNr()).isEqualTo(2 * Erasure.GENERATION_SPAN + 1);
    }

    private FencedLog recover() {
        FencedLog log = new FencedLog("a", partitions, PARTITION_EVENTS);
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
