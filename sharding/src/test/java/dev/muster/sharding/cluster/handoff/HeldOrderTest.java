package dev.muster.sharding.cluster.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.cluster.handoff.HeldOrder.Phase;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeldOrderTest {
    private final HeldOrder<String> order = new HeldOrder<>();

    @Test
    void requests_that_were_handed_back_leave_before_unsent_ones() {
        order.add("third", Phase.UNSENT);
        order.add("first", Phase.HANDED_BACK);
        order.add("second", Phase.HANDED_BACK);

        assertThat(drain()).containsExactly("first", "second", "third");
    }

    @Test
    void a_delayed_request_stays_until_it_resumes() {
        order.add("ann", Phase.DELAYED);
        order.add("bob", Phase.DELAYED);
        assertThat(drain()).isEmpty();

        order.resumeUnless("ann"::equals);

        assertThat(drain()).containsExactly("bob");
    }

    @Test
    void taking_one_request_keeps_the_order_of_the_others() {
        List.of("a", "b", "c").forEach(request -> order.add(request, Phase.UNSENT));

        order.removeIf((request, phase) -> request.equals("b"));

        assertThat(drain()).containsExactly("a", "c");
    }

    private List<String> drain() {
        List<String> sent = new ArrayList<>();
        order.removeIf((request, phase) -> sent.add(request));
        return sent;
    }
}
