package dev.muster.crdt.causal;

import dev.muster.membership.marker.Internal;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The immutable set of live writes of one key, ordered by content and then by dot. A write is live until a later write
 * replaces or removes it.
 */
public final class DotStore {
    static final SortedTree.Order<DotStore> BY_KEY = (left, right) -> left.key.compareTo(right.key);

    private final Key key;
    private final SortedTree<Write> writes;
    private final int contents;

    /** The sum of the hashes of all writes. */
    private final long fingerprint;

    private DotStore(Key key, SortedTree<Write> writes, int contents, long fingerprint) {
        this.key = key;
        this.writes = writes;
        this.contents = contents;
        this.fingerprint = fingerprint;
    }

    /** Returns a store for the key that has no writes. */
    @Internal
    public static DotStore empty(Key key) {
        return new DotStore(key, SortedTree.empty(Write.BY_CONTENT), 0, 0);
    }

    /** Returns the key to which the writes belong. */
    public Key key() {
        return key;
    }

    /** Returns whether there are no live writes, which is indistinguishable from a key that was never used. */
    public boolean isEmpty() {
        return writes.isEmpty();
    }

    /**
     * Returns the number of distinct contents. It can be less than the number of writes, because several replicas can
     * write the same content.
     */
    @Internal
    public int contents() {
        return contents;
    }

    /** Returns whether a live write has this content. */
    @Internal
    public boolean contains(byte[] content) {
        boolean[] found = {false};
        forEachWithContent(content, write -> found[0] = true);
        return found[0];
    }

    /**
     * Returns the write with the greatest content, with ties broken by the greatest dot, or null if the store is empty.
     */
    @Internal
    public @Nullable Write last() {
        return writes.last();
    }

    /** Passes each write to the visitor, ordered by content and then by dot. */
    public void forEach(Consumer<Write> visitor) {
        writes.forEach(visitor);
    }

    /** Passes each distinct content to the visitor once, in ascending order. */
    @Internal
    public void forEachContent(Consumer<byte[]> visitor) {
        byte[][] last = {null};
        forEach(write -> {
            if (!Arrays.equals(last[0], write.content())) {
                last[0] = write.content();
                visitor.accept(write.content());
            }
        });
    }

    private void forEachWithContent(byte[] content, Consumer<Write> visitor) {
        Write probe = Write.searchKey(content);
        writes.forEachFrom(probe, write -> {
            boolean isSame = write.hasSameContentAs(probe);
            if (isSame) {
                visitor.accept(write);
            }
            return isSame;
        });
    }

    /** Passes each write whose content starts with the prefix to the visitor, in order. */
    @Internal
    public void forEachStartingWith(byte[] prefix, Consumer<Write> visitor) {
        writes.forEachFrom(Write.searchKey(prefix), write -> {
            byte[] content = write.content();
            boolean isInside = content.length >= prefix.length
                    && Arrays.equals(content, 0, prefix.length, prefix, 0, prefix.length);
            if (isInside) {
                visitor.accept(write);
            }
            return isInside;
        });
    }

    /**
     * Passes the writes that only this store has to {@code onlyInThis}, and those that only the other store has to
     * {@code onlyInOther}.
     */
    @Internal
    public void forEachDifference(DotStore other, Consumer<Write> onlyInThis, Consumer<Write> onlyInOther) {
        writes.forEachDifference(other.writes, onlyInThis, onlyInOther);
    }

    /** Returns the dots of the writes that have this content. */
    @Internal
    public CausalContext dotsOf(byte[] content) {
        CausalContext[] dots = {CausalContext.EMPTY};
        forEachWithContent(content, write -> dots[0] = dots[0].union(CausalContext.of(write.dot())));
        return dots[0];
    }

    /** Returns the dots of the writes made by this replica. */
    @Internal
    public CausalContext dotsBy(long replica) {
        CausalContext.Builder dots = new CausalContext.Builder();
        forEach(write -> {
            if (write.replica() == replica) {
                dots.add(write.dot());
            }
        });
        return dots.build();
    }

    /**
     * Returns the latest write of each replica. For types in which a replica always replaces its own write, there is
     * normally only one. After a long partition an older write can still be live here, because the record of its
     * replacement was discarded; this method ignores it, and it is removed later.
     */
    @Internal
    public SortedMap<Long, Write> latest() {
        SortedMap<Long, Write> latest = new TreeMap<>();
        forEach(write -> latest.merge(
                write.replica(), write, (left, other) -> left.sequence() > other.sequence() ? left : other));
        return latest;
    }

    /** Returns the dots of all live writes. */
    @Internal
    public CausalContext dots() {
        CausalContext.Builder dots = new CausalContext.Builder();
        forEach(write -> dots.add(write.dot()));
        return dots.build();
    }

    /** Returns a 64-bit hash of the key and the dots of its live writes. It is the same on every node. */
    @Internal
    public long hash() {
        return Fingerprint.of(
                Fingerprint.of(key.name().getBytes(StandardCharsets.UTF_8)),
                key.type().number(),
                fingerprint);
    }

    DotStore with(Write write) {
        return new DotStore(
                key,
                writes.with(write),
                contains(write.content()) ? contents : contents + 1,
                fingerprint + write.hash());
    }

    DotStore without(Write write) {
        DotStore rest = new DotStore(key, writes.without(write), contents, fingerprint - write.hash());
        return rest.contains(write.content()) ? rest : new DotStore(key, rest.writes, contents - 1, rest.fingerprint);
    }
}
