package dev.muster.crdt;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * A handle on one replicated counter that never falls below zero, on whatever side of a partition it is counted down: what is left
 * of a stock, a budget or a limit. Each node has rights to a part of the value; taking from that part is immediate and local, and
 * more is asked of other members. An upper bound is the same seen from above: count what is left below it.
 *
 * <p>Safe for use from any thread.
 */
public interface BoundedCounterHandle extends ReplicatedNumber {
    /**
     * Adds an amount, to which this node has the rights then; immediate and local.
     *
     * @throws IllegalArgumentException if the amount is not positive, or more than 2^56 were added in all
     */
    void add(long amount);

    /**
     * Takes an amount away: at once if this node has the rights, otherwise as soon as other members have given it enough of theirs.
     * True once it is taken. False if less is left, as far as this node sees; one that has just joined waits some seconds until it can
     * say so. Fails with {@link RightsNotReceived} if the rights did not come in time; nothing was taken then, nor if the caller has
     * ended this very stage before, as {@code toCompletableFuture().orTimeout(...)} does. Who only stops waiting, by {@code get} with a
     * timeout or by one on a stage that follows, ends nothing: the amount may be taken all the same.
     *
     * @param amount positive
     * @param timeout positive, at most 100 days
     */
    CompletionStage<Boolean> take(long amount, Duration timeout);

    /**
     * Frees the rights of nodes that have died or were downed. Nobody else can use these until then: such a node may have taken from
     * them without any other having heard, in its last moments or for as long as it was cut off. So call this only when you know that it
     * has ended, and after you have taken here what it took unheard.
     *
     * <p>Immediate and local; a member can take what was freed a second or two later. May be called on any node, and again.
     *
     * @return how much was freed; 0 also in the first seconds after a node was removed
     */
    long reclaim();

    /** What this node can take without asking others, as of now. Wait-free. */
    long rights();
}
