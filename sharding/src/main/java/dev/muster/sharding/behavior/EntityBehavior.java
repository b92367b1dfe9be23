package dev.muster.sharding.behavior;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.Upcasts;
import dev.muster.sharding.ledger.LedgerEntry;
import java.time.Duration;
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
    private final List<Output> requested = new ArrayList<>();
    /** Null once it is opened: stored forms are read with the upcasts of another instance. */
    private @Nullable Upcasts upcasts;

    private @Nullable BiFunction<Object, Object, Object> apply;
    private @Nullable Object state;
    private @Nullable String id;
    private @Nullable References references;
    private @Nullable Writing writing;
    private int pipes;
    /** Who runs the entity's code. Another thread may see an old value, but never itself in it. */
    private @Nullable Object worker;
    /** The handler at work has begun a write, which it must return as its effect. */
    private boolean isPersisting;
    /** Where the handler at work wants its request to wait for an answer. */
    private @Nullable LateReplies later;
    /** What the handler at work wants to be stored beside its events or state. Null until one wants something. */
    private @Nullable Wanted wanted;

    private static final class Wanted {
        /** The events or the state with which it is to be stored. */
        private final Object write;

        private final List<LedgerEntry> entries = new ArrayList<>();
        /** Something was wanted with other events or another state, too. */
        private boolean isTornApart;

        private Wanted(Object write) {
            this.write = write;
        }

        private boolean belongsTo(Effect<?> effect) {
            Object returned = effect instanceof Effect.Write<?, ?> events
                    ? events.events()
                    : effect instanceof Effect.Save<?, ?> state ? state.next() : null;
            return !isTornApart && write == returned;
        }
    }

    /** A behavior for an instance that is being constructed. */
    public EntityBehavior(String typeName, Runnable onActivate, Runnable onPassivate) {
        this.handlers = new Handlers(typeName);
        this.onActivate = onActivate;
        this.onPassivate = onPassivate;
    }

    /** Declares the handler of one request class. */
    public void declare(Class<?> requestType, Function<Object, Effect<?>> handler) {
        requireConstructor("on", requestType);
        handlers.add(requestType, handler);
    }

    /** Declares what happens when a message of that class, which the entity has stored for another one, is answered. */
    public void declareReply(Class<?> message, BiFunction<Object, @Nullable Object, Effect<?>> handler) {
        requireConstructor("onReply", message);
        handlers.addReply(message, handler);
    }

    /** The same when it is refused. */
    public void declareRejection(Class<?> message, BiFunction<Object, String, Effect<?>> handler) {
        requireConstructor("onRejected", message);
        handlers.addRejection(message, handler);
    }

    /** Declares what happens when a message is answered that was stored with a tag. */
    public void declareAnswers(TaggedAnswers answers) {
        handlers.addTagged(answers);
    }

    private void requireConstructor(String method, Class<?> type) {
        requireConstructor(method + "(" + type.getSimpleName() + ".class, ...)");
    }

    /**
     * Checks that the entity is being constructed.
     *
     * @param call what was called, for the failure
     */
    public void requireConstructor(String call) {
        if (id != null) {
            throw new IllegalStateException(call + " of " + typeName() + " must be called in the constructor");
        }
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

    /**
     * What the constructor says about things stored in an earlier form.
     *
     * @throws IllegalStateException when the constructor is over
     */
    public Upcasts upcasts() {
        if (id != null) {
            throw new IllegalStateException(
                    "what " + typeName()
                            + " says of stored events and states, by upcast(...) and the like, must be said in its constructor");
        }
        if (upcasts == null) {
            upcasts = new Upcasts();
        }
        return upcasts;
    }

    /** The request classes that have a handler, in the order of their declaration. */
    public Set<Class<?>> handled() {
        return handlers.handled();
    }

    /** Gives the instance its id and its surroundings; from here on it has a state and can handle requests. */
    public void open(String entityId, References world) {
        id = entityId;
        references = world;
        upcasts = null;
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
            throw new IllegalStateException(typeName() + " keeps no state");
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
        return guarded(() -> {
            onPassivate.run();
            requested.removeIf(asked -> !(asked instanceof Output.Send));
            return List.of();
        });
    }

    /** Why the entity takes no request of others now, as a sentence; null when it does. */
    public @Nullable String refusal() {
        return pipes < MOST_PIPES ? null : typeName() + " [" + id + "] has " + pipes + " pipes under way";
    }

    /** Whether a pipe is under way, whose request would be lost if the entity left memory. May be read by any thread, which may be told what was. */
    public boolean hasPipes() {
        return pipes > 0;
    }

    /** Handles one request. */
    public List<Output> receive(Object request) {
        return guarded(() -> interpret(effectOf(request)));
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

    /** Whether the entity does anything about answers to its messages. */
    public boolean reacts() {
        return handlers.react();
    }

    /**
     * What the entity does about the reply to a message that it has stored for another one; null if nothing.
     *
     * @param tag that of the message; may be empty
     * @throws NotYet when this release does not know what the message was about
     */
    public @Nullable List<Output> receiveReply(String tag, Object message, @Nullable Object reply) {
        TaggedAnswers tagged = tagged(tag);
        if (tagged != null) {
            return guarded(() -> interpretAlone(observed(message, () -> tagged.replied(tag, reply))));
        }
        return handlers.hasReply(message.getClass())
                ? guarded(() -> interpretAlone(observed(message, () -> handlers.applyReply(message, reply))))
                : null;
    }

    /** The same when the message was refused. */
    public @Nullable List<Output> receiveRejection(String tag, Object message, String reason) {
        TaggedAnswers tagged = tagged(tag);
        if (tagged != null) {
            return guarded(() -> interpretAlone(observed(message, () -> tagged.rejected(tag, reason))));
        }
        return handlers.hasRejection(message.getClass())
                ? guarded(() -> interpretAlone(observed(message, () -> handlers.applyRejection(message, reason))))
                : null;
    }

    private @Nullable TaggedAnswers tagged(String tag) {
        TaggedAnswers tagged = tag.isEmpty() ? null : handlers.tagged();
        if (tagged != null) {
            tagged.requireKnown(tag);
        }
        return tagged;
    }

    /** Stores what has become of messages since the last write. */
    public List<Output> remember() {
        return guarded(() -> interpretOnce(new Effect.Done()));
    }

    /** What is to be remembered from the present write on, beside the state. */
    public List<LedgerEntry> wanted() {
        return writing == null ? List.of() : writing.wanted();
    }

    /** What the caller gets once the present write is stored; or the failure of the code that makes it, after which nothing may be written. */
    public Output answerAhead() {
        List<Output> outputs = guarded(() -> {
            Output answer = present().answerNow();
            writing = present().answeredBy(answer);
            return List.of(answer);
        });
        return outputs.get(0);
    }

    /** Handles the request that a pipe brought home. */
    public List<Output> receivePiped(Supplier<Object> request) {
        pipes = Math.max(0, pipes - 1); // one of an instance before this one may come home here
        return guarded(() -> interpret(effectOf(request.get())));
    }

    /** What the last {@link Output.Persist} or {@link Output.Save} holds is stored, or what {@link Output.Forget} was to erase is gone. */
    public List<Output> written() {
        Writing stored = present();
        state = stored.next();
        writing = null;
        List<Output> answer = guarded(() -> List.of(stored.answerNow()));
        if (stored.then().isEmpty()) {
            return answer;
        }
        List<Output> outputs = new ArrayList<>(stored.then());
        outputs.addAll(answer);
        return outputs;
    }

    private Writing present() {
        if (writing == null) {
            throw new AssertionError(typeName() + " [" + id + "] is not writing");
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
        Object next = state();
        for (Object event : events) {
            next = applied(next, event);
        }
        correctState(next);
    }

    /** The same for the state. */
    public void correctState(Object next) {
        writing = present().to(next);
    }

    /** A pipe has come home too early, and will come once more. */
    public void awaitPipe() {
        pipes++;
    }

    /** Asks for a timer that fires once. */
    public void schedule(String key, Duration delay, Object request) {
        boolean isOver = delay.isNegative(); // a deadline may have passed while the entity was away
        requested.add(new Output.Schedule(key, isOver ? Duration.ZERO : delay, request));
    }

    /** Asks for a timer that fires again and again. */
    public void repeat(String key, Duration period, Object request) {
        requested.add(new Output.Repeat(key, period, request));
    }

    /** Asks to cancel a timer. */
    public void cancel(String key) {
        requested.add(new Output.Cancel(key));
    }

    /** Asks to bring a later request home. */
    public void pipe(Consumer<Consumer<Supplier<Object>>> source) {
        requested.add(new Output.Pipe(source));
    }

    /**
     * Holds a message back that is ready to leave, if the entity's own code sends it: it leaves after the write that the code decides on, or not at
     * all. False if somebody else does; then it may leave at once. May be called by any thread.
     */
    public boolean holds(Runnable message) {
        return isAtWork() && requested.add(new Output.Send(message));
    }

    /**
     * The caller is about to wait for the answer to a message. If that is the entity's own code, which must not wait, the message leaves now: it would
     * never be answered otherwise. May be called by any thread.
     */
    public void awaits(Runnable message) {
        if (isAtWork() && requested.remove(new Output.Send(message))) {
            message.run();
        }
    }

    /** Whether it is the entity's own code that asks. */
    private boolean isAtWork() {
        References world = references;
        return world != null && worker == world.worker();
    }

    /** Takes note that the handler wants to write; {@link #effectOf} sees whether it says so in the end. */
    public void persists() {
        isPersisting = true;
    }

    /** Takes note of where the present request is to wait for its answer. */
    public void replyLater(LateReplies replies) {
        later = replies;
    }

    /**
     * Has something stored with the events or the state that the handler at work stores.
     *
     * @param write these events or this state, which the handler must return
     */
    public void wants(LedgerEntry entry, Object write) {
        if (wanted == null) {
            wanted = new Wanted(write);
        }
        wanted.isTornApart |= wanted.write != write;
        wanted.entries.add(entry);
    }

    private Effect<?> effectOf(Object request) {
        return observed(request, () -> handlers.apply(request));
    }

    private Effect<?> observed(Object request, Supplier<Effect<?>> handler) {
        isPersisting = false;
        later = null;
        Effect<?> effect = handler.get();
        boolean isWrite = effect instanceof Effect.Write<?, ?>
                || effect instanceof Effect.Save<?, ?>
                || effect instanceof Effect.Forget<?, ?>;
        if (isPersisting && !isWrite) {
            throw new IllegalStateException(
                    "the handler of " + request.getClass().getSimpleName() + " in " + typeName()
                            + " called persist(...), save(...) or forget() and returned something else, so nothing would be stored or erased; "
                            + "return what thenReply(...) or thenDone() of it gives");
        }
        if (wanted != null && !wanted.belongsTo(effect)) {
            throw new IllegalStateException("the handler of "
                    + request.getClass().getSimpleName() + " in " + typeName()
                    + " called persist(...) or save(...) more than once, and only what it returns is stored; "
                    + "give all events, messages and reminders to one");
        }
        return effect;
    }

    @SuppressWarnings(
            "unchecked") // persist(V...), save(S) and forget() of an entity with state S are the only makers of writes
    private List<Output> interpret(Effect<?> effect) {
        if (effect instanceof Effect.Reply<?> reply) {
            return List.of(new Output.Reply(reply.value()));
        }
        if (effect instanceof Effect.Reject<?> reject) {
            return List.of(new Output.Reject(reject.reason()));
        }
        if (effect instanceof Effect.Done) {
            return List.of(new Output.Reply(null));
        }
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
        throw new IllegalStateException("a handler of " + typeName() + " returned " + effect + " instead of an effect");
    }

    private List<Output> begin(Effect.Write<Object, ?> write) {
        Object next = state();
        if (write.events().isEmpty() && wanted == null) {
            return List.of(Writing.of(next, write.reply()).answerNow());
        }
        for (Object event : write.events()) {
            next = applied(next, event);
        }
        writing = Writing.of(next, write.reply());
        return List.of(write.events().isEmpty() ? new Output.Remember() : new Output.Persist(write.events()));
    }

    private Object applied(Object before, Object event) {
        if (apply == null) {
            throw new IllegalStateException(typeName() + " keeps no state");
        }
        Object after = apply.apply(before, event);
        if (after == null) {
            throw new IllegalStateException("apply of " + typeName() + " must not return null, did for "
                    + event.getClass().getSimpleName());
        }
        return after;
    }

    /** What the user's code asked for while it ran, then its effect; only its write, if it wants one, as the rest waits for that; or only its failure. */
    private List<Output> guarded(Supplier<List<Output>> userCode) {
        worker = Objects.requireNonNull(references).worker();
        try {
            List<Output> effects = userCode.get();
            if (wanted != null && writing != null) {
                writing = writing.wanting(wanted.entries);
            }
            if (requested.isEmpty()) {
                return effects;
            }
            List<Output> outputs = new ArrayList<>(requested);
            pipes += Writing.pipesIn(outputs);
            if (writing != null) {
                writing = writing.followedBy(outputs);
                return effects;
            }
            outputs.addAll(effects);
            return outputs;
        } catch (Throwable failure) { // whatever the user's code throws
            writing = null;
            return List.of(new Output.Fail(Fatal.survived(failure)));
        } finally {
            worker = null;
            wanted = null;
            requested.clear();
        }
    }

    /** Kept in one place, as each entity in memory has it. */
    private String typeName() {
        return handlers.typeName();
    }

    private IllegalStateException notYet(String method) {
        return new IllegalStateException(method + " of " + typeName()
                + " must not be called in the constructor: it is known once the entity is opened; use it in a handler");
    }
}
