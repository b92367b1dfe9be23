package dev.muster.entities.lifecycle;

import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.entities.lifecycle.Input.Control;
import dev.muster.entities.lifecycle.Input.OwnWork;
import dev.muster.entities.lifecycle.Input.Poll;
import dev.muster.entities.lifecycle.Input.Request;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides when one entity starts, handles an input, restarts and stops. Each method returns the {@link Output}s that
 * the entity's mailbox has to perform. The result of an output, such as whether user code has thrown, comes back
 * through another method.
 *
 * <pre>
 *        request, wake-up         registered           recovered       persist, save
 * INACTIVE ---------&gt; REGISTERING ---------&gt; RECOVERING ------&gt; ACTIVE -------------&gt; WRITING
 *  ^  ^                    |                   |   ^            | | | ^                |  |
 *  |  |                    |                   |   +- handler --+ | | +-- committed ---+  |
 *  |  +---- failed --------+-------------------+       fails      | |                     |
 *  |  +---- passivated -------------------------------------------+ | erase               |
 *  |  +---- erased or failed ------ UNREGISTERING &lt;------ ERASING &lt;-+                     |
 *  |  +---- store failed -----------------------------------------------------------------+
 *  |
 *  +-- backoff over -- BACKING_OFF &lt;-- a start or restart has to wait for its backoff
 *  |
 *  +-- lease is back -- AWAITING_LEASE &lt;-- a remembered entity fails to start without a node lease
 * </pre>
 *
 * <p>Only remembered entities pass through REGISTERING and UNREGISTERING, and through MARKING before ERASING. Inputs
 * are handled only in ACTIVE. They are stashed while the entity waits for a store. BACKING_OFF refuses all but tells
 * and the results of pipes, whose loss nobody would notice. For the same reason, tells stay queued if the store fails,
 * and the entity backs off and restarts for them; see {@link RequestObstacle}.
 * A write that the store rejects restarts the entity, like a failed handler.
 * Without a node lease, an entity neither takes the journal fence nor runs
 * {@code onActivate}, because it may be active on another node. A remembered entity then refuses requests in
 * AWAITING_LEASE, which does not count as a failure. It checks the lease periodically and for each request. For the same
 * reason, a passivation that would run {@code onPassivate} stays pending until the lease returns or the shard has stopped.
 *
 * <p>A wake-up and a settlement query only <em>probe</em> an inactive entity: they read its delivery state, and it goes
 * from RECOVERING back to INACTIVE unless it has work to do. So neither runs {@code onActivate} nor makes an erased
 * entity remembered.
 *
 * <p>A poll and a read probe the entity too. If it is erased, it becomes DORMANT and answers them from its initial state.
 * It runs {@code onActivate} before the first of them, and then works like a new entity, except that being read must not
 * bring it back: it is not remembered, and holds its timers until something that it follows changes. Any other call revives
 * it, and so do a singleton's poll and a handler whose outputs need an active entity. It then continues with REGISTERING or
 * ACTIVE, and keeps its instance and those outputs, so that no user code runs twice. An erased entity whose tombstone
 * has work is DORMANT too, and returns there from WRITING after it has updated that tombstone.
 *
 * <p>The data and the list of remembered entities cannot change in one write. The list therefore marks the entity before
 * its data is erased. After a failure or a crash, a marked entity is probed. If it is erased, it leaves the list, and
 * otherwise it registers again, which removes the mark.
 *
 * <p>Not thread safe. Another thread may read the phase, and may get a stale one.
 */
@Pure
public final class Lifecycle {
    // These are the outputs of every request, which should allocate nothing here.
    private static final List<Output> NONE = List.of();
    private static final List<Output> HANDLE = List.of(Output.HANDLE);
    private static final List<Output> STASH = List.of(Output.STASH);
    private static final List<Output> FINISH_INPUT = List.of(Output.FINISH_INPUT);
    private static final List<Output> COMPLETE_WRITE = List.of(Output.COMPLETE_WRITE, Output.FINISH_INPUT);

    private Phase phase = Phase.INACTIVE;
    private Purpose purpose = Purpose.SERVE;
    private Instance instance = Instance.NONE;

    private RequestObstacle obstacle = RequestObstacle.SHARD_STOPPED;

    /** A passivation that is waiting for a write or for the queued messages. */
    private @Nullable Control pendingPassivation;

    /** The command that takes effect when the backoff ends. Null in every other phase. */
    private @Nullable Control afterBackoff;

    /** Whether the entity may be erased although it is still on the list of remembered entities. */
    private boolean isErasureUnconfirmed;

    /** Whether only requests have caused the registration, so that it need not be retried once they are refused. */
    private boolean isRegisteringForRequests;

    // A timer outlives the phase that has started it, and one of each kind is enough.
    private boolean isDormancyCheckScheduled;
    private boolean isLeaseCheckScheduled;

    /** Why the entity was last started. */
    private enum Purpose {
        /** To see whether it has work, or to serve reads if it is erased. */
        PROBE,
        /** The same, but a {@link Control#ACTIVATE} has arrived during the recovery. */
        PROBE_THEN_SERVE,
        SERVE
    }

    /** Which callbacks the current instance has run. */
    private enum Instance {
        NONE,
        CREATED,
        /** It has run {@code onActivate} while the entity was dormant. */
        PREPARED,
        ACTIVATED,
        /** It has run {@code onPassivate}, and remains only to store the replies that it gave there. */
        PASSIVATED
    }

    /** Returns whether an input has to reach a handler, so that probing the entity is not enough. */
    public static boolean requiresActivation(Input input) {
        return revives(input) || input == Request.READ || input == Poll.POLL;
    }

    /** Returns whether an input activates even an erased entity. */
    public static boolean revives(Input input) {
        return input == Request.CALL || input == Request.REPAIR || input == Control.ACTIVATE;
    }

    public Phase phase() {
        return phase;
    }

    /** Returns why the entity has last stopped without handling its queue. */
    public RequestObstacle obstacle() {
        return obstacle;
    }

    /** Returns whether the store has stopped the entity. Valid while the outputs of a failure are performed. */
    public boolean isStoppedByStore() {
        return instance == Instance.NONE && obstacle == RequestObstacle.STORE_FAILED;
    }

    /** Returns whether an input is waiting for its write or erasure. */
    public boolean isWriting() {
        return phase == Phase.WRITING
                || phase == Phase.MARKING
                || phase == Phase.ERASING
                || phase == Phase.UNREGISTERING;
    }

    /** Returns whether a start, a write or an erasure is in progress. */
    public boolean isWaitingForStore() {
        return isWriting() || phase == Phase.REGISTERING || phase == Phase.RECOVERING;
    }

    /** Returns whether stashed messages can be passed to {@link #receive} without being stashed again. */
    public boolean canUnstash() {
        return phase == Phase.ACTIVE || phase == Phase.DORMANT;
    }

    /** Decides what happens to the next message of the mailbox or the stash. */
    public List<Output> receive(Input input, Conditions conditions) {
        if (conditions.isShardStopped()) {
            return isRouted(input) ? concat(abort(), List.of(Output.REFUSE_AS_STOPPED)) : abort();
        }
        if (input == Control.CHECK_LEASE) {
            return checkLease(conditions);
        }
        if (input == Control.CHECK_DORMANCY) {
            isDormancyCheckScheduled = false;
            return phase == Phase.DORMANT ? List.of(Output.CHECK_DORMANCY) : NONE;
        }
        return switch (phase) {
            case INACTIVE -> receiveWhileInactive(input, conditions);
            case ACTIVE -> receiveWhileActive(input, conditions);
            case DORMANT -> receiveWhileDormant(input, conditions);
            case BACKING_OFF -> receiveWhileBackingOff(input, conditions);
            case AWAITING_LEASE -> receiveWhileAwaitingLease(input, conditions);
            case REGISTERING, RECOVERING, WRITING, MARKING, ERASING, UNREGISTERING -> receiveWhileWaiting(input);
        };
    }

    /** Returns whether the input has come through the shard's gate, and so cannot arrive after the hand-off began. */
    private static boolean isRouted(Input input) {
        return input == Request.CALL
                || input == Request.READ
                || input == Request.SETTLEMENT_QUERY
                || input == Poll.POLL;
    }

    private List<Output> receiveWhileInactive(Input input, Conditions conditions) {
        purpose = revives(input) ? Purpose.SERVE : Purpose.PROBE;
        if (input == OwnWork.PIPE_RESULT) {
            return List.of(Output.DETACH_RESULT);
        }
        boolean needsInstance =
                isRouted(input) || revives(input) || input == OwnWork.WAKEUP || input == Control.RESUME_ERASURE;
        if (!needsInstance || (!isRouted(input) && conditions.isShardStopping())) {
            return NONE;
        }
        isErasureUnconfirmed |= input == Control.RESUME_ERASURE;
        isRegisteringForRequests = input instanceof Request;
        return input instanceof Control ? start(conditions) : concat(STASH, start(conditions));
    }

    private List<Output> receiveWhileDormant(Input input, Conditions conditions) {
        if (input == Control.PASSIVATE || input == Control.EVICT) {
            requestPassivation((Control) input);
            return onQueueDrained(conditions);
        }
        if (input == Control.RESUME_ERASURE) {
            return unregister();
        }
        if (revives(input)) {
            isRegisteringForRequests = input instanceof Request;
            return input == Control.ACTIVATE
                    ? revive(conditions)
                    : concat(List.of(Output.PUT_BACK), revive(conditions));
        }
        if (input == OwnWork.PIPE_RESULT && instance != Instance.PREPARED) { // It belongs to an earlier instance.
            return List.of(Output.DETACH_RESULT);
        }
        if (input == OwnWork.WAKEUP) {
            return receiveWhileActive(input, conditions);
        }
        return input instanceof Control ? NONE : List.of(Output.SERVE_READ);
    }

    private List<Output> receiveWhileActive(Input input, Conditions conditions) {
        if (input == OwnWork.WAKEUP) {
            return List.of(conditions.hasLease() ? Output.RUN_DUE_WORK : Output.RETRY_WAKEUP_LATER);
        }
        if (input == Control.PASSIVATE || input == Control.EVICT) {
            requestPassivation((Control) input);
            return onQueueDrained(conditions);
        }
        return input instanceof Control ? NONE : HANDLE;
    }

    private List<Output> receiveWhileWaiting(Input input) {
        if (input != Control.PASSIVATE && input != Control.EVICT) {
            isRegisteringForRequests &= input != Control.ACTIVATE;
            if (isProbing() && phase == Phase.RECOVERING) {
                purpose = input == Control.ACTIVATE ? Purpose.PROBE_THEN_SERVE : purpose;
                isErasureUnconfirmed |= input == Control.RESUME_ERASURE;
            }
            boolean concernsDormant = isProbing()
                    && phase == Phase.WRITING
                    && (input == Control.ACTIVATE || input == Control.RESUME_ERASURE);
            return input instanceof Control && !concernsDormant ? NONE : STASH;
        }
        requestPassivation((Control) input);
        return pendingPassivation == Control.PASSIVATE ? List.of(Output.ABORT_LONG_RECOVERY) : NONE;
    }

    private List<Output> receiveWhileBackingOff(Input input, Conditions conditions) {
        if (input instanceof Control) {
            // The timer of an earlier backoff may fire first. The mailbox would then close, and drop the later timer.
            Input command = input == Control.END_BACKOFF ? Objects.requireNonNull(afterBackoff) : input;
            moveTo(Phase.INACTIVE);
            return conditions.hasQueuedRequests() || conditions.hasEarlierResults()
                    ? startForTells(command, conditions)
                    : receiveWhileInactive(command, conditions);
        }
        if (input instanceof Request || input == Poll.POLL) {
            return List.of(Output.REFUSE_DURING_BACKOFF);
        }
        if (input == OwnWork.PIPE_RESULT) {
            return afterBackoff == Control.ACTIVATE ? STASH : List.of(Output.DETACH_RESULT);
        }
        return input == OwnWork.WAKEUP ? List.of(Output.RETRY_WAKEUP_LATER) : NONE;
    }

    /** Starts the entity for the tells and results that have waited for its backoff, also if its shard is about to move. */
    private List<Output> startForTells(Input command, Conditions conditions) {
        boolean hasWork = revives(command) || conditions.hasQueuedCommands() || conditions.hasEarlierResults();
        purpose = hasWork ? Purpose.SERVE : Purpose.PROBE;
        isErasureUnconfirmed |= command == Control.RESUME_ERASURE;
        isRegisteringForRequests = command != Control.ACTIVATE;
        pendingPassivation = conditions.isShardStopping() ? Control.PASSIVATE : null;
        return start(conditions);
    }

    private List<Output> receiveWhileAwaitingLease(Input input, Conditions conditions) {
        if (input == Control.PASSIVATE || conditions.isShardStopping()) {
            moveTo(Phase.INACTIVE);
            return receiveWhileInactive(input, conditions);
        }
        if (input instanceof Request || input == Poll.POLL) {
            return conditions.hasLease() ? concat(STASH, start(conditions)) : List.of(Output.REFUSE_WITHOUT_LEASE);
        }
        if (input == OwnWork.PIPE_RESULT) {
            return List.of(Output.DETACH_RESULT);
        }
        return input == OwnWork.WAKEUP ? List.of(Output.RETRY_WAKEUP_LATER) : NONE;
    }

    /** Continues after the store has answered the current instance. */
    public List<Output> onStoreResult(StoreResult result, Conditions conditions) {
        boolean hasSucceeded = result == StoreResult.SUCCEEDED;
        return switch (phase) {
            case INACTIVE, REGISTERING, DORMANT, UNREGISTERING, BACKING_OFF, AWAITING_LEASE -> NONE;
            case RECOVERING -> List.of(hasSucceeded ? Output.FINISH_RECOVERY : Output.FAIL_START);
            case ACTIVE, MARKING -> result == StoreResult.FAILED ? stopAfterStoreFailure(conditions) : NONE;
            case WRITING ->
                result == StoreResult.FAILED ? stopAfterStoreFailure(conditions) : endWrite(hasSucceeded, conditions);
            case ERASING -> hasSucceeded ? continueErasure(conditions) : stopAfterStoreFailure(conditions);
        };
    }

    /**
     * Continues after a change to the list of remembered entities. A failed list reports to all entities of its shard.
     */
    public List<Output> onRememberedListUpdated(boolean hasSucceeded, Conditions conditions) {
        return switch (phase) {
            case REGISTERING -> hasSucceeded ? continueStart(conditions) : List.of(Output.FAIL_START);
            case MARKING -> hasSucceeded ? eraseData() : stopAfterStoreFailure(conditions);
            case UNREGISTERING -> hasSucceeded ? finishErasure(conditions) : stopAfterStoreFailure(conditions);
            default -> NONE;
        };
    }

    // Starting

    private List<Output> start(Conditions conditions) {
        if (!conditions.canRestart()) {
            return concat(backOff(shouldBeRemembered(conditions)), List.of(Output.REFUSE_QUEUED_DURING_BACKOFF));
        }
        return concat(
                List.of(Output.OCCUPY_CAPACITY),
                !isProbing() && conditions.isRemembered() ? register() : createInstance());
    }

    private List<Output> backOff(boolean startsByItself) {
        Control restart = startsByItself ? Control.ACTIVATE : Control.END_BACKOFF;
        afterBackoff = isErasureUnconfirmed ? Control.RESUME_ERASURE : restart;
        moveTo(Phase.BACKING_OFF);
        if (isErasureUnconfirmed) {
            return List.of(Output.SCHEDULE_RESUMED_ERASURE);
        }
        return List.of(startsByItself ? Output.SCHEDULE_RESTART : Output.SCHEDULE_END_OF_BACKOFF);
    }

    private boolean shouldBeRemembered(Conditions conditions) {
        return (!isProbing() || isErasureUnconfirmed) && conditions.isRemembered();
    }

    private boolean hasCommands(Conditions conditions) {
        return purpose == Purpose.PROBE_THEN_SERVE || conditions.hasQueuedCommands();
    }

    private List<Output> register() {
        moveTo(Phase.REGISTERING);
        return List.of(Output.ADD_TO_REMEMBERED);
    }

    private List<Output> continueStart(Conditions conditions) {
        isErasureUnconfirmed = false;
        isRegisteringForRequests = false;
        return instance == Instance.NONE ? createInstance() : activate(conditions);
    }

    private List<Output> createInstance() {
        instance = Instance.CREATED;
        moveTo(Phase.RECOVERING);
        return List.of(Output.CREATE_INSTANCE);
    }

    public List<Output> onInstanceCreated(boolean hasStorage, Conditions conditions) {
        if (!conditions.hasLease()) {
            return List.of(Output.FAIL_START_WITHOUT_LEASE);
        }
        return hasStorage ? List.of(Output.RECOVER) : finishStart(conditions);
    }

    /**
     * Continues after a recovery.
     *
     * @param hasDueWork whether the stored data contains work that can be done now
     * @param isErased whether the entity was erased and has stored nothing but its tombstone since
     */
    public List<Output> onRecovered(boolean hasDueWork, boolean isErased, Conditions conditions) {
        if (!isProbing() || (hasDueWork && !isErased) || hasCommands(conditions)) {
            return finishStart(conditions);
        }
        if (isErasureUnconfirmed) {
            return isErased ? unregister() : finishStart(conditions);
        }
        if (!hasDueWork && !conditions.hasQueuedWork()) {
            return List.of(Output.ANSWER_PROBES);
        }
        return isErased ? becomeDormant(conditions) : finishStart(conditions);
    }

    public List<Output> onProbeAnswered() {
        return deactivate();
    }

    private List<Output> finishStart(Conditions conditions) {
        return isProbing() ? revive(conditions) : activate(conditions);
    }

    /** Activates the instance that has so far only probed the entity or served reads. */
    public List<Output> revive(Conditions conditions) {
        purpose = Purpose.SERVE;
        return conditions.isRemembered() ? register() : activate(conditions);
    }

    private List<Output> activate(Conditions conditions) {
        if (!conditions.hasLease()) {
            moveTo(Phase.RECOVERING);
            return List.of(Output.FAIL_START_WITHOUT_LEASE);
        }
        Output start = instance == Instance.PREPARED ? Output.END_DORMANCY : Output.RUN_ON_ACTIVATE;
        instance = Instance.ACTIVATED;
        moveTo(Phase.ACTIVE);
        return List.of(start);
    }

    private List<Output> becomeDormant(Conditions conditions) {
        moveTo(Phase.DORMANT);
        return concat(List.of(Output.BECOME_DORMANT), conditions.isRemembered() ? checkDormancyLater() : NONE);
    }

    /** Is called before a dormant entity answers a read or a poll. Requires a node lease. */
    public List<Output> beforeDormantQuery() {
        if (instance == Instance.PREPARED) {
            return NONE;
        }
        instance = Instance.PREPARED;
        return List.of(Output.PREPARE_FOR_QUERIES);
    }

    private List<Output> passivateDormant() {
        List<Output> callback = instance == Instance.PREPARED ? List.of(Output.RUN_ON_PASSIVATE) : NONE;
        return concat(callback, deactivate());
    }

    private List<Output> checkDormancyLater() {
        if (isDormancyCheckScheduled) {
            return NONE;
        }
        isDormancyCheckScheduled = true;
        return List.of(Output.SCHEDULE_DORMANCY_CHECK);
    }

    public List<Output> onDormancyChecked(boolean isInUse, Conditions conditions) {
        return isInUse || mustAwaitLeaseToPassivate(conditions) ? checkDormancyLater() : passivateDormant();
    }

    /** Ends a failed start. An entity retries by itself if it is remembered or keeps tells, and otherwise on its next request. */
    public List<Output> onStartFailed(RequestObstacle cause, Conditions conditions) {
        boolean hasLease = conditions.hasLease();
        obstacle = hasLease ? cause : RequestObstacle.NO_LEASE;
        purpose = hasCommands(conditions) ? Purpose.SERVE : purpose;
        // A missing lease is not the entity's failure, so it causes no backoff. It may also be why the list of
        // remembered entities has failed. With a lease, only the backoff paces the retries of a remembered entity.
        boolean isFailure = shouldBeRemembered(conditions) ? hasLease : cause != RequestObstacle.NO_LEASE;
        // Refused requests must not bring an erased entity back. If the entity is listed, the list activates it.
        purpose = phase == Phase.REGISTERING && isRegisteringForRequests ? Purpose.PROBE : purpose;
        isRegisteringForRequests = false;
        List<Output> stop = isFailure ? deactivateAfterFailure(conditions) : deactivateWithoutLease(conditions);
        return concat(stop, List.of(Output.REFUSE_QUEUED_AS_START_FAILED));
    }

    /** Arranges the next start for the tells that have stayed in the queue. Only the timer paces it, even in a stopping shard. */
    public List<Output> onQueueRefused(Conditions conditions) {
        return phase == Phase.INACTIVE && obstacle.letsWait(true) && conditions.hasQueuedRequests()
                ? backOff(false)
                : NONE;
    }

    private List<Output> deactivateWithoutLease(Conditions conditions) {
        List<Output> stop = concat(List.of(Output.RETRY_WAKEUP_LATER), deactivate());
        return shouldBeRemembered(conditions) && !conditions.isShardStopping() ? concat(stop, awaitLease()) : stop;
    }

    private List<Output> awaitLease() {
        moveTo(Phase.AWAITING_LEASE);
        return checkLeaseLater();
    }

    private List<Output> checkLeaseLater() {
        if (isLeaseCheckScheduled) {
            return NONE;
        }
        isLeaseCheckScheduled = true;
        return List.of(Output.SCHEDULE_LEASE_CHECK);
    }

    private List<Output> checkLease(Conditions conditions) {
        isLeaseCheckScheduled = false;
        if (phase != Phase.AWAITING_LEASE) {
            return NONE;
        }
        if (conditions.isShardStopping()) {
            moveTo(Phase.INACTIVE);
            return NONE;
        }
        return conditions.hasLease() ? start(conditions) : awaitLease();
    }

    // Working

    public List<Output> onInputHandled() {
        return phase == Phase.ACTIVE || phase == Phase.DORMANT ? FINISH_INPUT : NONE;
    }

    /** Is called while an output is being performed, when the instance has started a write. */
    public void onWriteStarted() {
        moveTo(Phase.WRITING);
    }

    /**
     * Is called while an output is being performed, when the instance has started to erase the entity.
     *
     * @param isMarking whether it has asked the list of remembered entities to mark the entity, and not erased any data yet
     */
    public void onErasureStarted(boolean isMarking) {
        isErasureUnconfirmed = isMarking;
        moveTo(isMarking ? Phase.MARKING : Phase.ERASING);
    }

    /** Ends a wait for the archive of replies or for the node lease, which counts as a write. */
    public void onWaitEnded() {
        leaveWriting();
    }

    private void leaveWriting() {
        moveTo(isProbing() ? Phase.DORMANT : Phase.ACTIVE);
    }

    private List<Output> eraseData() {
        moveTo(Phase.ERASING);
        return List.of(Output.ERASE_DATA);
    }

    /** Ends a write that was still waiting for its wake-up to be stored when the node lost its lease. */
    public List<Output> onLeaseLostBeforeWrite() {
        if (phase != Phase.WRITING) {
            return NONE;
        }
        leaveWriting();
        return List.of(Output.REFUSE_UNSTARTED_WRITE);
    }

    private List<Output> endWrite(boolean isCommitted, Conditions conditions) {
        leaveWriting();
        if (!isCommitted) {
            return List.of(Output.FAIL_REJECTED_WRITE);
        }
        if (isProbing() && conditions.isRemembered()) { // A check during the write was skipped.
            return concat(COMPLETE_WRITE, checkDormancyLater());
        }
        return instance == Instance.PASSIVATED
                ? concat(COMPLETE_WRITE, List.of(Output.CHECK_PASSIVATION))
                : COMPLETE_WRITE;
    }

    /** A remembered entity leaves the shard's list before the erasure is acknowledged, so that it is not restarted. */
    private List<Output> continueErasure(Conditions conditions) {
        return conditions.isRemembered() ? unregister() : List.of(Output.COMPLETE_ERASURE);
    }

    private List<Output> unregister() {
        isErasureUnconfirmed = true;
        moveTo(Phase.UNREGISTERING);
        return List.of(Output.ERASE_FROM_REMEMBERED);
    }

    /** A resumed erasure has no caller. */
    private List<Output> finishErasure(Conditions conditions) {
        isErasureUnconfirmed = false;
        return isProbing()
                ? concat(List.of(Output.END_RESUMED_ERASURE), onErasureCompleted(conditions))
                : List.of(Output.COMPLETE_ERASURE);
    }

    public List<Output> onErasureCompleted(Conditions conditions) {
        return replaceInstance(List.of(Output.FORGET_DELIVERY_PROGRESS), conditions);
    }

    /** Deactivates the entity, and starts a new instance if requests have arrived during its last write. */
    private List<Output> replaceInstance(List<Output> afterClosing, Conditions conditions) {
        Control passivation = pendingPassivation;
        List<Output> stop = concat(deactivate(), afterClosing);
        if (!conditions.hasQueuedRequests()) {
            return concat(stop, List.of(Output.CLEAR_QUEUE));
        }
        purpose = conditions.hasQueuedCommands() ? Purpose.SERVE : Purpose.PROBE;
        isRegisteringForRequests = true;
        pendingPassivation = passivation;
        return concat(stop, start(conditions));
    }

    // Failing

    /**
     * Restarts the entity from its stored state after user code has failed or a write was rejected.
     *
     * @param skipsBackoff whether the input has its own backoff, as outbox messages and reminders do, or is the result
     *     of an instance that has already failed. Its failure does not keep the entity from serving everything else
     */
    public List<Output> onHandlerFailed(boolean skipsBackoff) {
        return skipsBackoff
                ? concat(List.of(Output.RETRY_WAKEUP_LATER), restart())
                : List.of(Output.RECORD_FAILURE, Output.RETRY_WAKEUP_LATER, Output.CHECK_BACKOFF);
    }

    public List<Output> restartOrBackOff(Conditions conditions) {
        if (conditions.canRestart()) {
            return restart();
        }
        List<Output> stop = deactivate();
        return concat(concat(stop, restartLater(conditions)), List.of(Output.REFUSE_QUEUED_DURING_BACKOFF));
    }

    private List<Output> restart() {
        return concat(List.of(Output.CLOSE_INSTANCE), createInstance());
    }

    private List<Output> restartLater(Conditions conditions) {
        return conditions.isShardStopping() ? NONE : backOff(!isProbing());
    }

    /** The stored state is unknown, and this node may no longer be the owner. */
    private List<Output> stopAfterStoreFailure(Conditions conditions) {
        obstacle = conditions.hasLease() ? RequestObstacle.STORE_FAILED : RequestObstacle.NO_LEASE;
        List<Output> failure =
                isWriting() ? List.of(Output.LOG_STORE_FAILURE, Output.FAIL_WRITE) : List.of(Output.LOG_STORE_FAILURE);
        return concat(concat(failure, deactivateAfterFailure(conditions)), List.of(Output.REFUSE_QUEUED_AS_STOPPED));
    }

    private List<Output> deactivateAfterFailure(Conditions conditions) {
        List<Output> stop = concat(List.of(Output.RECORD_FAILURE, Output.RETRY_WAKEUP_LATER), deactivate());
        return shouldBeRemembered(conditions) ? concat(stop, restartLater(conditions)) : stop;
    }

    /** Stops the entity at once, failing any write in progress and all queued requests. */
    public List<Output> abort() {
        obstacle = RequestObstacle.SHARD_STOPPED;
        List<Output> write = isWriting() ? List.of(Output.ABANDON_WRITE) : NONE;
        return concat(concat(write, deactivate()), List.of(Output.REFUSE_QUEUED_AS_STOPPED));
    }

    // Stopping

    /** An eviction can be canceled, so it must not replace the passivation that a hand-off is waiting for. */
    private void requestPassivation(Control command) {
        pendingPassivation = pendingPassivation == Control.PASSIVATE ? Control.PASSIVATE : command;
    }

    /** Continues a pending passivation. Is called whenever the stash and the backlog have nothing to handle now. */
    public List<Output> onQueueDrained(Conditions conditions) {
        Control command = pendingPassivation;
        if (command == null || (phase != Phase.ACTIVE && phase != Phase.DORMANT)) {
            return NONE;
        }
        if (mustAwaitLeaseToPassivate(conditions)) {
            return checkLeaseLater();
        }
        pendingPassivation = null;
        if (phase == Phase.DORMANT && command == Control.PASSIVATE) {
            return passivateDormant();
        }
        return List.of(command == Control.EVICT ? Output.CONFIRM_EVICTION : Output.DRAIN);
    }

    private static boolean mustAwaitLeaseToPassivate(Conditions conditions) {
        return !conditions.hasLease() && conditions.hasOnPassivate();
    }

    public List<Output> onEvictionConfirmed(Conditions conditions) {
        return phase == Phase.DORMANT ? passivateDormant() : beginPassivation(Control.EVICT, conditions);
    }

    public List<Output> onDrainChecked(boolean hasBackgroundWork, Conditions conditions) {
        return hasBackgroundWork && !conditions.isPastStopDeadline()
                ? List.of(Output.RETRY_PASSIVATION_LATER)
                : beginPassivation(Control.PASSIVATE, conditions);
    }

    /** Lets the entity handle the failures of the work that has outlasted the stop deadline, before it passivates. */
    public List<Output> onWorkAbandoned() {
        return List.of(Output.RETRY_PASSIVATION_LATER);
    }

    /** The passivation stays pending, so that it starts over after the backlog or the write has finished. */
    private List<Output> beginPassivation(Control command, Conditions conditions) {
        pendingPassivation = command;
        return List.of(conditions.hasBacklog() ? Output.START_GRACE_PERIOD : Output.STORE_DELIVERY_PROGRESS);
    }

    public List<Output> onProgressChecked() {
        return isWriting() ? NONE : List.of(Output.RUN_ON_PASSIVATE, Output.CHECK_PASSIVATION);
    }

    /** Deactivates an entity whose {@code onPassivate} has run, unless it is still storing the replies from there. */
    public List<Output> finishPassivation(Conditions conditions) {
        if (isWriting()) {
            instance = Instance.PASSIVATED;
            return NONE;
        }
        // During a hand-off, the entity stays on the list so that the next owner starts it.
        List<Output> unregister = conditions.isRemembered() && !conditions.isShardStopping()
                ? List.of(Output.REMOVE_FROM_REMEMBERED)
                : NONE;
        if (instance != Instance.PASSIVATED) {
            return concat(unregister, deactivate());
        }
        // A wake-up may have been stashed during the write.
        return concat(concat(List.of(Output.RETRY_WAKEUP_LATER), unregister), replaceInstance(NONE, conditions));
    }

    private List<Output> deactivate() {
        pendingPassivation = null;
        purpose = isProbing() ? Purpose.PROBE : Purpose.SERVE;
        instance = Instance.NONE;
        moveTo(Phase.INACTIVE);
        return List.of(Output.CLOSE_INSTANCE, Output.RELEASE_CAPACITY);
    }

    private boolean isProbing() {
        return purpose != Purpose.SERVE;
    }

    /** Every transition ends here, after it has set the data of the next phase. */
    private void moveTo(Phase next) {
        phase = next;
        afterBackoff = next == Phase.BACKING_OFF ? afterBackoff : null;
        assert isConsistent() : List.of(phase, purpose, instance, isErasureUnconfirmed);
    }

    private boolean isConsistent() {
        boolean isLoaded = instance == Instance.CREATED || instance == Instance.PREPARED;
        boolean isServing = !isProbing() && (instance == Instance.ACTIVATED || instance == Instance.PASSIVATED);
        boolean isDormant = isLoaded && purpose == Purpose.PROBE && !isErasureUnconfirmed;
        return switch (phase) {
            case INACTIVE, AWAITING_LEASE -> instance == Instance.NONE;
            case BACKING_OFF -> instance == Instance.NONE && afterBackoff != null;
            case REGISTERING -> !isProbing() && (instance == Instance.NONE || isLoaded);
            case RECOVERING -> isLoaded;
            case DORMANT -> isDormant;
            case ACTIVE -> isServing && !isErasureUnconfirmed;
            case WRITING -> isDormant || (isServing && !isErasureUnconfirmed);
            case MARKING -> isServing && isErasureUnconfirmed;
            case ERASING -> isServing;
            case UNREGISTERING -> (isProbing() ? isLoaded : isServing) && isErasureUnconfirmed;
        };
    }

    private static List<Output> concat(List<Output> first, List<Output> second) {
        List<Output> outputs = new ArrayList<>(first.size() + second.size());
        outputs.addAll(first);
        outputs.addAll(second);
        return outputs;
    }
}
