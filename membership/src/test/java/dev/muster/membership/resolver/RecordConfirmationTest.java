package dev.muster.membership.resolver;

import static dev.muster.membership.resolver.DowningHarness.A;
import static dev.muster.membership.resolver.DowningHarness.B;
import static dev.muster.membership.resolver.DowningHarness.C;
import static dev.muster.membership.resolver.DowningHarness.D;
import static dev.muster.membership.resolver.DowningHarness.MILLIS;
import static dev.muster.membership.resolver.DowningHarness.downs;
import static dev.muster.membership.resolver.DowningHarness.only;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordFlags;
import dev.muster.membership.rules.PlantedFaults;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests how the member A behaves when the cluster record is challenged, replaced or out of reach. */
class RecordConfirmationTest {
    private final DowningHarness node = new DowningHarness();

    @Test
    void a_member_with_a_lease_cancels_a_challenge() {
        node.startRecordedCluster("{A}");
        node.stored = RecordFlags.challenge(node.stored, D);

        node.run(2_000);

        assertThat(RecordFlags.isChallenged(node.stored)).isFalse();
        assertThat(RecordFlags.isAnswering(node.stored)).isTrue();
        assertThat(node.mayHoldLocks()).isTrue();
    }

    @Test
    void challenges_do_not_delay_a_downing() {
        node.startRecordedCluster("{A, B, C}");
        node.asks(C);
        node.parted(C);

        node.stored = RecordFlags.challenge(node.stored, D);

        assertThat(downs(node.run(3_500))).containsExactly("CRASH C");
    }

    @Test
    void a_store_outage_suspends_locks_but_not_the_lease() {
        node.startRecordedCluster("{A, B, C}");
        node.isStoreDown = true;

        node.run(7_900);
        assertThat(node.mayHoldLocks()).isTrue();
        node.run(2_100);
        assertThat(node.mayHoldLocks()).isFalse();
        assertThat(downs(node.run(120_000))).isEmpty();
        assertThat(node.isEntitled()).isTrue();

        node.isStoreDown = false;
        node.run(500);
        assertThat(node.mayHoldLocks()).isTrue();
    }

    @Test
    void a_node_that_pauses_during_an_outage_regains_its_lease_but_not_its_locks() {
        node.startRecordedCluster("{A}");
        node.isStoreDown = true;
        node.run(20_000);

        node.sleep(20_000);
        node.run(1_000);

        assertThat(node.isEntitled()).isTrue();
        assertThat(node.mayHoldLocks()).isFalse();
    }

    @Test
    void an_unrecorded_cluster_does_not_act_beside_a_living_one_of_an_earlier_release() {
        node.look("{A}");
        node.attachStore(RecordFlags.ofEarlierRelease(otherCluster(ClusterRecord.NONE), false));

        for (int second = 0; second < 25; second++) {
            node.downing.onOtherClusterActive();
            node.run(1_000);
        }

        assertThat(node.isEntitled()).isFalse();
        assertThat(node.stored.voters()).containsExactly(D);
    }

    @Test
    void a_member_relies_on_the_confirmation_of_its_peers() {
        node.startRecordedCluster("{A, B, C}");
        node.isStoreDown = true;
        node.peerConfirmedNanos = 9_000 * MILLIS;

        assertThat(only(DowningOutput.ReadRecord.class, node.run(30_000))).isEmpty();
        assertThat(node.mayHoldLocks()).isTrue();
    }

    @Test
    void a_node_that_was_replaced_during_a_pause_never_serves_again() {
        node.startRecordedCluster("{A}");
        node.sleep(16_000);
        node.stored = otherCluster(node.stored);

        List<DowningOutput> outputs = node.run(1_000);

        assertThat(only(DowningOutput.LeaseExpiryChanged.class, outputs)).isEmpty();
        assertThat(downs(outputs)).containsExactly("LOST A");
    }

    @Test
    void a_replaced_node_stops_even_if_its_successor_has_come_and_gone() {
        node.startRecordedCluster("{A}");
        node.isStoreDown = true;
        node.run(20_000);

        node.stored = otherCluster(node.stored).next(8, new TreeSet<>(), List.of(D));
        node.isStoreDown = false;

        assertThat(downs(node.run(1_000))).containsExactly("LOST A");
    }

    @Test
    void a_node_whose_peer_leaves_during_an_outage_resumes_afterward() {
        node.startRecordedCluster("{A, B}");
        node.downing.onUnleasedActorsStarted();
        node.isStoreDown = true;

        node.look("{A}");
        assertThat(downs(node.run(120_000))).isEmpty();
        node.isStoreDown = false;
        node.run(1_000);

        assertThat(node.isEntitled()).isTrue();
    }

    @Test
    void a_half_waits_for_the_store_to_break_the_tie() {
        loseHalfAndStore();

        assertThat(downs(node.run(120_000))).isEmpty();
        node.isStoreDown = false;

        assertThat(downs(node.run(1_000))).containsExactly("SPLIT B");
    }

    @Test
    void a_half_with_actors_that_ignore_the_lease_stops_after_five_lease_periods_without_one() {
        loseHalfAndStore();
        node.downing.onUnleasedActorsStarted();

        assertThat(downs(node.run(17_000))).isEmpty();
        assertThat(downs(node.run(1_000))).containsExactly("NO_LEASE A");
    }

    @Test
    void an_unrecorded_cluster_acts_only_after_its_challenge_has_succeeded() {
        node.look("{A}");
        node.attachStore(otherCluster(ClusterRecord.NONE));

        assertThat(only(DowningOutput.LeaseAcquired.class, node.run(15_000))).isEmpty();
        assertThat(node.isEntitled()).isFalse();
        node.run(2_000);

        assertThat(node.stored.voters()).containsExactly(A);
        assertThat(node.mayHoldLocks()).isTrue();
    }

    @Test
    void a_member_keeps_the_extensions_that_it_does_not_know_when_it_cancels_a_challenge() {
        Extensions unknown = Extensions.of(Extension.optional(99, out -> out.writeString("new")));
        node.startRecordedCluster("{A}");
        node.stored = RecordFlags.challenge(node.stored.withExtensions(unknown), D);

        node.run(2_000);

        assertThat(node.stored.extensions()).isEqualTo(unknown);
    }

    @Test
    void an_evicted_member_that_is_already_down_does_not_hold_up_the_downing_of_another() {
        node.startRecordedCluster("{A, B, C, D}");
        node.voting.removeAll(List.of(C, D));
        node.look("{A, B} | {C, D}");
        node.run(1_500);
        assertThat(node.stored.voters()).containsExactly(A, B);

        node.look("{A, B} | {C, Dx}");

        assertThat(downs(node.run(4_000))).containsExactly("SPLIT C");
    }

    @Test
    void a_half_with_a_long_stability_period_lives_to_break_the_tie() {
        DowningSettings lan = DowningSettings.lan();
        node.downing = new DowningStateMachine(
                A,
                new DowningSettings(
                        lan.strategy(), Duration.ofSeconds(40), lan.lease(), lan.guard(), lan.giveUpAfter()),
                node.now(),
                PlantedFaults.NONE);
        node.startRecordedCluster("{A, B}");
        node.downing.onUnleasedActorsStarted();
        node.voting.clear();

        node.look("{A} | {B}");

        assertThat(downs(node.run(130_000))).containsExactly("SPLIT B");
    }

    private void loseHalfAndStore() {
        node.startRecordedCluster("{A, B}");
        node.isStoreDown = true;
        node.voting.clear();
        node.look("{A} | {B}");
    }

    private static ClusterRecord otherCluster(ClusterRecord previous) {
        return previous.next(8, new TreeSet<>(List.of(D)), List.of());
    }
}
