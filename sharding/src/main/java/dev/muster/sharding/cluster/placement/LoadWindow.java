package dev.muster.sharding.cluster.placement;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Accumulates the reports of one host on one entity type during one measurement. Not thread safe. */
@Pure
final class LoadWindow {
    private final Map<ShardId, Double> rateSums = new TreeMap<>();
    private final List<Double> totals = new ArrayList<>();
    private LoadReport.@Nullable BusiestEntity busiestEntity;

    void add(LoadReport report) {
        report.shardsInUse().forEach(rate -> rateSums.merge(rate.shard(), rate.perSecond(), Double::sum));
        totals.add(report.shardsInUse().stream()
                .mapToDouble(LoadReport.ShardRate::perSecond)
                .sum());
        busiestEntity = report.busiestEntity();
    }

    int reportCount() {
        return totals.size();
    }

    /** Returns the mean messages per second of a shard. */
    double rateOf(ShardId shard) {
        return rateSums.getOrDefault(shard, 0.0) / Math.max(1, totals.size());
    }

    /** Returns the total rate that the host reached in at least three quarters of its reports. */
    double sustainedRate() {
        List<Double> sorted = new ArrayList<>(totals);
        Collections.sort(sorted);
        return sorted.isEmpty() ? 0 : sorted.get(sorted.size() / 4);
    }

    LoadReport.@Nullable BusiestEntity busiestEntity() {
        return busiestEntity;
    }
}
