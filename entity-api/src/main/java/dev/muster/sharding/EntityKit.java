package dev.muster.sharding;

import dev.muster.entityapi.spi.KitRuntime;
import dev.muster.membership.marker.Internal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Runs one entity or workflow in a unit test, without a cluster or a store and in virtual time.
 *
 * <pre>{@code
 * EntityKit<Counter> kit = EntityKit.of(Counter::new, "c1");
 * assertThat(kit.ask(new Counter.Add(3)).reply()).isEqualTo(3L);
 * kit.restart();
 * assertThat(kit.state()).isEqualTo(3L);
 * }</pre>
 *
 * <p>Requests, replies, events and states pass through the same encoding and size limits as on a node, so a type that
 * cannot be serialized fails in the test too.
 *
 * <p>Virtual time starts at 2026-01-01T00:00:00Z and changes only through {@link #advance} and {@link #restartAt}. An
 * entity that stays idle long enough is passivated, as on a node, and the next request reactivates it.
 *
 * <p>The kit runs no other entities. It records the requests sent to them in {@link #sent}, and the test responds on
 * their behalf. Such responses, pipe results and requests that the entity sends to itself are queued, and are processed
 * by {@link #ask}, {@link #askOnce}, {@link #advance} and {@link #sent}. {@link #state} and {@link #events} only read,
 * so call {@code advance(Duration.ZERO)} first if something may be queued.
 *
 * <p>The entity's code runs on the test's thread. This class is not thread safe.
 *
 * @param <E> the entity class
 */
public final class EntityKit<E extends Entity<E>> {
    private final List<Sent> sent = new ArrayList<>();
    private final KitRuntime<E> host;

    private EntityKit(Supplier<E> factory, String id, EntitySettings settings) {
        host = Wiring.hosts().newKit(factory, id, settings, message -> sent.add(new Sent(message)));
    }

    /**
     * Creates a kit with the default settings and activates an entity that has nothing stored yet.
     *
     * @param factory creates a new instance for each activation
     * @param id the entity's id
     * @throws IllegalArgumentException if a request has no handler, or a type cannot be serialized
     */
    public static <E extends Entity<E>> EntityKit<E> of(Supplier<E> factory, String id) {
        return of(factory, id, EntitySettings.defaults());
    }

    /**
     * Like {@link #of(Supplier, String)}, with the settings that the entity type has in production. The kit applies
     * their idle time and ask timeout.
     */
    public static <E extends Entity<E>> EntityKit<E> of(Supplier<E> factory, String id, EntitySettings settings) {
        return new EntityKit<>(factory, id, settings);
    }

    /**
     * Sends a request, runs its handler and applies the effect before returning. Queued responses and pipe results are
     * processed before and after the request.
     *
     * @return the reply or rejection, and the events that the request wrote
     * @throws EntityFailed if the handler throws; as on a node, the entity has restarted from its stored state by then
     * @throws Overloaded if the entity has 1000 pending pipes
     * @throws NotOwner if the request needs room in a full outbox; a node would queue it instead
     * @throws UnserializableMessage if the request, its reply, an event or the state cannot be encoded
     */
    public <R> Outcome<R> ask(Request<E, R> request) {
        Outcome<R> outcome = new Outcome<>();
        outcome.addEvents(host.ask(request, outcome::complete));
        return outcome;
    }

    /** Like {@link #ask(Request)}, for a request with a context. */
    public <R> Outcome<R> ask(RequestContext context, Request<E, R> request) {
        return context.runAsCurrent(() -> ask(request));
    }

    /** Like {@link #askOnce(String, Request)}, for a request with a context. */
    public <R> Outcome<R> askOnce(RequestContext context, String key, Request<E, R> request) {
        return context.runAsCurrent(() -> askOnce(key, request));
    }

    /**
     * Like {@link #ask}, with an idempotency key: a repeated request gets the stored reply and does not run the
     * handler. See {@link EntityRef#once(String)}.
     *
     * @param key the idempotency key, of 1 to 200 characters
     * @throws IllegalStateException if the entity type stores nothing
     */
    public <R> Outcome<R> askOnce(String key, Request<E, R> request) {
        Outcome<R> outcome = new Outcome<>();
        outcome.addEvents(host.askOnce(key, request, outcome::complete));
        return outcome;
    }

    /**
     * Passivates the entity and recovers a new instance from what it has stored. Timers are canceled, queued pipe
     * results are dropped, and {@link Entity#onActivate} runs again.
     */
    public void restart() {
        host.restartAt(host.now());
    }

    /**
     * Like {@link #restart}, but also sets the virtual time.
     *
     * @param now the new time, which may be earlier than the current one
     */
    public void restartAt(Instant now) {
        host.restartAt(now);
    }

    /**
     * Replaces everything that the kit has stored with the given events, and recovers the entity from them. Use this to
     * test that the entity can read the events of an earlier release:
     *
     * <pre>{@code
     * kit.restartFromEvents(new FirstAdded(3), new Added(4, "gift"));
     * }</pre>
     *
     * @param events the events as they were stored. Each is a record that has an {@linkplain EventSourcedEntity#upcast
     *     upcast}, a current event, or a record that the test declares with the {@linkplain Wire wire name} of a
     *     current event
     * @throws UnserializableMessage if the entity cannot read one of the events
     */
    public void restartFromEvents(Object... events) {
        host.restartFromEvents(List.of(events));
    }

    /**
     * Replaces everything that the kit has stored with the given state, and recovers the entity from it. Use this to
     * test that the entity can read the state of an earlier release. For an {@link EventSourcedEntity}, it simulates a
     * snapshot whose events have been deleted.
     *
     * @throws UnserializableMessage if the entity cannot read the state, or would need the deleted events
     */
    public void restartFromState(Object state) {
        host.restartFromState(state);
    }

    /**
     * Returns the id under which the entity's events are stored. It consists of the type name and the entity id, as in
     * {@code Order|17}.
     */
    @Internal
    public String persistenceId() {
        return host.persistenceId();
    }

    /** Returns the virtual time, which {@link Entity#now} returns too. */
    public Instant now() {
        return host.now();
    }

    /**
     * Returns the entity's current state. This does not process queued responses or pipe results; call
     * {@code advance(Duration.ZERO)} first to include their effects.
     *
     * @throws IllegalStateException if the entity type stores nothing
     */
    public Object state() {
        return host.state();
    }

    /**
     * Returns all events written so far, in order. This does not process queued responses or pipe results; call
     * {@code advance(Duration.ZERO)} first to include their effects.
     */
    public List<Object> events() {
        return host.events().stream().map(EventWithContext::event).toList();
    }

    /** Like {@link #events}, with the request context that is stored with each event. */
    @Internal
    public List<EventWithContext<Object>> eventsWithContexts() {
        return host.events();
    }

    /** Returns how often the entity has been erased. Like {@link #events}, this processes nothing that is queued. */
    @Internal
    public int erasureCount() {
        return host.erasureCount();
    }

    /**
     * Processes queued responses and pipe results, then returns all asks, tells and outbox messages that the entity has
     * sent to other entities so far, in order. Requests that it sent to itself, and messages that it
     * {@linkplain #published published}, are not included.
     */
    public List<Sent> sent() {
        host.processQueuedInputs();
        return List.copyOf(sent);
    }

    /**
     * Processes queued responses and pipe results, then returns all messages that the entity has published to a topic
     * so far, in order. The kit accepts every message immediately.
     *
     * @param topic the name that the entity passed to {@link Entity#topic}
     * @param type the class that it passed
     * @throws UnserializableMessage if a message was published with another type
     */
    public <T> List<T> published(String topic, Class<T> type) {
        return host.published(topic, type);
    }

    /**
     * Processes queued responses and pipe results, then advances virtual time. Timers, reminders and ask timeouts that
     * become due fire in order, and the entity is passivated if it stays idle long enough.
     *
     * @param duration how far to advance; {@link Duration#ZERO} processes only what is queued or already due
     * @throws EntityFailed if a handler throws
     */
    public void advance(Duration duration) {
        host.advance(duration);
    }

    KitRuntime<E> runtime() {
        return host;
    }
}
