package dev.muster.membership.lease;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.downing.DirectConnections;
import dev.muster.membership.downing.DownAll;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.KeepOldest;
import dev.muster.membership.downing.KeepReferee;
import dev.muster.membership.downing.LeaseMajority;
import dev.muster.membership.downing.StaticQuorum;
import dev.muster.membership.downing.Strategy;
import dev.muster.membership.swim.SwimConfig;
import java.time.Duration;

/**
 * The settings under {@code muster.downing}.
 *
 * @param settings of the chosen profile
 * @param removalMargin how long the place of a removed member stays empty; zero where what nodes host asks for the lease
 */
public record DowningConfig(DowningSettings settings, Duration removalMargin) {
    static final String ROOT = "muster.downing";
    static final String DRY_RUN = ROOT + ".dry-run";

    private static final String TRANSPORT = "pekko.remote.artery.transport";
    private static final String ASKS = ROOT + ".hosts-ask-for-lease";
    private static final String STOP_WITHIN = ROOT + ".stop-within";

    /** Checks the margin. */
    public DowningConfig {
        if (removalMargin.isNegative()) {
            throw new IllegalArgumentException(STOP_WITHIN + " must not be negative, was " + removalMargin);
        }
    }

    /**
     * Reads what {@code config}, the configuration of an actor system, says.
     *
     * @throws IllegalArgumentException if a value is missing, has the wrong type or is out of range; names the key
     */
    public static DowningConfig of(Config config) {
        try {
            requireTcp(config.getString(TRANSPORT));
            if (!DirectConnections.isAuto(config)) {
                config.getBoolean(DirectConnections.SETTING);
            }
            String key = ROOT + "." + SwimConfig.profileOf(config, ROOT) + ".";
            Strategy strategy = strategy(config);
            boolean isAsked = config.getBoolean(ASKS) && !(strategy instanceof LeaseMajority);
            DowningSettings settings = SwimConfig.checked(
                    key,
                    () -> new DowningSettings(
                            strategy,
                            config.getDuration(key + "stable-after"),
                            config.getDuration(key + "lease"),
                            config.getDuration(key + "guard"),
                            isAsked ? config.getDuration(key + "give-up-after") : Duration.ZERO));
            return new DowningConfig(settings, isAsked ? Duration.ZERO : config.getDuration(STOP_WITHIN));
        } catch (ConfigException fault) {
            throw new IllegalArgumentException(String.valueOf(fault.getMessage()), fault);
        }
    }

    private static void requireTcp(String transport) {
        if (transport.equalsIgnoreCase("aeron-udp")) {
            throw new IllegalArgumentException(TRANSPORT + " must be tcp or tls-tcp, was " + transport
                    + ": a member whose port refuses connections is taken for dead");
        }
    }

    private static Strategy strategy(Config config) {
        String name = config.getString(ROOT + ".strategy");
        String key = ROOT + "." + name + ".";
        return switch (name) {
            case "keep-majority" -> new KeepMajority(config.getString(key + "role"));
            case "static-quorum" ->
                SwimConfig.checked(
                        key, () -> new StaticQuorum(config.getInt(key + "size"), config.getString(key + "role")));
            case "keep-oldest" ->
                new KeepOldest(
                        config.getBoolean(key + "down-if-alone") ? KeepOldest.IfAlone.DOWN : KeepOldest.IfAlone.KEEP,
                        config.getString(key + "role"));
            case "keep-referee" ->
                SwimConfig.checked(
                        key,
                        () -> new KeepReferee(
                                new ContactPoint(config.getString(key + "host"), config.getInt(key + "port")),
                                config.getInt(key + "least")));
            case "down-all" -> new DownAll();
            case "lease-majority" ->
                SwimConfig.checked(
                        key,
                        () -> new LeaseMajority(
                                config.getString(key + "role"),
                                config.getDuration(key + "minority-delay"),
                                config.getDuration(key + "release-after")));
            default ->
                throw new IllegalArgumentException(
                        ROOT + ".strategy must be one of keep-majority, static-quorum, keep-oldest, keep-referee,"
                                + " down-all, lease-majority, was " + name);
        };
    }
}
