package dev.muster.membership.connection;

import dev.muster.membership.pekko.Artery;
import dev.muster.membership.wire.ControlFrame;
import java.net.InetSocketAddress;
import java.time.Duration;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.jspecify.annotations.Nullable;

/**
 * Publishes {@link MessagesLost}. The receiver finds a loss as a gap in the numbers of the message connection, and
 * reports it to the sender. Only a later message reveals a gap, so the sender watches its TCP connections, and sends one
 * when its {@link LossCheck} requires it. Thread safe.
 */
final class LossReporter {
    /** Reports a gap in its stamp. It is numbered, so that its own loss is a gap too. */
    static final ControlFrame REPORT = ControlFrame.of(new byte[1]);

    /** Artery needs a moment to notice the end of a connection, and until then writes to it. */
    private static final Duration CHECK_DELAY = Duration.ofMillis(50);

    private static final String ADVANCED = "pekko.remote.artery.advanced.";

    private final ExtendedActorSystem system;
    private final ConnectionMonitor monitor;

    /** Several lanes reorder the numbers. */
    private final boolean areNumbersInOrder;

    private @Nullable ActorRef watcher;

    private record Watch(ActorRef connection, InetSocketAddress target) implements NoSerializationVerificationNeeded {}

    private record Ended(InetSocketAddress target) implements NoSerializationVerificationNeeded {}

    LossReporter(ExtendedActorSystem system, ConnectionMonitor monitor) {
        this.system = system;
        this.monitor = monitor;
        this.areNumbersInOrder = system.settings().config().getInt(ADVANCED + "inbound-lanes") == 1
                && system.settings().config().getInt(ADVANCED + "outbound-lanes") == 1;
    }

    /** Watches the actor of the stream stage that opens a connection, because it stops when the connection ends. */
    synchronized void watch(ActorRef connection, InetSocketAddress target) {
        if (watcher == null) {
            try {
                watcher = system.systemActorOf(
                        Props.create(Watcher.class, Watcher::new).withDispatcher("pekko.actor.internal-dispatcher"),
                        "muster-connection-watcher");
            } catch (IllegalStateException terminating) {
                return;
            }
        }
        watcher.tell(new Watch(connection, target), ActorRef.noSender());
    }

    /** Must be called for each stamp on the message connection, before its number is recorded. */
    void onStamp(PeerConnections peer, int number, boolean isNumbered, boolean isReport) {
        boolean isGap = areNumbersInOrder && LossCheck.isGap(peer.messages.received.get(), number, isNumbered);
        if (isGap) {
            monitor.send(peer, peer.messages, REPORT);
        }
        if (isGap || isReport) {
            system.eventStream().publish(new MessagesLost(peer.peer.address()));
        }
    }

    void onHeard(PeerConnections peer) {
        if (peer.lossCheck.onHeard()) {
            check(peer);
        }
    }

    private void onEnded(InetSocketAddress target) {
        Artery.of(system)
                .flatMap(artery -> artery.findPeerAt(target))
                .map(monitor::peerAt)
                .filter(peer -> hasUnacknowledgedMessages(peer) && peer.lossCheck.onConnectionEnded())
                .ifPresent(this::check);
    }

    private void check(PeerConnections peer) {
        if (areNumbersInOrder && hasUnacknowledgedMessages(peer)) {
            monitor.send(peer, peer.messages, ConnectionMonitor.REQUEST);
        }
    }

    private static boolean hasUnacknowledgedMessages(PeerConnections peer) {
        return peer.sendsStamps && peer.messages.sent.get() != peer.messages.acknowledged.get();
    }

    private final class Watcher extends AbstractActor {
        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(Watch.class, watch -> {
                        getContext()
                                .unwatch(watch.connection()); // An application's actor may open several connections.
                        getContext().watchWith(watch.connection(), new Ended(watch.target()));
                    })
                    .match(
                            Ended.class,
                            ended -> system.scheduler()
                                    .scheduleOnce(
                                            CHECK_DELAY,
                                            () -> onEnded(ended.target()),
                                            getContext().getDispatcher()))
                    .build();
        }
    }
}
