package dev.muster.runtime.console;

import dev.muster.runtime.admin.Views;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the entities of this node do.
 *
 * @param at when this was seen, in milliseconds since 1970
 * @param perSecond the messages that all of them get
 * @param rates of the {@value ShardsPart#MOST_TYPES} types that get most, by name
 * @param hot the {@value #MOST_HOT} hottest
 * @param handOffs the {@value #MOST_HAND_OFFS} that have lasted longest
 * @param handingOff how many there are
 */
record EntitiesPart(
        long at,
        double perSecond,
        List<Views.TypeRow> rates,
        List<Hot> hot,
        List<Views.ShardRow> handOffs,
        int handingOff)
        implements Part {
    static final int MOST_HOT = 8;
    static final int MOST_HAND_OFFS = 8;

    /** A single message that happens to be sampled counts as 0.4 a second. */
    private static final double LEAST_HOT_PER_SECOND = 1;

    /** The id is null without the token. */
    record Hot(String type, @Nullable String id, double perSecond) {}

    static EntitiesPart of(Sharding sharding, List<EntityType<?>> types) {
        List<Views.TypeRow> rates = new ArrayList<>();
        List<Hot> hot = new ArrayList<>();
        List<Views.ShardRow> handOffs = new ArrayList<>();
        for (EntityType<?> type : types) {
            Views.TypeRow sums = Views.sums(sharding, type);
            rates.add(sums);
            if (sums.perSecond() >= LEAST_HOT_PER_SECOND) {
                sharding.hot(type.type()).stream()
                        .filter(entity -> entity.perSecond() - entity.uncertainty() >= LEAST_HOT_PER_SECOND)
                        .limit(MOST_HOT)
                        .forEach(
                                entity -> hot.add(new Hot(sums.type(), Part.clipped(entity.id()), entity.perSecond())));
            }
            if (sums.handingOff() > 0) {
                Views.shards(sharding, type).stream()
                        .filter(shard -> shard.handingOffMillis() != null)
                        .forEach(handOffs::add);
            }
        }
        return new EntitiesPart(
                System.currentTimeMillis(),
                rates.stream().mapToDouble(Views.TypeRow::perSecond).sum(),
                highest(rates, Comparator.comparingDouble(Views.TypeRow::perSecond), ShardsPart.MOST_TYPES).stream()
                        .sorted(Comparator.comparing(Views.TypeRow::type))
                        .toList(),
                highest(hot, Comparator.comparingDouble(Hot::perSecond), MOST_HOT),
                highest(handOffs, Comparator.comparing(Views.ShardRow::handingOffMillis), MOST_HAND_OFFS),
                handOffs.size());
    }

    private static <T> List<T> highest(List<T> all, Comparator<T> order, int most) {
        return all.stream().sorted(order.reversed()).limit(most).toList();
    }

    @Override
    public Part withoutUserData() {
        List<Hot> nameless = hot.stream()
                .map(entity -> new Hot(entity.type(), null, entity.perSecond()))
                .toList();
        return new EntitiesPart(at, perSecond, rates, nameless, handOffs, handingOff);
    }
}
