package dev.muster.membership.formation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.rules.PlantedFaults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests node A with the DNS contact points A, B and C, of which two are required. The confirmation timeout is 4 s, and
 * an attempt lasts 1 s.
 */
@Tag("extended")
class FormationProtocolTest {
    private static final long MILLIS = 1_000_000L;
    private static final long START = Long.MAX_VALUE - 3_000 * MILLIS; // The clock overflows during the test.
    private static final NodeId A = new NodeId("a", 1, 11);
    private static final NodeId B = new NodeId("b", 1, 22);
    private static final NodeId C = new NodeId("c", 1, 33);
    private static final AdvertisedState UNFORMED = AdvertisedState.withoutCluster(AdvertisedState.Kind.UNFORMED);
    private static final long YOUNG_MILLIS = 6_000;

    private final List<FormationOutput> outputs = new ArrayList<>();
    private Duration listeningPeriod = Duration.ZERO;
    private NodeId self;
    private FormationProtocol node = started(A, new ContactSource.Dns("nodes", 1), 2);
    private long millis;

    @Test
    void a_node_that_is_configured_to_be_alone_forms_at_once() {
        node = started(A, new ContactSource.Listed(contacts(A)), 1);

        discovered(A);

        assertThat(kinds()).containsExactly("Form", "Advertise MEMBER");
        assertThat(node.statusText()).isEmpty();
    }

    @Test
    void a_node_that_sees_no_other_node_never_forms_a_cluster() {
        discovered(A, B, C);

        advance(600_000);

        assertThat(kinds()).doesNotContain("Form", "Send VoteRequest");
        assertThat(node.statusText())
                .isEqualTo("sees 1 of the 2 required contact points (initial-nodes); no node was found at [b:1, c:1]");
    }

    @Test
    void a_lookup_that_returns_only_this_node_does_not_let_it_form_alone() {
        discovered(A);

        advance(600_000);

        assertThat(kinds()).doesNotContain("Form", "Send VoteRequest");
    }

    @Test
    void a_node_that_is_not_a_contact_point_waits_for_the_others() {
        discovered(B, C);
        peers(B, UNFORMED, C, UNFORMED);

        advance(600_000);

        assertThat(kinds()).doesNotContain("Form", "Send VoteRequest");
        assertThat(node.advertisedState().kind()).isEqualTo(AdvertisedState.Kind.JOINER);
    }

    @Test
    void the_lowest_contact_point_requests_votes_once_it_is_mature_and_the_view_is_stable() {
        discovered(A, B, C);
        peers(B, UNFORMED);
        advance(YOUNG_MILLIS - 1);
        assertThat(kinds()).doesNotContain("Send VoteRequest");

        advance(1);

        assertThat(sent(FormationMessage.VoteRequest.class)).containsExactly("B");
    }

    @Test
    void a_change_of_the_view_restarts_the_stability_period() {
        discovered(A, B, C);
        advance(YOUNG_MILLIS);
        peers(B, UNFORMED);
        advance(999);
        peers(B, UNFORMED, C, UNFORMED);
        advance(999);
        assertThat(kinds()).doesNotContain("Send VoteRequest");

        advance(1);

        assertThat(sent(FormationMessage.VoteRequest.class)).containsExactly("B", "C");
    }

    @Test
    void a_node_without_the_lowest_address_does_not_request_votes() {
        node = started(B, new ContactSource.Dns("nodes", 1), 2);
        discovered(A, B, C);
        peers(A, UNFORMED, C, UNFORMED);

        advance(600_000);

        assertThat(kinds()).doesNotContain("Send VoteRequest");
        assertThat(node.statusText()).isEqualTo("is waiting for a:1, which has the lowest address, to form a cluster");
    }

    @Test
    void a_candidate_with_a_quorum_forms_invites_and_confirms_once_enough_members_join() {
        long attempt = asked();
        receive(B, new FormationMessage.Vote(attempt, FormationMessage.Maturity.MATURE));
        assertThat(kinds()).contains("Form", "Send Invite", "Advertise FORMING");
        members(1);
        assertThat(node.advertisedState()).isEqualTo(AdvertisedState.forming(attempt));

        members(2);

        assertThat(kinds()).contains("Send Confirm", "Advertise MEMBER");
        assertThat(node.advertisedState()).isEqualTo(AdvertisedState.member(attempt));
    }

    @Test
    void a_cluster_that_lacks_its_initial_nodes_at_the_deadline_is_dissolved_permanently() {
        long attempt = asked();
        advance(600);
        receive(B, new FormationMessage.Vote(attempt, FormationMessage.Maturity.MATURE));
        members(1);
        advance(3_399);
        assertThat(kinds()).doesNotContain("Dissolve");

        advance(1);

        assertThat(kinds()).contains("Dissolve", "Advertise OUT");
        outputs.clear();
        members(2);
        receive(C, new FormationMessage.VoteRequest(5, 1, 2));
        assertThat(refusal()).isEqualTo(FormationMessage.RejectionReason.FORMER_MEMBER);
        advance(600_000);
        assertThat(kinds()).doesNotContain("Form", "Send VoteRequest");
    }

    @Test
    void members_that_join_after_the_deadline_do_not_confirm_the_cluster() {
        long attempt = asked();
        receive(B, new FormationMessage.Vote(attempt, FormationMessage.Maturity.MATURE));

        millis += 4_000; // Advance the clock without a tick.
        members(2);

        assertThat(kinds()).contains("Dissolve");
    }

    @Test
    void an_attempt_without_a_quorum_releases_its_votes_and_is_retried_after_a_backoff() {
        long attempt = asked();

        advance(1_000);
        receive(B, new FormationMessage.Vote(attempt, FormationMessage.Maturity.MATURE));

        assertThat(sent(FormationMessage.Release.class)).contains("B", "C");
        assertThat(kinds()).doesNotContain("Form");
        assertThat(node.statusText())
                .isEqualTo("will retry forming a cluster shortly; the last attempt failed: b:1, c:1 did not answer");
        outputs.clear();
        advance(1_600);
        assertThat(sent(FormationMessage.VoteRequest.class)).contains("B", "C");
    }

    @Test
    void a_young_vote_does_not_count_when_undiscovered_nodes_may_exist() {
        long attempt = asked();

        receive(B, new FormationMessage.Vote(attempt, FormationMessage.Maturity.YOUNG));
        receive(C, new FormationMessage.Vote(attempt, FormationMessage.Maturity.YOUNG));

        assertThat(kinds()).doesNotContain("Form");
    }

    @Test
    void young_votes_count_if_every_node_of_the_list_votes() {
        node = started(A, new ContactSource.Listed(contacts(A, B, C)), 2);
        discovered(A, B, C);
        peers(
                B,
                AdvertisedState.withoutCluster(AdvertisedState.Kind.YOUNG),
                C,
                AdvertisedState.withoutCluster(AdvertisedState.Kind.YOUNG));
        advance(1_000);
        long attempt = lastAsk();

        receive(B, new FormationMessage.Vote(attempt, FormationMessage.Maturity.YOUNG));
        assertThat(kinds()).doesNotContain("Form");
        receive(C, new FormationMessage.Vote(attempt, FormationMessage.Maturity.YOUNG));

        assertThat(kinds()).contains("Form");
    }

    @Test
    void a_node_votes_for_one_candidate_until_it_is_released() {
        receive(C, new FormationMessage.VoteRequest(7, 1, 2));
        assertThat(sent(FormationMessage.Vote.class)).containsExactly("C");
        receive(B, new FormationMessage.VoteRequest(8, 1, 2));
        assertThat(refusal()).isEqualTo(FormationMessage.RejectionReason.ALREADY_VOTED);
        receive(B, new FormationMessage.Release(8));
        receive(C, new FormationMessage.Release(6));
        outputs.clear();
        receive(B, new FormationMessage.VoteRequest(8, 1, 2));
        assertThat(refusal()).isEqualTo(FormationMessage.RejectionReason.ALREADY_VOTED);

        receive(C, new FormationMessage.Release(7));
        outputs.clear();
        receive(B, new FormationMessage.VoteRequest(8, 1, 2));

        assertThat(sent(FormationMessage.Vote.class)).containsExactly("B");
    }

    @Test
    void a_vote_expires_twice_confirm_within_after_the_first_request_despite_repeats() {
        receive(C, new FormationMessage.VoteRequest(7, 1, 2));
        advance(5_000);
        receive(C, new FormationMessage.VoteRequest(7, 1, 2));
        advance(2_999);
        outputs.clear();
        receive(B, new FormationMessage.VoteRequest(8, 1, 2));
        assertThat(refusal()).isEqualTo(FormationMessage.RejectionReason.ALREADY_VOTED);

        advance(1);
        outputs.clear();
        receive(B, new FormationMessage.VoteRequest(8, 1, 2));

        assertThat(sent(FormationMessage.Vote.class)).containsExactly("B");
    }

    @Test
    void a_restart_of_the_candidate_does_not_end_the_vote_for_its_predecessor() {
        receive(C, new FormationMessage.VoteRequest(7, 1, 2));
        outputs.clear();

        receive(new NodeId("c", 1, 99), new FormationMessage.VoteRequest(8, 1, 2));

        assertThat(refusal()).isEqualTo(FormationMessage.RejectionReason.ALREADY_VOTED);
    }

    @Test
    void a_delayed_vote_request_from_an_earlier_attempt_gets_no_reply() {
        receive(C, new FormationMessage.VoteRequest(7, 2, 2));
        outputs.clear();

        receive(C, new FormationMessage.VoteRequest(6, 1, 2));

        assertThat(outputs).isEmpty();
    }

    @Test
    void a_candidate_with_a_different_initial_nodes_setting_gets_no_vote() {
        receive(C, new FormationMessage.VoteRequest(7, 1, 3));

        assertThat(refusal()).isEqualTo(FormationMessage.RejectionReason.INITIAL_NODES_MISMATCH);
    }

    @Test
    void a_node_that_sees_a_cluster_rejects_vote_requests_and_joins_it() {
        peers(B, AdvertisedState.member(99));
        assertThat(outputs).contains(new FormationOutput.Join(99, List.of(B)));
        receive(C, new FormationMessage.VoteRequest(7, 1, 2));
        assertThat(refusal()).isEqualTo(FormationMessage.RejectionReason.CLUSTER_EXISTS);

        members(3);

        assertThat(node.advertisedState()).isEqualTo(AdvertisedState.member(99));
    }

    @Test
    void an_attempt_ends_when_a_cluster_is_seen() {
        asked();
        outputs.clear();

        peers(B, UNFORMED, C, AdvertisedState.member(99));

        assertThat(sent(FormationMessage.Release.class)).containsExactly("B", "C");
        assertThat(outputs).contains(new FormationOutput.Join(99, List.of(C)));
    }

    @Test
    void joins_the_oldest_cluster_that_may_hold_a_lease() {
        NodeId d = new NodeId("d", 1, 44);
        AdvertisedState idle = AdvertisedState.member(4, AdvertisedState.LeaseStatus.NONE);
        peers(B, AdvertisedState.member(5), C, AdvertisedState.member(-1), d, idle);
        assertThat(node.statusText())
                .contains("is joining cluster 5 through b:1")
                .contains("another cluster exists: 4 with 1 visible members, ffffffffffffffff with 1 visible members");

        collect(node.onPeersChanged(now(), standings(d, idle)));

        assertThat(outputs).contains(new FormationOutput.Join(4, List.of(d)));
    }

    @Test
    void a_member_shuts_down_after_seeing_an_older_cluster_for_the_stability_period() {
        node.onClusterJoinable(8);
        peers(B, AdvertisedState.member(9));
        members(2);
        peers(B, AdvertisedState.member(9), C, AdvertisedState.member(8));
        advance(999);
        assertThat(kinds()).doesNotContain("Dissolve");

        advance(1);

        assertThat(kinds()).contains("Dissolve", "Advertise OUT");
        assertThat(node.statusText())
                .isEqualTo("is shutting down because its cluster 9 found the older cluster 8 at c:1; restart "
                        + "the node to join the older cluster");
    }

    @Test
    void a_member_stays_if_the_other_cluster_is_younger_has_no_lease_or_is_seen_only_briefly() {
        node.onClusterJoinable(8);
        peers(B, AdvertisedState.member(9));
        members(2);

        peers(C, AdvertisedState.member(10));
        advance(20_000);
        peers(C, AdvertisedState.member(8, AdvertisedState.LeaseStatus.NONE));
        advance(20_000);
        for (int moment = 0; moment < 20; moment++) {
            peers(C, AdvertisedState.member(8));
            advance(999);
            peers(B, AdvertisedState.member(9));
            advance(1);
        }

        assertThat(kinds()).doesNotContain("Dissolve");
        assertThat(node.advertisedState()).isEqualTo(AdvertisedState.member(9));
    }

    @Test
    void a_node_without_seeds_yields_to_an_older_cluster_and_names_the_remedy() {
        formAlone();

        peers(B, AdvertisedState.member(8));
        advance(1_100);
        assertThat(kinds())
                .as("until the handshake has passed")
                .contains("CheckCluster")
                .doesNotContain("Dissolve");
        node.onClusterJoinable(8);
        collect(node.tick(now()));

        assertThat(kinds()).contains("Dissolve");
        assertThat(node.statusText()).contains("found the older cluster 8", "muster.seeds");
    }

    @Test
    void a_cluster_without_a_store_ignores_an_older_one_that_has_a_store() {
        formAlone();

        node.onClusterJoinable(8);
        peers(B, AdvertisedState.member(8).withStore(5, true));
        advance(600_000);

        assertThat(kinds()).doesNotContain("Dissolve");
    }

    @Test
    void the_only_seed_joins_a_member_whose_poll_arrives_late() {
        listeningPeriod = Duration.ofSeconds(13);
        node = started(A, new ContactSource.Listed(contacts(A)), 1);
        discovered(A);

        advance(12_900);
        peers(B, AdvertisedState.member(8));
        advance(1_000);

        assertThat(kinds()).contains("Join").doesNotContain("Form");
    }

    private void formAlone() {
        node = started(A, new ContactSource.Listed(contacts(A)), 1);
        discovered(A);
        members(1);
    }

    @Test
    void a_member_advertises_its_lease_status() {
        peers(B, AdvertisedState.member(9));
        members(2);
        outputs.clear();

        collect(node.onLeaseStatus(now(), false));
        collect(node.onLeaseStatus(now(), true));
        collect(node.onLeaseStatus(now(), false));

        assertThat(outputs)
                .containsExactly(
                        new FormationOutput.Advertise(AdvertisedState.member(9, AdvertisedState.LeaseStatus.NONE)),
                        new FormationOutput.Advertise(AdvertisedState.member(9, AdvertisedState.LeaseStatus.VALID)),
                        new FormationOutput.Advertise(AdvertisedState.member(9, AdvertisedState.LeaseStatus.NONE)));
    }

    @Test
    void a_member_of_a_large_cluster_advertises_only_a_lasting_loss_of_its_lease() {
        peers(IntStream.range(0, 8)
                .boxed()
                .flatMap(index -> Stream.of(new NodeId("b", 1 + index, 1), AdvertisedState.member(9)))
                .toArray());
        members(9);
        collect(node.onLeaseStatus(now(), true));
        outputs.clear();

        advance(4_000);
        collect(node.onLeaseStatus(now(), false));
        assertThat(outputs).isEmpty();

        advance(1_000);
        assertThat(node.onLeaseStatus(now(), false))
                .containsExactly(
                        new FormationOutput.Advertise(AdvertisedState.member(9, AdvertisedState.LeaseStatus.NONE)));
    }

    @Test
    void a_node_joins_a_cluster_that_is_not_confirmed_only_when_its_founder_invites_it() {
        receive(B, new FormationMessage.VoteRequest(7, 1, 2));
        peers(B, AdvertisedState.forming(7));
        receive(C, new FormationMessage.Invite(7));
        receive(B, new FormationMessage.Invite(8));
        assertThat(kinds()).doesNotContain("Join");

        receive(B, new FormationMessage.Invite(7));

        assertThat(outputs).contains(new FormationOutput.Join(7, List.of(B)));
        assertThat(node.advertisedState()).isEqualTo(AdvertisedState.forming(7));
    }

    @Test
    void an_invited_member_leaves_if_the_cluster_is_not_confirmed_in_time() {
        receive(B, new FormationMessage.VoteRequest(7, 1, 2));
        advance(500);
        receive(B, new FormationMessage.Invite(7));
        members(2);
        advance(3_499);
        assertThat(kinds()).doesNotContain("Dissolve");

        advance(1);

        assertThat(kinds()).contains("Dissolve", "Advertise OUT");
    }

    @Test
    void an_unused_invitation_expires_and_a_late_invitation_is_ignored() {
        receive(B, new FormationMessage.VoteRequest(7, 1, 2));
        receive(B, new FormationMessage.Invite(7));
        advance(4_000);
        assertThat(node.advertisedState().kind()).isEqualTo(AdvertisedState.Kind.YOUNG);
        assertThat(kinds()).doesNotContain("Dissolve");
        outputs.clear();

        receive(B, new FormationMessage.Invite(7));
        assertThat(kinds()).doesNotContain("Join");
        members(2);

        assertThat(kinds()).contains("Dissolve");
    }

    @Test
    void an_invitee_is_confirmed_by_the_founder_or_by_the_advertised_state_of_a_member() {
        receive(B, new FormationMessage.VoteRequest(7, 1, 2));
        receive(B, new FormationMessage.Invite(7));
        members(2);
        receive(C, new FormationMessage.Confirm(7));
        assertThat(node.advertisedState()).isEqualTo(AdvertisedState.forming(7));

        peers(C, AdvertisedState.member(7));

        assertThat(node.advertisedState()).isEqualTo(AdvertisedState.member(7));
    }

    @Test
    void a_member_that_is_removed_never_forms_again() {
        peers(B, AdvertisedState.member(99));
        members(2);

        collect(node.onRemoved(now()));

        assertThat(node.advertisedState().kind()).isEqualTo(AdvertisedState.Kind.OUT);
        assertThat(node.statusText()).isEqualTo("was removed from its cluster and must be restarted");
        assertThat(kinds()).doesNotContain("Dissolve");
        advance(600_000);
        assertThat(kinds()).doesNotContain("Form", "Send VoteRequest");
    }

    @Test
    void a_member_that_leaves_gracefully_is_not_reported_as_removed() {
        peers(B, AdvertisedState.member(99));
        members(2);

        node.onLeaving();
        collect(node.onRemoved(now()));

        assertThat(node.statusText()).isEqualTo("has left its cluster");
    }

    @Test
    void handles_every_message_type() {
        List<FormationMessage> all = List.of(
                new FormationMessage.VoteRequest(1, 1, 1),
                new FormationMessage.Vote(1, FormationMessage.Maturity.YOUNG),
                new FormationMessage.Rejection(1, FormationMessage.RejectionReason.FORMER_MEMBER, B),
                new FormationMessage.Release(1),
                new FormationMessage.Invite(1),
                new FormationMessage.AddressQuery(3, -7),
                new FormationMessage.AddressReply(3, B, 1, 0),
                new FormationMessage.ExitProof(3, B),
                new FormationMessage.Confirm(1));
        assertThat(all.stream().map(FormationMessage::getClass).collect(Collectors.toSet()))
                .containsExactlyInAnyOrderElementsOf(
                        Arrays.asList(cast(FormationMessage.class.getPermittedSubclasses())));

        all.forEach(message -> receive(B, message));

        assertThat(kinds()).contains("Send Rejection", "Send Release");
    }

    @SuppressWarnings("unchecked")
    private static Class<? extends FormationMessage>[] cast(Class<?>[] permitted) {
        return (Class<? extends FormationMessage>[]) permitted;
    }

    @Test
    void without_a_store_no_cluster_forms_while_a_node_of_an_earlier_release_is_polling() {
        listeningPeriod = Duration.ofSeconds(2);
        node = started(A, new ContactSource.Listed(contacts(A)), 1);
        discovered(A);

        for (int second = 0; second < 30; second++) {
            collect(node.onEarlierReleaseHeard(now(), B));
            advance(1_000);
        }

        assertThat(kinds()).doesNotContain("Form");
        assertThat(node.statusText()).contains(B.address(), "full stop");
        advance(4_000);
        assertThat(kinds()).contains("Form");
    }

    /** Advances until A requests votes from B and C, and returns the attempt ID. */
    private long asked() {
        discovered(A, B, C);
        peers(B, UNFORMED, C, UNFORMED);
        advance(YOUNG_MILLIS);
        return lastAsk();
    }

    private long lastAsk() {
        long attempt = 0;
        for (FormationOutput output : outputs) {
            if (output instanceof FormationOutput.Send send
                    && send.message() instanceof FormationMessage.VoteRequest request) {
                attempt = request.attemptId();
            }
        }
        assertThat(attempt).isNotZero();
        return attempt;
    }

    private FormationProtocol started(NodeId self, ContactSource source, int initialNodes) {
        FormationSettings settings = new FormationSettings(
                source,
                initialNodes,
                Duration.ofSeconds(1),
                Duration.ofSeconds(4),
                Duration.ofSeconds(1),
                Duration.ofSeconds(1));
        outputs.clear();
        this.self = self;
        return new FormationProtocol(
                new FormationContext(self, START, 1_000, settings, listeningPeriod, null, 0, true, PlantedFaults.NONE),
                new SplittableRandom(1));
    }

    /** Collects the outputs, except for the queries of the admission check, which every member answers at once. */
    private void collect(List<FormationOutput> next) {
        List<FormationOutput.Send> queries = new ArrayList<>();
        for (FormationOutput output : next) {
            if (output instanceof FormationOutput.Send send
                    && send.message() instanceof FormationMessage.AddressQuery) {
                queries.add(send);
            } else {
                outputs.add(output);
            }
        }
        queries.forEach(query -> receive(
                query.to(), new FormationMessage.AddressReply(query.message().attemptId(), self, 1, now())));
    }

    private long now() {
        return START + millis * MILLIS;
    }

    private void discovered(NodeId... nodes) {
        collect(node.onContactsDiscovered(now(), contacts(nodes)));
    }

    private void peers(Object... nodesAndStandings) {
        collect(node.onPeersChanged(now(), standings(nodesAndStandings)));
    }

    private void receive(NodeId from, FormationMessage message) {
        collect(node.receive(now(), from, message));
    }

    private void members(int count) {
        List<NodeId> present = new ArrayList<>();
        for (int index = 0; index < count; index++) {
            present.add(new NodeId("member" + index, 1, 1));
        }
        collect(node.onMembersChanged(now(), present));
    }

    /** Advances the clock, ticking once per second and then once per millisecond for the last ten seconds. */
    private void advance(long forMillis) {
        for (long left = forMillis; left > 0; ) {
            long step = left > 10_000 ? 1_000 : 1;
            millis += step;
            left -= step;
            collect(node.tick(now()));
        }
    }

    private List<String> kinds() {
        List<String> kinds = new ArrayList<>();
        for (FormationOutput output : outputs) {
            String kind = output.getClass().getSimpleName();
            if (output instanceof FormationOutput.Send send) {
                kind += " " + send.message().getClass().getSimpleName();
            } else if (output instanceof FormationOutput.Advertise advertise) {
                kind += " " + advertise.advertisedState().kind();
            }
            kinds.add(kind);
        }
        return kinds;
    }

    /** Returns the recipients of the messages of type {@code kind}, as uppercase host names. */
    private List<String> sent(Class<? extends FormationMessage> kind) {
        List<String> receivers = new ArrayList<>();
        for (FormationOutput output : outputs) {
            if (output instanceof FormationOutput.Send send && kind.isInstance(send.message())) {
                receivers.add(send.to().host().toUpperCase(java.util.Locale.ROOT));
            }
        }
        return receivers;
    }

    private FormationMessage.RejectionReason refusal() {
        for (FormationOutput output : outputs) {
            if (output instanceof FormationOutput.Send send
                    && send.message() instanceof FormationMessage.Rejection rejection) {
                return rejection.reason();
            }
        }
        throw new AssertionError("no refusal in " + outputs);
    }

    private static SortedSet<ContactPoint> contacts(NodeId... nodes) {
        SortedSet<ContactPoint> contacts = new TreeSet<>();
        for (NodeId node : nodes) {
            contacts.add(node.contactPoint());
        }
        return Collections.unmodifiableSortedSet(contacts);
    }

    private static SortedMap<NodeId, AdvertisedState> standings(Object... nodesAndStandings) {
        SortedMap<NodeId, AdvertisedState> standings = new TreeMap<>();
        for (int index = 0; index < nodesAndStandings.length; index += 2) {
            standings.put((NodeId) nodesAndStandings[index], (AdvertisedState) nodesAndStandings[index + 1]);
        }
        return standings;
    }
}
