package dev.muster.sharding.behavior;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.codec.ReleaseMismatchException;
import dev.muster.sharding.codec.UpcastRegistry;
import dev.muster.sharding.delivery.DeliveryEntry;
import dev.muster.sharding.threads.Drainable;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The machine behind one entity instance: its handlers, its state, and the write in progress.
 *
 * <pre>
 *   DECLARING --open(id)--> READY --receive: Persist, Save or Forget--> WRITING --written()--> READY
 *                             |                                          \--withdraw()--> READY
 *                             \---receive or written: Fail--> spent: the host makes a new behavior and restores it
 * </pre>
 *
 * <p>The next state is computed before the write, so an event that cannot be applied is never stored. What else a handler asks for (messages, timers,
 * pipes) is done once its write is stored. A handler that throws, or whose write is refused, leaves no trace. While {@value #MAX_PENDING_PIPES} pipes are
 * under way no request of others is taken: {@link #overloadReason}. Not thread safe, but for what says so: the entity's instance owns it.
 */
@Pure
public final class EntityBehavior {
    /** With so many pipes under way, from the call until their request is handled, the entity has enough to do. */
    public static final int MAX_PENDING_PIPES = 1000;

    private final Runnable onActivate;
    private final Runnable onPassivate;
    private final HandlerRegistry handlers;
    private final SideEffectCollector sideEffects = new SideEffectCollector();

    private @Nullable BiFunction<Object, Object, Object> applyEvent;
    private @Nullable Object state;
    private @Nullable String id;
    private @Nullable EntityEnvironment environment;
    private @Nullable PendingWrite pendingWrite;
    private int pendingPipes;
    private @Nullable Drainable drainable;

    /** A behavior for an instance that is being constructed. */
    public EntityBehavior(String typeName, Runnable onActivate, Runnable onPassivate) {
        this.handlers = new HandlerRegistry(typeName);
        this.onActivate = onActivate;
        this.onPassivate = onPassivate;
    }

    /** Makes this the behavior of an entity that stores its state as a whole. */
    public void initDurableState(Object initial) {
        state = initial;
    }

    /** Makes this the behavior of an event-sourced entity. */
    public void initEventSourced(Object initial, BiFunction<Object, Object, Object> eventHandler) {
        state = initial;
        applyEvent = eventHandler;
    }

    public void setDrainable(Drainable entity) {
        drainable = entity;
    }

    /** See {@link Drainable#drain}. Other entities have no background work. */
    public boolean drain() {
        return drainable == null || drainable.drain();
    }

    /** See {@link Drainable#onStopped}. */
    public void onStopped() {
        if (drainable != null) {
            drainable.onStopped();
        }
    }

    /** What the constructor declares. */
    public HandlerRegistry handlers() {
        return handlers;
    }

    /** Where the entity's code asks for more than its effect. */
    public SideEffectCollector sideEffects() {
        return sideEffects;
    }

    /** See {@link HandlerRegistry#upcasts}. */
    public UpcastRegistry upcasts() {
        return handlers.upcasts();
    }

    /** The request classes that have a handler, in the order of their declaration. */
    public Set<Class<?>> handledRequestTypes() {
        return handlers.handledRequestTypes();
    }

    /** Gives the instance its id and its surroundings; from here on it has a state and can handle requests. */
    public void open(String entityId, EntityEnvironment currentEnvironment) {
        id = entityId;
        environment = currentEnvironment;
        handlers.markConstructed();
    }

    /** A reference to an entity, this one or another. */
    public <T extends Entity<T>> EntityRef<T> reference(Class<T> type, String entityId) {
        if (environment == null) {
            throw calledInConstructorError("entity(...)");
        }
        return environment.entityRef(type, entityId, this);
    }

    /** The time of day, where the instance is. */
    public Instant now() {
        if (environment == null) {
            throw calledInConstructorError("now()");
        }
        return environment.now();
    }

    /** Where it says that it is stuck, if it is a workflow. */
    public StuckWorkflows stuckWorkflows() {
        return Objects.requireNonNull(environment).stuckWorkflows();
    }

    /** The instance's id. */
    public String id() {
        if (id == null) {
            throw calledInConstructorError("id()");
        }
        return id;
    }

    /** The state as stored last. */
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

    /** Replaces the state by a stored one, in recovery. */
    public void restoreState(Object snapshot) {
        state = snapshot;
    }

    /** Applies a stored event, in recovery. */
    public void replayEvent(Object event) {
        state = stateAfterEvent(state(), event);
    }

    /** Recovery is over. */
    public List<BehaviorOutput> activate() {
        return runUserCode(() -> {
            onActivate.run();
            return List.of();
        });
    }

    /** The instance is about to leave memory in good order. Only messages come out of it, or a failure. */
    public List<BehaviorOutput> passivate() {
        sideEffects.clearCurrentRequest();
        return runUserCode(() -> {
            onPassivate.run();
            sideEffects.retainOnlySends();
            return List.of();
        });
    }

    /** Why the entity takes no request of others now, as a sentence; null when it does. */
    public @Nullable String overloadReason() {
        return pendingPipes < MAX_PENDING_PIPES
                ? null
                : handlers.typeName() + " [" + id + "] has " + pendingPipes + " pending pipes";
    }

    /** Whether a pipe is under way, whose request would be lost if the entity left memory. May be read by any thread, which may be told what was. */
    public boolean hasPendingPipes() {
        return pendingPipes > 0;
    }

    /** Handles one request. */
    public List<BehaviorOutput> receive(Object request) {
        return commitIfEmpty(runUserCode(() -> interpret(runHandler(request))));
    }

    /** Handles one request whose answer is to be stored with what it leads to: see {@link #computeReplyBeforeWrite}. */
    public List<BehaviorOutput> receiveIdempotent(Object request) {
        return runUserCode(() -> interpretIdempotent(runHandler(request)));
    }

    /** The same for a request that nobody waits for: it is over with this, also if the entity would answer it later. */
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
            pendingWrite = PendingWrite.of(state(), null).withPrecomputedReply(effect);
            return List.of(new BehaviorOutput.StoreDeliveryState());
        }
        return effects;
    }

    /**
     * What the entity does about the reply to a message that it has stored for another one; null if nothing.
     *
     * @param tag that of the message; may be empty
     * @throws ReleaseMismatchException when this release does not know what the message was about
     */
    public @Nullable List<BehaviorOutput> receiveReply(String tag, Object message, @Nullable Object reply) {
        return runResponseHandler(message, handlers.findReplyHandler(tag, message, reply));
    }

    /** The same when the message was refused. */
    public @Nullable List<BehaviorOutput> receiveRejection(String tag, Object message, String reason) {
        return runResponseHandler(message, handlers.findRejectionHandler(tag, message, reason));
    }

    private @Nullable List<BehaviorOutput> runResponseHandler(Object message, @Nullable Supplier<Effect<?>> handler) {
        return handler == null
                ? null
                : runUserCode(
                        () -> interpretWithoutCaller(sideEffects.runHandler(handlers.typeName(), message, handler)));
    }

    /** Stores what has become of messages since the last write. */
    public List<BehaviorOutput> storeDeliveryState() {
        return runUserCode(() -> interpretIdempotent(new Effect.Done()));
    }

    /** What is to be remembered from the present write on, beside the state. */
    public List<DeliveryEntry> pendingDeliveryEntries() {
        return pendingWrite == null ? List.of() : pendingWrite.deliveryEntries();
    }

    /**
     * Computes the reply before the write, so that it can be stored with it. The reply function sees the new state, as
     * it does after a commit. If the result is a failure, nothing may be written.
     */
    public BehaviorOutput computeReplyBeforeWrite() {
        Object committed = state;
        state = requirePendingWrite().nextState();
        try {
            return runUserCode(() -> {
                        BehaviorOutput replyOutput = requirePendingWrite().computeReply();
                        pendingWrite = requirePendingWrite().withPrecomputedReply(replyOutput);
                        return List.of(replyOutput);
                    })
                    .get(0);
        } finally {
            state = committed;
        }
    }

    /** Handles the request that a pipe brought home. */
    public List<BehaviorOutput> receivePiped(Supplier<Object> request) {
        sideEffects.clearCurrentRequest();
        pendingPipes = Math.max(0, pendingPipes - 1); // one of an instance before this one may come home here
        return commitIfEmpty(runUserCode(() -> interpret(
                runHandler(Objects.requireNonNull(request.get(), "a pipe must produce a request, produced null")))));
    }

    /** Completes {@code persist().thenRun(...)} at once if there is nothing to store. */
    private List<BehaviorOutput> commitIfEmpty(List<BehaviorOutput> outputs) {
        boolean isEmpty = pendingWrite != null
                && pendingWrite.deliveryEntries().isEmpty()
                && outputs.get(0) instanceof BehaviorOutput.StoreDeliveryState;
        return isEmpty ? onWriteCommitted() : outputs;
    }

    /** Rejects the current request without running its handler, and stores the rejection as its reply. */
    public List<BehaviorOutput> rejectIdempotent(String reason) {
        return runUserCode(() -> interpretIdempotent(new Effect.Reject<>(reason)));
    }

    /**
     * Completes the write or the erasure that has been committed. Returns what the handler, the reply function and the
     * {@code thenRun} actions requested, then the reply, then the failure of an action if one threw.
     */
    public List<BehaviorOutput> onWriteCommitted() {
        PendingWrite committedWrite = requirePendingWrite();
        state = committedWrite.nextState();
        pendingWrite = null;
        List<BehaviorOutput> replyOutputs = runUserCode(() -> List.of(committedWrite.computeReply()));
        if (committedWrite.sideEffects().isEmpty()
                && committedWrite.afterCommitActions().isEmpty()) {
            return replyOutputs;
        }
        List<BehaviorOutput> outputs = new ArrayList<>(committedWrite.sideEffects());
        outputs.addAll(replyOutputs);
        BehaviorOutput replyOutput = outputs.remove(outputs.size() - 1);
        List<BehaviorOutput> failures = new ArrayList<>();
        for (Consumer<? super Object> action : committedWrite.afterCommitActions()) {
            runUserCode(() -> {
                        action.accept(committedWrite.nextState());
                        return List.of();
                    })
                    .forEach(output -> (output instanceof BehaviorOutput.Fail ? failures : outputs).add(output));
        }
        outputs.add(replyOutput);
        outputs.addAll(failures);
        return outputs;
    }

    private PendingWrite requirePendingWrite() {
        if (pendingWrite == null) {
            throw new AssertionError(handlers.typeName() + " [" + id + "] has no pending write");
        }
        return pendingWrite;
    }

    /** What the last request has led to cannot be stored yet, so nothing of it is done: the state is what it was, and the next request may come. */
    public void discardPendingWrite() {
        if (pendingWrite != null) {
            pendingPipes -= PendingWrite.countPipes(pendingWrite.sideEffects());
            pendingWrite = null;
        }
    }

    /** The events that are being written are stored in an earlier form, and say this when they are read again. So they have to say it now. */
    public void replacePendingEvents(List<Object> events) {
        replacePendingState(stateAfterEvents(events));
    }

    /** The same for the state. */
    public void replacePendingState(Object next) {
        pendingWrite = requirePendingWrite().withNextState(next);
    }

    /** A pipe has come home too early, and will come once more. */
    public void markPipePendingAgain() {
        pendingPipes++;
    }

    /**
     * Holds a message back that is ready to leave, if the entity's own code sends it: it leaves after the write that the code decides on, or not at
     * all. False if somebody else does; then it may leave at once. May be called by any thread.
     */
    public boolean tryDeferSend(Runnable sendAction) {
        EntityEnvironment currentEnvironment = environment;
        return currentEnvironment != null && sideEffects.tryDeferSend(sendAction, currentEnvironment.currentThread());
    }

    /**
     * The caller is about to wait for the answer to a message. If that is the entity's own code, which must not wait, the message leaves now: it would
     * never be answered otherwise. May be called by any thread.
     */
    public void sendNowIfDeferred(Runnable sendAction) {
        EntityEnvironment currentEnvironment = environment;
        if (currentEnvironment != null
                && sideEffects.removeDeferredSend(sendAction, currentEnvironment.currentThread())) {
            sendAction.run();
        }
    }

    private Effect<?> runHandler(Object request) {
        return sideEffects.runHandler(handlers.typeName(), request, () -> handlers.invokeHandler(request));
    }

    @SuppressWarnings(
            "unchecked") // persist(V...), save(S) and forget() of an entity with state S are the only makers of writes
    private List<BehaviorOutput> interpret(Effect<?> effect) {
        if (effect instanceof Effect.Reply<?> reply) {
            return List.of(new BehaviorOutput.Reply(reply.value()));
        }
        if (effect instanceof Effect.Reject<?> reject) {
            return List.of(
                    new BehaviorOutput.Reject(Objects.requireNonNullElse(reject.reason(), "no reason was given")));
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
            pendingWrite = PendingWrite.of(save.next(), (Function<Object, ?>) save.reply());
            return List.of(new BehaviorOutput.Save(save.next()));
        }
        if (effect instanceof Effect.Forget<?, ?> forget) {
            pendingWrite = PendingWrite.of(state(), (Function<Object, ?>) forget.reply());
            return List.of(new BehaviorOutput.Erase());
        }
        throw new IllegalStateException(
                "a handler of " + handlers.typeName() + " returned " + effect + " instead of an effect");
    }

    private List<BehaviorOutput> beginPersist(Effect.Write<Object, ?> write) {
        PendingWrite next = PendingWrite.of(stateAfterEvents(write.events()), write.reply());
        if (write.events().isEmpty()
                && sideEffects.attachedEntries().isEmpty()
                && next.afterCommitActions().isEmpty()) {
            return List.of(next.computeReply());
        }
        pendingWrite = next;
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

    /** What the user's code asked for while it ran, then its effect; only its write, if it wants one, as the rest waits for that; or only its failure. */
    private List<BehaviorOutput> runUserCode(Supplier<List<BehaviorOutput>> userCode) {
        sideEffects.beginUserCode(Objects.requireNonNull(environment).currentThread());
        try {
            List<BehaviorOutput> effects = userCode.get();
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
        } catch (Throwable failure) { // whatever the user's code throws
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
