package dev.muster.crdt;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * A handle on a replicated counter that never falls below zero, even if it is decremented on both sides of a network
 * partition. Use it for remaining stock, a budget or a quota. To enforce an upper limit, count the remaining capacity.
 *
 * <p>Each node holds <em>rights</em> to a part of the value. A node takes from its own part locally, and requests more
 * rights from other members when it needs them.
 *
 * <pre>{@code
 * BoundedCounterHandle seats = crdts.boundedCounters().get("seats");
 * seats.add(100);
 * CompletionStage<Boolean> booked = seats.take(2, Duration.ofSeconds(3));
 * }</pre>
 *
 * <p>Thread safe.
 */
public interface BoundedCounterHandle extends ReplicatedNumber {
    /**
     * Adds to the counter and gives this node the rights to the added amount. The write is local and takes effect
     * immediately.
     *
     * @throws IllegalArgumentException if the amount is not positive, or if the sum of all additions would exceed 2^56
     */
    void add(long amount);

    /**
     * Subtracts from the counter: immediately if this node has enough rights, and otherwise once other members have
     * transferred enough of theirs.
     *
     * <p>The stage fails with {@link RightsNotReceived} if the rights do not arrive in time. Nothing is subtracted in
     * that case, nor if the caller completes the returned stage first, as {@code toCompletableFuture().orTimeout(...)}
     * does. Merely ceasing to wait, with a timed {@code get} or a timeout on a dependent stage, does not cancel the
     * request, so the amount may still be subtracted.
     *
     * @param amount the amount to subtract; must be positive
     * @param timeout how long to wait for rights; positive and at most 100 days
     * @return a stage that completes with true once the amount is subtracted, or with false if this node's view of the
     *     value is less than the amount. A node that has just joined needs a few seconds before it can return false.
     */
    CompletionStage<Boolean> take(long amount, Duration timeout);

    /**
     * Frees the rights held by nodes that crashed or were downed, which are unusable until this method is called. They
     * are not freed automatically, because such a node may have used them without replicating the write, just before it
     * crashed or while it was partitioned. Call this method only when you are sure that the node has stopped, and after
     * you have repeated its unreplicated subtractions on this node.
     *
     * <p>The write is local and takes effect immediately; the freed rights become usable a second or two later. The
     * method can be called on any node, and repeatedly.
     *
     * @return the amount freed, which is also 0 during the first seconds after a node is removed
     */
    long reclaim();

    /** Returns the amount that this node can currently take without contacting other members. Wait-free. */
    long rights();
}
