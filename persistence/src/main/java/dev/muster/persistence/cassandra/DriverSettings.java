package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.DefaultConsistencyLevel;
import com.datastax.oss.driver.api.core.config.DefaultDriverOption;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.membership.address.HostName;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The part of the driver's configuration on which the store's promises rest, checked before anything is opened. */
public final class DriverSettings {
    /** Where the driver's configuration is. */
    public static final String ROOT = "datastax-java-driver";

    /** The whole key of the servers' addresses. */
    public static final String CONTACT_POINTS = ROOT + ".basic.contact-points";

    /** The key, below the root, of the name of this node's data center. */
    static final String DATACENTER = "basic.load-balancing-policy.local-datacenter";

    /** The driver's execution profile that all statements of the store use. */
    static final String PROFILE = "muster";

    /** That of statements that read what may be large; what is not set there is as in the other. */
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
            Map.entry("advanced.reconnection-policy.max-delay", "5s"),
            Map.entry("advanced.resolve-contact-points", "false"),
            // The library for the native clock is left out, and looking for it logs a stack trace.
            Map.entry("advanced.timestamp-generator.force-java-clock", "true"),
            // In V5 the timeout of a conditional write has a field that the driver does not read. The driver takes it
            // for the start of the next frame and closes the connection, which fails every request on it.
            Map.entry("advanced.protocol.version", "V4"),
            // Otherwise a prepare waits for the slowest server. The others prepare a statement when they first get it.
            Map.entry("advanced.prepared-statements.prepare-on-all-nodes", "false"),
            Map.entry(RETRY_POLICY, FailoverRetryPolicy.class.getName()),
            // A healthy coordinator may be waiting for a frozen replica, which another coordinator may not choose.
            Map.entry(SPECULATION_PREFIX + "class", "ConstantSpeculativeExecutionPolicy"),
            Map.entry(SPECULATION_PREFIX + "max-executions", "2"),
            Map.entry(SPECULATION_PREFIX + "delay", "500ms"));

    private DriverSettings() {}

    /**
     * Checks what the driver itself would accept or only report later.
     *
     * @throws IllegalArgumentException with key, range and value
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
        requireOneOf(withReadsProfile(driver), requestKeyPrefix(READS_PROFILE) + "consistency", QUORUM_LEVELS);
        requireOneOf(driver, REQUEST_PREFIX + "serial-consistency", SERIAL_LEVELS);
        requireTimeout(driver, REQUEST_PREFIX + "timeout", 3_500);
        requireTimeout(withReadsProfile(driver), requestKeyPrefix(READS_PROFILE) + "timeout", 60_000);
    }

    private static String requestKeyPrefix(String profile) {
        return "profiles." + profile + ".basic.request.";
    }

    private static Config withReadsProfile(Config driver) {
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

    /** Whether every server is on this machine, as far as its address tells. */
    public static boolean isLoopbackOnly(Config driver) {
        return contactPoints(driver).stream()
                .map(contact -> contact.substring(0, contact.lastIndexOf(':')))
                .allMatch(host -> HostName.of(host).isLoopback());
    }

    /** The addresses of the servers, as {@code host:port}. */
    public static List<String> contactPoints(Config driver) {
        return driver.hasPath("basic.contact-points") ? driver.getStringList("basic.contact-points") : List.of();
    }

    /**
     * What the driver runs with: the user's settings, and ours in place of defaults that would make a node slow to stop and to recover, or
     * look for a server on this machine if the names of all others are unknown.
     */
    static Config effectiveConfig(Config driver) {
        Config settings = withReadsProfile(driver);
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
     * A speculative execution could be refused because its twin was applied, with no error to show for it. A retry
     * policy of the user's could lower the consistency level or ignore a timeout. Conditional writes get neither.
     */
    private static Config withConditionalProfile(Config driver) {
        Config conditional = driver.getConfig("profiles." + PROFILE)
                .withValue(SPECULATION_PREFIX + "class", ConfigValueFactory.fromAnyRef("NoSpeculativeExecutionPolicy"))
                .withValue(RETRY_POLICY, ConfigValueFactory.fromAnyRef(FailoverRetryPolicy.class.getName()));
        return driver.withValue("profiles." + CONDITIONAL_PROFILE, conditional.root());
    }

    /** With which consistency a session reads what conditional writes have done. */
    static ConsistencyLevel serialConsistency(CqlSession session) {
        return DefaultConsistencyLevel.valueOf(session.getContext()
                .getConfig()
                .getProfile(PROFILE)
                .getString(DefaultDriverOption.REQUEST_SERIAL_CONSISTENCY));
    }

    /** Returns the weakest plain consistency level that needs all the replicas a conditional write needs. */
    static ConsistencyLevel writeQuorum(Config driver) {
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
