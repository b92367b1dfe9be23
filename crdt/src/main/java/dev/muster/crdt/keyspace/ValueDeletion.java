package dev.muster.crdt.keyspace;

import dev.muster.crdt.PNCounter;
import dev.muster.crdt.RWSet;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DeltaSplitter;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * A plan to delete values as they were observed at one moment.
 *
 * @param values the live writes of each value at that moment
 */
@Pure
public record ValueDeletion(List<DotStore> values) {
    /** The lowest key type. Keys with the same name are ordered by type, so a scan starts with this one. */
    private static final Key.Type FIRST_TYPE = Key.Type.COUNTER;

    /**
     * Returns the mutations with which {@code replica} performs the deletion, each to be applied to the then-current
     * shard. A small deletion takes one step. The replica can crash after any step, so no step may expose a write that
     * lost to a concurrent one.
     */
    public List<Function<Shard, Delta>> toSteps(long replica) {
        CausalContext.Builder regularWrites = new CausalContext.Builder();
        CausalContext.Builder removalWrites = new CausalContext.Builder();
        List<Function<Shard, Delta>> atomicSteps = new ArrayList<>();
        boolean isSmall = values.stream().mapToLong(DotStore::contents).sum() <= DeltaSplitter.MAX_DOTS_PER_STEP;
        for (DotStore value : values) {
            Key.Type type = value.key().type();
            if (type.isCounter()) {
                atomicSteps.add(current -> PNCounter.in(current, value.key()).deleted(replica));
            } else if (!isSmall && hasConflictingWrites(value)) {
                atomicSteps.add(current -> current.removed(replica, value.dots()));
            } else {
                value.forEach(write -> {
                    boolean isRemoval =
                            !isSmall && type == Key.Type.REMOVE_WINS_SET && RWSet.isRemoval(write.content());
                    (isRemoval ? removalWrites : regularWrites)
                            .add(write.replica(), write.sequence(), write.sequence());
                });
            }
        }
        List<Function<Shard, Delta>> steps = new ArrayList<>();
        for (CausalContext.Builder dots : List.of(regularWrites, removalWrites)) {
            DeltaSplitter.split(dots.build()).forEach(part -> steps.add(current -> current.removed(replica, part)));
        }
        steps.addAll(atomicSteps);
        return steps.size() > 1 && isSmall ? List.of(current -> current.together(steps)) : steps;
    }

    /**
     * Returns whether the value is a register or disable-wins flag in which the winning write hides concurrent ones.
     */
    private static boolean hasConflictingWrites(DotStore value) {
        Key.Type type = value.key().type();
        return (type == Key.Type.REGISTER || type == Key.Type.DISABLE_WINS_FLAG) && value.contents() > 1;
    }

    /** Plans the deletion of the value with this key, including all nested values if it is a map. */
    public static ValueDeletion ofKey(Shard shard, Key key) {
        return key.type() == Key.Type.MAP
                ? collectFrom(shard, key.name() + Key.DIVIDER, key.name())
                : new ValueDeletion(List.of(shard.key(key)));
    }

    /** Plans the deletion of a map's field, whatever its type. */
    public static ValueDeletion ofField(Shard shard, Key map, String field) {
        String name = map.in(field, Key.Type.MAP).name();
        return field.indexOf(Key.DIVIDER) < 0 ? collectFrom(shard, name, name) : new ValueDeletion(List.of());
    }

    /**
     * Collects the values, starting at {@code firstName}, that are called {@code name} or are nested in a map of that
     * name.
     */
    private static ValueDeletion collectFrom(Shard shard, String firstName, String name) {
        String nestedPrefix = name + Key.DIVIDER;
        List<DotStore> values = new ArrayList<>();
        shard.forEachKeyFrom(new Key(firstName, FIRST_TYPE), value -> {
            String found = value.key().name();
            return (found.equals(name) || found.startsWith(nestedPrefix)) && values.add(value);
        });
        return new ValueDeletion(values);
    }
}
