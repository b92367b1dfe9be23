package dev.muster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.swim.MemberState;
import dev.muster.membership.swim.Status;
import dev.muster.membership.swim.SwimOutput;
import dev.muster.membership.swim.SwimOutput.Link;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class SuspicionTrackerTest {
    private static final NodeId NODE = new NodeId("127.0.0.1", 7_001, 1);
    private static final MembershipEvent SUSPECTED = new MembershipEvent.Suspected(NODE);
    private static final MembershipEvent TRUSTED = new MembershipEvent.Trusted(NODE);
    private static final Optional<Member> REACHABLE = Optional.of(member(true));
    private static final Optional<Member> UNREACHABLE = Optional.of(member(false));
    private static final Optional<Member> NO_MEMBER = Optional.empty();

    private final SuspicionTracker suspicionTracker = new SuspicionTracker();

    @Test
    void a_suspicion_is_published_once_and_ends_with_a_trusted_event() {
        assertThat(suspicionTracker.onSwimOutput(now(Status.SUSPECT), REACHABLE))
                .containsExactly(SUSPECTED);
        assertThat(suspicionTracker.onSwimOutput(now(Status.SUSPECT), REACHABLE))
                .isEmpty();
        assertThat(suspicionTracker.replayEventsFor(NODE)).containsExactly(SUSPECTED);
        assertThat(suspicionTracker.onSwimOutput(now(Status.ALIVE), REACHABLE)).containsExactly(TRUSTED);
        assertThat(suspicionTracker.replayEventsFor(NODE)).isEmpty();
    }

    @Test
    void a_suspicion_ends_without_an_event_once_the_member_is_reported_unreachable() {
        suspicionTracker.onSwimOutput(now(Status.SUSPECT), REACHABLE);

        assertThat(suspicionTracker.onSwimOutput(now(Status.UNREACHABLE), REACHABLE))
                .isEmpty();
        assertThat(suspicionTracker.onMemberChanged(member(false), false)).isEmpty();
        assertThat(suspicionTracker.replayEventsFor(NODE)).isEmpty();
        assertThat(suspicionTracker.onSwimOutput(now(Status.ALIVE), UNREACHABLE))
                .isEmpty();
        assertThat(suspicionTracker.onMemberChanged(member(true), false)).isEmpty();
    }

    @Test
    void publishes_trusted_when_swim_revokes_unreachable_before_the_cluster_reports_it() {
        assertThat(suspicionTracker.onSwimOutput(now(Status.UNREACHABLE), REACHABLE))
                .containsExactly(SUSPECTED);
        assertThat(suspicionTracker.onSwimOutput(now(Status.ALIVE), REACHABLE)).containsExactly(TRUSTED);
    }

    @Test
    void events_about_a_node_are_published_only_once_it_is_a_member() {
        assertThat(suspicionTracker.onSwimOutput(now(Status.SUSPECT), NO_MEMBER))
                .isEmpty();
        assertThat(suspicionTracker.onSwimOutput(new SwimOutput.LinkChanged(NODE, Link.DOWN), NO_MEMBER))
                .isEmpty();

        assertThat(suspicionTracker.onMemberChanged(member(true), true))
                .containsExactly(SUSPECTED, new MembershipEvent.LinkDown(NODE));
    }

    @Test
    void publishes_a_link_event_only_when_the_link_changes() {
        assertThat(suspicionTracker.onSwimOutput(new SwimOutput.LinkChanged(NODE, Link.DOWN), REACHABLE))
                .containsExactly(new MembershipEvent.LinkDown(NODE));
        assertThat(suspicionTracker.onSwimOutput(new SwimOutput.LinkChanged(NODE, Link.DOWN), REACHABLE))
                .isEmpty();
        assertThat(suspicionTracker.replayEventsFor(NODE)).containsExactly(new MembershipEvent.LinkDown(NODE));
        assertThat(suspicionTracker.onSwimOutput(new SwimOutput.LinkChanged(NODE, Link.UP), REACHABLE))
                .containsExactly(new MembershipEvent.LinkUp(NODE));
    }

    @Test
    void a_departed_node_produces_no_events_and_leaves_no_state() {
        suspicionTracker.onSwimOutput(now(Status.SUSPECT), REACHABLE);
        suspicionTracker.onSwimOutput(new SwimOutput.LinkChanged(NODE, Link.DOWN), REACHABLE);

        assertThat(suspicionTracker.onSwimOutput(now(Status.LEFT), REACHABLE)).isEmpty();
        assertThat(suspicionTracker.replayEventsFor(NODE)).isEmpty();
    }

    @Test
    void an_isolation_output_concerns_no_member() {
        List<MembershipEvent> events = suspicionTracker.onSwimOutput(
                new SwimOutput.IsolationChanged(dev.muster.membership.swim.Isolation.ISOLATED), REACHABLE);

        assertThat(events).isEmpty();
    }

    private static SwimOutput now(Status status) {
        MemberState alive = MemberState.alive(NODE, 1);
        MemberState after = switch (status) {
            case ALIVE -> alive;
            case SUSPECT -> alive.suspectedBy(dev.muster.membership.swim.MemberState.SuspectingNodes.of(5));
            case UNREACHABLE -> alive.asUnreachable();
            case LEFT, REMOVED -> alive.withFinalStatus(status);
        };
        return new SwimOutput.MemberChanged(Optional.of(alive), after);
    }

    private static Member member(boolean isReachable) {
        return new Member(NODE, Member.Status.UP, new TreeSet<>(), isReachable);
    }
}
