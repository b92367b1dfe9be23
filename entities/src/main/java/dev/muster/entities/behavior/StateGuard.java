package dev.muster.entities.behavior;

import dev.muster.entityapi.codec.KnownImmutables;
import dev.muster.entityapi.codec.StateChange;
import dev.muster.entityapi.codec.StateMemento;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.Effect;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a mutable state in memory equal to what a restart would read. What an entity's code changes in place is undone,
 * unless it saves that state. If the code has succeeded, the change must not get lost by that, so the request fails
 * unless its events repeat the change. A reply or an event may share objects with the state, so it is copied first. Not
 * thread safe.
 */
public final class StateGuard {
    private final TypeProtocol protocol;
    private final Supplier<Object> committedState;
    private final KnownImmutables immutables = new KnownImmutables();

    /** Null unless a handler has read the state, and its changes can still be undone. */
    private @Nullable StateMemento memento;

    /** What the latest handler has changed before it returned events, until those have been applied. */
    private @Nullable StateChange awaitingEvents;

    /** Other threads sample it without synchronization. */
    private boolean isCopying;

    /** Creates a guard. {@code committedState} decodes the stored state of a durable entity, and may throw. */
    public StateGuard(TypeProtocol protocol, Supplier<Object> committedState) {
        this.protocol = protocol;
        this.committedState = committedState;
    }

    boolean isCopying() {
        return isCopying;
    }

    void beforeUse(Object state) {
        if (memento == null) {
            memento = remember(state);
        }
    }

    boolean hasChanged() {
        return memento != null && hasChanged(memento);
    }

    /** Returns an effect that {@link #undo} does not change. */
    Effect<?> detach(Effect<?> effect, @Nullable Class<?> request) {
        awaitingEvents = null;
        if (!hasChanged()) {
            memento = null;
        } else if (effect instanceof Effect.Reply<?> reply) {
            Object copy = copyReply(request, reply.value());
            return copy == null ? effect : new Effect.Reply<>(copy);
        } else if (effect instanceof Effect.Write<?, ?> write) {
            return detachEvents(write);
        }
        return effect;
    }

    private <S, R> Effect<R> detachEvents(Effect.Write<S, R> write) {
        return new Effect.Write<>(protocol.detachFromState(write.events()), write.reply());
    }

    private @Nullable Object copyReply(@Nullable Class<?> request, @Nullable Object reply) {
        return request == null || reply == null || protocol.hasImmutableReply(request)
                ? reply
                : protocol.decodeReply(request, protocol.encodeReply(request, reply))
                        .valueEvenIfPartial();
    }

    /** Returns the state from before the handler, which is normally the same object. */
    Object undo(Object state) {
        StateMemento before = memento;
        memento = null;
        awaitingEvents = null;
        if (before == null || before.restore()) {
            return state;
        } else if (protocol.isDurable()) {
            return committedState.get();
        }
        throw cannotUndo();
    }

    /**
     * Is like {@link #undo} for a handler that has returned a {@linkplain #detach detached} effect without saving.
     *
     * @throws IllegalStateException if the handler has succeeded without events, and has changed a stored value
     */
    Object undoUnsaved(Object state, Effect<?> effect) {
        if (memento == null || effect instanceof Effect.Reject<?> || memento.hasOnlyNewEmptyCollections()) {
            return undo(state);
        }
        Object changed = copy(state);
        Object restored = undo(state);
        StateChange change = new StateChange(copy(restored), changed);
        if (effect instanceof Effect.Write<?, ?> write && !write.events().isEmpty()) {
            awaitingEvents = change;
        } else {
            requireKept(change, change.before(), "a handler");
        }
        return restored;
    }

    /** Throws if the latest handler has made a change that its events have not repeated. */
    void onEventsApplied(Object next) {
        StateChange change = awaitingEvents;
        awaitingEvents = null;
        if (change != null) {
            requireKept(change, next, "a handler");
        }
    }

    /** Runs a function of {@code thenReply} or {@code thenRun}, whose changes no write would store. */
    @Nullable
    Object runAfterWrite(Object state, @Nullable Class<?> request, Supplier<@Nullable Object> function) {
        StateMemento before = remember(state);
        Object reply = function.get();
        if (!hasChanged(before)) {
            return reply;
        }
        Object replyCopy = copyReply(request, reply);
        Object changed = before.hasOnlyNewEmptyCollections() ? null : copy(state);
        if (!before.restore()) {
            throw cannotUndo();
        }
        if (changed != null) {
            Object restored = copy(state);
            requireKept(new StateChange(restored, changed), restored, "a function of thenReply or thenRun");
        }
        return replyCopy;
    }

    private StateMemento remember(Object state) {
        isCopying = true;
        try {
            return StateMemento.of(state, immutables);
        } finally {
            isCopying = false;
        }
    }

    private boolean hasChanged(StateMemento before) {
        isCopying = true;
        try {
            return before.hasChanged();
        } finally {
            isCopying = false;
        }
    }

    private Object copy(Object state) {
        isCopying = true;
        try {
            return protocol.decodeState(protocol.encodeStateUnchecked(state)).valueEvenIfPartial();
        } finally {
            isCopying = false;
        }
    }

    private void requireKept(StateChange change, Object state, String code) {
        if (!change.isContainedIn(state)) {
            throw new IllegalStateException(protocol.name() + " has changed its state in place in " + code
                    + " without storing the change, which would be lost; "
                    + (protocol.isDurable() ? "make it in a handler that returns save(state())" : "make it in apply")
                    + ", work on a copy, or declare a cache transient");
        }
    }

    private IllegalStateException cannotUndo() {
        return new IllegalStateException(
                protocol.name() + " has changed its state in place outside apply or save(...), and has to"
                        + " restart, because Muster cannot undo a change in a converted class");
    }

    void onStateReplaced() {
        memento = null;
    }
}
