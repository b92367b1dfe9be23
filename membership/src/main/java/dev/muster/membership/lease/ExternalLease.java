package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.LeaseMajority;
import dev.muster.membership.downing.Split;
import dev.muster.membership.downing.Strategy;
import java.util.List;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/** The lease that is kept outside of the cluster, for {@link LeaseMajority}; other strategies need none. Not thread safe. */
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

    /** Whether this side may down others now; asks for the lease if that is not known. */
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

    /** Lets go of the lease once nobody has been missing for long enough. */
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
