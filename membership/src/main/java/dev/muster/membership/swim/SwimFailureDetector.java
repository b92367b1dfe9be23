package dev.muster.membership.swim;

import com.typesafe.config.Config;
import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.pekko.ClusterPace;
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
 * A Pekko Cluster failure detector that reports reachability according to SWIM. Enable it with:
 *
 * <pre>{@code
 * pekko.cluster.failure-detector.implementation-class = "dev.muster.membership.swim.SwimFailureDetector"
 * }</pre>
 *
 * <p>A node is unavailable if SWIM has marked it unreachable, if another process now listens at its address, or if it
 * is being downed.
 *
 * <p>SWIM can reach a node through helpers even if the direct link to it is broken, so this detector also evaluates
 * Pekko's own heartbeats. When their φ (Hayashibara et al., SRDS 2004) reaches
 * {@code pekko.cluster.failure-detector.threshold} (default 8), the node becomes unavailable:
 *
 * <ul>
 *   <li>after one heartbeat interval, much as with Pekko's own detector, if SWIM has no state for the node or the local
 *       node is isolated. This covers nodes that run without SWIM while an application adopts it.
 *   <li>after {@code muster.swim.<profile>.link-failed-after} (15 s in the default profile), if SWIM considers the node
 *       alive or reaches it only through helpers. The node is then alive but the link is broken, and the downing
 *       strategy decides which end to remove.
 *   <li>not at all while the node is a suspect that can still refute.
 * </ul>
 *
 * <p>Missing heartbeats prove nothing if the local process was stalled. In every case, the detector must therefore
 * observe the high φ for at least one heartbeat interval, and a stall restarts the wait.
 *
 * <p>Thread safe. Queries never wait for the SWIM actor.
 */
public class SwimFailureDetector implements FailureDetector, FailureDetectorWithAddress {
    /** The class names that select this detector in a configuration. */
    static final Set<String> CLASS_NAMES =
            Set.of(SwimFailureDetector.class.getName(), "dev.muster.membership.internal.SwimFailureDetector");

    private static final double DEFAULT_THRESHOLD = 8;
    /**
     * A longer gap between two calls of {@link #isAvailable} indicates a stall, unless the previous gap was also this
     * long.
     */
    private static final long MAX_POLL_GAP_NANOS = 5_000_000_000L;

    private final Supplier<Optional<SwimAccess>> accessLookup;
    private final LongSupplier clockNanos;
    private final double threshold;
    private final long heartbeatIntervalNanos;
    private final AccrualDetector heartbeats;
    private volatile @Nullable SwimAccess swim;
    private volatile @Nullable ContactPoint address;

    @GuardedBy("this")
    private boolean isPhiAboveThreshold;

    @GuardedBy("this")
    private boolean isLinkFailureReported;

    @GuardedBy("this")
    private boolean wasLastPollLate;

    private @Nullable NodeId monitoredNode;

    @GuardedBy("this")
    private long aboveThresholdSinceNanos;

    @GuardedBy("this")
    private long lastPollNanos;

    /**
     * Creates a detector. Pekko calls this constructor by reflection, once for each node that it monitors.
     *
     * @param config Pekko's failure detector settings
     * @param eventStream the actor system's event stream, which identifies its SWIM instance
     */
    public SwimFailureDetector(Config config, EventStream eventStream) {
        this(config, () -> SwimAccess.find(eventStream), System::nanoTime);
    }

    /** Creates a detector with an explicit SWIM lookup and monotonic clock, for tests. */
    public SwimFailureDetector(Config config, Supplier<Optional<SwimAccess>> accessLookup, LongSupplier clockNanos) {
        this.accessLookup = accessLookup;
        this.clockNanos = clockNanos;
        this.threshold = config.hasPath("threshold") ? config.getDouble("threshold") : DEFAULT_THRESHOLD;
        AccrualSettings settings = readSettings(config, threshold);
        this.heartbeatIntervalNanos = settings.firstEstimate().toNanos();
        this.heartbeats =
                new AccrualDetector(settings, (ClusterPace.readSlowdown(config) - 1) * heartbeatIntervalNanos);
    }

    /**
     * Falls back to Pekko's defaults for missing keys, because the section for the cross-data-center detector has fewer
     * settings.
     */
    private static AccrualSettings readSettings(Config config, double threshold) {
        AccrualSettings defaults = AccrualSettings.pekkoDefaults();
        return new AccrualSettings(
                config.hasPath("max-sample-size")
                        ? clampWindowSize(config.getInt("max-sample-size"))
                        : defaults.window(),
                durationOrDefault(config, "min-std-deviation", defaults.minimumDeviation()),
                durationOrDefault(config, "acceptable-heartbeat-pause", defaults.acceptablePause()),
                durationOrDefault(config, "heartbeat-interval", defaults.firstEstimate())
                        .dividedBy(ClusterPace.readSlowdown(config)),
                threshold);
    }

    /**
     * Pekko accepts any positive sample size, so a value outside this detector's range is clamped instead of rejected.
     */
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
        long nowNanos = clockNanos.getAsLong();
        if (heartbeats.isOverdue(nowNanos)) {
            access.ifPresent(found -> found.view().notifyChange());
        }
        return !checkLinkFailed(nowNanos, gracePeriodNanos) && isReachable;
    }

    /**
     * Only the monitored member answers Pekko's heartbeats, so a different uid at its address makes it unreachable.
     */
    private boolean isReachable(SwimView.PeerState peerState) {
        boolean isReplaced =
                monitoredNode != null && !peerState.memberState().node().equals(monitoredNode);
        return !isReplaced && peerState.memberState().status() != Status.UNREACHABLE;
    }

    private long gracePeriodNanos(SwimView.PeerState peerState, long linkFailedAfterNanos) {
        boolean mayStillRefute = peerState.memberState().status() == Status.SUSPECT && peerState.link() == Link.UP;
        return mayStillRefute ? Long.MAX_VALUE : Math.max(heartbeatIntervalNanos, linkFailedAfterNanos);
    }

    /**
     * Updates the link state and returns whether φ has been at or above the threshold for the grace period. A reported
     * failure persists until a heartbeat arrives, because a change in SWIM's state does not repair the link.
     */
    @GuardedBy("this")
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

    /** Pekko may create a detector before SWIM has started, so the lookup is repeated until it succeeds. */
    private Optional<SwimAccess> findSwimAccess() {
        SwimAccess found = swim;
        if (found == null) {
            found = accessLookup.get().orElse(null);
            swim = found;
        }
        return Optional.ofNullable(found);
    }

    /**
     * Gives a {@link SwimFailureDetector} access to the SWIM instance of its actor system.
     *
     * <p>The event stream is the only object that Pekko passes to a detector that identifies the system. This class
     * therefore keeps a static map keyed by event stream, the only process-wide state in this module. The keys are weak
     * and the values do not reference the actor system, so a system that terminates abnormally does not leak.
     *
     * @param view the state that SWIM publishes
     * @param linkFailedAfter how long Pekko's heartbeats must be missing, while other members still reach the node,
     *     before the link counts as failed
     */
    public record SwimAccess(SwimView view, Duration linkFailedAfter) {
        private static final Map<EventStream, SwimAccess> BY_EVENT_STREAM =
                Collections.synchronizedMap(new WeakHashMap<>());

        /** Registers this instance for the actor system that owns the event stream. */
        void register(EventStream eventStream) {
            BY_EVENT_STREAM.put(eventStream, this);
        }

        /** Removes the registration when the actor system has terminated. */
        static void unregister(EventStream eventStream) {
            BY_EVENT_STREAM.remove(eventStream);
        }

        /**
         * Returns the instance for the actor system that owns the event stream, or empty if SWIM has not started there.
         */
        public static Optional<SwimAccess> find(EventStream eventStream) {
            return Optional.ofNullable(BY_EVENT_STREAM.get(eventStream));
        }
    }
}
