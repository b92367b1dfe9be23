package dev.muster.persistence.sqlite.rescue;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the records on individual b-tree pages, regardless of damage to other pages; see "Database File Format",
 * sections 1.6 (pages and cells) and 2 (records). Every length is checked against the available data. Not thread safe.
 */
final class PageRecordReader {
    private static final int FILE_HEADER_BYTES = 100;
    private static final int INDEX_INTERIOR = 2;
    private static final int TABLE_INTERIOR = 5;
    private static final int INDEX_LEAF = 10;
    private static final int TABLE_LEAF = 13;

    /**
     * A decoded table row or index entry.
     *
     * @param rowId the rowid, or 0 for an index entry
     * @param values the column values: numbers, strings, byte arrays and nulls. A column that is an alias of the rowid
     *     is null
     */
    record PageRecord(boolean isTableRow, long rowId, List<@Nullable Object> values) {}

    /** Receives the decoded records. */
    interface RecordSink {
        void accept(PageRecord record) throws SQLException;
    }

    /** Thrown when a cell cannot be decoded. */
    private static final class DamagedException extends RuntimeException {
        DamagedException() {
            super("damaged", null, false, false);
        }
    }

    private final RawPageFile file;
    /** The pages that were read successfully, as b-tree pages or overflow pages. */
    private final BitSet used = new BitSet();

    PageRecordReader(RawPageFile file) {
        this.file = file;
    }

    /** Returns whether the page was read successfully, as a b-tree page or an overflow page. */
    boolean wasReadSuccessfully(int page) {
        return used.get(page);
    }

    /** Passes the intact records of a page to {@code sink}. Does nothing if the page is not a b-tree page. */
    void readPage(int pageNumber, RecordSink sink) throws SQLException {
        ByteBuffer page = file.readPage(pageNumber);
        if (page == null) {
            return;
        }
        int header = pageNumber == 1 ? FILE_HEADER_BYTES : 0;
        int type = page.get(header);
        int cells = page.getShort(header + 3) & 0xffff;
        boolean isInterior = type == TABLE_INTERIOR || type == INDEX_INTERIOR;
        int pointers = header + (isInterior ? 12 : 8);
        boolean isBTreePage = isInterior || type == TABLE_LEAF || type == INDEX_LEAF;
        boolean isIntact = isBTreePage && pointers + 2 * cells <= page.limit();
        for (int i = 0;
                isBTreePage && type != TABLE_INTERIOR && i < cells && pointers + 2 * i < page.limit() - 1;
                i++) {
            isIntact &= tryReadCell(page, page.getShort(pointers + 2 * i) & 0xffff, type, sink);
        }
        if (isIntact) {
            used.set(pageNumber);
        }
    }

    /** Returns whether the cell could be decoded. */
    private boolean tryReadCell(ByteBuffer page, int cellOffset, int type, RecordSink sink) throws SQLException {
        PageRecord record;
        try {
            record = decodeCell(page, cellOffset, type);
        } catch (DamagedException
                | IndexOutOfBoundsException
                | IllegalArgumentException
                | BufferUnderflowException damaged) {
            return false;
        }
        sink.accept(record);
        return true;
    }

    private PageRecord decodeCell(ByteBuffer page, int cellOffset, int type) {
        ByteBuffer cursor = page.duplicate().position(cellOffset + (type == INDEX_INTERIOR ? 4 : 0));
        long length = readVarint(cursor);
        boolean isTableRow = type == TABLE_LEAF;
        long rowId = isTableRow ? readVarint(cursor) : 0;
        return new PageRecord(isTableRow, rowId, decodeValues(readPayload(cursor, length, isTableRow)));
    }

    /**
     * Assembles a cell's payload from the part on its page and its overflow pages, each of which starts with the number
     * of the next.
     */
    private ByteBuffer readPayload(ByteBuffer cursor, long length, boolean isTableRow) {
        int usable = file.pageBytes();
        require(length > 0 && length <= (long) file.pageCount() * usable && length <= Integer.MAX_VALUE - 8);
        int maxLocal = isTableRow ? usable - 35 : (usable - 12) * 64 / 255 - 23;
        if (length <= maxLocal) {
            return cursor.slice().limit((int) length).slice();
        }
        int minLocal = (usable - 12) * 32 / 255 - 23;
        int preferredLocal = minLocal + (int) ((length - minLocal) % (usable - 4));
        int localBytes = preferredLocal <= maxLocal ? preferredLocal : minLocal;
        List<ByteBuffer> parts = new ArrayList<>();
        parts.add(cursor.slice().limit(localBytes));
        readOverflowPages(cursor.getInt(cursor.position() + localBytes), length - localBytes, parts);
        ByteBuffer payload = ByteBuffer.allocate((int) length);
        parts.forEach(payload::put);
        return payload.flip();
    }

    /**
     * Collects the overflow pages first, so that a corrupt length fails before a buffer of that length is allocated.
     */
    private void readOverflowPages(int firstPage, long length, List<ByteBuffer> parts) {
        BitSet chain = new BitSet();
        int next = firstPage;
        long remaining = length;
        while (remaining > 0) {
            ByteBuffer page = file.readPage(next);
            if (page == null || chain.get(next)) {
                throw new DamagedException();
            }
            chain.set(next);
            int part = (int) Math.min(remaining, page.limit() - 4);
            parts.add(page.slice(4, part));
            remaining -= part;
            next = page.getInt(0);
        }
        require(next == 0);
        used.or(chain);
    }

    private static List<@Nullable Object> decodeValues(ByteBuffer record) {
        ByteBuffer types = record.duplicate();
        int header = (int) readVarint(types);
        require(header >= 1 && header <= record.limit());
        types.limit(header);
        ByteBuffer body = record.duplicate().position(header);
        List<@Nullable Object> values = new ArrayList<>();
        while (types.hasRemaining()) {
            values.add(decodeValue(readVarint(types), body));
        }
        require(!body.hasRemaining());
        return values;
    }

    private static @Nullable Object decodeValue(long type, ByteBuffer body) {
        if (type >= 12) {
            long length = (type - 12) / 2;
            require(length <= body.remaining());
            byte[] bytes = new byte[(int) length];
            body.get(bytes);
            return type % 2 == 0 ? bytes : new String(bytes, UTF_8);
        }
        require(type >= 0);
        return switch ((int) type) {
            case 0 -> null;
            case 1, 2, 3, 4 -> readInteger(body, (int) type);
            case 5 -> readInteger(body, 6);
            case 6 -> readInteger(body, 8);
            case 7 -> body.getDouble();
            case 8 -> 0L;
            case 9 -> 1L;
            default -> throw new DamagedException();
        };
    }

    private static long readInteger(ByteBuffer body, int bytes) {
        long value = body.get();
        for (int i = 1; i < bytes; i++) {
            value = value << 8 | (body.get() & 0xff);
        }
        return value;
    }

    /** Reads a big-endian varint with seven bits per byte, except that the ninth byte contributes eight. */
    private static long readVarint(ByteBuffer buffer) {
        long value = 0;
        for (int i = 0; i < 8; i++) {
            int next = buffer.get();
            value = value << 7 | (next & 0x7f);
            if (next >= 0) {
                return value;
            }
        }
        return value << 8 | (buffer.get() & 0xff);
    }

    private static void require(boolean isValid) {
        if (!isValid) {
            throw new DamagedException();
        }
    }
}
