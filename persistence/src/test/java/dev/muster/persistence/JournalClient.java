package dev.muster.persistence;

import com.typesafe.config.ConfigFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.JournalProtocol.DeleteMessagesTo;
import org.apache.pekko.persistence.JournalProtocol.RecoverySuccess;
import org.apache.pekko.persistence.JournalProtocol.ReplayMessages;
import org.apache.pekko.persistence.JournalProtocol.ReplayMessagesFailure;
import org.apache.pekko.persistence.JournalProtocol.WriteMessageSuccess;
import org.apache.pekko.persistence.JournalProtocol.WriteMessages;
import org.apache.pekko.persistence.JournalProtocol.WriteMessagesFailed;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentEnvelope;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotProtocol.SaveSnapshot;
import org.apache.pekko.testkit.javadsl.TestKit;
import scala.jdk.javaapi.CollectionConverters;

/** A blocking client that sends a journal the messages that the persistent actor of one id would send. */
final class JournalClient {
    private final String writer = UUID.randomUUID().toString();
    private final ActorRef journal;
    private final TestKit answers;
    private final String persistenceId;

    private JournalClient(ActorSystem system, String persistenceId) {
        this.journal = Persistence.get(system).journalFor("", ConfigFactory.empty());
        this.answers = new TestKit(system);
        this.persistenceId = persistenceId;
    }

    /** Returns a client that has not recovered its id, and so holds no journal fence. */
    static JournalClient unrecovered(ActorSystem system, String persistenceId) {
        return new JournalClient(system, persistenceId);
    }

    /** Recovers an id that has no events yet, which acquires the journal fence. */
    static JournalClient recovered(ActorSystem system, String persistenceId) {
        return recovered(system, persistenceId, 0);
    }

    /** Recovers an id as if from a snapshot of its last event, which acquires the journal fence. */
    static JournalClient recovered(ActorSystem system, String persistenceId, long lastSequenceNr) {
        JournalClient client = new JournalClient(system, persistenceId);
        client.journal.tell(
                new ReplayMessages(
                        lastSequenceNr + 1, Long.MAX_VALUE, Long.MAX_VALUE, persistenceId, client.answers.getRef()),
                ActorRef.noSender());
        client.answers.expectMsgEquals(new RecoverySuccess(lastSequenceNr));
        return client;
    }

    String persistenceId() {
        return persistenceId;
    }

    /** Writes the payloads atomically, numbered from {@code firstSequenceNr}. */
    void write(long firstSequenceNr, List<?> payloads) {
        tellWrite(firstSequenceNr, payloads);
        answers.expectMsgEquals(JournalProtocol.WriteMessagesSuccessful$.MODULE$);
        payloads.forEach(payload -> answers.expectMsgClass(WriteMessageSuccess.class));
    }

    /** Attempts a write that must fail, and returns the cause. */
    Throwable refusal(long sequenceNr) {
        tellWrite(sequenceNr, List.of("refused"));
        return answers.expectMsgClass(WriteMessagesFailed.class).cause();
    }

    private void tellWrite(long firstSequenceNr, List<?> payloads) {
        List<PersistentRepr> events = new ArrayList<>();
        for (Object payload : payloads) {
            events.add(PersistentRepr.apply(
                            payload,
                            firstSequenceNr + events.size(),
                            persistenceId,
                            "",
                            false,
                            ActorRef.noSender(),
                            writer)
                    .withTimestamp(System.currentTimeMillis()));
        }
        PersistentEnvelope write =
                new AtomicWrite(CollectionConverters.asScala(events).toSeq());
        journal.tell(
                new WriteMessages(CollectionConverters.asScala(List.of(write)).toSeq(), answers.getRef(), 1),
                ActorRef.noSender());
    }

    /**
     * Attempts a recovery that must fail, as if from a snapshot just before {@code fromSequenceNr}, and returns the
     * cause.
     */
    Throwable recoveryFailure(long fromSequenceNr) {
        journal.tell(
                new ReplayMessages(fromSequenceNr, Long.MAX_VALUE, Long.MAX_VALUE, persistenceId, answers.getRef()),
                ActorRef.noSender());
        return answers.expectMsgClass(ReplayMessagesFailure.class).cause();
    }

    /** Saves a snapshot at the given sequence number. */
    void saveSnapshot(ActorSystem system, long sequenceNr) {
        Persistence.get(system)
                .snapshotStoreFor("", ConfigFactory.empty())
                .tell(new SaveSnapshot(new SnapshotMetadata(persistenceId, sequenceNr, 0), "state"), answers.getRef());
        answers.expectMsgClass(SaveSnapshotSuccess.class);
    }

    void deleteTo(long sequenceNr) {
        tellDelete(sequenceNr);
        answers.expectMsgEquals(new DeleteMessagesSuccess(sequenceNr));
    }

    /** Attempts a deletion that must fail, and returns the cause. */
    Throwable deletionRefusal(long toSequenceNr) {
        tellDelete(toSequenceNr);
        return answers.expectMsgClass(DeleteMessagesFailure.class).cause();
    }

    private void tellDelete(long toSequenceNr) {
        journal.tell(new DeleteMessagesTo(persistenceId, toSequenceNr, answers.getRef()), ActorRef.noSender());
    }
}
