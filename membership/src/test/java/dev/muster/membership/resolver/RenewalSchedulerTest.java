package dev.muster.membership.resolver;

import static dev.muster.membership.resolver.DowningHarness.A;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.DownAll;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Split;
import dev.muster.membership.downing.Strategy;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.nodelease.LeasePolls;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which members receive a node's direct renewals.  */
class RenewalSchedulerTest {
    private final SortedSet<NodeId> others = new TreeSet<>();

    private DowningHarness among(int members, Strategy strategy) {
        DowningHarness node = new DowningHarness(A, strategy);
        List<Voter> voters = new ArrayList<>(List.of(new Voter(A, Phase.UP, members, new TreeSet<>())));
        for (int number = 1; number < members; number++) {
            NodeId other = new NodeId("n" + (1_000 + number), 1, number);
            others.add(other);
            voters.add(new Voter(other, Phase.UP, number, new TreeSet<>()));
        }
        node.voting.addAll(others);
        assertThat(asked(node.look(new Census(voters), new TreeSet<>()))).containsExactlyElementsOf(others);
        return node;
    }

    private DowningHarness among(int members) {
        return among(members, new KeepMajority(""));
    }

    private static List<NodeId> asked(List<DowningOutput> outputs) {
        return DowningHarness.only(DowningOutput.Send.class, outputs).stream()
                .filter(send -> send.message() instanceof LeaseMessage.Renew)
                .map(DowningOutput.Send::to)
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"3, 1", "4, 2", "8, 4"})
    void a_renewal_goes_to_an_alternating_quorum(int members, int some) {
        DowningHarness node = among(members);

        List<NodeId> first = asked(node.run(500));
        List<NodeId> second = asked(node.run(500));

        assertThat(first).hasSize(some);
        assertThat(second).hasSize(some).containsAll(Split.without(others, new TreeSet<>(first)));
        assertThat(node.isEntitled()).isTrue();
    }

    @Test
    void a_renewal_without_a_quorum_goes_to_the_rest_once_and_keeps_its_send_time() {
        DowningHarness node = among(8);
        node.voting.clear();
        List<DowningOutput> renewals = node.run(500);
        SortedSet<NodeId> first = new TreeSet<>(asked(renewals));
        long ordinal = DowningHarness.only(DowningOutput.Send.class, renewals)
                        .get(0)
                        .message()
                        .number()
                - LeasePolls.numberBase(A);
        first.stream().limit(2).forEach(voter -> node.votes(voter, ordinal, LeaseMessage.Grant.GRANTED));
        node.voting.addAll(others);

        assertThat(asked(node.run(100))).isEmpty();
        List<DowningOutput> outputs = node.run(300);

        assertThat(asked(outputs)).containsExactlyElementsOf(Split.without(others, first));
        assertThat(outputs).contains(new DowningOutput.LeaseExpiryChanged(DowningHarness.at(3_500)));
    }

    @Test
    void a_small_cluster_asks_all_members_for_as_long_as_one_is_silent() {
        DowningHarness node = among(3);
        node.voting.remove(others.last());
        node.run(1_400);

        assertThat(asked(node.run(100))).hasSize(2);
        node.voting.addAll(others);
        assertThat(asked(node.run(500))).hasSize(2);
        assertThat(asked(node.run(500))).hasSize(1);
    }

    @Test
    void a_small_cluster_counts_each_grant_immediately() {
        assertThat(among(8).isEntitled()).isTrue();
    }

    @Test
    void a_large_cluster_counts_grants_at_the_next_tick_and_dates_the_lease_from_the_renewal() {
        DowningHarness node = among(9);
        assertThat(node.isEntitled()).isFalse();

        assertThat(node.run(100)).contains(new DowningOutput.LeaseExpiryChanged(DowningHarness.at(3_000)));
    }

    @Test
    void a_suspension_discards_the_grants_that_were_not_counted_yet() {
        DowningHarness node = among(9);
        node.voting.clear();

        node.suspended();
        node.run(100);

        assertThat(node.isEntitled()).isFalse();
    }

    @Test
    void a_large_cluster_denies_a_claimed_member_without_waiting_for_a_tick() {
        DowningHarness node = among(9);

        node.asks(others.first(), DowningHarness.claim(others.last(), LeaseMessage.Claim.Kind.UNREACHABLE));

        assertThat(node.asks(others.last()))
                .containsExactly(DowningHarness.vote(others.last(), 1, LeaseMessage.Grant.DENIED));
    }

    @Test
    void the_first_renewal_after_a_pause_goes_to_all_members() {
        DowningHarness node = among(8);
        node.voting.clear();
        node.sleep(2_800);

        assertThat(asked(node.run(100))).hasSize(7);
    }

    @Test
    void a_claim_is_not_repeated_to_the_members_that_have_accepted_it() {
        DowningHarness node = among(40);
        node.voting.remove(others.first());
        node.ended(others.last());
        node.run(500);

        assertThat(asked(node.run(500))).containsExactly(others.first());
    }

    @Test
    void every_renewal_with_a_claim_goes_to_all_members_until_a_quorum_has_accepted_it() {
        DowningHarness node = among(40);
        node.voting.removeIf(member -> others.headSet(member).size() > 10);

        assertThat(asked(node.ended(others.last()))).containsAll(others.headSet(others.last()));
        assertThat(asked(node.run(500))).hasSize(38);
    }

    @Test
    void a_renewal_goes_to_all_members_if_the_selection_is_not_a_quorum() {
        DowningHarness node = among(8, new DownAll());

        assertThat(asked(node.run(500))).hasSize(7);
    }
}
