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
    void the_leader_waits_for_answers_before_it_sends_to_more_members() {
        List<Integer> first = leader.tick(LEADER, OTHERS);

        assertThat(first).hasSize(GossipStar.MAX_UNANSWERED);
        assertThat(leader.tick(LEADER, OTHERS)).isEmpty();
    }

    @Test
    void each_answer_lets_the_leader_send_to_one_more_member_without_a_tick() {
        List<Integer> first = leader.tick(LEADER, OTHERS);

        leader.onSeenChanged(Set.of(LEADER, first.get(0), first.get(1)));

        assertThat(leader.takeNextRecipients(OTHERS)).hasSize(2).doesNotContainAnyElementsOf(first);
    }

    @Test
    void a_new_version_does_not_add_to_the_unanswered_messages() {
        leader.tick(LEADER, OTHERS);

        leader.onNewVersion();

        assertThat(leader.takeNextRecipients(OTHERS)).isEmpty();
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
        for (int tick = 0; tick < 1000; tick++) {
            recipients.addAll(node.tick(LEADER, OTHERS));
        }
        return recipients;
    }
}
