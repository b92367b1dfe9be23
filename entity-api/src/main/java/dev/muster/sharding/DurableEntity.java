package dev.muster.sharding;

import dev.muster.entityapi.spi.StoresState;
import java.util.function.Function;

/**
 * An entity that stores its whole state, which each {@link #save} replaces. This is simpler and takes less space than
 * storing events, but keeps no history. If you need the history, extend {@link EventSourcedEntity}.
 *
 * <pre>{@code
 * public final class Profile extends DurableEntity<Profile, String> {
 *     public sealed interface Command<R> extends Request<Profile, R> permits Rename, GetName {}
 *     public record Rename(String name) implements Command<Void> {}
 *     public record GetName() implements Command<String> {}
 *
 *     public Profile() {
 *         super("anonymous");
 *         on(Rename.class, rename -> save(rename.name()).thenDone());
 *         on(GetName.class, get -> reply(state()));
 *     }
 * }
 * }</pre>
 *
 * <p>The state must be a record, an enum, a sealed interface of these, or a plain JDK value. A handler may change it
 * in place before it saves it. The reply of {@link Persisted#thenReply} or {@link Persisted#thenDone} is sent after the
 * write has committed, so an acknowledged change survives passivation, a move to another node and a crash.
 *
 * @param <E> the subclass itself
 * @param <S> the type of the state
 */
@StoresState
public abstract class DurableEntity<E extends DurableEntity<E, S>, S> extends Entity<E> {
    /**
     * Creates an entity with the given initial state.
     *
     * @param initialState the state before the first {@link #save}, and after {@link #forget}
     */
    protected DurableEntity(S initialState) {
        runtime().initDurableState(initialState);
    }

    /**
     * Returns the most recently saved state, or the initial state if none has been saved.
     *
     * @throws IllegalStateException if called in the constructor, before the state has been recovered
     */
    // The state is always the initial state, an argument of save, or a value decoded as S.
    @SuppressWarnings("unchecked")
    protected final S state() {
        return (S) runtime().state();
    }

    /**
     * Registers a conversion from an older version of the state to the current one. Call this in the constructor. It
     * works like {@link EventSourcedEntity#upcast} does for events. A state that is a plain JDK value has version 1.
     *
     * @param oldType a type with the {@linkplain Wire version} and components that the stored state has
     * @param upcast a pure function; if it returns null, the entity fails to start and the store is left unchanged
     * @throws IllegalStateException if {@code oldType} already has an upcast
     */
    @SuppressWarnings("unchecked") // The decoder passes only instances of oldType to the function.
    protected final <O> void upcastState(Class<O> oldType, Function<? super O, ? extends S> upcast) {
        runtime().addStateUpcast(oldType, state -> upcast.apply((O) state));
    }

    /**
     * Registers a conversion that stores the state in an older version during a rolling release, for as long as nodes
     * of the previous release cannot read the current one. Call this in the constructor, together with the matching
     * {@link #upcastState}. It works like {@link EventSourcedEntity#downcast} does for events.
     *
     * @param oldType the version of the state that the previous release reads
     * @param downcast a pure function
     * @throws IllegalStateException if the state already has a downcast
     */
    @SuppressWarnings("unchecked") // The state is always an S.
    protected final <O> void downcastState(Class<O> oldType, Function<? super S, ? extends O> downcast) {
        runtime().addDowncast(DurableEntity.class, oldType, state -> downcast.apply((S) state));
    }

    /**
     * Prepares a write that replaces the state. The handler must finish it with {@link Persisted#thenReply} or
     * {@link Persisted#thenDone} and return that effect.
     *
     * <p>{@link #state} returns the new state once the write has committed. If the write fails, the caller gets
     * {@link WriteFailed} and the entity restarts from whichever state is in the store.
     *
     * @throws IllegalArgumentException if {@code newState} is null
     */
    @SuppressWarnings("ConstantValue") // Callers may not use a null checker.
    protected final Persisted<S> save(S newState) {
        if (newState == null) {
            throw new IllegalArgumentException("the state to save must not be null");
        }
        runtime().markWriteStarted();
        return new Persisted<>(this, newState);
    }

    /**
     * Prepares to erase the entity: its state, its reminders, its stored replies, and its entry in the list of
     * {@linkplain Remember#ENTITIES remembered entities}. The handler must finish it with {@link Persisted#thenReply}
     * or {@link Persisted#thenDone} and return that effect. See {@link EventSourcedEntity#forget} for details.
     */
    protected final Persisted<S> forget() {
        runtime().markWriteStarted();
        return new Persisted<>(this);
    }
}
