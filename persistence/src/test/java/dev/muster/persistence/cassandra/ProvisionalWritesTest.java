package dev.muster.persistence.cassandra;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.cassandra.PartitionStore.PartitionKey;
import dev.muster.persistence.cassandra.ReplicatedPartitions.Bug;
import dev.muster.persistence.cassandra.ReplicatedPartitions.Client;
import dev.muster.persistence.cassandra.ReplicatedPartitions.Event;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.store.SerializedEvent;
import dev.muster.persistence.store.SerializedValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.PersistentRepr;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs the production protocol against three modeled replicas. Owners of the same entities race, freeze, die, delete and
 * erase, while readers and consumers follow them. Every third seed begins on tables of version 2.
 */
@Tag("extended")
class ProvisionalWritesTest {
    private static final int SEEDS = Seeds.share(10_000, 1_000);
    private static final int PARTITION_EVENTS = 8;
    private static final int GENERATION_SPAN = 32;

    @Test
    void every_observer_sees_one_history_with_each_acknowledged_write() {
        Map<String, Integer> coverage = new TreeMap<>();
        for (int seed = 0; seed < SEEDS; seed++) {
            assertThat(new Run(seed, Bug.NONE, coverage).findViolations())
                    .as("seed %d", seed)
                    .isEmpty();
        }

        System.out.println(coverage);
        assertThat(coverage)
                .containsKeys(
                        "provisional writes",
                        "rejected writes",
                        "unknown outcomes",
                        "recoveries with seals",
                        "releases",
                        "erasures",
                        "consumed writes",
                        "writes that a consumer gave up",
                        "reads of an open epoch");
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void a_planted_bug_is_found(Bug bug) {
        assertThat(IntStream.range(0, 5_000)
                        .anyMatch(seed -> !new Run(seed, bug, new TreeMap<>())
                                .findViolations()
                                .isEmpty()))
                .isTrue();
    }

    /** One atomic write, which is also the payload of each of its events. */
    private record Write(int id, long first, long last) {}

    /**
     * What a recovery, a reader or a consumer has found in an inclusive range.
     *
     * @param deletable the events up to this number may have been deleted before the read ended
     */
    private record Observation(String observer, long from, long to, long deletable, Map<Long, Write> events) {}

    private static final class Entity {
        private final String id;
        private final List<Observation> observations = new ArrayList<>();
        private final Map<Long, Write> history = new TreeMap<>();
        private final Set<Write> rejected = new HashSet<>();
        private final Set<Write> skipped = new HashSet<>();
        private long deletable;
        private long deleted;

        Entity(String id) {
            this.id = id;
        }

        long highestKnown() {
            return history.keySet().stream().mapToLong(number -> number).max().orElse(0);
        }
    }

    private static final class Run {
        private final Random random;
        private final ReplicatedPartitions store;
        private final Map<String, Integer> coverage;
        private final List<Client> nodes = new ArrayList<>();
        private final List<Entity> entities = List.of(new Entity("a"), new Entity("b"));
        private final List<String> violations = new ArrayList<>();
        private int writeCount;

        Run(int seed, Bug bug, Map<String, Integer> coverage) {
            this.random = new Random(seed * 0x9E3779B97F4A7C15L);
            this.store = new ReplicatedPartitions(random, bug);
            this.coverage = coverage;
            IntStream.range(0, 3).forEach(number -> nodes.add(store.new Client(number)));
            if (seed % 3 == 2) {
                store.upgradeAfter(150 * random.nextDouble());
            }
        }

        List<String> findViolations() {
            List<Client> owners = nodes.subList(0, 1 + random.nextInt(3));
            repeat(14, () -> activate(pick(owners), pick(entities)));
            repeat(20, () -> read(pick(nodes), pick(entities)));
            repeat(2, () -> pick(nodes).freeze(80 * random.nextDouble()));
            repeat(random.nextInt(2) * 10, () -> takeOverAnotherEntity(pick(owners)));
            store.runUntilIdle();
            store.calmDown();
            for (Entity entity : entities) {
                CompletableFuture<?> recovered = recover(nodes.get(0), entity, newLog(nodes.get(0), entity));
                store.runUntilIdle();
                require(recovered.isDone() && !recovered.isCompletedExceptionally(), "the last recovery failed");
                entity.observations.forEach(observation -> requireComplete(entity, observation));
                require(
                        entity.history.values().stream().noneMatch(entity.rejected::contains),
                        "a rejected write was read");
                require(
                        entity.history.values().stream().noneMatch(entity.skipped::contains),
                        "a consumer skipped a write");
            }
            return violations;
        }

        private void repeat(int times, Runnable action) {
            IntStream.range(0, times).forEach(time -> store.schedule(300 * random.nextDouble(), action));
        }

        private void takeOverAnotherEntity(Client owner) {
            Client successor = pick(nodes);
            start(successor
                    .readTakeovers(owner.writer())
                    .thenCompose(count -> successor.raiseTakeovers(owner.writer(), count + 1)));
        }

        private FencedLog newLog(Client node, Entity entity) {
            return new FencedLog(entity.id, node, PARTITION_EVENTS, GENERATION_SPAN, () -> {}, loss -> {
                violations.add(loss.getMessage());
                return false;
            });
        }

        private void activate(Client node, Entity entity) {
            FencedLog log = newLog(node, entity);
            int steps = pick(List.of(0, 1, 3, 12, 12));
            start(recover(node, entity, log).thenCompose(recovered -> work(node, entity, log, steps)));
        }

        private CompletableFuture<?> recover(Client node, Entity entity, FencedLog log) {
            long known = entity.highestKnown();
            return log.acquireFence(1).thenCompose(highest -> {
                require(highest >= known, "a recovery ends before an event that was acknowledged or read");
                countIf(!log.cachedLastPartition().head().seals().isEmpty(), "recoveries with seals");
                return replay(node, entity, log, log.cachedLastPartition(), 1, highest, "a recovery");
            });
        }

        /** An owner stops after a write with an unknown outcome, and goes on after any other failure. */
        private CompletableFuture<?> work(Client node, Entity entity, FencedLog log, int steps) {
            if (steps == 0) {
                return random.nextInt(3) == 0
                        ? completedFuture(true)
                        : log.release().thenAccept(isReleased -> countIf(isReleased, "releases"));
            }
            return node.pause(pick(List.of(0, 0, 0, 15)))
                    .thenCompose(paused -> random.nextInt(20) == 0 ? delete(entity, log) : append(node, entity, log))
                    .exceptionally(failedDeletion -> true)
                    .thenCompose(continues -> work(node, entity, log, continues ? steps - 1 : 0));
        }

        private CompletableFuture<Boolean> delete(Entity entity, FencedLog log) {
            long highest = log.cachedLastPartition().highestSequenceNr();
            boolean isErasure = random.nextInt(3) == 0;
            long to = isErasure ? (highest / GENERATION_SPAN + 1) * GENERATION_SPAN : highest - random.nextInt(2);
            entity.deletable = Math.max(entity.deletable, to);
            return log.deleteUpToOrFail(to).thenApply(deleted -> {
                countIf(isErasure, "erasures");
                entity.deleted = Math.max(entity.deleted, to);
                return true;
            });
        }

        private CompletableFuture<Boolean> append(Client node, Entity entity, FencedLog log) {
            Head before = log.cachedLastPartition().head();
            long first = log.cachedLastPartition().highestSequenceNr() + (random.nextInt(20) == 0 ? 2 : 1);
            Write write = new Write(writeCount++, first, first + pick(List.of(0, 0, 1, 2)));
            List<SerializedEvent> events = LongStream.rangeClosed(first, write.last())
                    .mapToObj(number -> new SerializedEvent(
                            PersistentRepr.apply(write, number, entity.id, "", false, ActorRef.noSender(), "writer"),
                            SerializedValue.ABSENT,
                            SerializedValue.ABSENT))
                    .toList();
            return log.writeOrFail(events, epoch -> announce(node, entity, write, epoch))
                    .handle((stored, failure) -> {
                        if (failure == null) {
                            countIf(log.cachedLastPartition().head().equals(before), "provisional writes");
                            LongStream.rangeClosed(first, write.last())
                                    .forEach(number -> record(entity, number, write));
                            return true;
                        }
                        Throwable cause = PluginFutures.unwrap(failure);
                        countIf(cause instanceof UnknownOutcomeException, "unknown outcomes");
                        countIf(cause instanceof FencedException && entity.rejected.add(write), "rejected writes");
                        return !(cause instanceof UnknownOutcomeException);
                    });
        }

        private CompletableFuture<?> announce(Client node, Entity entity, Write write, long epoch) {
            if (random.nextInt(3) == 0) {
                Client consumer = pick(nodes);
                int patience = pick(List.of(2, 8, 30));
                start(consumer.pause(pick(List.of(2, 10, 100)))
                        .thenCompose(paused -> consume(consumer, entity, write, epoch, patience)));
            }
            return node.pause(1);
        }

        /** Follows an entry of the event index as {@link IndexedEventReader} does. */
        private CompletableFuture<?> consume(Client node, Entity entity, Write write, long epoch, int patience) {
            FencedLog log = newLog(node, entity);
            return log.findFinalWrites(write.first()).thenCompose(tail -> {
                if (tail.highestSequenceNr() < write.first() && tail.head().epoch() == epoch) {
                    CompletableFuture<?> revoked = patience <= 0 ? log.revokeFence(tail) : completedFuture(true);
                    return revoked.thenCompose(attempted -> node.pause(3))
                            .thenCompose(paused -> consume(node, entity, write, epoch, patience - 1))
                            .thenApply(done -> true);
                }
                long deleted = entity.deleted;
                return log.findFinalWrites(write.first())
                        .thenCompose(last ->
                                replay(node, entity, log, last, write.first(), write.last(), "a consumer", deleted))
                        .thenApply(found -> {
                            boolean isStored = found.containsValue(write);
                            countIf(true, isStored ? "consumed writes" : "writes that a consumer gave up");
                            if (!isStored && entity.deletable < write.first()) {
                                entity.skipped.add(write);
                            }
                            return true;
                        });
            });
        }

        private void read(Client node, Entity entity) {
            FencedLog log = newLog(node, entity);
            long known = entity.highestKnown();
            long deleted = entity.deleted;
            start(log.findAllWrites(1).thenCompose(tail -> {
                require(
                        tail.highestSequenceNr() >= known,
                        "a reader ends before an event that was acknowledged or read");
                countIf(tail.highestSequenceNr() > tail.head().highestSequenceNr(), "reads of an open epoch");
                return replay(node, entity, log, tail, 1, tail.highestSequenceNr(), "a reader", deleted);
            }));
        }

        private CompletableFuture<Map<Long, Write>> replay(
                Client node, Entity entity, FencedLog log, Tail last, long from, long to, String observer) {
            return replay(node, entity, log, last, from, to, observer, 0);
        }

        /** Reads as {@link CassandraReplay} does, after a serial read has completed any interrupted commit. */
        private CompletableFuture<Map<Long, Write>> replay(
                Client node,
                Entity entity,
                FencedLog log,
                Tail last,
                long from,
                long to,
                String observer,
                long deleted) {
            long start = Math.max(from, last.head().deletedTo() + 1);
            long end = Math.min(to, last.highestSequenceNr());
            Map<Long, Write> found = new TreeMap<>();
            Consumer<Event> deliver = event -> {
                long number = event.row().sequenceNr();
                require(
                        found.put(number, (Write) event.payload()) == null,
                        observer + " got two events with one number");
                require(number > deleted, observer + " got a deleted event");
                record(entity, number, (Write) event.payload());
            };
            CompletableFuture<?> replayed = start > end
                    ? completedFuture(true)
                    : node.readHeadSerially(new PartitionKey(entity.id, last.partitionNr()))
                            .thenCompose(completed -> log.findPartitionUpTo(last, start))
                            .thenCompose(first -> replayFrom(node, entity, first, last, start, end, deliver));
            return replayed.thenApply(done -> {
                entity.observations.add(new Observation(observer, start, end, entity.deletable, found));
                return found;
            });
        }

        private CompletableFuture<Boolean> replayFrom(
                Client node, Entity entity, Tail partition, Tail last, long from, long to, Consumer<Event> deliver) {
            return node.readFinalEvents(entity.id, partition, from, to).thenCompose(events -> {
                events.forEach(deliver);
                long next = partition.partitionNr() + 1;
                if (next > last.partitionNr()) {
                    return completedFuture(true);
                }
                return node.readHead(new PartitionKey(entity.id, next))
                        .thenCompose(head -> replayFrom(
                                node,
                                entity,
                                next == last.partitionNr() ? last : Tail.of(next, head),
                                last,
                                from,
                                to,
                                deliver));
            });
        }

        private void record(Entity entity, long number, Write write) {
            require(entity.history.computeIfAbsent(number, absent -> write).equals(write), "the history has forked");
        }

        private void requireComplete(Entity entity, Observation observation) {
            for (Write write : new HashSet<>(entity.history.values())) {
                long from = Math.max(write.first(), Math.max(observation.from(), observation.deletable() + 1));
                for (long number = from; number <= Math.min(write.last(), observation.to()); number++) {
                    require(
                            write.equals(observation.events().get(number)),
                            observation.observer() + " missed an event");
                }
                boolean isCut = observation.to() >= from && observation.to() < write.last();
                require(!isCut || observation.observer().equals("a consumer"), observation.observer() + " cut a write");
            }
        }

        /** Work may fail because of the store, but not because of a mistake in the code. */
        private void start(CompletableFuture<?> work) {
            CompletableFuture<?> unused = work.whenComplete((done, failure) -> require(
                    failure == null || PluginFutures.unwrap(failure) instanceof UnknownOutcomeException,
                    String.valueOf(failure)));
        }

        private void require(boolean condition, String violation) {
            if (!condition) {
                violations.add(violation);
            }
        }

        private void countIf(boolean condition, String event) {
            if (condition) {
                coverage.merge(event, 1, Integer::sum);
            }
        }

        private <T> T pick(List<T> choices) {
            return choices.get(random.nextInt(choices.size()));
        }
    }
}
