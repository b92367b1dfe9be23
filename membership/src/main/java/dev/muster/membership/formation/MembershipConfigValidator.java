package dev.muster.membership.formation;

import com.typesafe.config.Config;
import dev.muster.membership.resolver.DowningConfig;
import dev.muster.membership.swim.SwimConfig;

/**
 * Validates the failure detection and downing settings up front, so that errors are reported before an actor system
 * starts.
 */
public final class MembershipConfigValidator {
    private MembershipConfigValidator() {}

    /**
     * Validates the configuration of an actor system.
     *
     * @throws IllegalArgumentException if a value is missing, has the wrong type or is out of range; the message names
     *     the key
     */
    public static void validate(Config config) {
        SwimConfig.fromConfig(config);
        DowningConfig.of(config);
    }
}
