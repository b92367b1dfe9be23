package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.bridge.ForwardedMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
 * <p>The function runs on the caller's thread, which waits up to a minute for each of its stages. Messages to entities are
 * checked as on a node, so one that cannot be encoded fails here too. Not thread safe.
 *
 * @param <E> the entity class
 * @param <V> its events
 */
public final class ConsumerKit<E extends Entity<E>, V> {
    /** What a consumer has sent to an entity. */
    public record Message(Class<?> type, String id, Request<?, ?> request) {}

    /** A database may have served other kits before. */
    private final ShareId shareId = new ShareId("kit|" + UUID.randomUUID(), 0);

    private final List<EntityEvent<V>> eventLog = new ArrayList<>();
    /** How many events of each entity the log has. */
    private final Map<String, Integer> eventCountsByEntity = new HashMap<>();

    private final List<Message> sent;
    private final ConsumerTarget<V> target;
    private EventOffset currentOffset = EventOffset.START;

    /** Work for the caller's thread, which stands in for the consumer's own threads. */
    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

    private ConsumerKit(Function<Executor, ConsumerTarget<V>> targetFactory, List<Message> sent) {
        this.target = targetFactory.apply(tasks::add);
        this.sent = sent;
    }

    /** One that sends messages to entities: see {@link #sent}. */
    public static <E extends EventSourcedEntity<E, S, V>, S, V> ConsumerKit<E, V> of(
            Class<E> type, BiConsumer<? super EntityEvent<V>, ? super Sender> function) {
        List<Message> sent = new ArrayList<>();
        Set<String> forwardedEventKeys = new HashSet<>();
        SequentialTarget.EventHandler<V> eventHandler = (batch, event) -> {
            List<Message> messages = CollectingSender.collectMessages(function, event, ConsumerKit::toValidatedMessage);
            if (!messages.isEmpty() && forwardedEventKeys.add(event.key())) {
                sent.addAll(messages);
            }
            return CompletableFuture.completedFuture(null);
        };
        return new ConsumerKit<>(executor -> new SequentialTarget<>(executor, eventHandler), sent);
    }

    /** One that writes to an SQL database, with the transactions and tables that it has on a node. */
    public static <E extends EventSourcedEntity<E, S, V>, S, V> ConsumerKit<E, V> of(Class<E> type, Sql<V> database) {
        return new ConsumerKit<>(executor -> new SqlTarget<>(executor, database), List.of());
    }

    /** One that does anything else, at least once. */
    public static <E extends EventSourcedEntity<E, S, V>, S, V> ConsumerKit<E, V> of(
            Class<E> type, Function<? super EntityEvent<V>, ? extends CompletionStage<?>> function) {
        return new ConsumerKit<>(
                executor -> new SequentialTarget<>(executor, (batch, event) -> function.apply(event)), List.of());
    }

    /**
     * Has the consumer handle what an entity has stored since it was read last. The events have the entity's virtual time of this call.
     *
     * @throws IllegalStateException when the function fails, with the key of the event and the cause; the next call tries that event again, as a node would
     * @throws IllegalArgumentException when the entity has fewer events than before, as it was erased
     */
    @SuppressWarnings("unchecked") // an entity of the class E stores events V
    public void read(EntityKit<E> entityKit) {
        String id = entityKit.persistenceId();
        List<Object> events = entityKit.events();
        int knownCount = eventCountsByEntity.getOrDefault(id, 0);
        if (events.size() < knownCount) {
            throw new IllegalArgumentException("[" + id + "] had " + knownCount + " events but now has " + events.size()
                    + ", so it was erased; create a new ConsumerKit");
        }
        for (int index = knownCount; index < events.size(); index++) {
            EventOffset offset = new EventOffset(Integer.toString(eventLog.size() + 1));
            eventLog.add(new EntityEvent<>(id, index + 1L, entityKit.now(), offset, (V) events.get(index)));
        }
        eventCountsByEntity.put(id, events.size());
        handlePendingEvents();
    }

    /**
     * The consumer's node dies before it has stored how far it has come, and another goes on. A consumer that is neither into entities nor into SQL
     * gets every event again.
     *
     * @throws IllegalStateException when the function fails, with the cause
     */
    public void restart() {
        currentOffset = EventOffset.START;
        handlePendingEvents();
    }

    /** All that the consumer has sent to entities so far, in order. */
    public List<Message> sent() {
        return List.copyOf(sent);
    }

    private static <T extends Entity<T>> Message toValidatedMessage(Class<T> type, String id, Request<T, ?> request) {
        ForwardedMessage.requireSendable(type, id, request);
        return new Message(type, id, request);
    }

    private void handlePendingEvents() {
        BatchControl control = new BatchControl(() -> false);
        try {
            currentOffset = runTasksUntilDone(target.readStartOffset(shareId, currentOffset, control), control);
        } catch (CompletionException failed) {
            throw new IllegalStateException(
                    "the consumer failed to read its offset: " + ConsumerFailures.describe(failed),
                    ConsumerFailures.unwrap(failed));
        }
        int next = currentOffset.equals(EventOffset.START) ? 0 : Integer.parseInt(currentOffset.text());
        while (next < eventLog.size()) {
            List<EntityEvent<V>> events =
                    List.copyOf(eventLog.subList(next, Math.min(eventLog.size(), next + ShareReader.MAX_BATCH_SIZE)));
            EventBatch<V> batch = new EventBatch<>(shareId, 0, ShareLayout.RANGES, currentOffset, events, control);
            ConsumerTarget.BatchOutcome batchOutcome = runTasksUntilDone(target.handleBatch(batch), control);
            currentOffset = batch.offsetAfter(batchOutcome.handledCount());
            next += batchOutcome.handledCount();
            Throwable failure = batchOutcome.failure();
            if (failure != null) {
                throw new IllegalStateException(
                        "the consumer failed to handle the event ["
                                + eventLog.get(next).key() + "]: " + ConsumerFailures.describe(failure),
                        failure);
            }
        }
    }

    /** Runs the target's tasks on this thread until the stage completes. */
    private <T> T runTasksUntilDone(CompletionStage<T> stage, BatchControl control) {
        CompletableFuture<T> result = stage.toCompletableFuture();
        CompletionStage<?> unused = result.whenComplete((value, failure) -> tasks.add(() -> {}));
        try {
            while (!result.isDone()) {
                Runnable task = tasks.poll(1, TimeUnit.MINUTES);
                if (task == null) {
                    control.abortWithTimeout(
                            new TimeoutException("the consumer's stage did not complete within a minute"));
                } else {
                    task.run();
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for the consumer", interrupted);
        }
        return result.join();
    }
}
