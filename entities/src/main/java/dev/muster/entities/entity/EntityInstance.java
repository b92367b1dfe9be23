package dev.muster.entities.entity;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.FeatureSource;
import dev.muster.entities.behavior.OutboxController;
import dev.muster.entities.behavior.ProcessState;
import dev.muster.entities.behavior.StateGuard;
import dev.muster.entities.delivery.ArchiveLookup;
import dev.muster.entities.delivery.DeliveryState;
import dev.muster.entities.delivery.Outbox;
import dev.muster.entities.delivery.StoredReplies;
import dev.muster.entities.delivery.StoredReply;
import dev.muster.entities.entity.MailboxFeature.Need;
import dev.muster.entities.foundation.memory.HeapWalk;
import dev.muster.entities.foundation.observation.EntityStep.Result;
import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.IdempotencyKey;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.watch.UpdateLog;
import dev.muster.entities.keyed.UnstoredReplies;
import dev.muster.entities.storage.EntityStorage;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.RequestContext;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One instance of an entity, from its recovery until it fails or is passivated: the user's object, its storage and its
 * delivery state. {@link TurnRunner} performs what its handlers ask for, and everything else is an
 * {@link EntityFeature}. The public methods are all that a feature can do with an instance.
 *
 * <p>Not thread safe: the entity's activation owns it.
 */
public final class EntityInstance implements EntityStorage.Instance, FeatureSource {
    private static final Logger LOG = OneLineLogger.of(EntityInstance.class);

    private final EntityMailbox mailbox;
    private final EntityBehavior behavior;
    private final EntityStorage storage;
    private final TurnRunner turns;
    private final List<EntityFeature.Type> featureTypes;

    /** Null until the entity has delivery state. */
    private @Nullable DeliveryTracker tracker;

    private @Nullable WakeupEntry wakeup;
    private @Nullable ArchivedReplies archive;

    /** Has the span of the recovery, which includes {@code onActivate}. Null afterward. */
    private @Nullable Turn recovery;

    private volatile boolean isClosed;

    EntityInstance(EntityMailbox mailbox, EntityStorage storage, List<EntityFeature.Type> featureTypes) {
        this.featureTypes = featureTypes;
        this.mailbox = mailbox;
        this.storage = storage;
        this.turns = new TurnRunner(this);
        this.behavior = typeContext().createBehavior(mailbox.entityId());
        behavior.setFeatures(this);
        TypeProtocol protocol = typeContext().protocol();
        // A process gives its steps copies.
        if (protocol.hasMutableState()
                && protocol.process() == null
                && !typeContext().settings().uncheckedState()) {
            behavior.setStateGuard(new StateGuard(protocol, () -> storage.committedState(this)));
        }
        UpdateLog topicLog = behavior.topicLog();
        if (topicLog != null) {
            topicLog.chargeTo(mailbox.entities().budget());
        }
        behavior.handlers().attachTaggedReplyHandler(typeContext().protocol(), this::trackerIfPresent);
        OutboxController controller = behavior.outboxController();
        if (controller != null) {
            controller.attachOutbox(this::countUnansweredMessages);
        }
    }

    private int countUnansweredMessages() {
        Outbox outbox = tracker == null ? null : tracker.outbox();
        return outbox == null ? 0 : outbox.unansweredCount();
    }

    public EntityMailbox mailbox() {
        return mailbox;
    }

    public EntityTypeContext typeContext() {
        return mailbox.entities().typeContext();
    }

    public EntityStorage storage() {
        return storage;
    }

    @Override
    public EntityBehavior behavior() {
        return behavior;
    }

    @Override
    public Object newInitialState() {
        return typeContext().createBehavior(mailbox.entityId()).state();
    }

    @Override
    public @Nullable DeliveryTracker trackerIfPresent() {
        return tracker;
    }

    @Override
    public DeliveryTracker getOrCreateTracker() {
        if (tracker == null) {
            tracker = newTracker();
        }
        return tracker;
    }

    DeliveryTracker newTracker() {
        long seed = mailbox.platform().random().nextLong(1, Long.MAX_VALUE / 2);
        return new DeliveryTracker(typeContext().protocol(), typeContext().retention(), seed, mailbox.platform());
    }

    @Override
    public void clearDeliveryState() {
        tracker = null;
    }

    /** Runs the entity's check of a request. Returns null if the request passes, and otherwise its rejection or failure. */
    public @Nullable BehaviorOutput checkRequest(Object request, RequestContext context) {
        return behavior.handlers().requestCheck() == null
                ? null
                : mailbox.<@Nullable BehaviorOutput>runInContext(
                        context, () -> behavior.checkRequest(request, context));
    }

    /** See {@link EntityStorage#isErased}. */
    public boolean isErased() {
        return storage.isErased();
    }

    /**
     * Returns what lets a later instance decide whether a result of this one is {@linkplain #isObsolete obsolete}, whether or
     * not the last write was stored. Any thread may call this once the instance has stopped.
     */
    public RequestDelivery.PipeResult describePipeResult() {
        DeliveryState stored = tracker == null ? null : tracker.state();
        long erasedAtNr = storage.erasedAtNr();
        return stored == null
                ? new RequestDelivery.PipeResult(erasedAtNr, erasedAtNr)
                : new RequestDelivery.PipeResult(stored.pipeEpoch() + erasedAtNr, stored.otherPipeEpoch() + erasedAtNr);
    }

    /** Returns whether the entity has been erased since an earlier instance started a pipe. */
    boolean isObsolete(RequestDelivery.PipeResult result) {
        DeliveryState stored = tracker == null ? null : tracker.state();
        return isErased() || !result.isValidIn((stored == null ? 0 : stored.pipeEpoch()) + storage.erasedAtNr());
    }

    /** Returns the entity's entry in the wake-up schedule. Must not be called during the recovery. */
    public WakeupEntry wakeup() {
        if (wakeup == null) {
            wakeup = new WakeupEntry(this);
        }
        return wakeup;
    }

    /** Returns whether an input of the entity's own has to come again later, because the outbox is far beyond its limit. */
    public boolean isThrottled(Class<?> input) {
        return mailbox.entities().backPressure().isThrottled(input, tracker);
    }

    /** Thread safe. */
    public boolean isClosed() {
        return isClosed;
    }

    /** Returns the feature that accepts an output or a piece of work, and creates it if necessary. */
    public EntityFeature featureFor(Object subject) {
        int index = 0;
        while (!featureTypes.get(index).accepts().test(subject)) {
            index++;
        }
        if (mailbox.featureAt(index) instanceof EntityFeature existing) {
            return existing;
        }
        EntityFeature created = featureTypes.get(index).factory().apply(this);
        mailbox.addFeature(index, featureTypes.size(), created);
        return created;
    }

    /** See {@link EntityFeature#prepareWrite}. */
    void prepareFeatures(Turn turn, DeliveryTracker prepared) {
        for (int index = 0; index < featureTypes.size(); index++) {
            if (mailbox.featureAt(index) instanceof EntityFeature feature) {
                feature.prepareWrite(turn, prepared);
            }
        }
    }

    @Override
    public <F> F getOrCreateFeature(Class<F> type) {
        return type.cast(featureFor(type));
    }

    /** Passes work to the feature that accepts it. */
    void submit(Object work) {
        featureFor(work).receive(work);
    }

    /** Starts the timers that a dormant entity holds, because something other than a read has happened to it. */
    public void releaseTimers() {
        turns.releaseTimers();
    }

    /** Returns whether the entity is erased, and nothing but reads has happened to it since it was activated. */
    public boolean isOnlyRead() {
        HeldOutputs held = turns.heldOutputs();
        return held != null && held.isOnlyRead();
    }

    /** Runs an action once, when {@link #isOnlyRead} stops being true. */
    public void whenNoLongerOnlyRead(Runnable action) {
        Objects.requireNonNull(turns.heldOutputs()).holdAction(action);
    }

    TurnRunner turns() {
        return turns;
    }

    /**
     * Starts a write that records answered outbox messages and senders removed from the inbox. Returns false if there
     * is nothing to store, or if it cannot be stored now.
     */
    public boolean storeDeliveryProgress() {
        return isErased() ? tidyTombstone() : tracker != null && tracker.hasUnstoredProgress() && storeDeliveryState();
    }

    /** See {@link Tombstone#tidy}. */
    public boolean tidyTombstone() {
        return Tombstone.tidy(this);
    }

    /** Continues the stored work, because the wake-up schedule has woken the entity. Requires a node lease. */
    void runDueWork() {
        submit(StoredWork.DUE);
        Tombstone.onWakeup(this);
    }

    /** Starts a write if a feature needs one and the entity is idle. */
    void writeIfNeeded() {
        if (mailbox.isActive() && mailbox.needs(Need.WRITE)) {
            storeDeliveryState();
        }
    }

    private boolean storeDeliveryState() {
        if (mailbox.hasLease()) {
            new Turn(this, null).perform(behavior.storeDeliveryState());
        }
        return mailbox.isWriting();
    }

    /** Starts to load the stored data, in the trace of the request that has triggered it. */
    void recover(String trace) {
        recovery = new Turn(this, null);
        recovery.observe(mailbox.entities().observer().startRecovery(mailbox.entityId(), trace));
        storage.recover(this);
    }

    /** Restores what the previous instance has left in memory, and returns whether the stored data has due work. */
    boolean finishRecovery() {
        mailbox.shard().unreadableEntities().onRecovered(mailbox.entityId());
        mailbox.shard().unstoredReplies().onRecovered(mailbox.entityId(), storage.isErased());
        if (tracker == null && !storage.hasErasedEvents()) {
            featureTypes.forEach(type -> type.forget().accept(mailbox.entityId()));
            return false;
        }
        archive = ArchivedReplies.openIfNeeded(this);
        submit(StoredWork.RECOVERED);
        wakeup().restore();
        // A process that was waiting for a call has to repeat it.
        return hasDueWork() || (behavior.state() instanceof ProcessState process && process.isAwaitingCall());
    }

    /** Returns whether a request cannot be decided before the archive of replies has been read or written. */
    boolean mustWaitForArchive(RequestDelivery delivery) {
        return archive != null && archive.mustWait(delivery);
    }

    void awaitArchive(RequestDelivery delivery, IdempotencyKey key) {
        Objects.requireNonNull(archive).await(delivery, key);
    }

    ArchiveLookup findInArchive(RequestDelivery delivery) {
        return archive != null && delivery.key() instanceof IdempotencyKey key
                ? archive.find(key)
                : ArchiveLookup.NEW_KEY;
    }

    /** Lets the archive of replies follow a write that has committed. */
    void updateArchive() {
        if (archive == null) {
            archive = ArchivedReplies.openIfNeeded(this);
        }
        if (archive != null) {
            archive.archive().afterCommit();
        }
    }

    /** Lets the archive of replies follow an erasure that has committed, and has left these replies and marks. */
    void updateArchiveAfterErasure(@Nullable StoredReplies remains) {
        if (archive != null && remains != null) {
            archive.archive().afterErasure(remains.head());
        }
    }

    /** Deletes the archived replies of an erased entity, and also the marks of its keys if no tombstone needs them. */
    void discardArchive(boolean withMarks) {
        if (archive != null) {
            archive.archive().discard(withMarks);
            archive = null;
        }
    }

    boolean hasDueWork() {
        return (tracker != null && tracker.hasDueWork(mailbox.platform().currentTimeMillis()))
                || Tombstone.hasDueWork(this);
    }

    /** Ends the span of a recovery that is not followed by {@code onActivate}. */
    void endRecovery(Result result) {
        if (recovery != null) {
            recovery.endObservation(result, null);
            recovery = null;
        }
    }

    /** Runs {@code onActivate} and resumes the stored work. Returns what it has thrown, and otherwise null. */
    @Nullable
    Throwable runOnActivate() {
        Turn turn = recovery == null ? new Turn(this, null) : recovery;
        mailbox.forEachFeature(MailboxFeature::onActivating);
        Throwable failure = turns.runCallback(turn, behavior::activate);
        recovery = null;
        if (failure != null) {
            return failure;
        }
        mailbox.forEachFeature(MailboxFeature::onActivated);
        if (turn.outputs().stream().anyMatch(BehaviorOutput.Send.class::isInstance)) {
            mailbox.dropReplacedTells();
        }
        resumeUnstoredReplies();
        FailedMessages failedMessages = mailbox.failedMessagesIfPresent();
        if (failedMessages != null) {
            failedMessages.onRestarted(mailbox.platform().nanoTime());
        }
        if (hasDueWork()) {
            mailbox.requestWakeup();
        }
        return null;
    }

    /** A reply that is only in memory would not follow a move. A write of unknown outcome may have stored another. */
    private void resumeUnstoredReplies() {
        for (UnstoredReplies.Entry entry : mailbox.shard().unstoredReplies().takeForCallers(mailbox.entityId())) {
            DeliveryState stored = getOrCreateTracker().state();
            StoredReply reply = stored != null && entry.original().key() instanceof IdempotencyKey key
                    ? stored.findStoredReply(key)
                    : null;
            if (reply == null || FailureCodec.isStartMark(reply.answer())) {
                submit(new ResumedRequest(entry.copy(), entry));
            }
        }
    }

    /** Passes on the objects that hold the entity's data. */
    void addRootsTo(HeapWalk walk) {
        walk.addRoot(behavior.entity());
        walk.addRoot(behavior.stateIfPresent());
        walk.addRoot(behavior.pendingState());
        walk.addRoot(tracker);
        if (archive != null) {
            archive.archive().addRootsTo(walk);
        }
        walk.addRoot(storage.retainedData());
    }

    /** Returns whether passivation would lose work or end a subscription. Thread safe; the result may be stale. */
    public boolean isInUse() {
        return behavior.hasPendingPipes() || mailbox.needs(Need.RESIDENCE);
    }

    /** Asks the entity to finish its background work before it is passivated, and returns whether it has. */
    boolean drain() {
        Object request = behavior.takeFinalRequest();
        if (request != null) {
            mailbox.tell((FeatureInput) current -> current.handleFinalRequest(request));
        }
        return behavior.drain()
                && !mailbox.needs(Need.HAND_OFF_DELAY)
                && !mailbox.shard().siblingWaits().isAwaited(mailbox.name());
    }

    private void handleFinalRequest(Object request) {
        Turn turn = new Turn(this, null);
        turn.perform(turn.runHandler(
                request.getClass(), TraceContext.NONE, RequestContext.empty(), () -> behavior.receive(request)));
    }

    /** Runs {@code onPassivate}, and starts a write if it has given deferred replies. */
    void runOnPassivate() {
        if (tracker != null && mailbox.hasLease()) {
            wakeup().beforePassivation();
        }
        Throwable failure = turns.runCallback(new Turn(this, null), behavior::passivate);
        if (failure != null) {
            mailbox.logFailure(LOG, "failed in onPassivate", failure);
        }
        writeIfNeeded();
    }

    void close() {
        isClosed = true;
        mailbox.forEachFeature(MailboxFeature::onStopping);
        behavior.onStopped();
        endRecovery(Result.FAILED);
        turns.close();
        mailbox.closeFeatures();
    }
}
