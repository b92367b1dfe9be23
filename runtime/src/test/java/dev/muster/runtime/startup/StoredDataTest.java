package dev.muster.runtime.startup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts releases on one store that could contain what they cannot read. */
@Tag("slow")
@SuppressWarnings({"try", "SameNameButDifferent"}) // each release has its own records of the same name
@Tag("real-time")
class StoredDataTest {
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofSeconds(30));

    @TempDir
    private Path data;

    @Wire("Wallet")
    static final class First extends EventSourcedEntity<First, Long, First.Event> {
        sealed interface Event {}

        record Deposited(int cents) implements Event {}

        record Deposit(int cents) implements Request<First, Long> {}

        First() {
            super(0L);
            on(Deposit.class, deposit -> persist(new Deposited(deposit.cents())).thenReply(Long::longValue));
        }

        @Override
        protected Long apply(Long total, Event event) {
            return event instanceof Deposited deposited ? total + deposited.cents() : total;
        }
    }

    @Wire("Wallet")
    static final class Freezing extends EventSourcedEntity<Freezing, Integer, Freezing.Event> {
        sealed interface Event {}

        record Deposited(int cents) implements Event {}

        record Deposit(int cents) implements Request<Freezing, Long> {}

        record Frozen() implements Event {}

        record Freeze() implements Request<Freezing, Void> {}

        record Erase() implements Request<Freezing, Void> {}

        Freezing() {
            super(0);
            on(Deposit.class, deposit -> persist(new Deposited(deposit.cents())).thenReply(Integer::longValue));
            on(Freeze.class, freeze -> persist(new Frozen()).thenDone());
            on(Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Integer apply(Integer total, Event event) {
            return event instanceof Deposited deposited ? total + deposited.cents() : total;
        }
    }

    @Wire("Wallet")
    static final class Renamed extends EventSourcedEntity<Renamed, Long, Renamed.Event> {
        sealed interface Event {}

        record Deposited(long amount) implements Event {}

        record Deposit(int cents) implements Request<Renamed, Long> {}

        Renamed() {
            super(0L);
            on(Deposit.class, deposit -> persist(new Deposited(deposit.cents())).thenReply(Long::longValue));
        }

        @Override
        protected Long apply(Long total, Event event) {
            return event instanceof Deposited deposited ? total + deposited.amount() : total;
        }
    }

    @Wire("Wallet")
    static final class Retyped extends EventSourcedEntity<Retyped, Long, Retyped.Event> {
        sealed interface Event {}

        record Deposited(List<Integer> cents) implements Event {}

        record Deposit(int cents) implements Request<Retyped, Long> {}

        Retyped() {
            super(0L);
            on(
                    Deposit.class,
                    deposit -> persist(new Deposited(List.of(deposit.cents()))).thenReply(Long::longValue));
        }

        @Override
        protected Long apply(Long total, Event event) {
            return event instanceof Deposited deposited
                    ? total + deposited.cents().get(0)
                    : total;
        }
    }

    @Wire("Wallet")
    static final class Dropping extends EventSourcedEntity<Dropping, Long, Dropping.Event> {
        sealed interface Event {}

        @Wire(dropped = "cents")
        record Deposited(long points) implements Event {}

        record Deposit(int cents) implements Request<Dropping, Long> {}

        Dropping() {
            super(0L);
            on(Deposit.class, deposit -> persist(new Deposited(deposit.cents())).thenReply(Long::longValue));
        }

        @Override
        protected Long apply(Long total, Event event) {
            return event instanceof Deposited deposited ? total + deposited.points() : total;
        }
    }

    @Test
    void a_component_that_is_renamed_and_widened_is_refused() {
        deposit(500);

        assertRefused(
                renamed(),
                "the stored component cents of Deposited is not read",
                "write @Wire(\"cents\") before its successor",
                "@Wire(dropped = \"cents\") on Deposited");
    }

    @Test
    void a_declared_drop_can_be_rolled_back_until_it_is_written() {
        deposit(500);
        Node.Builder dropping = node().entity(Dropping.class, Dropping::new, PATIENT);
        rollOut(dropping).close();
        assertThat(deposit(1)).isEqualTo(501);

        try (Node node = rollOut(dropping)) {
            node.entity(Dropping.class, "bob").await(new Dropping.Deposit(7));
        }

        assertRefused(first(), "component points of the event Deposited is not read", "Wallet [bob]");
    }

    @Test
    void an_event_prevents_a_rollback_only_while_it_is_stored() {
        deposit(500);
        rollOut(freezing()).close();
        rollOut(first()).close();
        try (Node node = rollOut(freezing())) {
            node.entity(Freezing.class, "bob").await(new Freezing.Freeze());
        }
        assertRefused(first(), "the event Frozen is stored", "Wallet [bob]");

        try (Node node = freezing().start()) {
            node.entity(Freezing.class, "bob").await(new Freezing.Erase());
            node.entity(Freezing.class, "bob").await(new Freezing.Deposit(1));
        }

        assertThat(deposit(1)).isEqualTo(501);
    }

    @Test
    void members_hold_an_unused_event_back_while_a_node_without_it_serves() {
        try (Node next = freezing().shards(1).start()) {
            EntityRef<Freezing> wallet = next.entity(Freezing.class, "ann");
            wallet.await(new Freezing.Deposit(500));

            try (Node former =
                    first().shards(1).seeds(next.self().node().address()).start()) {
                assertThat(former.entity(First.class, "ann").await(new First.Deposit(1)))
                        .isEqualTo(501);
                assertThatThrownBy(() -> wallet.ask(new Freezing.Freeze(), Duration.ofSeconds(1))
                                .toCompletableFuture()
                                .join())
                        .hasMessageContaining("cannot do this yet");
            }

            wallet.await(new Freezing.Freeze());
        }
    }

    @Test
    void an_undeclared_replacement_is_refused_even_on_an_empty_store() {
        first().start().close();

        assertRefused(renamed(), "the stored component cents of Deposited is not read");
    }

    @Test
    void a_changed_type_cannot_serve_beside_the_former_release_on_an_empty_store() {
        try (Node former = first().start()) {
            assertRefused(retyped().seeds(former.self().node().address()), "members of another release are running");
        }
        assertRefused(retyped().settings(Map.of("muster.keep-rollback", true)), "muster.keep-rollback");

        try (Node node = retyped().start()) {
            node.entity(Retyped.class, "ann").await(new Retyped.Deposit(500));
        }

        assertRefused(first(), "cents", "the event Deposited", "Wallet [ann]");
    }

    private long deposit(int cents) {
        try (Node node = first().start()) {
            return node.entity(First.class, "ann").await(new First.Deposit(cents));
        }
    }

    private static Node rollOut(Node.Builder release) {
        Node node = release.start();
        await().atMost(Duration.ofSeconds(30))
                .until(() ->
                        ProtocolRegistry.of(node.system()).rollout("Wallet").readerSchema() == null);
        return node;
    }

    static void assertRefused(Node.Builder release, String... reasons) {
        assertThatThrownBy(() -> release.start().close())
                .isInstanceOf(StartFailure.class)
                .hasMessageContainingAll(reasons);
    }

    Node.Builder node() {
        return Node.named("bank").data(data).shards(4);
    }

    private Node.Builder first() {
        return node().entity(First.class, First::new, PATIENT);
    }

    private Node.Builder freezing() {
        return node().entity(Freezing.class, Freezing::new, PATIENT);
    }

    private Node.Builder renamed() {
        return node().entity(Renamed.class, Renamed::new, PATIENT);
    }

    private Node.Builder retyped() {
        return node().entity(Retyped.class, Retyped::new, PATIENT);
    }
}
