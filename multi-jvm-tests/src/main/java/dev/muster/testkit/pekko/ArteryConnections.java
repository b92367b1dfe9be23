package dev.muster.testkit.pekko;

import dev.muster.faults.ConnectionType;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.pekko.actor.ActorCell;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.io.TcpOutgoingConnection;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.apache.pekko.remote.artery.OutboundControlJunction;
import org.apache.pekko.stream.impl.fusing.ActorGraphInterpreter;
import org.apache.pekko.stream.impl.io.TcpConnectionStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Distinguishes Artery's message connection from its control connection. It runs in the JVM of the node that opened
 * them, because under TLS they look alike on the network.
 *
 * <p>One actor runs all stages of an outbound stream, including the stage of its TCP connection, and only the control
 * stream has an {@link OutboundControlJunction}. This class reads these internals of Pekko from another thread, so it
 * may miss a connection that is just being opened.
 */
public final class ArteryConnections {
    private ArteryConnections() {}

    /** Returns the local ports of the connections of the given type that {@code system} has opened to a peer. */
    public static List<Integer> sourcePorts(ActorSystem system, ConnectionType type, String host, int port) {
        InetSocketAddress peer = new InetSocketAddress(host, port);
        List<Integer> ports = new ArrayList<>();
        for (ActorRef stream : streamActors(system)) {
            List<GraphStageLogic> stages = stagesOf(stream);
            boolean isControl =
                    stages.stream().anyMatch(stage -> stage instanceof OutboundControlJunction.OutboundControlIngress);
            if (type == ConnectionType.ALL || isControl == (type == ConnectionType.CONTROL)) {
                stages.stream()
                        .flatMap(stage -> socketOf(stage).stream())
                        .filter(socket -> peer.equals(socket.getRemoteSocketAddress()))
                        .forEach(socket -> ports.add(socket.getLocalPort()));
            }
        }
        return ports;
    }

    private static Iterable<ActorRef> streamActors(ActorSystem system) {
        if (system instanceof ExtendedActorSystem extended
                && extended.provider() instanceof RemoteActorRefProvider provider
                && provider.transport() instanceof ArteryTransport artery
                && artery.materializer().supervisor() instanceof ActorRefWithCell supervisor) {
            return CollectionConverters.asJava(supervisor.children());
        }
        throw new IllegalStateException("The actor system [" + system.name() + "] does not use Artery");
    }

    private static List<GraphStageLogic> stagesOf(ActorRef stream) {
        if (!(actorOf(stream) instanceof ActorGraphInterpreter interpreter)) {
            return List.of();
        }
        return CollectionConverters.asJava(interpreter.activeInterpreters()).stream()
                .flatMap(shell -> Arrays.stream(shell.logics()))
                .filter(Objects::nonNull)
                .toList();
    }

    private static Optional<Socket> socketOf(GraphStageLogic stage) {
        if (!(stage instanceof TcpConnectionStage.TcpStreamLogic tcp)) {
            return Optional.empty();
        }
        ActorRef actor = tcp.org$apache$pekko$stream$impl$io$TcpConnectionStage$TcpStreamLogic$$connection();
        return actorOf(actor) instanceof TcpOutgoingConnection connection
                ? Optional.of(connection.channel().socket())
                : Optional.empty();
    }

    private static @Nullable Object actorOf(@Nullable ActorRef reference) {
        return reference instanceof ActorRefWithCell local && local.underlying() instanceof ActorCell cell
                ? cell.actor()
                : null;
    }
}
