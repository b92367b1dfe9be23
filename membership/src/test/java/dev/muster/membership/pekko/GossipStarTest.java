package dev.muster.membership.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GossipStarTest {
    private static final int LEADER = 0;
    private static final List<Integer> OTHERS = IntStream.range(1, 1000).boxed().toList();

    private final GossipStar<Integer> leader = new GossipStar<>(LEADER);
    private final GossipStar<Integer> member = new GossipStar<>(1);

    @Test
    void the_leader_sends_a_version_once_to_each_member_however_slow_the_replies_are() {
        Set<Integer> seenBy = new HashSet<>(Set.of(LEADER));
        List<Integer> recipients = new ArrayList<>(tick(leader));

        for (int index = 0; index < recipients.size() && seenBy.size() < OTHERS.size(); index++) {
            for (int tick = 0; tick < 9; tick++) {
                recipients.addAll(tick(leader));
            }
            seenBy.add(recipients.get(index));
            recipients.addAll(leader.onSeenChanged(Set.copyOf(seenBy)));
        }

        assertThat(recipients).isEqualTo(OTHERS);
    }

    @Test
    void a_leader_that_gets_no_answer_at_all_continues_ever_more_slowly() {
        assertThat(IntStream.range(0, 120).filter(tick -> !tick(leader).isEmpty()))
                .containsExactly(0, 10, 30, 70, 110);
    }

    @Test
    void silent_members_soon_lose_their_places_if_a_later_one_has_answered() {
        List<Integer> first = tick(leader);
        leader.onSeenChanged(Set.of(LEADER, first.get(GossipWindow.SIZE - 1)));

        assertThat(IntStream.range(0, GossipWindow.TICKS_TO_ANSWER)
                        .map(tick -> tick(leader).size()))
                .containsExactly(0, 0, 0, 0, GossipWindow.SIZE - 1);
    }

    @Test
    void a_member_passes_on_the_change_of_another_only_as_a_repeat() {
        member.onSeenChanged(Set.of(1, 2));

        assertThat(IntStream.range(0, 20).filter(tick -> !tick(member).isEmpty()))
                .containsExactly(10);
    }

    @Test
    void an_unanswered_version_is_repeated_at_intervals_that_double() {
        assertThat(IntStream.range(0, 300).filter(tick -> !tick(member).isEmpty()))
                .containsExactly(0, 10, 30, 70, 150, 230);
    }

    @Test
    void a_version_is_repeated_at_the_next_tick_after_a_loss() {
        tick(member);

        member.onMessagesLost(LEADER);

        assertThat(tick(member)).containsExactly(LEADER);
    }

    @Test
    void a_member_that_is_reachable_again_gets_the_version_at_the_next_tick() {
        member.onReachability(List.of(Map.entry(1, LEADER)));
        assertThat(tick(member)).isEmpty();

        member.onReachability(List.of());

        assertThat(tick(member)).containsExactly(LEADER);
    }

    @Test
    void the_leader_waits_for_answers_before_it_sends_to_more_members() {
        List<Integer> first = tick(leader);

        assertThat(first).hasSize(GossipWindow.SIZE);
        assertThat(tick(leader)).isEmpty();
    }

    @Test
    void each_answer_lets_the_leader_send_to_one_more_member_without_a_tick() {
        List<Integer> first = tick(leader);

        List<Integer> next = leader.onSeenChanged(Set.of(LEADER, first.get(0), first.get(1)));

        assertThat(next).hasSize(2).doesNotContainAnyElementsOf(first);
    }

    @Test
    void a_new_version_does_not_add_to_the_unanswered_messages() {
        tick(leader);

        leader.onNewVersion();

        assertThat(leader.onSeenChanged(Set.of(LEADER))).isEmpty();
    }

    @Test
    void the_leader_tells_each_member_once_that_all_have_seen_the_version() {
        recipientsOfManyTicks(leader);

        leader.onSeenChanged(new HashSet<>(OTHERS));

        assertThat(recipientsOfManyTicks(leader)).isEqualTo(OTHERS);
    }

    @Test
    void departing_members_hold_up_no_other_member() {
        assertThat(leader.tick(LEADER, OTHERS.subList(9, 35), OTHERS.subList(0, 9)))
                .hasSize(9 + GossipWindow.SIZE);
    }

    @Test
    void a_departing_member_gets_the_complete_set_first_although_it_does_not_answer() {
        leader.tick(LEADER, List.of(1), List.of(2));

        leader.onSeenChanged(Set.of(LEADER, 1));

        assertThat(leader.tick(LEADER, List.of(1), List.of(2))).containsExactly(2, 1);
    }

    @Test
    void a_report_of_reachability_is_a_new_version_only_if_it_differs() {
        leader.onSeenChanged(new HashSet<>(OTHERS));
        leader.onReachability(List.of(Map.entry(1, 2)));
        recipientsOfManyTicks(leader);

        leader.onReachability(List.of(Map.entry(1, 2)));
        assertThat(tick(leader)).isEmpty();

        leader.onReachability(List.of());
        assertThat(tick(leader)).isNotEmpty();
    }

    @Test
    void a_merge_is_sent_again() {
        leader.onSeenChanged(new HashSet<>(OTHERS));
        recipientsOfManyTicks(leader);

        List<Integer> recipients = leader.onSeenChanged(Set.of(LEADER));

        assertThat(recipients).isEqualTo(OTHERS.subList(0, GossipWindow.SIZE));
    }

    @Test
    void a_member_sends_its_own_change_once_to_a_leader_that_answers() {
        member.onSeenChanged(Set.of(1));

        assertThat(tick(member)).containsExactly(LEADER);
        assertThat(member.onSeenChanged(Set.of(LEADER, 1))).isEmpty();
        assertThat(recipientsOfManyTicks(member)).isEmpty();
    }

    @Test
    void a_member_does_not_pass_on_what_the_leader_has_seen() {
        member.onSeenChanged(Set.of(LEADER, 1));

        assertThat(recipientsOfManyTicks(member)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"9, HEALTHY, 0", "9, UNCERTAIN, 0", "9, LINK_DOWN, 2", "9, FAILED, 2", "8, HEALTHY, 1"})
    void the_center_is_the_leader_unless_it_cannot_be_reached_or_the_cluster_is_small(
            int size, PeerCondition ofLeader, int center) {
        Map<Integer, PeerCondition> candidates = new TreeMap<>(Map.of(LEADER, ofLeader, 2, PeerCondition.HEALTHY));

        assertThat(member.chooseCenter(candidates, size)).isEqualTo(center);
    }

    private static List<Integer> tick(GossipStar<Integer> node) {
        return node.tick(LEADER, OTHERS, List.of());
    }

    private static List<Integer> recipientsOfManyTicks(GossipStar<Integer> node) {
        List<Integer> recipients = new ArrayList<>();
        for (int tick = 0; tick < 1000; tick++) {
            recipients.addAll(tick(node));
        }
        return recipients;
    }
}
