package dev.muster.runtime.health;

import dev.muster.entities.foundation.subscription.Subscriptions;
import dev.muster.sharding.Update.GapReason;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * The totals of one node's subscriptions, for its metrics and the console. The component names are part of the wire
 * format of admin queries.
 *
 * @param subscribers by kind
 * @param sources by kind
 * @param gaps by reason, since the node started
 */
public record SubscriptionCounts(
        Map<String, Long> subscribers, Map<String, Long> sources, Map<String, Long> gaps, long failedPolls) {
    /** Reads the totals in constant time. */
    public static SubscriptionCounts read(ClassicActorSystemProvider system) {
        Subscriptions subscriptions = Subscriptions.of(system);
        return new SubscriptionCounts(
                countByName(Subscriptions.Kind.values(), subscriptions::subscriberCount),
                countByName(Subscriptions.Kind.values(), subscriptions::sourceCount),
                countByName(GapReason.values(), subscriptions::gapCount),
                subscriptions.failedPollCount());
    }

    private static <E extends Enum<E>> Map<String, Long> countByName(E[] constants, ToLongFunction<E> count) {
        Map<String, Long> counts = new TreeMap<>();
        for (E constant : constants) {
            counts.put(constant.name().toLowerCase(Locale.ROOT), count.applyAsLong(constant));
        }
        return counts;
    }
}
