package dev.muster.membership.resolver;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.downing.DirectConnections;
import dev.muster.membership.downing.DownAll;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.KeepOldest;
import dev.muster.membership.downing.KeepReferee;
import dev.muster.membership.downing.LeaseMajority;
import dev.muster.membership.downing.StaticQuorum;
import dev.muster.membership.downing.Strategy;
import dev.muster.membership.swim.SwimConfig;
import java.time.Duration;

/**
 * The parsed configuration under {@code muster.downing}.
 *
 * @param settings the settings of the selected profile
 * @param removalMargin how long Pekko waits before it restarts the work of a removed member elsewhere; zero if
 *     everything that the nodes host checks the lease
 */
public record DowningConfig(DowningSettings settings, Duration removalMargin) {
    static final String ROOT = "muster.downing";
    static final String DRY_RUN_KEY = ROOT + ".dry-run";

    private static final String TRANSPORT_KEY = "pekko.remote.artery.transport";
    private static final String HOSTS_ASK_FOR_LEASE_KEY = ROOT + ".hosts-ask-for-lease";
    static final String STOP_WITHIN_KEY = ROOT + ".stop-within";

    public DowningConfig {
        if (removalMargin.isNegative()) {
            throw new IllegalArgumentException(STOP_WITHIN_KEY + " must not be negative, was " + removalMargin);
        }
    }

    /**
     * Reads the downing settings from an actor system's configuration.
     *
     * @throws IllegalArgumentException if a value is missing, has the wrong type or is out of range; the message names
     *     the key
     */
    public static DowningConfig of(Config config) {
        try {
            requireTcp(config.getString(TRANSPORT_KEY));
            DirectConnections.areDirect(config); // Validates the value.
            String keyPrefix = ROOT + "." + SwimConfig.readProfileName(config, ROOT) + ".";
            Strategy strategy = readStrategy(config);
            boolean isLeaseEnforced =
                    config.getBoolean(HOSTS_ASK_FOR_LEASE_KEY) && !(strategy instanceof LeaseMajority);
            DowningSettings settings = SwimConfig.withConfigKeyInErrors(
                    keyPrefix,
                    () -> new DowningSettings(
                            strategy,
                            config.getDuration(keyPrefix + "stable-after"),
                            config.getDuration(keyPrefix + "lease"),
                            config.getDuration(keyPrefix + "guard"),
                            isLeaseEnforced ? config.getDuration(keyPrefix + "give-up-after") : Duration.ZERO,
                            isLeaseEnforced));
            return new DowningConfig(settings, isLeaseEnforced ? Duration.ZERO : config.getDuration(STOP_WITHIN_KEY));
        } catch (ConfigException invalid) {
            throw new IllegalArgumentException(String.valueOf(invalid.getMessage()), invalid);
        }
    }

    private static void requireTcp(String transport) {
        if (transport.equalsIgnoreCase("aeron-udp")) {
            throw new IllegalArgumentException(TRANSPORT_KEY + " must be tcp or tls-tcp, was " + transport
                    + ": Muster detects the exit of a member through its TCP port");
        }
    }

    private static Strategy readStrategy(Config config) {
        String name = config.getString(ROOT + ".strategy");
        String keyPrefix = ROOT + "." + name + ".";
        return switch (name) {
            case "keep-majority" -> new KeepMajority(config.getString(keyPrefix + "role"));
            case "static-quorum" ->
                SwimConfig.withConfigKeyInErrors(
                        keyPrefix,
                        () -> new StaticQuorum(
                                config.getInt(keyPrefix + "size"), config.getString(keyPrefix + "role")));
            case "keep-oldest" ->
                new KeepOldest(
                        config.getBoolean(keyPrefix + "down-if-alone")
                                ? KeepOldest.IfAlone.DOWN
                                : KeepOldest.IfAlone.KEEP,
                        config.getString(keyPrefix + "role"));
            case "keep-referee" ->
                SwimConfig.withConfigKeyInErrors(
                        keyPrefix,
                        () -> new KeepReferee(
                                new ContactPoint(
                                        config.getString(keyPrefix + "host"), config.getInt(keyPrefix + "port")),
                                config.getInt(keyPrefix + "least")));
            case "down-all" -> new DownAll();
            case "lease-majority" ->
                SwimConfig.withConfigKeyInErrors(
                        keyPrefix,
                        () -> new LeaseMajority(
                                config.getString(keyPrefix + "role"),
                                config.getDuration(keyPrefix + "minority-delay"),
                                config.getDuration(keyPrefix + "release-after")));
            default ->
                throw new IllegalArgumentException(
                        ROOT + ".strategy must be one of keep-majority, static-quorum, keep-oldest, keep-referee,"
                                + " down-all, lease-majority, was " + name);
        };
    }
}
