package dev.muster.entities.behavior;

import dev.muster.entityapi.codec.StateMemento;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.Effect;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Undoes what an entity's code has changed in place in a mutable state, unless it saves that state. The state in memory
 * is thus what a restart would read. A reply or an event may share objects with the state, so it is copied first. Not
 * thread safe.
 */
public final class StateGuard {
    private final TypeProtocol protocol;
    private final Supplier<Object> committedState;

    /** Null unless a handler has read the state, and its changes can still be undone. */
    private @Nullable StateMemento memento;

    /** Creates a guard. {@code committedState} decodes the stored state of a durable entity, and may throw. */
    public StateGuard(TypeProtocol protocol, Supplier<Object> committedState) {
        this.protocol = protocol;
        this.committedState = committedState;
    }

    void beforeUse(Object state) {
        if (memento == null) {
            memento = StateMemento.of(state);
        }
    }

    boolean hasChanged() {
        return memento != null && memento.hasChanged();
    }

    /** Returns an effect that {@link #undo} does not change. */
    Effect<?> detach(Effect<?> effect, @Nullable Class<?> request) {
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
        if (before == null || before.restore()) {
            return state;
        } else if (protocol.isDurable()) {
            return committedState.get();
        }
        throw cannotUndo();
    }

    /** Runs a function of {@code thenReply} or {@code thenRun}, whose changes no write would store. */
    @Nullable
    Object runAfterWrite(Object state, @Nullable Class<?> request, Supplier<@Nullable Object> function) {
        StateMemento before = StateMemento.of(state);
        Object reply = function.get();
        if (!before.hasChanged()) {
            return reply;
        }
        Object copy = copyReply(request, reply);
        if (!before.restore()) {
            throw cannotUndo();
        }
        return copy;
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
