package dev.muster.membership.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.membership.connection.ConnectionProgress.Action;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Checks the control connections of one node together, as {@link ConnectionMonitor} does. */
class CheckBudgetTest {
    private static final Duration LEASE = Duration.ofSeconds(3);

    private final CheckBudget budget = new CheckBudget();
    private final List<Peer> peers = new ArrayList<>();
    private int tick;

    private final class Peer {
        final ConnectionProgress progress = new ConnectionProgress(true, LEASE);
        final RequestPace pace = new RequestPace();
        final List<Integer> requestTicks = new ArrayList<>();
        final List<Integer> replacementTicks = new ArrayList<>();
        final int ticksPerMessage;
        final boolean answers;
        int sent;
        int acknowledged;

        Peer(int ticksPerMessage, boolean answers) {
            this.ticksPerMessage = ticksPerMessage;
            this.answers = answers;
        }

        void check() {
            sent += (tick - 1) % ticksPerMessage == 0 ? 1 : 0;
            Action action = progress.tick(sent, acknowledged, 0, false, budget);
            if (pace.tick(action, Action.NONE, answers, budget).isOnControl()) {
                requestTicks.add(tick);
                acknowledged = answers ? sent : acknowledged;
            }
            if (action == Action.REPLACE) {
                replacementTicks.add(tick);
            }
        }
    }

    @Test
    void a_dead_connection_among_many_idle_ones_is_replaced_as_fast_as_a_single_one() {
        addPeers(62, 1_000, true);
        Peer dead = addPeers(1, 1, false).get(0);

        run(7);

        assertThat(dead.replacementTicks).containsExactly(7);
    }

    @Test
    void an_overloaded_node_uses_one_tick_in_eight_unless_it_has_few_peers() {
        assertThat(countUsedTicks(8, true)).isEqualTo(10);
        assertThat(countUsedTicks(7, true)).isEqualTo(80);
        assertThat(countUsedTicks(63, false)).isEqualTo(80);
    }

    private int countUsedTicks(int peerCount, boolean isOverloaded) {
        int used = 0;
        for (int round = 0; round < 80; round++) {
            budget.startTick(0, peerCount, isOverloaded);
            used += budget.skipsTick() ? 0 : 1;
        }
        return used;
    }

    @Test
    void an_idle_node_checks_one_connection_in_ten_seconds_and_takes_them_in_turn() {
        addPeers(63, 1_000, true);

        run(400);

        assertThat(peers).flatMap(peer -> peer.requestTicks).hasSize(10);
        assertThat(peers).allMatch(peer -> peer.requestTicks.size() <= 1);
    }

    @Test
    void the_fourth_lone_message_without_an_acknowledgment_is_always_checked() {
        addPeers(4, 20, true);

        run(72);

        assertThat(peers).allMatch(peer -> !peer.requestTicks.isEmpty());
    }

    @Test
    void a_late_minority_gets_eight_requests_and_four_replacements_per_tick() {
        addPeers(40, 1_000, true);
        addPeers(23, 1, false);

        run(100);

        assertThat(maxPerTick(peers.stream().map(peer -> peer.requestTicks).toList(), 1))
                .isEqualTo(8);
        assertThat(maxPerTick(peers.stream().map(peer -> peer.replacementTicks).toList(), 1))
                .isEqualTo(4);
    }

    @Test
    void a_node_that_finds_most_peers_late_sends_and_replaces_less() {
        addPeers(63, 1, false);

        run(45);

        assertThat(maxPerTick(peers.stream().map(peer -> peer.requestTicks).toList(), 4))
                .isEqualTo(2);
        assertThat(maxPerTick(peers.stream().map(peer -> peer.replacementTicks).toList(), 1))
                .isEqualTo(1);
    }

    @Test
    void a_node_whose_connections_have_all_died_replaces_a_majority_within_fifteen_seconds() {
        addPeers(63, 1, false);

        run(60);

        assertThat(peers).filteredOn(peer -> !peer.replacementTicks.isEmpty()).hasSizeGreaterThan(32);
    }

    @Test
    void peers_that_only_receive_do_not_use_up_the_requests_for_a_dead_connection() {
        addPeers(15, 1, true);
        Peer dead = addPeers(1, 1, false).get(0);

        run(12);

        assertThat(dead.replacementTicks).isNotEmpty();
    }

    @Test
    void no_connection_is_replaced_without_a_request() {
        addPeers(200, 1, false);

        run(100);

        assertThat(peers)
                .filteredOn(peer -> !peer.replacementTicks.isEmpty())
                .isNotEmpty()
                .allMatch(peer -> peer.requestTicks.get(0) < peer.replacementTicks.get(0));
    }

    @Test
    void a_small_cluster_replaces_all_its_connections_without_delay() {
        addPeers(4, 1, false);

        run(7);

        assertThat(peers).flatMap(peer -> peer.replacementTicks).containsExactly(7, 7, 7, 7);
    }

    @Test
    void late_connections_are_not_replaced_once_several_have_been_slow_but_a_dead_one_is() {
        recordRoundTrips(3, 4);
        Peer dead = addPeers(1, 1, false).get(0);

        run(16);

        assertThat(dead.replacementTicks).containsExactly(16);
    }

    @Test
    void the_pauses_of_two_peers_add_no_patience() {
        recordRoundTrips(2, 100);

        assertThat(budget.patienceTicks()).isZero();
    }

    @Test
    void the_patience_is_bounded_and_ends_with_the_slowness() {
        recordRoundTrips(5, 100);
        assertThat(budget.patienceTicks()).isEqualTo(24);

        run(40);
        assertThat(budget.patienceTicks()).isZero();
    }

    private void recordRoundTrips(int count, int ticks) {
        IntStream.range(0, count).forEach(sample -> budget.recordRoundTrip(ticks));
    }

    private List<Peer> addPeers(int count, int ticksPerMessage, boolean answers) {
        List<Peer> added = IntStream.range(0, count)
                .mapToObj(index -> new Peer(ticksPerMessage, answers))
                .toList();
        peers.addAll(added);
        return added;
    }

    private void run(int ticks) {
        for (tick = 1; tick <= ticks; tick++) {
            peers.sort(Comparator.comparingLong(peer -> peer.pace.lastRequestTick()));
            budget.startTick(
                    peers.stream().filter(peer -> peer.progress.isLate()).count(), peers.size(), false);
            peers.forEach(Peer::check);
        }
    }

    private long maxPerTick(List<List<Integer>> ticksByPeer, int firstTick) {
        return IntStream.range(firstTick, tick)
                .mapToLong(number ->
                        ticksByPeer.stream().filter(it -> it.contains(number)).count())
                .max()
                .orElseThrow();
    }
}
