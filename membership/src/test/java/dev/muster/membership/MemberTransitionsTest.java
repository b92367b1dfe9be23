package dev.muster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemberTransitionsTest {
    private static final NodeId NODE = new NodeId("127.0.0.1", 7_001, 1);

    @ParameterizedTest(name = "{0} to {1} => {2}")
    @CsvSource({
        "none,        JOINING,     Joined",
        "none,        UP,          Joined Up",
        "none,        DOWN!,       Joined Downed Unreachable",
        "JOINING,     UP,          Up",
        "UP,          UP,          ''",
        "UP,          UP!,         Unreachable",
        "UP!,         UP,          Reachable",
        "UP!,         DOWN!,       Downed",
        "UP,          LEAVING,     Leaving",
        "LEAVING,     DOWN!,       Downed Unreachable"
    })
    void maps_each_member_transition_to_its_events(String before, String after, String events) {
        Optional<Member> from = before.equals("none") ? Optional.empty() : Optional.of(member(before));

        String names = MemberTransitions.eventsBetween(from, member(after)).stream()
                .map(MembershipEvent::getClass)
                .map(Class::getSimpleName)
                .collect(Collectors.joining(" "));

        assertThat(names).isEqualTo(events);
    }

    @Test
    void condensing_keeps_the_last_event_of_each_kind() {
        MembershipEvent unreachable = new MembershipEvent.Unreachable(NODE);
        MembershipEvent reachable = new MembershipEvent.Reachable(NODE);
        MembershipEvent removed = new MembershipEvent.Removed(NODE);

        assertThat(MemberTransitions.condense(List.of(unreachable, reachable, unreachable, removed)))
                .containsExactly(reachable, unreachable, removed);
    }

    @Test
    void condensing_omits_a_member_that_has_come_and_gone() {
        List<MembershipEvent> life = List.of(
                new MembershipEvent.Joined(NODE), new MembershipEvent.Up(NODE), new MembershipEvent.Removed(NODE));

        assertThat(MemberTransitions.condense(life)).isEmpty();
    }

    /** Parses a member status. A trailing {@code !}, as in {@code UP!}, marks the member as unreachable. */
    private static Member member(String picture) {
        boolean isReachable = !picture.endsWith("!");
        return new Member(NODE, Member.Status.valueOf(picture.replace("!", "")), new TreeSet<>(), isReachable);
    }
}
