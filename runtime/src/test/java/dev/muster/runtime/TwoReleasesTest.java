package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs nodes of two releases of an application that differ in one entity type. */
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
@Tag("real-time")
@Tag("extended")
class TwoReleasesTest {
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofSeconds(30));

    @TempDir
    private Path data;

    @Wire("Purse")
    static final class First extends EventSourcedEntity<First, Long, First.Added> {
        record Add(long cents) implements Request<First, Long> {}

        record Get() implements Request<First, Long> {}

        record Added(long cents) {}

        First() {
            super(0L);
            on(Add.class, add -> persist(new Added(add.cents())).thenReply(total -> total));
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Long apply(Long total, Added event) {
            return total + event.cents();
        }
    }

    /** Adds the request {@code Empty}, the event {@code Emptied} and a component of the event {@code Added}. */
    @Wire("Purse")
    static final class Second extends EventSourcedEntity<Second, Long, Second.Event> {
        record Add(long cents) implements Request<Second, Long> {}

        record Get() implements Request<Second, Long> {}

        record Empty() implements Request<Second, Long> {}

        sealed interface Event {}

        record Added(long cents, String by) implements Event {}

        record Emptied() implements Event {}

        Second() {
            super(0L);
            on(Add.class, add -> persist(new Added(add.cents(), "me")).thenReply(total -> total));
            on(Get.class, get -> reply(state()));
            on(Empty.class, empty -> persist(new Emptied()).thenReply(total -> total));
        }

        @Override
        protected Long apply(Long total, Event event) {
            return event instanceof Added added ? total + added.cents() : 0L;
        }
    }

    @Wire("Lamp")
    static final class Lamp extends DurableEntity<Lamp, Lamp.Light> {
        enum Light {
            OFF
        }

        record TurnOff() implements Request<Lamp, Void> {}

        Lamp() {
            super(Light.OFF);
            on(TurnOff.class, off -> save(Light.OFF).thenDone());
        }
    }

    /** Adds a constant to the state. */
    @Wire("Lamp")
    static final class Dimmer extends DurableEntity<Dimmer, Dimmer.Light> {
        enum Light {
            OFF,
            DIM
        }

        record Dim() implements Request<Dimmer, String> {}

        Dimmer() {
            super(Light.OFF);
            on(Dim.class, dim -> save(Light.DIM).thenReply(Light::name));
        }
    }

    /** Narrows {@code cents} to an int, so it would misread the events of the first release. */
    @Wire("Purse")
    static final class Careless extends EventSourcedEntity<Careless, Long, Careless.Added> {
        record Get() implements Request<Careless, Long> {}

        record Added(int cents) {}

        Careless() {
            super(0L);
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Long apply(Long total, Added event) {
            return total + event.cents();
        }
    }

    @Test
    void the_first_ask_after_a_full_stop_can_store_what_the_old_release_could_not_read() {
        Node.named("lamps")
                .data(data)
                .entity(Lamp.class, Lamp::new, PATIENT)
                .start()
                .close();

        try (Node node = Node.named("lamps")
                .data(data)
                .entity(Dimmer.class, Dimmer::new, PATIENT)
                .start()) {
            assertThat(node.entity(Dimmer.class, "hall").await(new Dimmer.Dim()))
                    .isEqualTo("DIM");
        }
    }

    /** Muster retries the refused write for longer than the ask's timeout. */
    @Test
    void calls_are_served_while_the_store_cannot_record_the_end_of_the_rollout() throws SQLException {
        try (Node first = first().start()) {
            ask(first.entity(First.class, "a"), new First.Add(5));
        }
        try (Connection journal = DriverManager.getConnection("jdbc:sqlite:" + data.resolve("journal.db"));
                Statement sql = journal.createStatement()) {
            sql.execute("CREATE TABLE former AS SELECT * FROM state WHERE persistence_id = 'muster contract|'");
            // The next revision adds the new release to the contract, and the one after it ends the rollout.
            sql.execute("""
                    CREATE TRIGGER refuse BEFORE UPDATE OF revision ON state
                    WHEN NEW.revision > (SELECT revision + 1 FROM former WHERE persistence_id = NEW.persistence_id)
                    BEGIN SELECT RAISE(ABORT, 'refused'); END""");
        }

        try (Node node =
                Node.named("shop").data(data).entity(Second.class, Second::new).start()) {
            EntityRef<Second> purse = node.entity(Second.class, "a");

            assertThat(purse.ask(new Second.Get(), Duration.ofSeconds(20))
                            .toCompletableFuture()
                            .join())
                    .isEqualTo(5);
            assertThat(ProtocolRegistry.of(node.system()).rollout("Purse").isInProgress())
                    .isTrue();
        }
    }

    @Test
    @SuppressWarnings("try") // a node is closed before the end of its try block
    void the_old_release_cannot_return_once_a_new_event_is_stored_after_the_rollout() {
        try (Node first = first().start()) {
            ask(first.entity(First.class, "a"), new First.Add(5));
            try (Node second = second(first).start()) {
                EntityRef<Second> purse = second.entity(Second.class, "a");
                assertThat(ask(purse, new Second.Add(3))).isEqualTo(8);
                assertThat(ask(first.entity(First.class, "a"), new First.Add(1)))
                        .isEqualTo(9);
                assertThat(ask(purse, new Second.Get())).isEqualTo(9);

                first.close();
                Awaitility.await()
                        .atMost(Duration.ofMinutes(1))
                        .until(() -> !ProtocolRegistry.of(second.system())
                                .rollout("Purse")
                                .isInProgress());

                assertThat(ask(purse, new Second.Empty())).isZero();
                assertThat(ask(purse, new Second.Add(2))).isEqualTo(2);
            }
        }

        assertThatThrownBy(() -> first().start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("Purse: the event Emptied is stored, and cannot be read")
                .hasMessageContaining("If a later release wrote the data, start that release");
    }

    @Test
    void an_aborted_rollout_loses_no_data() {
        try (Node first = first().start()) {
            ask(first.entity(First.class, "a"), new First.Add(5));
            try (Node second = second(first).start()) {
                assertThat(ask(second.entity(Second.class, "a"), new Second.Add(3)))
                        .isEqualTo(8);
            }
            assertThat(ask(first.entity(First.class, "a"), new First.Get())).isEqualTo(8);
        }
        try (Node first = first().start()) {
            assertThat(ask(first.entity(First.class, "a"), new First.Get())).isEqualTo(8);
        }
    }

    @Wire("Profile")
    static final class FirstProfile extends DurableEntity<FirstProfile, FirstProfile.Content> {
        record Rename(String name) implements Request<FirstProfile, Void> {}

        record Content(String name) {}

        FirstProfile() {
            super(new Content(""));
            on(Rename.class, rename -> save(new Content(rename.name())).thenDone());
        }
    }

    @Wire("Profile")
    static final class SecondProfile extends DurableEntity<SecondProfile, SecondProfile.Content> {
        record Rename(String name) implements Request<SecondProfile, Void> {}

        record Visit() implements Request<SecondProfile, Void> {}

        record Get() implements Request<SecondProfile, Content> {}

        record Content(String name, long visits) {}

        SecondProfile() {
            super(new Content("", 0));
            on(
                    Rename.class,
                    rename -> save(new Content(rename.name(), state().visits())).thenDone());
            on(
                    Visit.class,
                    visit -> save(new Content(state().name(), state().visits() + 1))
                            .thenDone());
            on(Get.class, get -> reply(state()));
        }
    }

    @Test
    @SuppressWarnings("try") // a node is closed before the end of its try block
    void the_old_release_does_not_update_a_state_with_a_field_of_the_new_release() {
        try (Node first = Node.named("shop")
                .data(data)
                .entity(FirstProfile.class, FirstProfile::new, PATIENT)
                .start()) {
            Node.Builder second = Node.named("shop")
                    .data(data)
                    .entity(SecondProfile.class, SecondProfile::new, PATIENT)
                    .seeds(first.self().node().address());
            String visited = "";
            try (Node node = second.start()) {
                for (int id = 0; !isAt(node, visited); id++) {
                    visited = "visitor-" + id;
                    first.entity(FirstProfile.class, visited)
                            .ask(new FirstProfile.Rename("Ann"))
                            .toCompletableFuture()
                            .join();
                }
                node.entity(SecondProfile.class, visited)
                        .ask(new SecondProfile.Visit())
                        .toCompletableFuture()
                        .join();
            }

            assertThat(first.entity(FirstProfile.class, visited).ask(new FirstProfile.Rename("Bea")))
                    .failsWithin(Duration.ofMinutes(1))
                    .withThrowableThat()
                    .withMessageContaining("a value in the component visits");

            try (Node node = second.start()) {
                first.close();
                assertThat(node.entity(SecondProfile.class, visited)
                                .ask(new SecondProfile.Get())
                                .toCompletableFuture()
                                .join())
                        .isEqualTo(new SecondProfile.Content("Ann", 1));
            }
        }
    }

    private static boolean isAt(Node node, String profile) {
        return !profile.isEmpty()
                && node.where(SecondProfile.class, profile)
                        .exceptionally(late -> Optional.empty())
                        .toCompletableFuture()
                        .join()
                        .equals(Optional.of(node.self().node()));
    }

    @Test
    void a_release_that_would_truncate_stored_numbers_does_not_start() {
        try (Node first = first().start()) {
            ask(first.entity(First.class, "a"), new First.Add(5_000_000_000L));
        }

        assertThatThrownBy(() -> Node.named("shop")
                        .data(data)
                        .entity(Careless.class, Careless::new)
                        .start())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining(
                        "Purse: component cents of the event Added is written as long and read as int, which cannot hold"
                                + " every value")
                .hasMessageContaining("@Wire(\"Added\")");
    }

    private Node.Builder first() {
        return Node.named("shop").data(data).entity(First.class, First::new, PATIENT);
    }

    private Node.Builder second(Node seed) {
        return Node.named("shop")
                .data(data)
                .entity(Second.class, Second::new, PATIENT)
                .seeds(seed.self().node().address());
    }

    private static <E extends Entity<E>> long ask(EntityRef<E> entity, Request<E, Long> request) {
        return entity.ask(request).toCompletableFuture().join();
    }
}
