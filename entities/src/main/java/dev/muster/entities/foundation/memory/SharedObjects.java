package dev.muster.entities.foundation.memory;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Recognizes the objects that several entities refer to, such as a service or a cache that their factory has
 * passed in. It stores only identity hashes, so it keeps no object alive. Thread safe; a lost update only delays a match.
 */
public final class SharedObjects {
    private static final int SLOT_BITS = 14;
    private static final int SLOTS = 1 << SLOT_BITS;
    private static final int MAX_SHARED = 1 << 12;

    /**
     * The hash of a recently seen object in the upper half, and that of its entity in the lower. Each object has two
     * slots, so that one collision does not hide it.
     */
    private final long[] recent = new long[SLOTS];

    private final Set<Integer> shared = ConcurrentHashMap.newKeySet();

    /** Records that an entity refers to an object, and returns whether another one does too. */
    boolean isShared(Object object, int entityHash) {
        int hash = System.identityHashCode(object);
        if (shared.contains(hash)) {
            return true;
        }
        int first = hash & (SLOTS - 1);
        int second = (hash >>> SLOT_BITS) & (SLOTS - 1);
        if (!isOfOtherEntity(recent[first], hash, entityHash) && !isOfOtherEntity(recent[second], hash, entityHash)) {
            recent[first] = (long) hash << Integer.SIZE | Integer.toUnsignedLong(entityHash);
            recent[second] = recent[first];
            return false;
        }
        if (shared.size() >= MAX_SHARED) {
            shared.clear();
        }
        shared.add(hash);
        return true;
    }

    private static boolean isOfOtherEntity(long slot, int hash, int entityHash) {
        return (int) (slot >>> Integer.SIZE) == hash && (int) slot != entityHash;
    }
}
