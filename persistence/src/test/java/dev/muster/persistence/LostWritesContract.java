package dev.muster.persistence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.EnvelopeStubSerializer.Entry;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreHealth;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.JournalProtocol.RecoverySuccess;
import org.apache.pekko.persistence.JournalProtocol.ReplayMessages;
import org.apache.pekko.persistence.JournalProtocol.ReplayMessagesFailure;
import org.apache.pekko.persistence.JournalProtocol.ReplayedMessage;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests how every store must react when it loses acknowledged writes while a node is running. */
abstract class LostWritesContract {
    final String id = "Account|" + UUID.randomUUID();
    private final List<ActorSystem> systems = new ArrayList<>();

    /** Returns the configuration that selects the store under test. */
    abstract Config store();

    /** Makes the store look as if no event above this number had been written. */
    abstract void rollEventsBackTo(long sequenceNr) throws Exception;

    abstract void rollStateBackTo(long revision) throws Exception;

    @AfterEach
    void stopNodes() {
        systems.forEach(PluginFixture::stop);
    }

    @Test
    void a_write_after_lost_events_fails_and_raises_a_fault_that_names_them() throws Exception {
        ActorSystem node = node("");
        JournalClient writer = writerOf(node, 5);
        rollEventsBackTo(3);

        Throwable refusal = writer.refusal(6);

        assertThat(refusal).hasMessageContaining("events 4 to 5 of [" + id + "]");
        assertThat(StoreHealth.of(node).faults())
                .containsExactly(new StoreFault(StoreFault.Kind.DAMAGED, refusal.getMessage()));
    }

    @Test
    void an_entity_does_not_recover_after_its_write_found_a_loss() throws Exception {
        ActorSystem node = node("");
        JournalClient writer = writerOf(node, 5);
        rollEventsBackTo(3);
        writer.refusal(6);

        assertThatThrownBy(() -> replay(node, 1)).hasMessageContaining("events 4 to 5 of [" + id + "]");
    }

    @Test
    void a_revision_that_went_backwards_fails_the_state_and_raises_a_fault() throws Exception {
        ActorSystem node = node("");
        DurableStateUpdateStore<Object> states = statesWithThreeRevisions(node);
        rollStateBackTo(1);
        String loss = "revisions 2 to 3 of [" + id + "]";

        assertThatThrownBy(() -> states.upsertObject(id, 4, "state", "")
                        .toCompletableFuture()
                        .join())
                .hasMessageContaining(loss);

        assertThatThrownBy(() -> states.getObject(id).toCompletableFuture().join())
                .hasMessageContaining(loss);
        assertThat(StoreHealth.of(node).faults())
                .singleElement()
                .extracting(StoreFault::sentence)
                .asString()
                .contains(loss);
    }

    @Test
    void a_restart_accepts_lost_revisions() throws Exception {
        DurableStateUpdateStore<Object> states = statesWithThreeRevisions(node(""));
        rollStateBackTo(1);
        assertThatThrownBy(
                        () -> states.deleteObject(id, 4).toCompletableFuture().join())
                .hasMessageContaining("has lost");

        DurableStateUpdateStore<Object> restarted = states(node(""));

        assertThat(restarted.getObject(id).toCompletableFuture().join().revision())
                .isEqualTo(1);
    }

    @Test
    void deleted_and_erased_events_are_not_reported_as_lost() {
        ActorSystem node = node("");
        JournalClient writer = writerOf(node, 5);
        writer.deleteTo(2);
        assertThat(replay(node, 1)).containsExactly(3L, 4L, 5L);
        JournalClient.recovered(node, id, 5).deleteTo(1 << 20);
        assertThat(replay(node, 1)).isEmpty();
        JournalClient.recovered(node, id, 1 << 20).write((1 << 20) + 1, List.of(Entry.EVENT));

        assertThat(replay(node, 1)).containsExactly((1L << 20) + 1);
        assertThat(StoreHealth.of(node).faults()).isEmpty();
    }

    @Test
    void numbers_skipped_by_a_plain_actor_after_a_rejected_event_are_not_reported_as_lost() {
        ActorSystem node = node("");
        JournalClient writer = JournalClient.recovered(node, id);
        writer.write(2, List.of("two"));
        writer.write(5, List.of("five"));

        assertThat(replay(node, 1)).containsExactly(2L, 5L);
        assertThat(StoreHealth.of(node).faults()).isEmpty();
    }

    ActorSystem node(String settings) {
        ActorSystem system =
                PluginFixture.start(ConfigFactory.parseString(settings).withFallback(store()));
        systems.add(system);
        return system;
    }

    JournalClient writerOf(ActorSystem node, int events) {
        JournalClient writer = JournalClient.recovered(node, id);
        writer.write(1, Collections.nCopies(events, Entry.EVENT));
        return writer;
    }

    /** Recovers the id, and returns the sequence numbers that were replayed. */
    List<Long> replay(ActorSystem node, long from) {
        TestKit probe = new TestKit(node);
        Persistence.get(node)
                .journalFor("", ConfigFactory.empty())
                .tell(
                        new ReplayMessages(from, Long.MAX_VALUE, Long.MAX_VALUE, id, probe.getRef()),
                        ActorRef.noSender());
        List<Long> replayed = new ArrayList<>();
        Object message = probe.expectMsgClass(Object.class);
        while (message instanceof ReplayedMessage event) {
            replayed.add(event.persistent().sequenceNr());
            message = probe.expectMsgClass(Object.class);
        }
        if (message instanceof ReplayMessagesFailure failure) {
            throw new IllegalStateException(failure.cause());
        }
        assertThat(message).isInstanceOf(RecoverySuccess.class);
        return replayed;
    }

    private DurableStateUpdateStore<Object> statesWithThreeRevisions(ActorSystem node) {
        DurableStateUpdateStore<Object> states = states(node);
        states.getObject(id).toCompletableFuture().join();
        for (int revision = 1; revision <= 3; revision++) {
            states.upsertObject(id, revision, "state", "").toCompletableFuture().join();
        }
        return states;
    }

    @SuppressWarnings("unchecked") // A class literal cannot carry the store's type argument.
    static DurableStateUpdateStore<Object> states(ActorSystem node) {
        return DurableStateStoreRegistry.get(node).getDurableStateStoreFor(DurableStateUpdateStore.class, "");
    }
}
