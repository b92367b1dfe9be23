package dev.muster.sharding.cluster.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.membership.NodeId;
import dev.muster.sharding.cluster.handoff.SenderWaits.Source;
import dev.muster.sharding.cluster.handoff.SenderWaits.Wait;
import org.junit.jupiter.api.Test;

class RouteOrderTest {
    private static final NodeId SELF = new NodeId("host", 1, 1);
    private static final NodeId FORMER = new NodeId("host", 2, 1);
    private static final NodeId NEXT = new NodeId("host", 3, 1);
    private static final Wait FORWARDER = new Wait(null, FORMER, 7);

    private final RouteOrder order = new RouteOrder(SELF);

    @Test
    void a_route_opens_elsewhere_only_behind_the_flush_to_its_last_owner() {
        order.onOpened(new RouteOutput.Open(FORMER, 7));
        RouteOutput.Flush flush = new RouteOutput.Flush(FORMER, 7, 0);
        assertThat(order.beforeOpening(NEXT, node -> true)).containsExactly(flush);

        order.onFlushed(flush);

        assertThat(order.beforeOpening(NEXT, node -> true)).isEmpty();
        assertThat(order.mayOpen(NEXT, SenderWaits.NONE, node -> true)).isFalse();
        assertThat(order.mayOpen(NEXT, SenderWaits.NONE, node -> false)).isTrue();
    }

    @Test
    void an_unsent_request_is_overtaken_once_the_route_has_opened_elsewhere() {
        order.onOpened(new RouteOutput.Open(FORMER, 7));
        assertThat(order.obstacleOfUnsent(FORMER)).isEqualTo(RequestObstacle.OWNER_REMOVED);

        order.onOpened(new RouteOutput.Open(NEXT, 1));

        assertThat(order.obstacleOfUnsent(FORMER)).isEqualTo(RequestObstacle.OVERTAKEN);
    }

    @Test
    void a_route_stays_closed_while_another_node_forwards_orphans() {
        SenderWaits waits = SenderWaits.NONE.with(FORWARDER, 0);

        assertThat(order.mayOpen(NEXT, waits, node -> false)).isFalse();
        assertThat(order.mayOpen(NEXT, waits.without(FORWARDER), node -> false)).isTrue();
    }

    @Test
    void a_forwarder_does_not_wait_for_a_later_one() {
        order.onForwardingStarted();

        assertThat(order.honors(FORWARDER)).isFalse();
    }

    @Test
    void a_wait_delays_only_the_later_stays_of_its_source() {
        Source source = new Source("Account", 1);

        SenderWaits waits = SenderWaits.NONE.with(new Wait(source, FORMER, 7), 5);

        assertThat(waits.delays(source, 5)).isTrue();
        assertThat(waits.delays(source, 4)).isFalse();
        assertThat(waits.delays(new Source("Account", 2), 5)).isFalse();
    }
}
