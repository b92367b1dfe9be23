package dev.muster.sharding.core.journal;

import com.typesafe.config.Config;
import java.time.Duration;

/**
 * The limits that an actor system puts on its use of a store. A zero timeout means that the store limits those calls
 * itself.
 *
 * @param maxRecoveries how many recoveries may be in progress at once
 * @param replayTimeout the longest silence during a replay
 */
public record StoreLimits(
        int maxRecoveries, Duration journalTimeout, Duration snapshotTimeout, Duration replayTimeout) {
    public static final StoreLimits NONE = withoutTimeouts(Integer.MAX_VALUE);

    static StoreLimits withoutTimeouts(int maxRecoveries) {
        return new StoreLimits(maxRecoveries, Duration.ZERO, Duration.ZERO, Duration.ZERO);
    }

    /** Returns Pekko's limit on concurrent recoveries. */
    public static int maxRecoveriesIn(Config config) {
        return config.getInt("pekko.persistence.max-concurrent-recoveries");
    }
}
