package dev.muster.membership.exit;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import dev.muster.membership.NodeId;
import dev.muster.membership.resolver.BusyApplication;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
@Tag("extended")
class LivenessConnectionTest {
    private final ActorSystem system =
            ActorSystem.create("lifeline", ConfigFactory.parseString("pekko.loglevel = ERROR"));

    private final BusyApplication application = new BusyApplication();

    @AfterEach
    void stopSystem() {
        application.close();
        TestKit.shutdownActorSystem(system);
    }

    @Test
    void reports_a_closed_connection_and_reconnects() throws IOException {
        TestKit told = new TestKit(system);
        application.block(system);
        try (ServerSocket server = new ServerSocket(0, 2, InetAddress.getLoopbackAddress())) {
            server.setSoTimeout((int) Duration.ofMinutes(1).toMillis());
            NodeId node = new NodeId("127.0.0.1", server.getLocalPort(), 1);
            system.actorOf(LivenessConnection.props(node, () -> told.getRef().tell("ended", ActorRef.noSender())));
            try (Socket first = server.accept()) {
                assertThat(first.isConnected()).isTrue();
                told.expectNoMessage(Duration.ofMillis(100));
            }
            told.expectMsg("ended");

            try (Socket second = server.accept()) {
                assertThat(second.isConnected()).isTrue();
            }
            told.expectMsg("ended");
        }
    }
}
