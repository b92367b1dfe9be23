package dev.muster.sharding;

import dev.muster.sharding.testkit.KitHost;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * One entity under test, without a cluster and in milliseconds.
 *
 * <pre>{@code
 * EntityKit<Counter> kit = EntityKit.of(Counter::new, "c1");
 * assertThat(kit.ask(new Counter.Add(3)).reply()).isEqualTo(3L);
 * kit.restart();
 * assertThat(kit.state()).isEqualTo(3L);
 * }</pre>
 *
 * <p>Requests, replies, events and states pass through the real encoding, so what cannot travel fails here. Time is virtual: it
 * begins with 2026 in UTC, and moves only with {@link #advance}. An entity that is idle for as long as its settings say leaves memory, as in a
 * cluster, and the next request brings it back. What a pipe delivers, and what the entity sends itself, is handled with the same call
 * or the next one. What it sends to others is recorded: see {@link #sent}. Not thread safe.
 *
 * @param <E> the entity class
 */
public final class EntityKit<E extends Entity<E>> {
    private final List<Sent> sent = new ArrayList<>();
    private final KitHost<E> host;

    private EntityKit(Supplier<E> factory, String id, EntitySettings settings) {
        host = new KitHost<>(factory, Entity::behavior, id, settings, message -> sent.add(new Sent(message)));
    }

    /**
     * Starts an entity that has nothing stored yet.
     *
     * @throws IllegalArgumentException when a request has no handler, or a type cannot be serialized
     */
    public static <E extends Entity<E>> EntityKit<E> of(Supplier<E> factory, String id) {
        return of(factory, id, EntitySettings.defaults());
    }

    /** The same with the settings that the entity has on its nodes. */
    public static <E extends Entity<E>> EntityKit<E> of(Supplier<E> factory, String id, EntitySettings settings) {
        return new EntityKit<>(factory, id, settings);
    }

    /**
     * Sends a request and carries out what the entity decides.
     *
     * @throws EntityFailed when the handler throws; as in a cluster, the entity has restarted from what is stored by then
     * @throws Overloaded when 1000 pipes are under way
     * @throws UnserializableMessage when the request, its reply, an event or a state cannot be encoded
     */
    public <R> Outcome<R> ask(Request<E, R> request) {
        Outcome<R> outcome = new Outcome<>();
        outcome.addEvents(host.ask(request, outcome::complete));
        return outcome;
    }

    /**
     * The same for a request with a key, which runs once: see {@link EntityRef#once(String)}.
     *
     * @throws IllegalStateException when the entity stores nothing
     */
    public <R> Outcome<R> askOnce(String key, Request<E, R> request) {
        Outcome<R> outcome = new Outcome<>();
        outcome.addEvents(host.askOnce(key, request, outcome::complete));
        return outcome;
    }

    /** Passivates the entity and starts it again from what is stored. Timers end; {@link Entity#onActivate} runs again. */
    public void restart() {
        host.restartAt(host.now());
    }

    /** The same at another time, which may be earlier than now. */
    public void restartAt(Instant now) {
        host.restartAt(now);
    }

    /**
     * Starts the entity from events that an earlier release has stored, in the place of all that was stored here. Each is a record as it was then:
     * one that {@link EventSourcedEntity#upcast} is declared for, a present one, or one that the test declares with the name of a present one.
     *
     * <pre>{@code
     * kit.restartFromEvents(new FirstAdded(3), new Added(4, "gift"));
     * }</pre>
     *
     * @throws UnserializableMessage when the entity cannot read one of them
     */
    public void restartFromEvents(Object... events) {
        host.restartFromEvents(List.of(events));
    }

    /**
     * The same from a state: that of a {@link DurableEntity}, or of an {@link EventSourcedEntity} whose events are deleted.
     *
     * @throws UnserializableMessage when the entity cannot read it, or needs the events
     */
    public void restartFromState(Object state) {
        host.restartFromState(state);
    }

    /** The name under which its events are stored: its type and its id, as in {@code Order|17}. */
    public String persistenceId() {
        return host.persistenceId();
    }

    /** The virtual time, which is what {@link Entity#now} says. */
    public Instant now() {
        return host.now();
    }

    /**
     * The state.
     *
     * @throws IllegalStateException when the entity keeps none
     */
    public Object state() {
        return host.state();
    }

    /** All events written so far, in order. */
    public List<Object> events() {
        return host.events();
    }

    /** All requests that the entity sent to others so far, in order. */
    public List<Sent> sent() {
        host.runPendingTasks();
        return List.copyOf(sent);
    }

    /** Lets virtual time pass: fires the timers that fall due, in order, and has the entity leave memory when it has been idle. */
    public void advance(Duration duration) {
        host.advance(duration);
    }
}
