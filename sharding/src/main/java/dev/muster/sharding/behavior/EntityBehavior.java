package dev.muster.sharding.behavior;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.Upcasts;
import dev.muster.sharding.delivery.LedgerEntry;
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
 * pipes) is done once its write is stored. A handler that throws, or whose write is refused, leaves no trace. While {@value #MOST_PIPES} pipes are
 * under way no request of others is taken: {@link #refusal}. Not thread safe, but for what says so: the entity's instance owns it.
 */
@Pure
public final class EntityBehavior {
    /** With so many pipes under way, from the call until their request is handled, the entity has enough to do. */
    public static final int MOST_PIPES = 1000;

    private final Runnable onActivate;
    private final Runnable onPassivate;
    private final Handlers handlers;
    private final Turn turn = new Turn();

    private @Nullable BiFunction<Object, Object, Object> apply;
    private @Nullable Object state;
    private @Nullable String id;
    private @Nullable References references;
    private @Nullable Writing writing;
    private int pipes;
    private @Nullable Drainable drainable;

    /** A behavior for an instance that is being constructed. */
    public EntityBehavior(String typeName, Runnable onActivate, Runnable onPassivate) {
        this.handlers = new Handlers(typeName);
        this.onActivate = onActivate;
        this.onPassivate = onPassivate;
    }

    /** Makes this the behavior of an entity that stores its state as a whole. */
    public void keep(Object initial) {
        state = initial;
    }

    /** Makes this the behavior of an event-sourced entity. */
    public void remember(Object initial, BiFunction<Object, Object, Object> fold) {
        state = initial;
        apply = fold;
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
    public Handlers handlers() {
        return handlers;
    }

    /** Where the entity's code asks for more than its effect. */
    public Turn turn() {
        return turn;
    }

    /** See {@link Handlers#upcasts}. */
    public Upcasts upcasts() {
        return handlers.upcasts();
    }

    /** The request classes that have a handler, in the order of their declaration. */
    public Set<Class<?>> handled() {
        return handlers.handled();
    }

    /** Gives the instance its id and its surroundings; from here on it has a state and can handle requests. */
    public void open(String entityId, References world) {
        id = entityId;
        references = world;
        handlers.complete();
    }

    /** A reference to an entity, this one or another. */
    public <T extends Entity<T>> EntityRef<T> reference(Class<T> type, String entityId) {
        if (references == null) {
            throw notYet("entity(...)");
        }
        return references.to(type, entityId, this);
    }

    /** The time of day, where the instance is. */
    public Instant now() {
        if (references == null) {
            throw notYet("now()");
        }
        return references.now();
    }

    /** Where it says that it is stuck, if it is a workflow. */
    public StuckWorkflows stuck() {
        return Objects.requireNonNull(references).stuck();
    }

    /** The instance's id. */
    public String id() {
        if (id == null) {
            throw notYet("id()");
        }
        return id;
    }

    /** The state as stored last. */
    public Object state() {
        if (id == null) {
            throw notYet("state()");
        }
        if (state == null) {
            throw new IllegalStateException(handlers.typeName() + " keeps no state");
        }
        return state;
    }

    /** Replaces the state by a stored one, in recovery. */
    public void restore(Object snapshot) {
        state = snapshot;
    }

    /** Applies a stored event, in recovery. */
    public void recover(Object event) {
        state = applied(state(), event);
    }

    /** Recovery is over. */
    public List<Output> activate() {
        return guarded(() -> {
            onActivate.run();
            return List.of();
        });
    }

    /** The instance is about to leave memory in good order. Only messages come out of it, or a failure. */
    public List<Output> passivate() {
        turn.clearCurrentRequest();
        return guarded(() -> {
            onPassivate.run();
            turn.keepOnlyMessages();
            return List.of();
        });
    }

    /** Why the entity takes no request of others now, as a sentence; null when it does. */
    public @Nullable String refusal() {
        return pipes < MOST_PIPES ? null : handlers.typeName() + " [" + id + "] has " + pipes + " pipes under way";
    }

    /** Whether a pipe is under way, whose request would be lost if the entity left memory. May be read by any thread, which may be told what was. */
    public boolean hasPipes() {
        return pipes > 0;
    }

    /** Handles one request. */
    public List<Output> receive(Object request) {
        return commitIfEmpty(guarded(() -> interpret(effectOf(request))));
    }

    /** Handles one request whose answer is to be stored with what it leads to: see {@link #answerAhead}. */
    public List<Output> receiveOnce(Object request) {
        return guarded(() -> interpretOnce(effectOf(request)));
    }

    /** The same for a request that nobody waits for: it is over with this, also if the entity would answer it later. */
    public List<Output> receiveAlone(Object request) {
        return guarded(() -> interpretAlone(effectOf(request)));
    }

    private List<Output> interpretAlone(Effect<?> decided) {
        return interpretOnce(decided instanceof Effect.Later<?> ? new Effect.Done() : decided);
    }

    private List<Output> interpretOnce(Effect<?> decided) {
        List<Output> effects = interpret(decided);
        Output effect = effects.get(0);
        if (effect instanceof Output.Reply || effect instanceof Output.Reject) {
            writing = Writing.of(state(), null).answeredBy(effect);
            return List.of(new Output.Remember());
        }
        return effects;
    }

    /**
     * What the entity does about the reply to a message that it has stored for another one; null if nothing.
     *
     * @param tag that of the message; may be empty
     * @throws NotYet when this release does not know what the message was about
     */
    public @Nullable List<Output> receiveReply(String tag, Object message, @Nullable Object reply) {
        return react(message, handlers.toReply(tag, message, reply));
    }

    /** The same when the message was refused. */
    public @Nullable List<Output> receiveRejection(String tag, Object message, String reason) {
        return react(message, handlers.toRejection(tag, message, reason));
    }

    private @Nullable List<Output> react(Object message, @Nullable Supplier<Effect<?>> handler) {
        return handler == null
                ? null
                : guarded(() -> interpretAlone(turn.decide(handlers.typeName(), message, handler)));
    }

    /** Stores what has become of messages since the last write. */
    public List<Output> remember() {
        return guarded(() -> interpretOnce(new Effect.Done()));
    }

    /** What is to be remembered from the present write on, beside the state. */
    public List<LedgerEntry> wanted() {
        return writing == null ? List.of() : writing.wanted();
    }

    /**
     * Computes the reply before the write, so that it can be stored with it. The reply function sees the new state, as
     * it does after a commit. If the result is a failure, nothing may be written.
     */
    public Output answerAhead() {
        Object committed = state;
        state = present().next();
        try {
            return guarded(() -> {
                        Output answer = present().answerNow();
                        writing = present().answeredBy(answer);
                        return List.of(answer);
                    })
                    .get(0);
        } finally {
            state = committed;
        }
    }

    /** Handles the request that a pipe brought home. */
    public List<Output> receivePiped(Supplier<Object> request) {
        turn.clearCurrentRequest();
        pipes = Math.max(0, pipes - 1); // one of an instance before this one may come home here
        return commitIfEmpty(guarded(() -> interpret(
                effectOf(Objects.requireNonNull(request.get(), "a pipe must produce a request, produced null")))));
    }

    /** Completes {@code persist().thenRun(...)} at once if there is nothing to store. */
    private List<Output> commitIfEmpty(List<Output> outputs) {
        boolean isEmpty = writing != null && writing.wanted().isEmpty() && outputs.get(0) instanceof Output.Remember;
        return isEmpty ? written() : outputs;
    }

    /** Rejects the current request without running its handler, and stores the rejection as its reply. */
    public List<Output> rejectOnce(String reason) {
        return guarded(() -> interpretOnce(new Effect.Reject<>(reason)));
    }

    /**
     * Completes the write or the erasure that has been committed. Returns what the handler, the reply function and the
     * {@code thenRun} actions requested, then the reply, then the failure of an action if one threw.
     */
    public List<Output> written() {
        Writing stored = present();
        state = stored.next();
        writing = null;
        List<Output> answered = guarded(() -> List.of(stored.answerNow()));
        if (stored.then().isEmpty() && stored.actions().isEmpty()) {
            return answered;
        }
        List<Output> outputs = new ArrayList<>(stored.then());
        outputs.addAll(answered);
        Output answer = outputs.remove(outputs.size() - 1);
        List<Output> failures = new ArrayList<>();
        for (Consumer<? super Object> action : stored.actions()) {
            guarded(() -> {
                        action.accept(stored.next());
                        return List.of();
                    })
                    .forEach(output -> (output instanceof Output.Fail ? failures : outputs).add(output));
        }
        outputs.add(answer);
        outputs.addAll(failures);
        return outputs;
    }

    private Writing present() {
        if (writing == null) {
            throw new AssertionError(handlers.typeName() + " [" + id + "] is not writing");
        }
        return writing;
    }

    /** What the last request has led to cannot be stored yet, so nothing of it is done: the state is what it was, and the next request may come. */
    public void withdraw() {
        if (writing != null) {
            pipes -= Writing.pipesIn(writing.then());
            writing = null;
        }
    }

    /** The events that are being written are stored in an earlier form, and say this when they are read again. So they have to say it now. */
    public void correctEvents(List<Object> events) {
        correctState(after(events));
    }

    /** The same for the state. */
    public void correctState(Object next) {
        writing = present().to(next);
    }

    /** A pipe has come home too early, and will come once more. */
    public void awaitPipe() {
        pipes++;
    }

    /**
     * Holds a message back that is ready to leave, if the entity's own code sends it: it leaves after the write that the code decides on, or not at
     * all. False if somebody else does; then it may leave at once. May be called by any thread.
     */
    public boolean holds(Runnable message) {
        References world = references;
        return world != null && turn.holds(message, world.worker());
    }

    /**
     * The caller is about to wait for the answer to a message. If that is the entity's own code, which must not wait, the message leaves now: it would
     * never be answered otherwise. May be called by any thread.
     */
    public void awaits(Runnable message) {
        References world = references;
        if (world != null && turn.letsGo(message, world.worker())) {
            message.run();
        }
    }

    private Effect<?> effectOf(Object request) {
        return turn.decide(handlers.typeName(), request, () -> handlers.apply(request));
    }

    @SuppressWarnings(
            "unchecked") // persist(V...), save(S) and forget() of an entity with state S are the only makers of writes
    private List<Output> interpret(Effect<?> effect) {
        if (effect instanceof Effect.Reply<?> reply) {
            return List.of(new Output.Reply(reply.value()));
        }
        if (effect instanceof Effect.Reject<?> reject) {
            return List.of(new Output.Reject(Objects.requireNonNullElse(reject.reason(), "no reason was given")));
        }
        if (effect instanceof Effect.Done) {
            return List.of(new Output.Reply(null));
        }
        LateReplies later = turn.later();
        if (effect instanceof Effect.Later<?> && later != null) {
            return List.of(new Output.Later(later));
        }
        if (effect instanceof Effect.Write<?, ?> write) {
            return begin((Effect.Write<Object, ?>) write);
        }
        if (effect instanceof Effect.Save<?, ?> save) {
            writing = Writing.of(save.next(), (Function<Object, ?>) save.reply());
            return List.of(new Output.Save(save.next()));
        }
        if (effect instanceof Effect.Forget<?, ?> forget) {
            writing = Writing.of(state(), (Function<Object, ?>) forget.reply());
            return List.of(new Output.Forget());
        }
        throw new IllegalStateException(
                "a handler of " + handlers.typeName() + " returned " + effect + " instead of an effect");
    }

    private List<Output> begin(Effect.Write<Object, ?> write) {
        Writing next = Writing.of(after(write.events()), write.reply());
        if (write.events().isEmpty()
                && turn.wanted().isEmpty()
                && next.actions().isEmpty()) {
            return List.of(next.answerNow());
        }
        writing = next;
        return List.of(write.events().isEmpty() ? new Output.Remember() : new Output.Persist(write.events()));
    }

    private Object after(List<Object> events) {
        Object next = state();
        for (Object event : events) {
            next = applied(next, event);
        }
        return next;
    }

    private Object applied(Object before, Object event) {
        if (apply == null) {
            throw new IllegalStateException(handlers.typeName() + " keeps no state");
        }
        Object after = apply.apply(before, event);
        if (after == null) {
            throw new IllegalStateException("apply of " + handlers.typeName() + " must not return null, did for "
                    + event.getClass().getSimpleName());
        }
        return after;
    }

    /** What the user's code asked for while it ran, then its effect; only its write, if it wants one, as the rest waits for that; or only its failure. */
    private List<Output> guarded(Supplier<List<Output>> userCode) {
        turn.begin(Objects.requireNonNull(references).worker());
        try {
            List<Output> effects = userCode.get();
            if (!turn.wanted().isEmpty() && writing != null) {
                writing = writing.wanting(turn.wanted());
            }
            List<Output> outputs = turn.takeRequested();
            if (outputs == null) {
                return effects;
            }
            pipes += Writing.pipesIn(outputs);
            if (writing != null) {
                writing = writing.followedBy(outputs);
                return effects;
            }
            outputs.addAll(effects);
            return outputs;
        } catch (Throwable failure) { // whatever the user's code throws
            writing = null;
            return List.of(new Output.Fail(failure));
        } finally {
            turn.end();
        }
    }

    private IllegalStateException notYet(String method) {
        return new IllegalStateException(method + " of " + handlers.typeName()
                + " must not be called in the constructor: it is known once the entity is opened; use it in a handler");
    }
}
