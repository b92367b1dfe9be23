package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entities.journal.SystemStore;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.membership.store.Store;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.bridge.OverdueMessages;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotOffer;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs entities whose persistence ids plain Pekko code has used before. */
@Tag("slow")
@Tag("real-time")
class ForeignDataTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    private Path data;

    record Added(long cents) {}

    static final class Account extends EventSourcedEntity<Account, Long, Added> {
        record Add() implements Request<Account, Long> {}

        record Close() implements Request<Account, Void> {}

        Account() {
            super(0L);
            on(Add.class, add -> persist(new Added(1)).thenReply(total -> total));
            on(Close.class, close -> forget().thenDone());
        }

        @Override
        protected Long apply(Long total, Added added) {
            return total + added.cents();
        }
    }

    static final class Safe extends DurableEntity<Safe, Long> {
        record Put() implements Request<Safe, Void> {}

        Safe() {
            super(0L);
            on(Put.class, put -> save(1L).thenDone());
        }
    }

    /** Stores each message, and replies with what it has recovered. */
    static final class PlainActor extends AbstractPersistentActor {
        private final String id;
        private final List<Object> recovered = new ArrayList<>();
        private ActorRef caller;

        PlainActor(String id) {
            this.id = id;
        }

        @Override
        public String persistenceId() {
            return "Account|" + id;
        }

        @Override
        public Receive createReceiveRecover() {
            return receiveBuilder()
                    .match(SnapshotOffer.class, offer -> recovered.add(offer.snapshot()))
                    .match(String.class, recovered::add)
                    .matchAny(other -> {})
                    .build();
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .matchEquals("snapshot", snapshot -> {
                        caller = getSender();
                        saveSnapshot(snapshot);
                    })
                    .match(SaveSnapshotSuccess.class, saved -> caller.tell(recovered, getSelf()))
                    .matchAny(event -> persist(event, stored -> getSender().tell(recovered, getSelf())))
                    .build();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_entity_neither_starts_from_foreign_data_nor_damages_it(boolean usesPostgresql) {
        try (Node node = start(usesPostgresql)) {
            assertRefused(node, "events", "event");
            assertRefused(node, "snapshot", "snapshot");
            store(node, "both", "event");
            assertRefused(node, "both", "snapshot");

            Store states = SystemStore.of(node.system()).store();
            states.writeState("Safe|a", states.acquireState("Safe|a").join().fence(), 1, "state")
                    .join();
            assertThatThrownBy(() -> node.entity(Safe.class, "a").await(new Safe.Put()))
                    .hasMessageContaining("same persistence id");
            assertThat(states.acquireState("Safe|a").join().value()).hasValue("state");
            assertThat(OverdueMessages.of(node.system()).list(PATIENCE)).hasSize(4);
        }
    }

    @Test
    void foreign_events_after_an_erasure_are_refused() {
        try (Node node = start(false)) {
            node.entity(Account.class, "a").await(new Account.Add());
            node.entity(Account.class, "a").await(new Account.Close());

            assertRefused(node, "a", "event");
        }
    }

    @Test
    void writes_that_an_earlier_version_acknowledged_after_foreign_events_stay_readable() {
        try (Node node = start(false)) {
            store(node, "a", "event");
            store(
                    node,
                    "a",
                    new StoredEvent(
                            "Account",
                            new EncodedValue("Added", TypeCodec.of(Added.class).encode(new Added(5)))));

            assertThat(node.entity(Account.class, "a").await(new Account.Add())).isEqualTo(6);
        }
    }

    private static void assertRefused(Node node, String id, String item) {
        store(node, id, item);

        assertThatThrownBy(() -> node.entity(Account.class, id).await(new Account.Close()))
                .hasMessageContainingAll("could not start: " + item, "java.lang.String", "same persistence id");
        assertThat(store(node, id, "later")).isEqualTo(List.of(item));
    }

    private static Object store(Node node, String id, Object item) {
        ExtendedActorSystem system = (ExtendedActorSystem) node.system().classicSystem();
        ActorRef actor = system.systemActorOf(
                Props.create(PlainActor.class, () -> new PlainActor(id)),
                UUID.randomUUID().toString());
        return Patterns.ask(actor, item, PATIENCE).toCompletableFuture().join();
    }

    private Node start(boolean usesPostgresql) {
        EntitySettings patient = EntitySettings.defaults().withAskTimeout(PATIENCE);
        Node.Builder node = Node.named("adopter")
                .port(0)
                .shards(4)
                .entity(Account.class, Account::new, patient)
                .entity(Safe.class, Safe::new, patient);
        if (!usesPostgresql) {
            return node.data(data).start();
        }
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        PostgresqlServer server = PostgresqlServer.shared();
        return node.postgresql(server.createDatabase(), server.user(), server.password())
                .start();
    }
}
