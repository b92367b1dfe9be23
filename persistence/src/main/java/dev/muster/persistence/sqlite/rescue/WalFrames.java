package dev.muster.persistence.sqlite.rescue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Parses a SQLite write-ahead log to find the pages that are newer than those in the database file; see "Database File
 * Format", section 4. SQLite ignores everything after a damaged frame. This class can recover those frames too, because
 * each frame can be verified from its own checksum and that of the previous frame.
 */
final class WalFrames {
    private static final int HEADER_BYTES = 32;
    private static final int FRAME_HEADER_BYTES = 24;
    private static final int MAGIC = 0x377f0682;

    private final FileChannel wal;
    private final int pageBytes;
    private final ByteOrder order;
    private final long salts;
    /** Maps a page number to the file offset of its latest committed content. */
    private final Map<Integer, Long> committed = new HashMap<>();
    /** Maps a page number to the offset of committed content that follows a damaged frame. */
    private final Map<Integer, Long> afterDamage = new TreeMap<>();

    private int pageCount;

    private WalFrames(FileChannel wal, ByteBuffer header) throws IOException {
        this.wal = wal;
        this.order = (header.getInt(0) & 1) == 0 ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN;
        this.pageBytes = header.getInt(8);
        this.salts = header.getLong(16);
        scanFrames(header.getLong(24));
    }

    /**
     * Parses a write-ahead log. The result is empty if the header is invalid, as in a log that was never written to.
     */
    static WalFrames parse(FileChannel wal) throws IOException {
        ByteBuffer header = readBytes(wal, 0, HEADER_BYTES);
        boolean isValidHeader = header.limit() == HEADER_BYTES
                && (header.getInt(0) & ~1) == MAGIC
                && RawPageFile.isValidPageSize(header.getInt(8));
        return new WalFrames(wal, isValidHeader ? header : ByteBuffer.allocate(HEADER_BYTES));
    }

    /** Returns the page size, or 0 if the log is empty. */
    int pageBytes() {
        return pageBytes;
    }

    /** Returns the database's size in pages after the last commit, or 0 if the log has no commit. */
    int pageCount() {
        return pageCount;
    }

    /**
     * Makes {@link #readPage} also use the committed frames that follow a damaged frame, and returns their page
     * numbers.
     */
    Set<Integer> includeFramesAfterDamage() {
        committed.putAll(afterDamage);
        return afterDamage.keySet();
    }

    boolean containsPage(int pageNumber) {
        return committed.containsKey(pageNumber);
    }

    /** Reads a page for which {@link #containsPage} returns true. */
    ByteBuffer readPage(int pageNumber) throws IOException {
        return readBytes(wal, committed.getOrDefault(pageNumber, 0L), pageBytes);
    }

    private void scanFrames(long headerChecksum) throws IOException {
        Map<Integer, Long> pending = new HashMap<>();
        boolean isIntact = true;
        long previousChecksum = headerChecksum;
        int frameBytes = FRAME_HEADER_BYTES + pageBytes;
        for (long position = HEADER_BYTES;
                pageBytes > 0 && position + frameBytes <= wal.size();
                position += frameBytes) {
            ByteBuffer frame = readBytes(wal, position, frameBytes);
            if (frame.getLong(8) != salts || frame.getLong(16) != checksum(frame, previousChecksum)) {
                isIntact = false;
            } else {
                pending.put(frame.getInt(0), position + FRAME_HEADER_BYTES);
                if (frame.getInt(4) != 0) {
                    pageCount = Math.max(pageCount, frame.getInt(4));
                    (isIntact ? committed : afterDamage).putAll(pending);
                    pending.clear();
                }
            }
            previousChecksum = frame.getLong(16);
        }
    }

    /**
     * Computes a frame's checksum over its first eight bytes and its page, seeded with the previous frame's checksum.
     */
    private long checksum(ByteBuffer frame, long previousChecksum) {
        ByteBuffer words = frame.duplicate().order(order);
        int first = (int) (previousChecksum >>> 32);
        int second = (int) previousChecksum;
        for (int position = 0; position < frame.limit(); position += position == 0 ? FRAME_HEADER_BYTES : 8) {
            first += words.getInt(position) + second;
            second += words.getInt(position + 4) + first;
        }
        return (long) first << 32 | (second & 0xffffffffL);
    }

    /** Reads up to {@code length} bytes, or fewer at the end of the file. */
    static ByteBuffer readBytes(FileChannel channel, long position, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        while (bytes.hasRemaining() && channel.read(bytes, position + bytes.position()) > 0) {
            // A read may return fewer bytes than requested.
        }
        return bytes.flip();
    }
}
