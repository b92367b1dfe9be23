package dev.muster.membership.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.Witness;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class StoreDiscoveryTest {
    private static final NodeId A = new NodeId("a", 1, 1);
    private static final NodeId B = new NodeId("b", 1, 2);

    private final Set<NodeId> members = new HashSet<>();
    private final Set<NodeId> live = new HashSet<>();
    private final StoreDiscovery first = discoveryOf(A);
    private final StoreDiscovery second = discoveryOf(B);
    private ClusterRecord stored = ClusterRecord.NONE;
    private int readCount;
    private long nowNanos;

    @Test
    void starting_nodes_find_each_other() throws IOException {
        first.lookup();

        assertThat(second.lookup().contacts()).containsExactly(A.contactPoint(), B.contactPoint());
        assertThat(first.lookup().contacts()).containsExactly(A.contactPoint(), B.contactPoint());
    }

    @Test
    void a_node_expires_only_while_it_is_not_reached() throws IOException {
        first.lookup();
        live.add(A);
        second.lookup();
        nowNanos += StoreDiscovery.EXPIRY.toNanos();
        assertThat(second.lookup().contacts()).contains(A.contactPoint());

        live.clear();
        nowNanos += StoreDiscovery.EXPIRY.toNanos();

        assertThat(second.lookup().contacts()).containsExactly(B.contactPoint());
    }

    @Test
    void a_member_removes_itself_and_stops_reading() throws IOException {
        first.lookup();
        members.add(A);

        first.lookup();
        first.lookup();

        assertThat(stored.voters()).isEmpty();
        assertThat(readCount).isEqualTo(2);
    }

    private StoreDiscovery discoveryOf(NodeId node) {
        Witness witness = new Witness() {
            @Override
            public CompletionStage<ClusterRecord> read() {
                readCount++;
                return CompletableFuture.completedFuture(stored);
            }

            @Override
            public CompletionStage<ClusterRecord> replace(ClusterRecord next) {
                stored = next.revision() == stored.revision() + 1 ? next : stored;
                return CompletableFuture.completedFuture(stored);
            }
        };
        return new StoreDiscovery(node, witness, () -> members.contains(node), live::contains, () -> nowNanos);
    }
}
