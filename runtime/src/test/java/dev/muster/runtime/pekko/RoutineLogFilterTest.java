package dev.muster.runtime.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RoutineLogFilterTest {
    private static final String PEKKO = "org.apache.pekko.";

    @ParameterizedTest(name = "INFO {0}: {1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "cluster.Cluster | Cluster Node [pekko://muster@a:1] - No seed-nodes configured, manual cluster join required | true",
                "actor.LocalActorRef | Message [dev.muster.sharding.cluster.routing.ControlMessage$LocateShard] to Actor[x] was not delivered. | true",
                "actor.LocalActorRef | Message [org.apache.pekko.cluster.GossipEnvelope] from Actor[x] to Actor[y] was not delivered. | true",
                "actor.LocalActorRef | Message [shop.Order] from Actor[x] to Actor[y] was not delivered. | false",
                "actor.ActorSystemImpl | the shop opens | false",
                "http.HttpExt | bound | false"
            })
    void info_messages_about_pekko_internals_are_routine(String source, String text, boolean expected) {
        assertThat(RoutineLogFilter.isRoutineInfo(PEKKO + source, text)).isEqualTo(expected);
    }

    @ParameterizedTest(name = "WARN {0}: {1}")
    @CsvSource(
            delimiter = '|',
            value = {
                "cluster.sharding.ShardRegion | Cart: No coordinator found to register. Probably, no seed-nodes configured and manual cluster or bootstrap join not performed? Total [3] buffered messages. | true",
                "cluster.sharding.ShardRegion | Cart: Trying to register to coordinator at [x], but no acknowledgement. No buffered messages yet. [y] | true",
                "cluster.sharding.ShardRegion | Cart: Requested shard homes [31] from coordinator at [x]. [6] total buffered messages. | true",
                "cluster.sharding.ShardRegion | Cart: Dropping [1] buffered messages to shard [17] during hand off to avoid re-ordering | true",
                "cluster.sharding.DDataShardCoordinator | Cart: The ShardCoordinator was unable to update a distributed state within 'updating-state-timeout': 1000 millis (retrying). | true",
                "stream.Materializer | [outbound connection to [pekko://muster@a:1], message stream] Upstream failed, cause: StreamTcpException: The connection has been aborted | true",
                "stream.Materializer | [outbound connection to [pekko://muster@a:1], message stream] Upstream failed, cause: SSLHandshakeException: certificate_expired | false",
                "stream.Materializer | [orders] Upstream failed, cause: StreamTcpException: The connection has been aborted | false",
                "cluster.Cluster | Cluster Node [pekko://muster@a:1] - Marking node as UNREACHABLE [Member(pekko://muster@b:1, Down)]. | true",
                "cluster.Cluster | Cluster Node [pekko://muster@a:1] - Marking node as UNREACHABLE [Member(pekko://muster@b:1, Up)]. | false",
                "cluster.ClusterHeartbeatSender | Scheduled sending of heartbeat was delayed. | false"
            })
    void only_misleading_warnings_are_routine(String source, String text, boolean expected) {
        assertThat(RoutineLogFilter.isRoutineWarning(PEKKO + source, text)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource("shop.Cart, Message [org.apache.pekko.Done] is what I got")
    void messages_of_the_application_are_not_routine(String source, String text) {
        assertThat(RoutineLogFilter.isRoutineInfo(source, text)).isFalse();
        assertThat(RoutineLogFilter.isRoutineWarning(source, text)).isFalse();
    }
}
