package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * One consumer under test, without a cluster. It gets the events that entities in {@link EntityKit}s have stored.
 *
 * <pre>{@code
 * ConsumerKit<Order, Order.Placed> mails = ConsumerKit.of(Order.class, event -> mailer.send(event.key(), event.event()));
 * order.ask(new Order.Place("ann", 500));
 * mails.read(order);
 * mails.restart();
 * assertThat(mailer.sent()).hasSize(1);
 * }</pre>
 *
 * <p>The function runs on the caller's thread, which waits for its stages, a minute at most. Not thread safe.
 *
 * @param <E> the entity class
 * @param <V> its events
 */
public final class ConsumerKit<E extends Entity<E>, V> {
    /** What a consumer has sent to an entity. */
    public record Message(Class<?> type, String id, Request<?, ?> request) {}

    /** A database may have served other kits before. */
    private final Part part = new Part("kit|" + UUID.randomUUID(), 0);

    private final List<EntityEvent<V>> log = new ArrayList<>();
    /** How many events of each entity the log has. */
    private final Map<String, Integer> lengths = new HashMap<>();

    private final List<Message> sent;
    private final Target<V> target;
    private EventOffset reached = EventOffset.START;

    private ConsumerKit(Target<V> target, List<Message> sent) {
        this.target = target;
        this.sent = sent;
    }

    /** One that sends messages to entities: see {@link #sent}. */
    public static <E extends EventSourcedEntity<E, S, V>, S, V> ConsumerKit<E, V> of(
            Class<E> type, BiConsumer<? super EntityEvent<V>, ? super Sender> function) {
        List<Message> sent = new ArrayList<>();
        Set<String> counted = new HashSet<>();
        InTurn.Handler<V> handler = (part, run, event) -> {
            List<Message> messages = new ArrayList<>();
            function.accept(event, new Sender() {
                @Override
                public <T extends Entity<T>> void send(Class<T> to, String id, Request<T, ?> message) {
                    messages.add(new Message(to, id, message));
                }
            });
            if (!messages.isEmpty() && counted.add(event.key())) {
                sent.addAll(messages);
            }
            return CompletableFuture.completedFuture(null);
        };
        return new ConsumerKit<>(new InTurn<>(Runnable::run, handler), sent);
    }

    /** One that writes to an SQL database, with the transactions and tables that it has on a node. */
    public static <E extends EventSourcedEntity<E, S, V>, S, V> ConsumerKit<E, V> of(Class<E> type, Sql<V> database) {
        return new ConsumerKit<>(new IntoSql<>(Runnable::run, database), List.of());
    }

    /** One that does anything else, at least once. */
    public static <E extends EventSourcedEntity<E, S, V>, S, V> ConsumerKit<E, V> of(
            Class<E> type, Function<? super EntityEvent<V>, ? extends CompletionStage<?>> function) {
        return new ConsumerKit<>(new InTurn<>(Runnable::run, (part, run, event) -> function.apply(event)), List.of());
    }

    /**
     * Has the consumer handle what an entity has stored since it was read last. The events have the entity's virtual time of this call.
     *
     * @throws IllegalStateException when the function fails, with the cause; the next call tries that event again, as a node would
     * @throws IllegalArgumentException when the entity has fewer events than before, as it was erased
     */
    @SuppressWarnings("unchecked") // an entity of the class E stores events V
    public void read(EntityKit<E> source) {
        String id = source.persistenceId();
        List<Object> events = source.events();
        int known = lengths.getOrDefault(id, 0);
        if (events.size() < known) {
            throw new IllegalArgumentException(
                    "[" + id + "] had " + known + " events and has " + events.size() + " now; take a new ConsumerKit");
        }
        for (int index = known; index < events.size(); index++) {
            EventOffset offset = new EventOffset(Integer.toString(log.size() + 1));
            log.add(new EntityEvent<>(id, index + 1L, source.now(), offset, (V) events.get(index)));
        }
        lengths.put(id, events.size());
        catchUp();
    }

    /**
     * The consumer's node dies before it has stored how far it has come, and another goes on. A consumer that is neither into entities nor into SQL
     * gets every event again.
     *
     * @throws IllegalStateException when the function fails, with the cause
     */
    public void restart() {
        reached = EventOffset.START;
        catchUp();
    }

    /** All that the consumer has sent to entities so far, in order. */
    public List<Message> sent() {
        return List.copyOf(sent);
    }

    private void catchUp() {
        EventOffset from = await(target.open(part, reached));
        int first = from.equals(EventOffset.START) ? 0 : Integer.parseInt(from.text());
        if (first == log.size()) {
            return;
        }
        List<EntityEvent<V>> events = List.copyOf(log.subList(first, log.size()));
        Target.Outcome outcome = await(target.handle(new Batch<>(part, 0, from, events, () -> false, event -> {})));
        reached = outcome.reached() == null ? from : outcome.reached();
        if (outcome.failure() != null) {
            throw new IllegalStateException("the consumer has failed: " + outcome.failure(), outcome.failure());
        }
    }

    private static <T> T await(CompletionStage<T> stage) {
        return stage.toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
    }
}
