package dev.muster.crdt.causal;

import java.util.Arrays;
import java.util.HexFormat;

/**
 * A write that is in force: nothing has replaced it. What its content means is up to the type of its key. Immutable, and equal
 * to another when the dots are, since a dot is written once.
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

        /** The first four bytes. */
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
     * The second four bytes of the content, which mostly decide where the first are equal, and spare a look at the content. They take no
     * room: objects are as large as multiples of eight.
     */
    private final int secondFourBytes;

    /** The array is kept, and must not be changed by anyone. */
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

    /** To look for the write with this dot. */
    static Write searchKey(Dot dot) {
        return new Write(dot, NO_KEY, NO_CONTENT);
    }

    /** To look for the first write with this content. */
    static Write searchKey(byte[] content) {
        return new Write(new Dot(Long.MIN_VALUE, 1), NO_KEY, content);
    }

    /** The same write with another instance of its key, so that all writes of a key share one. */
    @SuppressWarnings("ReferenceEquality") // it is about the instance
    Write withSharedKey(Key shared) {
        return key == shared ? this : new Write(dot(), shared, content);
    }

    /** Its identity. */
    public Dot dot() {
        return new Dot(replica, sequence);
    }

    /** Who wrote it. */
    public long replica() {
        return replica;
    }

    /** The how-manieth of its replica's writes to the shard it was. */
    public long sequence() {
        return sequence;
    }

    /** A 64-bit hash of the dot, the same on every node. */
    public long hash() {
        return Fingerprint.of(replica, sequence);
    }

    /** What was written to. */
    public Key key() {
        return key;
    }

    boolean hasSameContentAs(Write other) {
        return secondFourBytes == other.secondFourBytes && Arrays.equals(content, other.content);
    }

    /** What was written; not to be changed. */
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
