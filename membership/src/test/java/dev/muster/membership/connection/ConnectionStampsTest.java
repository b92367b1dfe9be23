package dev.muster.membership.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.swim.PlainNodes;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class ConnectionStampsTest {
    private static final int HIGH_NUMBER = 1_000_000;

    @Test
    void a_restarted_process_ignores_the_stamps_that_were_meant_for_its_predecessor() {
        try (PlainNodes nodes = new PlainNodes()) {
            List<ActorSystem> cluster = nodes.startCluster(2, PlainNodes.ADOPTED);
            long senderUid = PlainNodes.nodeOf(cluster.get(0)).uid();
            long ownUid = PlainNodes.nodeOf(cluster.get(1)).uid();
            ConnectionStamps stamps = new ConnectionStamps((ExtendedActorSystem) cluster.get(1));
            PeerConnections.Connection connection =
                    ConnectionMonitor.of(cluster.get(1)).peerWithUid(senderUid).messages;

            stamps.remoteReadMetadata(null, "message", null, stamp(senderUid, ownUid + 1));
            assertThat(connection.received).hasValueLessThan(HIGH_NUMBER);
            assertThat(connection.peerGeneration).hasValueLessThan(7);

            stamps.remoteReadMetadata(null, "message", null, stamp(senderUid, ownUid));
            assertThat(connection.received).hasValue(HIGH_NUMBER);
            assertThat(connection.peerGeneration).hasValue(7);
        }
    }

    private static ByteBuffer stamp(long senderUid, long receiverUid) {
        return ByteBuffer.allocate(27)
                .putLong(senderUid)
                .putInt((int) receiverUid)
                .put((byte) 0)
                .putShort((short) 7)
                .putInt(HIGH_NUMBER)
                .putInt(0)
                .putInt(0)
                .flip();
    }
}
