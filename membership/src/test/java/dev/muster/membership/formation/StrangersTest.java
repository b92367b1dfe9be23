package dev.muster.membership.formation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.VoterEvidence;
import dev.muster.membership.rules.PlantedFaults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests how a node treats another cluster with the same name. Cluster 5 is older than cluster 9. */
class StrangersTest {
    private static final long STORE = 1;
    private static final NodeId SELF = new NodeId("a", 1, 1);
    private static final NodeId MEMBER = new NodeId("b", 1, 2);
    private static final NodeId OTHER = new NodeId("c", 1, 3);
    private static final ClusterRecord RECORD = ClusterRecord.NONE.next(9, new TreeSet<>(List.of(MEMBER)), List.of());

    private FormationProtocol node;
    private final List<FormationOutput> outputs = new ArrayList<>();
    private long nowNanos;

    @Test
    void a_node_does_not_join_a_cluster_with_another_store_or_with_a_copy() {
        startWithStore();

        see(Map.of(OTHER, recorded(5, 2)));
        see(Map.of(OTHER, recorded(5, STORE)));
        see(Map.of(OTHER, recorded(5, STORE), MEMBER, recorded(9, STORE)));

        assertThat(joinedClusters()).containsExactly(9L);
    }

    @Test
    void a_node_turns_to_its_own_cluster_once_the_handshake_reveals_a_stranger() {
        startWithStore();
        see(Map.of(OTHER, AdvertisedState.member(5), MEMBER, recorded(9, STORE)));

        collect(node.onStrangersFound(nowNanos, List.of(OTHER)));

        assertThat(joinedClusters()).endsWith(9L);
    }

    @Test
    void a_recorded_cluster_does_not_yield_to_an_older_one() {
        startWithStore();
        joinThrough(recorded(9, STORE));

        seeForLong(Map.of(OTHER, AdvertisedState.member(5)));

        assertThat(outputs).noneMatch(FormationOutput.Dissolve.class::isInstance);
    }

    @Test
    void a_member_without_a_store_advertises_that_of_its_cluster_and_does_not_yield() {
        start(0, ClusterRecord.UNKEPT);
        joinThrough(recorded(9, STORE));

        seeForLong(Map.of(MEMBER, recorded(9, STORE), OTHER, AdvertisedState.member(5)));

        assertThat(node.advertisedState().storeId()).isEqualTo(STORE);
        assertThat(outputs).noneMatch(FormationOutput.Dissolve.class::isInstance);
    }

    @Test
    void members_without_a_store_yield_to_the_recorded_cluster_that_has_replaced_their_hosts() {
        start(0, ClusterRecord.UNKEPT);
        joinThrough(recorded(5, STORE));

        seeForLong(Map.of(OTHER, recorded(9, STORE)));

        assertThat(outputs).anyMatch(FormationOutput.Dissolve.class::isInstance);
    }

    private static AdvertisedState recorded(long clusterId, long storeId) {
        return AdvertisedState.member(clusterId, AdvertisedState.LeaseStatus.VALID)
                .withStore(storeId, true);
    }

    private void startWithStore() {
        start(STORE, RECORD);
    }

    private void start(long storeId, ClusterRecord record) {
        FormationSettings settings = FormationSettings.lan(new ContactSource.Dns("nodes", 1), 2);
        node = new FormationProtocol(
                new FormationContext(
                        SELF, 0, 0, settings, Duration.ZERO, Duration.ofSeconds(3), storeId, true, PlantedFaults.NONE),
                new SplittableRandom(1));
        node.tick(nowNanos);
        node.onRecordReceived(nowNanos, record, VoterEvidence.ofExited(new TreeSet<>()));
    }

    private void joinThrough(AdvertisedState member) {
        see(Map.of(MEMBER, member));
        collect(node.onMembersChanged(nowNanos, List.of(SELF, MEMBER)));
        assertThat(node.advertisedState().isMember()).isTrue();
    }

    private void see(Map<NodeId, AdvertisedState> peers) {
        collect(node.onPeersChanged(nowNanos, new TreeMap<>(peers)));
    }

    /** Collects the outputs, and has the members answer the admission check. */
    private void collect(List<FormationOutput> next) {
        outputs.addAll(next);
        for (FormationOutput output : next) {
            if (output instanceof FormationOutput.Send send
                    && send.message() instanceof FormationMessage.AddressQuery query) {
                collect(node.receive(
                        nowNanos, send.to(), new FormationMessage.AddressReply(query.attemptId(), SELF, 1, nowNanos)));
            }
        }
    }

    private void seeForLong(Map<NodeId, AdvertisedState> peers) {
        see(peers);
        nowNanos += Duration.ofMinutes(1).toNanos();
        collect(node.tick(nowNanos));
    }

    private List<Long> joinedClusters() {
        return outputs.stream()
                .filter(FormationOutput.Join.class::isInstance)
                .map(join -> ((FormationOutput.Join) join).clusterId())
                .toList();
    }
}
