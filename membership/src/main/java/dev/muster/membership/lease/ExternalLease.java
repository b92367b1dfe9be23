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
    private final @Nullable LeaseMajority majority;
    private State state = State.IDLE;
    private long neededNanos;

    private enum State {
        IDLE,
        ASKED,
        HELD
    }

    ExternalLease(Strategy strategy) {
        this.majority = strategy instanceof LeaseMajority wanted ? wanted : null;
    }

    /** Whether this side may down others now; asks for the lease if that is not known. */
    boolean admits(long nowNanos, Census census, SortedSet<NodeId> victims, List<Output> outputs) {
        if (majority == null) {
            return true;
        }
        neededNanos = nowNanos;
        if (state == State.IDLE) {
            state = State.ASKED;
            outputs.add(new Output.Acquire(majority.delay(new Split(census, victims))));
        }
        return state == State.HELD;
    }

    void acquired(long nowNanos) {
        state = State.HELD;
        neededNanos = nowNanos;
    }

    void denied() {
        state = State.IDLE;
    }

    /** Lets go of the lease once nobody has been missing for long enough. */
    void tick(long nowNanos, boolean isAnyoneMissing, List<Output> outputs) {
        if (isAnyoneMissing) {
            neededNanos = nowNanos;
        } else if (majority != null
                && state == State.HELD
                && nowNanos - neededNanos >= majority.releaseAfter().toNanos()) {
            state = State.IDLE;
            outputs.add(new Output.Release());
        }
    }
}
