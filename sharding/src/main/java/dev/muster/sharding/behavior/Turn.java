package dev.muster.sharding.behavior;

import dev.muster.sharding.Effect;
import dev.muster.sharding.delivery.LedgerEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What an entity's code asks for while it runs, beside the effect that it returns: messages, timers, pipes, and what is stored with its write. Its
 * behavior collects that when the code is over. Not thread safe, but for {@link #holds} and {@link #letsGo}.
 */
public final class Turn {
    /** Who runs the entity's code. Another thread may see an old value, but never itself in it. */
    private @Nullable Object worker;
    /** Null until the code asks for something. */
    private @Nullable List<Output> requested;
    /** The handler at work has begun a write, which it must return as its effect. */
    private boolean isPersisting;
    /** Where the handler at work wants its request to wait for an answer. */
    private @Nullable LateReplies later;
    /** What the handler at work wants to be stored beside its events or state. Null until one wants something. */
    private @Nullable Wanted wanted;

    /** The class of the latest request, for reports about blocked handlers. */
    private @Nullable Class<?> currentRequest;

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

    /** Asks for a timer, its end, or a pipe. */
    public void request(Output output) {
        if (requested == null) {
            requested = new ArrayList<>(2);
        }
        requested.add(output);
    }

    /** Takes note that the handler wants to write; {@link #decide} sees whether it says so in the end. */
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

    /** Holds a message back if it is the entity's own code that asks. */
    boolean holds(Runnable message, Object asker) {
        if (worker != asker) {
            return false;
        }
        request(new Output.Send(message));
        return true;
    }

    /** Whether it was held back for that code, and is not any more. */
    boolean letsGo(Runnable message, Object asker) {
        return worker == asker && requested != null && requested.remove(new Output.Send(message));
    }

    void keepOnlyMessages() {
        if (requested != null) {
            requested.removeIf(asked -> !(asked instanceof Output.Send));
        }
    }

    void begin(Object by) {
        worker = by;
    }

    /** Runs the handler of a request, and checks that it returns the write that it has begun. */
    Effect<?> decide(String typeName, Object request, Supplier<Effect<?>> handler) {
        isPersisting = false;
        later = null;
        currentRequest = request.getClass();
        Effect<?> effect = handler.get();
        boolean isWrite = effect instanceof Effect.Write<?, ?>
                || effect instanceof Effect.Save<?, ?>
                || effect instanceof Effect.Forget<?, ?>;
        if (isPersisting && !isWrite) {
            throw new IllegalStateException(
                    "the handler of " + request.getClass().getSimpleName() + " in " + typeName
                            + " called persist(...), save(...) or forget() and returned something else, so nothing would be stored or erased; "
                            + "return what thenReply(...) or thenDone() of it gives");
        }
        if (wanted != null && !wanted.belongsTo(effect)) {
            throw new IllegalStateException("the handler of "
                    + request.getClass().getSimpleName() + " in " + typeName
                    + " called persist(...) or save(...) more than once, and only what it returns is stored; "
                    + "give all events, messages and reminders to one");
        }
        return effect;
    }

    /** Returns the class of the request being handled, if any. Thread safe; the result may be stale. */
    public @Nullable Class<?> currentRequest() {
        return currentRequest;
    }

    void clearCurrentRequest() {
        currentRequest = null;
    }

    /** Returns whether {@code thread} is running the entity's code. */
    public boolean isRunBy(Object thread) {
        return worker == thread;
    }

    @Nullable
    LateReplies later() {
        return later;
    }

    List<LedgerEntry> wanted() {
        return wanted == null ? List.of() : wanted.entries;
    }

    /** In the order in which it was asked for; null if nothing was. */
    @Nullable
    List<Output> takeRequested() {
        List<Output> taken = requested;
        requested = null;
        return taken;
    }

    /** What has not been collected leaves no trace. */
    void end() {
        worker = null;
        wanted = null;
        requested = null;
    }
}
