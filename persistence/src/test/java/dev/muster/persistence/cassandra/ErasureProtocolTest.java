package dev.muster.persistence.cassandra;

import static dev.muster.persistence.reading.JournalGenerations.SPAN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.cassandra.index.AsyncClock;
import dev.muster.persistence.cassandra.index.EventIndex;
import dev.muster.persistence.cassandra.index.IndexEntry;
import dev.muster.persistence.cassandra.index.IndexWriter;
import dev.muster.persistence.cassandra.index.WriteClock;
import dev.muster.persistence.store.Erasures.Unfinished;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Interrupts an erasure at each of its requests in turn, and lets another node finish it. */
@Tag("extended")
class ErasureProtocolTest {
    private static final String ID = "Type|a";
    private static final long PARTITION_EVENTS = 10_000;
    private static final int SEEDS = 4;

    /** The sequence numbers of the events that an entity has when it is erased. */
    enum History {
        EMPTY,
        ONE_PARTITION(1, 2),
        SEVERAL_PARTITIONS(1, 10_000, 10_001, 20_000, 20_001),
        FULL_PARTITION(1, 10_000),
        ENDING_IN_THE_LAST_PARTITION(1, SPAN - 5, SPAN - 4);

        @SuppressWarnings("ImmutableEnumChecker") // Never modified.
        private final long[] events;

        History(long... events) {
            this.events = events;
        }
    }

    @ParameterizedTest
    @EnumSource(History.class)
    void an_erasure_whose_node_stops_at_any_request_is_finished_or_has_no_effect(History history) {
        interruptAtEachRequest(history, run -> {
            run.finishListed();
            run.checkOutcome();
        });
    }

    @ParameterizedTest
    @EnumSource(History.class)
    void a_paused_node_cannot_mark_an_erasure_after_its_job_was_dropped(History history) {
        interruptAtEachRequest(history, run -> {
            run.finishListed();
            run.eraser.deliverHeldRequestsWithoutResponse();
            run.finishListed();
            run.checkOutcome();
        });
    }

    @ParameterizedTest
    @EnumSource(History.class)
    void the_next_owner_writes_and_deletes_before_a_paused_node_resumes(History history) {
        interruptAtEachRequest(history, run -> {
            run.continueOnAnotherNode();
            run.store.advance(Duration.ofSeconds(3));
            run.eraser.resume();
            run.finishListed();
            run.checkOutcome();
        });
    }

    @ParameterizedTest
    @EnumSource(History.class)
    void a_paused_node_announces_nothing_after_the_events_that_follow_its_successors_erasure(History history) {
        interruptAtEachRequest(history, run -> {
            Run.Node successor = run.new Node(Duration.ZERO);
            successor.recover();
            run.result(successor.erase());
            run.continueOnAnotherNode();
            run.store.advance(Duration.ofSeconds(3));
            run.eraser.resume();
            run.finishListed();
            assertThat(run.checkOutcome()).isTrue();
        });
    }

    @ParameterizedTest
    @EnumSource(History.class)
    void the_next_owner_writes_and_deletes_before_the_job_of_a_dead_node_is_found(History history) {
        interruptAtEachRequest(history, run -> {
            run.continueOnAnotherNode();
            run.finishListed();
            run.checkOutcome();
        });
    }

    @Test
    void a_job_is_finished_although_the_node_that_finishes_it_stops_at_any_request() {
        boolean isInterrupted = true;
        for (int requests = 0; isInterrupted; requests++) {
            Run run = new Run(requests, History.SEVERAL_PARTITIONS, 3);
            run.partitions.failErasing(true);
            assertThat(run.eraseAndStopAfter(Integer.MAX_VALUE)).isCompletedExceptionally();
            run.partitions.failErasing(false);
            Run.Node finisher = run.new Node(Duration.ZERO);
            finisher.requestsLeft = requests;

            isInterrupted = !run.drain(finisher.jobs
                            .listUnfinished(1)
                            .thenCompose(listed -> finisher.jobs.finish(listed.get(0), PARTITION_EVENTS)))
                    .isDone();
            run.finishListed();

            assertThat(run.checkOutcome()).isTrue();
        }
    }

    @Test
    void retrying_a_failed_erasure_succeeds_only_when_the_data_is_gone() {
        Run run = new Run(1, History.SEVERAL_PARTITIONS, 3);
        run.partitions.failErasing(true);
        assertThat(run.eraseAndStopAfter(Integer.MAX_VALUE)).isCompletedExceptionally();
        run.partitions.failErasing(false);

        assertThat(run.eraseAndStopAfter(Integer.MAX_VALUE)).isCompletedWithValue(true);

        assertThat(run.checkOutcome()).isTrue();
    }

    @Test
    void a_failed_attempt_is_no_erasure_after_the_generation_has_grown_past_its_end() {
        Run run = new Run(1, History.ENDING_IN_THE_LAST_PARTITION, 3);
        run.eraser.stopsAt = "compareAndSet";
        assertThat(run.eraseAndStopAfter(Integer.MAX_VALUE)).isNotDone();
        Run.Node next = run.new Node(Duration.ZERO);
        next.recover();
        next.write(SPAN);
        next.write(SPAN + 1);
        run.result(next.log.deleteUpToOrFail(SPAN));

        run.finishListed();

        assertThat(run.store.snapshotsDeletedBelow()).isEmpty();
        assertThat(run.announcedErasures()).isEmpty();
        assertThat(run.result(next.log.findErasure(1))).isEmpty();
    }

    private static void interruptAtEachRequest(History history, Consumer<Run> afterInterruption) {
        for (int version : List.of(2, 3)) {
            for (int seed = 0; seed < SEEDS; seed++) {
                boolean isInterrupted = true;
                for (int requests = 0; isInterrupted; requests++) {
                    Run run = new Run(seed, history, version);
                    isInterrupted = !run.eraseAndStopAfter(requests).isDone();
                    try {
                        afterInterruption.accept(run);
                    } catch (AssertionError failed) {
                        throw new AssertionError(
                                "version " + version + ", seed " + seed + ", after " + requests + " requests", failed);
                    }
                }
            }
        }
    }

    /** One schedule. With an odd seed, conditional writes time out and are applied late or never. */
    private static final class Run {
        private final SimulatedPartitions partitions;
        private final SimulatedErasureStore store;
        private final Node eraser;
        private final List<Long> written = new ArrayList<>();
        private long nextOwnersSecond = Long.MAX_VALUE;

        Run(int seed, History history, int version) {
            this.partitions = new SimulatedPartitions(new Random(seed), 0);
            this.store = new SimulatedErasureStore(partitions);
            if (version == 3) {
                partitions.upgrade();
            }
            this.eraser = new Node(Duration.ZERO);
            eraser.recover();
            for (long sequenceNr : history.events) {
                eraser.write(sequenceNr);
            }
            partitions.cutShort(seed % 2 * 50);
        }

        CompletableFuture<Boolean> eraseAndStopAfter(int requests) {
            eraser.requestsLeft = requests;
            CompletableFuture<Boolean> erasure = drain(eraser.erase());
            partitions.cutShort(0);
            return erasure;
        }

        /** Activates the entity on a node whose clock is behind. If it was erased, retention moves the watermark on. */
        void continueOnAnotherNode() {
            Node next = new Node(Duration.ofSeconds(-5));
            long highest = next.recover();
            next.write(highest + 1);
            next.write(highest + 2);
            if (highest == SPAN) {
                result(next.indexWriter.skipClosedSeconds(next.writeClock));
                nextOwnersSecond = result(next.indexWriter.indexBeforeWrite(next.writeClock, SPAN + 1, SPAN + 1, 2))
                        .second();
                result(next.log.deleteUpToOrFail(SPAN + 1));
                written.remove(Long.valueOf(SPAN + 1));
            }
        }

        void finishListed() {
            ErasureProtocol jobs = new Node(Duration.ZERO).jobs;
            for (Unfinished erasure : result(jobs.listUnfinished(10))) {
                result(jobs.finish(erasure, PARTITION_EVENTS));
            }
            assertThat(result(jobs.listUnfinished(10))).isEmpty();
        }

        /** Checks that the erasure is complete or has left no trace, and returns which. */
        boolean checkOutcome() {
            List<IndexEntry> announced = announcedErasures();
            Node last = new Node(Duration.ZERO);
            last.recover();
            boolean isErased = last.log.cachedLastPartition().head().deletedTo() >= SPAN;
            assertThat(partitions.liveRows())
                    .isEqualTo(written.stream()
                            .filter(number -> !isErased || number > SPAN)
                            .toList());
            assertThat(store.snapshotsDeletedBelow())
                    .isEqualTo(isErased ? Map.of(ID, SPAN, "Type#2|a", SPAN) : Map.of());
            assertThat(announced.isEmpty()).isEqualTo(!isErased);
            assertThat(announced).allMatch(entry -> entry.second() <= nextOwnersSecond);
            assertThat(result(last.log.findErasure(1)))
                    .isEqualTo(isErased ? OptionalLong.of(SPAN) : OptionalLong.empty());
            return isErased;
        }

        /** Returns the index entries that a reader delivers as erasures. */
        List<IndexEntry> announcedErasures() {
            Node reader = new Node(Duration.ZERO);
            return List.copyOf(store.entries()).stream()
                    .filter(entry -> entry.isErasure()
                            && result(reader.log.erasureMarks().awaitOutcome(entry, reader.clock)))
                    .toList();
        }

        <T> T result(CompletableFuture<T> operation) {
            assertThat(drain(operation)).isDone();
            return operation.join();
        }

        <T> CompletableFuture<T> drain(CompletableFuture<T> operation) {
            runUntilIdle();
            return operation;
        }

        void runUntilIdle() {
            while (partitions.step()) {
                // Each step runs one pending action.
            }
        }

        /** A node that stops after a number of requests. Its further requests are held back on their way. */
        final class Node {
            private final AsyncClock clock;
            private final FencedLog log;
            private final ErasureProtocol jobs;
            private final IndexWriter indexWriter;
            private final WriteClock writeClock = new WriteClock(ID);
            private final List<HeldRequest> held = new ArrayList<>();
            private int requestsLeft = Integer.MAX_VALUE;
            private String stopsAt = "";

            private record HeldRequest(Supplier<CompletableFuture<?>> send, CompletableFuture<Object> response) {}

            Node(Duration skew) {
                PartitionStore ownPartitions = interruptible(PartitionStore.class, partitions);
                EventIndex index = interruptible(EventIndex.class, store);
                this.clock = store.clock(skew);
                this.log = new FencedLog(ID, ownPartitions, PARTITION_EVENTS);
                this.jobs = new ErasureProtocol(interruptible(ErasureStore.class, store), index, ownPartitions, clock);
                this.indexWriter = new IndexWriter(index, clock);
            }

            long recover() {
                return result(log.acquireFence(1));
            }

            void write(long sequenceNr) {
                PersistentRepr event =
                        PersistentRepr.apply("event", sequenceNr, ID, "", false, ActorRef.noSender(), "writer");
                result(log.writeOrFail(
                        List.of(new SerializedEvent(event, SerializedValue.ABSENT, SerializedValue.ABSENT))));
                written.add(sequenceNr);
            }

            CompletableFuture<Boolean> erase() {
                return jobs.deleteToGenerationEnd(
                        log,
                        SPAN,
                        attempt -> indexWriter.indexBeforeErasure(
                                writeClock,
                                attempt.highestSequenceNr(),
                                attempt.endSequenceNr(),
                                attempt.epoch(),
                                () -> log.erasureMarks().canStillBeApplied(attempt)));
            }

            void deliverHeldRequestsWithoutResponse() {
                held.forEach(request -> result(request.send().get()));
            }

            void resume() {
                requestsLeft = Integer.MAX_VALUE;
                held.forEach(request ->
                        request.response().complete(result(request.send().get())));
                runUntilIdle();
            }

            private <T> T interruptible(Class<T> type, T target) {
                return type.cast(Proxy.newProxyInstance(
                        type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                            if (requestsLeft-- > 0 && !method.getName().equals(stopsAt)) {
                                return send(target, method, arguments);
                            }
                            HeldRequest request =
                                    new HeldRequest(() -> send(target, method, arguments), new CompletableFuture<>());
                            held.add(request);
                            return request.response();
                        }));
            }

            private static CompletableFuture<?> send(Object target, Method method, Object[] arguments) {
                try {
                    return (CompletableFuture<?>) method.invoke(target, arguments);
                } catch (ReflectiveOperationException failed) {
                    throw new IllegalStateException(failed);
                }
            }
        }
    }
}
