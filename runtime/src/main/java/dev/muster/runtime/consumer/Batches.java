package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The function of a general consumer that handles several events in one call, each at least once.
 *
 * <pre>{@code
 * builder.consumer("mails", Order.class, Batches.of(500, events -> mailer.sendAll(events)));
 * }</pre>
 *
 * <p>A batch has the events that one share (partition) has read so far, in order, and never waits for more. It has at
 * most 512 KiB of stored events, unless a single event is larger. A {@linkplain EntityEvent#isGap gap} comes alone.
 *
 * <p>The events count as handled when the returned stage completes normally. After a failure, the share repeats them,
 * starting with a batch of one and doubling the size with each success. Only an event that fails alone stalls the
 * share. The functions run on the consumer's own threads and may block. Different shares call them concurrently.
 * Immutable.
 *
 * @param <V> the event type
 */
public final class Batches<V> {
    private static final int MAX_EVENTS = 10_000;

    /** The functions of one share, bound to its resource. */
    record Writer<V>(AutoCloseable resource, Function<List<EntityEvent<V>>, CompletionStage<?>> write) {}

    private final int maxEvents;
    private final boolean handlesErasures;
    private final Function<String, Writer<V>> opener;

    private Batches(int maxEvents, boolean handlesErasures, Function<String, Writer<V>> opener) {
        if (maxEvents < 1 || maxEvents > MAX_EVENTS) {
            throw new IllegalArgumentException("maxEvents must be between 1 and " + MAX_EVENTS + ", was " + maxEvents);
        }
        this.maxEvents = maxEvents;
        this.handlesErasures = handlesErasures;
        this.opener = opener;
    }

    /**
     * Creates a consumer's function for batches.
     *
     * @param maxEvents the size of the largest batch, from 1 to 10,000
     * @param onEvents handles an unmodifiable list that is never empty
     */
    public static <V> Batches<V> of(
            int maxEvents, Function<? super List<EntityEvent<V>>, ? extends CompletionStage<?>> onEvents) {
        Writer<V> writer = new Writer<>(() -> {}, onEvents::apply);
        return new Batches<>(maxEvents, false, share -> writer);
    }

    /**
     * Like {@link #of(int, Function)}, for a consumer that also handles erasures.
     *
     * @param onErasure handles one erasure, after the batches before it and before those that follow
     */
    public static <V> Batches<V> of(
            int maxEvents,
            Function<? super List<EntityEvent<V>>, ? extends CompletionStage<?>> onEvents,
            Function<? super EntityErasure, ? extends CompletionStage<?>> onErasure) {
        Writer<V> writer = new Writer<>(() -> {}, dispatch(onEvents::apply, onErasure::apply));
        return new Batches<>(maxEvents, true, share -> writer);
    }

    /**
     * Like {@link #of(int, Function)}, with a resource for each share, such as a connection. A share opens it when it
     * has a batch, and closes it after every failure and when it stops.
     *
     * <p>The node checks that it owns the share and holds its lease, both before and after {@code open}. If opening
     * revokes the earlier resources of the same name, a former owner therefore never writes after its successor.
     *
     * @param open gets the share's name, such as {@code shop|mails|Order|3}. It consists of the cluster, the consumer,
     *     the entity type and the share's number, so it is the same on every node and in every release
     */
    public static <V, R extends AutoCloseable> Batches<V> perShare(
            int maxEvents,
            Function<String, R> open,
            BiFunction<? super R, ? super List<EntityEvent<V>>, ? extends CompletionStage<?>> onEvents) {
        Objects.requireNonNull(open, "open");
        Objects.requireNonNull(onEvents, "onEvents");
        return new Batches<>(maxEvents, false, share -> {
            R resource = open.apply(share);
            return new Writer<>(resource, events -> onEvents.apply(resource, events));
        });
    }

    /** Like {@link #perShare(int, Function, BiFunction)}, for a consumer that also handles erasures. */
    public static <V, R extends AutoCloseable> Batches<V> perShare(
            int maxEvents,
            Function<String, R> open,
            BiFunction<? super R, ? super List<EntityEvent<V>>, ? extends CompletionStage<?>> onEvents,
            BiFunction<? super R, ? super EntityErasure, ? extends CompletionStage<?>> onErasure) {
        Objects.requireNonNull(open, "open");
        Objects.requireNonNull(onEvents, "onEvents");
        Objects.requireNonNull(onErasure, "onErasure");
        return new Batches<>(maxEvents, true, share -> {
            R resource = open.apply(share);
            return new Writer<V>(
                    resource,
                    dispatch(
                            events -> onEvents.apply(resource, events), erasure -> onErasure.apply(resource, erasure)));
        });
    }

    /**
     * Returns a function that handles only the events and gaps that pass a test. The others count as handled. Erasures
     * always pass.
     */
    public Batches<V> filter(Predicate<? super EntityEvent<V>> isWanted) {
        Objects.requireNonNull(isWanted, "isWanted");
        return new Batches<>(maxEvents, handlesErasures, share -> {
            Writer<V> writer = opener.apply(share);
            return new Writer<V>(writer.resource(), items -> {
                List<EntityEvent<V>> wanted = items.stream()
                        .filter(item -> ErasureItems.isErasure(item) || isWanted.test(item))
                        .toList();
                return wanted.isEmpty()
                        ? CompletableFuture.completedFuture(true)
                        : writer.write().apply(wanted);
            });
        });
    }

    private static <V> Function<List<EntityEvent<V>>, CompletionStage<?>> dispatch(
            Function<List<EntityEvent<V>>, CompletionStage<?>> onEvents,
            Function<EntityErasure, CompletionStage<?>> onErasure) {
        return items -> ErasureItems.isErasure(items.get(0))
                ? onErasure.apply(ErasureItems.toErasure(items.get(0)))
                : onEvents.apply(items);
    }

    int maxEvents() {
        return maxEvents;
    }

    boolean handlesErasures() {
        return handlesErasures;
    }

    Writer<V> open(String shareName) {
        return opener.apply(shareName);
    }
}
