package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.failureOf;
import static dev.muster.persistence.postgresql.StoreClient.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.store.StateFence;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.UnknownOutcomeException;
import dev.muster.persistence.postgresql.FaultyProxy.Fault;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.Snapshots;
import dev.muster.persistence.store.States;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Breaks the connection of a write, before or after the server has received it. */
@Tag("real-time")
@Tag("extended")
class PostgresqlUnknownOutcomeTest {
    private final String id = "Unknown|" + UUID.randomUUID();
    private FaultyProxy proxy;
    private StoreClient node;
    private StoreClient rival;

    @BeforeEach
    void start() throws IOException {
        proxy = new FaultyProxy(TestPostgresql.server().port());
        node = new StoreClient(proxy.route(TestPostgresql.sharedUrl()), "timeout = 30s");
        rival = new StoreClient(TestPostgresql.sharedUrl());
        // The script that creates the tables names every function, so it must not pass the armed proxy.
        get(rival.store.states().readRevision(id));
    }

    @AfterEach
    void stop() throws IOException {
        if (proxy != null) {
            node.close();
            rival.close();
            proxy.close();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"LOST_RESPONSE", "LATE_REQUEST"})
    void a_repeated_event_is_stored_once(Fault fault) {
        EntityJournal journal = node.own(id);

        CompletableFuture<?> write = proxy.inject(fault, "append_event", () -> node.append(journal, 1, "a"));
        proxy.allowReconnect();
        get(write);
        get(node.append(journal, 2, "b"));
        proxy.deliverLateRequest();

        assertThat(rival.replay(id)).containsExactly("a", "b");
    }

    @Test
    @Tag("slow")
    void an_error_followed_by_a_disconnect_is_an_unknown_outcome() {
        EntityJournal journal = node.own(id);

        CompletableFuture<?> write = proxy.inject(Fault.PANIC, "append_event", () -> node.append(journal, 1, "a"));
        proxy.allowReconnect();

        assertThat(failureOf(write)).isInstanceOf(UnknownOutcomeException.class);
    }

    @Test
    @Tag("slow")
    void events_committed_before_a_takeover_are_acknowledged() {
        EntityJournal journal = node.own(id);

        CompletableFuture<?> write =
                proxy.inject(Fault.LOST_RESPONSE, "append_event", () -> node.append(journal, 1, "a", "b"));
        get(rival.append(rival.own(id), 3, "c"));
        proxy.allowReconnect();
        get(write);

        assertThat(rival.replay(id)).containsExactly("a", "b", "c");
    }

    @Test
    @Tag("slow")
    void an_event_that_the_next_owner_has_deleted_has_an_unknown_outcome() {
        EntityJournal journal = node.own(id);

        CompletableFuture<?> write =
                proxy.inject(Fault.LOST_RESPONSE, "append_event", () -> node.append(journal, 1, "a"));
        get(rival.own(id).deleteTo(1));
        proxy.allowReconnect();

        assertThat(failureOf(write)).isInstanceOf(UnknownOutcomeException.class);
    }

    @Test
    @Tag("slow")
    void an_event_that_arrives_after_a_takeover_is_fenced() {
        EntityJournal journal = node.own(id);

        CompletableFuture<?> write =
                proxy.inject(Fault.LATE_REQUEST, "append_event", () -> node.append(journal, 1, "a"));
        get(rival.append(rival.own(id), 1, "b"));
        proxy.deliverLateRequest();
        proxy.allowReconnect();

        assertThat(failureOf(write)).isInstanceOf(FencedException.class);
        assertThat(rival.replay(id)).containsExactly("b");
    }

    @ParameterizedTest
    @EnumSource(names = {"LOST_RESPONSE", "LATE_REQUEST"})
    @Tag("slow")
    void a_repeated_state_does_not_replace_a_later_one(Fault fault) {
        StateFence fence = node.ownState(id);

        CompletableFuture<?> write = proxy.inject(fault, "write_state", () -> node.writeState(id, fence, 1, "a"));
        proxy.allowReconnect();
        get(write);
        get(node.writeState(id, fence, 2, "b"));
        proxy.deliverLateRequest();

        assertThat(rival.recoverState(id)).isEqualTo("b");
    }

    @Test
    @Tag("slow")
    void a_state_committed_before_a_takeover_is_acknowledged() {
        StateFence fence = node.ownState(id);

        CompletableFuture<?> write =
                proxy.inject(Fault.LOST_RESPONSE, "write_state", () -> node.writeState(id, fence, 1, "a"));
        Object recovered = rival.recoverState(id);
        proxy.allowReconnect();
        get(write);

        assertThat(recovered).isEqualTo("a");
    }

    @Test
    @Tag("slow")
    void a_state_that_the_next_owner_has_replaced_has_an_unknown_outcome() {
        StateFence fence = node.ownState(id);

        CompletableFuture<?> write =
                proxy.inject(Fault.LOST_RESPONSE, "write_state", () -> node.writeState(id, fence, 1, "a"));
        get(rival.writeState(id, rival.ownState(id), 2, "b"));
        proxy.allowReconnect();

        assertThat(failureOf(write)).isInstanceOf(UnknownOutcomeException.class);
    }

    @Test
    @Tag("slow")
    void a_state_that_arrives_after_a_takeover_is_fenced() {
        StateFence fence = node.ownState(id);

        CompletableFuture<?> write =
                proxy.inject(Fault.LATE_REQUEST, "write_state", () -> node.writeState(id, fence, 1, "a"));
        get(rival.writeState(id, rival.ownState(id), 1, "b"));
        proxy.deliverLateRequest();
        proxy.allowReconnect();

        assertThat(failureOf(write)).isInstanceOf(FencedException.class);
        assertThat(rival.recoverState(id)).isEqualTo("b");
    }

    @ParameterizedTest
    @EnumSource(names = {"LOST_RESPONSE", "LATE_REQUEST"})
    @Tag("slow")
    void a_repeated_deletion_of_all_events_spares_later_ones(Fault fault) {
        EntityJournal journal = node.own(id);
        get(node.append(journal, 1, "a"));

        CompletableFuture<?> deletion = proxy.inject(fault, "delete_events", () -> journal.deleteTo(Long.MAX_VALUE));
        proxy.allowReconnect();
        get(node.append(journal, 2, "b"));
        get(deletion);
        proxy.deliverLateRequest();

        assertThat(rival.replay(id)).containsExactly("b");
    }

    @Test
    @Tag("slow")
    void a_deletion_committed_before_a_takeover_is_acknowledged() {
        EntityJournal journal = node.own(id);
        get(node.append(journal, 1, "a", "b"));

        CompletableFuture<?> deletion = proxy.inject(Fault.LOST_RESPONSE, "delete_events", () -> journal.deleteTo(1));
        rival.own(id);
        proxy.allowReconnect();
        get(deletion);

        assertThat(rival.replay(id)).containsExactly("b");
    }

    @Test
    @Tag("slow")
    void a_deletion_that_arrives_after_a_takeover_is_fenced() {
        EntityJournal journal = node.own(id);
        get(node.append(journal, 1, "a"));

        CompletableFuture<?> deletion = proxy.inject(Fault.LATE_REQUEST, "delete_events", () -> journal.deleteTo(1));
        rival.own(id);
        proxy.deliverLateRequest();
        proxy.allowReconnect();

        assertThat(failureOf(deletion)).isInstanceOf(FencedException.class);
        assertThat(rival.replay(id)).containsExactly("a");
    }

    @Test
    @Tag("slow")
    void a_late_deletion_of_snapshots_spares_later_ones() {
        Snapshots snapshots = node.store.snapshots();

        CompletableFuture<?> deletion = proxy.inject(
                Fault.LATE_REQUEST, "change_snapshots", () -> snapshots.delete(id, SnapshotSelectionCriteria.latest()));
        proxy.allowReconnect();
        get(deletion);
        get(snapshots.save(new SnapshotMetadata(id, 1, 1), node.serialize("a"), SerializedValue.ABSENT));
        proxy.deliverLateRequest();

        assertThat(get(snapshots.loadNewest(id, SnapshotSelectionCriteria.latest())))
                .isPresent();
    }

    @ParameterizedTest
    @EnumSource(names = {"LOST_RESPONSE", "LATE_REQUEST"})
    @Tag("slow")
    void a_repeated_fence_stays_valid(Fault fault) {
        EntityJournal journal = node.store.journalOf(id);

        CompletableFuture<?> fence = proxy.inject(fault, "fence_entities", () -> journal.acquireFence(0));
        proxy.allowReconnect();
        get(fence);
        proxy.deliverLateRequest();
        get(node.append(journal, 1, "a"));

        assertThat(rival.replay(id)).containsExactly("a");
    }

    @Test
    @Tag("slow")
    void a_late_journal_fence_does_not_undo_a_takeover() {
        EntityJournal journal = node.store.journalOf(id);

        CompletableFuture<?> fence = proxy.inject(Fault.LATE_REQUEST, "fence_entities", () -> journal.acquireFence(0));
        proxy.allowReconnect();
        get(fence);
        EntityJournal successor = rival.own(id);
        proxy.deliverLateRequest();

        assertThat(failureOf(node.append(journal, 1, "a"))).isInstanceOf(FencedException.class);
        get(rival.append(successor, 1, "b"));
    }

    @Test
    @Tag("slow")
    void a_late_state_fence_does_not_undo_a_takeover() {
        CompletableFuture<States.FencedState> acquired = proxy.inject(
                Fault.LATE_REQUEST, "fence_states", () -> node.store.states().acquireFence(id));
        proxy.allowReconnect();
        StateFence fence = get(acquired).fence();
        StateFence successor = rival.ownState(id);
        proxy.deliverLateRequest();

        assertThat(failureOf(node.writeState(id, fence, 1, "a"))).isInstanceOf(FencedException.class);
        get(rival.writeState(id, successor, 1, "b"));
    }
}
