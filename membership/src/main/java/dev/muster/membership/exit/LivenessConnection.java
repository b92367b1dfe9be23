package dev.muster.membership.exit;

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
 * Holds an idle TCP connection to a member in order to detect the exit of its process. The operating system closes the
 * connection when the process exits, long before a failure detector would time out.
 */
public final class LivenessConnection extends AbstractActorWithTimers {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    /**
     * Limits the load when a proxy or firewall closes idle connections, since every close triggers several port probes.
     */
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

    /**
     * Returns the props of an actor that runs {@code onClosed} whenever its connection to {@code node} closes, and then
     * reconnects after a delay.
     */
    public static Props props(NodeId node, Runnable onClosed) {
        return Props.create(LivenessConnection.class, () -> new LivenessConnection(node, onClosed))
                .withDispatcher(SwimExtension.BLOCKING_DISPATCHER);
    }

    @Override
    public void preStart() {
        connect();
    }

    /**
     * Resolves the address in this actor. Pekko would otherwise resolve it, even for an IP literal, on threads that
     * application code can block.
     */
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
