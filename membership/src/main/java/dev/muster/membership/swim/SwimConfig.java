package dev.muster.membership.swim;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/**
 * The settings under {@code muster.swim}, for the selected profile.
 *
 * @param swim the protocol settings
 * @param linkFailedAfter how long Pekko's heartbeats from a node must be missing, while other members still reach it,
 *     before it is reported as unreachable; 1 s to 10 min
 */
public record SwimConfig(SwimSettings swim, Duration linkFailedAfter) {
    static final String CONFIG_PATH = "muster.swim";

    private static final List<String> PROFILES = List.of("local", "lan", "wan");
    private static final Duration MIN_LINK_FAILED_AFTER = Duration.ofSeconds(1);
    private static final Duration MAX_LINK_FAILED_AFTER = Duration.ofMinutes(10);

    public SwimConfig {
        if (linkFailedAfter.compareTo(MIN_LINK_FAILED_AFTER) < 0
                || linkFailedAfter.compareTo(MAX_LINK_FAILED_AFTER) > 0) {
            throw new IllegalArgumentException(
                    "linkFailedAfter must be between 1 s and 10 min, was " + linkFailedAfter.toMillis() + " ms");
        }
    }

    /**
     * Reads the settings of the profile that {@code muster.swim.profile} selects.
     *
     * @param config the configuration of an actor system
     * @throws IllegalArgumentException if a value is missing, has the wrong type or is out of range; the message names
     *     the key
     */
    public static SwimConfig fromConfig(Config config) {
        try {
            return fromProfile(config, readProfileName(config, CONFIG_PATH));
        } catch (ConfigException cause) {
            throw new IllegalArgumentException(String.valueOf(cause.getMessage()), cause);
        }
    }

    /** Returns the value of the {@code profile} key under {@code root}, which must be local, lan or wan. */
    public static String readProfileName(Config config, String root) {
        String profile = config.getString(root + ".profile").toLowerCase(Locale.ROOT);
        if (!PROFILES.contains(profile)) {
            throw new IllegalArgumentException(
                    root + ".profile must be one of " + String.join(", ", PROFILES) + ", was " + profile);
        }
        return profile;
    }

    /** Reads the settings of the given profile, which must exist. */
    static SwimConfig fromProfile(Config config, String profile) {
        String key = CONFIG_PATH + "." + profile;
        String probe = key + ".probe.";
        String suspicion = key + ".suspicion.";
        String gossip = key + ".gossip.";
        String exchange = key + ".exchange.";
        SwimSettings.Probe probeSettings = withConfigKeyInErrors(
                probe,
                () -> new SwimSettings.Probe(
                        config.getDuration(probe + "interval"),
                        config.getDuration(probe + "least-timeout"),
                        config.getDuration(probe + "most-timeout"),
                        config.getInt(probe + "helpers")));
        SwimSettings.Suspicion suspicionSettings = withConfigKeyInErrors(
                suspicion,
                () -> new SwimSettings.Suspicion(
                        config.getDuration(suspicion + "least"),
                        config.getDouble(suspicion + "factor"),
                        config.getInt(suspicion + "confirmations")));
        SwimSettings.Gossip gossipSettings = withConfigKeyInErrors(
                gossip,
                () -> new SwimSettings.Gossip(
                        config.getDuration(gossip + "interval"),
                        config.getInt(gossip + "fanout"),
                        config.getDouble(gossip + "retransmits"),
                        config.getInt(gossip + "packet-bytes")));
        SwimSettings.Exchange exchangeSettings = withConfigKeyInErrors(
                exchange,
                () -> new SwimSettings.Exchange(
                        config.getDuration(exchange + "interval"),
                        config.getDuration(exchange + "gossip-to-unreachable"),
                        config.getDuration(exchange + "tombstone-life")));
        return withConfigKeyInErrors(
                key + ".",
                () -> new SwimConfig(
                        new SwimSettings(probeSettings, suspicionSettings, gossipSettings, exchangeSettings),
                        config.getDuration(key + ".link-failed-after")));
    }

    /**
     * Calls a settings constructor and rewrites its validation error to name the configuration key. The message must
     * start with the name of the invalid field, which is converted to kebab case and appended to {@code keyPrefix}.
     */
    public static <S> S withConfigKeyInErrors(String keyPrefix, Supplier<S> factory) {
        try {
            return factory.get();
        } catch (IllegalArgumentException cause) {
            String message = String.valueOf(cause.getMessage());
            int end = message.indexOf(' ');
            String name = message.substring(0, Math.max(0, end));
            String key = name.replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
            throw new IllegalArgumentException(keyPrefix + key + message.substring(Math.max(0, end)), cause);
        }
    }

    /** Returns the longest time between two pings of a contact point at which no node answers. */
    public Duration contactPollInterval() {
        Duration period = swim.probe().interval();
        return period.plusNanos(PeerLocator.vacatedPingIntervalNanos(period.toNanos()));
    }
}
