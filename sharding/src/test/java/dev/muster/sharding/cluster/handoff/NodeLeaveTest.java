package dev.muster.sharding.cluster.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.membership.NodeId;
import dev.muster.sharding.cluster.handoff.LeaveView.Origin;
import dev.muster.sharding.cluster.handoff.NodeLeave.Output;
import dev.muster.sharding.cluster.handoff.NodeLeave.Phase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeLeaveTest {
    private static final Duration BUDGET = Duration.ofSeconds(50);
    private static final Duration MOMENT = Duration.ofMillis(200);
    private static final String TYPE = "Cart";

    private final List<FakeNode> nodes = new ArrayList<>();
    private final FakeNode first = new FakeNode();
    private long nowNanos;

    @Test
    void shards_without_entities_are_released_without_a_hand_off() {
        FakeNode staying = new FakeNode();
        first.begin();

        run(MOMENT);

        assertThat(first.phase()).isEqualTo(Phase.LEFT);
        assertThat(first.outputs)
                .contains(new Output.ReleaseType(TYPE))
                .doesNotContain(new Output.RequestHandOff(TYPE));
        assertThat(staying.leave.view().hasClosed(first.id)).isTrue();
    }

    @Test
    void a_running_entity_keeps_its_shard_until_the_budget_ends() {
        first.hasEntity = true;
        first.begin();

        run(BUDGET.minus(MOMENT));
        assertThat(first.outputs).doesNotContain(new Output.ReleaseType(TYPE));

        run(MOMENT);
        assertThat(first.phase()).isEqualTo(Phase.LEFT);
    }

    @Test
    void the_last_node_refuses_only_the_new_work_of_its_application() {
        first.hasEntity = true;
        first.begin();

        run(MOMENT);

        assertThat(Origin.values())
                .filteredOn(origin -> first.leave.view().admits(origin, List.of()))
                .containsExactly(Origin.ACCEPTED_WORK, Origin.STORED_MESSAGE);
    }

    @Test
    void the_last_node_pauses_its_outboxes_only_when_no_tell_waits_for_them() {
        first.hasEntity = true;
        first.hasTellsAwaitingOutbox = true;
        first.begin();

        run(Duration.ofSeconds(20));
        assertThat(first.leave.view().admits(Origin.STORED_MESSAGE, List.of())).isTrue();
        first.hasTellsAwaitingOutbox = false;
        run(Duration.ofSeconds(5));

        assertThat(first.leave.view().admits(Origin.STORED_MESSAGE, List.of())).isFalse();
    }

    @Test
    void a_node_with_waiting_tells_waits_for_its_lease_until_the_budget_ends() {
        first.hasEntity = true;
        first.hasLease = false;
        first.hasWaitingTells = true;
        first.begin();

        run(BUDGET.minusSeconds(6));

        assertThat(first.leave.view().hasReached(Phase.CLOSING)).isFalse();
    }

    @Test
    void nodes_that_leave_together_hand_nothing_to_each_other() {
        FakeNode second = new FakeNode();
        first.begin();
        second.begin();

        run(MOMENT);

        assertThat(nodes)
                .allMatch(node -> node.phase() == Phase.LEFT
                        && node.leave.view().handedOff().isEmpty());
    }

    @Test
    void an_idle_host_stays_for_the_tells_that_another_leaver_may_still_send() {
        FakeNode busy = new FakeNode();
        busy.hasEntity = true;
        first.begin();
        busy.begin();

        run(Duration.ofSeconds(30));
        assertThat(first.leave.view().reopensShardsFor(TYPE, busy.id, first.id, false))
                .isTrue();

        busy.hasEntity = false;
        run(MOMENT);
        assertThat(nodes).allMatch(node -> node.phase() == Phase.LEFT);
    }

    @Test
    void a_node_without_a_lease_and_without_work_stops_at_once() {
        first.hasLease = false;
        first.begin();

        run(MOMENT);

        assertThat(first.phase()).isEqualTo(Phase.LEFT);
    }

    @Test
    void a_node_without_a_lease_waits_for_the_tells_that_a_reachable_member_may_have_sent() {
        FakeNode sender = new FakeNode();
        first.hasLease = false;
        first.hasEmptyShard = true;

        first.begin();
        run(Duration.ofSeconds(3));

        assertThat(sender.leave.view().hasClosed(first.id)).isFalse();
    }

    @Test
    void a_leaver_hands_off_its_entities_after_the_one_that_began_earlier() {
        FakeNode earlier = new FakeNode();
        FakeNode staying = new FakeNode();
        first.hasEntity = true;
        earlier.hasEntity = true;
        earlier.begin();
        run(MOMENT);
        first.begin();

        run(Duration.ofSeconds(5));
        assertThat(first.outputs).doesNotContain(new Output.RequestHandOff(TYPE));
        earlier.hasEntity = false;
        run(MOMENT);

        assertThat(first.outputs).contains(new Output.RequestHandOff(TYPE));
        assertThat(staying.leave.view().hasClosed(earlier.id)).isTrue();
    }

    private void run(Duration duration) {
        for (long left = duration.toMillis(); left > 0; left -= 10) {
            nowNanos += Duration.ofMillis(10).toNanos();
            nodes.stream()
                    .filter(node -> node.phase() != Phase.STAYING && node.phase() != Phase.LEFT)
                    .forEach(FakeNode::tick);
        }
    }

    private final class FakeNode implements NodeLeave.Conditions {
        boolean hasWaitingTells;
        boolean hasTellsAwaitingOutbox;
        final NodeId id = new NodeId("host", nodes.size() + 1, 1);
        final NodeLeave leave = new NodeLeave(HandOffDeadlines.DEFAULT, BUDGET);
        final List<Output> outputs = new ArrayList<>();
        boolean hasEntity;
        boolean hasEmptyShard;
        boolean hasLease = true;

        FakeNode() {
            nodes.add(this);
        }

        void begin() {
            leave.announce(nowNanos);
            leave.begin(nowNanos);
        }

        Phase phase() {
            return leave.view().phase();
        }

        void tick() {
            for (Output output : leave.tick(nowNanos, this)) {
                outputs.add(output);
                if (output instanceof Output.Report report) {
                    nodes.get(report.to().port() - 1).leave.onStatus(id, report.status());
                    leave.onConfirmed(report.to(), report.status().stage());
                }
            }
        }

        @Override
        public NodeId self() {
            return id;
        }

        @Override
        public boolean isMember() {
            return true;
        }

        @Override
        public boolean hasLease() {
            return hasLease;
        }

        @Override
        public List<NodeId> peers() {
            return nodes.stream()
                    .map(node -> node.id)
                    .filter(other -> !other.equals(id))
                    .toList();
        }

        @Override
        public boolean isHost(NodeId peer) {
            return true;
        }

        @Override
        public List<String> hostedTypes() {
            return List.of(TYPE);
        }

        @Override
        public List<NodeId> availableHosts(String typeName) {
            return peers();
        }

        @Override
        public List<Integer> shardsInUse(String typeName) {
            return hasEntity ? List.of(0) : List.of();
        }

        @Override
        public boolean hasShards(String typeName) {
            return hasEntity || hasEmptyShard;
        }

        @Override
        public boolean hasOpenShards() {
            return false;
        }

        @Override
        public long stoppedShardCount() {
            return 0;
        }

        @Override
        public long newWorkCount() {
            return 0;
        }

        @Override
        public long backlog() {
            return 0;
        }

        @Override
        public boolean hasUndeliveredWork() {
            return false;
        }

        @Override
        public boolean hasWaitingTells() {
            return hasWaitingTells;
        }

        @Override
        public boolean hasTellsAwaitingOutbox() {
            return hasTellsAwaitingOutbox;
        }

        @Override
        public boolean hasUnfinishedCalls() {
            return false;
        }
    }
}
