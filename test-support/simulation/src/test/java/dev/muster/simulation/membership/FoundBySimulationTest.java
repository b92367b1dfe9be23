package dev.muster.simulation.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState;
import dev.muster.membership.swim.Swim;
import dev.muster.membership.swim.SwimMessage;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimSettings;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Regression tests for bugs that random simulations found, each reduced to a minimal input. */
class FoundBySimulationTest {
    private static final NodeId SELF = new NodeId("a", 1, 1);
    private static final NodeId OTHER = new NodeId("b", 1, 2);

    private final Swim swim = new Swim(SELF, 1, SwimSettings.lan(), new SplittableRandom(1), 0);

    @Test
    void an_update_after_a_long_idle_period_does_not_count_as_a_late_timer() {
        MemberState other = MemberState.alive(OTHER, 1);
        long nowNanos = 0;
        while (nowNanos < 60 * SwimCluster.SECOND) {
            nowNanos = swim.nextTickNanos();
            swim.tick(nowNanos);
        }

        swim.receive(nowNanos + 1, new Packet(OTHER, 0, new SwimMessage.Gossip(), List.of(other)));
        swim.tick(nowNanos + 1);

        assertThat(swim.nextTickNanos()).isGreaterThan(nowNanos);
        assertThat(swim.localHealth()).isEqualTo(0);
    }
}
