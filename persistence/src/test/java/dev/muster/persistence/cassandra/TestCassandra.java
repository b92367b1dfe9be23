package dev.muster.persistence.cassandra;

import static org.awaitility.Awaitility.await;

import com.datastax.oss.driver.api.core.CqlSession;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.cassandra.CassandraServer;
import dev.muster.cassandra.PreviousSchema;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.membership.risk.Risk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.opentest4j.TestAbortedException;

/** Provides the build's shared Cassandra server and keyspaces on it. */
public final class TestCassandra {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Set<String> PREPARED = new HashSet<>();

    private TestCassandra() {}

    /** Returns the server, or aborts the test with the reason if none can run. */
    public static SharedCassandraServer server() {
        CassandraServer.findJavaIncompatibility().ifPresent(reason -> {
            throw new TestAbortedException(reason);
        });
        return Holder.SERVER;
    }

    /**
     * Returns the configuration that selects Muster's plugins on a keyspace. It creates the tables first, because on a
     * busy machine that takes longer than the write timeout.
     */
    public static Config keyspace(String name) {
        Config config = keyspace(name, server().address());
        prepare(name, () -> CassandraStore.check(config.withFallback(ConfigFactory.load())));
        return config;
    }

    /** Like {@link #keyspace(String)}, but with only two events per partition. */
    public static Config keyspaceOfSmallPartitions(String name) {
        Config config = keyspace(name);
        prepare(name + ", small partitions", () -> {
            try (CqlSession session = connect(config)) {
                session.execute("UPDATE " + name + ".store SET partition_events = 2 WHERE name = 'muster'");
            }
        });
        return config;
    }

    /** Like {@link #keyspace(String)}, but with the tables of version 2, in which every write is conditional. */
    public static Config keyspaceOfPreviousVersion(String name) {
        Config config = keyspace(name, server().address());
        prepare(name, () -> {
            try (CqlSession session = connect(config)) {
                session.setSchemaMetadataEnabled(false);
                PreviousSchema.statements(name, 1)
                        .forEach(cql -> session.execute(CassandraSchema.withSchemaTimeout(cql)));
            }
        });
        return config;
    }

    /** Returns the risks that a node would find if its only server were on another machine. */
    public static List<Risk> findRisksBeyondLoopback(Config config) {
        // Only the check sees this name. The session stays on loopback.
        CassandraSettings remote = CassandraSettings.from(ConfigFactory.parseString(DriverSettings.CONTACT_POINTS
                        + " = [\"db.invalid:9042\"], muster.persistence.cassandra.schema = required")
                .withFallback(config));
        try (CqlSession session = connect(config)) {
            return CassandraRisks.find(session, remote, CassandraSchema.VERSION).join();
        }
    }

    public static CqlSession connect(Config config) {
        return DriverSessions.open(config.withFallback(ConfigFactory.load()).getConfig(DriverSettings.ROOT))
                .join();
    }

    /** Runs a preparation once per process, retrying while the server is too busy to respond in time. */
    private static synchronized void prepare(String what, Runnable preparation) {
        if (!PREPARED.contains(what)) {
            await().atMost(PATIENCE).ignoreExceptions().untilAsserted(preparation::run);
            PREPARED.add(what);
        }
    }

    /** Returns the configuration that selects Muster's plugins on a keyspace at the given address. */
    public static Config keyspace(String name, String address) {
        return ConfigFactory.parseString("""
                        pekko.persistence.journal.plugin = "muster.persistence.cassandra.journal"
                        pekko.persistence.snapshot-store.plugin = "muster.persistence.cassandra.snapshot"
                        pekko.persistence.state.plugin = "muster.persistence.cassandra.state"
                        pekko.loglevel = OFF
                        pekko.stdout-loglevel = OFF
                        pekko.log-dead-letters = off
                        pekko.test.single-expect-default = 30s
                        muster.persistence.cassandra.schema = created
                        datastax-java-driver.basic.load-balancing-policy.local-datacenter = datacenter1
                        """)
                .withValue("muster.persistence.cassandra.keyspace", ConfigValueFactory.fromAnyRef(name))
                .withValue(
                        "datastax-java-driver.basic.contact-points", ConfigValueFactory.fromIterable(List.of(address)));
    }

    private static final class Holder {
        static final SharedCassandraServer SERVER = start();

        private static SharedCassandraServer start() {
            try {
                return SharedCassandraServer.findOrStart();
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            } catch (InterruptedException interrupted) {
                throw new IllegalStateException("interrupted while Cassandra was starting", interrupted);
            }
        }
    }
}
