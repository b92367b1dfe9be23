package dev.muster.crdt.presence;

import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import java.util.Collection;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Which members are shown. One that is unreachable for long is hidden until it is back. If that happens to it again and again, it
 * has to stay reachable for longer each time, so that an unsteady node is hidden and its sessions do not flicker (route flap
 * damping, RFC 2439). Not thread safe: the replicator's actor owns it.
 */
final class MemberVisibility {
    private static final int MAX_PROBATION_DOUBLINGS = 4;

    /** How many times the longest trial a member has to be steady until its past is forgotten. */
    private static final int STABLE_PROBATIONS_TO_FORGET = 2;

    private final long hideAfterNanos;
    private final Map<NodeId, FlapHistory> histories = new TreeMap<>();

    /** A member that is or was unreachable. */
    private static final class FlapHistory {
        private boolean isReachable;

        /** When it became reachable or unreachable. */
        private long sinceNanos;

        private boolean isHidden;
        private int timesHidden;

        /** Unreachable from now on. */
        FlapHistory(long nowNanos) {
            this.sinceNanos = nowNanos;
        }
    }

    MemberVisibility(long hideAfterNanos) {
        this.hideAfterNanos = hideAfterNanos;
    }

    void onMembershipEvent(long nowNanos, MembershipEvent event) {
        if (event instanceof MembershipEvent.Unreachable) {
            recordReachability(
                    nowNanos, histories.computeIfAbsent(event.node(), node -> new FlapHistory(nowNanos)), false);
        } else if (event instanceof MembershipEvent.Reachable) {
            recordReachability(nowNanos, histories.get(event.node()), true);
        }
    }

    private static void recordReachability(long nowNanos, @Nullable FlapHistory history, boolean isReachable) {
        if (history != null && history.isReachable != isReachable) {
            history.isReachable = isReachable;
            history.sinceNanos = nowNanos;
        }
    }

    /** Those of the members that are shown now. */
    SortedSet<NodeId> visibleMembers(long nowNanos, Collection<NodeId> members) {
        histories.keySet().retainAll(members);
        SortedSet<NodeId> visible = new TreeSet<>(members);
        histories.values().removeIf(history -> canForget(history, nowNanos - history.sinceNanos));
        histories.forEach((node, history) -> {
            updateHidden(history, nowNanos - history.sinceNanos);
            if (history.isHidden) {
                visible.remove(node);
            }
        });
        return visible;
    }

    private void updateHidden(FlapHistory history, long elapsedNanos) {
        if (!history.isReachable && !history.isHidden && elapsedNanos >= hideAfterNanos) {
            history.isHidden = true;
            history.timesHidden++;
        } else if (history.isReachable && elapsedNanos >= probationNanos(history.timesHidden)) {
            history.isHidden = false;
        }
    }

    /** How long a member has to be reachable before it is shown again: the first time not at all. */
    private long probationNanos(int timesHidden) {
        return timesHidden < 2 ? 0 : hideAfterNanos << Math.min(timesHidden - 2, MAX_PROBATION_DOUBLINGS);
    }

    private boolean canForget(FlapHistory history, long elapsedNanos) {
        return history.isReachable
                && !history.isHidden
                && elapsedNanos >= STABLE_PROBATIONS_TO_FORGET * probationNanos(MAX_PROBATION_DOUBLINGS + 2);
    }
}
