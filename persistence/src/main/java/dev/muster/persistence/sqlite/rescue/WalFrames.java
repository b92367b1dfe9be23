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
 * What the write-ahead log has of pages that are newer than those in the file: "Database File Format", section 4. SQLite passes over all that
 * stands behind a damaged frame; here it can be had, too, as each frame can be judged by its own checksum and the one before it.
 */
final class WalFrames {
    private static final int HEADER_BYTES = 32;
    private static final int FRAME_HEADER_BYTES = 24;
    private static final int MAGIC = 0x377f0682;

    private final FileChannel wal;
    private final int pageBytes;
    private final ByteOrder order;
    private final long salts;
    /** Where the newest committed content of a page begins. */
    private final Map<Integer, Long> committed = new HashMap<>();
    /** The same for what stands behind a damaged frame. */
    private final Map<Integer, Long> afterDamage = new TreeMap<>();

    private int pageCount;

    private WalFrames(FileChannel wal, ByteBuffer header) throws IOException {
        this.wal = wal;
        this.order = (header.getInt(0) & 1) == 0 ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN;
        this.pageBytes = header.getInt(8);
        this.salts = header.getLong(16);
        scanFrames(header.getLong(24));
    }

    /** The frames of a log; none if it has no header that makes sense, as one that was never written to. */
    static WalFrames parse(FileChannel wal) throws IOException {
        ByteBuffer header = readBytes(wal, 0, HEADER_BYTES);
        boolean isValidHeader = header.limit() == HEADER_BYTES
                && (header.getInt(0) & ~1) == MAGIC
                && RawPageFile.isValidPageSize(header.getInt(8));
        return new WalFrames(wal, isValidHeader ? header : ByteBuffer.allocate(HEADER_BYTES));
    }

    /** The size of its pages; 0 if it has none. */
    int pageBytes() {
        return pageBytes;
    }

    /** How many pages the file had after the last commit; 0 if the log has none. */
    int pageCount() {
        return pageCount;
    }

    /** Uses what stands behind a damaged frame from now on, too, and says which pages that are. */
    Set<Integer> includeFramesAfterDamage() {
        committed.putAll(afterDamage);
        return afterDamage.keySet();
    }

    boolean containsPage(int pageNumber) {
        return committed.containsKey(pageNumber);
    }

    /** A page that it has. */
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

    /** Over the first eight bytes and the page, going on from the sum of the frame before. */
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

    /** As many as there are, up to {@code length}. */
    static ByteBuffer readBytes(FileChannel channel, long position, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        while (bytes.hasRemaining() && channel.read(bytes, position + bytes.position()) > 0) {
            // a read may give less than was asked for
        }
        return bytes.flip();
    }
}
