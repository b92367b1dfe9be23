package dev.muster.sharding.cluster.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.sharding.cluster.handoff.ShardStop.Output;
import dev.muster.sharding.cluster.handoff.ShardStop.Phase;
import org.junit.jupiter.api.Test;

class ShardStopTest {
    private static final HandOffDeadlines DEADLINES = HandOffDeadlines.DEFAULT;

    private final ShardStop stop = new ShardStop(DEADLINES);

    @Test
    void an_idle_shard_stops_without_waiting_for_any_deadline() {
        assertThat(stop.onStopRequested(0)).containsExactly(Output.QUIESCE);
        assertThat(stop.onQuiesced()).containsExactly(Output.DETACH);
        assertThat(stop.onDetached(0)).containsExactly(Output.PASSIVATE);
        assertThat(stop.onEntitiesStopped()).containsExactly(Output.ANNOUNCE);
        assertThat(stop.onNextOwnersWaiting(0)).containsExactly(Output.CONFIRM);
        assertThat(stop.onSendersConfirmed()).containsExactly(Output.STOP);
    }

    @Test
    void a_silent_sender_delays_the_stop_only_until_its_deadline() {
        stop.onStopRequested(0);

        assertThat(stop.tick(DEADLINES.senders().toNanos() - 1)).isEmpty();
        assertThat(stop.tick(DEADLINES.senders().toNanos())).containsExactly(Output.DETACH);
    }

    @Test
    void a_second_request_does_not_restart_the_stop() {
        beginPassivation();

        assertThat(stop.onStopRequested(1)).isEmpty();
        assertThat(stop.phase()).isEqualTo(Phase.PASSIVATING);
    }

    @Test
    void siblings_are_served_for_longer_than_the_queues() {
        beginPassivation();

        assertThat(stop.tick(DEADLINES.queues().toNanos())).containsExactly(Output.HAND_BACK);
        assertThat(stop.servesSiblings()).isTrue();
        assertThat(stop.tick(DEADLINES.siblings().toNanos())).containsExactly(Output.RELEASE_SIBLINGS);
        assertThat(stop.servesSiblings()).isFalse();
    }

    @Test
    void no_deadline_releases_a_shard_with_a_running_entity() {
        beginPassivation();

        while (stop.deadlineNanos().isPresent()) {
            stop.tick(stop.deadlineNanos().getAsLong());
        }

        assertThat(stop.phase()).isEqualTo(Phase.HANDING_BACK);
    }

    private void beginPassivation() {
        stop.onStopRequested(0);
        stop.onQuiesced();
        stop.onDetached(0);
    }
}
