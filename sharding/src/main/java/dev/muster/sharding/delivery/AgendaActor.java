package dev.muster.sharding.delivery;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.delivery.AgendaEntries.Entry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.DeleteSnapshotsFailure;
import org.apache.pekko.persistence.DeleteSnapshotsSuccess;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.persistence.SnapshotProtocol.LoadSnapshot;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps the {@link Agenda} of one shard in the journal, and wakes whose time has come, no faster than they get done. Its parent is the shard's owner
 * actor, which starts it where a snapshot shows that there is one, or when it is needed first: so that snapshot is there before anybody relies on it.
 */
public final class AgendaActor extends AbstractPersistentActor {
    private static final Logger LOG = OneLineLogger.of(AgendaActor.class);
    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(20);
    private static final Duration LONGEST_PAUSE = Duration.ofMinutes(1);
    /** What entities say is stored together after this time: until then they would only come once too often. */
    private static final Duration WRITE_PAUSE = Duration.ofSeconds(1);

    private final String typeName;
    private final int shard;
    private final Consumer<String> wake;
    /** How many entities of the node may be woken at a time. */
    private final Semaphore permits;

    private final Agenda agenda = new Agenda();
    private final List<Entry> unwritten = new ArrayList<>();
    /** Who has said when to come next, which is not stored yet; and how often. */
    private final Map<String, Integer> unconfirmed = new HashMap<>();
    /** Those who wait only for the first snapshot. */
    private List<Enter> stored = new ArrayList<>();
    /** So many of the permits are in use here. */
    private int held;

    private boolean hasSnapshot;
    private int sinceSnapshot;
    private @Nullable Cancellable timer;

    /**
     * An entity is to come at a time, or sooner.
     *
     * @param then told when that is stored, or with what went wrong; not if the actor ends before
     */
    public record Enter(String entityId, long wakeMillis, Consumer<@Nullable Throwable> then)
            implements NoSerializationVerificationNeeded {}

    /** An entity that is in memory says when it is to come next, or {@link Agenda#NEVER}. */
    public record Next(String entityId, long wakeMillis)
            implements NoSerializationVerificationNeeded, DeadLetterSuppression {}

    /** An entity could not come into memory, or failed there, so it has not done what may be due. */
    public record Failed(String entityId) implements NoSerializationVerificationNeeded, DeadLetterSuppression {}

    private enum Signal implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        TICK,
        WRITE_ALL
    }

    private AgendaActor(String typeName, int shard, Consumer<String> wake, Semaphore permits) {
        this.typeName = typeName;
        this.shard = shard;
        this.wake = wake;
        this.permits = permits;
    }

    /**
     * How to make one.
     *
     * @param wake has an entity come into memory and do what is due
     * @param permits how many entities of the node may be woken at a time
     */
    public static Props props(String typeName, int shard, Consumer<String> wake, Semaphore permits) {
        return Props.create(AgendaActor.class, () -> new AgendaActor(typeName, shard, wake, permits));
    }

    /** Asks the store whether a shard has an agenda, which is so if there is a snapshot. The store answers {@code asker}. */
    public static void look(ActorSystem system, String typeName, int shard, ActorRef asker) {
        LoadSnapshot question =
                new LoadSnapshot(persistenceId(typeName, shard), SnapshotSelectionCriteria.latest(), Long.MAX_VALUE);
        Persistence.get(system).snapshotStoreFor("", ConfigFactory.empty()).tell(question, asker);
    }

    /** Under which name that of a shard is stored. No entity has such an id: theirs begin with the name of their type. */
    public static String persistenceId(String typeName, int shard) {
        return "$agenda|" + typeName + "|" + shard;
    }

    @Override
    public String persistenceId() {
        return persistenceId(typeName, shard);
    }

    @Override
    public void postStop() {
        if (timer != null) {
            timer.cancel();
        }
        permits.release(held);
    }

    @Override
    public Receive createReceiveRecover() {
        return receiveBuilder()
                .match(SnapshotOffer.class, offer -> {
                    hasSnapshot = true;
                    recover((AgendaEntries) offer.snapshot());
                })
                .match(AgendaEntries.class, this::recover)
                .match(RecoveryCompleted.class, completed -> wakeAll())
                .build();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(Enter.class, this::enter)
                .match(Next.class, this::next)
                .match(Failed.class, failed -> {
                    agenda.failed(failed.entityId());
                    wakeAll();
                })
                .matchEquals(Signal.TICK, tick -> wakeAll())
                .matchEquals(Signal.WRITE_ALL, write -> writeAll())
                .match(SaveSnapshotSuccess.class, this::saved)
                .match(SaveSnapshotFailure.class, failed -> answerAll(failed.cause()))
                .match(
                        DeleteMessagesSuccess.class,
                        deleted -> deleteSnapshots(
                                SnapshotSelectionCriteria.create(deleted.toSequenceNr() - 1, Long.MAX_VALUE)))
                // If something cannot be deleted, the next snapshot tries again.
                .match(DeleteMessagesFailure.class, failed -> {})
                .match(DeleteSnapshotsSuccess.class, deleted -> {})
                .match(DeleteSnapshotsFailure.class, failed -> {})
                .build();
    }

    /** The actor ends. */
    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
        LOG.warn("cannot store when entities of {} are to come: [{}]", typeName, cause.toString());
    }

    /** What is in memory is not stored, so another actor begins with what is. */
    @Override
    public void onPersistRejected(Throwable cause, Object event, long sequenceNr) {
        getContext().stop(getSelf());
    }

    private void enter(Enter enter) {
        if (agenda.enter(enter.entityId(), enter.wakeMillis())) {
            writeAll(); // else what was said before would come after this
            store(List.of(new Entry(enter.entityId(), enter.wakeMillis())), () -> stored(enter));
            plan();
        } else {
            deferAsync(enter, this::stored); // The entry that covers this one may still be being written.
        }
    }

    private void stored(Enter enter) {
        if (hasSnapshot) {
            enter.then().accept(null);
            return;
        }
        stored.add(enter);
        if (stored.size() == 1) {
            save();
        }
    }

    private void next(Next next) {
        if (agenda.next(next.entityId(), next.wakeMillis())) {
            if (unwritten.isEmpty()) {
                schedule(WRITE_PAUSE, Signal.WRITE_ALL);
            }
            unwritten.add(new Entry(next.entityId(), next.wakeMillis()));
            unconfirmed.merge(next.entityId(), 1, Integer::sum);
        }
        wakeAll();
    }

    private void writeAll() {
        if (!unwritten.isEmpty()) {
            List<Entry> all = List.copyOf(unwritten);
            store(
                    all,
                    () -> all.forEach(entry -> unconfirmed.computeIfPresent(
                            entry.entityId(), (id, count) -> count == 1 ? null : count - 1)));
            unwritten.clear();
        }
    }

    private void store(List<Entry> entries, Runnable then) {
        persistAsync(new AgendaEntries(typeName, entries), written -> {
            then.run();
            sinceSnapshot++;
            if (sinceSnapshot >= agenda.writesBetweenSnapshots()) {
                save();
            }
        });
    }

    /** Wakes those whose time has come, as far as others leave room. */
    private void wakeAll() {
        long nowMillis = System.currentTimeMillis();
        giveBack(nowMillis);
        while (agenda.nextMillis() <= nowMillis && permits.tryAcquire()) {
            held++;
            String entityId = agenda.take(nowMillis);
            if (entityId != null) {
                wake.accept(entityId);
            }
            giveBack(nowMillis);
        }
        plan();
    }

    private void giveBack(long nowMillis) {
        int unused = held - agenda.woken(nowMillis);
        permits.release(unused);
        held -= unused;
    }

    private void plan() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
        long nextMillis = agenda.nextMillis();
        if (nextMillis != Agenda.NEVER) {
            long pause = Math.max(SHORTEST_PAUSE.toMillis(), nextMillis - System.currentTimeMillis());
            timer = schedule(Duration.ofMillis(Math.min(pause, LONGEST_PAUSE.toMillis())), Signal.TICK);
        }
    }

    private Cancellable schedule(Duration after, Object message) {
        return getContext()
                .getSystem()
                .scheduler()
                .scheduleOnce(after, getSelf(), message, getContext().getDispatcher(), ActorRef.noSender());
    }

    /**
     * The snapshot may be ahead of what is written, and come late, when another node has the shard. So it has nobody come later than what is stored does:
     * to come once too often does no harm.
     */
    private void save() {
        sinceSnapshot = 0;
        List<Entry> all = new ArrayList<>(agenda.all());
        all.removeIf(entry -> unconfirmed.containsKey(entry.entityId()));
        long nowMillis = System.currentTimeMillis();
        unconfirmed.keySet().forEach(entityId -> all.add(new Entry(entityId, nowMillis)));
        saveSnapshot(new AgendaEntries(typeName, all));
    }

    private void saved(SaveSnapshotSuccess saved) {
        hasSnapshot = true;
        answerAll(null);
        deleteMessages(saved.metadata().sequenceNr());
    }

    private void answerAll(@Nullable Throwable failure) {
        List<Enter> answered = stored;
        stored = new ArrayList<>();
        answered.forEach(enter -> enter.then().accept(failure));
    }

    private void recover(AgendaEntries entries) {
        entries.entries().forEach(agenda::put);
        sinceSnapshot++;
    }
}
