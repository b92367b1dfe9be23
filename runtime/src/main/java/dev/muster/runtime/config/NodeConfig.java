package dev.muster.runtime.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigOrigin;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.crdt.Crdts;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.address.AddressLine;
import dev.muster.membership.connection.ConnectionStamps;
import dev.muster.membership.connection.ReconnectMailbox;
import dev.muster.membership.downing.DirectConnections;
import dev.muster.membership.formation.ContactSourceReader;
import dev.muster.membership.pekko.ClusterPace;
import dev.muster.membership.pekko.TicklessScheduler;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.provider.StoreProvider;
import dev.muster.persistence.sqlite.JournalFiles;
import dev.muster.runtime.TlsSettings;
import dev.muster.runtime.join.ClusterJoiner;
import dev.muster.runtime.join.CompressedLines;
import dev.muster.runtime.join.Hello;
import dev.muster.runtime.join.HelloSerializer;
import dev.muster.runtime.join.JoinCheck;
import dev.muster.runtime.join.RelayedWitness;
import dev.muster.runtime.pekko.PekkoLog;
import dev.muster.runtime.settings.ClusterTimings;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.runtime.shutdown.PreShutdownHooks;
import dev.muster.runtime.store.NodeStore;
import dev.muster.runtime.tls.PeerCertificates;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.bridge.EntityTypeAccess;
import dev.muster.sharding.bridge.ShardingConfig;
import dev.muster.sharding.cluster.placement.TypeRoles;
import dev.muster.sharding.cluster.release.MessageRoles;
import dev.muster.sharding.cluster.release.ReleaseRoles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Builds the Pekko configuration of a node's actor system from the node's settings. */
public final class NodeConfig {
    /**
     * The driver's settings are taken from the merged sources, because the builder also sets them and overrides every
     * file.
     */
    private static final String CASSANDRA_DRIVER = "datastax-java-driver";

    private static final String FIXED_ORIGIN = "the node's settings";
    private static final String PROFILE_ORIGIN = "muster.profile";
    private static final String ARTERY = "pekko.remote.artery.advanced.";
    private static final String ROLES = "pekko.cluster.roles";
    private static final Pattern LIST_ELEMENT = Pattern.compile("(pekko(?:\\.[\\w-]+)+)\\.(\\d{1,9})");

    public static final String DURABLE_KEYS = "muster.durable-keys";
    public static final String EXPIRING_KEYS = "muster.expiring-keys";

    private NodeConfig() {}

    /**
     * Builds the configuration. The application's configuration cannot override settings that Muster depends on, but it
     * can override the timings of the profile.
     *
     * @param merged the settings of all sources
     * @param application the system properties and {@code application.conf}
     * @param protocol the protocol table, which must be compatible with those of the other nodes
     */
    public static Config build(NodeSettings settings, Config merged, Config application, ProtocolTable protocol) {
        return build(settings, merged, application, protocol, protocol.hash());
    }

    /** Builds the configuration of a node that advertises {@code protocolHash} for its protocol table. */
    public static Config build(
            NodeSettings settings, Config merged, Config application, ProtocolTable protocol, String protocolHash) {
        Map<String, Object> required = new LinkedHashMap<>(FIXED_SETTINGS);
        required.put("muster.cluster-name", settings.clusterName());
        required.put("muster.shards", settings.hosting().shards());
        required.put(JoinCheck.PROTOCOL_KEY, protocolHash);
        required.put(JoinCheck.LINES_KEY, CompressedLines.compress(protocol.entries()));
        required.put(JoinCheck.JOURNAL_KEY, Hello.JournalIdentity.NONE.id());
        NodeSettings.Address address = settings.network().address();
        required.put(
                "pekko.remote.artery.canonical.hostname",
                AdvertisedHost.choose(address, configuredContactPoints(settings, merged)));
        required.put("pekko.remote.artery.canonical.port", address.port());
        // Always set the bind address, or Pekko's own keys could open an address that has not been validated.
        required.put("pekko.remote.artery.bind.hostname", address.bindHost());
        required.put("pekko.remote.artery.bind.port", address.bindPort());
        SortedSet<String> roles = new TreeSet<>(settings.roles());
        roles.addAll(settings.hosting().roles());
        roles.add(ReleaseRoles.protocolRole(protocolHash));
        roles.addAll(EntityTypeAccess.applyCodeRoleOf(protocol).stream().toList());
        roles.add(MessageRoles.limitRole(merged));
        roles.addAll(replicationRoles(merged));
        required.put(ROLES, List.copyOf(roles));
        required.put(
                "muster.persistence.sqlite.file",
                settings.storage().data().resolve(JournalFiles.NAME).toString());
        StoreProvider store = NodeStore.providerOf(settings.storage().store(), null);
        required.putAll(persistencePluginSettings(store));
        TlsSettings tls = settings.network().tls();
        required.put("pekko.remote.artery.transport", tls == null ? "tcp" : "tls-tcp");
        if (tls != null) {
            required.putAll(tlsSettings(tls));
        }
        Config unpaced = ConfigFactory.parseMap(required, FIXED_ORIGIN)
                .withValue(CASSANDRA_DRIVER, merged.getValue(CASSANDRA_DRIVER))
                .withFallback(application.withoutPath("muster")) // merged has these keys in normalized form
                .withFallback(loggerSettings(application, merged))
                .withFallback(
                        ConfigFactory.parseMap(tunedDefaults(settings.profile().timings()), PROFILE_ORIGIN))
                .withFallback(ConfigFactory.parseMap(store.pekkoDefaults()))
                .withFallback(merged)
                .resolve();
        Config config = ShardingConfig.withLeavePhase(
                withConnectionRecovery(hasDefaultPace(unpaced) ? ClusterPace.slowDown(unpaced) : unpaced));
        config = withHandOffTimeout(config);
        return DirectConnections.areDirect(config)
                ? config
                : withRoles(config, List.of(DirectConnections.BEHIND_PROXY_ROLE));
    }

    /**
     * Keeps the stamps beside the application's own instruments, and reconnects quickly. Artery has one backoff for
     * all peers, so {@link ReconnectMailbox} delays the attempts to those that stay silent. Artery terminates the actor
     * system after a few restarts in a row, so the short backoff applies only if that limit can be lifted too.
     */
    private static Config withConnectionRecovery(Config config) {
        Set<String> instruments = new LinkedHashSet<>(config.getStringList(ARTERY + "instruments"));
        instruments.add(ConnectionStamps.class.getName());
        Map<String, Object> values = new LinkedHashMap<>(Map.of(ARTERY + "instruments", List.copyOf(instruments)));
        values.putAll(ReconnectMailbox.SETTINGS);
        if (isDefault(config, ARTERY + "outbound-max-restarts")) {
            values.put(ARTERY + "outbound-max-restarts", Integer.MAX_VALUE);
            if (isDefault(config, ARTERY + "outbound-restart-backoff")) {
                values.put(ARTERY + "outbound-restart-backoff", "50 ms");
            }
        }
        return ConfigFactory.parseMap(values).withFallback(config);
    }

    /** Keeps Pekko from stopping a shard by force while a leave still has time for it. */
    private static Config withHandOffTimeout(Config config) {
        String key = "pekko.cluster.sharding.handoff-timeout";
        Duration needed = ShardingConfig.leaveBudget(config).plusSeconds(10);
        return isDefault(config, key) && needed.compareTo(config.getDuration(key)) > 0
                ? config.withValue(key, ConfigValueFactory.fromAnyRef(formatMillis(needed)))
                : config;
    }

    /** Returns whether a value of the built configuration is one that the application cannot override. */
    static boolean isFixed(ConfigValue value) {
        return value.origin().description().equals(FIXED_ORIGIN);
    }

    /** An application that sets any of these timings gets all of them exactly as they are configured. */
    private static boolean hasDefaultPace(Config config) {
        return ClusterPace.KEYS.stream().allMatch(key -> isDefault(config, key));
    }

    private static boolean isDefault(Config config, String key) {
        ConfigOrigin origin = config.getValue(key).origin();
        return origin.description().equals(PROFILE_ORIGIN) || "reference.conf".equals(origin.resource());
    }

    /**
     * Returns the configured addresses that may include this node's own: the seeds or the discovery file, and the
     * referee.
     */
    private static Collection<ContactPoint> configuredContactPoints(NodeSettings settings, Config merged) {
        ContactPoint self = new ContactPoint(
                "localhost", Math.max(1, settings.network().address().port()));
        boolean hasListedContacts = !settings.network().seeds().isEmpty()
                || settings.network().discovery().method() == NodeSettings.Discovery.Method.FILE;
        List<ContactPoint> contacts = new ArrayList<>();
        if (hasListedContacts) {
            contacts.addAll(ContactSourceReader.readStaticContacts(
                    ClusterJoiner.formationSettings(settings, self).source()));
        }
        String referee = "muster.downing.keep-referee.";
        contacts.addAll(AddressLine.parse(merged.getString(referee + "host") + ":" + merged.getString(referee + "port"))
                .contacts());
        return contacts;
    }

    /** Adds the roles that advertise to other members which entity types this node hosts. */
    public static Config withTypes(Config config, List<EntityType<?>> types) {
        return withRoles(config, TypeRoles.toRoles(types));
    }

    public static Config withRoles(Config config, Collection<String> addedRoles) {
        SortedSet<String> roles = new TreeSet<>(config.getStringList(ROLES));
        roles.addAll(addedRoles);
        return config.withValue(ROLES, ConfigValueFactory.fromIterable(roles));
    }

    /**
     * Adds the journal's identity, which the join check compares so that only nodes with the same journal form a
     * cluster, and the role that offers the cluster record to members without a store.
     */
    public static Config withJournal(Config config, Hello.JournalIdentity journalIdentity) {
        return withRoles(config, List.of(RelayedWitness.ROLE))
                .withValue(JoinCheck.JOURNAL_KEY, ConfigValueFactory.fromAnyRef(journalIdentity.id()));
    }

    /**
     * Writes each list that a system property sets by index, such as {@code -Dpekko.key.0=value}, in that form. Such a
     * property turns Pekko's default into an object, and Pekko then rejects the list that Muster has added to.
     */
    public static Config withIndexedLists(Config config, Config systemProperties) {
        Map<String, SortedSet<String>> indexesByKey = new TreeMap<>();
        for (Map.Entry<String, ConfigValue> property : systemProperties.entrySet()) {
            Matcher element = LIST_ELEMENT.matcher(property.getKey());
            if (element.matches()) {
                indexesByKey
                        .computeIfAbsent(
                                element.group(1), first -> new TreeSet<>(Comparator.comparingInt(Integer::parseInt)))
                        .add(element.group(2)); // As text, because 01 and 1 are different keys.
            }
        }
        Config result = config;
        for (Map.Entry<String, SortedSet<String>> entry : indexesByKey.entrySet()) {
            String key = entry.getKey();
            if (config.hasPath(key) && config.getValue(key) instanceof ConfigList list) {
                result = result.withValue(key, toIndexed(key, list, entry.getValue()));
            }
        }
        return result;
    }

    /** Uses every index of the system properties, because Pekko would add the elements at the others to the list. */
    private static ConfigValue toIndexed(String key, ConfigList list, SortedSet<String> indexes) {
        if (list.size() < indexes.size() || FIXED_SETTINGS.containsKey(key)) {
            throw new ConfigException.BadValue(
                    key, "Muster sets this list itself. Remove the system property " + key + "." + indexes.last());
        }
        while (indexes.size() < list.size()) {
            indexes.add(Integer.toString(Integer.parseInt(indexes.last()) + 1));
        }
        Map<String, ConfigValue> byIndex = new LinkedHashMap<>();
        indexes.forEach(index -> byIndex.put(index, list.get(byIndex.size())));
        return ConfigValueFactory.fromMap(byIndex);
    }

    // Settings that the application cannot override. Pekko sends a joining node the value of every key that it
    // requests, except under the sensitive paths, so those must cover all passwords.
    private static final Map<String, Object> FIXED_SETTINGS = Map.ofEntries(
            Map.entry("pekko.actor.provider", "cluster"),
            Map.entry("pekko.actor.allow-java-serialization", "off"),
            Map.entry("pekko.remote.artery.enabled", "on"),
            // With several lanes, Artery has no way to close a dead message connection.
            Map.entry(ARTERY + "outbound-lanes", 1),
            Map.entry("pekko.cluster.seed-nodes", List.of()),
            // Members compare these two class names on a join, so they cannot change without a full stop.
            Map.entry(
                    "pekko.cluster.failure-detector.implementation-class",
                    "dev.muster.membership.internal.SwimFailureDetector"),
            Map.entry("pekko.cluster.downing-provider-class", "dev.muster.membership.internal.MusterDowning"),
            Map.entry("muster.downing.hosts-ask-for-lease", "on"),
            Map.entry("muster.downing.protect-pekko-actors", "on"),
            Map.entry("pekko.cluster.configuration-compatibility-check.enforce-on-join", "on"),
            Map.entry("pekko.cluster.configuration-compatibility-check.checkers.muster", JoinCheck.class.getName()),
            Map.entry(
                    "pekko.cluster.configuration-compatibility-check.sensitive-config-paths.muster",
                    List.of(
                            "muster.tls",
                            "muster.api.tls",
                            "muster.web-tls",
                            PostgresqlSettings.ROOT,
                            CASSANDRA_DRIVER,
                            "javax")),
            Map.entry("pekko.cluster.jmx.multi-mbeans-in-same-jvm", "on"),
            Map.entry("pekko.coordinated-shutdown.exit-jvm", "off"),
            Map.entry("pekko.actor.serializers.muster-hello", HelloSerializer.class.getName()),
            Map.entry(
                    "pekko.actor.serialization-bindings", Map.of("\"" + Hello.class.getName() + "\"", "muster-hello")),
            Map.entry(
                    "pekko.actor.serialization-identifiers",
                    Map.of("\"" + HelloSerializer.class.getName() + "\"", HelloSerializer.IDENTIFIER)));

    private static Map<String, Object> persistencePluginSettings(StoreProvider store) {
        String path = "muster.persistence." + store.name();
        return Map.of(
                "pekko.persistence.journal.plugin",
                path + ".journal",
                "pekko.persistence.snapshot-store.plugin",
                path + ".snapshot",
                "pekko.persistence.state.plugin",
                path + ".state");
    }

    /**
     * Installs {@link PekkoLog} unless the application configures {@code pekko.loggers}. Pekko adds its own SLF4J
     * logger unless {@code pekko.use-slf4j} is off, and an application that lists loggers expects them in addition to
     * that one.
     */
    private static Config loggerSettings(Config application, Config merged) {
        String key = "pekko.loggers";
        // Resolve first, because the value may be a substitution from another key or from the environment.
        Config configured = application.withFallback(merged.withoutPath(key)).resolve();
        return configured.hasPath(key)
                ? ConfigFactory.empty()
                : ConfigFactory.parseMap(Map.of(key, List.of(PekkoLog.class.getName()), "pekko.use-slf4j", "off"));
    }

    static Map<String, Object> tunedDefaults(ClusterTimings timings) {
        String detector = "pekko.cluster.failure-detector.";
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("pekko.cluster.gossip-interval", formatMillis(timings.gossipInterval()));
        values.put("pekko.cluster.leader-actions-interval", formatMillis(timings.gossipInterval()));
        values.put("pekko.cluster.unreachable-nodes-reaper-interval", formatMillis(timings.gossipInterval()));
        values.put("pekko.cluster.periodic-tasks-initial-delay", formatMillis(timings.gossipInterval()));
        values.put("pekko.cluster.seed-node-timeout", formatMillis(timings.seedTimeout()));
        values.put("pekko.cluster.retry-unsuccessful-join-after", formatMillis(timings.seedTimeout()));
        values.put(detector + "heartbeat-interval", formatMillis(timings.heartbeatInterval()));
        values.put(detector + "expected-response-after", formatMillis(timings.heartbeatInterval()));
        values.put(detector + "acceptable-heartbeat-pause", formatMillis(timings.acceptablePause()));
        values.put("pekko.cluster.sharding.retry-interval", "500 ms");
        values.put("pekko.cluster.sharding.rebalance-interval", "1 s");
        values.put("pekko.cluster.sharding.coordinator-failure-backoff", "1 s");
        // Shard allocations are replicated to all members. A member that has just left never replies, and messages wait
        // until the coordinator retries, so keep these timeouts short.
        values.put("pekko.cluster.sharding.updating-state-timeout", "1 s");
        values.put("pekko.cluster.sharding.waiting-for-state-timeout", "1 s");
        values.put("pekko.coordinated-shutdown.phases.service-unbind.timeout", formatMillis(PreShutdownHooks.TIMEOUT));
        // A leaving node waits up to ten seconds until the other members have its replicated data.
        values.put("pekko.coordinated-shutdown.phases.service-stop.timeout", "12 s");
        // Restores Pekko's default, because the leave has a phase of its own.
        values.put("pekko.coordinated-shutdown.phases.before-cluster-shutdown.timeout", "5 s");
        // A leaving node hands over the replicated data that its entities wrote last.
        values.put("pekko.coordinated-shutdown.phases.cluster-leave.timeout", "11 s");
        values.put("pekko.remote.artery.ssl.ssl-engine-provider", PeerCertificates.class.getName());
        // Waking a thread costs more than the work of any stage between a stream and the socket, so all stages share
        // one dispatcher. Inbound lanes would add a stage to deserialize in parallel, but entities decode their own
        // requests.
        values.put("pekko.remote.artery.advanced.use-dispatcher", ShardingConfig.TRANSPORT_DISPATCHER);
        // By default, lease frames would arrive on the threads of Pekko's gossip, shard regions and replicator.
        values.put(ARTERY + "use-control-stream-dispatcher", ShardingConfig.TRANSPORT_DISPATCHER);
        values.put("pekko.io.tcp.worker-dispatcher", ShardingConfig.TRANSPORT_DISPATCHER);
        values.put("pekko.remote.artery.advanced.inbound-lanes", 1);
        // Each table goes to every peer, so the default of one minute makes an idle node's traffic grow with its
        // cluster.
        values.put(ARTERY + "compression.actor-refs.advertisement-interval", "5 minutes");
        values.put(ARTERY + "compression.manifests.advertisement-interval", "5 minutes");
        values.put("pekko.scheduler.implementation", TicklessScheduler.class.getName());
        // Nothing subscribes to the shard allocations, so this timer would only wake an idle node.
        values.put("pekko.cluster.sharding.distributed-data.notify-subscribers-interval", "60 s");
        values.put("pekko.logging-filter", "org.apache.pekko.event.slf4j.Slf4jLoggingFilter");
        values.put("pekko.loglevel", "INFO");
        // Each of these features loads JDK classes that cost about a tenth of the startup time. Applications that need
        // them can turn them on.
        values.put("pekko.java-flight-recorder.enabled", "off");
        values.put("pekko.cluster.jmx.enabled", "off");
        return values;
    }

    private static Map<String, Object> tlsSettings(TlsSettings tls) {
        String engine = "pekko.remote.artery.ssl.config-ssl-engine.";
        String password = tls.password().get();
        return Map.of(
                "muster.tls.certificate", // Pekko has no key for a separate certificate file
                tls.certificate() == null ? "" : tls.certificate().toString(),
                engine + "key-store",
                tls.keyStore().toString(),
                engine + "key-store-password",
                password,
                engine + "key-password",
                password,
                engine + "trust-store",
                tls.trustStore().toString(),
                engine + "trust-store-password",
                password,
                engine + "protocol",
                "TLSv1.3",
                engine + "enabled-algorithms",
                List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384"),
                engine + "require-mutual-authentication",
                "on");
    }

    /** Returns the roles that advertise the durable and the expiring keys. */
    public static List<String> replicationRoles(Config config) {
        List<String> roles = new ArrayList<>(Crdts.roles(config.getStringList(DURABLE_KEYS)));
        roles.addAll(Crdts.expiryRoles(readTimesToLive(config)));
        return roles;
    }

    private static String formatMillis(Duration duration) {
        return duration.toMillis() + " ms";
    }

    private static Map<String, Duration> readTimesToLive(Config config) {
        Map<String, Duration> timesToLive = new TreeMap<>();
        for (String rule : config.getStringList(EXPIRING_KEYS)) {
            int equals = rule.lastIndexOf('=');
            try {
                Duration time = ConfigValueFactory.fromAnyRef(SettingParser.parseDuration(rule.substring(equals + 1)))
                        .atKey("time")
                        .getDuration("time");
                timesToLive.put(rule.substring(0, Math.max(0, equals)), time);
            } catch (ConfigException | IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        EXPIRING_KEYS + " must have entries such as [cart/=30d], had [" + rule + "]", e);
            }
        }
        return timesToLive;
    }
}
