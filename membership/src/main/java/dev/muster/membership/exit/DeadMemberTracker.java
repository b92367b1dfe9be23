package dev.muster.membership.exit;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which members are proven dead, and schedules the probes that supply the proof. A member is dead if its
 * supervisor or its file lock shows that its process has exited, or if its port refuses a connection that the operator
 * has declared direct. Weaker evidence goes to {@link ExitHints}. Not thread safe.
 */
public final class DeadMemberTracker {
    /**
     * After a connection to a member closes, its port is probed this many times as often as usual, for
     * {@link #FAST_PROBE_INTERVALS} probe intervals.
     */
    private static final int FAST_PROBE_FACTOR = 5;

    private static final int FAST_PROBE_INTERVALS = 2;

    /** The budget of a large cluster, in which slowness can make hundreds of members look silent. */
    private static final int PROBES_PER_INTERVAL = 3;

    /** Each proven death adds to the budget, so that a dead majority is found while the lease lasts. */
    private static final int PROBES_PER_DEATH = 3;

    /** Without a lease, a proof lets no minority continue, and the silent members are probably just slow. */
    private static final int INTERVALS_WITHOUT_LEASE = 8;

    private final long intervalNanos;
    private final SortedSet<NodeId> requestedProbes = new TreeSet<>();
    private final SortedMap<NodeId, ProbeResult> lastProbes = new TreeMap<>();
    /**
     * Members whose port is being probed. A probe may be queued behind others, and a second probe of the same port
     * would only lengthen the queue.
     */
    private final SortedSet<NodeId> probesInFlight = new TreeSet<>();

    private final SortedSet<NodeId> reportedExited = new TreeSet<>();
    private final SortedSet<NodeId> outlived = new TreeSet<>();
    private final SortedMap<NodeId, Long> connectionClosedNanos = new TreeMap<>();

    private @Nullable Long lastRefillNanos;
    private int remainingProbes;

    private record ProbeResult(long completedNanos, PortStatus portStatus) {}

    /**
     * Creates a tracker that allows the next probe of a port {@code intervalNanos} after the previous one completed.
     */
    public DeadMemberTracker(long intervalNanos) {
        this.intervalNanos = intervalNanos;
    }

    /** Asks for a probe of a member's port, unless one is running or has just completed. */
    public void requestProbe(long nowNanos, NodeId node) {
        ProbeResult lastProbe = lastProbes.get(node);
        long delayNanos = connectionClosedNanos.containsKey(node) ? intervalNanos / FAST_PROBE_FACTOR : intervalNanos;
        if ((lastProbe == null || nowNanos - lastProbe.completedNanos() >= delayNanos)
                && !probesInFlight.contains(node)) {
            requestedProbes.add(node);
        }
    }

    /**
     * Returns the requested probes that the caller must perform now, and forgets the others. With a budget, the members
     * that have waited longest come first.
     */
    public List<NodeId> startProbes(long nowNanos, boolean hasBudget, boolean hasLease) {
        List<NodeId> started = new ArrayList<>(requestedProbes);
        requestedProbes.clear();
        if (hasBudget && !started.isEmpty()) {
            Long refillNanos = lastRefillNanos;
            if (refillNanos == null
                    || nowNanos - refillNanos >= intervalNanos * (hasLease ? 1 : INTERVALS_WITHOUT_LEASE)) {
                lastRefillNanos = nowNanos;
                remainingProbes = PROBES_PER_INTERVAL;
            }
            started.sort(Comparator.comparingLong(node -> {
                ProbeResult lastProbe = lastProbes.get(node);
                return lastProbe == null ? Long.MIN_VALUE : lastProbe.completedNanos() - nowNanos;
            }));
            started.subList(Math.min(remainingProbes, started.size()), started.size())
                    .clear();
            remainingProbes -= started.size();
        }
        probesInFlight.addAll(started);
        return started;
    }

    public void onProbeResult(long nowNanos, NodeId node, PortStatus portStatus) {
        probesInFlight.remove(node);
        boolean wasDead = isDead(node);
        lastProbes.put(node, new ProbeResult(nowNanos, portStatus));
        remainingProbes += !wasDead && isDead(node) ? PROBES_PER_DEATH : 0;
    }

    /**
     * Records that a connection to {@code node} has closed, as happens when its process exits. The port may accept
     * connections for a moment longer, so it is probed more often for a while.
     */
    public void onConnectionClosed(long nowNanos, NodeId node) {
        connectionClosedNanos.put(node, nowNanos);
    }

    /** Returns the members whose connection closed recently enough for fast probing, and forgets the others. */
    public SortedSet<NodeId> recentlyDisconnected(long nowNanos) {
        connectionClosedNanos
                .values()
                .removeIf(closedNanos -> nowNanos - closedNanos >= FAST_PROBE_INTERVALS * intervalNanos);
        return new TreeSet<>(connectionClosedNanos.keySet());
    }

    /**
     * Discards the probe result for {@code node}. The node has sent a message, so any refusal came from something else,
     * such as a firewall.
     */
    public void onRenewalReceived(NodeId node) {
        lastProbes.remove(node);
        probesInFlight.remove(node);
    }

    public void markExitReported(NodeId node) {
        remainingProbes += reportedExited.add(node) ? PROBES_PER_DEATH : 0;
    }

    public boolean isExitReported(NodeId node) {
        return reportedExited.contains(node);
    }

    public boolean isDead(NodeId node) {
        ProbeResult lastProbe = lastProbes.get(node);
        return reportedExited.contains(node)
                || (lastProbe != null && lastProbe.portStatus() == PortStatus.REFUSED_DIRECTLY);
    }

    /** Returns the members that are proven dead and have not been downed yet. */
    public SortedSet<NodeId> findDeadMembers(Census census) {
        SortedSet<NodeId> dead = findDeadNodes();
        dead.removeIf(node -> !census.isIn(node));
        return dead;
    }

    private SortedSet<NodeId> findDeadNodes() {
        SortedSet<NodeId> dead = new TreeSet<>(reportedExited);
        lastProbes.forEach((node, lastProbe) -> {
            if (lastProbe.portStatus() == PortStatus.REFUSED_DIRECTLY) {
                dead.add(node);
            }
        });
        return dead;
    }

    /** Updates {@link #outlived()}. A member stays in that set after the lease expires, for as long as it is dead. */
    public void updateOutlived(boolean hasLease) {
        outlived.removeIf(node -> !isDead(node));
        if (hasLease) {
            outlived.addAll(findDeadNodes());
        }
    }

    /**
     * Returns the members that were proven dead at a time when this node held a lease. A fenced node holds no lease, so
     * these members did not fence this node before they died.
     */
    public SortedSet<NodeId> outlived() {
        return outlived;
    }

    /** Empties {@link #outlived()}, because the lease on which it was based may have expired unnoticed. */
    public void forgetOutlived() {
        outlived.clear();
    }

    public void retainMembers(Collection<NodeId> members) {
        lastProbes.keySet().retainAll(members);
        probesInFlight.retainAll(members);
        requestedProbes.retainAll(members);
        reportedExited.retainAll(members);
        outlived.retainAll(members);
        connectionClosedNanos.keySet().retainAll(members);
    }

    /** The result of trying to connect to a member's port. */
    public enum PortStatus {
        /** The connection was refused, either by the member's host or by something in between. */
        REFUSED,
        /** A connection that the operator has declared direct was refused, which proves that the process has exited. */
        REFUSED_DIRECTLY,
        /** The connection was accepted. */
        OPEN,
        /**
         * The attempt failed in another way, such as a timeout or an unreachable host or network. This proves nothing.
         */
        INCONCLUSIVE
    }
}
