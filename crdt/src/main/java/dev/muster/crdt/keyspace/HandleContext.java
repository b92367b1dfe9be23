package dev.muster.crdt.keyspace;

import dev.muster.crdt.Element;
import dev.muster.crdt.Level;
import dev.muster.crdt.NotCaughtUp;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.element.EndListener;
import dev.muster.membership.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The services that all handles of a node share: subscriptions, element decoding, and access to the replicator.
 *
 * @param executor runs user listeners, which may block
 * @param delayed returns an executor that starts its tasks after a delay
 * @param replication performs the operations that involve other nodes
 */
public record HandleContext(Executor executor, Function<Duration, Executor> delayed, Replication replication) {

    /** The replication operations that handles need. */
    public interface Replication {
        /** Completes once this node has all writes to the shard that the required number of members have observed. */
        CompletionStage<Void> syncShard(int shard, Level level, Duration timeout);

        /** Completes once this node has all writes that the token covers. */
        CompletionStage<Void> catchUp(SessionToken token, Duration timeout);

        /** Returns a token that covers this node's view of the slot's key. */
        SessionToken createToken(KeySlot slot);

        /**
         * Returns whether replication has been closed, after which no more changes arrive. Closing also signals all
         * listeners.
         */
        boolean isClosed();
    }

    public <V> Subscription subscribe(KeySlot slot, Supplier<V> valueSupplier, Consumer<? super V> listener) {
        return subscribe(slot, Duration.ZERO, valueSupplier, listener);
    }

    /** Subscribes a listener to the slot's value, with a minimum interval between calls. */
    public <V> Subscription subscribe(
            KeySlot slot, Duration interval, Supplier<V> valueSupplier, Consumer<? super V> listener) {
        CoalescingNotifier notifier =
                newNotifier(interval, reportingEnd(listener, new DistinctValueDelivery<>(valueSupplier, listener)));
        slot.addListener(notifier);
        return () -> {
            slot.removeListener(notifier);
            notifier.close();
        };
    }

    /** Returns a delivery that also serves the listener if it is an {@link EndListener}. */
    public Runnable reportingEnd(Object listener, Runnable delivery) {
        if (!(listener instanceof EndListener ending)) {
            return delivery;
        }
        if (replication.isClosed()) { // The executor may have stopped too.
            ending.onEnd(null);
        }
        return () -> {
            try {
                if (replication.isClosed()) {
                    ending.onEnd(null);
                } else {
                    delivery.run();
                }
            } catch (Exception unreadable) {
                ending.onEnd(unreadable);
            }
        };
    }

    /** Creates a notifier that waits for the interval between the end of one call and the start of the next. */
    public CoalescingNotifier newNotifier(Duration interval, Runnable callback) {
        return interval.isZero()
                ? new CoalescingNotifier(executor, callback)
                : new CoalescingNotifier(
                        executor, delayed.apply(CrdtStore.requireValidDuration("interval", interval)), callback);
    }

    /** Decodes an element. This is the only place where a failure of the user's decoder is wrapped and reported. */
    public static <T> T decode(String key, Element<T> element, byte[] bytes) {
        try {
            return element.decode().apply(bytes.clone());
        } catch (NotCaughtUp unread) {
            throw new NotCaughtUp(
                    "A value of [" + key + "] cannot be read on this node, because " + unread.getMessage());
        } catch (Exception failure) { // Kotlin code can throw checked exceptions without declaring them.
            throw new IllegalStateException(
                    "Failed to decode a value of [" + key + "]; it may have been written with a different element type",
                    failure);
        }
    }

    /** Decodes all elements that {@code forEach} visits into a set that keeps their order. */
    public static <T> Set<T> decodeAll(String key, Element<T> element, Consumer<Consumer<byte[]>> forEach) {
        // Collect the bytes first, so that the set can be sized once.
        List<byte[]> encoded = new ArrayList<>();
        forEach.accept(encoded::add);
        Set<T> values = new LinkedHashSet<>(encoded.size() / 3 * 4 + 4);
        encoded.forEach(bytes -> values.add(decode(key, element, bytes)));
        return Collections.unmodifiableSet(values);
    }

    /** Passes the current value to a listener unless it equals the last one delivered. Must be run serially. */
    private static final class DistinctValueDelivery<V> implements Runnable {
        private final Supplier<V> valueSupplier;
        private final Consumer<? super V> listener;
        private @Nullable V lastDelivered;

        DistinctValueDelivery(Supplier<V> valueSupplier, Consumer<? super V> listener) {
            this.valueSupplier = valueSupplier;
            this.listener = listener;
        }

        @Override
        public void run() {
            V current = valueSupplier.get();
            if (!current.equals(lastDelivered)) {
                // If the listener throws, its state is unknown, so the next signal must deliver the value even if it is
                // unchanged.
                lastDelivered = null;
                listener.accept(current);
                lastDelivered = current;
            }
        }
    }
}
