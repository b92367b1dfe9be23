package dev.muster.sharding;

import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * An entity that remembers: its state is what its stored events make of the initial state. Handlers decide with
 * {@link #persist} what happened; {@link #apply} says what that means for the state.
 *
 * <p>Events and state must be records, enums, sealed interfaces of such, or plain JDK values; both should be immutable.
 *
 * @param <E> the class itself
 * @param <S> the state
 * @param <V> the events: a record, or a sealed interface of records
 */
public abstract class EventSourcedEntity<E extends EventSourcedEntity<E, S, V>, S, V> extends Entity<E> {

    /** With the state of an entity that has no events. */
    @SuppressWarnings(
            "unchecked") // the behavior applies only events that persist(V...) accepted or the protocol decoded as V
    protected EventSourcedEntity(S initialState) {
        behavior().initEventSourced(initialState, (state, event) -> apply((S) state, (V) event));
    }

    /**
     * The state after all stored events.
     *
     * @throws IllegalStateException in the constructor, where it is not known yet
     */
    @SuppressWarnings("unchecked") // the behavior's state is only ever made by apply, or decoded as S
    protected final S state() {
        return (S) behavior().state();
    }

    /**
     * Writes events, all or none, in order, once the handler has returned what a method of the result gives: that says what the caller gets. Only what is
     * returned is written, so all events go into one call.
     */
    @SafeVarargs
    @SuppressWarnings("varargs") // the array is only read
    protected final Persisted<S> persist(V... events) {
        behavior().sideEffects().markWriteStarted();
        List<Object> eventList = List.copyOf(Arrays.asList(events));
        return new Persisted<>(this, eventList);
    }

    /**
     * Erases the entity, once the handler has returned what a method of the result gives: its events, its snapshots, and its place among
     * {@linkplain Remember#ENTITIES remembered} entities. Its timers end. The id may be used again: the next request finds an entity in
     * its initial state. When the erasure fails, the caller gets {@link WriteFailed}, and the entity goes on from what is stored.
     *
     * <pre>{@code
     * on(Close.class, close -> forget().thenDone());
     * }</pre>
     */
    protected final Persisted<S> forget() {
        behavior().sideEffects().markWriteStarted();
        return new Persisted<>(this);
    }

    /**
     * Reads events that were stored in an earlier form: {@code upcast} makes the present one of each. To be called in the constructor. The
     * earlier form stays as a record with its old name and version; the present one has the next version.
     *
     * <pre>{@code
     * @Wire(version = 2) public record Added(long by, String reason) {}
     * @Wire("Added") record FirstAdded(long by) {}
     *
     * upcast(FirstAdded.class, old -> new Added(old.by(), "unknown"));
     * }</pre>
     *
     * <p>Not needed for a component that is new and may be null, 0 or false in old events, nor for one that is gone.
     *
     * @param oldType a record that is no event of this entity any more
     * @param upcast a function of its argument alone; if it returns null, {@code apply} gets null, and readers of events a gap
     */
    @SuppressWarnings("unchecked") // the decoder gives it only instances of the class it was declared for
    protected final <O> void upcast(Class<O> oldType, Function<? super O, ? extends V> upcast) {
        behavior().upcasts().addEventUpcast(oldType, event -> upcast.apply((O) event));
    }

    /**
     * Reads states that were stored in an earlier form: {@code upcast} makes the present one of each. Works as {@link
     * #upcast} does for events; a state that is a plain JDK value has version 1.
     */
    @SuppressWarnings("unchecked") // the decoder gives it only instances of the class it was declared for
    protected final <O> void upcastState(Class<O> oldType, Function<? super O, ? extends S> upcast) {
        behavior().upcasts().addStateUpcast(oldType, state -> upcast.apply((O) state));
    }

    /**
     * Stores events of a new form in an earlier one, for as long as members of the former release serve, which cannot read the new one: {@code
     * downcast} makes the earlier event. To be called in the constructor, beside {@link #upcast} from that form. Without it, a request that stores such
     * an event fails, and is repeated, until the rollout is over: each time the handler runs, and what it sends to others is sent. Its timers and pipes
     * begin only when the event is stored.
     *
     * <pre>{@code
     * downcast(Added.class, FirstAdded.class, added -> new FirstAdded(added.by()));
     * }</pre>
     *
     * @param downcast a function of its argument alone
     */
    @SuppressWarnings("unchecked") // it gets only events of the class it was declared for
    protected final <N extends V, O> void downcast(
            Class<N> currentType, Class<O> oldType, Function<? super N, ? extends O> downcast) {
        behavior().upcasts().addDowncast(currentType, oldType, event -> downcast.apply((N) event));
    }

    /**
     * Says that {@link #apply} makes other states of the same events than in earlier releases: with the next version, states are made anew of all
     * events. To be called in the constructor. Not needed where the state has another form than before, as Muster sees that itself. Default 1.
     *
     * @param version from 1
     */
    protected final void applyVersion(int version) {
        behavior().upcasts().setApplyVersion(version);
    }

    /**
     * The state that follows {@code state} after {@code event}. Must be a function of its arguments alone: it is called before
     * the write, to see that it works, and again at each recovery.
     */
    protected abstract S apply(S state, V event);
}
