package dev.muster.crdt.causal;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * How the writes in force of a shard have changed.
 *
 * @param added ordered by dot
 */
@Pure
public record ShardDifference(List<Write> added, CausalContext removed) {
    /** Of the keys that pass a filter. Costs what has changed, if the one shard was made of the other. */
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

    /** Whether nothing has changed. */
    public boolean isEmpty() {
        return added.isEmpty() && removed.isEmpty();
    }
}
