package dev.muster.runtime.console;

import dev.muster.runtime.admin.AdminViews;
import dev.muster.runtime.feature.ConsoleSection;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The console section about the entities on this node.
 *
 * @param at when the data was captured, in epoch milliseconds
 * @param entities the number of the application's entities in memory
 * @param perSecond their total message rate
 * @param rates the {@value ShardsSection#MAX_TYPES} busiest entity types, sorted by name
 * @param hot the {@value #MAX_HOT} busiest entities
 * @param handOffs the {@value #MAX_HAND_OFFS} longest-running hand-offs, including those of Muster's own types
 * @param handingOff the total number of hand-offs in progress
 */
record EntitiesSection(
        long at,
        long entities,
        double perSecond,
        List<AdminViews.TypeRow> rates,
        List<HotEntityRow> hot,
        List<AdminViews.ShardRow> handOffs,
        int handingOff)
        implements ConsoleSection {
    static final int MAX_HOT = 8;
    static final int MAX_HAND_OFFS = 8;

    /** Filters out sampling noise: a single sampled message is estimated as 0.4 messages per second. */
    private static final double MIN_HOT_PER_SECOND = 1;

    /** A busy entity. The id is null for clients without the token. */
    record HotEntityRow(String type, @Nullable String id, double perSecond) {}

    static EntitiesSection capture(Sharding sharding, List<EntityType<?>> types) {
        List<AdminViews.TypeRow> rates = new ArrayList<>();
        List<HotEntityRow> hot = new ArrayList<>();
        List<AdminViews.ShardRow> handOffs = new ArrayList<>();
        for (EntityType<?> type : types) {
            AdminViews.TypeRow totals = AdminViews.typeTotals(sharding, type);
            boolean isShown = AdminViews.isApplicationType(type);
            if (isShown) {
                rates.add(totals);
            }
            if (isShown && totals.perSecond() >= MIN_HOT_PER_SECOND) {
                sharding.hot(type.type()).stream()
                        .filter(entity -> entity.perSecond() - entity.uncertainty() >= MIN_HOT_PER_SECOND)
                        .limit(MAX_HOT)
                        .forEach(entity -> hot.add(new HotEntityRow(
                                totals.type(), ConsoleSection.truncate(entity.id()), entity.perSecond())));
            }
            if (totals.handingOff() > 0) {
                AdminViews.hostedShardRows(sharding, type).stream()
                        .filter(shard -> shard.handingOffMillis() != null)
                        .forEach(handOffs::add);
            }
        }
        return new EntitiesSection(
                System.currentTimeMillis(),
                rates.stream().mapToLong(AdminViews.TypeRow::entities).sum(),
                rates.stream().mapToDouble(AdminViews.TypeRow::perSecond).sum(),
                topN(rates, Comparator.comparingDouble(AdminViews.TypeRow::perSecond), ShardsSection.MAX_TYPES).stream()
                        .sorted(Comparator.comparing(AdminViews.TypeRow::type))
                        .toList(),
                topN(hot, Comparator.comparingDouble(HotEntityRow::perSecond), MAX_HOT),
                topN(handOffs, Comparator.comparing(AdminViews.ShardRow::handingOffMillis), MAX_HAND_OFFS),
                handOffs.size());
    }

    private static <T> List<T> topN(List<T> items, Comparator<T> order, int limit) {
        return items.stream().sorted(order.reversed()).limit(limit).toList();
    }

    @Override
    public ConsoleSection withoutUserData() {
        List<HotEntityRow> withoutIds = hot.stream()
                .map(entity -> new HotEntityRow(entity.type(), null, entity.perSecond()))
                .toList();
        return new EntitiesSection(at, entities, perSecond, rates, withoutIds, handOffs, handingOff);
    }
}
