package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.ValueDeletion;
import java.util.function.Predicate;

/**
 * A map from names to replicated values, in which a write to a value wins over its concurrent removal, and a removal takes back
 * what it has seen of a value and nothing else (the ORMap of Almeida et al. 2018, section 7.4). The values are keys of their own
 * below that of the map, so that writing to one costs what it costs outside of a map.
 */
public record AWMap(Shard shard, Key key) {
    /** Keys of one name are in the order of their types. */
    private static final Key.Type FIRST_TYPE = Key.Type.COUNTER;

    /** Whether nothing is in the map. */
    public boolean isEmpty() {
        boolean[] isEmpty = {true};
        forEachField(field -> isEmpty[0] = false);
        return isEmpty[0];
    }

    /** Whether there is a value of this name. */
    public boolean contains(String field) {
        boolean[] isPresent = {false};
        forEachValueFrom(field, store -> {
            boolean isSame = fieldNameOf(store.key()).equals(field);
            isPresent[0] |= isSame && isThere(shard, store);
            return isSame && !isPresent[0];
        });
        return isPresent[0];
    }

    /** Visits the name of each value, once, in order, until the visitor returns false. */
    public void forEachField(Predicate<String> visitor) {
        String[] last = {""};
        forEachValueFrom("", store -> {
            String field = fieldNameOf(store.key());
            if (field.equals(last[0]) || !isThere(shard, store)) {
                return true;
            }
            last[0] = field;
            return visitor.test(field);
        });
    }

    /** The delta by which {@code replica} removes a value, whatever its type; empty if there is none. */
    public Delta removed(long replica, String field) {
        return shard.together(ValueDeletion.ofField(shard, key, field).toSteps(replica));
    }

    /** The delta by which {@code replica} deletes all there is of a key, as far as it is seen here. */
    public static Delta deleted(Shard shard, long replica, Key key) {
        return shard.together(ValueDeletion.ofKey(shard, key).toSteps(replica));
    }

    /** Whether something can be seen of the value with these writes, in a map or not; some types remember what was removed. */
    public static boolean isThere(Shard shard, DotStore store) {
        return switch (store.key().type()) {
            case COUNTER, GROW_ONLY_COUNTER -> !new PNCounter(shard, store).isEmpty();
            case REMOVE_WINS_SET -> !new RWSet(shard, store).isEmpty();
            case DISABLE_WINS_FLAG -> new DWFlag(shard, store).isEnabled();
            case SET, GROW_ONLY_SET, REGISTER, MULTI_REGISTER, FLAG, PRESENCE, BOUNDED_COUNTER -> !store.isEmpty();
            case MAP -> !new AWMap(shard, store.key()).isEmpty();
        };
    }

    private void forEachValueFrom(String field, Predicate<DotStore> visitor) {
        String prefix = key.name() + Key.DIVIDER;
        shard.forEachKeyFrom(
                key.in(field, FIRST_TYPE), store -> store.key().name().startsWith(prefix) && visitor.test(store));
    }

    /** What the value is called in this map, of which it may be some levels below. */
    private String fieldNameOf(Key nestedKey) {
        int begin = key.name().length() + 1;
        int end = nestedKey.name().indexOf(Key.DIVIDER, begin);
        return end < 0 ? nestedKey.name().substring(begin) : nestedKey.name().substring(begin, end);
    }
}
