package dev.muster.crdt;

import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HiddenKeys;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Lists top-level keys in order, by merging the sorted keys of all shards. */
final class KeyListing {
    private static final int MAX_LIMIT = 10_000;

    private KeyListing() {}

    /** Implements {@link Crdts#keys}. */
    static List<String> list(CrdtStore store, KeyKind kind, String prefix, String after, int limit) {
        if (limit < 1 || limit > MAX_LIMIT) {
            throw new IllegalArgumentException("limit must be 1 to " + MAX_LIMIT + ", was " + limit);
        }
        store.flushCounters();
        String first = Collections.max(List.of(prefix, nameAfter(after)));
        NavigableSet<String> page = new TreeSet<>();
        for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
            Shard shard = store.visibleShard(shardNumber);
            for (String name = findNext(shard, kind, prefix, first);
                    name != null && (page.size() < limit || name.compareTo(page.last()) < 0);
                    name = findNext(shard, kind, prefix, nameAfter(name))) {
                page.add(name);
                if (page.size() > limit) {
                    page.pollLast();
                }
            }
        }
        return List.copyOf(page);
    }

    /** Returns the lowest name that follows a top-level name and all fields under it. */
    private static String nameAfter(String name) {
        return name + (char) (Key.DIVIDER + 1);
    }

    private static @Nullable String findNext(Shard shard, KeyKind kind, String prefix, String first) {
        List<String> found = new ArrayList<>(1);
        shard.forEachKeyFrom(new Key(first, Key.Type.COUNTER), writes -> {
            Key key = writes.key();
            Key.Type type = key.name().indexOf(Key.DIVIDER) < 0 ? key.type() : Key.Type.MAP;
            if (!key.name().startsWith(prefix)) {
                return false;
            }
            if (kind.includes(type) && !HiddenKeys.isHidden(key) && AWMap.isThere(shard, writes)) {
                found.add(key.topLevelName());
            }
            return found.isEmpty();
        });
        return found.isEmpty() ? null : found.get(0);
    }
}
