package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * When this node asks for a lease, and whom. In a large cluster a routine renewal goes to a quorum and a margin, and to the rest
 * only if that falls short. To those who are spared it is a message that is lost or late, so no promise depends on it. Not thread safe.
 */
final class Renewals {
    /** Up to so many members, all are always asked. */
    private static final int SMALL = 32;
    /** One in so many members is asked beyond a majority. */
    private static final int MARGIN = 20;

    private final NodeId self;
    private final LeaseHolder holder;
    private final Set<Rule> off;
    private final long lengthNanos;
    private final long intervalNanos;
    /** The newest renewal, for those who have not been asked yet. */
    private final List<Output> spared = new ArrayList<>();

    private long dueNanos;
    private boolean hasNews;

    Renewals(NodeId self, DowningSettings settings, LeaseHolder holder, Set<Rule> off, long nowNanos) {
        this.self = self;
        this.holder = holder;
        this.off = off;
        this.lengthNanos = settings.lease().toNanos();
        this.intervalNanos = settings.renewInterval().toNanos();
        this.dueNanos = nowNanos;
    }

    /** Something has changed that all should hear of at once. */
    void hurry() {
        hasNews = true;
    }

    boolean isDue(long nowNanos) {
        return hasNews || nowNanos - dueNanos >= 0;
    }

    /** Sends {@code renewal} to those of {@code members} that are asked now. */
    void send(long nowNanos, Message.Renew renewal, SortedSet<NodeId> members, List<Output> outputs) {
        boolean isLarge = members.size() > SMALL || off.contains(Rule.SMALL_CLUSTERS_ASK_ALL);
        boolean isFresh = holder.untilNanos() - nowNanos > lengthNanos - 2 * intervalNanos;
        boolean isRoutine = !hasNews && renewal.claims().isEmpty() && (isFresh || off.contains(Rule.ASK_THE_REST));
        SortedSet<NodeId> asked = isLarge && isRoutine ? quorumAmong(members, renewal.number()) : members;
        spared.clear();
        for (NodeId node : members) {
            if (!node.equals(self)) {
                (asked.contains(node) ? outputs : spared).add(new Output.Send(node, renewal));
            }
        }
        dueNanos = nowNanos + intervalNanos;
        hasNews = false;
    }

    /** Those after this node and those before it by turns, so that each hears every second renewal; all, if these are no quorum. */
    private SortedSet<NodeId> quorumAmong(SortedSet<NodeId> members, long number) {
        List<NodeId> ring = List.copyOf(members);
        int own = members.headSet(self).size();
        SortedSet<NodeId> some = new TreeSet<>();
        for (int step = 0; step <= ring.size() / 2 + ring.size() / MARGIN + 1; step++) {
            some.add(ring.get(Math.floorMod(number % 2 == 0 ? own + step : own - step, ring.size())));
        }
        return holder.isQuorum(some) ? some : members;
    }

    /** Asks the rest once the newest renewal has had no quorum for a third of an interval. The lease still runs from the first sending. */
    void askTheRest(long nowNanos, List<Output> outputs) {
        long sentNanos = dueNanos - intervalNanos;
        boolean isShort = sentNanos + lengthNanos - holder.untilNanos() > 0;
        if (isShort && nowNanos - sentNanos >= intervalNanos / 3 && !off.contains(Rule.ASK_THE_REST)) {
            outputs.addAll(spared);
            spared.clear();
        }
    }
}
