package dev.muster.membership.connection;

import dev.muster.membership.connection.ConnectionProgress.Action;
import dev.muster.membership.connection.PeerConnections.Connection;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.pekko.Artery;
import dev.muster.membership.threads.OverloadDetector;
import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.membership.wire.ControlFrame;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.remote.UniqueAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs a {@link ConnectionProgress} for each outbound connection of a node, and performs its actions. It also
 * paces the attempts to connect with a {@link ReconnectBudget}. Until it is started, it knows no peer, so no message is
 * stamped and no attempt is delayed. Thread safe.
 */
public final class ConnectionMonitor implements Extension {
    private static final Logger LOG = OneLineLogger.of(ConnectionMonitor.class);
    private static final PerSystemExtensionId<ConnectionMonitor> ID =
            new PerSystemExtensionId<>(ConnectionMonitor::new);

    /** Requests an acknowledgment. Only its stamp matters, so no actor receives it. */
    static final ControlFrame REQUEST = ControlFrame.of(new byte[1]);
    /** Carries the acknowledgment in its stamp. */
    static final ControlFrame ANSWER = ControlFrame.of(new byte[1]);

    private static final String OUTBOUND_LANES = "pekko.remote.artery.advanced.outbound-lanes";
    private static final String NOBODY = "/system/muster-connections";

    private final ExtendedActorSystem system;
    private final Map<Long, PeerConnections> peersByUid = new ConcurrentHashMap<>();
    private final LongAdder replacements = new LongAdder();
    private final LongAdder lateMessages = new LongAdder();
    private final LongAdder slowTicks = new LongAdder();
    private final OverloadDetector overload;
    private final LossReporter losses;
    /** Confined to the tick. */
    private final CheckBudget budget = new CheckBudget();

    private volatile @Nullable Artery artery;
    private volatile long selfUid;
    private volatile Duration lease = Duration.ZERO;
    private volatile ReconnectGate gate = new ReconnectGate(Duration.ZERO);

    private ConnectionMonitor(ExtendedActorSystem system) {
        this.system = system;
        this.overload = OverloadDetector.of(system);
        this.losses = new LossReporter(system, this);
    }

    public static ConnectionMonitor of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Starts monitoring, if the actor system uses Artery. Must be called at most once. */
    public void start(Duration nodeLease) {
        Artery.of(system).ifPresent(transport -> {
            if (system.settings().config().getInt(OUTBOUND_LANES) > 1) {
                LOG.warn(
                        "The setting {} is above 1, so a message connection that dies silently is not replaced, and"
                                + " messages to that node stall until TCP gives up; set it to 1",
                        OUTBOUND_LANES);
            }
            selfUid = transport.selfUid();
            lease = nodeLease;
            gate = new ReconnectGate(nodeLease);
            artery = transport;
            Duration interval = ConnectionProgress.TICK;
            // If Artery's threads are starved, the ticks wait too.
            var dispatcher = system.dispatchers().lookup(transport.dispatcher());
            system.scheduler().scheduleWithFixedDelay(interval, interval, () -> tick(transport), dispatcher);
        });
    }

    /** Returns the counters, keyed by the names that {@code SwimMetrics} documents. */
    public Map<String, Long> counters() {
        return Map.of(
                "connections-replaced", replacements.sum(),
                "connection-checks-slowed", slowTicks.sum(),
                "late-messages-dropped", lateMessages.sum(),
                "reconnects-delayed", gate.delayedAttempts());
    }

    /** Starts an attempt to connect, now or in its turn. Only attempts to a known peer of Artery can be delayed. */
    void onAttempt(InetSocketAddress target, Runnable attempt) {
        Optional.ofNullable(artery)
                .flatMap(transport -> transport.findPeerAt(target))
                .ifPresentOrElse(peer -> gate.onAttempt(peer, attempt), attempt);
    }

    void onHeard(Address peer) {
        gate.onHeard(peer);
    }

    LossReporter losses() {
        return losses;
    }

    void onLateMessage() {
        lateMessages.increment();
    }

    long selfUid() {
        return selfUid;
    }

    /** Returns the process that last completed a handshake from this address, if any. */
    @Nullable
    PeerConnections peerAt(Address address) {
        Artery transport = artery;
        return transport == null ? null : peerOf(transport.linkTo(address));
    }

    /** Returns the process with this uid, if it has completed a handshake. */
    @Nullable
    PeerConnections peerWithUid(long uid) {
        PeerConnections known = peersByUid.get(uid);
        Artery transport = artery;
        if (known != null || transport == null) {
            return known;
        }
        Artery.Link link = transport.linkTo(uid);
        PeerConnections peer = link == null ? null : peerOf(link);
        return peer != null && peer.peer.uid() == uid ? peer : null;
    }

    private @Nullable PeerConnections peerOf(Artery.Link link) {
        UniqueAddress peer = link.peer();
        if (peer == null) {
            return null;
        }
        PeerConnections known = peersByUid.get(peer.uid());
        return known != null || link.isQuarantined()
                ? known
                : peersByUid.computeIfAbsent(peer.uid(), uid -> new PeerConnections(peer, lease));
    }

    /** Answers once this node can receive messages, so that a slow deserializer is not taken for a dead connection. */
    void answer(PeerConnections peer, Connection connection) {
        Objects.requireNonNull(artery).whenReceiving(() -> send(peer, connection, ANSWER));
    }

    /** Sends a frame on one of the connections. Only an actor selection puts it on the control connection. */
    void send(PeerConnections peer, Connection connection, ControlFrame frame) {
        String path = peer.peer.address() + NOBODY;
        if (connection.isControl) {
            system.actorSelection(path).tell(frame, ActorRef.noSender());
        } else {
            system.provider().resolveActorRef(path).tell(frame, ActorRef.noSender());
        }
    }

    private void tick(Artery transport) {
        if (transport.isShutdown()) {
            gate.releaseAll(); // Artery waits for its streams.
            return;
        }
        overload.onTick(System.nanoTime(), ConnectionProgress.TICK);
        List<PeerConnections> peers = new ArrayList<>(peersByUid.values());
        peers.sort(Comparator.comparingLong(peer -> peer.pace.lastRequestTick()));
        List<PeerConnections> checked = peers.stream().filter(this::isChecked).toList();
        budget.startTick(
                checked.stream().filter(PeerConnections::isLate).count(),
                checked.size(),
                overload.isOverloaded(System.nanoTime()));
        if (budget.isSlow()) {
            slowTicks.increment();
        }
        for (PeerConnections peer : peers) {
            try {
                tick(transport, peer);
            } catch (RuntimeException failure) { // It would cancel the timer.
                if (!transport.isShutdown()) {
                    LOG.warn("Failed to check the connections to [{}]", peer.peer.address(), failure);
                }
            }
        }
        gate.tick(peers.size());
    }

    /** While an attempt to connect is held, a request or a replacement could achieve nothing. */
    private boolean isChecked(PeerConnections peer) {
        return peer.sendsStamps && !gate.isHolding(peer.peer.address());
    }

    private void tick(Artery transport, PeerConnections peer) {
        Artery.Link link = transport.linkTo(peer.peer.uid());
        if (link == null || link.isQuarantined() || peerOf(link) != peer) {
            peersByUid.remove(peer.peer.uid());
            return;
        }
        Object control = link.controlConnection();
        if (peer.sendsStamps && control != null && !control.equals(peer.lastControlConnection)) {
            peer.lastControlConnection = control;
            peer.control.progress.onConnecting(peer.control.sent.get());
            peer.pace.onConnecting();
        }
        peer.wasHeard.set(false); // The peer's next message must reach the gate.
        if (isChecked(peer) && !budget.skipsTick()) {
            checkBoth(peer, link);
        }
    }

    private void checkBoth(PeerConnections peer, Artery.Link link) {
        boolean hasAnswered = peer.hasAnswered.getAndSet(false);
        Action control = check(peer, peer.control, link, hasAnswered);
        Action messages = check(peer, peer.messages, link, hasAnswered);
        RequestPace.Requests requests = peer.pace.tick(control, messages, hasAnswered, budget);
        if (requests.isOnControl()) {
            send(peer, peer.control, REQUEST);
        }
        if (requests.isOnMessages()) {
            send(peer, peer.messages, REQUEST);
        }
    }

    /** Advances a connection by one tick, and replaces it if that is due. The caller sends the requests. */
    private Action check(PeerConnections peer, Connection connection, Artery.Link link, boolean hasAnswered) {
        int acknowledged = connection.acknowledged.get(); // Read first, so that it is not ahead of the number sent.
        int sent = connection.sent.get();
        boolean areNodesReady = hasAnswered && !connection.isSerializing;
        Action action =
                connection.progress.tick(sent, acknowledged, connection.maxBytes.getAndSet(0), areNodesReady, budget);
        if (action == Action.REPLACE && link.canAbort(connection.isControl)) {
            connection.generation.incrementAndGet();
            link.abort(connection.isControl);
            replacements.increment();
            connection.isReportPending = true;
            connection.sentWhenReplaced = sent;
        }
        // A peer that is never heard from again has failed, which the failure detector reports.
        if (connection.isReportPending && (hasAnswered || acknowledged - connection.sentWhenReplaced >= 0)) {
            connection.isReportPending = false;
            LOG.warn(
                    "Replaced the {} connection to [{}], because it had stopped delivering. {}",
                    connection.isControl ? "control" : "message",
                    peer.peer.address(),
                    overload.isOverloaded(System.nanoTime())
                            ? "The likely cause is that " + OverloadDetector.EXPLANATION
                            : "If this recurs, check that node for overload and pauses, and the firewalls and proxies"
                                    + " in between");
        }
        return action;
    }
}
