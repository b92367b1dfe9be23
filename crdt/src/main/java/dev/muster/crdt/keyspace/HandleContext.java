package dev.muster.crdt.keyspace;

import dev.muster.crdt.Element;
import dev.muster.crdt.Level;
import dev.muster.crdt.SessionToken;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * How handles let users watch slots and read elements.
 *
 * @param executor runs the users' listeners, which may block
 * @param replication for what is beyond the value here
 */
public record HandleContext(Executor executor, Replication replication) {
    /** What a handle needs of the replication of its node. */
    public interface Replication {
        /** Ends when this node has all that enough members have seen of a shard. */
        CompletionStage<Void> syncShard(int shard, Level level, Duration timeout);

        /** Ends when this node has all that the token covers. */
        CompletionStage<Void> catchUp(SessionToken token, Duration timeout);

        /** Covers what this node has seen of a slot. */
        SessionToken createToken(KeySlot slot);

        /** Whether the node is closed, so that there are no more changes. Who watches a slot is told of that, too. */
        boolean isClosed();
    }

    public <V> Subscription subscribe(KeySlot slot, Supplier<V> valueSupplier, Consumer<? super V> listener) {
        return subscribe(slot, Duration.ZERO, valueSupplier, listener);
    }

    /** The same with a pause after each call. */
    public <V> Subscription subscribe(
            KeySlot slot, Duration interval, Supplier<V> valueSupplier, Consumer<? super V> listener) {
        CoalescingNotifier notifier =
                new CoalescingNotifier(executor, interval, new DistinctValueDelivery<>(valueSupplier, listener));
        slot.addListener(notifier);
        return () -> {
            slot.removeListener(notifier);
            notifier.close();
        };
    }

    /** The user's decoder threw: the one place where that is told. */
    public static <T> T decode(String key, Element<T> element, byte[] bytes) {
        try {
            return element.decode().apply(bytes.clone());
        } catch (Exception failure) { // Kotlin code throws checked exceptions undeclared
            throw new IllegalStateException(
                    "Failed to decode a value of [" + key + "]; it may have been written with a different element type",
                    failure);
        }
    }

    /** The same for all bytes that {@code forEach} visits, in its order. */
    public static <T> Set<T> decodeAll(String key, Element<T> element, Consumer<Consumer<byte[]>> forEach) {
        // Collected first, so that the table of the set is made once.
        List<byte[]> encoded = new ArrayList<>();
        forEach.accept(encoded::add);
        Set<T> values = new LinkedHashSet<>(encoded.size() / 3 * 4 + 4);
        encoded.forEach(bytes -> values.add(decode(key, element, bytes)));
        return Collections.unmodifiableSet(values);
    }

    /** Delivers what is in view now, unless it is what was delivered last. Runs serially. */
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
                // If this throws, nobody knows what the listener made of it, and the next signal delivers whatever is
                // then.
                lastDelivered = null;
                listener.accept(current);
                lastDelivered = current;
            }
        }
    }
}
