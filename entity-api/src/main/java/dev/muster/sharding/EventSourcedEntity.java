package dev.muster.sharding;

import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * An entity that stores events and computes its state from them (event sourcing). A handler validates a request and
 * records what happened with {@link #persist}, and {@link #apply} computes the next state from each event.
 *
 * <pre>{@code
 * public final class Counter extends EventSourcedEntity<Counter, Long, Counter.Added> {
 *     public sealed interface Command<R> extends Request<Counter, R> permits Add, Get {}
 *     public record Add(long by) implements Command<Long> {}
 *     public record Get() implements Command<Long> {}
 *
 *     public record Added(long by) {}
 *
 *     public Counter() {
 *         super(0L);
 *         on(Add.class, add -> persist(new Added(add.by())).thenReply(count -> count));
 *         on(Get.class, get -> reply(state()));
 *     }
 *
 *     protected Long apply(Long count, Added event) {
 *         return count + event.by();
 *     }
 * }
 * }</pre>
 *
 * <p>On activation, Muster recovers the state from the latest {@linkplain SnapshotSettings snapshot} and the events
 * after it. Events and states may consist of records, enums, sealed interfaces of these, and plain JDK values. Events
 * should be immutable. Only {@link #apply} may change a state in place.
 *
 * @param <E> the subclass itself
 * @param <S> the type of the state
 * @param <V> the type of the events: a record, or a sealed interface of records
 */
public abstract class EventSourcedEntity<E extends EventSourcedEntity<E, S, V>, S, V> extends Entity<E> {
    /**
     * Creates an entity with the given initial state.
     *
     * @param initialState the state before the first event, and after {@link #forget}
     */
    @SuppressWarnings("unchecked") // The runtime applies only events that were passed to persist(V...) or decoded as V.
    protected EventSourcedEntity(S initialState) {
        runtime().initEventSourced(initialState, (state, event) -> apply((S) state, (V) event));
    }

    /**
     * Returns the current state, which reflects all committed events.
     *
     * @throws IllegalStateException if called in the constructor, before the state has been recovered
     */
    @SuppressWarnings("unchecked") // The state is always the initial state, a result of apply, or a value decoded as S.
    protected final S state() {
        return (S) runtime().state();
    }

    /**
     * Prepares a write that appends events atomically and in order. The handler must finish it with
     * {@link Persisted#thenReply} or {@link Persisted#thenDone} and return that effect. Only the returned effect is
     * written, so pass all events to one call, or a list of them to {@link #persistAll}.
     *
     * <p>{@link #state} reflects the events once the write has committed. If the write fails, the caller gets
     * {@link WriteFailed} and the entity restarts from its stored state.
     *
     * @param events the events to append; pass none to store only outbox messages or reminders
     */
    @SafeVarargs
    @SuppressWarnings("varargs") // The array is only read.
    protected final Persisted<S> persist(V... events) {
        return prepareWrite(Arrays.asList(events));
    }

    /**
     * Like {@link #persist}, for a list of events.
     *
     * @param events the events to append, in order; the list is copied, and may be empty
     */
    // Not final, because an existing subclass may already declare this method. Not an overload of persist, because an
    // existing call with a generic argument could resolve to it.
    protected Persisted<S> persistAll(List<? extends V> events) {
        return prepareWrite(events);
    }

    private Persisted<S> prepareWrite(List<? extends V> events) {
        runtime().markWriteStarted();
        // A write is identified by its list, and List.copyOf would return an immutable argument itself.
        return new Persisted<>(this, List.of(events.toArray()));
    }

    /**
     * Prepares to erase the entity: its events, snapshots, reminders and stored replies, and its entry in the list of
     * {@linkplain Remember#ENTITIES remembered entities}. The handler must finish it with {@link Persisted#thenReply}
     * or {@link Persisted#thenDone} and return that effect.
     *
     * <pre>{@code
     * on(Close.class, close -> forget().thenDone());
     * }</pre>
     *
     * <p>The erasure commits in its turn, like any other write. It cancels the entity's timers and drops the results of
     * pending pipes. Stored outbox messages and calls are still delivered, but no handler gets their replies. The id can
     * be reused: the next request reaches a new entity in its initial state, which refuses the earlier idempotency keys
     * for 24 hours. The id itself stays in the store, so it should not contain personal data.
     *
     * <p>If the erasure fails, the caller gets {@link WriteFailed} and the entity restarts from its stored state.
     * Erasing is idempotent, so the request can be sent again, with a new key if it had one.
     */
    protected final Persisted<S> forget() {
        runtime().markWriteStarted();
        return new Persisted<>(this);
    }

    /**
     * Stores these keys of the {@link RequestContext} with every event, for example for an audit log. Consumers get
     * them from {@code EntityEvent.context()}, and feeds through {@link Feed#withContexts}. They are deleted and erased
     * with the event. Call this in the constructor. By default, events have no context.
     *
     * @throws IllegalArgumentException if a key is not valid
     * @throws IllegalStateException if the constructor has returned
     */
    protected void storeContextWithEvents(String... keys) {
        runtime().addStoredContextKeys(List.of(keys));
    }

    /**
     * Registers a conversion from an older version of an event to a current event, which is applied whenever a stored
     * event is read. Call this in the constructor. Keep the old version as a record with its old {@linkplain Wire wire
     * name} and version, and give the current record the next version:
     *
     * <pre>{@code
     * @Wire(version = 2) public record Added(long by, String reason) {}
     * @Wire("Added") record FirstAdded(long by) {}
     *
     * upcast(FirstAdded.class, old -> new Added(old.by(), "unknown"));
     * }</pre>
     *
     * <p>You need no upcast to remove a component, or to add one that may be null, 0 or false in old events.
     *
     * @param oldType a record that is no longer one of this entity's events, or a sealed interface of such records, of
     *     which those with a more specific upcast use that one
     * @param upcast a pure function; if it returns null, {@link #apply} receives null and event readers see a gap
     * @throws IllegalStateException if {@code oldType} already has an upcast
     */
    @SuppressWarnings("unchecked") // The decoder passes only instances of oldType to the function.
    protected final <O> void upcast(Class<O> oldType, Function<? super O, ? extends V> upcast) {
        runtime().addEventUpcast(oldType, event -> upcast.apply((O) event));
    }

    /**
     * Registers a conversion from an older version of the state, as stored in snapshots, to the current one. Call this
     * in the constructor. It works like {@link #upcast} does for events. A state that is a plain JDK value has version
     * 1.
     *
     * <p>You need this only if events have been {@linkplain SnapshotSettings#keptEvents() deleted}. Otherwise Muster
     * can recompute a changed state from the events.
     *
     * @param oldType a type with the {@linkplain Wire version} and components that the stored state has
     * @param upcast a pure function; if it returns null, the snapshot is not used
     * @throws IllegalStateException if {@code oldType} already has an upcast
     */
    @SuppressWarnings("unchecked") // The decoder passes only instances of oldType to the function.
    protected final <O> void upcastState(Class<O> oldType, Function<? super O, ? extends S> upcast) {
        runtime().addStateUpcast(oldType, state -> upcast.apply((O) state));
    }

    /**
     * Registers a conversion that stores an event in an older version during a rolling release, for as long as nodes of
     * the previous release cannot read the current one. Call this in the constructor, together with the matching
     * {@link #upcast}.
     *
     * <pre>{@code
     * downcast(Added.class, FirstAdded.class, added -> new FirstAdded(added.by()));
     * }</pre>
     *
     * <p>The downcast applies only to an event that the upcast gives back unchanged. For any other, and without a
     * downcast, the request is retried until the rollout is over or the request times out. Its handler runs on every
     * attempt, but its messages, timers and pipes take effect only when the event is stored.
     *
     * @param currentType the current version of the event, or a sealed interface for all of its events that have no
     *     more specific downcast
     * @param oldType the record that the previous release reads
     * @param downcast a pure function
     * @throws IllegalStateException if {@code currentType} already has a downcast
     */
    @SuppressWarnings("unchecked") // The function receives only events of currentType.
    protected final <N extends V, O> void downcast(
            Class<N> currentType, Class<O> oldType, Function<? super N, ? extends O> downcast) {
        runtime().addDowncast(currentType, oldType, event -> downcast.apply((N) event));
    }

    /**
     * Declares the version of the logic in {@link #apply}. Raise it when a release computes a different state from the
     * same events. Muster then ignores older snapshots and replays all events. Call this in the constructor.
     *
     * <p>Without this call, an entity replays its events after every change to the class files of the entity, its state
     * or its events, unless it has deleted some. With it, only the version counts. So declare it if {@code apply}
     * depends on other classes, or if the histories are too long to replay after each release.
     *
     * <p>You need not raise it when the structure of the state changes, because Muster detects that itself.
     *
     * @param version 1 or higher; an entity that does not declare it has version 1
     * @throws IllegalArgumentException if {@code version} is less than 1
     */
    protected final void applyVersion(int version) {
        runtime().setApplyVersion(version);
    }

    /**
     * Computes the state that results from applying one event.
     *
     * <p>The result must depend only on the arguments, because this runs more than once for each event: before the
     * write, so that an event that cannot be applied is never stored, and again during recovery. It may change
     * {@code state} in place, but must have no other side effects.
     *
     * @param state the state before the event
     * @param event the event to apply
     * @return the next state, never null
     */
    protected abstract S apply(S state, V event);
}
