package dev.muster.testkit.network;

import dev.muster.faults.ConnectionType;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.ActorCell;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.io.Tcp;
import org.apache.pekko.io.TcpOutgoingConnection;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.apache.pekko.stream.Materializer;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Distinguishes Artery's message connection from its control connection. It runs in the JVM of the node that opened
 * them, because under TLS they look alike on the network.
 *
 * <p>Each outgoing connection is an actor below Pekko's TCP manager, and was requested by a stage of a stream. Artery
 * runs its control streams on a materializer of their own, so the parent of that stage identifies the connection.
 */
public final class ArteryConnections {
    private static final String COMMANDER_FIELD = "org$apache$pekko$io$TcpOutgoingConnection$$commander";

    private ArteryConnections() {}

    /** Returns the local ports of the connections of the given type that {@code system} has opened to a peer. */
    public static List<Integer> sourcePorts(ActorSystem system, ConnectionType type, String host, int port) {
        InetSocketAddress peer = new InetSocketAddress(host, port);
        List<TcpOutgoingConnection> connections = new ArrayList<>();
        collectConnections(Tcp.get(system).manager(), connections);
        List<Integer> ports = new ArrayList<>();
        for (TcpOutgoingConnection connection : connections) {
            Socket socket = connection.channel().socket();
            if (peer.equals(socket.getRemoteSocketAddress())
                    && (type == ConnectionType.ALL
                            || commanderOf(connection).path().parent().equals(supervisorOf(system, type)))) {
                ports.add(socket.getLocalPort());
            }
        }
        return ports;
    }

    private static void collectConnections(ActorRef actor, List<TcpOutgoingConnection> connections) {
        if (actor instanceof ActorRefWithCell parent) {
            if (parent.underlying() instanceof ActorCell cell
                    && cell.actor() instanceof TcpOutgoingConnection connection) {
                connections.add(connection);
            }
            CollectionConverters.asJava(parent.children()).forEach(child -> collectConnections(child, connections));
        }
    }

    private static ActorPath supervisorOf(ActorSystem system, ConnectionType type) {
        if (system instanceof ExtendedActorSystem extended
                && extended.provider() instanceof RemoteActorRefProvider provider
                && provider.transport() instanceof ArteryTransport artery) {
            Materializer materializer =
                    type == ConnectionType.CONTROL ? artery.controlMaterializer() : artery.materializer();
            return materializer.supervisor().path();
        }
        throw new IllegalStateException("The actor system [" + system.name() + "] does not use Artery");
    }

    private static ActorRef commanderOf(TcpOutgoingConnection connection) {
        try {
            Field field = TcpOutgoingConnection.class.getDeclaredField(COMMANDER_FIELD);
            field.setAccessible(true);
            return (ActorRef) field.get(connection);
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException(
                    "Unsupported Pekko version: cannot read which stream opened a TCP connection", failure);
        }
    }
}
