package dev.muster.sharding.core.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.core.behavior.AcceptedWrite;
import dev.muster.sharding.core.behavior.BehaviorOutput;
import dev.muster.sharding.core.behavior.DeferredReplies;
import dev.muster.sharding.core.behavior.DeliveryTracker;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.core.behavior.WriteBlockedException;
import dev.muster.sharding.core.delivery.DeliveryEntry.Reminder;
import dev.muster.sharding.core.delivery.WakeupSchedule;
import dev.muster.sharding.core.entity.RunningTimers.TimerFired;
import dev.muster.sharding.core.keyed.KeyedRequestId;
import dev.muster.sharding.core.keyed.RecentOutcomes;
import dev.muster.sharding.core.storage.EntityStorage;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.codec.ReleaseMismatchException;
import dev.muster.sharding.foundation.codec.WireNames;
import dev.muster.sharding.foundation.observation.EntityStep.Result;
import dev.muster.sharding.foundation.observation.ObservedActivity;
import dev.muster.sharding.foundation.request.EncodedReply;
import dev.muster.sharding.foundation.request.IdempotencyKey;
import dev.muster.sharding.foundation.request.OutboxMessageKey;
import dev.muster.sharding.foundation.request.ReplyStatus;
import dev.muster.sharding.foundation.request.ReplyTo;
import dev.muster.sharding.foundation.request.RequestDelivery;
import dev.muster.sharding.foundation.request.WatchKey;
import dev.muster.sharding.foundation.watch.UpdateLog;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One instance of an entity, from its recovery until it fails or is passivated. It holds the input being handled,
 * performs the behavior's outputs for that input, and replies to the caller. A failure of user code is thrown as
 * {@link EntityFailure}, and the activation then restarts the entity. The input that caused the failure has been
 * discarded by then, so it cannot fail the entity twice.
 *
 * <p>Calls go in one direction. {@link InputDispatcher} decides which handler an input runs, and calls this class. This
 * class calls the collaborators that own the state of each feature: {@link RunningTimers}, {@link MessageRelay},
 * {@link DeferredReplies} and {@link ActiveObservation}. They are created on first use, because most entities need none
 * of them. They never run a handler themselves, but put an input into the activation's mailbox.
 *
 * <p>An entity does nothing while its node has no lease, because it may already be active on another node: requests are
 * rejected, and timers and pipes wait. If the lease expires while a handler runs, the handler's outputs are discarded
 * and the entity restarts from its stored state. Only a write that the journal has committed is still acknowledged,
 * because the journal fence proves that no other owner wrote before it.
 *
 * <p>Not thread safe: the entity's activation owns it.
 */
final class EntityInstance implements BehaviorOutput.Handler, WriteEncoder.Writer {
    private static final Logger LOG = OneLineLogger.of(EntityInstance.class);

    private final LocalEntities entities;
    private final EntityBehavior behavior;
    private final EntityMailbox mailbox;
    private final EntityStorage storage;
    /**
     * The input being handled: a {@link RequestDelivery}, whose sender may be waiting for a reply, or an internal input
     * such as {@link TimerFired}.
     */
    private @Nullable Object currentInput;
    /** The encoded write that the current outputs end with. Null once it has been started. */
    private EntityStorage.@Nullable EncodedWrite encodedWrite;

    private ActiveObservation observation = ActiveObservation.NONE;

    private @Nullable Throwable failure;
    /** Null until first used, like the next two fields. */
    private @Nullable RunningTimers timers;
    /** Holds the delivery state and sends the outbox. */
    private @Nullable MessageRelay relay;

    private @Nullable DeferredReplies deferredReplies;

    private @Nullable DeadlineRejections deadlineRejections;

    /** Null until the reply to a keyed request or a stored message is deferred. */
    private @Nullable ParkedRequests parked;

    /** Null unless a node has polled the entity in the last few seconds. */
    private @Nullable Watchers watchers;

    /** Null unless the instance has run {@code onActivate} while dormant, and has not been revived. */
    private @Nullable HeldOutputs held;

    /** Null unless queued requests are being grouped, or their write is in progress. */
    private @Nullable WriteGroup group;

    /** Whether the latest input was an outbox message, a reply to one, or a reminder. These have their own backoff. */
    private boolean isHandlingStoredWork;

    /** Whether the outputs that are being performed end with a deferred reply. */
    private boolean isDeferringReply;

    /** Whether {@code onActivate} has started a timer, whose handler may restart the pipes of an earlier instance. */
    private boolean mayRestartPipesByTimer;

    /** The same for a message, which may be a tell to the entity itself. */
    private boolean mayRestartPipesByTell;

    private boolean hasStartedParkedPipe;
    private boolean isErasing;

    EntityInstance(EntityMailbox mailbox, EntityStorage storage) {
        this.entities = mailbox.entities();
        this.mailbox = mailbox;
        this.storage = storage;

        this.behavior = entities.typeContext().createBehavior(mailbox.entityId());
        UpdateLog topicLog = behavior.topicLog();
        if (topicLog != null) {
            topicLog.chargeTo(entities.budget());
        }
        behavior.handlers()
                .attachTaggedReplyHandler(
                        entities.typeContext().protocol(),
                        () -> relay == null ? null : relay.tracker().reminders());
        PipeValidity pipes = mailbox.pipesIfPresent();
        if (pipes != null) {
            pipes.onInstanceCreated();
        }
    }

    @Override
    public EntityBehavior behavior() {
        return behavior;
    }

    @Override
    public @Nullable DeliveryTracker trackerIfPresent() {
        return relay == null ? null : relay.tracker();
    }

    @Override
    public void clearDeliveryState() {
        relay = null;
    }

    @Override
    public DeliveryTracker getOrCreateTracker() {
        return getOrCreateRelay().tracker();
    }

    @Nullable
    MessageRelay relayIfPresent() {
        return relay;
    }

    MessageRelay getOrCreateRelay() {
        if (relay == null) {
            relay = new MessageRelay(mailbox, entities.typeContext());
        }
        return relay;
    }

    @Nullable
    RunningTimers timersIfPresent() {
        return timers;
    }

    EntityMailbox mailbox() {
        return mailbox;
    }

    @Override
    public @Nullable ParkedRequests parkedIfPresent() {
        return parked;
    }

    /** Returns whether a caller's request is a copy of a parked one, so that it will not reach a handler. */
    boolean isParked(RequestDelivery delivery) {
        return parked != null
                && delivery.key() instanceof IdempotencyKey
                && parked.find(Objects.requireNonNull(KeyedRequestId.of(delivery))) != null;
    }

    ParkedRequests getOrCreateParked() {
        if (parked == null) {
            parked = new ParkedRequests(mailbox, behavior, entities.typeContext());
        }
        return parked;
    }

    @Override
    public Object newInitialState() {
        return entities.typeContext().createBehavior(mailbox.entityId()).state();
    }

    @Override
    public void backUpState() {
        storage.backUpState(this);
    }

    /** Starts a write for the deferred replies that no other write has stored, if the entity is idle. */
    void storeDeferredReplies() {
        if (parked != null && mailbox.isActive() && parked.hasRepliesToStore() && hasLease()) {
            performInternalInput(parked, behavior.storeDeliveryState());
        }
    }

    boolean isHandlingStoredWork() {
        return isHandlingStoredWork;
    }

    /** Starts the timer and span for recovery, in the trace of the request that triggered it. */
    void beginRecoveryObservation(String trace) {
        observation = ActiveObservation.of(entities.observer().startRecovery(mailbox.entityId(), trace));
    }

    /** Runs a handler inside a new timer and span, which stay open until the input has been completed. */
    <T> T observeHandler(Class<?> request, String trace, Supplier<T> userCode) {
        observation = ActiveObservation.of(entities.observer().startHandling(mailbox.entityId(), request, trace));
        return observation.runInScope(userCode);
    }

    /** Ends the timer and span of the current request or recovery, if any. */
    void endObservation(Result result, @Nullable Throwable cause) {
        if (observation != ActiveObservation.NONE) {
            observation.end(result, cause);
            observation = ActiveObservation.NONE;
        }
    }

    /** Returns whether the input being handled is an ask or a tell. */
    private boolean isHandlingAskOrTell() {
        return currentInput instanceof RequestDelivery delivery && delivery.isFromCaller();
    }

    /** Returns whether this node holds a valid lease, without which the entity must not act. */
    boolean hasLease() {
        return entities.hasLease();
    }

    /** Performs the outputs of an input that has no caller, such as a timer, a pipe result or a reminder. */
    void performInternalInput(Object input, List<BehaviorOutput> outputs) {
        currentInput = input;
        performIfLeaseValid(outputs);
    }

    /** Runs the handler of an admitted request and performs its outputs. */
    void handleRequest(RequestDelivery delivery, Object request) {
        currentInput = delivery;
        ObservedActivity activity =
                entities.observer().startHandling(mailbox.entityId(), request.getClass(), delivery.trace());
        if (activity == null) {
            performIfLeaseValid(receive(request));
            return;
        }
        if (delivery.request() instanceof EncodedValue encoded) {
            activity.setSizeBytes(encoded.cbor().size());
        }
        observation = ActiveObservation.of(activity);
        performIfLeaseValid(observation.runInScope(() -> receive(request)));
    }

    private List<BehaviorOutput> receive(Object request) {
        if (relay == null || !relay.tracker().hasCurrentInput()) {
            return hasUncommittedInputs() ? behavior.receiveWithoutCommit(request) : behavior.receive(request);
        }
        return relay.tracker().isHandlingMessage()
                ? behavior.receiveMessage(request)
                : behavior.receiveIdempotent(request);
    }

    /** Answers or parks an admitted poll. */
    void handlePoll(RequestDelivery delivery, WatchKey key, Object request) {
        if (watchers == null) {
            watchers = new Watchers(mailbox, behavior, storage, this::evaluateQuery);
        }
        watchers.onPoll(delivery, key, request);
    }

    void onWatchersCommand(Watchers.Command command) {
        if (command.target() == watchers && !command.target().perform(command)) {
            watchers = null;
        }
    }

    /** Runs the handler of a watched query. A failure does not restart the entity, because a query changes nothing. */
    private BehaviorOutput evaluateQuery(Object request) {
        if (entities.typeContext().protocol().hasVoidReply(request.getClass())) {
            return behavior.rejectQuery(request, "has no reply to it");
        }
        BehaviorOutput output = behavior.evaluateQuery(request);
        if (!(output instanceof BehaviorOutput.Reply)) {
            discardEffects();
        }
        if (output instanceof BehaviorOutput.Fail fail) {
            entities.counters().failures.increment();
            LOG.warn(
                    "{} failed to answer the watched query [{}]",
                    mailbox.label(),
                    WireNames.displayName(request.getClass()),
                    fail.cause());
        }
        return output;
    }

    /** Returns whether a node is watching the entity. Thread safe; the result may be stale. */
    boolean isWatched() {
        return watchers != null;
    }

    void onWriteCommitted() {
        if (watchers != null) {
            watchers.onWriteCommitted();
        }
        if (relay != null) {
            relay.tracker().onWriteCommitted();
            relay.removeResolvedFailures();
        }
        if (currentInput instanceof RepairCommand command) {
            command.onWriteCommitted();
        }
        if (parked != null) {
            parked.onWriteCommitted();
        }
        observation.onWriteCommitted();
        performOutputs(observation.runInScope(behavior::onWriteCommitted));
        if (relay != null && entities.hasLease()) {
            relay.sendPending();
            ProcessWakeups.withdrawIfFinished(behavior, relay.reminders());
        }
    }

    /** Lets the next requests commit together, until {@link #commitGroup}. */
    void openGroup() {
        group = new WriteGroup(entities.typeContext(), mailbox.platform().nanoTime());
    }

    boolean canGroupTake(@Nullable Object input) {
        return group != null && group.accepts(input, mailbox.platform().nanoTime());
    }

    /** Returns whether requests are waiting for the commit of their group. */
    boolean hasUncommittedInputs() {
        return group != null && !group.isEmpty();
    }

    /** Makes the current request a member or the tail of the group. Returns false if it has nothing to wait for. */
    private boolean tryJoin(WriteGroup open, RequestDelivery delivery, List<BehaviorOutput> outputs) {
        BehaviorOutput effect = outputs.get(outputs.size() - 1);
        boolean isEmptyWrite = delivery.key() == null && behavior.isEmptyWrite(outputs);
        boolean isWrite = effect instanceof BehaviorOutput.Persist
                || effect instanceof BehaviorOutput.Save
                || (effect instanceof BehaviorOutput.StoreDeliveryState && !isEmptyWrite);
        boolean isOrdinary =
                (isWrite || effect instanceof BehaviorOutput.Reply || effect instanceof BehaviorOutput.Reject)
                        && (parked == null || !parked.hasUnsentReplies());
        if (open.isEmpty() && !(isWrite && isOrdinary)) {
            return false;
        }
        if (isOrdinary) {
            addMember(open, delivery, outputs);
        } else {
            Runnable perform = () -> performOutputs(isEmptyWrite ? behavior.commitIfEmpty(outputs) : outputs);
            endGroupWith(open, delivery, perform, effect instanceof BehaviorOutput.Fail);
        }
        return true;
    }

    private void addMember(WriteGroup open, RequestDelivery delivery, List<BehaviorOutput> outputs) {
        EntityStorage.EncodedWrite write;
        try {
            write = encodeWrite(outputs);
        } catch (Throwable thrown) { // Encoding runs user code.
            endGroupWith(
                    open,
                    delivery,
                    () -> {
                        onEncodingFailed(thrown);
                        finishOutputs();
                    },
                    true);
            return;
        }
        DeliveryTracker tracker = trackerIfPresent();
        if (write != null && !open.hasRoomFor(write, tracker)) {
            endGroupWith(
                    open,
                    delivery,
                    () -> {
                        encodedWrite = write;
                        dispatchOutputs(outputs);
                        finishOutputs();
                    },
                    true);
            return;
        }
        if (write != null) {
            observation.recordWriteSize(write.bytes());
            open.addWrite(write, tracker, mailbox.platform().currentTimeMillis());
            storage.dropBackup();
            if (tracker != null) {
                tracker.onWriteCommitted();
            }
        }
        AcceptedWrite result = write == null
                ? new AcceptedWrite(outputs, List.of(), behavior.state())
                : observation.runInScope(behavior::acceptWrite);
        open.add(new WriteGroup.Member(delivery, observation, result, write != null), requestTypeOf(delivery));
        if ((deferredReplies != null && deferredReplies.takeHasReplied())
                || (parked != null && parked.hasUnsentReplies())) {
            open.close(); // The value that it has given to other callers may be a part of a mutable state.
        }
        observation = ActiveObservation.NONE;
        finishCurrentInput();
    }

    /** The behavior and the tracker keep what they have pending for the request. */
    private void endGroupWith(
            WriteGroup open, RequestDelivery delivery, Runnable perform, boolean mayHaveChangedState) {
        open.endWith(new WriteGroup.Tail(delivery, observation, perform, mayHaveChangedState));
        observation = ActiveObservation.NONE;
        currentInput = null;
    }

    /** Starts the write of the open group, if it has one. */
    void commitGroup() {
        WriteGroup ready = Objects.requireNonNull(group);
        if (ready.members().isEmpty()) {
            performTailOf(ready);
            return;
        }
        isHandlingStoredWork =
                ready.members().stream().noneMatch(member -> member.delivery().isFromCaller());
        if (!hasLease()) { // Closing the instance returns the members to the stash.
            throw new EntityFailure(
                    mailbox.label(), new IllegalStateException("its node lost its lease before a write"));
        }
        try {
            EntityStorage.EncodedWrite write = ready.start(storage);
            startWrite(write, Math.max(write.bytes(), ready.heldBytes()), ready.wakeupMillis());
        } catch (Throwable thrown) {
            onWriteFailed("the write could not be started", thrown);
            throw new EntityFailure(mailbox.label(), thrown);
        }
    }

    /**
     * Releases what the members of a committed group have held, and then continues with its tail.
     *
     * @param onSucceeded runs after each member that has succeeded
     */
    void onGroupCommitted(Runnable onSucceeded) {
        WriteGroup committed = Objects.requireNonNull(group);
        if (watchers != null) {
            watchers.onWriteCommitted();
        }
        for (WriteGroup.Member member : committed.takeMembers()) {
            currentInput = member.delivery();
            observation = member.observation();
            isHandlingStoredWork = failure == null ? !member.delivery().isFromCaller() : isHandlingStoredWork;
            observation.onWriteCommitted();
            dispatchOutputs(observation.runInScope(() -> behavior.completeWrite(member.result())));
            if (failure == null) {
                onSucceeded.run();
            }
        }
        finishOutputs();
        if (relay != null) {
            relay.removeResolvedFailures();
            if (hasLease()) {
                relay.sendPending();
            }
        }
        WriteGroup.Tail tail = committed.tail();
        if (tail == null || !tail.mayHaveChangedState()) {
            storage.afterCommit(this);
        }
        performTailOf(committed);
    }

    private void performTailOf(WriteGroup ended) {
        group = null;
        WriteGroup.Tail tail = ended.tail();
        if (tail != null) {
            currentInput = tail.delivery();
            observation = tail.observation();
            requireLease();
            isHandlingStoredWork = !tail.delivery().isFromCaller();
            tail.perform().run();
        }
    }

    /** Replies to the request that has erased the entity. */
    void onErased() {
        if (currentInput instanceof RepairCommand command) {
            mailbox.shard().deliveryProgress().remove(mailbox.entityId());
            command.onWriteCommitted();
        }
        try {
            performOutputs(behavior.onWriteCommitted());
        } finally {
            if (parked != null) {
                parked.onErased();
            }
        }
    }

    /** Passes an outcome to the copies of the current request, if it has a key. */
    private void shareOutcome(Function<Class<?>, EncodedReply> outcome) {
        if (currentInput instanceof RequestDelivery delivery && KeyedRequestId.of(delivery) != null) {
            Class<?> requestType = requestTypeOf(delivery);
            mailbox.shareOutcome(delivery, requestType, outcome.apply(requestType));
        }
    }

    /** Restores what the previous instance has left in memory, and returns whether the stored data has due work. */
    boolean finishRecovery() {
        mailbox.shard().unreadableEntities().onRecovered(mailbox.entityId());
        mailbox.shard().unstoredReplies().onRecovered(mailbox.entityId(), storage.isErased());
        if (relay == null) {
            mailbox.shard().deliveryProgress().remove(mailbox.entityId());
            return false;
        }
        relay.onRecovered();
        return relay.hasWorkNow() || ProcessWakeups.hasInterruptedCall(behavior);
    }

    /** Runs {@code onActivate} and resumes the stored work. Returns what it has thrown, and otherwise null. */
    @Nullable
    Throwable runOnActivate() {
        runLifecycleCallback(() -> {
            List<BehaviorOutput> started = behavior.activate();
            onActivated(started);
            return started;
        });
        if (failure != null) {
            return failure;
        }
        FailedMessages failedMessages = mailbox.failedMessagesIfPresent();
        if (failedMessages != null) {
            failedMessages.onRestarted(mailbox.platform().nanoTime());
        }
        if (relay != null && relay.hasWorkNow()) {
            mailbox.requestWakeup();
        }
        return null;
    }

    /** Makes a dormant instance hold its timers, and any outputs that have to revive it, until {@link #releaseOutputs}. */
    void holdOutputs() {
        held = new HeldOutputs();
    }

    /** Returns whether the current input cannot be completed until the entity has been revived. */
    boolean isAwaitingRevival() {
        return held != null && !held.reviving.isEmpty();
    }

    void releaseOutputs() {
        HeldOutputs released = Objects.requireNonNull(held);
        held = null;
        released.timers.values().forEach(timer -> timer.dispatchTo(this));
        if (!released.reviving.isEmpty()) {
            performIfLeaseValid(released.reviving);
        }
    }

    /**
     * Returns whether a handler writes, or is that of a query and does more than reply or reject. A deferred reply may
     * depend on a held timer, except in a process, which has none before it is started.
     */
    private boolean revives(List<BehaviorOutput> outputs) {
        boolean mayNeedTimer = outputs.get(0) instanceof BehaviorOutput.DeferReply
                && entities.typeContext().protocol().process() == null;
        return behavior.hasPendingWrite()
                || (currentInput instanceof RequestDelivery && (outputs.size() > 1 || mayNeedTimer));
    }

    /** Asks the entity to finish its background work before it is passivated, and returns whether it has. */
    boolean drain() {
        return behavior.drain() && !shouldAwaitParkedPipe();
    }

    /** The next owner would repeat the call. The wait is short, because it holds up the whole shard. */
    private boolean shouldAwaitParkedPipe() {
        return mailbox.shard().isStopping()
                && hasStartedParkedPipe
                && behavior.hasPendingPipes()
                && parked != null
                && parked.isAwaited()
                && mailbox.shard().stoppingForNanos() < Backlog.HAND_OFF_GRACE_NANOS;
    }

    /** Runs {@code onPassivate}, and starts a write if it has given deferred replies. */
    void runOnPassivate() {
        if (relay != null && hasLease()) {
            relay.reminders().beforePassivation();
        }
        runLifecycleCallback(behavior::passivate);
        if (failure != null) {
            LOG.warn("{} failed in onPassivate", mailbox.label(), failure);
        }
        storeDeferredReplies();
    }

    private void runLifecycleCallback(Supplier<List<BehaviorOutput>> userCode) {
        currentInput = null;
        observation.runInScope(userCode).forEach(output -> output.dispatchTo(this));
        endObservation(Result.SUCCESS, null);
    }

    /** Fails the current request, or those of the group, because their write failed. */
    void onWriteFailed(String description, Throwable cause) {
        WriteGroup failed = group;
        if (failed == null) {
            failCurrentWrite(description, cause);
            return;
        }
        group = null;
        failed.returnTo(mailbox.getOrCreateQueue().stash(), /* mayBeStored= */ true);
        for (WriteGroup.Member member : failed.members()) {
            if (member.isWrite()) {
                currentInput = member.delivery();
                observation = member.observation();
                failCurrentWrite(description, cause);
            }
        }
    }

    private void failCurrentWrite(String description, Throwable cause) {
        entities.counters().failedWrites.increment();
        if (isErasing) {
            mailbox.shard().unstoredReplies().onErasureFailed(mailbox.entityId());
        }
        endObservation(Result.FAILED, cause);
        backOffFailedInput(cause);
        if (currentInput instanceof RepairCommand command) {
            command.onWriteFailed(description);
        }
        finishCurrentInput()
                .fail(
                        ReplyStatus.WRITE_FAILED,
                        mailbox.label() + ": " + description + ": " + RequestRejector.describeFailure(cause));
    }

    /**
     * Fails the current input as not applied, because the lease expired before any of its effects was released. The
     * instance must be discarded afterward.
     */
    void refuseWithoutLease(String outcome) {
        endObservation(Result.REFUSED, null);
        if (currentInput instanceof RepairCommand command) {
            command.refuse("its node has no lease; try again");
        }
        entities.rejector().rejectNoLease(finishCurrentInput(), mailbox.label(), outcome);
    }

    /** Returns whether any timer is running. Thread safe; the result may be stale. */
    boolean hasTimers() {
        RunningTimers current = timers;
        return current != null && !current.isEmpty();
    }

    /**
     * Returns whether a pipe is pending, the relay is awaiting a reply, or a sender is waiting for a parked request.
     * Thread safe; the result may be stale.
     */
    boolean hasWorkInFlight() {
        MessageRelay current = relay;
        ParkedRequests waiting = parked;
        return behavior.hasPendingPipes()
                || (waiting != null && waiting.isAwaited())
                || (current != null && current.isSending());
    }

    /**
     * Cancels the timers, saves the retry state, and returns requests with deferred replies to their callers for a
     * retry.
     */
    void close() {
        PipeValidity pipes = mailbox.pipesIfPresent();
        if (pipes != null) {
            pipes.onInstanceClosed();
        }
        if (group != null && !group.isEmpty()) {
            group.returnTo(mailbox.getOrCreateQueue().stash(), /* mayBeStored= */ false);
        }
        group = null;
        behavior.onStopped();
        endObservation(Result.FAILED, null);
        if (isAwaitingRevival()) {
            if (currentInput instanceof RequestDelivery delivery) {
                entities.rejector().rejectStopped(delivery);
            } else {
                entities.counters().undeliveredRequests.increment();
            }
        }
        if (relay != null) {
            relay.close();
        }
        if (deadlineRejections != null) {
            deadlineRejections.close();
        }
        if (deferredReplies != null) {
            deferredReplies.close();
        }
        if (parked != null) {
            parked.close();
        }
        if (timers != null) {
            timers.cancelAll();
        }
        if (watchers != null) {
            watchers.close();
        }
    }

    @Override
    public void onReply(BehaviorOutput.Reply output) {
        endObservation(Result.SUCCESS, null);
        boolean isErasure = mailbox.isWriting(); // Any other write has ended before its reply.
        if (hasAttemptTimedOut() || isErasure) {
            shareOutcome(requestType -> entities.typeContext().encodeReply(requestType, output.value()));
        }
        Object input = currentInput;
        ReplyTo replyTo = finishCurrentInput();
        if (input instanceof RequestDelivery delivery && !replyTo.isOneWay()) {
            replyTo.reply(requestTypeOf(delivery), output.value());
        }
    }

    @Override
    public void onReject(BehaviorOutput.Reject output) {
        endObservation(Result.REJECTED, null);
        if (hasAttemptTimedOut()) {
            shareOutcome(requestType -> output.toReply());
        }
        output.sendTo(finishCurrentInput());
    }

    /** A stored message is not affected, because its reply stays in the inbox until its sender has received it. */
    private boolean hasAttemptTimedOut() {
        return currentInput instanceof RequestDelivery delivery
                && delivery.key() instanceof IdempotencyKey
                && !RecentOutcomes.isAwaited(delivery);
    }

    @Override
    public void onDeferReply(BehaviorOutput.DeferReply output) {
        endObservation(Result.SUCCESS, null);
        if (currentInput instanceof RequestDelivery delivery) {
            KeyedRequestId id = KeyedRequestId.of(delivery);
            if (id == null) {
                if (deferredReplies == null) {
                    deferredReplies = new DeferredReplies(behavior);
                }
                deferredReplies.add(output.replies(), delivery, requestTypeOf(delivery));
            } else {
                getOrCreateParked().add(output.replies(), delivery, requestTypeOf(delivery));
            }
            Duration delay = output.replies().rejectCallersAtDeadline();
            if (delay != null) {
                if (deadlineRejections == null) {
                    deadlineRejections = new DeadlineRejections(mailbox);
                }
                deadlineRejections.schedule(output.replies(), delay);
            }
        }
        finishCurrentInput();
    }

    @Override
    public void onFail(BehaviorOutput.Fail output) {
        if (failure != null) { // Only the last failure is logged by the restart.
            LOG.warn("{} failed", mailbox.label(), failure);
        }
        failure = output.cause();
        behavior.environment().onEntityFailed(failure, currentReplyTo());
        backOffFailedInput(failure);
        entities.counters().failures.increment();
        endObservation(Result.FAILED, failure);
        ReplyStatus status =
                failure instanceof UnserializableMessage ? ReplyStatus.UNSERIALIZABLE : ReplyStatus.ENTITY_FAILED;
        String text = mailbox.label() + " failed: " + RequestRejector.describeFailure(failure);
        shareOutcome(requestType -> EncodedReply.failure(status, text));
        finishCurrentInput().fail(status, text);
    }

    @Override
    public void onPersist(BehaviorOutput.Persist output) {
        startWrite();
    }

    @Override
    public void onSave(BehaviorOutput.Save output) {
        startWrite();
    }

    @Override
    public void onStoreDeliveryState(BehaviorOutput.StoreDeliveryState output) {
        startWrite();
    }

    @Override
    public void onErase(BehaviorOutput.Erase output) {
        boolean isRemembered = mailbox.shard().isRemembered();
        if (isRemembered) {
            mailbox.shard().tellOwner(new RememberedEntitiesActor.Mark(mailbox));
        } else {
            storage.erase();
        }
        isErasing = true;
        mailbox.lifecycle().onErasureStarted(isRemembered);
        mailbox.getOrCreatePipes().onErasureStarted();
    }

    @Override
    public void onSchedule(BehaviorOutput.Schedule output) {
        if (held != null) {
            held.timers.put(output.key(), output);
            return;
        }
        getOrCreateTimers().start(new TimerFired(output.key(), output.request(), null), output.delay());
        if (isContinuingParkedCall()) {
            getOrCreateParked().calls().onTimerStarted(output.key());
        }
    }

    @Override
    public void onRepeat(BehaviorOutput.Repeat output) {
        if (held != null) {
            held.timers.put(output.key(), output);
            return;
        }
        getOrCreateTimers().start(new TimerFired(output.key(), output.request(), output.period()), output.period());
    }

    @Override
    public void onCancel(BehaviorOutput.Cancel output) {
        if (held != null) {
            held.timers.remove(output.key());
        }
        if (timers != null) {
            timers.cancel(output.key());
        }
        if (parked != null) {
            parked.calls().onTimerCanceled(output.key());
        }
    }

    @Override
    public void onPipe(BehaviorOutput.Pipe output) {
        PipeValidity pipes = mailbox.getOrCreatePipes();
        if ((mayRestartPipesByTimer && currentInput instanceof TimerFired)
                || (mayRestartPipesByTell
                        && isHandlingAskOrTell()
                        && currentReplyTo().isOneWay())) {
            mayRestartPipesByTimer = false;
            mayRestartPipesByTell = false;
            pipes.dropEarlierPipes();
        }
        Duration resendInterval = null;
        if (isDeferringReply && !currentReplyTo().isOneWay()) {
            hasStartedParkedPipe = true;
            pipes.dropEarlierParkedPipes();
            resendInterval =
                    isHandlingAskOrTell() ? RecentOutcomes.CALLER_RETENTION : KeyedRequestId.MAX_RESEND_INTERVAL;
        }
        NodePipeSink sink =
                new NodePipeSink(mailbox, pipes, pipes.currentInstance(), resendInterval, observation.beginPipe());
        boolean isForKeyedRequest =
                currentInput instanceof RequestDelivery delivery && KeyedRequestId.of(delivery) != null;
        if ((isDeferringReply && isForKeyedRequest) || isContinuingParkedCall()) {
            getOrCreateParked().calls().onPipeStarted(sink);
        }
        sink.start(output);
    }

    private boolean isContinuingParkedCall() {
        return parked != null && parked.calls().isContinuedBy(currentInput);
    }

    /**
     * Makes earlier pipes obsolete if {@code onActivate} has started a pipe. A timer or a message may have nothing to
     * do with them, so their results remain valid until its handler starts one.
     */
    private void onActivated(List<BehaviorOutput> started) {
        for (BehaviorOutput output : started) {
            if (output instanceof BehaviorOutput.Pipe) {
                mailbox.getOrCreatePipes().dropEarlierPipes();
            }
            mayRestartPipesByTimer |=
                    output instanceof BehaviorOutput.Schedule || output instanceof BehaviorOutput.Repeat;
            mayRestartPipesByTell |= output instanceof BehaviorOutput.Send;
        }
    }

    @Override
    public void onSend(BehaviorOutput.Send output) {
        output.message().run();
    }

    private RunningTimers getOrCreateTimers() {
        if (timers == null) {
            timers = new RunningTimers(mailbox);
        }
        return timers;
    }

    private void backOffFailedInput(Throwable cause) {
        if (currentInput instanceof RequestDelivery delivery && delivery.key() instanceof OutboxMessageKey key) {
            mailbox.getOrCreateFailedMessages().add(key);
        }
        if (relay != null) {
            relay.backOffFailedInput(currentInput, cause);
        }
    }

    private Class<?> requestTypeOf(RequestDelivery delivery) {
        return delivery.request() instanceof EncodedValue encoded
                ? entities.typeContext().protocol().requestClass(encoded)
                : delivery.request().getClass();
    }

    /**
     * Clears the current input and returns where its reply goes. Clearing it keeps an idle entity from retaining its
     * last request.
     */
    private ReplyTo finishCurrentInput() {
        ReplyTo replyTo = currentReplyTo();
        currentInput = null;
        if (relay != null && (group == null || group.isOpen())) { // Later, the tracker's input is the group's tail.
            relay.tracker().clearCurrentInput();
        }
        return replyTo;
    }

    private void requireLease() {
        if (!entities.hasLease()) {
            isHandlingStoredWork = false;
            refuseWithoutLease("the handler's result was discarded");
            throw new EntityFailure(
                    mailbox.label(), new IllegalStateException("its node lost its lease while a handler was running"));
        }
    }

    private void performIfLeaseValid(List<BehaviorOutput> outputs) {
        requireLease();
        if (held != null && revives(outputs)) {
            held.reviving = outputs;
            return;
        }
        isHandlingStoredWork = currentInput instanceof RequestDelivery delivery
                ? !delivery.isFromCaller()
                : currentInput instanceof Reminder
                        || currentInput instanceof MessageRelay.SendOutcome
                        || currentInput instanceof RepairCommand;
        if (parked != null) {
            BehaviorOutput effect = outputs.get(outputs.size() - 1);
            parked.onHandlerReturned(
                    currentInput, effect instanceof BehaviorOutput.Persist || effect instanceof BehaviorOutput.Save);
        }
        if (!(group != null && currentInput instanceof RequestDelivery delivery && tryJoin(group, delivery, outputs))) {
            performOutputs(outputs);
        }
    }

    /** Performs the outputs. Any write is encoded first, so that no output has been performed if encoding fails. */
    private void performOutputs(List<BehaviorOutput> outputs) {
        try {
            encodedWrite = encodeWrite(outputs);
            if (encodedWrite != null) {
                entities.counters().foregroundWork.increment();
            }
            dispatchOutputs(outputs);
        } catch (Throwable thrown) { // Encoding runs user code.
            onEncodingFailed(thrown);
        }
        finishOutputs();
    }

    private EntityStorage.@Nullable EncodedWrite encodeWrite(List<BehaviorOutput> outputs) {
        return WriteEncoder.encode(
                outputs.get(outputs.size() - 1),
                entities.typeContext(),
                storage,
                this,
                observation,
                isHandlingAskOrTell());
    }

    private void dispatchOutputs(List<BehaviorOutput> outputs) {
        isDeferringReply = outputs.get(outputs.size() - 1) instanceof BehaviorOutput.DeferReply;
        try {
            for (int index = 0; index < outputs.size(); index++) {
                outputs.get(index).dispatchTo(this);
            }
        } catch (Throwable thrown) { // Starting a pipe runs user code.
            onFail(new BehaviorOutput.Fail(thrown));
        }
    }

    private void onEncodingFailed(Throwable thrown) {
        if (thrown instanceof DeliveryTracker.WriteAbortedException aborted) {
            onFail(new BehaviorOutput.Fail(aborted.failure()));
        } else if (thrown instanceof ReleaseMismatchException reason) {
            rollBackForRetry().postponeForRollout(reason, relay);
        } else if (thrown instanceof WriteBlockedException blocked) {
            postponeBlockedInput(blocked);
        } else {
            onFail(new BehaviorOutput.Fail(thrown));
        }
    }

    private void finishOutputs() {
        if (failure != null) {
            throw new EntityFailure(mailbox.label(), failure);
        }
        if (watchers != null) {
            watchers.onChanged();
        }
    }

    /**
     * Postpones an input whose write is blocked. If waiting would deadlock, a reply is stored for later handling
     * instead, and an erasure is rejected.
     */
    private void postponeBlockedInput(WriteBlockedException blocked) {
        DeliveryTracker tracker = getOrCreateTracker();
        if (currentInput instanceof MessageRelay.SendOutcome sendOutcome) {
            discardEffects();
            tracker.beginDeferredReply(getOrCreateRelay().toDeferredReply(sendOutcome));
            performOutputs(behavior.storeDeliveryState());
        } else if (currentInput instanceof RepairCommand command) {
            discardEffects();
            tracker.beginDeferredReply(getOrCreateRelay().toDeferredRejection(command));
            performOutputs(behavior.storeDeliveryState());
        } else if (blocked.isErasure()
                && currentInput instanceof RequestDelivery
                && !isHandlingAskOrTell()
                && tracker.isInErasureCycle()) {
            discardEffects();
            performOutputs(behavior.rejectIdempotent(mailbox.label()
                    + " cannot be erased, because its own stored messages are waiting for this erasure"));
        } else {
            rollBackForRetry().postponeForPendingMessages(blocked, getOrCreateRelay());
        }
    }

    /** Undoes the handling of the current input, so that it can be tried again later. */
    private InputRetry rollBackForRetry() {
        discardEffects();
        endObservation(Result.REFUSED, null);
        Object input = currentInput;
        finishCurrentInput();
        return new InputRetry(input, mailbox, behavior, timers);
    }

    private void discardEffects() {
        behavior.discardPendingWrite();
        if (deferredReplies != null) {
            deferredReplies.returnUnsentReplies();
        }
        if (parked != null) {
            parked.onEffectsDiscarded(currentInput);
        }
        try {
            storage.restoreCommittedState(this);
        } catch (Throwable thrown) { // Constructors and accessors are user code.
            onFail(new BehaviorOutput.Fail(thrown));
            throw new EntityFailure(mailbox.label(), thrown);
        }
    }

    private void startWrite() {
        EntityStorage.EncodedWrite encoded = encodedWrite;
        if (encoded == null) {
            throw new AssertionError(mailbox.label() + " started a write that was not encoded");
        }
        encodedWrite = null;
        observation.recordWriteSize(encoded.bytes());
        startWrite(
                encoded,
                (long) encoded.bytes()
                        + (currentInput instanceof RequestDelivery delivery ? delivery.estimatedBytes() : 0),
                relay == null
                        ? WakeupSchedule.NEVER
                        : relay.tracker()
                                .pendingWriteWakeupMillis(mailbox.platform().currentTimeMillis()));
    }

    private void startWrite(EntityStorage.EncodedWrite encoded, long heldBytes, long wakeupMillis) {
        mailbox.onWriteStarted(heldBytes);
        if (watchers != null) {
            watchers.onWriteStarted(encoded.journalEntries());
        }
        if (relay == null) {
            encoded.startAction().run();
        } else {
            relay.reminders().startWrite(wakeupMillis, encoded.startAction());
        }
        mailbox.lifecycle().onWriteStarted();
    }

    private ReplyTo currentReplyTo() {
        return currentInput instanceof RequestDelivery delivery ? delivery.replyTo() : ReplyTo.IGNORE;
    }
}
