package dev.muster.membership.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.swim.SwimExtension;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Uses peers that accept connections but never respond or close them, like a host behind a partition. Some of Artery's
 * streams would then wait forever.
 */
@Tag("slow")
@Tag("real-time")
class ShutdownConnectionCloserTest {
    private static final int SYSTEMS = 24;
    private static final int PEERS = 6;

    private final List<ServerSocket> servers = new ArrayList<>();
    private final Queue<Socket> accepted = new ConcurrentLinkedQueue<>();
    private final List<ActorSystem> systems = new ArrayList<>();

    @AfterEach
    void close() throws IOException {
        for (ServerSocket server : servers) {
            server.close();
        }
        for (Socket socket : accepted) {
            socket.close();
        }
    }

    @Test
    void an_actor_system_terminates_even_if_peers_never_close_their_connections() throws IOException {
        for (int peer = 0; peer < PEERS; peer++) {
            servers.add(listen());
        }
        IntStream.range(0, SYSTEMS).forEach(number -> systems.add(start()));
        Awaitility.await().atMost(2, TimeUnit.MINUTES).until(() -> accepted.size() >= 2 * SYSTEMS * PEERS);

        systems.forEach(ActorSystem::terminate);

        assertThat(systems)
                .allSatisfy(system -> assertThat(system.getWhenTerminated().toCompletableFuture())
                        .succeedsWithin(1, TimeUnit.MINUTES));
    }

    private ServerSocket listen() throws IOException {
        ServerSocket server = new ServerSocket(0, 2 * SYSTEMS, InetAddress.getLoopbackAddress());
        Thread thread = new Thread(() -> {
            try {
                while (!server.isClosed()) {
                    accepted.add(server.accept());
                }
            } catch (IOException closed) {
                // The server socket was closed at the end of the test.
            }
        });
        thread.setDaemon(true);
        thread.start();
        return server;
    }

    private ActorSystem start() {
        ActorSystem system = ActorSystem.create(
                "ending",
                ConfigFactory.parseMap(Map.of(
                                "pekko.actor.provider", "remote",
                                "pekko.loglevel", "ERROR",
                                "pekko.remote.warn-about-direct-use", "off",
                                "pekko.remote.use-unsafe-remote-features-outside-cluster", "on",
                                "pekko.remote.artery.canonical.hostname", "127.0.0.1",
                                "pekko.remote.artery.canonical.port", 0))
                        .withFallback(ConfigFactory.load()));
        ShutdownConnectionCloser.registerShutdownTask((ExtendedActorSystem) system, SwimExtension.BLOCKING_DISPATCHER);
        servers.forEach(
                server -> system.actorSelection("pekko://ending@127.0.0.1:" + server.getLocalPort() + "/user/nobody")
                        .tell("hello", ActorRef.noSender()));
        return system;
    }
}
