package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.EventWithContext;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.bridge.ForwardedMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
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
 * Runs one consumer in a unit test, without a cluster. The kit feeds the consumer the events that entities in
 * {@link EntityKit}s have stored.
 *
 * <pre>{@code
 * ConsumerKit<Order, Order.Placed> mails =
 *         ConsumerKit.of(Order.class, event -> mailer.send(event.key(), event.event()));
 * order.ask(new Order.Place("ann", 500));
 * mails.read(order);
 * mails.restart();
 * assertThat(mailer.sent()).hasSize(1);
 * }</pre>
 *
 * <p>The consumer's function runs on the calling thread, which waits up to one minute for each stage that the function
 * returns. Messages to entities are validated as they are on a node, so a message that cannot be encoded fails here
 * too. Not thread safe.
 *
 * @param <E> the entity class whose events are consumed
 * @param <V> the event type
 */
public final class ConsumerKit<E extends Entity<E>, V> {
    /**
     * A message that the consumer has sent to an entity.
     *
     * @param type the receiver's entity class
     * @param id the receiver's entity id
     * @param request the message itself
     */
    public record Message(Class<?> type, String id, Request<?, ?> request) {}

    /** The id is random because the database may already contain the offsets of other kits. */
    private final ShareId shareId = new ShareId("kit|" + UUID.randomUUID(), 0);

    /** The simulated event log, by position. */
    private final NavigableMap<Integer, EntityEvent<V>> eventLog = new TreeMap<>();

    private final Map<String, Long> lastSequenceNrs = new HashMap<>();
    private int lastPosition;

    private final List<Message> sent;
    private final ConsumerTarget<V> target;
    private final boolean handlesErasures;
    private EventOffset currentOffset = EventOffset.START;

    /** Tasks for the calling thread, which replaces the consumer's thread pool. */
    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

    private ConsumerKit(
            Function<Executor, ConsumerTarget<V>> targetFactory, List<Message> sent, boolean handlesErasures) {
        this.handlesErasures = handlesErasures;
        this.target = targetFactory.apply(tasks::add);
        this.sent = sent;
    }

    /**
     * Creates a kit for a consumer that sends messages to entities. The messages are not delivered; inspect them with
     * {@link #sent}. As on a node, the messages for an event are sent only once, even after {@link #restart}.
     *
     * @param type the entity class whose events are consumed
     * @param function called for each event, with a {@link Sender} for its messages
     */
    public static <E extends EventSourcedEntity<E, S, V>, S, V> ConsumerKit<E, V> of(
            Class<E> type, BiConsumer<? super EntityEvent<V>, ? super Sender> function) {
        return forEntities(function, false);
    }

    /**
     * Like {@link #of(Class, BiConsumer)}, for a consumer that also handles erasures.
     *
     * @param onEvent called for each event
     * @param onErasure called when {@link #read} finds that the entity was erased
     */
    public static <E extends EventSourcedEntity<E, S, V>, S, V> ConsumerKit<E, V> of(
            Class<E> type,
            BiConsumer<? super EntityEvent<V>, ? super Sender> onEvent,
            BiConsumer<? super EntityErasure, ? super Sender> onErasure) {
        return forEntities(ErasureItems.<V>dispatch(onEvent, onErasure), true);
    }

    private static <E extends Entity<E>, V> ConsumerKit<E, V> forEntities(
            BiConsumer<? super EntityEvent<V>, ? super Sender> function, boolean handlesErasures) {
        List<Message> sent = new ArrayList<>();
        Set<String> forwardedEventKeys = new HashSet<>();
        SequentialTarget.EventHandler<V> eventHandler = (batch, event) -> {
            List<Message> messages = CollectingSender.collectMessages(function, event, ConsumerKit::toValidatedMessage);
            if (!messages.isEmpty() && forwardedEventKeys.add(event.key())) {
                sent.addAll(messages);
            }
            return CompletableFuture.completedFuture(null);
        };
        return new ConsumerKit<>(executor -> new SequentialTarget<>(executor, eventHandler), sent, handlesErasures);
    }

    /**
     * Creates a kit for a consumer that writes to an SQL database. It uses the same transactions and offset tables as
     * on a node, and creates the tables if they are missing.
     *
     * @param type the entity class whose events are consumed
     * @param database the data source and the writer, from {@link Sql#in}
     */
    public static <E extends EventSourcedEntity<E, S, V>, S, V> ConsumerKit<E, V> of(Class<E> type, Sql<V> database) {
        return new ConsumerKit<>(
                executor -> new SqlTarget<>(executor, database), List.of(), database.handlesErasures());
    }

    /**
     * Creates a kit for a general consumer, whose function is called at least once for each event.
     *
     * @param type the entity class whose events are consumed
     * @param function handles one event; the event counts as handled when the returned stage completes normally
     */
    public static <E extends EventSourcedEntity<E, S, V>, S, V> ConsumerKit<E, V> of(
            Class<E> type, Function<? super EntityEvent<V>, ? extends CompletionStage<?>> function) {
        return forFunction(function, false);
    }

    /**
     * Like {@link #of(Class, Function)}, for a consumer that also handles erasures.
     *
     * @param onEvent handles one event
     * @param onErasure called when {@link #read} finds that the entity was erased
     */
    public static <E extends EventSourcedEntity<E, S, V>, S, V> ConsumerKit<E, V> of(
            Class<E> type,
            Function<? super EntityEvent<V>, ? extends CompletionStage<?>> onEvent,
            Function<? super EntityErasure, ? extends CompletionStage<?>> onErasure) {
        return forFunction(ErasureItems.<V>dispatch(onEvent, onErasure), true);
    }

    /**
     * Creates a kit for a general consumer that takes batches. A batch has only events of one call of {@link #read} or
     * {@link #restart}, and is not limited in bytes. {@link #restart} closes the share's resource, if it has one.
     */
    public static <E extends EventSourcedEntity<E, S, V>, S, V> ConsumerKit<E, V> of(
            Class<E> type, Batches<V> batches) {
        return new ConsumerKit<>(
                executor -> new BatchTarget<>("kit", executor, batches), List.of(), batches.handlesErasures());
    }

    private static <E extends Entity<E>, V> ConsumerKit<E, V> forFunction(
            Function<? super EntityEvent<V>, ? extends CompletionStage<?>> function, boolean handlesErasures) {
        return new ConsumerKit<>(
                executor -> new SequentialTarget<>(executor, (batch, event) -> function.apply(event)),
                List.of(),
                handlesErasures);
    }

    /**
     * Passes the events that an entity has stored since the last call to the consumer, and returns when all of them are
     * handled. Each new event gets the entity's current virtual time as its timestamp. If the entity was erased since the
     * last call, a consumer that handles erasures first receives the latest erasure.
     *
     * @param entityKit the kit of the entity whose events to read
     * @throws IllegalStateException if the consumer fails. The exception contains the event's key and the cause, and
     *     the next call retries that event, as a node would
     * @throws IllegalArgumentException if the entity has fewer events than at the last call because it was erased,
     *     and the consumer does not handle erasures
     */
    public void read(EntityKit<E> entityKit) {
        String id = entityKit.persistenceId();
        List<EventWithContext<Object>> events = entityKit.eventsWithContexts();
        long generationStart = handlesErasures ? entityKit.erasureCount() * JournalGenerations.SPAN : 0;
        if (generationStart > lastSequenceNrs.getOrDefault(id, 0L)) {
            eventLog.values().removeIf(item -> item.persistenceId().equals(id));
            append(entityKit, generationStart, ConsumerLog.Erasure.INSTANCE, RequestContext.empty());
        }
        int knownCount = (int) (lastSequenceNrs.getOrDefault(id, 0L) - generationStart);
        if (events.size() < knownCount) {
            throw new IllegalArgumentException("[" + id + "] had " + knownCount + " events but now has " + events.size()
                    + ", so it was erased; add an erasure handler, or create a new ConsumerKit");
        }
        for (int index = knownCount; index < events.size(); index++) {
            append(
                    entityKit,
                    generationStart + index + 1,
                    events.get(index).event(),
                    events.get(index).context());
        }
        handlePendingEvents();
    }

    @SuppressWarnings("unchecked") // An entity of class E stores only values of V, and see ErasureItems.
    private void append(EntityKit<E> entityKit, long sequenceNr, Object payload, RequestContext context) {
        EventOffset offset = new EventOffset(Integer.toString(++lastPosition));
        eventLog.put(
                lastPosition,
                new EntityEvent<>(
                        entityKit.persistenceId(), sequenceNr, entityKit.now(), offset, (V) payload, context.asMap()));
        lastSequenceNrs.put(entityKit.persistenceId(), sequenceNr);
    }

    /**
     * Simulates a failover in which the consumer's node crashes before storing its offset and another node takes over.
     * A general consumer handles every event again. For an entity consumer or an SQL consumer, no event takes effect
     * twice. As on a node, erased events are gone, and an erasure is not repeated after a later event with its id.
     *
     * @throws IllegalStateException if the consumer fails; the exception contains the cause
     */
    public void restart() {
        Set<String> seenIds = new HashSet<>();
        eventLog.headMap(currentPosition(), true)
                .descendingMap()
                .values()
                .removeIf(item -> !seenIds.add(item.persistenceId()) && ErasureItems.isErasure(item));
        currentOffset = EventOffset.START;
        target.release(shareId);
        handlePendingEvents();
    }

    /**
     * Returns an immutable copy of all messages that the consumer has sent to entities so far, in order. The list is
     * always empty for SQL consumers and general consumers.
     */
    public List<Message> sent() {
        return List.copyOf(sent);
    }

    private static <T extends Entity<T>> Message toValidatedMessage(
            Class<T> type, String id, Request<T, ?> request, RequestContext context) {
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
        for (List<EntityEvent<V>> events = nextBatch(); !events.isEmpty(); events = nextBatch()) {
            EventBatch<V> batch = new EventBatch<>(shareId, 0, ShareLayout.RANGES, currentOffset, events, control);
            ConsumerTarget.BatchOutcome batchOutcome = runTasksUntilDone(target.handleBatch(batch), control);
            currentOffset = batch.offsetAfter(batchOutcome.handledCount());
            Throwable failure = batchOutcome.failure();
            if (failure != null) {
                EntityEvent<V> failed = events.get(batchOutcome.handledCount());
                throw new IllegalStateException(
                        "the consumer failed to handle the " + (ErasureItems.isErasure(failed) ? "erasure" : "event")
                                + " [" + failed.key() + "]: " + ConsumerFailures.describe(failure),
                        failure);
            }
        }
    }

    private int currentPosition() {
        return currentOffset.equals(EventOffset.START) ? 0 : Integer.parseInt(currentOffset.text());
    }

    private List<EntityEvent<V>> nextBatch() {
        return eventLog.tailMap(currentPosition(), false).values().stream()
                .limit(target.maxBatchSize())
                .toList();
    }

    /** Runs the target's tasks on the current thread until the stage completes, and returns its result. */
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
