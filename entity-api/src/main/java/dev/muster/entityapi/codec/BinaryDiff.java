package dev.muster.entityapi.codec;

import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Describes a byte array as literal bytes and ranges that are copied from another array.
 *
 * <p>The source is indexed by its aligned blocks, and a matching block is extended in both directions. Encoded lists
 * repeat their field names, so the first match is often a short one in the wrong element. The search therefore looks
 * ahead and takes the match that reaches furthest.
 *
 * <p>A diff is a frame with the target's length and CRC-32C, followed by instructions. Each has literal bytes and then
 * the offset and length of a range of the source. Either part may be empty.
 */
public final class BinaryDiff {
    private static final int VERSION = 1;
    private static final int BLOCK_BYTES = 2 * Long.BYTES;
    private static final int LOOKAHEAD_BYTES = 4 * BLOCK_BYTES;
    /** A match of this length ends the lookahead. */
    private static final int LONG_MATCH_BYTES = 256;

    private static final long HASH_MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final byte[] source;
    private final byte[] target;
    private final ByteBuffer targetWords;
    /** By hash, the offset of the first such block in the source. An unused slot points to the first block. */
    private final int[] blockOffsets;

    private record Match(int sourceStart, int targetStart, int length) {
        int targetEnd() {
            return targetStart + length;
        }
    }

    private BinaryDiff(byte[] source, byte[] target) {
        this.source = source;
        this.target = target;
        this.targetWords = ByteBuffer.wrap(target);
        int blocks = source.length / BLOCK_BYTES;
        this.blockOffsets = new int[4 * Integer.highestOneBit(blocks + 1)];
        ByteBuffer sourceWords = ByteBuffer.wrap(source);
        for (int block = blocks - 1; block >= 0; block--) {
            blockOffsets[slotOf(sourceWords, block * BLOCK_BYTES)] = block * BLOCK_BYTES;
        }
    }

    public static byte[] between(byte[] source, byte[] target) {
        return new BinaryDiff(source, target).encode();
    }

    /**
     * Returns the target of a diff.
     *
     * @throws MalformedFrameException if the diff is damaged or was made for another source
     */
    public static byte[] apply(byte[] source, byte[] diff) {
        FrameReader in = new FrameReader(diff, VERSION);
        byte[] target = new byte[(int) in.readVarintAtMost(Integer.MAX_VALUE)];
        long checksum = in.readVarint();
        ByteBuffer out = ByteBuffer.wrap(target);
        while (out.hasRemaining()) {
            out.put(in.readBytes(out.remaining()));
            int offset = (int) in.readVarintAtMost(source.length);
            out.put(source, offset, (int) in.readVarintAtMost(Math.min(source.length - offset, out.remaining())));
        }
        in.expectEnd();
        if (checksumOf(target) != checksum) {
            throw new MalformedFrameException("the patched bytes have the wrong checksum");
        }
        return target;
    }

    private byte[] encode() {
        FrameWriter out = new FrameWriter(VERSION).writeVarint(target.length).writeVarint(checksumOf(target));
        int position = 0;
        while (position < target.length) {
            Match match = findNextMatch(position);
            out.writeBytes(Arrays.copyOfRange(target, position, match.targetStart()))
                    .writeVarint(match.sourceStart())
                    .writeVarint(match.length());
            position = match.targetEnd();
        }
        return out.toBytes();
    }

    /** Returns an empty match at the end of the target if there is no other. */
    private Match findNextMatch(int from) {
        Match best = null;
        int last = target.length - BLOCK_BYTES;
        for (int position = from; position <= last; position++) {
            Match match = matchAt(position, from);
            if (match == null) {
                continue;
            }
            if (best == null) {
                last = Math.min(last, position + LOOKAHEAD_BYTES);
            }
            if (best == null || match.targetEnd() > best.targetEnd()) {
                best = match;
            }
            if (best.length() >= LONG_MATCH_BYTES) {
                break;
            }
        }
        return best == null ? new Match(0, target.length, 0) : best;
    }

    private @Nullable Match matchAt(int position, int earliestStart) {
        int offset = blockOffsets[slotOf(targetWords, position)];
        int mismatch = Arrays.mismatch(source, offset, source.length, target, position, target.length);
        int forward = mismatch < 0 ? target.length - position : mismatch;
        if (forward < BLOCK_BYTES) {
            return null;
        }
        int backward = 0;
        while (backward < Math.min(offset, position - earliestStart)
                && source[offset - backward - 1] == target[position - backward - 1]) {
            backward++;
        }
        return new Match(offset - backward, position - backward, backward + forward);
    }

    private int slotOf(ByteBuffer bytes, int offset) {
        long first = bytes.getLong(offset) * HASH_MULTIPLIER;
        long hash = (Long.rotateLeft(first, Integer.SIZE) ^ bytes.getLong(offset + Long.BYTES)) * HASH_MULTIPLIER;
        return (int) (hash >>> (Long.SIZE - Integer.numberOfTrailingZeros(blockOffsets.length)));
    }

    private static long checksumOf(byte[] bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes);
        return checksum.getValue();
    }
}
