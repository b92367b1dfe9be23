package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.datastax.oss.driver.api.core.CqlSession;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.cassandra.CassandraRing;
import dev.muster.cassandra.CassandraServer;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.Witness;
import dev.muster.persistence.Ledger;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreHealth;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a ring of three Cassandra servers with three replicas while servers are frozen or killed. */
@Tag("slow")
@Tag("real-time")
class ServerOutageTest {
    private static final String KEYSPACE = "outages";
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Enough for every server to coordinate each kind of request. */
    private static final int ENTITIES = 9;

    @TempDir
    static Path folder;

    private static CassandraRing ring;
    private ActorSystem system;

    @BeforeAll
    static void startRing() throws Exception {
        CassandraServer.findJavaIncompatibility().ifPresent(Assumptions::abort);
        ring = CassandraRing.start(folder, CassandraRing.Options.of(3));
        SchemaCommand.run(List.of("--apply", "--servers", String.join(",", ring.addresses()), "--keyspace", KEYSPACE));
        // The first requests to a new server are too slow for the default timeouts.
        ActorSystem warmUp = ActorSystem.create("muster", config());
        await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> new Workload(warmUp).assertSucceeds());
        TestKit.shutdownActorSystem(warmUp);
    }

    @AfterAll
    static void stopRing() {
        if (ring != null) {
            ring.close();
        }
    }

    @BeforeEach
    void connect() {
        system = ActorSystem.create("muster", config());
        CassandraSession.of(system).storeIdentity().join();
    }

    @AfterEach
    void disconnect() {
        TestKit.shutdownActorSystem(system);
    }

    @Test
    void no_request_fails_while_one_server_is_frozen_even_if_its_statement_is_not_prepared_yet() throws Exception {
        ring.server(2).freeze();
        try {
            new Workload(system).assertSucceeds();
        } finally {
            ring.server(2).resume();
        }
    }

    @Test
    void no_request_fails_when_its_coordinator_freezes() throws Exception {
        new Workload(system).assertSucceeds();

        ring.server(1).freeze();
        try {
            new Workload(system).assertSucceeds();
        } finally {
            ring.server(1).resume();
        }
    }

    @Test
    void no_request_fails_when_its_coordinator_is_killed() throws Exception {
        new Workload(system).assertSucceeds();
        ring.server(3).freeze();
        Workload workload = new Workload(system);

        ring.server(3).kill();
        try {
            workload.assertSucceeds();
        } finally {
            ring.server(3).restart();
        }
    }

    @Test
    void a_node_starts_while_one_of_its_contact_points_is_frozen() throws Exception {
        Config allServers =
                config().withValue(DriverSettings.CONTACT_POINTS, ConfigValueFactory.fromIterable(ring.addresses()));
        String identity =
                CassandraSession.of(system).storeIdentity().join().identity().toString();

        ring.server(1).freeze();
        try {
            assertThat(CassandraStore.check(allServers)).isEqualTo(identity);
        } finally {
            ring.server(1).resume();
        }
    }

    @Test
    void an_idle_node_reports_a_fault_for_as_long_as_two_servers_are_frozen() throws Exception {
        StoreHealth health = StoreHealth.of(system);

        ring.server(2).freeze();
        ring.server(3).freeze();
        try {
            await().atMost(PATIENCE).until(() -> !health.faults().isEmpty());
            assertThat(health.faults()).singleElement().returns(StoreFault.Kind.UNAVAILABLE, StoreFault::kind);
        } finally {
            ring.server(2).resume();
            ring.server(3).resume();
        }

        await().atMost(PATIENCE).until(() -> health.faults().isEmpty());
    }

    @Test
    void creating_tables_reports_a_server_that_has_not_received_them() throws Exception {
        try (CqlSession session =
                DriverSessions.open(config().getConfig(DriverSettings.ROOT)).join()) {
            String replication = "{'class': 'SimpleStrategy', 'replication_factor': 3}";

            ring.server(2).freeze();
            try {
                assertThat(CassandraSchema.createAndCheckSchemaAgreement(session, "lagging", replication))
                        .succeedsWithin(PATIENCE)
                        .isEqualTo(false);
            } finally {
                ring.server(2).resume();
            }

            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> CassandraSchema.createAndCheckSchemaAgreement(session, "lagging", replication)
                            .join());
        }
    }

    private static Config config() {
        return ConfigFactory.parseString("muster.persistence.cassandra.schema = required")
                .withFallback(TestCassandra.keyspace(KEYSPACE, ring.server(1).address()))
                .withFallback(ConfigFactory.load());
    }

    /** Starts recoveries and writes of new event-sourced entities, durable states and cluster records, all at once. */
    private static final class Workload {
        private final List<TestKit> ledgers = new ArrayList<>();
        private final List<CompletableFuture<?>> requests = new ArrayList<>();

        Workload(ActorSystem system) {
            for (int entity = 0; entity < ENTITIES; entity++) {
                String id = "Outage|" + UUID.randomUUID();
                TestKit probe = new TestKit(system);
                system.actorOf(Ledger.props(id, probe.getRef())).tell("entry", ActorRef.noSender());
                ledgers.add(probe);
                requests.add(saveState(system, id).toCompletableFuture());
                requests.add(replaceRecord(system, id).toCompletableFuture());
            }
        }

        void assertSucceeds() {
            for (TestKit ledger : ledgers) {
                assertThat(ledger.receiveN(1, PATIENCE)).containsExactly(new Ledger.Recovered(List.of()));
                assertThat(ledger.receiveN(1, PATIENCE)).containsExactly(new Ledger.Stored("entry"));
            }
            requests.forEach(request -> assertThat(request).succeedsWithin(PATIENCE));
        }

        @SuppressWarnings("unchecked") // A class literal cannot carry the store's type argument.
        private static CompletionStage<?> saveState(ActorSystem system, String id) {
            DurableStateUpdateStore<Object> states =
                    DurableStateStoreRegistry.get(system).getDurableStateStoreFor(DurableStateUpdateStore.class, "");
            return states.getObject(id).thenCompose(absent -> states.upsertObject(id, 1, "state", ""));
        }

        private static CompletionStage<?> replaceRecord(ActorSystem system, String name) {
            Witness witness = CassandraStore.witness(system, name);
            ClusterRecord first = ClusterRecord.NONE.next(1, new TreeSet<>(), List.of());
            return witness.replace(first)
                    .thenAccept(stored -> assertThat(stored).isEqualTo(first));
        }
    }
}
