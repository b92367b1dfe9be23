package dev.muster.membership.resolver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MembershipView;
import java.util.List;
import org.apache.pekko.actor.Address;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberPreparingForShutdown;
import org.apache.pekko.cluster.ClusterEvent.MemberReadyForShutdown;
import org.apache.pekko.cluster.ClusterEvent.MemberUp;
import org.apache.pekko.cluster.ClusterEvent.ReachabilityChanged;
import org.apache.pekko.cluster.ClusterEvent.RoleLeaderChanged;
import org.apache.pekko.cluster.ClusterEvent.SeenChanged;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.Reachability;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.util.Version;
import org.junit.jupiter.api.Test;
import scala.Option;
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

    @Test
    void only_events_that_can_change_a_decision_are_reported_and_the_others_are_remembered() {
        ClusterViewBuilder viewBuilder = new ClusterViewBuilder("default");
        Member member = member(MemberStatus.up());
        UniqueAddress observer = new UniqueAddress(new Address("pekko", "red", NODE.host(), 7_002), 2L);
        Reachability accusation = Reachability.empty().unreachable(observer, member.uniqueAddress());
        SeenChanged seenByMember =
                new SeenChanged(false, Set$.MODULE$.<Address>empty().$plus(member.address()));

        assertThat(viewBuilder.apply(new MemberUp(member))).isTrue();
        assertThat(viewBuilder.apply(new RoleLeaderChanged("web", Option.apply(member.address()))))
                .isFalse();
        assertThat(viewBuilder.apply(seenByMember)).isFalse();
        assertThat(viewBuilder.apply(new ReachabilityChanged(accusation))).isTrue();
        assertThat(viewBuilder.build().isHeard(NODE)).isTrue();

        assertThat(viewBuilder.apply(new ReachabilityChanged(accusation))).isFalse();
        assertThat(viewBuilder.apply(seenByMember)).isFalse();
        assertThat(viewBuilder.apply(new SeenChanged(false, Set$.MODULE$.empty())))
                .isTrue();
        assertThat(viewBuilder.build().isHeard(NODE)).isFalse();
        assertThat(viewBuilder.apply(new ReachabilityChanged(Reachability.empty())))
                .isTrue();
    }

    private static Member member(MemberStatus status) {
        UniqueAddress address = new UniqueAddress(new Address("pekko", "red", NODE.host(), NODE.port()), NODE.uid());
        return new Member(address, 1, status, Set$.MODULE$.<String>empty().$plus("dc-default"), Version.Zero());
    }
}
