package dev.muster.runtime.startup;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.membership.formation.SettingsCheck;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.cassandra.DriverSettings;
import dev.muster.persistence.sqlite.JournalFiles;
import dev.muster.persistence.sqlite.ServedFile;
import dev.muster.persistence.sqlite.SqliteSettings;
import dev.muster.runtime.NodeSettings;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.TlsSettings;
import dev.muster.runtime.config.NodeConfig;
import dev.muster.runtime.config.PluginSettings;
import dev.muster.runtime.config.SettingsReader;
import dev.muster.runtime.config.WithoutEffect;
import dev.muster.runtime.join.CommonValues;
import dev.muster.runtime.join.Hello;
import dev.muster.runtime.join.JournalProof;
import dev.muster.runtime.join.ProtocolExcerpt;
import dev.muster.runtime.shutdown.Closing;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.startup.StartRefused;
import dev.muster.sharding.startup.StoreChecks;
import java.io.IOException;
import java.io.PrintStream;
import java.net.BindException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A start that has been thought through and not yet begun: settings read and checked, protocol known, configuration made.
 *
 * @param settings the node's settings
 * @param config what the actor system runs with
 * @param types the entities to serve
 * @param protocol their protocol table
 * @param journal where their events go; known once {@link #checked}
 */
public record Launch(
        NodeSettings settings,
        Config config,
        List<EntityType<?>> types,
        ProtocolTable protocol,
        Hello.Journal journal) {
    private static final Logger log = OneLineLogger.of(Launch.class);

    /** Copies the types. */
    public Launch {
        types = List.copyOf(types);
    }

    /**
     * Reads every source of settings.
     *
     * @param values what the builder was given, by key
     * @throws StartFailure if a setting or an entity type is not usable
     */
    public static Launch of(Map<String, Object> values, @Nullable TlsSettings tls, List<EntityType<?>> types) {
        OpenFiles.requireEnough();
        try {
            ReferenceFiles.requireAll();
            Config application = application();
            Config merged =
                    SettingsReader.ofClassPath().merge(ConfigFactory.parseMap(values), application, System.getenv());
            NodeSettings settings = SettingsReader.read(merged, tls);
            ProtocolTable protocol = ProtocolTable.of(types);
            Config config = NodeConfig.withTypes(NodeConfig.of(settings, merged, application, protocol), types);
            SettingsCheck.check(config);
            if (settings.storage().store() == NodeSettings.Storage.Store.SQLITE) {
                SqliteSettings.from(config);
            }
            PluginSettings.check(config);
            StoreChecks.validate(config, types);
            WithoutEffect.in(settings).forEach(log::warn);
            WithoutEffect.beside(application.root().keySet()).forEach(log::warn);
            WithoutEffect.misspelt(System.getProperties().stringPropertyNames(), values.keySet())
                    .forEach(log::warn);
            WithoutEffect.replaced(application, config).forEach(log::warn);
            return new Launch(settings, config, types, protocol, Hello.Journal.NONE);
        } catch (IllegalArgumentException | IllegalStateException | ConfigException e) {
            throw new StartFailure(String.valueOf(e.getMessage()), e);
        }
    }

    private static Config application() {
        try {
            return withServerList(ConfigFactory.defaultOverrides()).withFallback(ConfigFactory.defaultApplication());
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

    /** A system property is a text, and Cassandra's driver wants a list of servers: commas separate them. */
    public static Config withServerList(Config properties) {
        String key = DriverSettings.CONTACT_POINTS;
        return properties.hasPath(key) && properties.getAnyRef(key) instanceof String servers
                ? properties.withValue(
                        key,
                        ConfigValueFactory.fromIterable(List.of(servers.strip().split("\\s*,\\s*", -1))))
                : properties;
    }

    /** What this node says of itself to whoever asks. */
    Hello.Answer hello() {
        return new Hello.Answer(
                settings.clusterName(),
                ProtocolExcerpt.of(protocol.hash(), protocol.entries()),
                settings.hosting().shards(),
                journal,
                Hello.VERSION,
                Hello.Sight.NONE,
                CommonValues.of(config));
    }

    /** Whether this node keeps replicated data in the journal. */
    boolean hasDurableKeys() {
        return !config.getStringList(NodeConfig.DURABLE_KEYS).isEmpty();
    }

    /** Whether this node writes to the journal. */
    boolean needsJournal() {
        return hasDurableKeys() || types.stream().anyMatch(Launch::writes);
    }

    private static boolean writes(EntityType<?> type) {
        return EventSourcedEntity.class.isAssignableFrom(type.type())
                || DurableEntity.class.isAssignableFrom(type.type())
                || Workflow.class.isAssignableFrom(type.type())
                || type.settings().remember() == Remember.ENTITIES;
    }

    /**
     * Finds out what can be found out before anything is opened, and who the journal is.
     *
     * @throws StartFailure if something cannot be used
     */
    public Launch checked() {
        Preflight.checkNetwork(settings);
        if (!needsJournal()) {
            return this;
        }
        Hello.Journal found = Preflight.checkJournal(settings, config);
        return new Launch(settings, NodeConfig.withJournal(config, found), types, protocol, found);
    }

    /**
     * Opens the journal's file if this node writes to one, until the node is closed.
     *
     * @throws StartFailure if it cannot be used
     */
    JournalProof openJournal(Closing closing) {
        if (!needsJournal() || settings.storage().store() != NodeSettings.Storage.Store.SQLITE) {
            return new JournalProof(null);
        }
        try {
            return new JournalProof(closing.add(ServedFile.open(config)));
        } catch (IllegalStateException e) {
            throw new StartFailure(String.valueOf(e.getMessage()), e);
        }
    }

    /** Where entities keep what they store, and what is there, for the log. */
    String journal(Optional<String> contents) {
        if (!needsJournal()) {
            return "no journal, as no entity stores anything";
        }
        return settings.storage().store() == NodeSettings.Storage.Store.SQLITE
                ? "journal "
                        + settings.storage().data().resolve(JournalFiles.NAME).toAbsolutePath()
                        + contents.map(text -> " (" + text + ")").orElse("")
                : "journal in Cassandra, keyspace "
                        + config.getString("muster.persistence.cassandra.keyspace") + " at "
                        + config.getStringList("datastax-java-driver.basic.contact-points");
    }

    /** The sentence for whatever made the start fail. */
    public StartFailure failure(RuntimeException e) {
        if (e instanceof StartFailure failure) {
            return failure;
        }
        if (e instanceof StartRefused) {
            return new StartFailure(String.valueOf(e.getMessage()), e);
        }
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof BindException bind) {
                NodeSettings.Address address = settings.network().address();
                return bindFailure(Preflight.portKey(address), address.bindHost(), address.bindPort(), bind);
            }
        }
        return new StartFailure("the node could not be started: " + e.getMessage(), e);
    }

    /** The failure for an address that cannot be bound. */
    public static StartFailure bindFailure(String key, String host, int port, IOException e) {
        return new StartFailure(Preflight.bindFailure(key, host, port, e), e);
    }

    /** Prints the sentence, and the stack only if it was asked for. */
    public static void complain(StartFailure failure) {
        PrintStream out = System.err;
        out.println("muster: " + failure.getMessage());
        if (SettingsReader.wantsStacktrace(readableApplication(), System.getenv())) {
            failure.printStackTrace(out);
        }
    }

    /** Nothing if the file has a fault, which is what the failure tells of then. */
    private static Config readableApplication() {
        try {
            return application();
        } catch (ConfigException unreadable) {
            return ConfigFactory.empty();
        }
    }
}
