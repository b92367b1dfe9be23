package dev.muster.sharding.bridge;

import dev.muster.entities.entity.Activation;
import dev.muster.entities.entity.LocalEntities;
import dev.muster.entities.shard.OverdueWork;
import dev.muster.entities.shard.ShardHost;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Finds out where the requests of one node spend their time, by sampling what its entities are doing. Requests are never
 * timed, so a handler that does not return is seen too. By Little's law, the mean number of requests in a stage, divided by
 * their arrival rate, is the mean time that one spends there.
 *
 * <p>Not thread safe. The component names of the rows are part of the wire format.
 */
public final class WorkProfile {
    private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(3);

    /** A pause is this many times as long as its sample, which bounds the cost on a node with many entities. */
    private static final int PAUSE_FACTOR = 4;

    private static final int MAX_TRACKED_ENTITIES = 10_000;

    /** The mean number of a type's requests in each stage. */
    public record Load(String type, double queued, double inHandler, double inStore) {}

    /**
     * The mean time of a type's requests in each stage. If fewer have arrived than were in progress, it is a lower bound.
     *
     * @param copyMillis the part of {@code handlerMillis} that copies and compares a mutable state
     */
    public record OfType(
            String type,
            double perSecond,
            double queuedMillis,
            double handlerMillis,
            double copyMillis,
            double storeMillis) {}

    /** The mean number of an entity's queued requests, and the shares of the time in its code and in the store. */
    public record OfEntity(String type, String id, double queued, double handlerPercent, double storePercent) {
        /** Returns the mean number of requests that the entity has not finished. */
        public double backlog() {
            return queued + (handlerPercent + storePercent) / 100;
        }
    }

    /** The sums over all samples. */
    private static final class Sums {
        private long queued;
        private long inHandler;
        private long inCopy;
        private long inStore;

        void add(int queuedNow, boolean isInHandler, boolean isInStore) {
            queued += queuedNow;
            inHandler += isInHandler ? 1 : 0;
            inStore += isInStore ? 1 : 0;
        }
    }

    private record EntityKey(String type, String id) {}

    private final Collection<ShardHost> shards;
    private final Map<String, Sums> byType = new HashMap<>();
    private final Map<EntityKey, Sums> byEntity = new HashMap<>();
    private final Map<String, LongAdder> arrivals = new HashMap<>();
    private int samples;
    private double seconds;

    private WorkProfile(ClassicActorSystemProvider system) {
        this.shards = OverdueWork.of(system).shards();
    }

    /** Returns the load at this moment. It visits all entities in memory. */
    public static List<Load> currentLoad(ClassicActorSystemProvider system) {
        WorkProfile profile = new WorkProfile(system);
        profile.sample();
        return profile.loads();
    }

    /** Samples for a while, and blocks meanwhile. Only one such call may run on a node at a time. */
    public static WorkProfile record(ClassicActorSystemProvider system, Duration duration) throws InterruptedException {
        WorkProfile profile = new WorkProfile(system);
        List<LocalEntities> types =
                profile.shards.stream().map(ShardHost::entities).distinct().toList();
        for (LocalEntities type : types) {
            type.countArrivalsIn(profile.arrivalsOf(type.typeContext().typeName()));
        }
        try {
            profile.sampleFor(duration.toNanos());
        } finally {
            types.forEach(type -> type.countArrivalsIn(null));
        }
        return profile;
    }

    private LongAdder arrivalsOf(String type) {
        return arrivals.computeIfAbsent(type, name -> new LongAdder());
    }

    private void sampleFor(long durationNanos) throws InterruptedException {
        long startNanos = System.nanoTime();
        for (long nowNanos = startNanos; nowNanos - startNanos < durationNanos; nowNanos = System.nanoTime()) {
            sample();
            long endNanos = System.nanoTime();
            long pauseNanos = Math.max(MIN_PAUSE_NANOS, PAUSE_FACTOR * (endNanos - nowNanos));
            TimeUnit.NANOSECONDS.sleep(Math.min(pauseNanos, startNanos + durationNanos - endNanos));
        }
        seconds = (System.nanoTime() - startNanos) / 1e9;
    }

    private void sample() {
        samples++;
        for (ShardHost shard : shards) {
            Sums ofType = byType.computeIfAbsent(shard.entities().typeContext().typeName(), name -> new Sums());
            for (Activation entity : shard.activations()) {
                int queued = entity.queuedRequests();
                boolean isInHandler = entity.isRunningCode();
                boolean isInStore = !isInHandler && entity.isWaitingForStore();
                if (queued > 0 || isInHandler || isInStore) {
                    ofType.add(queued, isInHandler, isInStore);
                    ofType.inCopy += isInHandler && entity.isCopyingState() ? 1 : 0;
                    sumsOf(entity).add(queued, isInHandler, isInStore);
                }
            }
        }
    }

    /** When there are too many entities, those that were busy in only one sample make room. */
    private Sums sumsOf(Activation entity) {
        EntityKey key = new EntityKey(entity.entityType(), entity.entityId());
        Sums known = byEntity.get(key);
        if (known != null) {
            return known;
        }
        Sums added = new Sums();
        if (byEntity.size() < MAX_TRACKED_ENTITIES) {
            byEntity.put(key, added);
            if (byEntity.size() == MAX_TRACKED_ENTITIES) {
                byEntity.values().removeIf(sums -> sums.queued + sums.inHandler + sums.inStore == 1);
            }
        }
        return added;
    }

    private List<Load> loads() {
        return byType.entrySet().stream()
                .map(type -> new Load(
                        type.getKey(),
                        mean(type.getValue().queued),
                        mean(type.getValue().inHandler),
                        mean(type.getValue().inStore)))
                .toList();
    }

    private double mean(long sum) {
        return (double) sum / samples;
    }

    /** Returns a row for each type that had work, the slowest first. */
    public List<OfType> byType() {
        return loads().stream()
                .map(this::toTimes)
                .filter(row -> row.perSecond() > 0 || totalMillis(row) > 0)
                .sorted(Comparator.comparingDouble(WorkProfile::totalMillis).reversed())
                .toList();
    }

    private OfType toTimes(Load load) {
        double arrived = arrivalsOf(load.type()).doubleValue();
        double requests = Math.max(Math.max(1, arrived), load.queued() + load.inHandler() + load.inStore());
        double millis = 1000 * seconds / requests;
        return new OfType(
                load.type(),
                round(arrived / seconds),
                round(load.queued() * millis),
                round(load.inHandler() * millis),
                round(mean(Objects.requireNonNull(byType.get(load.type())).inCopy) * millis),
                round(load.inStore() * millis));
    }

    private static double totalMillis(OfType row) {
        return row.queuedMillis() + row.handlerMillis() + row.storeMillis();
    }

    /** Returns the entities with the most unfinished requests, the slowest first. */
    public List<OfEntity> slowest(int limit) {
        return byEntity.entrySet().stream()
                .map(entity -> new OfEntity(
                        entity.getKey().type(),
                        entity.getKey().id(),
                        round(mean(entity.getValue().queued)),
                        round(100 * mean(entity.getValue().inHandler)),
                        round(100 * mean(entity.getValue().inStore))))
                .sorted(Comparator.comparingDouble(OfEntity::backlog).reversed())
                .limit(limit)
                .toList();
    }

    private static double round(double value) {
        return Math.round(value * 100) / 100.0;
    }
}
