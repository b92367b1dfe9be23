package dev.muster.membership.formation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordFlags;
import dev.muster.membership.record.VoterEvidence;
import dev.muster.membership.rules.PlantedFaults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RecordedClusterTrackerTest {
    private static final Duration LEASE = Duration.ofSeconds(3);
    private static final NodeId A = new NodeId("a", 1, 1);
    private static final NodeId B = new NodeId("b", 1, 1);
    private static final NodeId C = new NodeId("c", 1, 1);
    private static final NodeId EARLIER_A = new NodeId("a", 1, 9);
    private static final VoterEvidence NO_EVIDENCE = VoterEvidence.ofExited(new TreeSet<>());

    private static final FormationContext CONTEXT = new FormationContext(
            A,
            0,
            0,
            FormationSettings.lan(new ContactSource.Store(), 1),
            Duration.ZERO,
            LEASE,
            1,
            true,
            PlantedFaults.NONE);

    private final RecordedClusterTracker tracker = new RecordedClusterTracker(CONTEXT);
    private final FormationView view = new FormationView(A, 0);
    private final Strangers strangers = new Strangers();
    private ClusterRecord stored = ClusterRecord.NONE;
    private VoterEvidence evidence = NO_EVIDENCE;
    private ContactSource source = new ContactSource.Listed(new TreeSet<>(List.of(A.contactPoint())));
    private boolean isClusterAlive;
    private long nowNanos;

    @Test
    void half_of_the_voters_are_enough_to_form_the_next_cluster() {
        ClusterRecord three = ClusterRecord.NONE.next(7, new TreeSet<>(List.of(A, B, C)), List.of());

        assertThat(knowing(three).quorumSize(3)).isEqualTo(2);
    }

    @Test
    void one_node_is_enough_after_a_clean_stop_and_stays_enough() {
        ClusterRecord stopped = ClusterRecord.NONE.next(7, new TreeSet<>(), List.of(B, C));

        assertThat(knowing(stopped).quorumSize(3)).isEqualTo(1);
        assertThat(knowing(replaced(stopped, A)).quorumSize(3)).isEqualTo(1);
    }

    @Test
    void one_node_is_enough_after_the_record_has_expired() {
        tracker.onRecordReceived(
                0, ClusterRecord.NONE, new VoterEvidence(new TreeSet<>(), new TreeSet<>(), false, true));

        assertThat(tracker.quorumSize(3)).isEqualTo(1);
    }

    @Test
    void a_cluster_that_runs_on_the_original_of_this_store_is_not_replaced() {
        store(true, B);
        strangers.updatePeers(new TreeMap<>(Map.of(B, AdvertisedState.member(7))));
        strangers.report(List.of(B));

        assertThat(becomesReplaceableWithin(120)).isFalse();
        assertThat(tracker.findBlockingReason(nowNanos)).contains("is a copy");
    }

    @Test
    void a_first_cluster_that_no_node_joined_does_not_lower_the_quorum() {
        ClusterRecord attempt = replaced(ClusterRecord.NONE, A);
        ClusterRecord another = replaced(attempt, B);

        assertThat(knowing(attempt).quorumSize(3)).isEqualTo(3);
        assertThat(knowing(another).quorumSize(3)).isEqualTo(3);
    }

    @Test
    void a_living_cluster_at_the_same_address_is_never_replaced() {
        store(true, EARLIER_A);
        isClusterAlive = true;

        assertThat(becomesReplaceableWithin(120)).isFalse();
        assertThat(tracker.findBlockingReason(nowNanos)).contains("it is running at [a:1]", "muster.seeds");
    }

    @Test
    void a_node_with_store_discovery_is_not_advised_to_enable_it() {
        source = new ContactSource.Store();
        store(true, B);
        isClusterAlive = true;

        assertThat(becomesReplaceableWithin(120)).isFalse();
        assertThat(tracker.findBlockingReason(nowNanos))
                .contains("it is running at [b:1]", "joins it as soon as")
                .doesNotContain("muster.discovery.method", "muster.seeds");
    }

    @Test
    void a_dead_cluster_at_other_addresses_is_replaced_after_a_challenge() {
        store(true, B, C);

        assertThat(becomesReplaceableWithin(16)).isFalse();
        assertThat(becomesReplaceableWithin(1)).isTrue();
    }

    @Test
    void a_cluster_that_dies_after_it_has_answered_is_replaced() {
        store(true, B);
        isClusterAlive = true;
        assertThat(becomesReplaceableWithin(30)).isFalse();

        isClusterAlive = false;

        assertThat(becomesReplaceableWithin(20)).isTrue();
    }

    @Test
    void a_store_outage_restarts_the_challenge() {
        store(true, B);
        assertThat(becomesReplaceableWithin(10)).isFalse();

        tracker.onRequestFailed("timeout");

        assertThat(becomesReplaceableWithin(15)).isFalse();
        assertThat(becomesReplaceableWithin(1)).isTrue();
    }

    @Test
    void proof_of_every_exit_shortens_the_wait_to_one_lease() {
        store(true, EARLIER_A, B);
        evidence = VoterEvidence.ofExited(new TreeSet<>(List.of(EARLIER_A)));
        assertThat(becomesReplaceableWithin(5)).isFalse();

        tracker.onExitProved(B);

        assertThat(becomesReplaceableWithin(3)).isFalse();
        assertThat(becomesReplaceableWithin(1)).isTrue();
    }

    @Test
    void the_wait_for_lease_expiry_restarts_with_each_record_revision() {
        store(true, B);
        evidence = VoterEvidence.ofExited(stored.voters());
        assertThat(becomesReplaceableWithin(4)).isTrue();

        store(true, B);

        assertThat(becomesReplaceableWithin(3)).isFalse();
        assertThat(becomesReplaceableWithin(1)).isTrue();
    }

    @Test
    void the_silence_of_an_earlier_release_does_not_count_as_death() {
        store(false, B, C);

        assertThat(becomesReplaceableWithin(120)).isFalse();
        assertThat(RecordFlags.isChallenged(stored)).isFalse();
    }

    @Test
    void an_earlier_release_at_the_same_address_is_replaced_only_without_signs_of_life() {
        store(false, EARLIER_A);
        evidence = new VoterEvidence(new TreeSet<>(), new TreeSet<>(), true, false);
        assertThat(becomesReplaceableWithin(120)).isFalse();

        evidence = NO_EVIDENCE;

        assertThat(becomesReplaceableWithin(17)).isTrue();
    }

    @Test
    void a_living_cluster_of_an_earlier_release_is_never_replaced_and_the_status_names_the_full_stop() {
        stored = RecordFlags.ofEarlierRelease(stored.next(7, new TreeSet<>(List.of(B)), List.of()), true);
        isClusterAlive = true;

        assertThat(becomesReplaceableWithin(120)).isFalse();
        assertThat(tracker.findBlockingReason(nowNanos)).contains("earlier release of Muster at [b:1]", "full stop");
    }

    @Test
    void the_record_of_an_earlier_release_keeps_its_form_until_it_is_replaced() {
        stored = RecordFlags.ofEarlierRelease(stored.next(7, new TreeSet<>(List.of(B)), List.of()), true);

        assertThat(becomesReplaceableWithin(17)).isTrue();

        assertThat(RecordFlags.isOfEarlierRelease(stored)).isTrue();
        assertThat(replaced(stored, A).extensions().all()).isEmpty();
    }

    private void store(boolean isAnswering, NodeId... voters) {
        ClusterRecord next = stored.next(7, new TreeSet<>(List.of(voters)), List.of());
        stored = isAnswering ? next : RecordFlags.ofEarlierRelease(next, false);
    }

    /** Reads the record once per second, and performs the challenges and the answers. */
    private boolean becomesReplaceableWithin(int seconds) {
        for (int second = 0; second < seconds; second++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            tracker.onRecordReceived(nowNanos, stored, evidence);
            tracker.updateGoneVoters(nowNanos, view, strangers, source);
            if (tracker.isReplaceable(nowNanos)) {
                return true;
            }
            if (isClusterAlive && RecordFlags.isChallenged(stored)) {
                stored = RecordFlags.withoutChallenge(stored.next(7, stored.voters(), stored.out()));
            }
            List<FormationOutput> outputs = new ArrayList<>();
            tracker.challengeIfDue(nowNanos, outputs);
            outputs.forEach(write -> stored = ((FormationOutput.WriteRecord) write).next());
        }
        return false;
    }

    private static RecordedClusterTracker knowing(ClusterRecord present) {
        RecordedClusterTracker recordedCluster = new RecordedClusterTracker(CONTEXT);
        recordedCluster.onRecordReceived(0, present, NO_EVIDENCE);
        return recordedCluster;
    }

    private static ClusterRecord replaced(ClusterRecord present, NodeId founder) {
        List<FormationOutput> outputs = new ArrayList<>();
        knowing(present).replaceRecord(0, 8, founder, outputs);
        return ((FormationOutput.WriteRecord) outputs.get(0)).next();
    }
}
