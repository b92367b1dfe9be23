package dev.muster.runtime.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.crdt.Crdts;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.address.AddressLine;
import dev.muster.membership.downing.DirectConnections;
import dev.muster.membership.formation.WrittenContacts;
import dev.muster.persistence.sqlite.JournalFiles;
import dev.muster.runtime.ClusterTimings;
import dev.muster.runtime.NodeSettings;
import dev.muster.runtime.TlsSettings;
import dev.muster.runtime.admin.AdminRoutes;
import dev.muster.runtime.consumer.Consumers;
import dev.muster.runtime.join.Hello;
import dev.muster.runtime.join.HelloSerializer;
import dev.muster.runtime.join.JoinCheck;
import dev.muster.runtime.join.Joining;
import dev.muster.runtime.join.PackedLines;
import dev.muster.runtime.join.PeerCertificates;
import dev.muster.runtime.log.PekkoLog;
import dev.muster.runtime.shutdown.Callers;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.placement.TypeRoles;
import dev.muster.sharding.release.MessageRoles;
import dev.muster.sharding.release.ReleaseRoles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/** Turns the settings of a node into the configuration of its actor system. */
public final class NodeConfig {
    /** Also set by the builder, which wins over every file. */
    private static final String CASSANDRA_DRIVER = "datastax-java-driver";

    private static final String ROLES = "pekko.cluster.roles";

    public static final String DURABLE_KEYS = "muster.durable-keys";

    private NodeConfig() {}

    /**
     * What the actor system runs with. What Muster depends on cannot be changed by {@code application}; the timings of the
     * profile can.
     *
     * @param merged the settings of all sources
     * @param protocol the protocol table, which must not contradict that of other nodes
     */
    public static Config of(NodeSettings settings, Config merged, Config application, ProtocolTable protocol) {
        Map<String, Object> required = new LinkedHashMap<>(FIXED);
        required.put("muster.cluster-name", settings.clusterName());
        required.put("muster.shards", settings.hosting().shards());
        required.put(JoinCheck.PROTOCOL_KEY, protocol.hash());
        required.put(JoinCheck.LINES_KEY, PackedLines.pack(protocol.entries()));
        required.put(JoinCheck.JOURNAL_KEY, Hello.Journal.NONE.id());
        NodeSettings.Address address = settings.network().address();
        required.put("pekko.remote.artery.canonical.hostname", OwnName.of(address, contacts(settings, merged)));
        required.put("pekko.remote.artery.canonical.port", address.port());
        // Pekko's own keys could listen at an address that nobody has checked.
        required.put("pekko.remote.artery.bind.hostname", address.bindHost());
        required.put("pekko.remote.artery.bind.port", address.bindPort());
        SortedSet<String> roles = new TreeSet<>(settings.roles());
        roles.addAll(settings.hosting().roles());
        roles.add(ReleaseRoles.of(protocol.hash()));
        roles.add(MessageRoles.of(merged));
        roles.add(MessageRoles.STORED_MESSAGES);
        roles.add(MessageRoles.STORED_TRACES);
        roles.add(Consumers.STRIPES_ROLE);
        roles.add(AdminRoutes.ROLE);
        roles.addAll(Crdts.roles(merged.getStringList(DURABLE_KEYS)));
        required.put(ROLES, List.copyOf(roles));
        required.put(
                "muster.persistence.sqlite.file",
                settings.storage().data().resolve(JournalFiles.NAME).toString());
        required.putAll(plugins(settings.storage().store()));
        TlsSettings tls = settings.network().tls();
        required.put("pekko.remote.artery.transport", tls == null ? "tcp" : "tls-tcp");
        if (tls != null) {
            required.putAll(tls(tls));
        }
        Config config = ConfigFactory.parseMap(required)
                .withValue(CASSANDRA_DRIVER, merged.getValue(CASSANDRA_DRIVER))
                .withFallback(application.withoutPath("muster")) // merged has it, as its readers want it
                .withFallback(loggers(application, merged))
                .withFallback(ConfigFactory.parseMap(tuned(settings.profile().timings())))
                .withFallback(merged)
                .resolve();
        return DirectConnections.areGiven(config) ? config : withRoles(config, List.of(DirectConnections.NOT_GIVEN));
    }

    /** Where others may have this node's address in writing. */
    private static Collection<ContactPoint> contacts(NodeSettings settings, Config merged) {
        ContactPoint self = new ContactPoint(
                "localhost", Math.max(1, settings.network().address().port()));
        boolean isNamed = !settings.network().seeds().isEmpty()
                || settings.network().discovery().method() == NodeSettings.Discovery.Method.FILE;
        List<ContactPoint> contacts = new ArrayList<>();
        if (isNamed) {
            contacts.addAll(
                    WrittenContacts.in(Joining.formationOf(settings, self).source()));
        }
        String referee = "muster.downing.keep-referee.";
        contacts.addAll(AddressLine.read(merged.getString(referee + "host") + ":" + merged.getString(referee + "port"))
                .contacts());
        return contacts;
    }

    /** The same for a node that hosts {@code types}, as it tells the other members by roles. */
    public static Config withTypes(Config config, List<EntityType<?>> types) {
        return withRoles(config, TypeRoles.of(types));
    }

    private static Config withRoles(Config config, Collection<String> more) {
        SortedSet<String> roles = new TreeSet<>(config.getStringList(ROLES));
        roles.addAll(more);
        return config.withValue(ROLES, ConfigValueFactory.fromIterable(roles));
    }

    /** The same for a node that writes to {@code journal}: only nodes of one journal join each other. */
    public static Config withJournal(Config config, Hello.Journal journal) {
        return config.withValue(JoinCheck.JOURNAL_KEY, ConfigValueFactory.fromAnyRef(journal.id()));
    }

    // Whoever joins is told the value of every key it names, except below the sensitive paths: there are passwords.
    private static final Map<String, Object> FIXED = Map.ofEntries(
            Map.entry("pekko.actor.provider", "cluster"),
            Map.entry("pekko.actor.allow-java-serialization", "off"),
            Map.entry("pekko.remote.artery.enabled", "on"),
            Map.entry("pekko.cluster.seed-nodes", List.of()),
            // Members of earlier releases know these two by their former names, and compare them.
            Map.entry(
                    "pekko.cluster.failure-detector.implementation-class",
                    "dev.muster.membership.internal.SwimFailureDetector"),
            Map.entry("pekko.cluster.downing-provider-class", "dev.muster.membership.internal.MusterDowning"),
            Map.entry("muster.downing.hosts-ask-for-lease", "on"),
            Map.entry("pekko.cluster.configuration-compatibility-check.enforce-on-join", "on"),
            Map.entry("pekko.cluster.configuration-compatibility-check.checkers.muster", JoinCheck.class.getName()),
            Map.entry(
                    "pekko.cluster.configuration-compatibility-check.sensitive-config-paths.muster",
                    List.of("muster.tls", CASSANDRA_DRIVER, "javax")),
            Map.entry("pekko.cluster.jmx.multi-mbeans-in-same-jvm", "on"),
            Map.entry("pekko.coordinated-shutdown.exit-jvm", "off"),
            Map.entry("pekko.actor.serializers.muster-hello", HelloSerializer.class.getName()),
            Map.entry(
                    "pekko.actor.serialization-bindings", Map.of("\"" + Hello.class.getName() + "\"", "muster-hello")),
            Map.entry(
                    "pekko.actor.serialization-identifiers",
                    Map.of("\"" + HelloSerializer.class.getName() + "\"", HelloSerializer.IDENTIFIER)));

    private static Map<String, Object> plugins(NodeSettings.Storage.Store store) {
        String path = "muster.persistence." + store.name().toLowerCase(Locale.ROOT);
        return Map.of(
                "pekko.persistence.journal.plugin",
                path + ".journal",
                "pekko.persistence.snapshot-store.plugin",
                path + ".snapshot",
                "pekko.persistence.state.plugin",
                path + ".state");
    }

    /** Pekko adds its own logger to any others unless it is told not to. Who names some means those beside it. */
    private static Config loggers(Config application, Config merged) {
        String key = "pekko.loggers";
        // The file may take them from elsewhere in it, or from the environment.
        Config named = application.withFallback(merged.withoutPath(key)).resolve();
        return named.hasPath(key)
                ? ConfigFactory.empty()
                : ConfigFactory.parseMap(Map.of(key, List.of(PekkoLog.class.getName()), "pekko.use-slf4j", "off"));
    }

    static Map<String, Object> tuned(ClusterTimings timings) {
        String detector = "pekko.cluster.failure-detector.";
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("pekko.cluster.gossip-interval", millis(timings.gossipInterval()));
        values.put("pekko.cluster.leader-actions-interval", millis(timings.gossipInterval()));
        values.put("pekko.cluster.unreachable-nodes-reaper-interval", millis(timings.gossipInterval()));
        values.put("pekko.cluster.periodic-tasks-initial-delay", millis(timings.gossipInterval()));
        values.put("pekko.cluster.seed-node-timeout", millis(timings.seedTimeout()));
        values.put("pekko.cluster.retry-unsuccessful-join-after", millis(timings.seedTimeout()));
        values.put(detector + "heartbeat-interval", millis(timings.heartbeatInterval()));
        values.put(detector + "expected-response-after", millis(timings.heartbeatInterval()));
        values.put(detector + "acceptable-heartbeat-pause", millis(timings.acceptablePause()));
        values.put("pekko.cluster.sharding.retry-interval", "500 ms");
        values.put("pekko.cluster.sharding.rebalance-interval", "1 s");
        values.put("pekko.cluster.sharding.coordinator-failure-backoff", "1 s");
        // All members store where shards are. One that has just left never answers, and messages wait until the
        // coordinator asks again.
        values.put("pekko.cluster.sharding.updating-state-timeout", "1 s");
        values.put("pekko.cluster.sharding.waiting-for-state-timeout", "1 s");
        values.put("pekko.coordinated-shutdown.phases.service-unbind.timeout", millis(Callers.LIMIT));
        values.put("pekko.remote.artery.ssl.ssl-engine-provider", PeerCertificates.class.getName());
        values.put("pekko.logging-filter", "org.apache.pekko.event.slf4j.Slf4jLoggingFilter");
        values.put("pekko.loglevel", "INFO");
        // Each of these loads a part of the JDK, for a tenth of what a node needs to start; who uses them turns them
        // on.
        values.put("pekko.java-flight-recorder.enabled", "off");
        values.put("pekko.cluster.jmx.enabled", "off");
        return values;
    }

    private static Map<String, Object> tls(TlsSettings tls) {
        String engine = "pekko.remote.artery.ssl.config-ssl-engine.";
        String password = tls.password().get();
        return Map.of(
                "muster.tls.certificate", // Pekko has no key for it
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

    private static String millis(Duration duration) {
        return duration.toMillis() + " ms";
    }
}
