package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.cassandra.CassandraProxy;
import dev.muster.membership.risk.CurrentRisks;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreHealth;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** The node has two contact points, both proxies for one server. Only the first accepts connections at the start. */
@Tag("slow")
@Tag("real-time")
class CassandraSessionManagerTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String KEYSPACE = "kept";
    private static final String QUERY = "SELECT version FROM ${keyspace}.store WHERE name = ?";

    private CassandraProxy oldAddress;
    private CassandraProxy newAddress;
    private ActorSystem system;

    @BeforeEach
    void start() throws IOException {
        TestCassandra.keyspace(KEYSPACE);
        replicate(1);
        oldAddress = new CassandraProxy(TestCassandra.server().address());
        newAddress = new CassandraProxy(TestCassandra.server().address());
        newAddress.disconnect();
        system = ActorSystem.create(
                "muster",
                config().withValue(
                                DriverSettings.CONTACT_POINTS,
                                ConfigValueFactory.fromIterable(List.of(oldAddress.address(), newAddress.address()))));
    }

    @AfterEach
    void stop() throws IOException {
        TestKit.shutdownActorSystem(system);
        oldAddress.close();
        newAddress.close();
    }

    @Test
    void an_idle_node_reports_a_fault_while_the_quorum_is_missing_although_a_server_is_up() {
        assertQuerySucceeds();

        replicate(3);
        await().atMost(PATIENCE).until(() -> fault().startsWith("No quorum of the Cassandra keyspace [kept]"));

        replicate(1);
        await().atMost(PATIENCE).until(() -> fault().isEmpty());
    }

    @Test
    void an_idle_node_reports_a_fault_while_the_only_server_is_frozen() {
        assertQuerySucceeds();

        CountDownLatch thaw = oldAddress.freeze();
        await().atMost(PATIENCE).until(() -> fault().startsWith("No quorum"));

        thaw.countDown();
        await().atMost(PATIENCE).until(() -> fault().isEmpty());
    }

    @Test
    void an_idle_node_finds_servers_that_moved_to_another_of_its_contact_points() throws IOException {
        assertQuerySucceeds();

        moveServer();

        await().atMost(PATIENCE).until(() -> fault().isEmpty());
        assertQuerySucceeds();
    }

    @Test
    void a_node_does_not_reconnect_to_a_store_with_another_identity() throws IOException {
        assertQuerySucceeds();
        execute("UPDATE kept.store SET identity = " + UUID.randomUUID() + " WHERE name = 'muster' IF EXISTS");

        moveServer();

        await().atMost(PATIENCE).until(() -> fault().contains("is not the store that this node started with"));
        assertThat(CassandraSession.of(system).execute(QUERY, "muster")).failsWithin(PATIENCE);
    }

    @Test
    void a_node_that_starts_without_a_quorum_names_the_cause() {
        replicate(3);

        assertThatThrownBy(() -> CassandraStore.check(config()))
                .hasMessageContainingAll("No quorum", "2 required but only 1 alive");
    }

    @Test
    void a_node_starts_on_a_keyspace_without_a_commit_log_and_warns() {
        List<String> warnings = new CopyOnWriteArrayList<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                warnings.add(event.getFormattedMessage());
            }
        };
        Logger logger = (Logger) LoggerFactory.getLogger(CurrentRisks.class);
        appender.start();
        logger.addAppender(appender);
        logger.setLevel(Level.WARN);
        execute("ALTER KEYSPACE kept WITH durable_writes = false");
        try {
            assertQuerySucceeds();

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(warnings).anyMatch(line -> line.contains("durable_writes")));
        } finally {
            logger.setLevel(null);
            logger.detachAppender(appender);
        }
    }

    @Test
    void an_old_session_is_replaced_and_can_finish_its_reads() {
        CassandraSessionManager sessions = newSessionManager();
        OpenSession old = sessions.getOrOpen().join();

        sessions.renewIfOld(old, System.nanoTime() + Duration.ofHours(1).toNanos())
                .join();

        assertThat(sessions.getOrOpen().join()).isNotSameAs(old);
        assertThat(old.prepare(QUERY)).succeedsWithin(PATIENCE);
        sessions.close();
        await().atMost(PATIENCE).until(old.session()::isClosed);
    }

    @Test
    void a_time_to_live_that_is_set_beside_a_running_node_is_a_fault_until_it_is_removed() {
        CassandraSessionManager sessions = newSessionManager();
        OpenSession session = sessions.getOrOpen().join();

        execute("ALTER TABLE kept.event WITH default_time_to_live = 3600");
        try {
            await().atMost(PATIENCE).untilAsserted(() -> {
                sessions.checkRisks(session).join();
                assertThat(sessions.describeTableFault()).get().asString().contains("default_time_to_live");
            });
        } finally {
            execute("ALTER TABLE kept.event WITH default_time_to_live = 0");
        }

        sessions.checkRisks(session).join();
        assertThat(sessions.describeTableFault()).isEmpty();
    }

    private CassandraSessionManager newSessionManager() {
        CassandraSettings settings = CassandraSettings.from(system.settings().config());
        NodeThreads threads = NodeThreads.of(system);
        CassandraSessionManager sessions = new CassandraSessionManager(
                settings,
                system.dispatcher(),
                threads,
                new QuorumMonitor(settings, CassandraSession.of(system).events()),
                new RestoreDetector(KEYSPACE, threads),
                CurrentRisks.of(system));
        system.registerOnTermination(sessions::close);
        return sessions;
    }

    private void moveServer() throws IOException {
        oldAddress.disconnect();
        await().atMost(PATIENCE).until(() -> !fault().isEmpty());
        newAddress.resumeListening();
    }

    private void assertQuerySucceeds() {
        assertThat(CassandraSession.of(system).execute(QUERY, "muster")).succeedsWithin(PATIENCE);
        assertThat(fault()).isEmpty();
    }

    private String fault() {
        return StoreHealth.of(system).faults().stream()
                .map(StoreFault::sentence)
                .collect(Collectors.joining());
    }

    private static void replicate(int factor) {
        execute("ALTER KEYSPACE kept WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " + factor
                + "} AND durable_writes = true");
    }

    private static void execute(String cql) {
        try (CqlSession session =
                DriverSessions.open(config().getConfig(DriverSettings.ROOT)).join()) {
            session.execute(SimpleStatement.newInstance(cql).setTimeout(PATIENCE));
        }
    }

    private static Config config() {
        return TestCassandra.keyspace(KEYSPACE).withFallback(ConfigFactory.load());
    }
}
