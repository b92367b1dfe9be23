package dev.muster.sharding.foundation.memory;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Recognizes the objects that several entities refer to, such as a service or a cache that their factory has
 * passed in. It stores only identity hashes, so it keeps no object alive. Thread safe; a lost update only delays a match.
 */
public final class SharedObjects {
    private static final int SLOTS = 1 << 13;
    private static final int MAX_SHARED = 1 << 12;

    /** The hash of a recently seen object in the upper half, and that of its entity in the lower. */
    private final long[] recent = new long[SLOTS];

    private final Set<Integer> shared = ConcurrentHashMap.newKeySet();

    /** Records that an entity refers to an object, and returns whether another one does too. */
    boolean isShared(Object object, int entityHash) {
        int hash = System.identityHashCode(object);
        if (shared.contains(hash)) {
            return true;
        }
        long seen = recent[hash & (SLOTS - 1)];
        if ((int) (seen >>> Integer.SIZE) != hash || (int) seen == entityHash) {
            recent[hash & (SLOTS - 1)] = (long) hash << Integer.SIZE | Integer.toUnsignedLong(entityHash);
            return false;
        }
        if (shared.size() >= MAX_SHARED) {
            shared.clear();
        }
        shared.add(hash);
        return true;
    }
}
