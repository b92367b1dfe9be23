package dev.muster.crdt.causal;

import dev.muster.membership.marker.Internal;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * An immutable write to a key, which is live until a later write replaces or removes it. The key's type defines the
 * meaning of the content. Two writes are equal if their dots are equal, because each dot is used only once.
 */
public final class Write {
    static final SortedTree.Order<Write> BY_DOT = Write::compareDots;

    static final SortedTree.Order<Write> BY_CONTENT = new SortedTree.Order<>() {
        @Override
        public int compare(Write left, Write right) {
            int byContent = Arrays.compareUnsigned(left.content, right.content);
            return byContent != 0 ? byContent : compareDots(left, right);
        }

        @Override
        public boolean isRanked() {
            return true;
        }

        /** Ranks a write by the first four bytes of its content. */
        @Override
        public int rank(Write write) {
            return readPaddedInt(write.content, 0) ^ Integer.MIN_VALUE;
        }

        @Override
        public int compareEqualRanks(Write left, Write right) {
            int byNext = Integer.compareUnsigned(left.secondFourBytes, right.secondFourBytes);
            return byNext != 0 ? byNext : compare(left, right);
        }
    };

    private static final Key NO_KEY = new Key("none", Key.Type.SET);
    private static final byte[] NO_CONTENT = {};

    private final long replica;
    private final long sequence;
    private final Key key;
    private final byte[] content;

    /**
     * Bytes 4 to 7 of the content. They usually decide a comparison when the ranks are equal, which avoids
     * dereferencing the array. The field takes no extra memory, because objects are padded to multiples of eight bytes.
     */
    private final int secondFourBytes;

    /** Creates a write. The content array is not copied and must not be modified afterward. */
    @Internal
    public Write(Dot dot, Key key, byte[] content) {
        this.replica = dot.replica();
        this.sequence = dot.sequence();
        this.key = key;
        this.content = content;
        this.secondFourBytes = readPaddedInt(content, Integer.BYTES);
    }

    private static int readPaddedInt(byte[] content, int from) {
        int bytes = 0;
        for (int index = from; index < from + Integer.BYTES; index++) {
            bytes = bytes << Byte.SIZE | (index < content.length ? content[index] & 0xFF : 0);
        }
        return bytes;
    }

    private static int compareDots(Write left, Write right) {
        int byReplica = Long.compare(left.replica, right.replica);
        return byReplica != 0 ? byReplica : Long.compare(left.sequence, right.sequence);
    }

    /** Returns a placeholder for looking up the write with this dot in a sorted tree. */
    static Write searchKey(Dot dot) {
        return new Write(dot, NO_KEY, NO_CONTENT);
    }

    /** Returns a placeholder that sorts before all writes with this content. */
    static Write searchKey(byte[] content) {
        return new Write(new Dot(Long.MIN_VALUE, 1), NO_KEY, content);
    }

    /**
     * Returns this write with the given instance of its key, so that all writes of a key share one {@link Key} object.
     */
    @SuppressWarnings("ReferenceEquality") // The comparison is deliberately by identity.
    Write withSharedKey(Key shared) {
        return key == shared ? this : new Write(dot(), shared, content);
    }

    /** Returns the delta that makes this write with other content, and replaces the given dots. */
    @Internal
    public Delta withContent(byte[] nextContent, CausalContext replaced) {
        return new Delta(
                List.of(new Write(dot(), key, nextContent)),
                replaced.isEmpty() ? List.of() : List.of(new Replacement(dot(), replaced)),
                CausalContext.EMPTY);
    }

    /** Returns the dot that identifies this write. */
    public Dot dot() {
        return new Dot(replica, sequence);
    }

    /** Returns the ID of the replica that made this write. */
    public long replica() {
        return replica;
    }

    /** Returns the position of this write among its replica's writes to the shard, starting at 1. */
    public long sequence() {
        return sequence;
    }

    /** Returns a 64-bit hash of the dot, which is the same on every node. */
    @Internal
    public long hash() {
        return Fingerprint.of(replica, sequence);
    }

    /** Returns the key that was written to. */
    public Key key() {
        return key;
    }

    boolean hasSameContentAs(Write other) {
        return secondFourBytes == other.secondFourBytes && Arrays.equals(content, other.content);
    }

    /** Returns the written bytes. The array is not copied and must not be modified. */
    public byte[] content() {
        return content;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Write write && replica == write.replica && sequence == write.sequence;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(hash());
    }

    @Override
    public String toString() {
        return dot() + " " + key.name() + "=" + HexFormat.of().formatHex(content);
    }
}
