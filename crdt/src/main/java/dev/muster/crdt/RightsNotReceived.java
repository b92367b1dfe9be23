package dev.muster.crdt;

/**
 * Enough may be left of a bounded counter, but whoever has the rights to it did not give enough of them in time: it may be out of reach
 * or dead (see {@link BoundedCounterHandle#reclaim}), or others take faster. Nothing was taken; the rights that did come are kept.
 */
public final class RightsNotReceived extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final long rights;
    private final long amount;

    /** Says how much this node could take and how much was wanted. */
    public RightsNotReceived(String key, long rights, long amount) {
        super("Timed out waiting for rights to bounded counter [" + key + "]: needed " + amount + ", had " + rights);
        this.rights = rights;
        this.amount = amount;
    }

    /** What this node could have taken. */
    public long rights() {
        return rights;
    }

    /** What was to be taken. */
    public long amount() {
        return amount;
    }
}
