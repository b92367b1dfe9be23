package dev.muster.membership.lease;

import static dev.muster.membership.lease.Message.Grant.GRANTED;
import static dev.muster.membership.lease.Message.Grant.REFUSED;
import static dev.muster.membership.lease.NodeUnderTest.A;
import static dev.muster.membership.lease.NodeUnderTest.B;
import static dev.muster.membership.lease.NodeUnderTest.C;
import static dev.muster.membership.lease.NodeUnderTest.claim;
import static dev.muster.membership.lease.NodeUnderTest.vote;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Accusation;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Sketch;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.Message.Claim;
import dev.muster.membership.lease.Message.RemainingLease;
import dev.muster.membership.swim.Isolation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** What A answers when B and C ask for leases. Times are nanoseconds; 100 after a grant the lease has certainly ended. */
class LeaseGrantorTest {
    private final Deaths deaths = new Deaths(10);
    private final LeaseGrantor grantor = new LeaseGrantor(A, deaths, new Electorate(A, Set.of()), 100, 0);
    private final SortedMap<NodeId, Long> numbers = new TreeMap<>();
    private final SortedSet<NodeId> out = new TreeSet<>();
    private Picture picture = Picture.EMPTY;

    private void look(long now, String sketch) {
        Sketch drawn = Sketch.of(sketch);
        SortedSet<Accusation> accusations = new TreeSet<>();
        drawn.seenByFirst().unreachable().forEach(accused -> accusations.add(new Accusation(A, accused)));
        Picture next = new Picture(
                drawn.census(),
                accusations,
                Collections.emptySortedSet(),
                Collections.emptySortedMap(),
                Isolation.CONNECTED);
        grantor.look(now, picture, next);
        picture = next;
    }

    private List<Output> asks(long now, NodeId from, Claim... claims) {
        List<Output> outputs = new ArrayList<>();
        long number = numbers.merge(from, 1L, Long::sum);
        grantor.renewed(now, from, new Message.Renew(number, List.of(claims)), out, outputs);
        return outputs;
    }

    @Test
    void it_grants_and_says_how_long_the_last_lease_of_a_claimed_member_may_last() {
        asks(1_000, C);

        assertThat(asks(1_030, B, claim(C, Claim.Kind.ACCUSED)))
                .containsExactly(vote(B, 1, GRANTED, new RemainingLease(C, 70)));
        assertThat(asks(1_030, C)).containsExactly(vote(C, 2, REFUSED));
    }

    @Test
    void an_old_renewal_is_not_answered() {
        asks(0, B);
        numbers.put(B, 0L);

        assertThat(asks(0, B)).isEmpty();
    }

    @Test
    void a_change_of_the_voters_counts_as_a_grant_to_all() {
        look(1_000, "{A, B, C}");

        assertThat(asks(1_040, B, claim(C, Claim.Kind.ACCUSED)))
                .containsExactly(vote(B, 1, GRANTED, new RemainingLease(C, 60)));
    }

    @Test
    void a_claim_ends_when_it_is_taken_back() {
        asks(0, B, claim(C, Claim.Kind.ACCUSED));
        assertThat(asks(1_000_000, C)).containsExactly(vote(C, 1, REFUSED));

        asks(1_000_000, B);

        assertThat(asks(1_000_000, C)).containsExactly(vote(C, 2, GRANTED));
    }

    @Test
    void a_claim_ends_when_its_author_is_a_member_no_more() {
        asks(0, B, claim(C, Claim.Kind.ACCUSED));

        grantor.retain(List.of(A, C));

        assertThat(asks(0, C)).containsExactly(vote(C, 1, GRANTED));
    }

    @Test
    void who_is_claimed_may_take_claims_back_and_make_none() {
        asks(0, C, claim(B, Claim.Kind.ACCUSED));

        assertThat(asks(0, B, claim(C, Claim.Kind.ACCUSED))).containsExactly(vote(B, 1, REFUSED));
        assertThat(asks(0, C)).containsExactly(vote(C, 2, GRANTED));
    }

    @Test
    void who_is_out_by_the_word_of_somebody_who_is_gone_gets_nothing() {
        out.add(C);

        assertThat(asks(0, C, claim(B, Claim.Kind.ACCUSED))).containsExactly(vote(C, 1, REFUSED));
        assertThat(asks(0, B)).containsExactly(vote(B, 1, GRANTED));
    }

    @Test
    void it_tries_the_port_itself_before_it_believes_in_a_death() {
        assertThat(asks(0, B, claim(C, Claim.Kind.DEAD))).containsExactly(new Output.Try(C), vote(B, 1, GRANTED));
        deaths.tried(0, C, Port.REFUSED);

        List<Output> outputs = new ArrayList<>();
        grantor.died(0, C, out, outputs);

        assertThat(outputs).containsExactly(vote(B, 1, GRANTED, new RemainingLease(C, 0)));
    }

    @Test
    void a_member_that_exits_and_is_not_reached_gets_no_more_leases() {
        look(0, "{A, B, C!}");
        assertThat(asks(0, C)).containsExactly(vote(C, 1, GRANTED));

        look(0, "{A, B} | {C!}");

        assertThat(asks(0, C)).containsExactly(vote(C, 2, REFUSED));
    }
}
