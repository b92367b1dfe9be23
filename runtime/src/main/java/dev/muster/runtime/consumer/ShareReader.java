package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.runtime.EntityEvents;
import dev.muster.runtime.consumer.Target.Outcome;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.SinkQueueWithCancel;
import org.jspecify.annotations.Nullable;

/**
 * Reads the events of one share, some at a time, and gives them to the target: {@link #read}, then {@link #handle}, and so on until one fails. Thread safe
 * as far as its owner waits for each.
 */
final class ShareReader<V> {
    /** So many events are handled together at most. */
    private static final int MOST = 100;

    private final ClassicActorSystemProvider system;
    private final EntityEvents<V> events;
    private final Target<V> target;
    private final Part part;
    private final long run;
    private final CompletionStage<?> former;
    private final CompletableFuture<Instant> closed = new CompletableFuture<>();
    private EventOffset offset;
    private @Nullable SinkQueueWithCancel<List<EntityEvent<V>>> queue;
    private volatile List<EntityEvent<V>> read = List.of();
    /** The event that the target is at, or was at last. */
    private volatile @Nullable EntityEvent<V> inHand;
    /** Ends with what is being handled. */
    private volatile CompletionStage<?> handled;

    /**
     * Begins where the share has come to, or where the target says.
     *
     * @param former ends when this node handles nothing of the share any more that was read before
     */
    ShareReader(Consumers.Attached<V> consumer, int share, ConsumerShare.Progress from, CompletionStage<?> former) {
        this.system = consumer.system();
        this.events = consumer.events();
        this.target = consumer.target();
        this.part = new Part(consumer.key(), share);
        this.former = former;
        this.handled = former;
        this.run = from.run();
        this.offset = new EventOffset(from.offset());
    }

    /** Waits for the next events. The stage has the time at which the first of them was stored. */
    CompletionStage<Instant> read() {
        CompletionStage<Instant> next = queue() == null
                ? former.thenCompose(ended -> target.open(part, offset())).thenCompose(from -> {
                    start(from);
                    return pull();
                })
                : pull();
        return closed.applyToEither(next, time -> time);
    }

    private synchronized @Nullable SinkQueueWithCancel<List<EntityEvent<V>>> queue() {
        return queue;
    }

    private synchronized void start(EventOffset from) {
        if (closed.isDone()) {
            return;
        }
        offset = from;
        queue = events.in(part.slices())
                .after(from)
                .batch(MOST, ShareReader::listOf, ShareReader::with)
                .runWith(Sink.<List<EntityEvent<V>>>queue().withAttributes(Attributes.inputBuffer(1, 1)), system);
    }

    private static <T> List<T> listOf(T first) {
        return with(new ArrayList<>(), first);
    }

    private static <T> List<T> with(List<T> some, T another) {
        some.add(another);
        return some;
    }

    private CompletionStage<Instant> pull() {
        SinkQueueWithCancel<List<EntityEvent<V>>> started = queue();
        return started == null ? closed : started.pull().thenApply(this::take);
    }

    private Instant take(Optional<List<EntityEvent<V>>> next) {
        read = next.orElseThrow(() -> new IllegalStateException("the log has ended"));
        Instant stored = read.get(0).storedAt();
        return stored.equals(Instant.EPOCH)
                ? Instant.now()
                : stored; // earlier releases have stored events without their time
    }

    /** Gives the target what was read. */
    CompletionStage<Outcome> handle() {
        inHand = read.get(0);
        CompletionStage<Outcome> outcome =
                target.handle(new Batch<>(part, run, offset(), read, closed::isDone, event -> inHand = event));
        handled = outcome;
        return outcome.thenApply(this::goOn);
    }

    /** The key of the event that the target is at, or was at last; null before the first. */
    @Nullable
    String inHand() {
        EntityEvent<V> event = inHand;
        return event == null ? null : event.key();
    }

    private synchronized EventOffset offset() {
        return offset;
    }

    private synchronized Outcome goOn(Outcome outcome) {
        EventOffset reached = outcome.reached();
        if (reached != null) {
            offset = reached;
        }
        return outcome;
    }

    /** Reads no more. Whoever waits gets a failure. The stage ends when nothing is handled any more. */
    synchronized CompletionStage<?> close() {
        closed.completeExceptionally(new IllegalStateException("closed"));
        if (queue != null) {
            queue.cancel();
        }
        return handled.handle((done, failure) -> "ended");
    }
}
