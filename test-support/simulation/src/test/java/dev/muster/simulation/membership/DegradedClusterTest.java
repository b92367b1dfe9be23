package dev.muster.simulation.membership;

import static dev.muster.simulation.membership.SwimCluster.MILLISECOND;
import static dev.muster.simulation.membership.SwimCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.build.Seeds;
import dev.muster.faults.Delay;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.swim.Status;
import dev.muster.membership.swim.SwimRule;
import dev.muster.membership.swim.SwimSettings;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs SWIM with a sick node, on a slow network, and through a mass failure, each with and without its rule. */
class DegradedClusterTest {
    private static final Set<SwimRule> ALL_RULES = EnumSet.allOf(SwimRule.class);
    private static final int SICK_SEEDS = 300;
    private static final int MAX_FALSE_VERDICTS = 3;

    @Test
    void a_sick_node_gets_no_healthy_node_declared_unreachable() {
        assertThat(seedsWithFalseVerdict(Seeds.share(SICK_SEEDS), ALL_RULES)).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_sick_node_without_self_doubt_does() {
        assertThat(seedsWithFalseVerdict(SICK_SEEDS, without(SwimRule.SELF_DOUBT))
                        .limit(MAX_FALSE_VERDICTS + 1))
                .hasSizeGreaterThan(MAX_FALSE_VERDICTS);
    }

    @ParameterizedTest
    @CsvSource({"2, 1", "3, 1", "5, 3", "20, 10", "20, 18"})
    void self_doubt_delays_no_real_failure(int size, int crashed) {
        for (int seed = 1; seed <= 5; seed++) {
            assertThat(nanosUntilAllAreUnreachable(seed, size, crashed, ALL_RULES))
                    .as("seed %d", seed)
                    .isLessThanOrEqualTo(
                            nanosUntilAllAreUnreachable(seed, size, crashed, without(SwimRule.SELF_DOUBT)));
        }
    }

    @Test
    void the_probes_of_silent_helpers_find_the_last_of_many_failed_members_sooner() {
        assertThat(slowestLossOfFiveOfNine(ALL_RULES))
                .isLessThan(slowestLossOfFiveOfNine(without(SwimRule.SILENT_HELPERS)) - 2 * SECOND);
    }

    @ParameterizedTest
    @ValueSource(ints = {300, 600, 2_500})
    void a_slow_network_causes_few_further_packets(int maxDelayMillis) {
        assertThat(packetsPerMinute(maxDelayMillis, ALL_RULES)).isLessThan(packetsPerMinute(1, ALL_RULES) * 9 / 4);
    }

    @Test
    void a_slow_network_multiplies_the_packets_if_late_acks_count_as_success() {
        assertThat(packetsPerMinute(600, without(SwimRule.LATE_ACKS)))
                .isGreaterThan(5 * packetsPerMinute(1, ALL_RULES));
    }

    private static Set<SwimRule> without(SwimRule rule) {
        return EnumSet.complementOf(EnumSet.of(rule));
    }

    private static IntStream seedsWithFalseVerdict(int seeds, Set<SwimRule> rules) {
        return IntStream.rangeClosed(1, seeds).filter(seed -> hasFalseVerdict(seed, rules));
    }

    /** One of 20 nodes loses 80% of its packets for two minutes, and then recovers. Its own verdicts count too. */
    private static boolean hasFalseVerdict(int seed, Set<SwimRule> rules) {
        SwimCluster cluster = SwimCluster.createFormed(seed, 20, SwimSettings.lan(), rules);
        String sick = SwimCluster.hostName(0);
        AtomicBoolean hasFalseVerdict = new AtomicBoolean();
        cluster.addObserver((observer, before, after) -> {
            if (after.status() == Status.UNREACHABLE && !after.node().host().equals(sick)) {
                hasFalseVerdict.set(true);
            }
        });
        cluster.network.runFor(5 * SECOND);
        setLinks(cluster, sick, SwimCluster.lanLatencyOnly().withLoss(0.8));
        cluster.network.runFor(120 * SECOND);
        setLinks(cluster, sick, SwimCluster.lanLatencyOnly());
        cluster.network.runFor(40 * SECOND);
        return hasFalseVerdict.get();
    }

    private static void setLinks(SwimCluster cluster, String host, LinkFaults faults) {
        for (String other : cluster.hostNames()) {
            cluster.network.setFaults(host, other, faults);
            cluster.network.setFaults(other, host, faults);
        }
    }

    private static long slowestLossOfFiveOfNine(Set<SwimRule> rules) {
        return IntStream.rangeClosed(1, 100)
                .mapToLong(seed -> nanosUntilAllAreUnreachable(seed, 9, 5, rules))
                .max()
                .orElseThrow();
    }

    /** Gives up after ten minutes. The survivor of two nodes is isolated, and leaves the verdict to Pekko. */
    private static long nanosUntilAllAreUnreachable(int seed, int size, int crashed, Set<SwimRule> rules) {
        SwimCluster cluster = SwimCluster.createFormed(seed, size, SwimSettings.lan(), rules);
        cluster.network.runFor(20 * SECOND);
        List<SwimNode> victims = cluster.runningNodes().subList(0, crashed);
        victims.forEach(victim -> cluster.crash(victim.name));
        long elapsedNanos = 0;
        while (elapsedNanos < 600 * SECOND && !victims.stream().allMatch(victim -> isUnreachable(cluster, victim))) {
            cluster.network.runFor(200 * MILLISECOND);
            elapsedNanos += 200 * MILLISECOND;
        }
        return elapsedNanos;
    }

    private static boolean isUnreachable(SwimCluster cluster, SwimNode victim) {
        return cluster.runningNodes().stream()
                .allMatch(node -> node.statusOf(victim.id).orElseThrow() == Status.UNREACHABLE);
    }

    private static long packetsPerMinute(int maxDelayMillis, Set<SwimRule> rules) {
        SwimCluster cluster = SwimCluster.createFormed(1, 36, SwimSettings.lan(), rules);
        cluster.network.runFor(40 * SECOND);
        long before = cluster.network.deliveredCount();
        long maxDelayNanos = maxDelayMillis * MILLISECOND;
        cluster.network.setFaults(LinkFaults.quiet().withDelay(Delay.between(maxDelayNanos / 10, maxDelayNanos)));
        cluster.network.runFor(60 * SECOND);
        return cluster.network.deliveredCount() - before;
    }
}
