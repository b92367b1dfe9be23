package dev.muster.crdt.causal;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The writes in force of one key, ordered by content and then by dot; an immutable value. */
public final class DotStore {
    static final SortedTree.Order<DotStore> BY_KEY = (left, right) -> left.key.compareTo(right.key);

    private final Key key;
    private final SortedTree<Write> writes;
    private final int contents;

    /** Sum over the writes. */
    private final long fingerprint;

    private DotStore(Key key, SortedTree<Write> writes, int contents, long fingerprint) {
        this.key = key;
        this.writes = writes;
        this.contents = contents;
        this.fingerprint = fingerprint;
    }

    /** Of a key to which nothing is written. */
    public static DotStore empty(Key key) {
        return new DotStore(key, SortedTree.empty(Write.BY_CONTENT), 0, 0);
    }

    /** Whose writes these are. */
    public Key key() {
        return key;
    }

    /** Whether no write is in force: the key is as if nobody had ever used it. */
    public boolean isEmpty() {
        return writes.isEmpty();
    }

    /** Number of different contents. Several replicas may have written the same. */
    public int contents() {
        return contents;
    }

    /** Whether a write with this content is in force. */
    public boolean contains(byte[] content) {
        boolean[] found = {false};
        forEachWithContent(content, write -> found[0] = true);
        return found[0];
    }

    /** The write with the greatest content, of these that of the greatest dot; null if there is none. */
    public @Nullable Write last() {
        return writes.last();
    }

    /** In order. */
    public void forEach(Consumer<Write> visitor) {
        writes.forEach(visitor);
    }

    /** Calls the visitor with each content in order, once, however many replicas have written it. */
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

    /** The writes whose content starts so, in order. */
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

    /** Calls the one visitor with the writes that only this store has, the other with those that only the other has. */
    public void forEachDifference(DotStore other, Consumer<Write> onlyInThis, Consumer<Write> onlyInOther) {
        writes.forEachDifference(other.writes, onlyInThis, onlyInOther);
    }

    /** The dots of the writes with this content. */
    public CausalContext dotsOf(byte[] content) {
        CausalContext[] dots = {CausalContext.EMPTY};
        forEachWithContent(content, write -> dots[0] = dots[0].union(CausalContext.of(write.dot())));
        return dots[0];
    }

    /** The dots of the writes of one replica. */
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
     * By replica, its latest write. Where a replica replaces its own writes only one is in force, unless this node was cut off for so
     * long that nobody remembers what replaced the one it knows; that counts as replaced at once, and is removed later.
     */
    public SortedMap<Long, Write> latest() {
        SortedMap<Long, Write> latest = new TreeMap<>();
        forEach(write -> latest.merge(
                write.replica(), write, (left, other) -> left.sequence() > other.sequence() ? left : other));
        return latest;
    }

    /** The dots of all writes. */
    public CausalContext dots() {
        CausalContext.Builder dots = new CausalContext.Builder();
        forEach(write -> dots.add(write.dot()));
        return dots.build();
    }

    /** A 64-bit hash of the key and of which writes are in force, the same on every node. */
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
