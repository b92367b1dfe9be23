package dev.muster.sharding.core.entity;

import static dev.muster.sharding.foundation.observation.EntityStep.Result.SUCCESS;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.core.behavior.BehaviorOutput;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.core.behavior.WriteBlockedException;
import dev.muster.sharding.core.delivery.Reminders;
import dev.muster.sharding.core.delivery.WakeupSchedule;
import dev.muster.sharding.core.delivery.WakeupScheduleActor;
import dev.muster.sharding.core.storage.EntityStorage;
import dev.muster.sharding.core.storage.EntityStorage.Report;
import dev.muster.sharding.core.storage.EntityStorage.Result;
import dev.muster.sharding.foundation.observation.TraceContext;
import dev.muster.sharding.foundation.request.EncodedReply;
import dev.muster.sharding.foundation.request.OutboxMessageKey;
import dev.muster.sharding.foundation.request.ReplyTo;
import dev.muster.sharding.foundation.request.RequestDelivery;
import dev.muster.sharding.foundation.request.SettlementQueryKey;
import dev.muster.sharding.foundation.threads.Platform;
import dev.muster.sharding.foundation.threads.ThreadProgress;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Cancellable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The mailbox and lifecycle of one entity on the node that owns it. An activation is not an actor, which keeps it
 * small: it is a {@link MailboxRunner} that runs on the entity executor while it has messages, on one thread at a time.
 *
 * <p>An activation outlives the {@link EntityInstance} that holds the user's object. When a handler fails, the instance
 * is discarded and a new one recovers from storage, while the queued messages stay here. When the entity is inactive
 * and the mailbox is empty, the mailbox closes and the next request creates another activation. An entity therefore
 * never has two open activations, and needs none while it is passivated.
 *
 * <pre>
 *        request, wake-up         registered           recovered       persist, save
 * INACTIVE ---------&gt; REGISTERING ---------&gt; RECOVERING ------&gt; ACTIVE -------------&gt; WRITING
 *  ^  ^                    |                   |   ^            | | | ^                |  |
 *  |  |                    |                   |   +- handler --+ | | +-- committed ---+  |
 *  |  +---- failed --------+-------------------+       fails      | |                     |
 *  |  +---- passivated -------------------------------------------+ | erase               |
 *  |  +---- erased or failed ---------------------------- ERASING &lt;-+                     |
 *  |  +---- store failed -----------------------------------------------------------------+
 *  |
 *  +-- backoff over -- BACKING_OFF &lt;-- a start or restart has to wait for its backoff
 * </pre>
 *
 * <p>Only remembered entities pass through REGISTERING, where they are added to the shard's list, and an entity without
 * storage skips RECOVERING. A write that the store rejects restarts the entity, like a failed handler.
 *
 * <p>Messages are handled only in ACTIVE. While the entity waits for a store, they wait in a bounded {@link Stash}; in
 * BACKING_OFF, requests are rejected. A request that has to wait for outbox messages blocks later asks and tells in a
 * {@link Backlog}, while other inputs still run.
 *
 * <p>A wake-up and a settlement query (a receiver asking whether an outbox message may still be resent) only probe an
 * inactive entity: they read its delivery state, and go from RECOVERING back to INACTIVE unless it has work to do. So
 * neither runs {@code onActivate} nor makes an erased entity remembered.
 *
 * <p>Thread-safe methods are documented as such. All others must be called by the thread that runs the activation.
 */
public final class Activation extends MailboxRunner implements Evictable, EntityStorage.Client {
    private static final Logger LOG = OneLineLogger.of(Activation.class);
    private static final Duration DRAIN_POLL_INTERVAL = Duration.ofMillis(20);

    private final ShardHost shard;
    private final LocalEntities entities;
    private final String id;
    private State state = State.INACTIVE;

    private @Nullable EntityInstance instance;

    private EntityStorage storage = EntityStorage.NONE;

    private @Nullable EvictionEntry<Activation> evictionEntry;

    private @Nullable Stash stash;
    /** The asks and tells queued behind a blocked request. Null if no request is blocked. */
    private @Nullable Backlog backlog;
    /** Null until the handler of a stored message has failed. */
    private @Nullable FailedMessages failedMessages;
    /** A passivation command that arrived while the entity was busy. It is carried out once no messages are waiting. */
    private @Nullable LifecycleCommand pendingPassivation;

    /**
     * Written by many threads without synchronization, because {@link PassivationPolicy} tolerates slightly inaccurate
     * values.
     */
    private long lastUsedNanos;

    private int uses;
    /**
     * The value of {@link #uses} when the mailbox was last drained, minus the stashed requests. The difference from
     * {@link #uses} estimates the queue length.
     */
    private int usesAtLastDrain;

    /** Whether the entity has failed and has not handled an input successfully since. */
    private boolean isOnFailureStreak;

    /**
     * Whether the entity is being recovered only for a wake-up or a settlement query. It is activated only if it turns
     * out to have work.
     */
    private boolean isProbing;

    /** Whether {@code onPassivate} has run, and the instance remains only to store the replies that it gave. */
    private boolean isPassivated;

    /** The number of the current or latest instance. */
    private int instanceNumber;

    /** The pipes of instances with a lower number are obsolete; see {@link Piped#isObsolete}. */
    private int firstInstanceWithPipes;

    /** The same for the pipes of parked requests only. */
    private int firstInstanceWithParkedPipes;

    private enum State {
        INACTIVE,
        /** The entity is being added to the list of remembered entities. */
        REGISTERING,
        RECOVERING,
        ACTIVE,
        WRITING,
        /** The entity's stored data is being erased. */
        ERASING,
        /** The entity is waiting for its restart backoff to end. */
        BACKING_OFF
    }

    /** The message that makes the entity fire its due reminders and resend its outbox. */
    private enum Wakeup {
        INSTANCE
    }

    /** The result of storing the entity's wake-up time. On success, the write that was waiting for it can start. */
    private record WakeupRegistered(
            EntityStorage originStorage,
            Runnable write,
            @Nullable Throwable failure) {}

    Activation(ShardHost shard, String id) {
        super(shard.entities().executor());
        this.shard = shard;
        this.entities = shard.entities();
        this.id = id;
        this.lastUsedNanos = entities.coarseNanos();
    }

    @Override
    public String entityId() {
        return id;
    }

    @Override
    public String entityType() {
        return entities.typeContext().typeName();
    }

    @Override
    public String node() {
        return entities.nodeAddress();
    }

    @Override
    public String label() {
        return entities.typeContext().typeName() + " [" + id + "]";
    }

    @Override
    public @Nullable Class<?> currentRequest() {
        EntityInstance current = instance;
        return current == null ? null : current.behavior().sideEffects().currentRequest();
    }

    /** Describes what the entity is doing, for the message of an ask timeout. Thread safe; the result may be stale. */
    public String describeProgress() {
        return switch (state) {
            case INACTIVE, REGISTERING, RECOVERING -> "the entity is being activated";
            case ACTIVE -> "the entity is handling earlier requests, or its handler is blocked";
            case WRITING -> "the entity is waiting for a write to commit";
            case ERASING -> "the entity is being erased";
            case BACKING_OFF -> "the entity is in restart backoff after repeated failures";
        };
    }

    /**
     * Enqueues a request, or rejects it if the mailbox is full. Returns false if this activation is closed. Thread
     * safe.
     */
    public boolean deliver(RequestDelivery delivery) {
        lastUsedNanos = entities.coarseNanos();
        uses++;
        if (uses - usesAtLastDrain > entities.maxQueuedRequests() && !isIdle()) {
            rejectOverloaded(delivery);
            return true;
        }
        return tell(delivery);
    }

    /**
     * Rejects an ask on another thread, because completing it may run user callbacks. The calling thread is inside the
     * shard's gate, and a hand-off waits for it to exit.
     */
    private void rejectOverloaded(RequestDelivery delivery) {
        Runnable rejection = () -> entities.rejector().rejectOverloaded(delivery, entities.maxQueuedRequests());
        if (delivery.replyTo().isOneWay()) {
            rejection.run();
        } else {
            entities.executor().execute(rejection);
        }
    }

    /**
     * Activates the entity if needed, then fires due reminders and resends its outbox. Returns false if this activation
     * is closed. Thread safe.
     */
    public boolean requestWakeup() {
        return tell(Wakeup.INSTANCE);
    }

    /** Stores a wake-up time in the shard's wake-up schedule, and starts the write only after that has succeeded. */
    void registerWakeupThenWrite(long wakeupMillis, Runnable write) {
        EntityStorage originStorage = storage;
        shard.ownerActor()
                .tell(
                        new WakeupScheduleActor.Register(
                                id, wakeupMillis, failure -> tell(new WakeupRegistered(originStorage, write, failure))),
                        ActorRef.noSender());
    }

    /** Ensures that the entity is woken no later than the given time, without waiting for the schedule to be stored. */
    void ensureWakeup(long wakeupMillis) {
        shard.ownerActor().tell(new WakeupScheduleActor.Register(id, wakeupMillis, failure -> {}), ActorRef.noSender());
    }

    /** Replaces the entity's entry in the shard's wake-up schedule with the given time. */
    void rescheduleWakeup(long wakeupMillis) {
        shard.ownerActor().tell(new WakeupScheduleActor.Reschedule(id, wakeupMillis), ActorRef.noSender());
    }

    /**
     * Reports that the entity could not do its due work. If a scheduled wake-up activated it, that wake-up is repeated
     * after a delay.
     */
    private void retryWakeupLater() {
        shard.ownerActor().tell(new WakeupScheduleActor.ActivationFailed(id), ActorRef.noSender());
    }

    /** Enqueues a message in this mailbox after a delay. */
    Cancellable tellAfter(Duration delay, Object message) {
        return entities.scheduleOnce(delay, () -> tell(message));
    }

    Platform platform() {
        return entities.platform();
    }

    /** Returns whether the entity could be evicted to make room for another. Must be called between two inputs. */
    public boolean canPassivateEarly() {
        return isEvictable() && !shard.isRemembered();
    }

    /** Passivates the entity once it has handled its queued messages. Thread safe. */
    public void requestPassivation() {
        tell(LifecycleCommand.PASSIVATE);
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
        MessageRelay relay = instance == null ? null : instance.relayIfPresent();
        Reminders reminders = relay == null ? null : relay.tracker().reminders();
        return reminders == null ? WakeupSchedule.NEVER : reminders.nextAttemptMillis();
    }

    /** Forgets the entity's earlier failures, so that it restarts immediately after the next one. Thread safe. */
    public void resetRestartBackoff() {
        entities.restartTracker().reset(id);
    }

    UnstoredReplies unstoredReplies() {
        return shard.unstoredReplies();
    }

    DeliveryProgress deliveryProgress() {
        return shard.deliveryProgress();
    }

    /** An entity with a running timer or a watcher always counts as just used, because passivation would end those. */
    @Override
    public long lastUsedNanos() {
        EntityInstance current = instance;
        return current != null && (current.hasTimers() || current.isWatched()) ? entities.coarseNanos() : lastUsedNanos;
    }

    /** Returns whether a node is watching the entity. Thread safe; the result may be stale. */
    public boolean isWatched() {
        EntityInstance current = instance;
        return current != null && current.isWatched();
    }

    /** Restarts the idle timeout. Called when a timer ends. */
    void markUsed() {
        lastUsedNanos = entities.coarseNanos();
    }

    @Override
    public int uses() {
        return uses;
    }

    @Override
    public boolean isEvictable() {
        EntityInstance current = instance;
        return (state == State.ACTIVE || state == State.WRITING)
                && current != null
                && !current.hasWorkInFlight()
                && !current.isWatched() // Its next poll would activate it again at once, and evict another one.
                && backlog == null;
    }

    @Override
    void beforeDrain() {
        usesAtLastDrain = uses - (stash == null ? 0 : stash.requestCount());
    }

    /** Returns the number of requests in the stash and the backlog. */
    private int waitingRequests() {
        return (stash == null ? 0 : stash.requestCount()) + (backlog == null ? 0 : backlog.size());
    }

    @Override
    boolean canCloseWhenEmpty() {
        return state == State.INACTIVE;
    }

    @Override
    void onMailboxClosed() {
        shard.onActivationClosed(this);
    }

    /** Exceptions from user code do not reach this method, because the behavior catches them. */
    @Override
    void receive(Object message) {
        try {
            if (message instanceof RecentOutcomes.Entry outcome) {
                shard.recentOutcomes().onQueuePassed(outcome);
            } else if (!(message instanceof RequestDelivery delivery
                    && shard.recentOutcomes().tryAnswer(delivery))) {
                dispatch(message);
            }
            if (backlog != null) {
                drainBacklogAndStash();
            }
        } catch (Throwable thrown) { // An escaping exception would leave the mailbox unscheduled forever.
            LOG.error("Failed to process a message for [{}]; stopping the entity", label(), thrown);
            abort(thrown);
        }
    }

    private void dispatch(Object message) {
        ThreadProgress.beginInput(this);
        if (shard.isStopped()) {
            abort(new IllegalStateException("its shard has stopped"));
            if (message instanceof RequestDelivery delivery) {
                entities.rejector().rejectStopped(delivery);
            }
        } else if (message instanceof Report report) {
            onStorageResult(report);
        } else if (message instanceof EntityStorage.Continuation continuation) {
            continueStorageOperation(continuation);
        } else if (message instanceof WakeupRegistered registration) {
            onWakeupRegistered(registration);
        } else {
            switch (state) {
                case INACTIVE -> receiveWhileInactive(message);
                case ACTIVE -> handleInOrder(message);
                case REGISTERING, RECOVERING, WRITING, ERASING -> stashMessage(message);
                case BACKING_OFF -> receiveWhileBackingOff(message);
            }
        }
    }

    /**
     * Handles the result of a read or a write, and ignores results for an earlier instance. A result from
     * {@link EntityStorage#NONE} is about adding the entity to the list of remembered entities or removing it.
     */
    @SuppressWarnings("ReferenceEquality") // identity tells the current instance's storage from an earlier one
    private void onStorageResult(Report report) {
        boolean isAwaitingRememberedList = state == State.REGISTERING || state == State.ERASING;
        if (report.from() != storage || (storage == EntityStorage.NONE && !isAwaitingRememberedList)) {
            return;
        }
        if (state == State.REGISTERING || state == State.RECOVERING) {
            onStartupStepCompleted(report);
        } else if (report.result() == Result.FAILED) {
            onStorageFailed(report.causeOrDefault());
        } else if (state == State.ERASING) {
            onErased();
        } else if (state == State.WRITING) {
            state = State.ACTIVE;
            try {
                onWriteCompleted(report);
            } catch (EntityFailure failure) {
                restartAfterFailure(failure);
            }
        }
        drainBacklogAndStash();
    }

    @SuppressWarnings("ReferenceEquality") // identity tells the current instance's storage from an earlier one
    private void continueStorageOperation(EntityStorage.Continuation continuation) {
        if (continuation.from() == storage) {
            continuation.step().run();
        }
    }

    /** Starts the write that was waiting for its wake-up time to be stored. If that failed, the write is treated as
     * rejected.
     */
    @SuppressWarnings("ReferenceEquality") // identity tells the current instance's storage from an earlier one
    private void onWakeupRegistered(WakeupRegistered registration) {
        if (registration.originStorage() != storage || state != State.WRITING) {
            return;
        }
        if (registration.failure() == null) {
            registration.write().run();
        } else {
            onStorageResult(new Report(storage, Result.REJECTED, registration.failure()));
        }
    }

    private void onWriteCompleted(Report report) {
        if (report.result() == Result.REJECTED) {
            requireInstance().onWriteFailed(storage.displayName() + " rejected the write", report.causeOrDefault());
            throw new EntityFailure(this, report.causeOrDefault());
        }
        requireInstance().onWriteCommitted();
        storage.afterCommit(requireInstance());
        resetFailureStreak();
        requireInstance().storeDeferredReplies();
        if (isPassivated && state == State.ACTIVE) {
            finishPassivationAfterWrite();
        }
    }

    /** Resets the restart backoff after the entity has handled an input successfully. */
    private void resetFailureStreak() {
        if (isOnFailureStreak) {
            isOnFailureStreak = false;
            entities.restartTracker().reset(id);
        }
    }

    private void drainBacklogAndStash() {
        drainBacklog();
        for (Object next = pollStash(); next != null; next = pollStash()) {
            dispatch(next);
            drainBacklog();
        }
        if (pendingPassivation != null && state == State.ACTIVE) {
            handle(pendingPassivation);
        }
    }

    private @Nullable Object pollStash() {
        boolean isReady = state == State.ACTIVE || state == State.BACKING_OFF;
        Object next = stash == null || !isReady ? null : stash.poll();
        if (next == null && isReady) {
            stash = null;
        }
        return next;
    }

    private void drainBacklog() {
        while (backlog != null && state == State.ACTIVE) {
            RequestDelivery next = backlog.poll(platform().nanoTime());
            if (next == null) {
                backlog = backlog.isFinished() ? null : backlog;
                return;
            }
            ThreadProgress.beginInput(this);
            handle(next);
        }
    }

    /** Handles a message, unless it is a request that has to stay behind a blocked one. */
    private void handleInOrder(Object message) {
        if (backlog == null) {
            handle(message);
        } else if (message instanceof RequestDelivery delivery && delivery.isFromCaller() && !isParked(delivery)) {
            if (!backlog.add(delivery, platform().nanoTime())) {
                entities.rejector().rejectOverloaded(delivery, backlog.size());
            }
        } else if (message == backlog) {
            backlog.tick(platform().nanoTime());
            tellAfter(Backlog.TICK_INTERVAL, backlog);
            if (requireInstance().hasLease()) {
                requireInstance()
                        .getOrCreateRelay()
                        .sendPending(); // Repeats the queries that an erasure is waiting for.
            }
        } else {
            handle(message);
        }
    }

    private boolean isParked(RequestDelivery delivery) {
        ParkedRequests parked = requireInstance().parkedIfPresent();
        return parked != null && parked.hasKeyOf(delivery);
    }

    /** Keeps a request that has to wait at the head of the backlog. */
    void blockInBacklog(RequestDelivery delivery, WriteBlockedException blocked) {
        if (backlog == null) {
            long nowNanos = platform().nanoTime();
            backlog = new Backlog(
                    entities.typeContext().settings().askTimeout(),
                    entities.maxQueuedRequests(),
                    entities.rejector()::rejectExpired,
                    nowNanos);
            backlog.add(delivery, nowNanos);
            tellAfter(
                    Backlog.TICK_INTERVAL, backlog); // The backlog is its own tick message, so stale ticks are ignored.
        }
        backlog.block(String.valueOf(blocked.getMessage()), blocked.isErasure(), blocked::canRetry);
    }

    private void handle(Object message) {
        try {
            if (message == Wakeup.INSTANCE && requireInstance().hasLease()) {
                entities.inputDispatcher().onWakeup(requireInstance());
            } else if (message == Wakeup.INSTANCE) {
                retryWakeupLater(); // The node has no lease now.
            } else if (message == LifecycleCommand.PASSIVATE || message == LifecycleCommand.EVICT) {
                passivate((LifecycleCommand) message);
            } else {
                entities.inputDispatcher().dispatch(requireInstance(), message);
                if (state == State.ACTIVE) {
                    resetFailureStreak();
                    requireInstance().storeDeferredReplies();
                }
            }
        } catch (EntityFailure failure) {
            restartAfterFailure(failure);
        }
    }

    void onWriteStarted() {
        state = State.WRITING;
    }

    void onErasureStarted() {
        state = State.ERASING;
        firstInstanceWithPipes = instanceNumber + 1; // An erasure that fails counts too, because it may have committed.
    }

    int instanceNumber() {
        return instanceNumber;
    }

    /** Drops the results of the pipes that earlier instances have started, or only of those for parked requests. */
    void dropEarlierPipes(boolean isParkedOnly) {
        if (isParkedOnly) {
            firstInstanceWithParkedPipes = instanceNumber;
        } else {
            firstInstanceWithPipes = instanceNumber;
        }
    }

    boolean isPipeDropped(int startingInstance, boolean isParked) {
        return startingInstance < firstInstanceWithPipes
                || (isParked && startingInstance < firstInstanceWithParkedPipes);
    }

    /** Answers the other copies of a keyed request with its outcome. Call this before replying. */
    void shareOutcome(RequestDelivery delivery, Class<?> requestType, EncodedReply outcome) {
        answerCopies(shard.recentOutcomes().add(delivery, requestType, outcome));
    }

    /** Like {@link #shareOutcome}, but a stored message gets the outcome for as long as its sender resends it. */
    void shareFinalOutcome(RequestDelivery delivery, Class<?> requestType, EncodedReply outcome) {
        answerCopies(shard.recentOutcomes().add(delivery, requestType, outcome).makeFinal());
    }

    private void answerCopies(RecentOutcomes.Entry outcome) {
        tell(outcome);
        if (stash != null) {
            stash.removeAnswered(shard.recentOutcomes()::tryAnswer);
        }
    }

    /** Makes the entity store the deferred replies that are waiting for a write, and returns whether there are any. */
    public boolean flushDeferredReplies() {
        ParkedRequests parked = instance == null ? null : instance.parkedIfPresent();
        return parked != null && parked.hasRepliesToStore() && tell(new ParkedRequests.LateReply(() -> {}));
    }

    boolean isWriting() {
        return state == State.WRITING || state == State.ERASING;
    }

    boolean isActive() {
        return state == State.ACTIVE;
    }

    /** Returns whether an instance is still the entity's current one. Thread safe; the result may be stale. */
    boolean isCurrent(EntityInstance candidate) {
        return instance == candidate;
    }

    /** Returns whether a request to erase the entity is waiting in the backlog. */
    boolean isWaitingToErase() {
        return backlog != null && backlog.isWaitingToErase();
    }

    /** Records that the handler of a stored message has failed. The record survives the restart. */
    void recordFailedMessage(OutboxMessageKey key) {
        if (failedMessages == null) {
            failedMessages = new FailedMessages();
        }
        failedMessages.add(key);
    }

    /** Returns false if a stored message has failed before and must not be tried again yet. */
    boolean admitMessageAttempt(OutboxMessageKey key) {
        return failedMessages == null || failedMessages.admit(key, platform().nanoTime());
    }

    private void stashMessage(Object message) {
        if (message == LifecycleCommand.PASSIVATE || message == LifecycleCommand.EVICT) {
            pendingPassivation = pendingPassivation == LifecycleCommand.PASSIVATE
                    ? LifecycleCommand.PASSIVATE
                    : (LifecycleCommand) message;
            if (pendingPassivation == LifecycleCommand.PASSIVATE) {
                storage.abortLongRecovery();
            }
            return;
        }
        if (stash == null) {
            stash = new Stash();
        }
        if (!stash.offer(message)) {
            entities.rejector().rejectOverloaded((RequestDelivery) message, stash.requestCount());
        }
    }

    /** Removes all requests from the backlog and the stash, and passes each to {@code answer}. */
    private void answerQueuedRequests(Consumer<RequestDelivery> answer) {
        Backlog blocked = backlog;
        backlog = null;
        if (blocked != null) {
            blocked.drain().forEach(answer);
        }
        Stash stashed = stash;
        stash = null;
        if (stashed != null) {
            stashed.drainRequests(answer);
        }
    }

    /**
     * Starts the entity for a request. A wake-up, a {@link RepairCommand} or {@link LifecycleCommand#ACTIVATE} also
     * starts it, unless the shard is stopping. Other messages are dropped.
     */
    private void receiveWhileInactive(Object message) {
        isProbing = message == Wakeup.INSTANCE || isSettlementQuery(message);
        if (message instanceof RequestDelivery delivery) {
            Throwable failure = startOrBackOff(delivery.trace());
            if (failure == null) {
                if (state == State.RECOVERING) {
                    WorkflowWakeups.registerDuringRecovery(
                            requireInstance(), entities.typeContext().protocol(), delivery);
                }
                dispatch(delivery);
            } else {
                entities.rejector().rejectStartFailed(delivery, failure);
            }
        } else if ((message == Wakeup.INSTANCE || message instanceof RepairCommand) && !shard.isStopping()) {
            if (startOrBackOff(TraceContext.NONE) == null) {
                dispatch(message);
            }
        } else if (message == LifecycleCommand.ACTIVATE && !shard.isStopping()) {
            startOrBackOff(TraceContext.NONE);
        } else if (message instanceof Piped) {
            entities.counters().undeliveredRequests.increment();
        }
    }

    private static boolean isSettlementQuery(Object message) {
        return message instanceof RequestDelivery delivery && delivery.key() instanceof SettlementQueryKey;
    }

    private static boolean requiresActivation(Object message) {
        return message == LifecycleCommand.ACTIVATE
                || message instanceof RepairCommand
                || (message instanceof RequestDelivery && !isSettlementQuery(message));
    }

    private boolean hasQueuedInputRequiringActivation() {
        return backlog != null || (stash != null && stash.anyMatch(Activation::requiresActivation));
    }

    private boolean shouldBeRemembered() {
        return shard.isRemembered() && !isProbing;
    }

    /**
     * Starts the entity, or begins its backoff if it has failed recently.
     *
     * @param trace the trace context of the input that caused the start
     * @return the cause if the start failed synchronously, and otherwise null
     */
    private @Nullable Throwable startOrBackOff(String trace) {
        FailureStreak streak = entities.restartTracker().failureStreak(id);
        long nowNanos = platform().nanoTime();
        if (!streak.canRestart(nowNanos)) {
            startBackoff(
                    streak, nowNanos, shouldBeRemembered() ? LifecycleCommand.ACTIVATE : LifecycleCommand.END_BACKOFF);
            return null;
        }
        isOnFailureStreak = streak.count() > 0;
        evictionEntry = entities.onActivated(this);
        if (!shouldBeRemembered()) {
            return createAndRecoverInstance(trace);
        }
        registerAsRemembered();
        return null;
    }

    private void registerAsRemembered() {
        state = State.REGISTERING;
        shard.ownerActor().tell(new RememberedEntitiesActor.Add(this), ActorRef.noSender());
    }

    /**
     * Creates a new instance and starts its recovery. Returns the cause if that failed synchronously, and otherwise
     * null.
     */
    private @Nullable Throwable createAndRecoverInstance(String trace) {
        EntityInstance created;
        try {
            storage = entities.openStorage(this);
            created = new EntityInstance(this, entities, storage);
        } catch (Throwable thrown) { // The user's constructor may throw anything.
            return onStartFailed(thrown);
        }
        instance = created;
        instanceNumber++;
        if (storage == EntityStorage.NONE) {
            return activate();
        }
        state = State.RECOVERING;
        created.beginRecoveryObservation(trace);
        if (created.hasLease()) {
            storage.recover(created);
        } else {
            tell(new Report(storage, Result.FAILED, new NotOwner("its node has no lease")));
        }
        return null;
    }

    /** Continues the start after registering as a remembered entity, or recovery, has succeeded or failed. */
    private void onStartupStepCompleted(Report report) {
        if (report.result() != Result.SUCCEEDED) {
            rejectQueuedIfStartFailed(onStartFailed(report.causeOrDefault()));
        } else {
            rejectQueuedIfStartFailed(
                    state == State.REGISTERING ? createAndRecoverInstance(TraceContext.NONE) : onRecovered());
        }
    }

    private @Nullable Throwable onRecovered() {
        shard.unreadableEntities().onRecovered(id);
        MessageRelay relay = requireInstance().relayIfPresent();
        if (relay == null) {
            shard.deliveryProgress().remove(id);
        } else {
            relay.onRecovered();
        }
        if (isProbing
                && !hasQueuedInputRequiringActivation()
                && (relay == null || !(relay.hasWorkNow() || WorkflowWakeups.hasInterruptedCall(requireInstance())))) {
            finishProbe();
            return null;
        }
        if (isProbing && shard.isRemembered()) {
            isProbing = false;
            closeInstance();
            registerAsRemembered();
            return null;
        }
        return activate();
    }

    private void finishProbe() {
        EntityInstance probed = requireInstance();
        probed.endObservation(SUCCESS, null);
        boolean wasWoken = stash != null && stash.anyMatch(Wakeup.INSTANCE::equals);
        answerQueuedRequests(query -> entities.inputDispatcher().dispatch(probed, query));
        if (wasWoken && probed.hasLease()) {
            probed.getOrCreateRelay().reminders().updateWakeup();
        } else if (wasWoken) {
            retryWakeupLater();
        }
        deactivate();
    }

    private @Nullable Throwable activate() {
        state = State.ACTIVE;
        isProbing = false;
        Throwable failure = requireInstance().runLifecycleCallback(behavior -> {
            List<BehaviorOutput> started = behavior.activate();
            requireInstance().onActivated(started);
            return started;
        });
        if (failure != null) {
            return onStartFailed(failure);
        }
        if (backlog != null) {
            backlog.unblock();
        }
        if (failedMessages != null) {
            failedMessages.onRestarted(platform().nanoTime());
        }
        MessageRelay relay = requireInstance().relayIfPresent();
        if (relay != null && relay.hasWorkNow()) {
            requestWakeup();
        }
        return null;
    }

    /**
     * Handles a failed start and returns its cause. A remembered entity retries by itself; any other retries on its
     * next request.
     */
    private Throwable onStartFailed(Throwable cause) {
        shard.unreadableEntities().onStartFailed(id, storage.unreadableData());
        entities.typeContext().environment().onEntityFailed(cause, ReplyTo.IGNORE);
        isProbing &= !hasQueuedInputRequiringActivation();
        if (isOnFailureStreak || cause instanceof NotOwner) {
            LOG.warn("{} could not start: [{}]", label(), cause.toString());
        } else { // Log the stack trace only for the first failure of a streak.
            LOG.warn("{} could not start", label(), cause);
        }
        if (cause instanceof NotOwner && !shouldBeRemembered()) {
            retryWakeupLater();
            deactivate(); // A missing lease is not the entity's failure, so there is no backoff.
        } else {
            deactivateAfterFailure();
        }
        return cause;
    }

    private void rejectQueuedIfStartFailed(@Nullable Throwable failure) {
        if (failure != null) {
            answerQueuedRequests(waiter -> entities.rejector().rejectStartFailed(waiter, failure));
        }
    }

    /**
     * Deactivates the entity after a storage failure, because the stored state is unknown and this node may no longer
     * be the owner.
     */
    private void onStorageFailed(Throwable cause) {
        String store = storage == EntityStorage.NONE ? "the list of remembered entities" : storage.displayName();
        LOG.warn("Deactivating [{}] because {} failed: [{}]", label(), store, cause.toString());
        if (isWriting()) {
            requireInstance().onWriteFailed(store + " failed the write", cause);
        }
        deactivateAfterFailure();
        answerQueuedRequests(entities.rejector()::rejectStopped);
    }

    private void deactivateAfterFailure() {
        long nowNanos = platform().nanoTime();
        FailureStreak streak = entities.restartTracker().recordFailure(id, nowNanos);
        retryWakeupLater();
        deactivate();
        if (shouldBeRemembered() && !shard.isStopping()) {
            startBackoff(streak, nowNanos, LifecycleCommand.ACTIVATE);
        }
    }

    /**
     * Restarts a failed entity from its stored state, immediately or after a backoff. Outbox messages, reply handlers
     * and reminders have their own backoff, so their failure does not keep the entity from serving everything else.
     */
    private void restartAfterFailure(EntityFailure failure) {
        LOG.warn("{}", failure.getMessage(), failure.getCause());
        if (requireInstance().isHandlingStoredWork()) {
            retryWakeupLater();
            closeInstance();
            rejectQueuedIfStartFailed(createAndRecoverInstance(TraceContext.NONE));
            return;
        }
        long nowNanos = platform().nanoTime();
        FailureStreak streak = entities.restartTracker().recordFailure(id, nowNanos);
        isOnFailureStreak = true;
        retryWakeupLater();
        if (streak.canRestart(nowNanos)) {
            closeInstance();
            rejectQueuedIfStartFailed(createAndRecoverInstance(TraceContext.NONE));
        } else {
            deactivate();
            if (!shard.isStopping()) {
                startBackoff(streak, nowNanos, LifecycleCommand.ACTIVATE);
            }
            answerQueuedRequests(entities.rejector()::rejectDuringBackoff);
        }
    }

    /** Enters the backoff state and schedules {@code commandAfterBackoff} for the end of the backoff. */
    private void startBackoff(FailureStreak streak, long nowNanos, LifecycleCommand commandAfterBackoff) {
        state = State.BACKING_OFF;
        tellAfter(Duration.ofNanos(Math.max(1, streak.restartAtNanos() - nowNanos)), commandAfterBackoff);
    }

    private void receiveWhileBackingOff(Object message) {
        if (message instanceof RequestDelivery delivery) {
            entities.rejector().rejectDuringBackoff(delivery);
        } else if (message == Wakeup.INSTANCE) {
            retryWakeupLater();
        } else if (message instanceof RepairCommand command) {
            command.refuse("the entity is in restart backoff after repeated failures; try again");
        } else if (message instanceof LifecycleCommand) {
            state = State.INACTIVE;
            receiveWhileInactive(message);
        }
    }

    /**
     * Completes an erasure. A remembered entity is first removed from the shard's list, so that it is not reactivated.
     */
    private void onErased() {
        if (storage != EntityStorage.NONE && shard.isRemembered()) {
            storage.close();
            storage = EntityStorage.NONE;
            shard.ownerActor().tell(new RememberedEntitiesActor.Erase(this), ActorRef.noSender());
            return;
        }
        try {
            requireInstance().onErased();
        } catch (EntityFailure failure) { // The caller has already received the failure.
            LOG.warn("[{}] was erased, but its thenReply or thenRun function failed", label(), failure.getCause());
        }
        rescheduleWakeup(WakeupSchedule.NEVER);
        resetFailureStreak();
        restartAfterErasure();
    }

    /**
     * Drops the erased instance. If requests are queued, starts a new instance with the initial state to handle them.
     */
    private void restartAfterErasure() {
        LifecycleCommand command = pendingPassivation;
        deactivate();
        shard.deliveryProgress().remove(id);
        shard.unstoredReplies().onErased(id);
        restartIfRequestsWait(command);
    }

    private void restartIfRequestsWait(@Nullable LifecycleCommand command) {
        if (waitingRequests() == 0) {
            stash = null;
            backlog = null;
            return;
        }
        if (backlog != null && backlog.isFinished()) {
            backlog = null;
        }
        isProbing = !hasQueuedInputRequiringActivation();
        pendingPassivation = command;
        rejectQueuedIfStartFailed(startOrBackOff(TraceContext.NONE));
    }

    /**
     * Passivates the entity gracefully. This is postponed while background work, a backlog or unstored delivery
     * progress remains.
     */
    private void passivate(LifecycleCommand command) {
        pendingPassivation = null;
        if (command == LifecycleCommand.EVICT && evictionEntry != null && entities.tryCancelEviction(evictionEntry)) {
            return;
        }
        if (command == LifecycleCommand.PASSIVATE
                && (!requireInstance().behavior().drain() || shouldAwaitParkedPipe())
                && !isPastStopDeadline()) {
            tellAfter(DRAIN_POLL_INTERVAL, command);
            return;
        }
        pendingPassivation = command;
        if (backlog != null) { // Passivation continues once the backlog is empty.
            backlog.startHandOffGracePeriod(platform().nanoTime());
            return;
        }
        // If delivery progress must be stored first, passivation continues once the write has committed.
        if (entities.inputDispatcher().storeDeliveryProgress(requireInstance())) {
            return;
        }
        pendingPassivation = null;
        MessageRelay relay = requireInstance().relayIfPresent();
        if (relay != null && requireInstance().hasLease()) {
            relay.reminders().beforePassivation();
        }
        Throwable failure = requireInstance().runLifecycleCallback(EntityBehavior::passivate);
        if (failure != null) {
            LOG.warn("{} failed in onPassivate", label(), failure);
        }
        requireInstance().storeDeferredReplies();
        if (state == State.WRITING) {
            isPassivated = true;
            pendingPassivation = command;
            return;
        }
        shard.removeFromRemembered(this);
        deactivate();
    }

    /** Drops the passivated instance. A new one handles the requests that have arrived during its last write. */
    private void finishPassivationAfterWrite() {
        retryWakeupLater(); // A wake-up may have been stashed.
        shard.removeFromRemembered(this);
        LifecycleCommand command = pendingPassivation;
        deactivate();
        restartIfRequestsWait(command);
    }

    /** The next owner would repeat the call. The wait is short, because it holds up the whole shard. */
    private boolean shouldAwaitParkedPipe() {
        return shard.isStopping()
                && requireInstance().mayHavePipeForParkedRequest()
                && shard.stoppingForNanos(platform().nanoTime()) < Backlog.HAND_OFF_GRACE_NANOS;
    }

    private boolean isPastStopDeadline() {
        return shard.stoppingForNanos(platform().nanoTime())
                >= entities.typeContext().settings().stopDeadline().toNanos();
    }

    /** Stops the entity immediately, failing any write in progress and all queued requests. */
    private void abort(Throwable cause) {
        if (isWriting()) {
            requireInstance().onWriteFailed("the entity was stopped during the write", cause);
        }
        deactivate();
        answerQueuedRequests(entities.rejector()::rejectStopped);
    }

    /** Drops the instance and returns to the inactive state, from which a new instance can be started. */
    private void deactivate() {
        closeInstance();
        state = State.INACTIVE;
        pendingPassivation = null;
        EvictionEntry<Activation> removed = evictionEntry;
        evictionEntry = null;
        if (removed != null) {
            entities.onDeactivated(removed);
        }
    }

    private void closeInstance() {
        if (instance != null) {
            instance.close();
        }
        isPassivated = false;
        instance = null;
        storage.close();
        storage = EntityStorage.NONE;
    }

    private EntityInstance requireInstance() {
        if (instance == null) {
            throw new AssertionError(label() + " is " + state + " without an instance");
        }
        return instance;
    }
}
