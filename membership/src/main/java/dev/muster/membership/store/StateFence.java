package dev.muster.membership.store;

/**
 * What a writer holds after it has read a durable state.
 *
 * @param epoch the number of times that the fence has been acquired
 * @param owner a random number that tells apart two holders of the same epoch, which a failover to an outdated replica
 *     can produce; 0 on stores that cannot fail over in this way
 * @param revision the highest revision that the store has returned or acknowledged to this writer. If the store later
 *     has a lower one, it has lost writes
 */
public record StateFence(long epoch, long owner, long revision) {
    /** The fence of a writer that has not read the state. It is valid until someone else reads it. */
    public static final StateFence NONE = new StateFence(0, 0, 0);

    /** Returns the fence after the store has acknowledged a revision. */
    public StateFence withConfirmedRevision(long confirmed) {
        return new StateFence(epoch, owner, Math.max(revision, confirmed));
    }
}
