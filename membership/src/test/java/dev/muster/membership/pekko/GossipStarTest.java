package dev.muster.membership.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GossipStarTest {
    private static final int LEADER = 0;
    private static final List<Integer> OTHERS = IntStream.range(1, 1000).boxed().toList();

    private final GossipStar<Integer> leader = new GossipStar<>(LEADER);
    private final GossipStar<Integer> member = new GossipStar<>(1);

    @Test
    void the_leader_sends_a_version_once_to_each_member_however_slow_the_replies_are() {
        leader.onSeenChanged(Set.of(LEADER));

        assertThat(recipientsOfManyTicks(leader)).isEqualTo(OTHERS);
    }

    @Test
    void one_tick_sends_to_a_bounded_number_of_members() {
        assertThat(leader.takeRecipients(LEADER, OTHERS)).hasSize(GossipStar.MAX_SENDS_PER_TICK);
    }

    @Test
    void the_leader_tells_each_member_once_that_all_have_seen_the_version() {
        recipientsOfManyTicks(leader);

        leader.onSeenChanged(new HashSet<>(OTHERS));

        assertThat(recipientsOfManyTicks(leader)).isEqualTo(OTHERS);
    }

    @Test
    void a_merge_is_sent_again() {
        leader.onSeenChanged(Set.of(LEADER, 1));
        recipientsOfManyTicks(leader);

        leader.onSeenChanged(Set.of(LEADER));

        assertThat(recipientsOfManyTicks(leader)).isEqualTo(OTHERS);
    }

    @Test
    void a_member_sends_its_own_change_once_to_the_leader() {
        member.onSeenChanged(Set.of(1));

        assertThat(recipientsOfManyTicks(member)).containsExactly(LEADER);
    }

    @Test
    void a_member_does_not_pass_on_what_the_leader_has_seen() {
        member.onSeenChanged(Set.of(LEADER, 1));

        assertThat(recipientsOfManyTicks(member)).isEmpty();
    }

    private static List<Integer> recipientsOfManyTicks(GossipStar<Integer> node) {
        List<Integer> recipients = new ArrayList<>();
        for (int tick = 0; tick < 100; tick++) {
            recipients.addAll(node.takeRecipients(LEADER, OTHERS));
        }
        return recipients;
    }
}
