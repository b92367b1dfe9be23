package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.cassandra.CassandraProxy;
import dev.muster.persistence.Ledger;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.health.JournalMetrics;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreHealth;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests connections to Cassandra that fail in the middle of a write or stay down for a while. */
@Tag("slow")
@Tag("real-time")
class CassandraFaultTest {
    private static final String KEYSPACE = "faults";
    private static final Config IMPATIENT =
            ConfigFactory.parseString("datastax-java-driver.profiles.muster.basic.request.timeout = 1s");
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    /** Shorter than the call timeout of Pekko's circuit breaker. */
    private static final Duration SOON = Duration.ofSeconds(20);

    private CassandraProxy proxy;
    private ActorSystem system;
    private TestKit probe;
    private String id;

    private record Living(ActorRef ledger, List<String> entries) {}

    @BeforeEach
    void start() throws IOException {
        TestCassandra.keyspace(KEYSPACE);
        proxy = new CassandraProxy(TestCassandra.server().address());
        system = ActorSystem.create(
                "muster",
                IMPATIENT
                        .withFallback(TestCassandra.keyspace(KEYSPACE, proxy.address()))
                        .withFallback(ConfigFactory.load()));
        probe = new TestKit(system);
        id = "id-" + UUID.randomUUID();
    }

    @AfterEach
    void stop() throws IOException {
        TestKit.shutdownActorSystem(system);
        proxy.close();
    }

    @Test
    void an_event_whose_response_was_lost_is_acknowledged_and_stored_once() {
        ActorRef ledger = recovered(List.of());
        store(ledger, "one");

        proxy.dropNext(CassandraProxy.Direction.RESPONSE, id);
        store(ledger, "two");

        assertThat(JournalMetrics.of(system).unclearWrites()).isPositive();
        store(ledger, "three");
        recovered(List.of("one", "two", "three"));
    }

    @Test
    void an_event_whose_request_was_lost_is_written_again() {
        ActorRef ledger = recovered(List.of());
        store(ledger, "one");

        proxy.dropNext(CassandraProxy.Direction.REQUEST, id);
        store(ledger, "two");

        assertThat(JournalMetrics.of(system).unclearWrites()).isPositive();
        recovered(List.of("one", "two"));
    }

    @Test
    void an_event_whose_write_arrives_after_its_timeout_is_stored_once() {
        ActorRef ledger = recovered(List.of());
        store(ledger, "one");

        CountDownLatch release = proxy.holdNextRequestContaining(id);
        CompletableFuture.delayedExecutor(3, TimeUnit.SECONDS).execute(release::countDown);
        store(ledger, "two");

        assertThat(JournalMetrics.of(system).unclearWrites()).isPositive();
        recovered(List.of("one", "two"));
    }

    @Test
    void a_state_whose_response_was_lost_is_acknowledged_and_gets_one_revision() {
        DurableStateUpdateStore<Object> states = states();
        states.getObject(id).toCompletableFuture().join();
        states.upsertObject(id, 1, "one", "").toCompletableFuture().join();

        proxy.dropNext(CassandraProxy.Direction.RESPONSE, id);
        states.upsertObject(id, 2, "two", "").toCompletableFuture().join();

        states.upsertObject(id, 3, "three", "").toCompletableFuture().join();
        assertThat(states.getObject(id).toCompletableFuture().join().revision()).isEqualTo(3);
        assertThat(JournalMetrics.of(system).unclearWrites()).isPositive();
    }

    @Test
    void an_unreachable_store_fails_writes_quickly_and_recovers_when_it_is_back() throws IOException {
        ActorRef ledger = recovered(List.of());
        store(ledger, "one");

        proxy.disconnect();
        ledger.tell("lost", ActorRef.noSender());
        probe.expectMsgClass(SOON, Ledger.Failed.class);
        proxy.resumeListening();

        ActorRef again = recovered(List.of("one"));
        store(again, "two");
        recovered(List.of("one", "two"));
    }

    @Test
    void a_write_waits_for_the_reconnection_after_a_reset() throws IOException {
        ActorRef ledger = recovered(List.of());
        store(ledger, "one");

        proxy.disconnect();
        proxy.resumeListening();
        store(ledger, "two");

        recovered(List.of("one", "two"));
    }

    @Test
    void a_store_that_was_down_at_first_use_becomes_healthy_without_traffic() throws IOException {
        proxy.disconnect();
        system.actorOf(Ledger.props(id, probe.getRef()));
        probe.expectMsgClass(PATIENCE, Ledger.Failed.class);
        StoreHealth health = StoreHealth.of(system);
        assertThat(health.faults())
                .singleElement()
                .extracting(StoreFault::sentence)
                .asString()
                .startsWith("No Cassandra server responds at [" + proxy.address() + "]");

        proxy.resumeListening();

        await().atMost(PATIENCE).until(() -> health.faults().isEmpty());
    }

    @Test
    void a_frozen_store_fails_writes_within_the_timeout_and_recovers_when_it_resumes() {
        ActorRef ledger = recovered(List.of());
        store(ledger, "one");

        CountDownLatch end = proxy.freeze();
        ledger.tell("two", ActorRef.noSender());
        Throwable cause = probe.expectMsgClass(SOON, Ledger.Failed.class).cause();
        end.countDown();

        assertThat(cause).isInstanceOf(UnknownOutcomeException.class);
        List<String> entries = living().entries();
        assertThat(entries).isIn(List.of("one"), List.of("one", "two"));
        recovered(entries);
    }

    private ActorRef recovered(List<String> entries) {
        Living living = living();
        assertThat(living.entries()).isEqualTo(entries);
        return living.ledger();
    }

    /**
     * Restarts the entity until it recovers, as its shard would, because a busy server may exceed the short request
     * timeout.
     */
    private Living living() {
        long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
        while (System.nanoTime() - deadlineNanos < 0) {
            ActorRef ledger = system.actorOf(Ledger.props(id, probe.getRef()));
            if (probe.expectMsgClass(PATIENCE, Object.class) instanceof Ledger.Recovered recovered) {
                return new Living(ledger, recovered.entries());
            }
        }
        throw new AssertionError("not recovered within " + PATIENCE);
    }

    private void store(ActorRef ledger, String entry) {
        ledger.tell(entry, ActorRef.noSender());
        probe.expectMsgEquals(new Ledger.Stored(entry));
    }

    @SuppressWarnings("unchecked") // A class literal cannot carry the store's type argument.
    private DurableStateUpdateStore<Object> states() {
        return DurableStateStoreRegistry.get(system).getDurableStateStoreFor(DurableStateUpdateStore.class, "");
    }
}
