package dev.muster.crdt.keyspace;

import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.causal.Steps;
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
public record Deletion(List<DotStore> values) {
    /** Keys of one name are in the order of their types. */
    private static final Key.Type FIRST = Key.Type.COUNTER;

    /** The writes by which {@code replica} does it, each made for the shard as it is by then. Few values take one. */
    public List<Function<Shard, Delta>> steps(long replica) {
        CausalContext.Builder dots = new CausalContext.Builder();
        List<Function<Shard, Delta>> counters = new ArrayList<>();
        long contents = 0;
        for (DotStore value : values) {
            contents += value.contents();
            if (value.key().type().isCounter()) {
                counters.add(now -> PNCounter.in(now, value.key()).deleted(replica));
            } else {
                value.forEach(write -> dots.add(write.replica(), write.sequence(), write.sequence()));
            }
        }
        List<Function<Shard, Delta>> steps = new ArrayList<>();
        Steps.of(dots.build()).forEach(part -> steps.add(now -> now.removed(replica, part)));
        steps.addAll(counters);
        return steps.size() > 1 && contents <= Steps.MOST_DOTS ? List.of(now -> now.together(steps)) : steps;
    }

    /** Of the value with this key; of a map, with all that is in it. */
    public static Deletion of(Shard shard, Key key) {
        return key.type() == Key.Type.MAP
                ? from(shard, key.name() + Key.DIVIDER, key.name())
                : new Deletion(List.of(shard.key(key)));
    }

    /** Of what a map has under one name, whatever its type. */
    public static Deletion ofField(Shard shard, Key map, String field) {
        String name = map.in(field, Key.Type.MAP).name();
        return field.indexOf(Key.DIVIDER) < 0 ? from(shard, name, name) : new Deletion(List.of());
    }

    /** The values from the first name on that have this name or are in a map that has it. */
    private static Deletion from(Shard shard, String first, String name) {
        String inside = name + Key.DIVIDER;
        List<DotStore> values = new ArrayList<>();
        shard.forEachKeyFrom(new Key(first, FIRST), value -> {
            String found = value.key().name();
            return (found.equals(name) || found.startsWith(inside)) && values.add(value);
        });
        return new Deletion(values);
    }
}
