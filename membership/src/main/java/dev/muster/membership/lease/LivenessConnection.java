package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.SwimExtension;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.actor.Props;
import org.apache.pekko.io.Tcp;
import org.apache.pekko.io.TcpMessage;
import org.apache.pekko.io.TcpSO;

/**
 * A connection to where a member listens that carries nothing: the operating system closes it when the member's process ends, long
 * before anybody misses a sign of life.
 */
final class LivenessConnection extends AbstractActorWithTimers {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    /** Where something between the nodes ends idle connections, each end costs some attempts to connect. */
    private static final Duration RECONNECT_DELAY = Duration.ofSeconds(5);

    private final NodeId node;
    private final Runnable onClosed;

    private enum Timer {
        CONNECT
    }

    private LivenessConnection(NodeId node, Runnable onClosed) {
        this.node = node;
        this.onClosed = onClosed;
    }

    /** Runs {@code onClosed} each time a connection to {@code node} has ended, and holds a new one soon after. */
    static Props props(NodeId node, Runnable onClosed) {
        return Props.create(LivenessConnection.class, () -> new LivenessConnection(node, onClosed))
                .withDispatcher(SwimExtension.BLOCKING_DISPATCHER);
    }

    @Override
    public void preStart() {
        connect();
    }

    /** Looks the address up here, as Pekko does so, also for a literal one, on threads that applications block. */
    private void connect() {
        InetSocketAddress address = new InetSocketAddress(node.host(), node.port());
        Tcp.get(getContext().getSystem())
                .manager()
                .tell(
                        TcpMessage.connect(address, null, List.of(TcpSO.keepAlive(true)), CONNECT_TIMEOUT, false),
                        getSelf());
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(Tcp.Connected.class, connected -> getSender().tell(TcpMessage.register(getSelf()), getSelf()))
                .match(Tcp.ConnectionClosed.class, closed -> {
                    onClosed.run();
                    scheduleReconnect();
                })
                .match(Tcp.CommandFailed.class, failed -> scheduleReconnect())
                .match(Tcp.Received.class, ignored -> {})
                .matchEquals(Timer.CONNECT, timer -> connect())
                .build();
    }

    private void scheduleReconnect() {
        getTimers().startSingleTimer(Timer.CONNECT, Timer.CONNECT, RECONNECT_DELAY);
    }
}
