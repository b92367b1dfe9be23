package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.ValueDeletion;
import dev.muster.membership.marker.Internal;
import java.util.function.Predicate;

/**
 * An immutable view of an add-wins map from field names to replicated values (the ORMap of Almeida et al. 2018, section
 * 7.4). A write to a value wins over its concurrent removal, and a removal undoes only the writes that it has observed.
 *
 * <p>Each value is a separate key nested under the map's key, so a write inside a map costs the same as a write outside
 * one.
 *
 * @param shard the shard that contains the map
 * @param key the key of the map
 */
public record AWMap(Shard shard, Key key) {
    /** The lowest key type. Keys with the same name are ordered by type, so a scan starts with this one. */
    private static final Key.Type FIRST_TYPE = Key.Type.COUNTER;

    /** Returns whether the map has no values. */
    public boolean isEmpty() {
        boolean[] isEmpty = {true};
        forEachField(field -> isEmpty[0] = false);
        return isEmpty[0];
    }

    /** Returns whether the map has a value of any type under this field name. */
    public boolean contains(String field) {
        boolean[] isPresent = {false};
        forEachValueFrom(field, store -> {
            boolean isSame = !field.isEmpty() && fieldNameOf(store.key()).equals(field);
            isPresent[0] |= isSame && isThere(shard, store);
            return isSame && !isPresent[0];
        });
        return isPresent[0];
    }

    /** Passes each field name to the visitor once, in ascending order, until the visitor returns false. */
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

    /**
     * Returns the delta with which {@code replica} removes the field, whatever its type. The delta is empty if the
     * field does not exist.
     */
    public Delta removed(long replica, String field) {
        return shard.together(ValueDeletion.ofField(shard, key, field).toSteps(replica));
    }

    /**
     * Returns the delta with which {@code replica} deletes all writes to the key that the shard contains. For a map,
     * this includes all nested values.
     */
    public static Delta deleted(Shard shard, long replica, Key key) {
        return shard.together(ValueDeletion.ofKey(shard, key).toSteps(replica));
    }

    /**
     * Returns whether the writes in {@code store} amount to a visible value. This differs from having writes, because
     * some types keep writes that record a removal. Applies to both top-level and nested values.
     */
    @Internal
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

    /** Returns the name of this map's field that contains the key, which may be nested several levels deep. */
    private String fieldNameOf(Key nestedKey) {
        int begin = key.name().length() + 1;
        int end = nestedKey.name().indexOf(Key.DIVIDER, begin);
        return end < 0 ? nestedKey.name().substring(begin) : nestedKey.name().substring(begin, end);
    }
}
