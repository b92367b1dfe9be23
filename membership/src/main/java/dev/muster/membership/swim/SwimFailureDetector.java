package dev.muster.membership.swim;

import com.typesafe.config.Config;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.phi.AccrualDetector;
import dev.muster.membership.phi.AccrualSettings;
import dev.muster.membership.swim.SwimOutput.Link;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.event.EventStream;
import org.apache.pekko.remote.FailureDetector;
import org.apache.pekko.remote.FailureDetectorWithAddress;
import org.jspecify.annotations.Nullable;

/**
 * Tells Pekko Cluster whether one of its members is reachable, as SWIM sees it. It is chosen by one setting,
 * {@code pekko.cluster.failure-detector.implementation-class}.
 *
 * <p>A node is unavailable when SWIM holds the run at its address for unreachable, or knows that another run listens there. SWIM alone does not know what Pekko's own
 * heartbeats know: whether the direct link carries what the two nodes say to each other. So a node is unavailable too when
 * their φ (Hayashibara et al., SRDS 2004) has reached the threshold:
 *
 * <ul>
 *   <li>at once, when SWIM does not know the node, or hears nobody itself: as with Pekko's own detector. Nodes without SWIM,
 *       during an upgrade, are watched like this;
 *   <li>after {@code link-failed-after}, when SWIM reaches the node through helpers only, or holds it for alive: then the
 *       node lives and the link is dead, and it is for the downing of the cluster to decide which end goes;
 *   <li>not at all while it is suspected and may still refute.
 * </ul>
 *
 * <p>Time counts only while this process was looking: heartbeats that are missing after it stalled prove nothing, so one
 * heartbeat interval has to pass under its eyes in each case.
 *
 * <p>Thread safe. Reading takes no lock of SWIM's.
 */
public class SwimFailureDetector implements FailureDetector, FailureDetectorWithAddress {
    /** What a configuration may call it. */
    static final Set<String> CLASS_NAMES =
            Set.of(SwimFailureDetector.class.getName(), "dev.muster.membership.internal.SwimFailureDetector");

    private static final double DEFAULT_THRESHOLD = 8;
    /** A look that comes later than this was held up, unless all come so late. */
    private static final long MAX_POLL_GAP_NANOS = 5_000_000_000L;

    private final Supplier<Optional<SwimAccess>> accessLookup;
    private final LongSupplier clockNanos;
    private final double threshold;
    private final long heartbeatIntervalNanos;
    private final AccrualDetector heartbeats;
    private volatile @Nullable SwimAccess swim;
    private volatile @Nullable ContactPoint address;
    private boolean isPhiAboveThreshold;
    private boolean isLinkFailureReported;
    private boolean wasLastPollLate;
    private @Nullable NodeId monitoredNode;
    private long aboveThresholdSinceNanos;
    private long lastPollNanos;

    /** Called by Pekko, for each node that it watches. */
    public SwimFailureDetector(Config config, EventStream eventStream) {
        this(config, () -> SwimAccess.find(eventStream), System::nanoTime);
    }

    public SwimFailureDetector(Config config, Supplier<Optional<SwimAccess>> accessLookup, LongSupplier clockNanos) {
        this.accessLookup = accessLookup;
        this.clockNanos = clockNanos;
        this.threshold = config.hasPath("threshold") ? config.getDouble("threshold") : DEFAULT_THRESHOLD;
        AccrualSettings settings = readSettings(config, threshold);
        this.heartbeatIntervalNanos = settings.firstEstimate().toNanos();
        this.heartbeats = new AccrualDetector(settings);
    }

    /** Pekko's detector for other data centers has fewer settings than the one within; the rest are Pekko's defaults. */
    private static AccrualSettings readSettings(Config config, double threshold) {
        AccrualSettings defaults = AccrualSettings.pekkoDefaults();
        return new AccrualSettings(
                config.hasPath("max-sample-size")
                        ? clampWindowSize(config.getInt("max-sample-size"))
                        : defaults.window(),
                durationOrDefault(config, "min-std-deviation", defaults.minimumDeviation()),
                durationOrDefault(config, "acceptable-heartbeat-pause", defaults.acceptablePause()),
                durationOrDefault(config, "heartbeat-interval", defaults.firstEstimate()),
                threshold);
    }

    /** Pekko takes any positive size; what is taken there must not stop this detector. */
    private static int clampWindowSize(int configured) {
        return Math.max(2, Math.min(AccrualSettings.MAX_SAMPLES, configured));
    }

    private static Duration durationOrDefault(Config config, String key, Duration defaultValue) {
        return config.hasPath(key) ? config.getDuration(key) : defaultValue;
    }

    @Override
    public void setAddress(String text) {
        Address parsed = AddressFromURIString.parse(text);
        if (parsed.getHost().isPresent() && parsed.getPort().isPresent()) {
            address = new ContactPoint(parsed.getHost().get(), parsed.getPort().get());
        }
    }

    @Override
    public synchronized void heartbeat() {
        heartbeats.recordHeartbeat(clockNanos.getAsLong());
        findSwimAccess()
                .flatMap(this::findPeerState)
                .ifPresent(known -> monitoredNode = known.memberState().node());
    }

    @Override
    public synchronized boolean isMonitoring() {
        return heartbeats.isMonitoring();
    }

    @Override
    public synchronized boolean isAvailable() {
        Optional<SwimAccess> access = findSwimAccess();
        Optional<SwimView.PeerState> peerState = access.flatMap(this::findPeerState);
        NodeId known = monitoredNode;
        boolean isDowned = known != null
                && access.map(found -> found.view().isDowned(known)).orElse(false);
        boolean isReachable = !isDowned && peerState.map(this::isReachable).orElse(true);
        boolean isIsolated = access.map(found -> found.view().isIsolated()).orElse(false);
        Duration linkFailedAfter = access.map(SwimAccess::linkFailedAfter).orElse(Duration.ZERO);
        long gracePeriodNanos = peerState.isEmpty() || isIsolated
                ? heartbeatIntervalNanos
                : gracePeriodNanos(peerState.get(), linkFailedAfter.toNanos());
        return !checkLinkFailed(clockNanos.getAsLong(), gracePeriodNanos) && isReachable;
    }

    /** Only the member itself answers Pekko's heartbeats; a later run at its address is proof that it has ended. */
    private boolean isReachable(SwimView.PeerState peerState) {
        boolean isReplaced =
                monitoredNode != null && !peerState.memberState().node().equals(monitoredNode);
        return !isReplaced && peerState.memberState().status() != Status.UNREACHABLE;
    }

    private long gracePeriodNanos(SwimView.PeerState peerState, long linkFailedAfterNanos) {
        boolean mayStillRefute = peerState.memberState().status() == Status.SUSPECT && peerState.link() == Link.UP;
        return mayStillRefute ? Long.MAX_VALUE : Math.max(heartbeatIntervalNanos, linkFailedAfterNanos);
    }

    /** Once reported, a link stays so until a heartbeat comes through: what SWIM thinks meanwhile repairs nothing. */
    private boolean checkLinkFailed(long nowNanos, long gracePeriodNanos) {
        boolean hasJustStalled = nowNanos - lastPollNanos > MAX_POLL_GAP_NANOS && !wasLastPollLate;
        wasLastPollLate = nowNanos - lastPollNanos > MAX_POLL_GAP_NANOS;
        lastPollNanos = nowNanos;
        if (heartbeats.phi(nowNanos) < threshold) {
            isPhiAboveThreshold = false;
            isLinkFailureReported = false;
            return false;
        }
        if (!isPhiAboveThreshold || hasJustStalled) {
            isPhiAboveThreshold = true;
            aboveThresholdSinceNanos = nowNanos;
        }
        isLinkFailureReported = isLinkFailureReported || nowNanos - aboveThresholdSinceNanos >= gracePeriodNanos;
        return isLinkFailureReported;
    }

    private Optional<SwimView.PeerState> findPeerState(SwimAccess access) {
        ContactPoint currentAddress = address;
        return currentAddress == null ? Optional.empty() : access.view().findByAddress(currentAddress);
    }

    /** Pekko may make a detector before SWIM has started, so it looks until it finds it. */
    private Optional<SwimAccess> findSwimAccess() {
        SwimAccess found = swim;
        if (found == null) {
            found = accessLookup.get().orElse(null);
            swim = found;
        }
        return Optional.ofNullable(found);
    }

    /**
     * What a {@link SwimFailureDetector} needs of the SWIM of its actor system. Pekko gives a detector nothing to find it by
     * but the event stream of the system, which is one object for each system; so this keeps the one process-wide table that
     * the module has, from event streams to SWIMs. It holds the streams weakly and what it holds knows no actor system, so a
     * system that ends badly leaks nothing.
     *
     * @param view what SWIM holds
     * @param linkFailedAfter how long heartbeats must be missing while others reach a node
     */
    public record SwimAccess(SwimView view, Duration linkFailedAfter) {
        private static final Map<EventStream, SwimAccess> BY_EVENT_STREAM =
                Collections.synchronizedMap(new WeakHashMap<>());

        /** Makes this the SWIM of the actor system with {@code eventStream}. */
        void register(EventStream eventStream) {
            BY_EVENT_STREAM.put(eventStream, this);
        }

        /** The system of {@code eventStream} has ended. */
        static void unregister(EventStream eventStream) {
            BY_EVENT_STREAM.remove(eventStream);
        }

        /** The SWIM of the actor system with {@code eventStream}; empty when there is none, or not yet. */
        public static Optional<SwimAccess> find(EventStream eventStream) {
            return Optional.ofNullable(BY_EVENT_STREAM.get(eventStream));
        }
    }
}
