package dev.muster.membership.resolver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MembershipView;
import java.util.List;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberPreparingForShutdown;
import org.apache.pekko.cluster.ClusterEvent.MemberReadyForShutdown;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.util.Version;
import org.junit.jupiter.api.Test;
import scala.collection.immutable.Set$;

class ClusterViewBuilderTest {
    private static final NodeId NODE = new NodeId("127.0.0.1", 7_001, 1);

    @Test
    void members_stay_up_while_the_whole_cluster_prepares_for_its_shutdown() {
        for (MemberEvent event : List.of(
                new MemberPreparingForShutdown(member(MemberStatus.shuttingDown())),
                new MemberReadyForShutdown(member(MemberStatus.shutDown())))) {
            ClusterViewBuilder viewBuilder = new ClusterViewBuilder("default");

            viewBuilder.apply(event);

            assertThat(viewBuilder.build().census().certain()).containsExactly(NODE);
            assertThat(MembershipView.toMember(event.member(), true).status())
                    .isEqualTo(dev.muster.membership.Member.Status.UP);
        }
    }

    private static Member member(MemberStatus status) {
        UniqueAddress address = new UniqueAddress(new Address("pekko", "red", NODE.host(), NODE.port()), NODE.uid());
        return new Member(address, 1, status, Set$.MODULE$.<String>empty().$plus("dc-default"), Version.Zero());
    }
}
