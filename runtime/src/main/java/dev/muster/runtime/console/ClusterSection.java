package dev.muster.runtime.console;

import dev.muster.entities.foundation.observation.AskLatencies;
import dev.muster.membership.MembershipHealth;
import dev.muster.membership.downing.Decision;
import dev.muster.persistence.health.JournalMetrics;
import dev.muster.runtime.admin.AdminViews;
import dev.muster.runtime.feature.ConsoleSection;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.health.Readiness;
import dev.muster.runtime.overload.OverloadCounts;
import dev.muster.sharding.ShardingCounters;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The console section about this node and the members that it sees.
 *
 * @param at when the data was captured, in epoch milliseconds
 * @param tickMillis the same moment on a monotonic clock; comparable only within one {@code run}
 * @param run identifies this process among those that have used the same address
 * @param features the optional features that this node uses, which decide the panels that are shown
 * @param types the names of the application's entity types
 * @param faults the failing readiness checks, which {@code /ready} also shows without a token
 * @param latencies the latencies of asks from this node, by entity type; they are in this frequently refreshed section
 *     because asks are timed only while the latencies are polled often
 * @param members at most {@value #MAX_MEMBERS} members; if there are more, this node and the unhealthy ones come first
 * @param decisions the last {@value #MAX_DECISIONS} downing decisions, oldest first
 */
record ClusterSection(
        long at,
        long tickMillis,
        String run,
        String name,
        List<String> features,
        List<String> types,
        Self self,
        List<Readiness.Fault> faults,
        Totals totals,
        OverloadCounts overload,
        SortedMap<String, AskLatency> latencies,
        List<AdminViews.MemberRow> members,
        List<String> decisions,
        RecentEvents timeline)
        implements ConsoleSection {
    static final int MAX_MEMBERS = 50;
    static final int MAX_DECISIONS = 10;

    record Self(String address, boolean hasLease, int localHealth, boolean isolated) {}

    /** Current totals. {@code writes} and {@code errors} are cumulative since the node started. */
    record Totals(int members, long reachable, long held, long writes, long errors) {}

    record AskLatency(double medianMillis, double p99Millis) {}

    static ClusterSection capture(NodeServices node, List<String> features, List<String> types) {
        List<AdminViews.MemberRow> members = AdminViews.memberRows(node.membership());
        MembershipHealth health = node.membership().health();
        List<Decision> decisions = node.membership().decisions();
        return new ClusterSection(
                System.currentTimeMillis(),
                System.nanoTime() / 1_000_000,
                node.self().node().toString(),
                node.settings().clusterName(),
                features,
                types,
                new Self(
                        node.self().node().address(),
                        node.lease().isValid(),
                        health.localHealth(),
                        health.isIsolated()),
                node.readiness().faults(),
                computeTotals(members, node.sharding().counters(), JournalMetrics.of(node.system())),
                OverloadCounts.read(node.system()),
                askLatenciesByType(node),
                selectMembersToShow(members),
                decisions.stream()
                        .skip(Math.max(0, decisions.size() - MAX_DECISIONS))
                        .map(decision -> AdminViews.toDecisionRow(decision).sentence())
                        .toList(),
                RecentEvents.of(node.timeline().since(0)));
    }

    private static SortedMap<String, AskLatency> askLatenciesByType(NodeServices node) {
        SortedMap<String, AskLatency> latencies = new TreeMap<>();
        AskLatencies.of(node.system())
                .latenciesByType()
                .forEach((type, asks) -> latencies.put(
                        type,
                        new AskLatency(asks.median().toNanos() / 1e6, asks.p99().toNanos() / 1e6)));
        return latencies;
    }

    static List<AdminViews.MemberRow> selectMembersToShow(List<AdminViews.MemberRow> members) {
        if (members.size() <= MAX_MEMBERS) {
            return members;
        }
        return members.stream()
                .sorted(Comparator.comparing(member -> !member.self() && isHealthy(member)))
                .limit(MAX_MEMBERS)
                .toList();
    }

    private static boolean isHealthy(AdminViews.MemberRow member) {
        return member.reachable()
                && member.status().equals("up")
                && "alive".equals(member.liveness())
                && "up".equals(member.link());
    }

    private static Totals computeTotals(
            List<AdminViews.MemberRow> members, ShardingCounters counters, JournalMetrics journal) {
        return new Totals(
                members.size(),
                members.stream().filter(AdminViews.MemberRow::reachable).count(),
                counters.deliveries().held(),
                journal.writtenEvents() + journal.writtenStates(),
                counters.failures()
                        + counters.failedWrites()
                        + counters.overloads()
                        + counters.deliveries().fenced()
                        + counters.deliveries().expiredAsks());
    }

    @Override
    public ConsoleSection withoutUserData() {
        return new ClusterSection(
                at,
                tickMillis,
                run,
                name,
                features,
                types,
                self,
                faults,
                totals,
                overload,
                latencies,
                members,
                decisions,
                timeline.withoutUserData());
    }
}
