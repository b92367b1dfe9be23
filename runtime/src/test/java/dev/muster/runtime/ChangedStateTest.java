package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts a release that adds a component to an entity's state on the SQLite journal of the previous release. */
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
@Tag("real-time")
@Tag("extended")
class ChangedStateTest {
    private static final EntitySettings PATIENT =
            EntitySettings.defaults().withAskTimeout(Duration.ofMinutes(1)).withSnapshotEvery(10);

    @TempDir
    private Path data;

    @Test
    void a_new_state_component_is_rebuilt_from_all_events() throws Exception {
        fill(PATIENT);

        try (Node node = start(Purse.class, Purse::new)) {
            assertThat(node.entity(Purse.class, "mine").await(new Purse.Get())).isEqualTo(new Purse.Content(25, 25));
        }
    }

    @Test
    void an_entity_with_deleted_events_requires_upcastState_and_recovers_with_it() throws Exception {
        fill(PATIENT.withKeptEvents(3));

        assertThatExceptionOfType(StartFailure.class)
                .isThrownBy(() -> start(Purse.class, Purse::new))
                .withMessageContaining("component deposits of Content in the state is not stored")
                .withMessageContaining("Purse [mine], whose older events are deleted")
                .withMessageContaining("upcastState(...)");
        try (Node node = start(CuredPurse.class, CuredPurse::new)) {
            assertThat(node.entity(CuredPurse.class, "mine").await(new CuredPurse.Get()))
                    .isEqualTo(new CuredPurse.Content(25, 5));
        }
    }

    @Test
    void the_release_test_takes_a_snapshot_for_data_only_if_events_are_deleted() {
        Path kept = data.resolve("kept.txt");
        Path deleted = data.resolve("deleted.txt");
        EntitySettings trimming = PATIENT.withKeptEvents(3);
        protocolOf(FirstPurse.class, FirstPurse::new, PATIENT).requireRollout(kept);
        protocolOf(FirstPurse.class, FirstPurse::new, trimming).requireRollout(deleted);

        protocolOf(Purse.class, Purse::new, PATIENT).requireRollout(kept);
        protocolOf(CuredPurse.class, CuredPurse::new, PATIENT).requireRollback(kept);
        protocolOf(CuredPurse.class, CuredPurse::new, trimming).requireRollout(deleted);
        for (EntitySettings settings : List.of(trimming, PATIENT)) { // Removing the setting restores no event.
            assertThatThrownBy(
                            () -> protocolOf(Purse.class, Purse::new, settings).requireRollout(deleted))
                    .hasMessageContaining("it deletes old events, and component deposits");
        }
        assertThatThrownBy(() ->
                        protocolOf(CuredPurse.class, CuredPurse::new, trimming).requireRollback(deleted))
                .hasMessageContaining("it deletes old events, and the state is stored as");
    }

    private static <E extends EventSourcedEntity<E, ?, ?>> ProtocolTable protocolOf(
            Class<E> type, Supplier<E> factory, EntitySettings settings) {
        return ProtocolTable.of(List.of(new EntityType<>(type, factory, settings)));
    }

    private void fill(EntitySettings settings) throws Exception {
        try (Node node = Node.named("demo")
                .data(data)
                .entity(FirstPurse.class, FirstPurse::new, settings)
                .start()) {
            for (int i = 1; i <= 25; i++) {
                assertThat(node.entity(FirstPurse.class, "mine").await(new FirstPurse.Add()))
                        .isEqualTo(new FirstPurse.Content(i));
            }
        }
    }

    private <E extends EventSourcedEntity<E, ?, ?>> Node start(Class<E> type, Supplier<E> factory) throws Exception {
        return Node.named("demo").data(data).entity(type, factory, PATIENT).start();
    }

    record Added(long by) {}

    @Wire("Purse")
    static final class FirstPurse extends EventSourcedEntity<FirstPurse, FirstPurse.Content, Added> {
        record Add() implements Request<FirstPurse, Content> {}

        record Content(long total) {}

        FirstPurse() {
            super(new Content(0));
            on(Add.class, add -> persist(new Added(1)).thenReply(Function.identity()));
        }

        @Override
        protected Content apply(Content state, Added event) {
            return new Content(state.total() + event.by());
        }
    }

    static final class Purse extends EventSourcedEntity<Purse, Purse.Content, Added> {
        record Get() implements Request<Purse, Content> {}

        record Content(long total, int deposits) {}

        Purse() {
            super(new Content(0, 0));
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Content apply(Content state, Added event) {
            return new Content(state.total() + event.by(), state.deposits() + 1);
        }
    }

    /** Upcasts the old state, so it counts only the deposits after the snapshot. */
    @Wire("Purse")
    static final class CuredPurse extends EventSourcedEntity<CuredPurse, CuredPurse.Content, Added> {
        record Get() implements Request<CuredPurse, Content> {}

        @Wire(version = 2)
        record Content(long total, int deposits) {}

        record FirstContent(long total) {}

        CuredPurse() {
            super(new Content(0, 0));
            upcastState(FirstContent.class, old -> new Content(old.total(), 0));
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Content apply(Content state, Added event) {
            return new Content(state.total() + event.by(), state.deposits() + 1);
        }
    }
}
