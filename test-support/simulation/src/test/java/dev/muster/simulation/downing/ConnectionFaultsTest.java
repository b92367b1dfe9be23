package dev.muster.simulation.downing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.simulation.CoverageCounters;
import dev.muster.simulation.downing.ArteryModel.Rule;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulates TCP connections that are reset, back off and die singly. */
@Tag("extended")
class ConnectionFaultsTest {
    private static final List<TimingProfile> PROFILES_BY_SEED =
            List.of(TimingProfile.LAN, TimingProfile.LOCAL, TimingProfile.LAN, TimingProfile.WAN);
    private static final long PROXY_RESTART_NANOS = Duration.ofMillis(1_500).toNanos();
    private static final int MAX_SEEDS = 20;

    /** Each is explained in docs/internals/simulation.md. */
    private static final List<Integer> KNOWN_FAILING_SEEDS = List.of(1333, 1896, 2225, 2294, 6121, 8273, 8299);

    @Test
    void the_cluster_recovers_from_random_connection_faults() {
        CoverageCounters coverage = requireRecovery(Seeds.share(30));

        assertThat(coverage.count("replaced")).isPositive();
    }

    @Test
    @Tag("chaos")
    void the_cluster_recovers_for_ten_thousand_seeds() {
        CoverageCounters coverage = requireRecovery(10_000);

        System.out.print(coverage);
        assertThat(coverage.namesNeverHit()).isEmpty();
    }

    /** The round trip jumps to almost two fifths of the long lease of the wan profile. */
    @Test
    void a_sudden_long_delay_is_not_taken_for_a_dead_connection() {
        assertThat(runRandomFaults(807, CoverageCounters.of(ConnectionFaultsRun.COVERAGE_EVENTS)))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 6, 10})
    void a_node_stays_a_member_if_all_its_connections_die_twice_in_ten_seconds(int minSize) {
        ConnectionFaultsRun run = new ConnectionFaultsRun(1, TimingProfile.LAN, Set.of(), minSize);

        assertThat(run.run(ConnectionFaultsRun::killAllConnectionsOfOneNodeTwice))
                .isEmpty();
    }

    @Test
    void a_proxy_restart_of_half_a_lease_usually_costs_no_lease() {
        assertThat(findViolations(Seeds.share(10), Set.of(), run -> run.restartProxy(PROXY_RESTART_NANOS)))
                .isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void no_node_stops_after_an_outage_just_shorter_than_give_up_after(TimingProfile profile) {
        assertThat(sweepOutages(profile, 1, Seeds.share(5))).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("chaos")
    void no_node_stops_after_any_outage_shorter_than_give_up_after(TimingProfile profile) {
        assertThat(sweepOutages(profile, 40, 25)).isEmpty();
    }

    /** In these seeds, a majority reconnects before the other nodes, whose next SYN is up to 2 s away. */
    @ParameterizedTest
    @ValueSource(longs = {7, 11})
    void the_first_nodes_to_reconnect_after_an_outage_do_not_down_the_last(long seed) {
        long outageNanos = Duration.ofMillis(3_500).toNanos();
        ConnectionFaultsRun localRun = new ConnectionFaultsRun(seed, TimingProfile.LOCAL, Set.of());

        assertThat(localRun.run(run -> run.cutAllLinks(outageNanos))).isEmpty();
    }

    @Test
    void the_simulation_detects_an_outage_that_lasts_until_the_next_retransmission() {
        long outageNanos = Duration.ofSeconds(15).toNanos();

        assertThat(findPlantedViolation(Rule.REPLACE, run -> run.cutAllLinks(outageNanos), "has not recovered in time"))
                .isPresent();
    }

    @ParameterizedTest
    @EnumSource(names = {"REPLACE", "OWN_EVIDENCE"})
    void the_simulation_detects_a_dead_connection_that_stays(Rule rule) {
        assertThat(findPlantedViolation(rule, ConnectionFaultsRun::breakConnections, "has not been replaced"))
                .isPresent();
    }

    @Test
    void the_simulation_detects_a_slow_reconnect() {
        assertThat(findPlantedViolation(
                        Rule.QUICK_RECONNECT, run -> run.restartProxy(PROXY_RESTART_NANOS), "has lost its lease"))
                .isPresent();
    }

    private static CoverageCounters requireRecovery(int seeds) {
        CoverageCounters coverage = CoverageCounters.of(ConnectionFaultsRun.COVERAGE_EVENTS);
        Map<Integer, String> violations = new ConcurrentSkipListMap<>();
        IntStream.rangeClosed(1, seeds)
                .parallel()
                .forEach(seed -> runRandomFaults(seed, coverage).ifPresent(text -> violations.put(seed, text)));
        assertThat(violations.keySet())
                .as("%s", violations)
                .containsExactlyElementsOf(KNOWN_FAILING_SEEDS.stream()
                        .filter(seed -> seed <= seeds)
                        .toList());
        return coverage;
    }

    private static Optional<String> runRandomFaults(int seed, CoverageCounters coverage) {
        ConnectionFaultsRun run =
                new ConnectionFaultsRun(seed, PROFILES_BY_SEED.get(seed % PROFILES_BY_SEED.size()), Set.of());
        Optional<String> violation = run.run(ConnectionFaultsRun::injectRandomFaults);
        synchronized (coverage) {
            coverage.addAll(run.coverage);
        }
        return violation;
    }

    /** Returns the violations after evenly spaced outages, the longest of which is 1 ms below {@code give-up-after}. */
    private static List<String> sweepOutages(TimingProfile profile, int lengths, int seedsPerLength) {
        long longestNanos = profile.downing.giveUpAfter().minusMillis(1).toNanos();
        return LongStream.range(0, (long) lengths * seedsPerLength)
                .parallel()
                .mapToObj(index -> new ConnectionFaultsRun(index + 1, profile, Set.of())
                        .run(run -> run.cutAllLinks(longestNanos * (index % lengths + 1) / lengths)))
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<String> findPlantedViolation(
            Rule disabledRule, Consumer<ConnectionFaultsRun> faults, String text) {
        return findViolations(MAX_SEEDS, Set.of(disabledRule), faults)
                .filter(violation -> violation.contains(text))
                .findFirst();
    }

    private static Stream<String> findViolations(
            int seeds, Set<Rule> disabledRules, Consumer<ConnectionFaultsRun> faults) {
        return LongStream.rangeClosed(1, seeds)
                .mapToObj(seed -> new ConnectionFaultsRun(seed, TimingProfile.LAN, disabledRules).run(faults))
                .flatMap(Optional::stream);
    }
}
