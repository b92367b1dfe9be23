package dev.muster.simulation.membership;

import dev.muster.simulation.NetworkCut;
import java.util.List;

/**
 * Cuts each link of several small clusters for a minute, once in each direction and once in both. No node may be
 * declared unreachable, and a node at one end must report the broken link.
 */
final class OneWayExperiment {
    private static final List<Integer> SIZES = List.of(3, 5, 8);
    private static final long CUT_NANOS = 60 * SwimCluster.SECOND;

    private OneWayExperiment() {}

    static ExperimentReport run(SimOptions options) {
        ExperimentReport report = new ExperimentReport();
        for (int size : SIZES) {
            CutTotals totals = new CutTotals();
            for (int from = 0; from < size; from++) {
                for (int to = 0; to < size; to++) {
                    if (from != to) {
                        totals.add(runWithCutLink(options.firstSeed(), size, from, to, false));
                    }
                    if (from < to) {
                        totals.add(runWithCutLink(options.firstSeed(), size, from, to, true));
                    }
                }
            }
            report.print("oneway." + size + ".cuts", totals.cuts);
            report.printAndRequireAtMost("oneway." + size + ".declared-unreachable", (double) totals.falsePositives, 0);
            report.printAndRequireAtMost("oneway." + size + ".links-not-reported", totals.cuts - totals.reported, 0);
        }
        return report;
    }

    private record CutResult(long falsePositives, boolean isReported) {}

    private static final class CutTotals {
        int cuts;
        int reported;
        long falsePositives;

        void add(CutResult result) {
            cuts++;
            reported += result.isReported() ? 1 : 0;
            falsePositives += result.falsePositives();
        }
    }

    private static CutResult runWithCutLink(long seed, int size, int from, int to, boolean bothWays) {
        SwimCluster cluster = SwimCluster.createFormed(seed + from * 100L + to, size, SwimVariant.MUSTER);
        String fromHost = SwimCluster.hostName(from);
        String toHost = SwimCluster.hostName(to);
        cluster.network.runUntil(5 * SwimCluster.SECOND);
        NetworkCut cut = bothWays
                ? cluster.network.partition(List.of(fromHost), List.of(toHost))
                : cluster.network.cut(fromHost, toHost);
        cluster.network.runFor(CUT_NANOS);
        cluster.network.heal(cut);
        cluster.network.runFor(10 * SwimCluster.SECOND);
        boolean isReported = cluster.invariants.linksReported.contains(List.of(fromHost, toHost))
                || cluster.invariants.linksReported.contains(List.of(toHost, fromHost));
        return new CutResult(cluster.invariants.falsePositives.size(), isReported);
    }
}
