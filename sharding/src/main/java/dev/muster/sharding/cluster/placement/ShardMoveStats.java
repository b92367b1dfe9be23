package dev.muster.sharding.cluster.placement;

import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/** Counts the shard moves that the coordinators of one actor system have started. Thread safe. */
public final class ShardMoveStats implements Extension {
    private static final PerSystemExtensionId<ShardMoveStats> ID =
            new PerSystemExtensionId<>(system -> new ShardMoveStats());

    private final Map<MoveCause, Long> counts = new ConcurrentHashMap<>();

    private ShardMoveStats() {}

    public static ShardMoveStats of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    void record(MoveCause cause, long shardCount) {
        counts.merge(cause, shardCount, Long::sum);
    }

    /** Returns the number of moves for every cause, by its name in lowercase. */
    public SortedMap<String, Long> countsByCause() {
        SortedMap<String, Long> byName = new TreeMap<>();
        for (MoveCause cause : MoveCause.values()) {
            byName.put(cause.name().toLowerCase(Locale.ROOT), counts.getOrDefault(cause, 0L));
        }
        return byName;
    }
}
