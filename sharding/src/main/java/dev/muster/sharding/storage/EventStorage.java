package dev.muster.sharding.storage;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.delivery.LedgerPart;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.PoisonPill;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps an entity's events, and now and then a snapshot, through a {@link JournalActor}: Pekko's journal talks to actors only. That actor replays
 * into the behavior before the entity comes into memory; from then on only the activation uses the behavior.
 */
final class EventStorage implements Storage {
    private static final Logger LOG = OneLineLogger.of(EventStorage.class);

    private final Client entity;
    private final TypeStorage type;
    private final ActorRef ownerActor;
    private volatile @Nullable ActorRef journal;
    private volatile boolean isClosed;
    private volatile @Nullable EventRecovery recovery;
    /** Set by the journal actor after replay, and counted by the activation from then on. */
    private SnapshotInterval sinceSnapshot = new SnapshotInterval();
    /** Where snapshots of the present form are. */
    private SnapshotPlace place = SnapshotPlace.FIRST;
    /** Whether the other place has some. */
    private boolean hasForeignSnapshots;
    /** Up to which sequence number this instance has had events deleted. */
    private long forgottenTo;

    EventStorage(Client entity, TypeStorage type, ActorRef ownerActor) {
        this.entity = entity;
        this.type = type;
        this.ownerActor = ownerActor;
    }

    Client entity() {
        return entity;
    }

    @Override
    public String name() {
        return "the journal";
    }

    @Override
    public void read(Instance host) {
        EventRecovery first = new EventRecovery(this, type, host, ownerActor);
        recovery = first;
        first.begin();
    }

    @Override
    public Write persist(List<Object> events, Supplier<LedgerPart> ledger) {
        List<Envelope> stored = new ArrayList<>(events.size() + 1);
        int bytes = 0;
        for (Object event : events) {
            Encoded encoded = type.rollout().event(type.protocol(), event);
            bytes += encoded.cbor().size();
            stored.add(new StoredEvent(type.protocol().name(), encoded));
        }
        LedgerPart news = ledger.get();
        if (!news.isEmpty()) {
            stored.add(new StoredLedger(news));
        }
        return new Write(bytes, () -> {
            stored.forEach(sinceSnapshot::count);
            say(new JournalActor.Write(stored));
        });
    }

    @Override
    public void settled(Instance host) {
        LedgerKeeper keeper = host.keeper();
        if (!sinceSnapshot.isOver(snapshotEvery(), keeper == null ? 0 : keeper.size())) {
            return;
        }
        sinceSnapshot.reset();
        StoredState snapshot = snapshotOf(host);
        if (snapshot != null) {
            say(snapshot);
        }
    }

    @Override
    public void hurry() {
        EventRecovery present = recovery;
        if (present != null) {
            present.hurry();
        }
    }

    @Override
    public void erase() {
        say(JournalActor.Erase.INSTANCE);
    }

    @Override
    public void close() {
        isClosed = true;
        say(JournalActor.Close.INSTANCE);
        endRecovery();
    }

    /** The entity's name, for people. */
    String label() {
        return entity.label();
    }

    /** Under which name the journal has its events. */
    String persistenceId() {
        return TypeStorage.persistenceIdOf(type.protocol().name(), entity.entityId());
    }

    /** Under which name the snapshot store has those of the present form. */
    String snapshotsId() {
        return snapshotsIn(place);
    }

    /** The same for those of another. */
    String foreignSnapshotsId() {
        return snapshotsIn(place.other());
    }

    /** Under which names the snapshot store has snapshots of the entity: all of them go when it is erased. */
    List<String> snapshotIds() {
        return List.of(snapshotsId(), foreignSnapshotsId());
    }

    /** Under which name the snapshot store has those of a place. */
    String snapshotsIn(SnapshotPlace of) {
        return of.idOf(type.protocol().name(), entity.entityId());
    }

    /** Whether snapshots of the present form are in the second place only, though no other release needs the first. */
    boolean isElsewhere() {
        return place != SnapshotPlace.FIRST && !type.rollout().isUnderWay();
    }

    /** Once no other release serves, new snapshots go where every release looks. */
    void choosePlace() {
        if (isElsewhere()) {
            place = SnapshotPlace.FIRST;
            hasForeignSnapshots = true;
        }
    }

    /** The place whose snapshots have that name. */
    SnapshotPlace placeOf(String snapshotsId) {
        return snapshotsId.equals(persistenceId()) ? SnapshotPlace.FIRST : SnapshotPlace.SECOND;
    }

    /** What snapshots of the present form carry. */
    String mark() {
        return type.protocol().stateForm().mark();
    }

    /** The state as a snapshot; null if it cannot be stored. */
    @Nullable
    StoredState snapshotOf(Instance host) {
        LedgerKeeper keeper = host.keeper();
        try {
            return new StoredState(
                    type.protocol().state(host.behavior().state()), keeper == null ? LedgerPart.NOTHING : keeper.all());
        } catch (Throwable unserializable) { // The accessors of a record are user code.
            LOG.warn("[{}] goes on without a snapshot: [{}]", entity.label(), unserializable.getMessage());
            return null;
        }
    }

    /** After how many events the state is stored. */
    int snapshotEvery() {
        return type.snapshots().every();
    }

    /** The journal actor has chosen a snapshot. */
    void planned(RecoveryPlan plan) {
        place = plan.place();
        hasForeignSnapshots = plan.hasForeign();
    }

    /** The behavior has what is stored. */
    void recovered(SnapshotInterval replayed) {
        sinceSnapshot = replayed;
        report(Result.DONE, null);
    }

    /** Whether to delete snapshots of other forms, now that there is one of the present form. While two releases serve, the other one needs them. */
    boolean forgetsForeignSnapshots() {
        boolean forgets = hasForeignSnapshots && !type.rollout().isUnderWay();
        hasForeignSnapshots &= !forgets;
        return forgets;
    }

    /**
     * Up to which sequence number events are to be deleted, now that a snapshot has made those up to {@code deletableTo} dispensable; 0 for none. The more events are
     * kept, the longer a journal may take to find the first of them, so they are deleted in steps of a tenth of the number kept. While two releases
     * serve all stay, as the other one may have to make its state of them.
     */
    long forget(long deletableTo) {
        long kept = type.snapshots().keptEvents();
        long to = Lives.within(deletableTo);
        if (to <= 0 || to - forgottenTo < kept / 10 || type.rollout().isUnderWay()) {
            return 0;
        }
        forgottenTo = to;
        return to;
    }

    /** The actor has started; whether it is still wanted. */
    boolean opened(ActorRef actor) {
        journal = actor;
        return !isClosed;
    }

    /** Tells the entity what came of its read or write. */
    void report(Result result, @Nullable Throwable cause) {
        endRecovery();
        entity.tell(new Report(this, result, cause));
    }

    /** Ends a recovery that would hold the shard up. Where the entity lives next, it goes on from the last snapshot. */
    void breakOff() {
        report(
                Result.FAILED,
                new IllegalStateException("it moves to another node before its state was made of its events"));
        ActorRef actor = journal;
        if (actor != null) {
            actor.tell(PoisonPill.getInstance(), ActorRef.noSender());
        }
    }

    private void endRecovery() {
        EventRecovery ended = recovery;
        if (ended != null) {
            recovery = null;
            ended.end();
        }
    }

    private void say(Object message) {
        ActorRef actor = journal;
        if (actor != null) {
            actor.tell(message, ActorRef.noSender());
        }
    }
}
