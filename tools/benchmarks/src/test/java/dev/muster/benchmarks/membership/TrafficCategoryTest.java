package dev.muster.benchmarks.membership;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TrafficCategoryTest {
    @ParameterizedTest(name = "{0} to {1} => {2}")
    @CsvSource({
        "dev.muster.membership.wire.ControlFrame, system/muster-swim, SWIM",
        "dev.muster.membership.wire.ControlFrame, system/cluster/core/daemon/downingProvider, LEASES",
        "org.apache.pekko.cluster.ClusterHeartbeatSender$Heartbeat, system/cluster/heartbeatReceiver, HEARTBEATS",
        "org.apache.pekko.cluster.ClusterHeartbeatSender$HeartbeatRsp, '', HEARTBEATS",
        "org.apache.pekko.cluster.GossipStatus, system/cluster/core/daemon, GOSSIP",
        "org.apache.pekko.cluster.GossipEnvelope, '', GOSSIP",
        "org.apache.pekko.remote.artery.OutboundHandshake$HandshakeReq, '', REMOTING"
    })
    void classifies_messages_by_protocol(String type, String receiver, TrafficCategory category) {
        assertThat(TrafficCategory.classify(type, receiver)).isEqualTo(category);
    }
}
