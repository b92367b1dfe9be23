package dev.muster.entities.behavior;

import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.foundation.request.ActivationTell;
import dev.muster.entities.foundation.request.RequestDelivery;
import dev.muster.entities.foundation.subscription.FollowedSource;
import dev.muster.entities.foundation.threads.Drainable;
import dev.muster.entities.foundation.watch.UpdateLog;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.codec.StateStructure.Use;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.protocol.UpcastRegistry;
import dev.muster.membership.threads.HeldEffects;
import dev.muster.membership.wire.Pure;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one entity instance: its handlers, its state and the write in progress. Each input method runs
 * user code and returns a list of {@link BehaviorOutput}s, which the host performs.
 *
 * <pre>
 *   DECLARING --open(id)--&gt; READY --Persist, Save or Forget--&gt; WRITING --onWriteCommitted()--&gt; READY
 *                             |                                   \--discardPendingWrite()--&gt; READY
 *                             \--Fail--&gt; FAILED: the host creates a new behavior and recovers it
 * </pre>
 *
 * <p>The next state is computed before the write, so an event that cannot be applied is never stored. A handler's side
 * effects (messages, timers and pipes) are released only after its write has committed. A handler that throws, or whose
 * write is rejected, has no effect. While {@value #MAX_PENDING_PIPES} pipes are pending, the host rejects plain asks and
 * lets tells wait; see {@link #overloadReason}.
 *
 * <p>Not thread safe, except where a method documents it. The entity instance owns this object.
 */
@Pure
public final class EntityBehavior {
    /**
     * The number of pending pipes at which the entity is overloaded. A pipe is pending from its start until its result
     * is handled.
     */
    public static final int MAX_PENDING_PIPES = 1000;

    private final Runnable onActivate;
    private final Runnable onPassivate;
    private final HandlerRegistry handlers;
    private final SideEffectCollector sideEffects = new SideEffectCollector();

    private @Nullable BiFunction<Object, Object, Object> applyEvent;
    private @Nullable Object state;
    private @Nullable Object entity;
    private @Nullable String id;
    private @Nullable EntityEnvironment environment;
    private @Nullable PendingWrite pendingWrite;

    private boolean hasBeenWatched;
    private String storedTypeName = "";
    private boolean isActivating;
    private boolean isServingSender;
    private final StartWork startWork = new StartWork();
    private ActivationTell.@Nullable Batch activationTells;
    private boolean isWaitingForbidden;
    private @Nullable Instant frozenNow;
    private int pendingPipes;
    private @Nullable Drainable drainable;
    private @Nullable OutboxController outboxController;
    private @Nullable FeatureSource features;
    private long handlerCount;
    private boolean isEvaluatingQuery;

    /** Null unless the entity stores its state with each write. */
    private @Nullable TypeProtocol durableProtocol;

    /** Null if the state cannot be changed in place, or if its type leaves such changes unchecked. */
    private @Nullable StateGuard stateGuard;

    public EntityBehavior(String typeName, Runnable onActivate, Runnable onPassivate) {
        this.handlers = new HandlerRegistry(typeName);
        this.onActivate = onActivate;
        this.onPassivate = onPassivate;
    }

    /** Sets the initial state of a durable-state entity, which stores its whole state on each write. */
    public void initDurableState(Object initial) {
        state = initial;
    }

    /** Sets the initial state and the event handler of an event-sourced entity. */
    public void initEventSourced(Object initial, BiFunction<Object, Object, Object> eventHandler) {
        state = initial;
        applyEvent = eventHandler;
    }

    public void setDrainable(Drainable entity) {
        drainable = entity;
    }

    void setOutboxController(OutboxController entity) {
        outboxController = entity;
    }

    public @Nullable OutboxController outboxController() {
        return outboxController;
    }

    /** Returns whether the entity resumes its background work from its stored state, as a workflow or a consumer does. */
    public boolean resumesOwnWork() {
        return drainable != null;
    }

    /** See {@link Drainable#drain}. Other entities have no background work. */
    public boolean drain() {
        return drainable == null || drainable.drain();
    }

    /** See {@link Drainable#takeFinalRequest}. */
    public @Nullable Object takeFinalRequest() {
        return drainable == null ? null : drainable.takeFinalRequest();
    }

    /** See {@link Drainable#onStopped}. */
    public void onStopped() {
        if (drainable != null) {
            drainable.onStopped();
        }
        if (state instanceof UpdateLog log) {
            log.release();
        }
    }

    /** Subscribes, or with a null source unsubscribes, once the running handler has succeeded. */
    public void follow(String key, @Nullable FollowedSource<?> source) {
        requireInUserCode(source == null ? "unfollow(...)" : "follow(...)");
        sideEffects.addOutput(new BehaviorOutput.Follow(key, source));
    }

    /** Asks for a passivation, which begins once the running code has succeeded. */
    public void requestPassivation() {
        requireInUserCode("passivate()");
        sideEffects.addOutput(new BehaviorOutput.Passivate(handlerCount));
    }

    public void setFeatures(FeatureSource source) {
        features = source;
    }

    /**
     * Returns a feature for a call that has to take effect at once. Any other call adds a {@link BehaviorOutput}.
     *
     * @param method the API method that the entity's code has called
     */
    public <F> F featureFor(String method, Class<F> type) {
        requireInUserCode(method);
        return Objects.requireNonNull(features).getOrCreateFeature(type);
    }

    /** Returns how many handlers have been started, apart from those of watched queries. */
    public long handlerCount() {
        return handlerCount;
    }

    /** Returns {@link EntityEnvironment#host}, or throws if the constructor is still running. */
    public @Nullable Object hostFor(String method) {
        if (environment == null) {
            throw calledInConstructorError(method);
        }
        return environment.host();
    }

    private void requireInUserCode(String method) {
        if (environment == null) {
            throw calledInConstructorError(method);
        } else if (!sideEffects.isInUserCode(environment.currentThread())) {
            throw new IllegalStateException(method + " of " + handlers.typeName()
                    + " must be called by one of its handlers or by onActivate, not by another thread");
        }
    }

    public HandlerRegistry handlers() {
        return handlers;
    }

    public SideEffectCollector sideEffects() {
        return sideEffects;
    }

    /** See {@link HandlerRegistry#upcasts}. */
    public UpcastRegistry upcasts() {
        return handlers.upcasts();
    }

    /** Returns the request classes that have a handler, in declaration order. */
    public Set<Class<?>> handledRequestTypes() {
        return handlers.handledRequestTypes();
    }

    /**
     * Ends the construction phase by assigning the entity ID and the environment. From now on the instance can handle
     * requests.
     */
    public void open(String typeName, String entityId, EntityEnvironment currentEnvironment) {
        storedTypeName = typeName;
        id = entityId;
        environment = currentEnvironment;
        handlers.markConstructed();
    }

    /**
     * Returns a reference to this or another entity. Messages that a handler sends through it wait for the handler's
     * write.
     */
    public <T extends Entity<T>> EntityRef<T> reference(Class<T> type, String entityId) {
        if (environment == null) {
            throw calledInConstructorError("entity(...)");
        }
        return environment.entityRef(type, entityId, this);
    }

    /** Returns the reference through which the results of this entity's pipes follow it. Thread safe. */
    @SuppressWarnings({"unchecked", "rawtypes"}) // The class is that of this entity.
    public PipeTarget pipeTarget(Class<?> entityClass) {
        return (PipeTarget) reference((Class) entityClass, id());
    }

    /** Returns the host's wall-clock time, which is simulated in tests. */
    public Instant now() {
        if (environment == null) {
            throw calledInConstructorError("now()");
        }
        Instant frozen = frozenNow;
        return frozen == null ? environment.now() : frozen;
    }

    /** Runs an action during which {@link #now} does not advance. */
    public void runWithFrozenClock(Runnable action) {
        frozenNow = now();
        try {
            action.run();
        } finally {
            frozenNow = null;
        }
    }

    public EntityEnvironment environment() {
        return Objects.requireNonNull(environment);
    }

    /** Returns the wire name of the entity type, once the instance has been opened. */
    public String typeName() {
        return storedTypeName;
    }

    public String id() {
        if (id == null) {
            throw calledInConstructorError("id()");
        }
        return id;
    }

    /** Returns the state after the last accepted write. */
    public Object state() {
        if (id == null) {
            throw calledInConstructorError("state()");
        }
        if (state == null) {
            throw new IllegalStateException(
                    handlers.typeName() + " has no state because it is not a persistent entity");
        }
        return state;
    }

    public @Nullable Object stateIfPresent() {
        return state;
    }

    /** Returns the state that the write in progress will leave, if there is one. */
    public @Nullable Object pendingState() {
        return pendingWrite == null ? null : pendingWrite.nextState();
    }

    /** Returns the application's object, if the behavior belongs to one. */
    public @Nullable Object entity() {
        return entity;
    }

    void setEntity(Object owner) {
        entity = owner;
    }

    public void setStateGuard(StateGuard guard) {
        stateGuard = guard;
    }

    /** Returns whether the state is being copied or compared with its copy. Thread safe; the result may be stale. */
    public boolean isCopyingState() {
        StateGuard guard = stateGuard;
        return guard != null && guard.isCopying();
    }

    public void setDurableProtocol(TypeProtocol protocol) {
        durableProtocol = protocol;
    }

    /** Returns the state that a write stores, and with which the entity then continues. */
    @SuppressWarnings("ReferenceEquality") // Without a guard, only saving the same object shows a change in place.
    private Object toStoredState(Object next) {
        if (durableProtocol == null) {
            return next;
        }
        boolean isChangedInPlace = stateGuard == null ? next == state : stateGuard.hasChanged();
        return durableProtocol.toRestartedState(next, isChangedInPlace ? Use.CHANGED_STATE : Use.COPIED_STATE);
    }

    /** Returns the state to the entity's own code, which may change it in place. */
    Object exposeState() {
        Object current = state();
        if (stateGuard != null && sideEffects.isHandlerRunning()) {
            stateGuard.beforeUse(current);
        }
        return current;
    }

    /** Undoes what the latest handler has changed in place. If this throws, the entity must restart. */
    public void undoChanges() {
        if (stateGuard != null) {
            state = stateGuard.undo(state());
        }
    }

    /** Is called when a write of events or of the state can no longer be discarded. */
    public void onStateReplaced() {
        if (stateGuard != null) {
            stateGuard.onStateReplaced();
        }
    }

    /** Replaces the current state with a stored state or snapshot during recovery. */
    public void restoreState(Object snapshot) {
        state = snapshot;
        onStateReplaced();
    }

    /** Applies a stored event to the state during recovery. */
    public void replayEvent(Object event) {
        state = stateAfterEvent(state(), event);
    }

    /** Runs the entity's {@code onActivate} callback after recovery. */
    public List<BehaviorOutput> activate() {
        isActivating = true;
        List<BehaviorOutput> outputs = runUserCode(() -> {
            onActivate.run();
            return List.of();
        });
        isActivating = false;
        return outputs;
    }

    /** Returns whether this is the given entity, and the caller is its {@code onActivate}. */
    public boolean isActivating(Class<?> type, String entityId) {
        return isActivating
                && sideEffects.isInUserCode(Objects.requireNonNull(environment).currentThread())
                && entityId.equals(id)
                && type.getSimpleName().equals(handlers.typeName());
    }

    /** Declares whether the current handler runs for another sender's request. */
    public void setServingSender(boolean isServing) {
        isServingSender = isServing;
    }

    /** Returns whether the caller is {@code onActivate}, or the handler of a timer, a reminder, a pipe or an own tell. */
    public boolean isDoingOwnWork() {
        return sideEffects.isInUserCode(Objects.requireNonNull(environment).currentThread()) && !isServingSender;
    }

    public StartWork startWork() {
        return startWork;
    }

    /** See {@link ActivationTell.Batch#replaces}. */
    public boolean replacesTell(RequestDelivery delivery) {
        return activationTells != null && activationTells.replaces(delivery);
    }

    /** Returns the tells of this instance's {@code onActivate} to itself. */
    public ActivationTell.Batch activationTells() {
        if (activationTells == null) {
            activationTells = new ActivationTell.Batch();
        }
        return activationTells;
    }

    /**
     * Runs the entity's {@code onPassivate} callback. Only messages and a failure are returned; timers and pipes that
     * it starts are dropped.
     */
    public List<BehaviorOutput> passivate() {
        sideEffects.clearCurrentRequest();
        return runUserCode(() -> {
            onPassivate.run();
            sideEffects.retainOnlySends();
            return List.of();
        });
    }

    /**
     * Returns the error text if too many pipes are pending to accept another request, or null if the entity has
     * capacity.
     */
    public @Nullable String overloadReason() {
        return pendingPipes < MAX_PENDING_PIPES
                ? null
                : handlers.typeName() + " [" + id + "] has " + pendingPipes + " pending pipes";
    }

    /**
     * Returns whether a pipe is pending, whose result would be lost by passivation. Thread safe; the result may be
     * stale.
     */
    public boolean hasPendingPipes() {
        return pendingPipes > 0;
    }

    public int pendingPipeCount() {
        return pendingPipes;
    }

    /** Runs the entity's check of a request. Returns null if the request passes, and otherwise its rejection or failure. */
    public @Nullable BehaviorOutput checkRequest(Object request, RequestContext context) {
        BiConsumer<Object, RequestContext> check = handlers.requestCheck();
        if (check == null) {
            return null;
        }
        List<BehaviorOutput> outputs = runUserCode(() -> {
            check.accept(request, context);
            if (sideEffects.drainOutputs() != null) {
                throw new IllegalStateException(
                        "checkRequests(...) must not send a message, or start a timer or a pipe");
            }
            return List.of();
        });
        if (outputs.isEmpty()) {
            return null;
        }
        return ((BehaviorOutput.Fail) outputs.get(0)).cause() instanceof RequestRejected rejected
                ? new BehaviorOutput.Reject(rejected.code().orElse(null), String.valueOf(rejected.getMessage()))
                : outputs.get(0);
    }

    /** Runs the handler of a request that has no idempotency key, and returns its outputs. */
    public List<BehaviorOutput> receive(Object request) {
        return commitIfEmpty(receiveWithoutCommit(request));
    }

    /** Like {@link #receive}, but leaves an {@linkplain #isEmptyWrite empty write} to the host. */
    public List<BehaviorOutput> receiveWithoutCommit(Object request) {
        return runUserCode((behavior, input) -> behavior.interpret(behavior.runHandler(input)), request);
    }

    /**
     * Runs the handler of a watched query, and returns its reply, rejection or failure. If the handler asks for
     * anything else, that is discarded and the query is rejected.
     */
    public BehaviorOutput evaluateQuery(Object request) {
        hasBeenWatched = true;
        isEvaluatingQuery = true;
        List<BehaviorOutput> outputs = runUserCode(() -> interpret(runHandler(request)));
        isEvaluatingQuery = false;
        BehaviorOutput last = outputs.get(outputs.size() - 1);
        String problem = null;
        if (pendingWrite != null) {
            discardPendingWrite();
            problem = "would write";
        } else if (outputs.size() > 1) {
            pendingPipes -= PendingWrite.countPipes(outputs);
            problem = "would send a message, write replicated data, or start a timer or a pipe";
        } else if (last instanceof BehaviorOutput.DeferReply) {
            problem = "would defer its reply";
        } else if (last instanceof BehaviorOutput.Reply reply && reply.value() == null) {
            problem = "replied with null, which a subscriber cannot receive; reply with an Optional";
        }
        return problem == null ? last : rejectQuery(request, problem);
    }

    /** Returns whether this instance has evaluated a query for a watch. */
    public boolean hasBeenWatched() {
        return hasBeenWatched;
    }

    /** Returns whether the last handler has asked for a write or an erasure that has not ended yet. */
    public boolean hasPendingWrite() {
        return pendingWrite != null;
    }

    /** Returns the rejection of a request that is not fit to be watched. */
    public BehaviorOutput rejectQuery(Object request, String problem) {
        return new BehaviorOutput.Reject(WireNames.displayName(request.getClass()) + " cannot be watched, because "
                + handlers.typeName() + " [" + id + "] " + problem + ". Nothing was stored");
    }

    /** Returns the log of a topic, or null for any other entity. */
    public @Nullable UpdateLog topicLog() {
        return state instanceof UpdateLog log ? log : null;
    }

    /**
     * Runs the handler of a request whose reply must be stored in the same write as its effects, even if there are no
     * events. See {@link #computeReplyBeforeWrite}.
     */
    public List<BehaviorOutput> receiveIdempotent(Object request) {
        return runUserCode(() -> interpretIdempotent(runHandler(request)));
    }

    /**
     * Like {@link #receiveIdempotent}, for a message from an outbox. One that joins a running process is stored before
     * it waits, because a copy of it would start the process again after an erasure.
     */
    public List<BehaviorOutput> receiveMessage(Object request) {
        return runUserCode(() -> {
            List<BehaviorOutput> outputs = interpretIdempotent(runHandler(request));
            return outputs.get(0) instanceof BehaviorOutput.DeferReply wait && handlers.isRepeatedStart(request)
                    ? storeBefore(wait)
                    : outputs;
        });
    }

    /**
     * Like {@link #receiveIdempotent}, for an input that has no caller, such as a reminder. An effect that defers the
     * reply is treated as done.
     */
    public List<BehaviorOutput> receiveWithoutCaller(Object request) {
        return runUserCode(() -> interpretWithoutCaller(runHandler(request)));
    }

    private List<BehaviorOutput> interpretWithoutCaller(Effect<?> handlerEffect) {
        return interpretIdempotent(handlerEffect instanceof Effect.Later<?> ? new Effect.Done() : handlerEffect);
    }

    private List<BehaviorOutput> interpretIdempotent(Effect<?> handlerEffect) {
        List<BehaviorOutput> effects = interpret(handlerEffect);
        BehaviorOutput effect = effects.get(0);
        if (effect instanceof BehaviorOutput.Reply || effect instanceof BehaviorOutput.Reject) {
            return storeBefore(effect);
        }
        // A copy of this request must never start the work again. A workflow or a consumer stores its own progress.
        if (effect instanceof BehaviorOutput.DeferReply deferral && sideEffects.hasStartedPipe() && !resumesOwnWork()) {
            return storeBefore(new BehaviorOutput.DeferReply(deferral.replies(), true));
        }
        return effects;
    }

    private List<BehaviorOutput> storeBefore(BehaviorOutput reply) {
        pendingWrite = PendingWrite.of(toStoredState(state()), null)
                .withPrecomputedReply(reply)
                .withDeliveryEntries(handlers.entriesForStoredReply());
        return List.of(new BehaviorOutput.StoreDeliveryState());
    }

    /**
     * Runs the handler for the reply to one of this entity's outbox messages. Returns null if no handler is registered.
     *
     * @param tag the tag of the message; may be empty
     * @throws ReleaseMismatchException if this release does not recognize the tag
     */
    public @Nullable List<BehaviorOutput> receiveReply(String tag, Object message, @Nullable Object reply) {
        return runResponseHandler(message, handlers.findReplyHandler(tag, message, reply));
    }

    /**
     * Runs the handler for the rejection of one of this entity's outbox messages. Returns null if no handler is
     * registered.
     */
    public @Nullable List<BehaviorOutput> receiveRejection(
            String tag, Object message, @Nullable String code, String reason, RequestOutcome outcome) {
        return runResponseHandler(message, handlers.findRejectionHandler(tag, message, code, reason, outcome));
    }

    /** Returns whether the entity is an {@link OutboxObserver} that handles the rejection of a message. */
    public boolean observesRejection(OutgoingMessage message) {
        return entity instanceof OutboxObserver && !message.tag().isEmpty();
    }

    /** Runs the observer's handler, for at least one message that it {@linkplain #observesRejection observes}. */
    public List<BehaviorOutput> receiveObservedRejections(List<OutboxObserver.Rejection> rejections) {
        OutboxObserver observer = (OutboxObserver) Objects.requireNonNull(entity);
        return Objects.requireNonNull(
                runResponseHandler(rejections.get(0).message().message(), () -> observer.onRejections(rejections)));
    }

    private @Nullable List<BehaviorOutput> runResponseHandler(Object message, @Nullable Supplier<Effect<?>> handler) {
        return handler == null ? null : runUserCode(() -> interpretWithoutCaller(runHandler(message, handler)));
    }

    /** Starts a write that contains only the changes to the delivery state since the last write. */
    public List<BehaviorOutput> storeDeliveryState() {
        return runUserCode(() -> interpretIdempotent(new Effect.Done()));
    }

    /** Returns whether the pending write stores the start mark of a request whose reply is deferred. */
    public boolean hasPendingStartMark() {
        return pendingWrite != null && pendingWrite.precomputedReply() instanceof BehaviorOutput.DeferReply;
    }

    /** Returns the outbox messages and reminder changes that the handler attached to the pending write. */
    public List<DeliveryEntry> pendingDeliveryEntries() {
        return pendingWrite == null ? List.of() : pendingWrite.deliveryEntries();
    }

    /**
     * Computes the reply before the write, so that both can be stored together. The reply function sees the new state,
     * as it would after the commit. If the result is a failure, the host must not write.
     */
    public BehaviorOutput computeReplyBeforeWrite() {
        Object committed = state;
        state = requirePendingWrite().nextState();
        try {
            return runUserCode(() -> {
                        sideEffects.beginReply();
                        BehaviorOutput replyOutput = computeReply(requirePendingWrite());
                        pendingWrite = requirePendingWrite().withPrecomputedReply(replyOutput);
                        return List.of(replyOutput);
                    })
                    .get(0);
        } finally {
            state = committed;
        }
    }

    /** Runs the handler for the request that a completed pipe produced. */
    public List<BehaviorOutput> receivePiped(Supplier<Object> request) {
        pendingPipes = Math.max(0, pendingPipes - 1); // a pipe started by an earlier instance may complete here
        return receiveFrom("a pipe", request);
    }

    /** Runs the handler for the request that the user's function returns. */
    public List<BehaviorOutput> receiveFrom(String origin, Supplier<Object> request) {
        sideEffects.clearCurrentRequest();
        return commitIfEmpty(runUserCode(() -> {
            Object produced =
                    Objects.requireNonNull(request.get(), () -> origin + " must produce a request, produced null");
            return interpret(
                    produced instanceof PipedReply reply
                            ? runHandler(reply, () -> reply.send(storedTypeName + " [" + id + "]"))
                            : runHandler(produced));
        }));
    }

    /** Completes {@code persist().thenRun(...)} at once if there is nothing to store. */
    private List<BehaviorOutput> commitIfEmpty(List<BehaviorOutput> outputs) {
        return isEmptyWrite(outputs) ? onWriteCommitted() : outputs;
    }

    /** Returns whether the outputs of a request without a key are a write that has nothing to store. */
    public boolean isEmptyWrite(List<BehaviorOutput> outputs) {
        return pendingWrite != null
                && pendingWrite.deliveryEntries().isEmpty()
                && outputs.get(0) instanceof BehaviorOutput.StoreDeliveryState;
    }

    /** Rejects the current request without running its handler, and stores the rejection as its reply. */
    public List<BehaviorOutput> rejectIdempotent(BehaviorOutput.Reject rejection) {
        return runUserCode(() -> storeBefore(rejection));
    }

    /**
     * Completes the write or the erasure that has been committed. Returns what the handler, the reply function and the
     * {@code thenRun} actions requested, then the reply, then the failure of an action if one threw.
     */
    public List<BehaviorOutput> onWriteCommitted() {
        return completeWrite(acceptWrite());
    }

    /**
     * Makes the pending write's state the entity's state, and computes the reply. The next input can then be handled,
     * but the result must be held until the write has committed.
     */
    public AcceptedWrite acceptWrite() {
        PendingWrite write = requirePendingWrite();
        state = write.nextState();
        pendingWrite = null;
        List<BehaviorOutput> outputs = runUserCode(() -> {
            sideEffects.beginReply();
            return List.of(computeReply(write));
        });
        sideEffects.forgetHeldEffects();
        if (!write.sideEffects().isEmpty()) {
            List<BehaviorOutput> all = new ArrayList<>(write.sideEffects().size() + outputs.size());
            all.addAll(write.sideEffects());
            all.addAll(outputs);
            outputs = all;
        }
        return new AcceptedWrite(outputs, write.afterCommitActions(), write.nextState());
    }

    /** Runs the {@code thenRun} actions of a committed write, and returns what {@link #onWriteCommitted} describes. */
    public List<BehaviorOutput> completeWrite(AcceptedWrite write) {
        if (write.actions().isEmpty()) {
            return write.outputs();
        }
        List<BehaviorOutput> outputs =
                new ArrayList<>(write.outputs().subList(0, write.outputs().size() - 1));
        for (BehaviorOutput output : outputs) {
            if (output instanceof BehaviorOutput.Send send && send.writesReplicatedData()) {
                send.message().run(); // The writes of the actions take effect at once, and must not overtake these.
            }
        }
        List<BehaviorOutput> failures = new ArrayList<>();
        for (Consumer<? super Object> action : write.actions()) {
            runUserCode(() -> {
                        runAction(action, write.state());
                        return List.of();
                    })
                    .forEach(output -> (output instanceof BehaviorOutput.Fail ? failures : outputs).add(output));
        }
        outputs.add(write.reply());
        outputs.addAll(failures);
        return outputs;
    }

    private BehaviorOutput computeReply(PendingWrite write) {
        Function<Object, ?> function = write.replyFunction();
        return stateGuard == null || function == null || write.precomputedReply() != null
                ? write.computeReply()
                : BehaviorOutput.ofReply(stateGuard.runAfterWrite(
                        write.nextState(), sideEffects.currentRequest(), () -> function.apply(write.nextState())));
    }

    private void runAction(Consumer<? super Object> action, Object committed) {
        if (stateGuard == null) {
            action.accept(committed);
        } else {
            stateGuard.runAfterWrite(committed, null, () -> {
                action.accept(committed);
                return null;
            });
        }
    }

    private PendingWrite requirePendingWrite() {
        if (pendingWrite == null) {
            throw new AssertionError(handlers.typeName() + " [" + id + "] has no pending write");
        }
        return pendingWrite;
    }

    /**
     * Discards the pending write and its side effects because it cannot be stored yet. The host must restore a state
     * that was changed in place before it passes the next request.
     */
    public void discardPendingWrite() {
        if (pendingWrite != null) {
            pendingPipes -= PendingWrite.countPipes(pendingWrite.sideEffects());
            pendingWrite = null;
        }
    }

    /**
     * Computes the next state of a {@link BehaviorOutput.Persist}. The host calls this once, after it has encoded the
     * events and has found that it can store them, because {@code apply} may change the state in place.
     *
     * @param events the events as they will be read back, which may be in an older schema during a rollout
     * @return what {@code apply} threw, in which case the host must not write; otherwise null
     */
    public @Nullable Throwable applyPendingEvents(List<Object> events) {
        List<BehaviorOutput> failures = runUserCode(() -> {
            Object next = stateAfterEvents(events);
            if (stateGuard != null) {
                stateGuard.onEventsApplied(next);
            }
            pendingWrite = requirePendingWrite().withNextState(next);
            return List.of();
        });
        return failures.isEmpty() ? null : ((BehaviorOutput.Fail) failures.get(0)).cause();
    }

    /** Stops counting a pipe as pending, because a later one with the same key has replaced it. */
    public void onPipeReplaced() {
        pendingPipes--;
    }

    /** Counts the pipe of an earlier instance as pending, because this one is about to handle its result. */
    public void adoptPipe() {
        pendingPipes++;
    }

    /**
     * Defers a send if the calling thread is running this entity's code. A deferred message is sent after the handler's
     * write commits, or never. Thread safe.
     *
     * @return false if the caller is any other code, which may send the message immediately
     */
    public boolean tryDeferSend(Runnable sendAction) {
        EntityEnvironment currentEnvironment = environment;
        return currentEnvironment != null && sideEffects.tryDeferSend(sendAction, currentEnvironment.currentThread());
    }

    /** Returns whether the calling thread is in one of this entity's handlers, or in its reply function. */
    public boolean isInHandler() {
        return environment != null && sideEffects.isInRepeatableCode(environment.currentThread());
    }

    /** Returns whether the calling thread runs a handler of this entity, or any other of its functions. */
    public boolean isInUserCode() {
        return environment != null && sideEffects.isInUserCode(environment.currentThread());
    }

    /** See {@link HeldEffects.Source#heldEffects}. */
    public @Nullable HeldEffects heldEffects(boolean creates) {
        if (!isInHandler()) {
            return null;
        }
        return creates
                ? sideEffects.getOrCreateHeldEffects(state != null || isEvaluatingQuery)
                : sideEffects.heldEffects();
    }

    /** Returns whether {@link #tryDeferSend} would defer a send of the calling thread. Thread safe. */
    public boolean defersSends() {
        EntityEnvironment currentEnvironment = environment;
        return currentEnvironment != null && sideEffects.isInUserCode(currentEnvironment.currentThread());
    }

    /** Like {@link #tryDeferSend}, for a request to an entity. */
    public boolean tryDeferRequest(Runnable sendAction) {
        boolean isDeferred = tryDeferSend(sendAction);
        if (isDeferred) {
            sideEffects.markRequestSent();
        }
        return isDeferred;
    }

    /**
     * Sends a deferred message immediately because the caller is about to block on its reply. Handlers should not
     * block, but one that does would otherwise wait forever for a message that was never sent. Thread safe.
     *
     * @throws IllegalStateException if {@linkplain #forbidWaiting that is forbidden}; the message is then never sent
     */
    public void sendNowIfDeferred(Runnable sendAction) {
        EntityEnvironment currentEnvironment = environment;
        if (currentEnvironment != null
                && sideEffects.removeDeferredSend(sendAction, currentEnvironment.currentThread())) {
            if (isWaitingForbidden) {
                throw new IllegalStateException(handlers.typeName() + " [" + id
                        + "] cannot wait for a reply, because it uses group commit and its messages wait for a later"
                        + " commit. Use pipe(entity(...).ask(...), ...)");
            }

            sideEffects.markActedOutside();
            sendAction.run();
        }
    }

    /**
     * Records that the entity's code has created a write. A constructor may create one for its handlers to return.
     *
     * @throws IllegalStateException if no handler is running, because nothing would perform the write
     */
    void markWriteStarted() {
        if (environment != null && !sideEffects.isHandlerRunning()) {
            throw new IllegalStateException(
                    handlers.typeName() + " [" + id
                            + "] called persist(...), save(...) or forget() outside a handler, so"
                            + " nothing would be stored or erased; send self() a request, and return the write from its handler");
        }
        sideEffects.markWriteStarted();
    }

    /** Keeps a message that the entity waits for from passing on state that has not been committed. */
    public void forbidWaiting() {
        isWaitingForbidden = true;
    }

    private Effect<?> runHandler(Object request) {
        beginHandler(request);
        return sideEffects.endHandler(handlers.typeName(), request, handlers.invokeHandler(request));
    }

    private Effect<?> runHandler(Object request, Supplier<Effect<?>> handler) {
        beginHandler(request);
        return sideEffects.endHandler(handlers.typeName(), request, handler.get());
    }

    private void beginHandler(Object request) {
        handlerCount += isEvaluatingQuery ? 0 : 1;
        sideEffects.beginHandler(request);
    }

    @SuppressWarnings(
            "unchecked") // only persist(V...), save(S) and forget() of an entity with state S create these effects
    private List<BehaviorOutput> interpret(Effect<?> returned) {
        Effect<?> effect = returned;
        if (stateGuard != null && !(effect instanceof Effect.Save<?, ?> || effect instanceof Effect.Forget<?, ?>)) {
            effect = stateGuard.detach(returned, sideEffects.currentRequest());
            state = stateGuard.undoUnsaved(state(), effect);
        }
        if (effect instanceof Effect.Reply<?> reply) {
            return List.of(BehaviorOutput.ofReply(reply.value()));
        }
        if (effect instanceof Effect.Reject<?> reject) {
            return List.of(new BehaviorOutput.Reject(
                    reject.code(), Objects.requireNonNullElse(reject.reason(), "no reason was given")));
        }
        if (effect instanceof Effect.Done) {
            return List.of(new BehaviorOutput.Reply(null));
        }
        DeferredReplyQueue later = sideEffects.deferredReplyQueue();
        if (effect instanceof Effect.Later<?> && later != null) {
            return List.of(new BehaviorOutput.DeferReply(later));
        }
        if (effect instanceof Effect.Write<?, ?> write) {
            return beginPersist((Effect.Write<Object, ?>) write);
        }
        if (effect instanceof Effect.Save<?, ?> save) {
            Object next = toStoredState(save.next());
            pendingWrite = PendingWrite.of(next, (Function<Object, ?>) save.reply());
            return List.of(new BehaviorOutput.Save(next));
        }
        if (effect instanceof Effect.Forget<?, ?> forget) {
            pendingWrite = PendingWrite.of(state(), (Function<Object, ?>) forget.reply());
            return List.of(new BehaviorOutput.Erase());
        }
        throw new IllegalStateException(
                "a handler of " + handlers.typeName() + " returned " + effect + " instead of an effect");
    }

    private List<BehaviorOutput> beginPersist(Effect.Write<Object, ?> write) {
        PendingWrite next = PendingWrite.of(state(), write.reply());
        if (write.events().isEmpty()
                && sideEffects.attachedEntries().isEmpty()
                && next.afterCommitActions().isEmpty()) {
            return List.of(computeReply(next));
        }
        pendingWrite = durableProtocol == null ? next : next.withNextState(toStoredState(state()));
        return List.of(
                write.events().isEmpty()
                        ? new BehaviorOutput.StoreDeliveryState()
                        : new BehaviorOutput.Persist(write.events()));
    }

    private Object stateAfterEvents(List<Object> events) {
        Object next = state();
        for (Object event : events) {
            next = stateAfterEvent(next, event);
        }
        return next;
    }

    private Object stateAfterEvent(Object before, Object event) {
        if (applyEvent == null) {
            throw new IllegalStateException(
                    handlers.typeName() + " has no state because it is not a persistent entity");
        }
        Object after = applyEvent.apply(before, event);
        if (after == null) {
            throw new IllegalStateException("apply of " + handlers.typeName() + " must not return null, did for "
                    + event.getClass().getSimpleName());
        }
        return after;
    }

    /**
     * Runs user code and returns its side effects followed by its own outputs. If the code starts a write, the side
     * effects are attached to that write and are not returned. If the code throws, the only output is the failure.
     */
    private List<BehaviorOutput> runUserCode(Supplier<List<BehaviorOutput>> userCode) {
        return runUserCode((behavior, code) -> code.get(), userCode);
    }

    /** Takes a function that captures nothing, so that an ordinary request allocates none. */
    private <T> List<BehaviorOutput> runUserCode(
            BiFunction<EntityBehavior, T, List<BehaviorOutput>> userCode, T input) {
        sideEffects.beginUserCode(Objects.requireNonNull(environment).currentThread());
        try {
            List<BehaviorOutput> effects = userCode.apply(this, input);
            if (!sideEffects.attachedEntries().isEmpty() && pendingWrite != null) {
                pendingWrite = pendingWrite.withDeliveryEntries(sideEffects.attachedEntries());
            }
            List<BehaviorOutput> outputs = sideEffects.drainOutputs();
            if (outputs == null) {
                return effects;
            }
            pendingPipes += PendingWrite.countPipes(outputs);
            if (pendingWrite != null) {
                pendingWrite = pendingWrite.withSideEffects(outputs);
                return effects;
            }
            outputs.addAll(effects);
            return outputs;
        } catch (Throwable failure) { // User code may throw anything.
            pendingWrite = null;
            return List.of(new BehaviorOutput.Fail(failure));
        } finally {
            sideEffects.endUserCode();
        }
    }

    private IllegalStateException calledInConstructorError(String method) {
        return new IllegalStateException(method + " of " + handlers.typeName()
                + " must not be called in the constructor, because the entity is not initialized yet; call it "
                + "in a handler");
    }
}
