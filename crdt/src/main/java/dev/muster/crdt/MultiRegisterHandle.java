package dev.muster.crdt;

import dev.muster.membership.Subscription;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A handle on a replicated multi-value register, which keeps all concurrently written values so that the application
 * can resolve the conflict. Thread safe.
 *
 * @param <T> the type of the values
 */
public interface MultiRegisterHandle<T> extends Replicated<Set<T>>, Deletable {
    /**
     * Replaces all values that this node has observed. The write takes effect locally at once and is replicated in the
     * background.
     *
     * @throws TooLarge if the encoded value exceeds 64 KiB, in which case the register is unchanged
     */
    void set(T value);

    /**
     * Replaces the values with one that is computed from them, atomically on this node, so that a value that arrives in the
     * meantime is not dropped unseen. The rules and exceptions are those of {@link RegisterHandle#update}.
     *
     * @param function receives the {@link #values}, and must have no side effects
     */
    void update(Function<? super Set<T>, ? extends T> function);

    /**
     * Returns the values in this node's copy, ordered by their encoded bytes. The set is empty if the register was
     * never written, and has several values after concurrent writes. Wait-free.
     *
     * @throws IllegalStateException if the {@link Element} cannot decode a value that another node wrote
     */
    Set<T> values();

    /**
     * Calls the listener with the current values and again after each change. Changes made during a call are coalesced
     * into one further call. Calls are serial and run on Pekko's blocking dispatcher, so the listener may block. If it
     * throws, the exception is logged and the subscription continues.
     */
    Subscription subscribe(Consumer<Set<T>> listener);
}
