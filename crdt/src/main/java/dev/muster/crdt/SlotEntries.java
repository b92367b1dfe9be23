package dev.muster.crdt;

import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.element.DerivedElements;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.keyspace.KeySlot;
import java.util.Collections;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Entries} on top of the local store.
 *
 * @param reader returns the value of a field, or null if it has another type
 */
record SlotEntries<V>(
        KeySlot slot, CrdtStore store, HandleContext handleContext, BiFunction<Shard, DotStore, @Nullable V> reader)
        implements Entries<V>, SlotHandle<SortedMap<String, V>> {

    /** Unlike lambdas, these readers keep handles equal, so that pages can share one subscription. */
    record RegisterReader<T>(Element<T> element) implements BiFunction<Shard, DotStore, @Nullable T> {
        @Override
        public @Nullable T apply(Shard shard, DotStore writes) {
            return readRegister(shard, writes, element);
        }
    }

    record SetReader<T>(Element<T> element) implements BiFunction<Shard, DotStore, @Nullable Set<T>> {
        @Override
        public @Nullable Set<T> apply(Shard shard, DotStore writes) {
            return readSet(shard, writes, element);
        }
    }

    static @Nullable Long readCounter(Shard shard, DotStore writes) {
        return writes.key().type().isCounter() ? new PNCounter(shard, writes).value() : null;
    }

    static @Nullable Boolean readFlag(Shard shard, DotStore writes) {
        return KeyKind.FLAG.includes(writes.key().type()) ? AWMap.isThere(shard, writes) : null;
    }

    static <T> @Nullable T readRegister(Shard shard, DotStore writes, Element<T> element) {
        return writes.key().type() == Key.Type.REGISTER
                ? HandleContext.decode(
                        writes.key().field(),
                        DerivedElements.forRegisters(element),
                        new LWWRegister(shard, writes).value().orElseThrow())
                : null;
    }

    static <T> @Nullable Set<T> readSet(Shard shard, DotStore writes, Element<T> element) {
        Key key = writes.key();
        if (key.type() == Key.Type.REMOVE_WINS_SET) {
            return HandleContext.decodeAll(key.field(), element, new RWSet(shard, writes)::forEach);
        } else if (key.type() == Key.Type.MULTI_REGISTER) {
            return HandleContext.decodeAll(key.field(), DerivedElements.forRegisters(element), writes::forEachContent);
        }
        return KeyKind.SET.includes(key.type())
                ? HandleContext.decodeAll(key.field(), element, writes::forEachContent)
                : null;
    }

    @Override
    public SortedMap<String, V> values() {
        store.flushCounters();
        Shard shard = store.visibleShard(slot.shardNumber());
        String prefix = slot.key().name() + Key.DIVIDER;
        SortedMap<String, V> values = new TreeMap<>();
        shard.forEachKeyFrom(new Key(prefix, Key.Type.COUNTER), writes -> {
            String name = writes.key().name();
            if (!name.startsWith(prefix)) {
                return false;
            }
            boolean isField = name.length() > prefix.length() && name.indexOf(Key.DIVIDER, prefix.length()) < 0;
            V value = isField && AWMap.isThere(shard, writes) ? reader.apply(shard, writes) : null;
            if (value != null) {
                values.putIfAbsent(name.substring(prefix.length()), value);
            }
            return true;
        });
        return Collections.unmodifiableSortedMap(values);
    }

    @Override
    public SortedMap<String, V> currentValue() {
        return values();
    }
}
