package dev.muster.entities.foundation.observation;

import dev.muster.sharding.HotEntity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A snapshot of the message rates in one {@link HotKeysSketch}, or in several that were merged.
 *
 * @param hottest the tracked entities by descending rate, with ties ordered by id
 * @param maxUntrackedRate an upper bound on the messages per second of any entity that is not listed
 */
public record HotKeysSummary(List<HotEntity> hottest, double maxUntrackedRate) {
    private static final Comparator<HotEntity> HOTTEST_FIRST =
            Comparator.comparingDouble(HotEntity::perSecond).reversed().thenComparing(HotEntity::id);

    public static final HotKeysSummary EMPTY = new HotKeysSummary(List.of(), 0);

    public HotKeysSummary {
        hottest = hottest.stream().sorted(HOTTEST_FIRST).toList();
    }

    /**
     * Merges the summaries of two streams that were counted separately, such as by two threads or two nodes (Agarwal et
     * al., "Mergeable Summaries", PODS 2012, section 3). Rates are added. An entity that is missing from one summary is
     * assumed to have that summary's upper bound for unlisted entities, which is also added to its uncertainty.
     */
    public HotKeysSummary merge(HotKeysSummary other) {
        Map<String, HotEntity> theirs = new TreeMap<>();
        other.hottest.forEach(hot -> theirs.put(hot.id(), hot));
        List<HotEntity> merged = new ArrayList<>();
        for (HotEntity mine : hottest) {
            HotEntity match = theirs.remove(mine.id());
            merged.add(
                    match == null
                            ? addRate(mine, other.maxUntrackedRate, other.maxUntrackedRate)
                            : addRate(mine, match.perSecond(), match.uncertainty()));
        }
        theirs.values().forEach(hot -> merged.add(addRate(hot, maxUntrackedRate, maxUntrackedRate)));
        return new HotKeysSummary(merged, maxUntrackedRate + other.maxUntrackedRate);
    }

    /** Returns a summary of only the hottest entities, with the upper bound raised to cover those that were dropped. */
    public HotKeysSummary limit(int maxEntities) {
        if (hottest.size() <= maxEntities) {
            return this;
        }
        return new HotKeysSummary(
                hottest.subList(0, maxEntities),
                Math.max(maxUntrackedRate, hottest.get(maxEntities).perSecond()));
    }

    private static HotEntity addRate(HotEntity hot, double perSecond, double uncertainty) {
        double sum = hot.perSecond() + perSecond;
        return new HotEntity(hot.id(), sum, Math.min(sum, hot.uncertainty() + uncertainty));
    }
}
