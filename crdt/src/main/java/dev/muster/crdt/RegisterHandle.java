package dev.muster.crdt;

import dev.muster.membership.Subscription;
import java.util.Optional;
import java.util.function.Consumer;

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
