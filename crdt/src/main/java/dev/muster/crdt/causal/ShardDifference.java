package dev.muster.crdt.causal;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The change in live writes between two versions of a shard.
 *
 * @param added the writes that became live, ordered by dot
 * @param removed the dots of the writes that are no longer live
 */
@Pure
public record ShardDifference(List<Write> added, CausalContext removed) {
    /**
     * Computes the difference for the keys that match the filter. If one shard was derived from the other, the cost is
     * proportional to the change.
     */
    public static ShardDifference between(Shard before, Shard after, Predicate<Key> filter) {
        List<Write> added = new ArrayList<>();
        CausalContext.Builder removed = new CausalContext.Builder();
        before.writes()
                .forEachDifference(
                        after.writes(),
                        write -> {
                            if (filter.test(write.key())) {
                                removed.add(write.dot());
                            }
                        },
                        write -> {
                            if (filter.test(write.key())) {
                                added.add(write);
                            }
                        });
        return new ShardDifference(added, removed.build());
    }

    public boolean isEmpty() {
        return added.isEmpty() && removed.isEmpty();
    }
}
