package dev.muster.simulation.downing;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.membership.NodeId;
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
 * For simulations: the members that one node watches as Pekko does, with a {@link SwimFailureDetector} for each from its first heartbeat
 * on. The settings are those of a local network.
 */
public final class HeartbeatMonitor {
    /** How often Pekko's heartbeats are sent. */
    public static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(500);

    private static final Duration LINK_FAILED_AFTER = Duration.ofSeconds(15);
    private static final Config CONFIG = ConfigFactory.parseMap(
            Map.of("heartbeat-interval", HEARTBEAT_INTERVAL, "acceptable-heartbeat-pause", Duration.ofSeconds(3)));

    private final LongSupplier clockNanos;
    private final SwimView view = new SwimView();
    private final SortedMap<NodeId, SwimFailureDetector> detectors = new TreeMap<>();

    /** Watches nobody yet. */
    public HeartbeatMonitor(LongSupplier clockNanos) {
        this.clockNanos = clockNanos;
    }

    /** Follows what {@code swim} has found out. */
    public void onMemberChanged(Swim swim, SwimOutput.MemberChanged output) {
        view.updateMember(
                output.after().node().contactPoint(),
                swim.findNodeAt(output.after().node().contactPoint()).flatMap(swim::find));
    }

    /** Follows a link. */
    public void onLinkChanged(NodeId peer, Link link) {
        view.updateLink(peer, link);
    }

    /** Follows whether anybody is heard. */
    public void onIsolationChanged(Isolation isolation) {
        view.updateIsolation(isolation);
    }

    /** {@code member} has answered a heartbeat, or should have by now for the first time. */
    public void recordHeartbeat(NodeId member) {
        detectors.computeIfAbsent(member, this::createDetector).heartbeat();
    }

    private SwimFailureDetector createDetector(NodeId member) {
        SwimAccess access = new SwimAccess(view, LINK_FAILED_AFTER);
        SwimFailureDetector detector = new SwimFailureDetector(CONFIG, () -> Optional.of(access), clockNanos);
        detector.setAddress("pekko://simulation@" + member.address());
        return detector;
    }

    /** Whether there has been a heartbeat of {@code member}. */
    public boolean isMonitored(NodeId member) {
        return detectors.containsKey(member);
    }

    /** What Pekko is told of {@code member}; it is available as long as it is not watched. */
    public boolean isAvailable(NodeId member) {
        SwimFailureDetector detector = detectors.get(member);
        return detector == null || detector.isAvailable();
    }

    /** Watches none but these any more. */
    public void retainMembers(Collection<NodeId> members) {
        detectors.keySet().retainAll(members);
    }
}
