package dev.muster.sharding.testkit.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.DeleteSnapshotsFailure;
import org.apache.pekko.persistence.DeleteSnapshotsSuccess;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.NonPersistentRepr;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotProtocol;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * Connects Pekko Persistence to the {@link SimulatedStore}, both as its journal and as its snapshot store. It speaks
 * the plugin protocols directly, because Pekko's base classes add a circuit breaker that reads the real clock.
 */
public final class SimulatedJournalPlugin extends AbstractActor {
    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(JournalProtocol.WriteMessages.class, this::write)
                .match(JournalProtocol.ReplayMessages.class, this::replay)
                .match(
                        JournalProtocol.DeleteMessagesTo.class,
                        delete -> respond(
                                store().deleteJournalTo(delete.persistenceId(), delete.toSequenceNr()),
                                delete.persistentActor(),
                                done -> List.of(new DeleteMessagesSuccess(delete.toSequenceNr())),
                                cause -> List.of(new DeleteMessagesFailure(cause, delete.toSequenceNr()))))
                .match(
                        SnapshotProtocol.LoadSnapshot.class,
                        load -> respond(
                                store().read(
                                                load.persistenceId(),
                                                data -> data.latestSnapshot(Math.min(
                                                        load.toSequenceNr(),
                                                        load.criteria().maxSequenceNr()))),
                                getSender(),
                                found -> List.of(new SnapshotProtocol.LoadSnapshotResult(
                                        OptionConverters.toScala(found), load.toSequenceNr())),
                                cause -> List.of(new SnapshotProtocol.LoadSnapshotFailed(cause))))
                .match(
                        SnapshotProtocol.SaveSnapshot.class,
                        save -> respond(
                                store().changeSnapshots(
                                                save.metadata().persistenceId(),
                                                data -> data.saveSnapshot(save.metadata(), save.snapshot())),
                                getSender(),
                                done -> List.of(new SaveSnapshotSuccess(save.metadata())),
                                cause -> List.of(new SaveSnapshotFailure(save.metadata(), cause))))
                .match(
                        SnapshotProtocol.DeleteSnapshots.class,
                        delete -> respond(
                                store().changeSnapshots(
                                                delete.persistenceId(),
                                                data -> data.deleteSnapshots(delete.criteria())),
                                getSender(),
                                done -> List.of(new DeleteSnapshotsSuccess(delete.criteria())),
                                cause -> List.of(new DeleteSnapshotsFailure(delete.criteria(), cause))))
                .build();
    }

    private void write(JournalProtocol.WriteMessages write) {
        List<PersistentRepr> entries = new ArrayList<>();
        // The entries and, in between, the values of deferAsync, which are only echoed.
        List<Object> items = new ArrayList<>();
        for (Object message : CollectionConverters.asJava(write.messages())) {
            if (message instanceof AtomicWrite atomic) {
                entries.addAll(CollectionConverters.asJava(atomic.payload()));
                items.addAll(CollectionConverters.asJava(atomic.payload()));
            } else {
                items.add(new JournalProtocol.LoopMessageSuccess(
                        ((NonPersistentRepr) message).payload(), write.actorInstanceId()));
            }
        }
        int instance = write.actorInstanceId();
        respond(
                entries.isEmpty()
                        ? CompletableFuture.completedFuture(true)
                        : store().append(entries.get(0).persistenceId(), entries),
                write.persistentActor(),
                done -> writeResponses(
                        JournalProtocol.WriteMessagesSuccessful$.MODULE$,
                        items,
                        entry -> new JournalProtocol.WriteMessageSuccess(entry, instance)),
                cause -> writeResponses(
                        new JournalProtocol.WriteMessagesFailed(cause, entries.size()),
                        items,
                        entry -> new JournalProtocol.WriteMessageFailure(entry, cause, instance)));
    }

    private static List<Object> writeResponses(
            Object summary, List<Object> items, Function<PersistentRepr, Object> responseTo) {
        List<Object> responses = new ArrayList<>(List.of(summary));
        items.forEach(item -> responses.add(item instanceof PersistentRepr entry ? responseTo.apply(entry) : item));
        return responses;
    }

    private void replay(JournalProtocol.ReplayMessages replay) {
        respond(
                store().read(replay.persistenceId(), data -> {
                    List<Object> responses = new ArrayList<>();
                    data.journal()
                            .tailMap(replay.fromSequenceNr(), true)
                            .forEach((number, entry) ->
                                    responses.add(new JournalProtocol.ReplayedMessage(PersistentRepr.apply(
                                            entry.payload(),
                                            number,
                                            replay.persistenceId(),
                                            "",
                                            false,
                                            ActorRef.noSender(),
                                            ""))));
                    responses.add(new JournalProtocol.RecoverySuccess(data.highestSequenceNr()));
                    return responses;
                }),
                replay.persistentActor(),
                responses -> responses,
                cause -> List.of(new JournalProtocol.ReplayMessagesFailure(cause)));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The responses carry the outcome.
    private static <T> void respond(
            CompletableFuture<T> outcome,
            ActorRef receiver,
            Function<T, List<Object>> onSuccess,
            Function<Throwable, List<Object>> onFailure) {
        outcome.whenComplete((result, failure) -> (failure == null ? onSuccess.apply(result) : onFailure.apply(failure))
                .forEach(response -> receiver.tell(response, ActorRef.noSender())));
    }

    private SimulatedStore store() {
        return SimulatedActorSystem.of(getContext().getSystem()).store();
    }
}
