package dev.muster.crdt;

import dev.muster.membership.Subscription;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * A handle on a replicated last-writer-wins register, ordered by hybrid logical time. A write always wins over the
 * value that was visible on this node when it was made, regardless of clock skew. Thread safe.
 *
 * @param <T> the type of the value
 */
public interface RegisterHandle<T> extends Replicated<Optional<T>>, Deletable {
    /**
     * Replaces the value. The write takes effect locally at once and is replicated in the background.
     *
     * @throws TooLarge if the encoded value exceeds 64 KiB, in which case the register is unchanged
     */
    void set(T value);

    /**
     * Replaces the value with a function of it, atomically on this node: no write that this node makes or receives in the
     * meantime is overwritten unseen. Concurrent writes on other nodes still conflict, and the last one wins, so use
     * it for a key that only one node writes.
     *
     * <pre>{@code
     * node.registers().get("peak:" + node.id(), Element.longs()).update(0L, peak -> Math.max(peak, load));
     * }</pre>
     *
     * @param initial the function's argument if the register has no value
     * @param function runs on the calling thread, and must have no side effects, because it runs again if the value changes
     *     meanwhile. It takes effect at once, so an entity's handler that stores something must call it in {@code thenRun}
     * @throws TooLarge if the encoded result exceeds 64 KiB, in which case the register is unchanged
     * @throws IllegalStateException if the {@link Element} cannot decode a value that another node wrote
     */
    void update(T initial, UnaryOperator<T> function);

    /**
     * Returns the value in this node's copy, or empty if the register has no value. Wait-free.
     *
     * @throws IllegalStateException if the {@link Element} cannot decode a value that another node wrote
     */
    Optional<T> value();

    /**
     * Calls the listener with the current value and again after each change. Changes made during a call are coalesced
     * into one further call. Calls are serial and run on Pekko's blocking dispatcher, so the listener may block. If it
     * throws, the exception is logged and the subscription continues.
     */
    Subscription subscribe(Consumer<Optional<T>> listener);
}
