package dev.muster.sharding.observation;

import dev.muster.sharding.HotEntity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What one {@link HotKeysSketch} knew at one time, or several together.
 *
 * @param hottest the known entities, hottest first; ids in their order where rates are equal
 * @param maxUntrackedRate no other entity gets more messages a second than this
 */
public record HotKeysSummary(List<HotEntity> hottest, double maxUntrackedRate) {
    private static final Comparator<HotEntity> HOTTEST_FIRST =
            Comparator.comparingDouble(HotEntity::perSecond).reversed().thenComparing(HotEntity::id);

    /** Nothing has been recorded. */
    public static final HotKeysSummary EMPTY = new HotKeysSummary(List.of(), 0);

    /** Sorts. */
    public HotKeysSummary {
        hottest = hottest.stream().sorted(HOTTEST_FIRST).toList();
    }

    /**
     * What both know of streams that were counted apart, by two threads or two nodes (Agarwal et al., "Mergeable Summaries",
     * PODS 2012, section 3). Rates add up; an entity that one of them does not know may have had as much there as its others.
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

    /** The {@code maxEntities} hottest of them. */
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
