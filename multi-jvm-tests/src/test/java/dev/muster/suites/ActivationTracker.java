package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Probe;
import dev.muster.testkit.history.Acceptance;
import dev.muster.testkit.history.Event;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tracks the active entities in a node's JVM, and reports their activation, activity and passivation to the conductor.
 *
 * <p>A partitioned or paused node keeps its entities in memory while other nodes take them over. That is harmless as
 * long as they do nothing. Each activation therefore uses its start time as its epoch, and the invariant is that no
 * activation acts after a later one has started.
 */
final class ActivationTracker implements NodeSetup {
    /** Small, so that a few entities are enough to get every shard allocated. */
    private static final int SHARDS = 16;

    private static final AtomicLong NUMBER = new AtomicLong();
    private static final Map<String, Life> LIVE = new ConcurrentHashMap<>();
    /** The minimum interval between activity reports of one entity, so that they do not flood the conductor. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static volatile String name = "?";

    /** One activation of an entity, and the time of its last activity report. */
    private record Life(String incarnation, long toldNanos) {}

    ActivationTracker() {}

    @Override
    public void prepare(String nodeName, Node.Builder node) {
        name = nodeName;
        node.shards(SHARDS);
    }

    /**
     * Reports an activation. It ends the previous one first, because an entity that restarts after a failure reports no
     * passivation.
     */
    static void began(String entity) {
        ended(entity);
        String incarnation = name + "-" + ProcessHandle.current().pid() + "-" + NUMBER.incrementAndGet();
        long nowNanos = System.nanoTime();
        LIVE.put(entity, new Life(incarnation, nowNanos));
        Probe.push(new Event.Activated(nowNanos, name, entity, incarnation, nowNanos));
    }

    /** Reports that the entity is handling a request. */
    static void acted(String entity) {
        long nowNanos = System.nanoTime();
        Life life = LIVE.get(entity);
        if (life != null && nowNanos - life.toldNanos() >= PAUSE_NANOS) {
            LIVE.put(entity, new Life(life.incarnation(), nowNanos));
            Probe.push(new Event.Effect(nowNanos, nowNanos, entity, life.incarnation(), Acceptance.ACCEPTED));
        }
    }

    /** Returns the ids of the entities that are active in this JVM. */
    static List<String> living() {
        return List.copyOf(LIVE.keySet());
    }

    /** Reports a passivation. */
    static void ended(String entity) {
        Life life = LIVE.remove(entity);
        if (life != null) {
            Probe.push(new Event.Deactivated(System.nanoTime(), name, entity, life.incarnation()));
        }
    }
}
