package dev.muster.membership.resolver;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.LeaseMajority;
import dev.muster.membership.downing.Split;
import dev.muster.membership.downing.Strategy;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the lease that the {@link LeaseMajority} strategy acquires from a service outside the cluster. With any other
 * strategy, it permits every decision. Not thread safe.
 */
final class ExternalLease {
    private final @Nullable LeaseMajority leaseStrategy;
    private State state = State.IDLE;
    private long lastNeededNanos;

    private enum State {
        IDLE,
        REQUESTED,
        HELD
    }

    ExternalLease(Strategy strategy) {
        this.leaseStrategy = strategy instanceof LeaseMajority leaseMajority ? leaseMajority : null;
    }

    /**
     * Returns whether this side may down other members now. Requests the external lease if it is needed and has not
     * been requested yet.
     */
    boolean checkOrAcquire(long nowNanos, Census census, SortedSet<NodeId> victims, List<DowningOutput> outputs) {
        if (leaseStrategy == null) {
            return true;
        }
        lastNeededNanos = nowNanos;
        if (state == State.IDLE) {
            state = State.REQUESTED;
            outputs.add(new DowningOutput.AcquireExternalLease(leaseStrategy.acquireDelay(new Split(census, victims))));
        }
        return state == State.HELD;
    }

    void onAcquired(long nowNanos) {
        state = State.HELD;
        lastNeededNanos = nowNanos;
    }

    void onDenied() {
        state = State.IDLE;
    }

    /** Releases the lease once no member has been unreachable for {@code release-after}. */
    void tick(long nowNanos, boolean hasUnreachableMembers, List<DowningOutput> outputs) {
        if (hasUnreachableMembers) {
            lastNeededNanos = nowNanos;
        } else if (leaseStrategy != null
                && state == State.HELD
                && nowNanos - lastNeededNanos >= leaseStrategy.releaseAfter().toNanos()) {
            state = State.IDLE;
            outputs.add(new DowningOutput.ReleaseExternalLease());
        }
    }
}
