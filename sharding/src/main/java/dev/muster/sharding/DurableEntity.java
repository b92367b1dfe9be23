package dev.muster.sharding;

import java.util.function.Function;

/**
 * An entity that stores its state as a whole: each {@link #save} replaces the one before. Simpler and smaller than events, and
 * without their history; {@link EventSourcedEntity} keeps that.
 *
 * <p>The state must be a record, an enum, a sealed interface of such, or a plain JDK value; it should be immutable. A
 * request answered by {@link Persisted#thenReply} or {@link Persisted#thenDone} is stored: it survives passivation, a move and a crash.
 *
 * @param <E> the class itself
 * @param <S> the state
 */
public abstract class DurableEntity<E extends DurableEntity<E, S>, S> extends Entity<E> {

    /** With the state of an entity that has not saved any. */
    protected DurableEntity(S initialState) {
        behavior().initDurableState(initialState);
    }

    /**
     * The state as saved last.
     *
     * @throws IllegalStateException in the constructor, where it is not known yet
     */
    @SuppressWarnings("unchecked") // the behavior's state is the initial one, one given to save, or decoded as S
    protected final S state() {
        return (S) behavior().state();
    }

    /**
     * Reads states that were stored in an earlier form: {@code upcast} makes the present one of each. Works as {@link
     * EventSourcedEntity#upcast} does for events; a state that is a plain JDK value has version 1.
     */
    @SuppressWarnings("unchecked") // the decoder gives it only instances of the class it was declared for
    protected final <O> void upcastState(Class<O> oldType, Function<? super O, ? extends S> upcast) {
        behavior().upcasts().addStateUpcast(oldType, state -> upcast.apply((O) state));
    }

    /**
     * Stores the state in an earlier form for as long as members of the former release serve, which cannot read the new one. Works as {@link
     * EventSourcedEntity#downcast} does for events.
     */
    @SuppressWarnings("unchecked") // the state is only ever an S
    protected final <O> void downcastState(Class<O> oldType, Function<? super S, ? extends O> downcast) {
        behavior().upcasts().addDowncast(DurableEntity.class, oldType, state -> downcast.apply((S) state));
    }

    /**
     * Stores {@code newState} as the state, once the handler has returned what a method of the result gives: that says what the caller gets.
     * {@link #state} is {@code newState} once it is stored; when the write fails, the caller gets {@link WriteFailed} and the state is as before, or as stored.
     */
    @SuppressWarnings("ConstantValue") // callers may not have a null checker
    protected final Persisted<S> save(S newState) {
        if (newState == null) {
            throw new IllegalArgumentException("the state to save must not be null");
        }
        behavior().sideEffects().markWriteStarted();
        return new Persisted<>(this, newState);
    }

    /**
     * Erases the entity, once the handler has returned what a method of the result gives: its state, and its place among
     * {@linkplain Remember#ENTITIES remembered} entities. Works as {@link EventSourcedEntity#forget} does.
     */
    protected final Persisted<S> forget() {
        behavior().sideEffects().markWriteStarted();
        return new Persisted<>(this);
    }
}
