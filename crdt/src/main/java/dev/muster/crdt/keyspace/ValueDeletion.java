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
 * The deletion of values as they were seen at one moment.
 *
 * @param values their writes in force at that moment
 */
@Pure
public record ValueDeletion(List<DotStore> values) {
    /** Keys of one name are in the order of their types. */
    private static final Key.Type FIRST_TYPE = Key.Type.COUNTER;

    /**
     * The writes by which {@code replica} does it, each made for the shard as it is by then. Few values take one. None uncovers a write that has lost
     * against a concurrent one, as the replica may end after any of them.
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

    /** Whether it is one value, of which a write hides others. */
    private static boolean hasConflictingWrites(DotStore value) {
        Key.Type type = value.key().type();
        return (type == Key.Type.REGISTER || type == Key.Type.DISABLE_WINS_FLAG) && value.contents() > 1;
    }

    /** Of the value with this key; of a map, with all that is in it. */
    public static ValueDeletion ofKey(Shard shard, Key key) {
        return key.type() == Key.Type.MAP
                ? collectFrom(shard, key.name() + Key.DIVIDER, key.name())
                : new ValueDeletion(List.of(shard.key(key)));
    }

    /** Of what a map has under one name, whatever its type. */
    public static ValueDeletion ofField(Shard shard, Key map, String field) {
        String name = map.in(field, Key.Type.MAP).name();
        return field.indexOf(Key.DIVIDER) < 0 ? collectFrom(shard, name, name) : new ValueDeletion(List.of());
    }

    /** The values from the first name on that have this name or are in a map that has it. */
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
