package dev.muster.runtime.startup;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.formation.MembershipConfigValidator;
import dev.muster.membership.risk.AcceptedRisks;
import dev.muster.membership.settings.SettingsFiles;
import dev.muster.membership.settings.SettingsFiles.PropertiesUse;
import dev.muster.membership.swim.ClusterFeatures;
import dev.muster.persistence.cassandra.DriverSettings;
import dev.muster.persistence.provider.CheckedStore;
import dev.muster.persistence.provider.ServedStore;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.TlsSettings;
import dev.muster.runtime.config.Findings;
import dev.muster.runtime.config.IneffectiveSettings;
import dev.muster.runtime.config.NodeConfig;
import dev.muster.runtime.config.OwnAddress;
import dev.muster.runtime.config.PersistencePluginCheck;
import dev.muster.runtime.config.RiskyPekkoSettings;
import dev.muster.runtime.config.SettingsReader;
import dev.muster.runtime.config.StoreSelection;
import dev.muster.runtime.feature.NodeFeature;
import dev.muster.runtime.join.DowningSettingValues;
import dev.muster.runtime.join.Hello;
import dev.muster.runtime.join.ProtocolExcerpt;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.runtime.store.NodeStore;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.bridge.startup.StartupRejectedException;
import dev.muster.sharding.bridge.startup.StoreChecks;
import dev.muster.sharding.cluster.placement.PlacementRoles;
import java.io.IOException;
import java.io.PrintStream;
import java.net.BindException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.jspecify.annotations.Nullable;

/**
 * Everything that is determined before a node opens any resource: its validated settings, its protocol table and the
 * configuration of its actor system.
 *
 * @param settings the node's settings
 * @param config the configuration of the actor system
 * @param types the entity types to host or call
 * @param protocol the protocol table of those types
 * @param store the configured store
 * @param checkedStore the result of {@link #runPreflightChecks}; null before that, and if the node stores nothing
 */
public record StartupPlan(
        NodeSettings settings,
        Config config,
        RegisteredTypes types,
        ProtocolTable protocol,
        NodeStore store,
        @Nullable CheckedStore checkedStore) {
    /** The starter sets this on the builder, to which it passes what Spring Boot has read. */
    public static final String SPRING_READS_PROPERTIES_KEY = "muster-internal.spring-reads-properties";

    /** Marks a test's node, whose builder overrides the store, the network and the environment on purpose. */
    public static final String TEST_NODE_KEY = "muster-internal.test-node";
    /** Creates the plan of a node that hosts all of its types. */
    public static StartupPlan create(
            Map<String, Object> builderSettings,
            @Nullable TlsSettings tls,
            @Nullable DataSource dataSource,
            List<EntityType<?>> hosted) {
        return create(builderSettings, tls, dataSource, new RegisteredTypes(hosted, List.of()));
    }

    /**
     * Reads and validates the settings from all sources, and refuses all unsafe ones together.
     *
     * @param builderSettings the settings from the builder, by key
     * @param dataSource the builder's source of PostgreSQL connections, or null
     * @throws StartFailure if a setting or an entity type is invalid
     */
    public static StartupPlan create(
            Map<String, Object> builderSettings,
            @Nullable TlsSettings tls,
            @Nullable DataSource dataSource,
            RegisteredTypes types) {
        FileDescriptorLimit.requireEnough();
        try {
            ReferenceConfCheck.requireAllModules();
            Config application = loadApplicationConfig(builderSettings);
            Findings findings = new Findings();
            Findings ofOverridden = builderSettings.containsKey(TEST_NODE_KEY) ? new Findings() : findings;
            Config builder = SettingsReader.parseBuilder(builderSettings);
            Config configured =
                    SettingsReader.fromClassPath().merge(builder, application, System.getenv(), ofOverridden);
            Config merged = OwnAddress.detect(configured, tls != null, findings::warn);
            NodeSettings settings = SettingsReader.read(merged, tls);
            if (types.onlyCalls() && discoversByStore(settings)) {
                throw new IllegalArgumentException(
                        "muster.discovery.method must not be store on a node that only calls "
                                + "entities, because it does not use the store; set muster.seeds, or use the method dns or file");
            }
            ProtocolTable protocol = ProtocolTable.of(types.all());
            Config config = NodeConfig.withTypes(
                    NodeConfig.withRoles(
                            NodeConfig.build(
                                    settings,
                                    merged,
                                    builder.withOnlyPath("pekko").withFallback(application),
                                    protocol,
                                    types.advertisedHash(protocol)),
                            PlacementRoles.toRoles(types.all())),
                    types.hosted());
            MembershipConfigValidator.validate(config);
            NodeStore store = new NodeStore(settings.storage().store(), config, dataSource);
            store.provider().validateSettings(config);
            PersistencePluginCheck.check(config);
            StoreChecks.validateConfig(config, types.inRelease());
            StoreSelection.checkExistingStore(merged, findings);
            IneffectiveSettings.checkStore(settings, merged, dataSource != null, ofOverridden);
            IneffectiveSettings.checkNetwork(settings, ofOverridden);
            IneffectiveSettings.checkTls(settings, merged, tls != null, ofOverridden);
            IneffectiveSettings.checkRootKeys(application.root().keySet(), findings);
            IneffectiveSettings.checkSystemProperties(
                    System.getProperties().stringPropertyNames(), builderSettings.keySet(), findings);
            IneffectiveSettings.checkPekkoSettings(builder, application, config, findings);
            RiskyPekkoSettings.check(config, findings);
            findings.report(merged);
            return new StartupPlan(settings, config, types, protocol, store, null);
        } catch (IllegalArgumentException | IllegalStateException | ConfigException e) {
            throw new StartFailure(String.valueOf(e.getMessage()), e);
        }
    }

    /** Loads {@code application.conf} with the system properties on top, without resolving it. */
    public static Config loadApplicationConfig(Map<String, Object> builderSettings) {
        return loadApplicationConfig(builderSettings, PropertiesUse.ALL);
    }

    /** Does the same, and reads {@code application.properties} as given if Spring Boot does not. */
    public static Config loadApplicationConfig(Map<String, Object> builderSettings, PropertiesUse withoutSpring) {
        PropertiesUse use =
                builderSettings.containsKey(SPRING_READS_PROPERTIES_KEY) ? PropertiesUse.NONE : withoutSpring;
        try {
            return splitContactPoints(ConfigFactory.defaultOverrides())
                    .withFallback(SettingsFiles.loadApplication(use));
        } catch (ConfigException.Parse e) {
            String reason = String.valueOf(e.getMessage());
            boolean isUtf16 = reason.indexOf('\0') >= 0 || reason.contains("control character 0x0");
            throw isUtf16
                    ? new IllegalArgumentException(
                            reason.replaceFirst(":.*", "")
                                    + " is not in UTF-8, but probably in UTF-16; save it as UTF-8",
                            e)
                    : e;
        }
    }

    /**
     * Splits the Cassandra contact points at commas, because a system property is a string and the driver expects a
     * list.
     */
    public static Config splitContactPoints(Config properties) {
        String key = DriverSettings.CONTACT_POINTS;
        return properties.hasPath(key) && properties.getAnyRef(key) instanceof String servers
                ? properties.withValue(
                        key,
                        ConfigValueFactory.fromIterable(List.of(servers.strip().split("\\s*,\\s*", -1))))
                : properties;
    }

    /**
     * Returns a plan whose node advertises the roles of its features, and that it votes only once it has started.
     *
     * @throws StartFailure if the declarations of one are invalid
     */
    StartupPlan withFeatures(List<NodeFeature> features) {
        try {
            List<String> roles = new ArrayList<>(List.of(Standing.STARTING_ROLE));
            roles.addAll(ClusterFeatures.toRoles(ClusterFeatures.OF_THIS_RELEASE));
            features.forEach(feature -> roles.addAll(feature.configure(config, types.hosted(), protocol)));
            return new StartupPlan(settings, NodeConfig.withRoles(config, roles), types, protocol, store, checkedStore);
        } catch (IllegalArgumentException e) {
            throw new StartFailure(String.valueOf(e.getMessage()), e);
        }
    }

    /** Returns this node's response to a join handshake. */
    Hello.Response handshakeResponse() {
        return new Hello.Response(
                settings.clusterName(),
                ProtocolExcerpt.of(protocolHash(), protocol.entries()),
                settings.hosting().shards(),
                checkedStore == null ? Hello.JournalIdentity.NONE : identityOf(checkedStore),
                Hello.VERSION,
                Hello.MarkerStatus.NONE,
                DowningSettingValues.fromConfig(config));
    }

    private static Hello.JournalIdentity identityOf(CheckedStore checked) {
        return new Hello.JournalIdentity(checked.identity(), checked.location());
    }

    String protocolHash() {
        return types.advertisedHash(protocol);
    }

    boolean hasDurableKeys() {
        return !config.getStringList(NodeConfig.DURABLE_KEYS).isEmpty();
    }

    private static boolean discoversByStore(NodeSettings settings) {
        return settings.network().discovery().method() == NodeSettings.Discovery.Method.STORE;
    }

    boolean needsJournal() {
        return hasDurableKeys()
                || discoversByStore(settings)
                || types.inRelease().stream().anyMatch(StartupPlan::usesJournal);
    }

    /** Returns the names of the hosted entity types that need the store. */
    List<String> storedTypeNames() {
        return types.hosted().stream()
                .filter(StartupPlan::usesJournal)
                .map(EntityType::name)
                .toList();
    }

    private static boolean usesJournal(EntityType<?> type) {
        return EventSourcedEntity.class.isAssignableFrom(type.type())
                || DurableEntity.class.isAssignableFrom(type.type())
                || Workflow.class.isAssignableFrom(type.type())
                || type.settings().remember() == Remember.ENTITIES;
    }

    /**
     * Checks the ports, the TLS files and the store, and returns a plan that includes the journal's identity.
     *
     * @throws StartFailure if a check fails
     */
    public StartupPlan runPreflightChecks() {
        PreflightChecks.checkNetwork(settings);
        if (!needsJournal()) {
            return this;
        }
        CheckedStore checked = PreflightChecks.checkStore(settings, store);
        try {
            AcceptedRisks.of(config).require(checked.risks());
        } catch (IllegalStateException refused) {
            throw new StartFailure(String.valueOf(refused.getMessage()), refused);
        }
        return new StartupPlan(
                settings, NodeConfig.withJournal(config, identityOf(checked)), types, protocol, store, checked);
    }

    /**
     * Puts the store into service until the actor system terminates. Opens nothing if the node stores nothing.
     *
     * @throws StartFailure if the store cannot be used
     */
    ServedStore serveStore(ClassicActorSystemProvider system) {
        if (checkedStore == null) {
            return () -> CompletableFuture.completedFuture("no journal, because no hosted entity stores anything");
        }
        try {
            ServedStore served = store.provider().serve(system, checkedStore);
            store.loadHistory(system, checkedStore.location());
            return served;
        } catch (IllegalStateException e) {
            throw new StartFailure(String.valueOf(e.getMessage()), e);
        }
    }

    /** Converts an exception from startup into a failure with a message for the operator. */
    public StartFailure toStartFailure(RuntimeException e) {
        if (e instanceof StartFailure failure) {
            return failure;
        }
        if (e instanceof StartupRejectedException) {
            return new StartFailure(String.valueOf(e.getMessage()), e);
        }
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof BindException bind) {
                NodeSettings.Address address = settings.network().address();
                return bindFailure(PreflightChecks.bindPortKey(address), address.bindHost(), address.bindPort(), bind);
            }
        }
        return new StartFailure("the node could not be started: " + e.getMessage(), e);
    }

    public static StartFailure bindFailure(String key, String host, int port, IOException e) {
        return new StartFailure(PreflightChecks.describeBindFailure(key, host, port, e), e);
    }

    /** Prints the failure's message to standard error, and its stack trace if {@code muster.stacktrace} is true. */
    public static void printFailure(StartFailure failure) {
        PrintStream out = System.err;
        out.println("muster: " + failure.getMessage());
        if (SettingsReader.isStacktraceEnabled(applicationConfigOrEmpty(), System.getenv())) {
            failure.printStackTrace(out);
        }
    }

    /**
     * Returns an empty configuration if {@code application.conf} is invalid, in which case that is the failure being
     * reported.
     */
    private static Config applicationConfigOrEmpty() {
        try {
            return loadApplicationConfig(Map.of());
        } catch (ConfigException | IllegalArgumentException e) {
            return ConfigFactory.empty();
        }
    }
}
