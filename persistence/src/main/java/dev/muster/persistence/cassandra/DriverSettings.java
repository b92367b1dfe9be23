package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.DefaultConsistencyLevel;
import com.datastax.oss.driver.api.core.config.DefaultDriverOption;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.membership.address.HostName;
import dev.muster.membership.retry.Backoff;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Validates and completes the parts of the driver's configuration that the store's guarantees depend on. Validation
 * runs before any connection is opened.
 */
public final class DriverSettings {
    /** The root key of the driver's configuration. */
    public static final String ROOT = "datastax-java-driver";

    /** The absolute key of the contact points. */
    public static final String CONTACT_POINTS = ROOT + ".basic.contact-points";

    /** The key of the local data center's name, relative to {@link #ROOT}. */
    static final String DATACENTER = "basic.load-balancing-policy.local-datacenter";

    /** The default execution profile for the store's statements. */
    static final String PROFILE = "muster";

    /**
     * The execution profile for queries that may return large payloads. It inherits unset values from {@link #PROFILE}.
     */
    static final String READS_PROFILE = "muster-reads";

    /** The profile of conditional writes. It is derived from {@link #PROFILE} and cannot be configured separately. */
    static final String CONDITIONAL_PROFILE = "muster-conditional";

    private static final String RETRY_POLICY = "advanced.retry-policy.class";
    private static final String SPECULATION_PREFIX = "advanced.speculative-execution-policy.";
    private static final String REQUEST_PREFIX = requestKeyPrefix(PROFILE);
    private static final Set<String> QUORUM_LEVELS = Set.of("QUORUM", "LOCAL_QUORUM", "EACH_QUORUM", "ALL");
    private static final Set<String> SERIAL_LEVELS = Set.of("SERIAL", "LOCAL_SERIAL");

    private static final Map<String, String> MUSTER_DEFAULTS = Map.ofEntries(
            Map.entry("advanced.netty.io-group.shutdown.quiet-period", "0"),
            Map.entry("advanced.netty.admin-group.shutdown.quiet-period", "0"),
            Map.entry("advanced.reconnection-policy.base-delay", "200ms"),
            Map.entry("advanced.reconnection-policy.max-delay", Backoff.MAX_STORE_DELAY.toMillis() + "ms"),
            Map.entry("advanced.resolve-contact-points", "false"),
            // The native clock library is excluded from the dependencies, and the driver logs a stack trace when it
            // looks for it.
            Map.entry("advanced.timestamp-generator.force-java-clock", "true"),
            // In protocol V5, the timeout response of a conditional write has a field that the driver does not read.
            // The driver mistakes it for the start of the next frame and closes the connection, which fails every
            // request on it.
            Map.entry("advanced.protocol.version", "V4"),
            // Prepare each statement on one server only; otherwise preparing waits for the slowest server. The other
            // servers prepare it on first use.
            Map.entry("advanced.prepared-statements.prepare-on-all-nodes", "false"),
            Map.entry(RETRY_POLICY, FailoverRetryPolicy.class.getName()),
            // Send a slow request to a second server as well (speculative execution). The first coordinator may be
            // waiting for an unresponsive replica, which the second may not choose.
            Map.entry(SPECULATION_PREFIX + "class", "ConstantSpeculativeExecutionPolicy"),
            Map.entry(SPECULATION_PREFIX + "max-executions", "2"),
            Map.entry(SPECULATION_PREFIX + "delay", "500ms"));

    private DriverSettings() {}

    /**
     * Rejects settings that the driver would accept although they are unsafe, or would report only later.
     *
     * @throws IllegalArgumentException if a setting is invalid; the message gives the key, the allowed range and the
     *     value
     */
    public static void validate(Config driver) {
        List<String> contacts = contactPoints(driver);
        if (contacts.isEmpty()) {
            throw new IllegalArgumentException(
                    CONTACT_POINTS + " must name at least one server as \"host:port\", was empty");
        }
        for (String contact : contacts) {
            if (!contact.matches(".+:[0-9]{1,5}")) {
                throw new IllegalArgumentException(
                        CONTACT_POINTS + " must be \"host:port\" each, was \"" + contact + "\"");
            }
        }
        if (stringOrEmpty(driver, DATACENTER).isBlank()) {
            throw new IllegalArgumentException(ROOT + "." + DATACENTER
                    + " must be the name of this node's data center, as shown by nodetool status, was empty");
        }
        requireOneOf(driver, REQUEST_PREFIX + "consistency", QUORUM_LEVELS);
        requireOneOf(withLargeReadsProfile(driver), requestKeyPrefix(READS_PROFILE) + "consistency", QUORUM_LEVELS);
        requireOneOf(driver, REQUEST_PREFIX + "serial-consistency", SERIAL_LEVELS);
        requireTimeout(driver, REQUEST_PREFIX + "timeout", 3_500);
        requireTimeout(withLargeReadsProfile(driver), requestKeyPrefix(READS_PROFILE) + "timeout", 60_000);
    }

    private static String requestKeyPrefix(String profile) {
        return "profiles." + profile + ".basic.request.";
    }

    private static Config withLargeReadsProfile(Config driver) {
        String reads = "profiles." + READS_PROFILE;
        Config all = driver.getConfig("profiles." + PROFILE);
        return driver.withValue(
                reads, (driver.hasPath(reads) ? driver.getConfig(reads).withFallback(all) : all).root());
    }

    private static void requireTimeout(Config driver, String key, int maxMillis) {
        long millis = driver.getDuration(key).toMillis();
        if (millis < 100 || millis > maxMillis) {
            throw new IllegalArgumentException(
                    ROOT + "." + key + " must be 100 ms to " + maxMillis + " ms, was " + millis + " ms");
        }
    }

    static Duration requestTimeout(Config driver) {
        return driver.getDuration(REQUEST_PREFIX + "timeout");
    }

    /** Returns whether all contact points are loopback addresses. */
    public static boolean isLoopbackOnly(Config driver) {
        return contactPoints(driver).stream()
                .map(contact -> contact.substring(0, contact.lastIndexOf(':')))
                .allMatch(host -> HostName.of(host).isLoopback());
    }

    /** Returns the contact points as {@code host:port}. */
    public static List<String> contactPoints(Config driver) {
        return driver.hasPath("basic.contact-points") ? driver.getStringList("basic.contact-points") : List.of();
    }

    /**
     * Returns the configuration to pass to the driver: the user's settings, with Muster's defaults replacing those of
     * the driver. The driver's defaults would make a node slow to stop and to reconnect, and would fall back to
     * localhost if no contact point can be resolved.
     */
    static Config effectiveConfig(Config driver) {
        Config settings = withLargeReadsProfile(driver);
        for (Map.Entry<String, String> musterDefault : MUSTER_DEFAULTS.entrySet()) {
            String key = musterDefault.getKey();
            if (!driver.hasPath(key)
                    || driver.getValue(key).origin().description().contains("reference.conf")) {
                settings = settings.withValue(key, ConfigValueFactory.fromAnyRef(musterDefault.getValue()));
            }
        }
        return withConditionalProfile(settings);
    }

    /**
     * Adds the profile for conditional writes, which disables speculative execution and custom retry policies. A
     * speculative execution could be rejected because its twin was applied, without any error to reveal that. A custom
     * retry policy could lower the consistency level or ignore a timeout.
     */
    private static Config withConditionalProfile(Config driver) {
        Config conditional = driver.getConfig("profiles." + PROFILE)
                .withValue(SPECULATION_PREFIX + "class", ConfigValueFactory.fromAnyRef("NoSpeculativeExecutionPolicy"))
                .withValue(RETRY_POLICY, ConfigValueFactory.fromAnyRef(FailoverRetryPolicy.class.getName()));
        return driver.withValue("profiles." + CONDITIONAL_PROFILE, conditional.root());
    }

    /** Returns the session's configured serial consistency level. */
    static ConsistencyLevel serialConsistency(CqlSession session) {
        return DefaultConsistencyLevel.valueOf(session.getContext()
                .getConfig()
                .getProfile(PROFILE)
                .getString(DefaultDriverOption.REQUEST_SERIAL_CONSISTENCY));
    }

    /**
     * Returns the weakest non-serial consistency level whose quorums overlap wherever those of a conditional write do.
     * A read at this level also proves that enough replicas are available for one.
     */
    static ConsistencyLevel consistencyOfFence(Config driver) {
        ConsistencyLevel commit = DefaultConsistencyLevel.valueOf(driver.getString(REQUEST_PREFIX + "consistency"));
        boolean isPaxosGlobal =
                driver.getString(REQUEST_PREFIX + "serial-consistency").equals("SERIAL");
        return commit.isDcLocal() && isPaxosGlobal ? ConsistencyLevel.QUORUM : commit;
    }

    /** Returns whether requests need a quorum of the replicas in this node's data center. */
    static boolean isLocalQuorumUsed(Config driver) {
        return driver.getString(REQUEST_PREFIX + "consistency").matches("LOCAL_QUORUM|EACH_QUORUM")
                || driver.getString(REQUEST_PREFIX + "serial-consistency").equals("LOCAL_SERIAL");
    }

    private static void requireOneOf(Config driver, String key, Set<String> allowed) {
        String value = stringOrEmpty(driver, key);
        if (!allowed.contains(value)) {
            throw new IllegalArgumentException(ROOT + "." + key + " must be one of "
                    + allowed.stream().sorted().toList()
                    + ", as anything less would lose acknowledged writes, was \"" + value + "\"");
        }
    }

    private static String stringOrEmpty(Config driver, String key) {
        try {
            return driver.hasPath(key) ? driver.getString(key) : "";
        } catch (ConfigException.WrongType wrongType) {
            throw new IllegalArgumentException(ROOT + "." + wrongType.getMessage(), wrongType);
        }
    }
}
