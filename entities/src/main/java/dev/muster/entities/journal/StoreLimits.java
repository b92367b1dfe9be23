package dev.muster.entities.journal;

import com.typesafe.config.Config;
import java.time.Duration;

/**
 * The limits that an actor system puts on its use of a store. A zero timeout means that the store limits those calls
 * itself.
 *
 * @param maxRecoveries how many recoveries may be in progress at once
 * @param maxWrites how many writes of entities may be in flight at most
 * @param replayTimeout the longest silence during a replay
 */
public record StoreLimits(
        int maxRecoveries, int maxWrites, Duration journalTimeout, Duration snapshotTimeout, Duration replayTimeout) {
    public static final StoreLimits NONE =
            new StoreLimits(Integer.MAX_VALUE, Duration.ZERO, Duration.ZERO, Duration.ZERO);

    /** Creates the limits of a store that queues writes itself. */
    public StoreLimits(int maxRecoveries, Duration journalTimeout, Duration snapshotTimeout, Duration replayTimeout) {
        this(maxRecoveries, Integer.MAX_VALUE, journalTimeout, snapshotTimeout, replayTimeout);
    }

    /** Plugins have their own timeouts, and the journal may declare how many writes its database takes. */
    static StoreLimits ofPlugins(Config config) {
        String plugin = config.getString("pekko.persistence.journal.plugin");
        String key = plugin + ".max-concurrent-writes";
        int maxWrites = !plugin.isEmpty() && config.hasPath(key) ? config.getInt(key) : Integer.MAX_VALUE;
        return new StoreLimits(maxRecoveriesIn(config), maxWrites, Duration.ZERO, Duration.ZERO, Duration.ZERO);
    }

    /** Returns Pekko's limit on concurrent recoveries. */
    public static int maxRecoveriesIn(Config config) {
        return config.getInt("pekko.persistence.max-concurrent-recoveries");
    }
}
