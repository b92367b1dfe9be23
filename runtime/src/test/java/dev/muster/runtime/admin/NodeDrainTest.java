package dev.muster.runtime.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.Member;
import dev.muster.membership.NodeId;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class NodeDrainTest {
    private final Member host = new Member(new NodeId("10.0.0.1", 7355, 1), Member.Status.UP, new TreeSet<>(), true);
    private final Member caller = new Member(new NodeId("10.0.0.2", 7355, 2), Member.Status.UP, new TreeSet<>(), true);

    @Test
    void a_host_is_not_drained_if_the_other_members_host_nothing() {
        assertThat(NodeDrain.findReasonNotToDrain(host, List.of(host, caller), Set.of(caller.node())))
                .contains("no other member is up to take its entities");
    }

    @Test
    void a_member_that_hosts_nothing_can_be_drained_without_a_host() {
        assertThat(NodeDrain.findReasonNotToDrain(host, List.of(host, caller), Set.of(host.node(), caller.node())))
                .isEmpty();
    }
}
