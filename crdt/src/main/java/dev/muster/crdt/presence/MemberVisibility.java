package dev.muster.crdt.presence;

import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.membership.retry.Backoff;
import java.util.Collection;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides which members' presence sessions are visible. A member that stays unreachable for too long is hidden until it
 * is reachable again. A member that is hidden repeatedly must stay reachable for an exponentially growing probation
 * period first, so that its sessions do not flicker (route flap damping, RFC 2439).
 *
 * <p>Not thread safe; only the replicator actor uses it.
 */
final class MemberVisibility {
    private static final int MAX_PROBATION_DOUBLINGS = 4;

    /** A member's history is discarded once it has been reachable for this multiple of the longest probation period. */
    private static final int STABLE_PROBATIONS_TO_FORGET = 2;

    private final long hideAfterNanos;
    private final Map<NodeId, FlapHistory> histories = new TreeMap<>();

    /** The reachability history of a member that is, or recently was, unreachable. */
    private static final class FlapHistory {
        private boolean isReachable;

        /** When the member's reachability last changed. */
        private long sinceNanos;

        private boolean isHidden;
        private int timesHidden;

        /** Creates the history of a member that has just become unreachable. */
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

    /** Returns whether any member is, or recently was, unreachable. */
    boolean hasHistories() {
        return !histories.isEmpty();
    }

    /** Updates the histories and returns the members that are currently visible. */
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

    /**
     * Returns how long a hidden member must be reachable before it is visible again. There is no probation the first
     * time.
     */
    private long probationNanos(int timesHidden) {
        return timesHidden < 2
                ? 0
                : Backoff.doubling(hideAfterNanos, MAX_PROBATION_DOUBLINGS).delayNanos(timesHidden - 1);
    }

    private boolean canForget(FlapHistory history, long elapsedNanos) {
        return history.isReachable
                && !history.isHidden
                && elapsedNanos >= STABLE_PROBATIONS_TO_FORGET * probationNanos(MAX_PROBATION_DOUBLINGS + 2);
    }
}
