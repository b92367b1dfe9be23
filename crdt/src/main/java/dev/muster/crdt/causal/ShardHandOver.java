package dev.muster.crdt.causal;

import dev.muster.membership.wire.Pure;
import java.util.List;
import java.util.function.Predicate;

/**
 * The writes to one shard that a stopped node hands over.
 *
 * @param dots the dots of its unacknowledged writes, including those that it has replaced since
 * @param delta those writes and removals, without the totals and accounts of counters, and with the times to live of
 *     the keys that it wrote
 * @param removed the dots that it removed, if it has no record of the removal
 * @param counters the history of each total and account that it changed
 */
@Pure
public record ShardHandOver(CausalContext dots, Delta delta, CausalContext removed, List<WriteHistory> counters) {
    public ShardHandOver {
        counters = List.copyOf(counters);
    }

    /** Returns the number of values that it writes or removes. */
    public int writeCount() {
        int ownWrites = (int) delta.writes().stream()
                .filter(write -> dots.contains(write.dot()))
                .count();
        return Math.max(ownWrites, delta.replacements().size()) + removed.runCount() + counters.size();
    }

    /** Returns a copy that writes only the given keys. It keeps all removals, because they name no key. */
    public ShardHandOver restrictedTo(Predicate<Key> isKept) {
        List<Write> writes = delta.writes().stream()
                .filter(write -> isKept.test(write.key()))
                .toList();
        return new ShardHandOver(
                dots,
                new Delta(writes, delta.replacements(), delta.dead()),
                removed,
                counters.stream()
                        .filter(history -> isKept.test(history.last().key()))
                        .toList());
    }

    /** Returns the dots of {@link #removed} whose removal the shard lacks. */
    public CausalContext missingRemovals(Shard shard) {
        CausalContext.Builder missing = new CausalContext.Builder().add(removed.subtract(shard.context()));
        shard.forEachWrite(removed, write -> {
            if (!write.key().type().isOwned()) {
                missing.add(write.dot());
            }
            return true;
        });
        return missing.build();
    }

    public boolean isMergedInto(Shard shard) {
        return dots.leq(shard.context()) && missingRemovals(shard).isEmpty();
    }
}
