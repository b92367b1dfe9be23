package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Picture;
import java.util.Collection;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Which members are known to be dead, by proof and not by silence: its host refuses connections to its port, or
 * whoever started it says so. Not thread safe.
 */
public final class DeadMemberTracker {
    /** After a connection has ended, the port is tried this many times as often, for this many intervals. */
    private static final int FAST_PROBE_FACTOR = 5;

    private static final int FAST_PROBE_INTERVALS = 2;

    private final long intervalNanos;
    private final SortedMap<NodeId, ProbeResult> lastProbes = new TreeMap<>();
    /** Whose port is being tried: an attempt may have to wait for others, and then one more would only wait, too. */
    private final SortedSet<NodeId> probesInFlight = new TreeSet<>();

    private final SortedSet<NodeId> reportedExited = new TreeSet<>();
    private final SortedSet<NodeId> seenBySwim = new TreeSet<>();
    private final SortedSet<NodeId> restarted = new TreeSet<>();
    private final SortedMap<NodeId, Long> connectionClosedNanos = new TreeMap<>();

    /** What is known of a port, and since when. */
    private record ProbeResult(long completedNanos, PortStatus portStatus) {}

    /** Tries a port again {@code intervalNanos} after the last attempt has ended. */
    DeadMemberTracker(long intervalNanos) {
        this.intervalNanos = intervalNanos;
    }

    /** Whether it is time to try the port of {@code node}; if so, the caller has to try it. */
    boolean startProbeIfDue(long nowNanos, NodeId node) {
        ProbeResult lastProbe = lastProbes.get(node);
        long delayNanos = connectionClosedNanos.containsKey(node) ? intervalNanos / FAST_PROBE_FACTOR : intervalNanos;
        boolean isDue = lastProbe == null || nowNanos - lastProbe.completedNanos() >= delayNanos;
        return isDue && probesInFlight.add(node);
    }

    void onProbeResult(long nowNanos, NodeId node, PortStatus portStatus) {
        probesInFlight.remove(node);
        lastProbes.put(node, new ProbeResult(nowNanos, portStatus));
    }

    /**
     * A connection to where the node listens has ended, as those of a process do that ends. Its port may take others for a moment yet, so
     * it is tried more often for a while.
     */
    void onConnectionClosed(long nowNanos, NodeId node) {
        connectionClosedNanos.put(node, nowNanos);
    }

    /** Whose connections have ended just now. */
    SortedSet<NodeId> recentlyDisconnected(long nowNanos) {
        connectionClosedNanos
                .values()
                .removeIf(closedNanos -> nowNanos - closedNanos >= FAST_PROBE_INTERVALS * intervalNanos);
        return new TreeSet<>(connectionClosedNanos.keySet());
    }

    /** The node speaks, so whatever refused was not it. */
    void onRenewalReceived(NodeId node) {
        lastProbes.remove(node);
        probesInFlight.remove(node);
    }

    /**
     * Another run at the address of a member proves that it has ended, but only if SWIM knew the member before: of a new one Pekko may
     * tell first.
     */
    void onViewChanged(Picture picture) {
        seenBySwim.addAll(picture.statuses().keySet());
        restarted.clear();
        for (NodeId node : seenBySwim) {
            if (picture.isAnotherThere(node)) {
                restarted.add(node);
            }
        }
    }

    void markExitReported(NodeId node) {
        reportedExited.add(node);
    }

    boolean isExitReported(NodeId node) {
        return reportedExited.contains(node);
    }

    boolean isDead(NodeId node) {
        ProbeResult lastProbe = lastProbes.get(node);
        return reportedExited.contains(node)
                || restarted.contains(node)
                || (lastProbe != null && lastProbe.portStatus() == PortStatus.REFUSED);
    }

    /** The members that are dead and not decided to be out. */
    SortedSet<NodeId> findDeadMembers(Census census) {
        SortedSet<NodeId> dead = new TreeSet<>(reportedExited);
        dead.addAll(restarted);
        lastProbes.forEach((node, lastProbe) -> {
            if (lastProbe.portStatus() == PortStatus.REFUSED) {
                dead.add(node);
            }
        });
        dead.removeIf(node -> !census.isIn(node));
        return dead;
    }

    /** Forgets whoever is a member no more. */
    void retainMembers(Collection<NodeId> members) {
        lastProbes.keySet().retainAll(members);
        probesInFlight.retainAll(members);
        reportedExited.retainAll(members);
        seenBySwim.retainAll(members);
        restarted.retainAll(members);
        connectionClosedNanos.keySet().retainAll(members);
    }

    /** What became of an attempt to connect to where a member listens. */
    public enum PortStatus {
        /** Its host answers that nobody listens there: the process has ended. */
        REFUSED,
        /** Somebody took the connection. */
        OPEN,
        /** Anything else: time ran out, the host is not there, or the way to it. Proves nothing. */
        INCONCLUSIVE
    }
}
