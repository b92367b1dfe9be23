package dev.muster.simulation.downing;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.NodeId;
import dev.muster.membership.pekko.ClusterPace;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Swim;
import dev.muster.membership.swim.SwimFailureDetector;
import dev.muster.membership.swim.SwimFailureDetector.SwimAccess;
import dev.muster.membership.swim.SwimOutput;
import dev.muster.membership.swim.SwimOutput.Link;
import dev.muster.membership.swim.SwimView;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Simulates how Pekko monitors members on one node. Each member gets a {@link SwimFailureDetector} at its first
 * heartbeat.
 */
public final class HeartbeatMonitor {
    private final Duration slowInterval;
    private final Duration linkFailedAfter;
    private final Config config;
    private final LongSupplier clockNanos;
    private final SwimView view = new SwimView();
    private final SortedMap<NodeId, SwimFailureDetector> detectors = new TreeMap<>();

    /** Creates a monitor without any members, with the settings of the {@code lan} profile. */
    public HeartbeatMonitor(LongSupplier clockNanos) {
        this(clockNanos, Duration.ofMillis(500), Duration.ofSeconds(3), Duration.ofSeconds(15));
    }

    HeartbeatMonitor(LongSupplier clockNanos, Duration interval, Duration acceptablePause, Duration linkFailedAfter) {
        this.slowInterval = interval.multipliedBy(ClusterPace.SLOWDOWN);
        this.linkFailedAfter = linkFailedAfter;
        this.config = ConfigFactory.parseMap(Map.of(
                "heartbeat-interval",
                slowInterval,
                ClusterPace.SLOWDOWN_KEY,
                ClusterPace.SLOWDOWN,
                "acceptable-heartbeat-pause",
                acceptablePause));
        this.clockNanos = clockNanos;
    }

    /** Returns the time between two heartbeats of Pekko's ring. */
    public Duration heartbeatInterval() {
        return slowInterval;
    }

    /**
     * Copies a SWIM membership change into the shared view that the failure detectors read. It uses the state of
     * whichever node SWIM now has at that address.
     */
    public void onMemberChanged(Swim swim, SwimOutput.MemberChanged output) {
        view.updateMember(
                output.after().node().contactPoint(),
                swim.findNodeAt(output.after().node().contactPoint()).flatMap(swim::find));
    }

    public void onLinkChanged(NodeId peer, Link link) {
        view.updateLink(peer, link);
    }

    public void onIsolationChanged(Isolation isolation) {
        view.updateIsolation(isolation);
    }

    /**
     * Records a heartbeat from {@code member} in its failure detector, which the first call creates. Like Pekko, the
     * caller also records one if the first reply is overdue, so that a member that never replies is still monitored.
     */
    public void recordHeartbeat(NodeId member) {
        detectors.computeIfAbsent(member, this::createDetector).heartbeat();
    }

    private SwimFailureDetector createDetector(NodeId member) {
        SwimAccess access = new SwimAccess(view, linkFailedAfter);
        SwimFailureDetector detector = new SwimFailureDetector(config, () -> Optional.of(access), clockNanos);
        detector.setAddress("pekko://simulation@" + member.address());
        return detector;
    }

    /** Returns whether a heartbeat has been recorded for {@code member}. */
    public boolean isMonitored(NodeId member) {
        return detectors.containsKey(member);
    }

    /**
     * Returns whether the failure detector considers the member reachable. A member that is not monitored counts as
     * reachable.
     */
    public boolean isAvailable(NodeId member) {
        SwimFailureDetector detector = detectors.get(member);
        return detector == null || detector.isAvailable();
    }

    /** Stops monitoring all members except the given ones. */
    public void retainMembers(Collection<NodeId> members) {
        detectors.keySet().retainAll(members);
    }
}
