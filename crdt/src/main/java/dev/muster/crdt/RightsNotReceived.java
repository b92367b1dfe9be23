package dev.muster.crdt;

/**
 * Thrown when a bounded counter may have enough left, but other members did not transfer enough rights in time. The
 * members that hold the rights may be unreachable or have crashed (see {@link BoundedCounterHandle#reclaim}), or other
 * nodes may be using the rights first. Nothing was subtracted, and this node keeps the rights that it did receive.
 */
public final class RightsNotReceived extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final long rights;
    private final long amount;

    /**
     * Creates the exception.
     *
     * @param key the key of the counter
     * @param rights the rights that this node held when the request failed
     * @param amount the requested amount
     */
    public RightsNotReceived(String key, long rights, long amount) {
        super("Timed out waiting for rights to bounded counter [" + key + "]: needed " + amount + ", had " + rights);
        this.rights = rights;
        this.amount = amount;
    }

    /** Returns the rights that this node held when the request failed. */
    public long rights() {
        return rights;
    }

    /** Returns the requested amount. */
    public long amount() {
        return amount;
    }
}
