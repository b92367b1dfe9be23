package dev.muster.membership.formation;

import com.typesafe.config.Config;
import dev.muster.membership.lease.DowningConfig;
import dev.muster.membership.swim.SwimConfig;

/** Reads what failure detection and downing read once an actor system starts, so that a fault is found before. */
public final class MembershipConfigValidator {
    private MembershipConfigValidator() {}

    /**
     * Checks the configuration of an actor system.
     *
     * @throws IllegalArgumentException if a value is missing, has the wrong type or is out of range; names the key
     */
    public static void validate(Config config) {
        SwimConfig.fromConfig(config);
        DowningConfig.of(config);
    }
}
