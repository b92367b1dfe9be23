package dev.muster.entities.entity;

import static dev.muster.entities.foundation.observation.EntityStep.Result.SUCCESS;

import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.StartWork;
import dev.muster.entities.delivery.Reminders;
import dev.muster.entities.delivery.WakeupSchedule;
import dev.muster.entities.entity.EntityInput.Refusal;
import dev.muster.entities.entity.MailboxFeature.Need;
import dev.muster.entities.foundation.memory.EntityMemory;
import dev.muster.entities.foundation.memory.WriteThrottle;
import dev.muster.entities.foundation.observation.TraceContext;
import dev.muster.entities.foundation.request.Admission;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.ReplyTo;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.foundation.threads.ThreadProgress;
import dev.muster.entities.lifecycle.Conditions;
import dev.muster.entities.lifecycle.Input;
import dev.muster.entities.lifecycle.Input.Control;
import dev.muster.entities.lifecycle.Lifecycle;
import dev.muster.entities.lifecycle.Output;
import dev.muster.entities.lifecycle.Phase;
import dev.muster.entities.lifecycle.StoreResult;
import dev.muster.entities.storage.EntityStorage;
import dev.muster.entities.storage.EntityStorage.Report;
import dev.muster.entities.storage.UnreadableData;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.retry.Backoff;
import dev.muster.membership.threads.ApplicationFailures;
import dev.muster.membership.threads.HeldEffects;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.RequestContext;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs one entity on the node that owns it. It passes each message of the mailbox to the entity's {@link Lifecycle},
 * which decides when the entity starts, waits and stops, and performs the outputs. The {@link EntityInput} determines
 * how it is queued, handled or refused. The activation itself only forms groups for a {@link Commit}, ignores results
 * for earlier instances, and confirms evictions. It is not an actor, which keeps it small: it runs on the entity
 * executor while it has messages, on one thread at a time.
 *
 * <p>An activation outlives the {@link EntityInstance} that holds the user's object. When a handler fails, the instance
 * is discarded and a new one recovers from storage, while the queued messages stay here. When the entity is inactive
 * and the mailbox is empty, the mailbox closes and the next request creates another activation. An entity therefore
 * never has two open activations, and needs none while it is passivated.
 *
 * <p>Thread-safe methods are documented as such. All others must be called by the thread that runs the activation.
 */
public final class Activation extends EntityMailbox implements HeldEffects.Source {
    private static final Logger LOG = OneLineLogger.of(Activation.class);
    private static final Duration DRAIN_POLL_INTERVAL = Duration.ofMillis(20);
    private static final Duration LEASE_CHECK_INTERVAL = Duration.ofSeconds(1);

    private static final Duration MAX_BACKOFF_WHILE_STOPPING = Duration.ofSeconds(1);

    /** The subject of an input that has ended without showing that the entity works. */
    private static final Object KEEPS_STREAK = new Object();

    private static final Duration DORMANCY_CHECK_INTERVAL = Duration.ofMinutes(1);

    private final Host host;
    private final Conditions conditions = new ActivationConditions(this);

    /** Null in a simulation. */
    private final @Nullable Footprint footprint;

    private @Nullable EntityInstance instance;
    private EntityStorage storage = EntityStorage.NONE;
    private boolean isCountedAsActive;

    /** Null until the entity has recovered and others have made room for it. */
    private @Nullable EvictionEntry<MailboxRunner> evictionEntry;

    /** Whether the restart tracker has a record of this entity. It saves a lookup after each input. */
    private boolean isOnFailureStreak;

    /** Whether the rejection that is being handled comes from the wake-up schedule, and not from the data. */
    private boolean isScheduleFailure;

    /** Whether the passivation in progress is an eviction, which the entity has not asked for. */
    private boolean isBeingEvicted;

    /** Whether the last erasure has left outbox messages, whose attempts the shard has to keep. */
    private boolean hasErasureLeftMessages;

    private volatile @Nullable EntityName awaited;
    private volatile boolean isPassivationRequested;

    /**
     * What the activations of a shard need from the code that keeps them.
     *
     * @param onClosed is called when an activation's mailbox has closed
     */
    public record Host(ShardContext shard, List<EntityFeature.Type> featureTypes, Consumer<Activation> onClosed) {}

    /** The message that fails the start of an instance whose node has no lease. */
    private record NoLease(EntityInstance instance) {}

    public Activation(Host host, String id) {
        super(host.shard(), id);
        this.host = host;
        EntityMemory.Account memory = entities().memory();
        this.footprint = memory == null ? null : new Footprint(memory);
    }

    @Override
    QueuedInput newInput(Object message) {
        return new InternalInput(message);
    }

    @Override
    QueuedInput newRequest(RequestDelivery delivery) {
        return new RequestInput(delivery);
    }

    /** Exceptions from user code do not reach this method, because the behavior catches them. */
    @Override
    void receive(QueuedInput queued) {
        EntityInput input = EntityInput.of(queued);
        HeldEffects.Source outer = HeldEffects.replaceSource(this);
        try {
            if (holdsTellsForLease()) {
                releaseTellsIfLeased();
            }
            if (!input.tryEndOnArrival(this)) {
                dispatch(input);
            }
            drainQueue();
            perform(lifecycle().onQueueDrained(conditions));
        } catch (Throwable thrown) { // An escaping exception would leave the mailbox unscheduled forever.
            LOG.error("Failed to process a message for [{}]; stopping the entity", label(), thrown);
            perform(lifecycle().abort(), thrown);
        } finally {
            HeldEffects.replaceSource(outer);
        }
        if (awaited != null) {
            awaited = null;
        }
        updateFootprint(input);
        if (!lifecycle().isWaitingForStore()) {
            onInputEnded();
            releaseActivationCharge();
            releaseReservedTells();
        }
        updateCharge();
    }

    /** Lets the tells that have waited for the lease arrive again, because the entity may have to start for them. */
    private void releaseTellsIfLeased() {
        handBackQueued();
        if (!holdsTellsForLease() || !(entities().hasLease() || shard().isStopped())) {
            return;
        }
        for (QueuedInput input : getOrCreateQueue().drain(true)) {
            if (!input.offerTo(this::tryFollowHeldTells)) {
                dispatch(EntityInput.of(input));
            }
            drainQueue();
        }
        getOrCreateQueue().setStoppedBy(RequestObstacle.NO_LEASE); // They count as waiting until a write has succeeded.
        if (shard().isStopping()) {
            tell(Control.PASSIVATE); // They may have started the entity again.
        }
    }

    /** Other threads change an instance during its recovery and its erasure. */
    private void updateFootprint(EntityInput input) {
        if (footprint == null
                || instance == null
                || !(lifecycle().canUnstash() || lifecycle().phase() == Phase.WRITING)) {
            return;
        }
        if (input.message() == Footprint.Command.MEASURE) {
            footprint.measure(instance);
            return;
        }
        boolean wasStale = footprint.isStale();
        footprint.afterMessage(instance, input.estimatedBytes() + writeBytes());
        if (!wasStale && footprint.isStale()) {
            entities().onFootprintStale();
        }
    }

    private void releaseReservedTells() {
        if (instance != null) {
            instance.behavior().sideEffects().releaseReservedTells();
        }
    }

    /**
     * Passivates an entity that has only inputs of its own left when its shard has to stop. Each could cause the next,
     * so its queue might never be empty. Returns whether the entity can take another input.
     */
    private boolean continuesDuringHandOff() {
        if ((handBackQueued() != null || isPassivationRequested)
                && !conditions.hasQueuedRequests()
                && !conditions.hasQueuedWork()
                && !conditions.hasEarlierResults()) {
            perform(lifecycle().onQueueDrained(conditions));
        }
        return lifecycle().canUnstash();
    }

    private void dispatch(EntityInput input) {
        ThreadProgress.beginInput(this);
        if (shard().isStopped() || !tryContinue(input.message())) {
            Phase phase = lifecycle().phase();
            Input kind = phase == Phase.ACTIVE || phase == Phase.WRITING ? input.kind() : input.exactKind(entities());
            perform(lifecycle().receive(kind, conditions), input);
        }
    }

    /**
     * Handles a message that continues a start or a write, and ignores those for an earlier instance. Returns false for
     * any other message.
     */
    @SuppressWarnings("ReferenceEquality") // identity tells the current instance from an earlier one
    private boolean tryContinue(Object message) {
        if (message instanceof Report report) {
            if (report.from() == storage
                    && !(report.result() == StoreResult.FAILED && tryKeepWrite(report.causeOrDefault(), true))) {
                perform(lifecycle().onStoreResult(report.result(), conditions), report);
            }
        } else if (message instanceof RememberedEntitiesActor.Updated updated) {
            onRememberedListUpdated(updated.failure());
        } else if (message instanceof EntityStorage.Continuation continuation) {
            if (continuation.from() == storage) {
                continuation.step().run();
            }
        } else if (message instanceof WakeupEntry.Registered registration) {
            if (instance != null && registration.origin() == instance.trackerIfPresent()) {
                startWaitingWrite(registration);
            }

        } else if (message instanceof TurnRunner.LeaseWait wait) {
            if (wait.instance() == instance) {
                continueWithLease(wait);
            }
        } else if (message instanceof Footprint.Room room) {
            if (footprint != null && room.waiter() == footprint.waiter()) {
                footprint.endWait(room.waiter());
                createInstance(room.waiter().trigger());
            }
        } else if (message instanceof Footprint.NoRoom noRoom) {
            if (footprint != null && noRoom.waiter() == footprint.waiter()) {
                refuseForMemory(noRoom.waiter());
            }
        } else if (message instanceof NoLease refused) {
            if (refused.instance() == instance) {
                forEachQueued(
                        input -> { // The lease may be back already.
                            if (!input.offerTo(this::tryHoldForLease)) {
                                input.queueOrRefuse(this);
                            }
                        });
                failStart(new NotOwner("its node has no lease"), RequestObstacle.NO_LEASE);
            }
        } else {
            return message == Footprint.Command.MEASURE;
        }
        return true;
    }

    /** An entity that is writing is never paused, because it frees the memory that the others wait for. */
    @Override
    boolean mustPauseBefore(QueuedInput next) {
        EntityMemory.Account memory = entities().memory();
        if (memory == null
                || !entities().isThrottled()
                || !memory.writes().isExceeded()
                || isWriting()
                || writeBytes() > 0
                || shard().isStopped()) {
            return false;
        }
        WriteThrottle writes = memory.writes();
        Predicate<QueuedInput> mayWrite = input -> writes.mayWrite(InputCause.of(input));
        InputQueue queue = queueIfPresent();
        // The message that ends a start also runs the inputs that have waited for it.
        return (mayWrite.test(next) || (queue != null && queue.anyMatch(mayWrite))) && !writes.tryPass();
    }

    @Override
    void pause() {
        Objects.requireNonNull(entities().memory())
                .writes()
                .pause(() -> entities().executor().execute(this));
    }

    /** An entity that replaces a failed instance needs no more room than it has had. */
    private boolean isRestarting() {
        return evictionEntry != null || (isOnFailureStreak && !entities().isRestorable());
    }

    private boolean isWaitingForMemory() {
        return footprint != null && footprint.waiter() != null;
    }

    /** Refuses the asks that wait for a start, and gives the start up if nothing else needs it. */
    private void refuseForMemory(Footprint.Waiter waiter) {
        InputQueue queue = getOrCreateQueue();
        queue.removeArrivedIf(this::tryRefuseForMemory);
        if (queue.isEmpty()
                && waiter.trigger() instanceof EntityInput first
                && first.kind() instanceof Input.Request
                && !shard().isRemembered()
                && timerBytes() == 0) {
            perform(lifecycle().abort());
        }
    }

    private boolean tryRefuseForMemory(RequestDelivery delivery) {
        boolean isRefused = !delivery.replyTo().isOneWay() && !isHandledAsk(delivery);
        if (isRefused) {
            Objects.requireNonNull(entities().memory()).recordRefusal();
            entities().rejector().refuse(delivery, Admission.MEMORY_FULL, 0);
        }
        return isRefused;
    }

    private void continueWithLease(TurnRunner.LeaseWait wait) {
        if (!hasLease()) {
            tellAfter(FeatureInput.NO_LEASE_DELAY, wait);
            return;
        }
        lifecycle().onWaitEnded();
        try {
            wait.next().run();
            perform(lifecycle().onInputHandled());
        } catch (EntityFailure failure) {
            onHandlerFailed(failure);
        }
    }

    /** A failed list reports to all entities of its shard, so an erasure can get several results for one mark. */
    private void onRememberedListUpdated(@Nullable Throwable failure) {
        boolean isKept = lifecycle().phase() == Phase.MARKING
                && (turns().isAwaitingRetry() || (failure != null && tryKeepWrite(failure, false)));
        if (!isKept) {
            perform(lifecycle().onRememberedListUpdated(failure == null, conditions), failure);
        }
    }

    /** A wake-up that was stored after the lease expired may be unknown to the shard's next owner. */
    private void startWaitingWrite(WakeupEntry.Registered registration) {
        Throwable failure = registration.failure();
        if (!entities().hasLease()) {
            if (!tryKeepWrite(new NotOwner("its node has no lease"), false)) {
                perform(lifecycle().onLeaseLostBeforeWrite());
            }
        } else if (failure == null) {
            registration.write().run();
        } else if (!tryKeepWrite(failure, false)) {
            isScheduleFailure = true;
            try {
                perform(lifecycle().onStoreResult(StoreResult.REJECTED, conditions), registration);
            } finally {
                isScheduleFailure = false;
            }
        }
    }

    /** While a failed write waits for the store, tells wait with it and asks are refused, as after any such failure. */
    private boolean tryKeepWrite(Throwable cause, boolean mayBeStored) {
        if (!isWriting() || lifecycle().phase() == Phase.UNREGISTERING || !turns().tryKeepWrite(cause, mayBeStored)) {
            return false;
        }
        getOrCreateQueue().setStoppedBy(RequestObstacle.STORE_FAILED);
        getOrCreateQueue().setKeptTells(turns().tellsInCommit());
        getOrCreateQueue().removeArrivedIf(delivery -> {
            boolean isRefused = !letsWait(RequestObstacle.STORE_FAILED, delivery);
            if (isRefused) {
                new RequestInput(delivery).refuse(this, Refusal.STORE_FAILED, cause);
            }
            return isRefused;
        });
        return true;
    }

    /** Handles the waiting inputs for as long as the entity is ready. */
    private void drainQueue() {
        while (queueIfPresent() != null && continuesDuringHandOff() && tryHandleNext(getOrCreateQueue())) {
            updateCharge();
        }
        if (holdsTellsForLease()) {
            getOrCreateQueue().removeArrivedIf(this::tryFollowHeldTells);
            handBackQueued();
        } else if (queueIfPresent() != null && getOrCreateQueue().waitingTells() != null) {
            handBackQueued();
        }
    }

    private boolean tryHandleNext(InputQueue queue) {
        QueuedInput unblocked = (isActive() || isDormant()) && !queue.isAwaitingLease() ? queue.pollHeld() : null;
        QueuedInput next = unblocked == null ? queue.poll() : unblocked;
        if (next == null) {
            return false;
        }
        boolean isHeld = unblocked != null;
        if (entities().typeContext().usesGroupCommit()
                && isActive()
                && Commit.canJoin(next)
                && Commit.canJoin(peekForGroup(queue, isHeld))) {
            handleAsGroup(next, isHeld, queue);
        } else {
            handleNext(next, isHeld);
        }
        return true;
    }

    /** A group consists either of held requests or of arrived ones that have none ahead of them. */
    private static @Nullable QueuedInput peekForGroup(InputQueue queue, boolean isHeld) {
        return isHeld ? queue.peekHeld() : queue.obstacle() == null ? queue.peek() : null;
    }

    /** Handles waiting requests until their {@link Commit} is full, and starts it. */
    @SuppressWarnings("ReferenceEquality") // identity tells the current instance from an earlier one
    private void handleAsGroup(QueuedInput first, boolean isHeld, InputQueue queue) {
        EntityInstance grouping = requireInstance();
        grouping.turns().openGroup();
        handleNext(first, isHeld);
        while (instance == grouping && isActive() && grouping.turns().canGroupTake(peekForGroup(queue, isHeld))) {
            onInputEnded(); // Only the last member's time includes the commit, so the average is that of a member.
            handleNext(isHeld ? queue.pollPeeked() : Objects.requireNonNull(queue.poll()), isHeld);
        }
        if (instance == grouping) {
            try {
                grouping.turns().commitGroup();
                perform(lifecycle().onInputHandled());
            } catch (EntityFailure failure) {
                onHandlerFailed(failure);
            }
        }
    }

    private void handleNext(QueuedInput input, boolean isHeld) {
        if (!isHeld) {
            dispatch(EntityInput.of(input));
            return;
        }
        ThreadProgress.beginInput(this);
        try {
            EntityInput held = EntityInput.of(input);
            if (!isDormant() || isLeftToDormant(held)) {
                handle(held);
            }
        } catch (EntityFailure failure) {
            onHandlerFailed(failure);
        }
    }

    private void perform(List<Output> outputs) {
        perform(outputs, null);
    }

    /**
     * Performs outputs in order.
     *
     * @param subject the input, the report or the failure that they refer to, if any
     */
    private void perform(List<Output> outputs, @Nullable Object subject) {
        try {
            for (int index = 0; index < outputs.size(); index++) {
                perform(outputs.get(index), subject);
            }
        } catch (EntityFailure failure) {
            onHandlerFailed(failure);
        }
    }

    private void perform(Output output, @Nullable Object subject) {
        switch (output) {
            case HANDLE -> handleInOrder(inputOf(subject));
            case SERVE_READ -> {
                if (isLeftToDormant(inputOf(subject))) {
                    handleInOrder(inputOf(subject));
                }
            }
            case FINISH_INPUT -> finishInput(subject == KEEPS_STREAK);
            case STASH -> {
                EntityInput input = inputOf(subject);
                if (!(isWaitingForMemory() && entities().isMemoryFull() && input.offerTo(this::tryRefuseForMemory))) {
                    input.queueOrRefuse(this);
                }
            }
            case PUT_BACK -> putBack(inputOf(subject));
            case REFUSE_AS_STOPPED -> inputOf(subject).refuse(this, Refusal.STOPPED, null);
            case REFUSE_DURING_BACKOFF -> inputOf(subject).refuse(this, Refusal.BACKING_OFF, null);
            case REFUSE_WITHOUT_LEASE -> inputOf(subject).refuse(this, Refusal.AWAITING_LEASE, null);
            case DETACH_RESULT -> discardIfPipeResult(inputOf(subject));
            case REFUSE_QUEUED_AS_START_FAILED -> refuseQueued(Refusal.START_FAILED, causeOf(subject));
            case REFUSE_QUEUED_AS_STOPPED -> refuseQueued(Refusal.STOPPED, null);
            case REFUSE_QUEUED_DURING_BACKOFF -> forEachQueued(this::dispatch);
            case CLEAR_QUEUE -> forEachQueued(Activation::discardIfPipeResult);

            case OCCUPY_CAPACITY -> occupyCapacity();
            case ADD_TO_REMEMBERED -> shard().tellOwner(new RememberedEntitiesActor.Add(this));
            case CREATE_INSTANCE -> {
                if (footprint == null
                        || entities().isBuiltIn()
                        || isRestarting()
                        || footprint.tryStart(this, subject)) {
                    createInstance(subject);
                }
            }
            case RECOVER -> recover(subject);
            case FINISH_RECOVERY -> {
                onLoaded();
                entities().restartTracker().setUnreadReason(entityId(), null);
                perform(lifecycle().onRecovered(requireInstance().finishRecovery(), storage.isErased(), conditions));
            }
            case ANSWER_PROBES -> answerProbes();
            case BECOME_DORMANT -> {
                requireInstance().endRecovery(SUCCESS);
                becomeEvictable();
                unblockQueue();
                if (requireInstance().hasDueWork()) {
                    requestWakeup();
                }
            }
            case RUN_ON_ACTIVATE -> runOnActivate();
            case PREPARE_FOR_QUERIES -> prepareForQueries(inputOf(subject));
            case END_DORMANCY -> endDormancy();
            case FAIL_START -> failRecovery(causeOf(subject));
            case FAIL_START_WITHOUT_LEASE -> tell(new NoLease(requireInstance()));

            case RUN_DUE_WORK -> requireInstance().runDueWork();
            case RETRY_WAKEUP_LATER ->
                shard().retryWakeupLater(
                                entityId(),
                                lifecycle().phase() == Phase.BACKING_OFF
                                        ? lastFailedOnStore()
                                        : isStoreFailure(subject instanceof Throwable cause ? cause : null));
            case COMPLETE_WRITE -> {
                onWriteCommitted();
                turns().onCommitted(this::endFailureStreak);
            }
            case FAIL_REJECTED_WRITE ->
                throw turns().onWriteFailed(storeName() + " rejected the write", causeOf(subject));
            case REFUSE_UNSTARTED_WRITE -> throw turns().onLeaseLostBeforeWrite();
            case LOG_STORE_FAILURE ->
                logFailureBriefly(LOG, "is deactivated because " + storeName() + " failed", causeOf(subject));
            case FAIL_WRITE -> turns().onWriteFailed(storeName() + " failed the write", causeOf(subject));
            case ABANDON_WRITE ->
                turns().onWriteFailed(
                                "the entity was stopped during the write",
                                subject instanceof Throwable cause
                                        ? cause
                                        : new IllegalStateException("its shard has stopped"));

            case ERASE_DATA -> turns().erasure().write();
            case END_RESUMED_ERASURE -> {
                requireInstance().endRecovery(SUCCESS);
                requireInstance().wakeup().update();
            }
            case ERASE_FROM_REMEMBERED -> {
                closeStorage();
                shard().tellOwner(new RememberedEntitiesActor.Erase(this));
            }
            case COMPLETE_ERASURE -> completeErasure();
            case FORGET_DELIVERY_PROGRESS -> {
                if (!hasErasureLeftMessages) {
                    host.featureTypes().forEach(type -> type.forget().accept(entityId()));
                }
                shard().unstoredReplies().onErased(entityId());
            }

            case RECORD_FAILURE -> {
                boolean isCausedByStore = isStoreFailure(subject instanceof Throwable cause ? cause : null);
                entities()
                        .restartTracker()
                        .recordFailure(entityId(), platform().nanoTime(), isCausedByStore, isInStartWork());
                isOnFailureStreak = true;
            }
            case CHECK_BACKOFF -> perform(lifecycle().restartOrBackOff(conditions));
            case SCHEDULE_RESTART -> tellAfterBackoff(Control.ACTIVATE);
            case SCHEDULE_RESUMED_ERASURE -> tellAfterBackoff(Control.RESUME_ERASURE);
            case SCHEDULE_END_OF_BACKOFF -> tellAfterBackoff(Control.END_BACKOFF);
            case SCHEDULE_LEASE_CHECK -> tellAfter(LEASE_CHECK_INTERVAL, Control.CHECK_LEASE);

            case SCHEDULE_DORMANCY_CHECK ->
                platform().scheduleAsHeartbeat(() -> tellAfter(DORMANCY_CHECK_INTERVAL, Control.CHECK_DORMANCY));
            case CHECK_DORMANCY ->
                perform(lifecycle().onDormancyChecked(requireInstance().isInUse(), conditions));
            case ABORT_LONG_RECOVERY -> abortLongRecovery();
            case CONFIRM_EVICTION -> {
                if (confirmEviction()) {
                    isBeingEvicted = !needs(Need.EVICTION) && isActive();
                    perform(lifecycle().onEvictionConfirmed(conditions));
                }
            }
            case DRAIN ->
                perform(
                        shard().isStopping() && conditions.isPastStopDeadline() && abandonWork()
                                ? lifecycle().onWorkAbandoned()
                                : lifecycle().onDrainChecked(!requireInstance().drain(), conditions));
            case RETRY_PASSIVATION_LATER -> tellAfter(DRAIN_POLL_INTERVAL, Control.PASSIVATE);
            case START_GRACE_PERIOD -> getOrCreateQueue().startGracePeriod(shard().graceNanos());
            case STORE_DELIVERY_PROGRESS -> {
                requireInstance().storeDeliveryProgress();
                perform(lifecycle().onProgressChecked());
            }
            case RUN_ON_PASSIVATE -> runOnPassivate();
            case CHECK_PASSIVATION -> perform(lifecycle().finishPassivation(conditions));
            case REMOVE_FROM_REMEMBERED -> shard().tellOwner(new RememberedEntitiesActor.Remove(entityId()));
            case CLOSE_INSTANCE -> closeInstance();
            case RELEASE_CAPACITY -> releaseCapacity();
        }
    }

    /** Handles a message, unless it is a request that has to stay behind a blocked one. */
    private void handleInOrder(EntityInput input) {
        if (input.tryStart(this)) {
            handle(input);
        }
    }

    private void handle(EntityInput input) {
        if (isDormant() && input.needsOnActivate() && !tryPrepareFor(input)) {
            return;
        }
        // An entity that is watched, or that starts several failing pipes, would otherwise never back off.
        boolean keepsStreak = isOnFailureStreak
                && (input.kind() instanceof Input.Poll
                        || (input.message() instanceof FeatureInput feature && feature.isObsolete()));
        StartWork startWork = requireInstance().behavior().startWork();
        startWork.setRunning(input.claimStartWork(startWork));
        input.handle(requireInstance());
        keepsStreak |= turns().takeIgnoredFailure();
        if (turns().isAwaitingRevival()) {
            perform(lifecycle().revive(conditions));
            return;
        }
        perform(lifecycle().onInputHandled(), keepsStreak ? KEEPS_STREAK : null);
    }

    /** Returns false if the input has been answered, or waits for the entity to be revived. */
    private boolean isLeftToDormant(EntityInput input) {
        return switch (input.offerToDormant(requireInstance())) {
            case HANDLE -> true;
            case ANSWERED -> {
                finishInput(false);
                yield false;
            }
            case REVIVE -> {
                perform(lifecycle().revive(conditions));
                yield false;
            }
        };
    }

    /** Runs {@code onActivate} before a dormant entity's first read. Returns false if the read has been refused. */
    private boolean tryPrepareFor(EntityInput query) {
        if (!hasLease()) {
            query.refuse(this, Refusal.LEASE_LOST, null);
            return false;
        }
        perform(lifecycle().beforeDormantQuery(), query);
        return isDormant();
    }

    private void prepareForQueries(EntityInput query) {
        turns().holdOutputs();
        Throwable failure = requireInstance().runOnActivate();
        if (failure != null) {
            query.refuse(this, Refusal.START_FAILED, failure);
            failStart(failure);
        }
    }

    private void endDormancy() {
        boolean hasInput = turns().isAwaitingRevival();
        turns().releaseOutputs();
        if (hasInput) {
            perform(lifecycle().onInputHandled());
        }
    }

    private void finishInput(boolean keepsStreak) {
        if (turns().isCollecting()) {
            return;
        }
        onInputEnded();
        releaseActivationCharge();
        if (!isWriting()) {
            releaseReservedTells();
        }
        if (!keepsStreak) {
            endFailureStreak();
        }
        requireInstance().writeIfNeeded();
    }

    private void onHandlerFailed(EntityFailure failure) {
        runInContext(failure.context(), () -> {
            logFailure(LOG, EntityFailure.ACTIVITY, failure.userCause());
            return failure;
        });
        perform(lifecycle().onHandlerFailed(failure.skipsBackoff()), failure.getCause());
    }

    /** Refuses the queued requests of an entity that has stopped, except for those that move or wait. */
    private void refuseQueued(Refusal refusal, @Nullable Throwable cause) {
        handBackQueued();
        forEachQueued(input -> {
            if (!input.offerTo(this::tryKeep)) {
                input.refuse(this, refusal, cause);
            }
        });
        perform(lifecycle().onQueueRefused(conditions));
    }

    private boolean tryKeep(RequestDelivery delivery) {
        RequestObstacle obstacle = lifecycle().obstacle();
        if (obstacle == RequestObstacle.NO_LEASE) {
            return tryHoldForLease(delivery);
        }
        if (obstacle == RequestObstacle.ROLLOUT || !letsWait(obstacle, delivery)) {
            return false;
        }
        new RequestInput(delivery).awaitRestart(this);
        getOrCreateQueue().setStoppedBy(RequestObstacle.STORE_FAILED);
        return true;
    }

    /** Empties the queue, except for the tells that wait for a lease. */
    private void forEachQueued(Consumer<EntityInput> action) {
        InputQueue queue = queueIfPresent();
        if (queue != null) {
            queue.drain(!queue.isAwaitingLease()).forEach(input -> action.accept(EntityInput.of(input)));
        }
    }

    private void occupyCapacity() {
        isPassivationRequested = false;
        isOnFailureStreak =
                entities().restartTracker().failureStreak(entityId()).count() > 0;
        isCountedAsActive = true;
        entities().counters().activeEntities.increment();
        entities().counters().foregroundWork.increment();
    }

    private void releaseCapacity() {
        isPassivationRequested = false;
        if (isCountedAsActive) {
            isCountedAsActive = false;
            entities().counters().activeEntities.decrement();
        }
        EvictionEntry<MailboxRunner> removed = evictionEntry;
        evictionEntry = null;
        if (removed != null) {
            entities().onDeactivated(removed);
        }
    }

    private void createInstance(@Nullable Object trigger) {
        try {
            storage = entities().openStorage(this);
            instance = new EntityInstance(this, storage, host.featureTypes());
        } catch (Throwable thrown) { // The user's constructor may throw anything.
            failStart(thrown);
            return;
        }
        if (storage == EntityStorage.NONE) {
            onLoaded();
        }
        perform(lifecycle().onInstanceCreated(storage != EntityStorage.NONE, conditions), trigger);
    }

    private void recover(@Nullable Object trigger) {
        if (trigger instanceof EntityInput input) {
            input.startRecovery(requireInstance());
        } else {
            requireInstance().recover(TraceContext.NONE);
        }
    }

    private void answerProbes() {
        EntityInstance probed = requireInstance();
        probed.endRecovery(SUCCESS);
        InputQueue queue = queueIfPresent();
        boolean wasWoken = queue != null
                && queue.arrivedInputs().map(EntityInput::of).anyMatch(input -> input.kind() == Input.OwnWork.WAKEUP);
        forEachQueued(input -> {
            if (input.kind() == Input.Request.SETTLEMENT_QUERY) { // Any other request would have started the entity.
                input.handle(probed);
            }
            discardIfPipeResult(input);
        });
        if (wasWoken && hasLease()) {
            probed.wakeup().update();
        } else if (wasWoken) {
            shard().retryWakeupLater(entityId(), false);
        }
        perform(lifecycle().onProbeAnswered());
    }

    private void becomeEvictable() {
        if (evictionEntry == null) {
            evictionEntry = entities().onRecovered(this);
        }
    }

    private void runOnActivate() {
        becomeEvictable();
        Throwable failure = requireInstance().runOnActivate();
        if (failure != null) {
            failStart(failure);
        } else {
            unblockQueue();
        }
    }

    private void runOnPassivate() {
        boolean keepsTimers = isBeingEvicted && entities().isRestorable() && !shard().isStopping() && timerBytes() > 0;
        requireInstance().runOnPassivate();
        if (keepsTimers) {
            forEachFeature(MailboxFeature::keepTimers);
        }
    }

    private void onLoaded() {
        if (footprint != null) {
            footprint.onLoaded();
        }
    }

    private void unblockQueue() {
        InputQueue queue = queueIfPresent();
        if (queue != null) {
            queue.onNewInstance();
        }
    }

    /** User code that fails during an outage may work after it, whatever it has thrown. */
    private void failStart(Throwable cause) {
        boolean mayRecover = platform().storeOutage().isRecent();
        failStart(cause, mayRecover ? RequestObstacle.STORE_FAILED : RequestObstacle.ENTITY_BROKEN, true);
    }

    private void failRecovery(Throwable cause) {
        UnreadableData data = findUnreadableData(cause);
        if (data != null && data.isFromNewerRelease()) {
            entities().restartTracker().setUnreadReason(entityId(), data.reason());
            entities().typeContext().rollout().unreadValues().reportStopped(entityId());
            failStart(cause, RequestObstacle.ROLLOUT);
        } else {
            failStart(cause, data == null ? RequestObstacle.STORE_FAILED : RequestObstacle.ENTITY_BROKEN);
        }
    }

    private @Nullable UnreadableData findUnreadableData(Throwable cause) {
        UnreadableData decoded = storage.unreadableData();
        return decoded == null ? UnreadableData.ofFailedRead(cause) : decoded;
    }

    private void failStart(Throwable cause, RequestObstacle obstacle) {
        failStart(cause, obstacle, obstacle == RequestObstacle.ENTITY_BROKEN);
    }

    private void failStart(Throwable cause, RequestObstacle obstacle, boolean isFromUserCode) {
        if (isFromUserCode) {
            ApplicationFailures.report(label(), cause);
        }
        if (obstacle != RequestObstacle.ROLLOUT) {
            entities().restartTracker().setUnreadReason(entityId(), null);
        }
        shard().unreadableEntities().onStartFailed(entityId(), findUnreadableData(cause));
        entities().typeContext().environment().onEntityFailed(cause, ReplyTo.IGNORE);
        if (obstacle == RequestObstacle.STORE_FAILED
                && (hasTellsAwaitingStore()
                        || (lastFailedOnStore() && platform().storeOutage().isRecent()))) {
            LOG.debug("{} still cannot start: [{}]", label(), cause.toString());
        } else if (obstacle == RequestObstacle.ROLLOUT) {
            entities().rejector().logUnreadData(label(), cause);
        } else if (cause instanceof NotOwner) {
            logFailureBriefly(LOG, "could not start", cause);
        } else {
            logFailure(LOG, "could not start", cause);
        }
        // onActivate may also throw the NotOwner of an entity that it has awaited.
        boolean isForLackOfLease = cause instanceof NotOwner && (!isFromUserCode || !hasLease());
        perform(lifecycle().onStartFailed(isForLackOfLease ? RequestObstacle.NO_LEASE : obstacle, conditions), cause);
    }

    /** Queued requests would fail with the recovery, so it continues until they can be handed back. */
    private void abortLongRecovery() {
        if (isWaitingForMemory()) {
            handBackQueued();
            if (!conditions.hasQueuedRequests() && !conditions.hasEarlierResults()) {
                perform(lifecycle().abort());
            }
            return;
        }
        InputQueue queue = queueIfPresent();
        boolean isHandedBack = handBackQueued() != null
                && (queue == null
                        || !queue.anyMatch(input -> EntityInput.of(input).isFromSibling()));
        if (isHandedBack || !conditions.hasQueuedRequests()) {
            storage.abortLongRecovery();
        }
    }

    private void completeErasure() {
        Erasure erasure = turns().erasure();
        hasErasureLeftMessages = erasure.leavesMessages();
        try {
            turns().onCommitted(() -> {});
        } catch (EntityFailure failure) { // The caller has already received the failure.
            logFailure(LOG, "was erased, but its thenReply or thenRun function failed", failure.userCause());
        }
        erasure.complete();
        endFailureStreak();
        perform(lifecycle().onErasureCompleted(conditions));
    }

    @Override
    public boolean isStoreFailure(@Nullable Throwable cause) {
        return isScheduleFailure
                || lifecycle().isStoppedByStore()
                || platform().storeOutage().explains(cause);
    }

    private boolean lastFailedOnStore() {
        return entities().restartTracker().failureStreak(entityId()).isCausedByStore();
    }

    private void endFailureStreak() {
        if (isOnFailureStreak) {
            isOnFailureStreak = entities()
                    .restartTracker()
                    .recordSuccess(entityId(), platform().nanoTime(), isInStartWork());
        }
    }

    private boolean isInStartWork() {
        return instance != null && instance.behavior().startWork().isRunning();
    }

    private void tellAfterBackoff(Control command) {
        FailureStreak streak = entities().restartTracker().failureStreak(entityId());
        long nowNanos = platform().nanoTime();
        long delayNanos = streak.canRestart(nowNanos) ? 1 : streak.restartAtNanos() - nowNanos;
        if (hasTellsAwaitingStore() && streak.count() == 0) { // The restart tracker is full.
            delayNanos = Backoff.MAX_STORE_DELAY.toNanos();
        }
        tellAfter(
                Duration.ofNanos(
                        shard().isStopping() ? Math.min(delayNanos, MAX_BACKOFF_WHILE_STOPPING.toNanos()) : delayNanos),
                command);
    }

    private void closeInstance() {
        if (instance != null) {
            instance.close();
        }
        releaseReservedTells();
        instance = null;
        isBeingEvicted = false;
        closeStorage();
        if (footprint != null) {
            footprint.onInstanceClosed(this);
        }
    }

    private void closeStorage() {
        storage.close();
        storage = EntityStorage.NONE;
    }

    private String storeName() {
        return storage == EntityStorage.NONE ? "the list of remembered entities" : storage.displayName();
    }

    private static void discardIfPipeResult(EntityInput input) {
        if (input.kind() == Input.OwnWork.PIPE_RESULT && input.message() instanceof FeatureInput result) {
            result.discard();
        }
    }

    private static EntityInput inputOf(@Nullable Object subject) {
        return (EntityInput) Objects.requireNonNull(subject);
    }

    private static Throwable causeOf(@Nullable Object subject) {
        if (subject instanceof WakeupEntry.Registered registration) {
            return Objects.requireNonNull(registration.failure());
        }
        return subject instanceof Report report ? report.causeOrDefault() : (Throwable) Objects.requireNonNull(subject);
    }

    private boolean confirmEviction() {
        return (needs(Need.EVICTION) && !requireInstance().isInUse() && !conditions.hasBacklog())
                || (evictionEntry != null && !entities().tryCancelEviction(evictionEntry));
    }

    private TurnRunner turns() {
        return requireInstance().turns();
    }

    private EntityInstance requireInstance() {
        if (instance == null) {
            throw new AssertionError(label() + " is " + lifecycle().phase() + " without an instance");
        }
        return instance;
    }

    @Override
    Predicate<RequestDelivery> checkOfCopies(RequestContext context) {
        EntityInstance current = instance;
        if (current == null || current.behavior().handlers().requestCheck() == null) {
            return copy -> true;
        }
        // After an erasure, only this instance has the state that the check needs.
        return copy -> copy.context().equals(context) || RequestAdmission.acceptsCopy(copy, current);
    }

    @Override
    boolean isReplaced(RequestDelivery delivery) {
        return instance != null && instance.behavior().replacesTell(delivery);
    }

    @Override
    void onMailboxClosed() {
        forEachQueued(Activation::discardIfPipeResult);
        forEachFeature(MailboxFeature::onMailboxClosed);
        if (footprint != null) {
            footprint.onInstanceClosed(this);
        }
        updateCharge();
        host.onClosed().accept(this);
    }

    // What other threads and the test kits can see of the instance.

    @Override
    public @Nullable Class<?> currentRequest() {
        EntityInstance current = instance;
        return current == null ? null : current.behavior().sideEffects().currentRequest();
    }

    @Override
    public boolean isInUserCode() {
        EntityInstance current = instance;
        return current != null && current.behavior().sideEffects().isInUserCode(Thread.currentThread());
    }

    /** Returns whether the entity's code or one of its pipes is running. Thread safe; the result may be stale. */
    boolean isWorking() {
        EntityInstance current = instance;
        return current != null
                && (current.behavior().sideEffects().isUserCodeRunning()
                        || current.behavior().hasPendingPipes());
    }

    /** Returns whether the entity's code is running. Thread safe; the result may be stale. */
    public boolean isRunningCode() {
        EntityInstance current = instance;
        return !isIdle() && current != null && current.behavior().sideEffects().isUserCodeRunning();
    }

    /** Returns whether the entity's state is being copied for its code. Thread safe; the result may be stale. */
    public boolean isCopyingState() {
        EntityInstance current = instance;
        return current != null && current.behavior().isCopyingState();
    }

    /** Returns whether the entity is reading or writing its data. Thread safe; the result may be stale. */
    public boolean isWaitingForStore() {
        return lifecycle().isWaitingForStore() && !isWaitingForMemory();
    }

    /** Like {@link #waitingRequests}, but without the request for which the entity is reading its data. */
    public int queuedRequests() {
        return Math.max(0, waitingRequests() - (isWaitingForStore() && !isWriting() ? 1 : 0));
    }

    /** Describes what the entity is doing, for the message of an ask timeout. Thread safe; the result may be stale. */
    public String describeProgress() {
        return switch (lifecycle().phase()) {
            case INACTIVE, REGISTERING, RECOVERING ->
                isWaitingForMemory()
                        ? "the entity is waiting for memory in which to start"
                        : "the entity is being activated";
            case ACTIVE, DORMANT -> "the entity is handling earlier requests, or its handler is blocked";
            case WRITING -> "the entity is waiting for a write to commit";
            case MARKING, ERASING, UNREGISTERING -> "the entity is being erased";
            case BACKING_OFF -> "the entity is in restart backoff after repeated failures";
            case AWAITING_LEASE -> "the entity is waiting for its node to get a lease";
        };
    }

    /** A timer that survives an eviction only keeps its entity from becoming idle, so that busy entities are evicted last. */
    @Override
    public long lastUsedNanos() {
        if (!needs(Need.RECENT_USE)) {
            return super.lastUsedNanos();
        }
        long idleNanos =
                entities().typeContext().settings().passivation().after().toNanos();
        if (footprint == null || !isRestorable()) {
            return entities().coarseNanos();
        }
        if (entities().coarseNanos() - super.lastUsedNanos() >= idleNanos) {
            markUsed();
        }
        return super.lastUsedNanos();
    }

    /** Muster's own entities, such as rate limits, may have a queue in memory for as long as they have a timer. */
    @Override
    public boolean isRestorable() {
        return entities().isRestorable()
                && !needs(Need.REPLY)
                && !needs(Need.SUBSCRIPTION)
                && !(entities().isBuiltIn() && timerBytes() > 0);
    }

    /** Thread safe; the result may be stale. */
    @Override
    public long bytes() {
        return footprint == null ? 0 : footprint.bytes();
    }

    @Override
    public void remeasure() {
        if (footprint != null && footprint.isStale()) {
            tell(Footprint.Command.MEASURE);
        }
    }

    @Override
    public boolean isEvictable() {
        EntityInstance current = instance;
        return (isActive() || lifecycle().phase() == Phase.WRITING || isDormant())
                && current != null
                && evictionEntry != null
                && !current.isInUse()
                && !conditions.hasBacklog();
    }

    @Override
    public void onWaitFor(String otherType, String otherId) {
        awaited = new EntityName(otherType, otherId);
    }

    @Override
    public void onRequestSent() {
        requireInstance().behavior().sideEffects().markActedOutside();
    }

    @Override
    public @Nullable HeldEffects heldEffects(boolean creates) {
        return instance == null ? null : instance.behavior().heldEffects(creates);
    }

    /** Returns the entity whose handler the calling thread is running, if any. Thread safe. */
    public static @Nullable EntityBehavior runningHandler() {
        EntityBehavior behavior =
                HeldEffects.currentSource() instanceof Activation running ? running.currentBehavior() : null;
        return behavior != null && behavior.isInHandler() ? behavior : null;
    }

    /** Returns the entity that the running code has last waited for, if any. Thread safe. */
    @Nullable
    EntityName awaited() {
        return awaited;
    }

    /** Thread safe; the result may be stale. */
    boolean hasBacklog() {
        return conditions.hasBacklog();
    }

    /** Returns whether the entity could be evicted to make room for another. Must be called between two inputs. */
    public boolean canPassivateEarly() {
        return isEvictable() && !shard().isRemembered();
    }

    /** Passivates the entity once it has handled its queued messages. Thread safe. */
    public void requestPassivation() {
        tell(Control.PASSIVATE);
    }

    /** Like {@link #requestPassivation}, but is ignored until the entity has started or stopped since the last call. */
    public void requestPassivationOnce() {
        if (!isPassivationRequested) {
            isPassivationRequested = true;
            requestPassivation();
        }
    }

    /** Returns whether {@link #requestPassivationOnce} would be ignored. Thread safe. */
    public boolean isPassivationRequested() {
        return isPassivationRequested;
    }

    /** Returns the number of pipes and queued requests, plus one while busy. Thread safe; the result may be stale. */
    public long unfinishedCount() {
        EntityInstance current = instance;
        long pipes = current == null || current.behavior().resumesOwnWork()
                ? 0
                : current.behavior().pendingPipeCount();
        boolean mayReplyByTimer = needs(Need.REPLY) && needs(Need.RECENT_USE);
        boolean isBusy = isPassivationRequested
                || mayReplyByTimer
                || lifecycle().isWaitingForStore()
                || (current != null && current.behavior().sideEffects().isUserCodeRunning());
        return pipes + waitingRequests() + (isBusy ? 1 : 0);
    }

    /** Returns the entity's behavior, or null if it has no instance. Must be called between two inputs. */
    public @Nullable EntityBehavior currentBehavior() {
        return instance == null ? null : instance.behavior();
    }

    /**
     * Returns when the next reminder of the current instance is due, or {@link WakeupSchedule#NEVER}. Must be called
     * between two inputs.
     */
    public long nextReminderMillis() {
        DeliveryTracker tracker = instance == null ? null : instance.trackerIfPresent();
        Reminders reminders = tracker == null ? null : tracker.reminders();
        return reminders == null ? WakeupSchedule.NEVER : reminders.nextAttemptMillis();
    }

    /** Forgets the entity's earlier failures, so that it restarts immediately after the next one. Thread safe. */
    public void resetRestartBackoff() {
        entities().restartTracker().reset(entityId());
    }

    /** Makes the entity store the deferred replies that are waiting for a write, and returns whether there are any. */
    public boolean flushDeferredReplies() {
        return needs(Need.WRITE) && tell((FeatureInput) current -> {});
    }
}
