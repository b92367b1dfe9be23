package dev.muster.runtime.coordination;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.Wire;
import java.util.ArrayList;
import java.util.List;

/**
 * The stored state of a cell, with its compare-and-set logic. Each write specifies the version that it creates, so it
 * cannot be applied twice. The ids of the most recent writes are kept, so that a caller whose reply was lost can retry
 * and get the original result. An unconditional write negates that version. It may create any later one too, for as long as
 * all writes in between are remembered.
 *
 * @param writers the random ids of the most recent writes, oldest first
 */
@Pure
@Wire("CellState")
record CellState(Content content, List<Long> writers) {
    static final int MAX_REMEMBERED_WRITES = 256;
    static final CellState EMPTY = new CellState(new Content(0, "", new byte[0]), List.of());

    /**
     * The encoded value of a cell.
     *
     * @param version the number of writes so far; 0 for an empty cell
     * @param type the wire name of the value's type
     */
    @Wire("Content")
    @SuppressWarnings("ArrayRecordComponent") // The array is never modified, and contents are compared by version.
    record Content(long version, String type, byte[] bytes) {}

    /** The outcome of a write. */
    @Wire("WriteResult")
    enum WriteResult {
        WRITTEN,
        /** A different write created that version. */
        CONFLICT,
        /** The version is too old to determine which write created it. */
        FORGOTTEN
    }

    CellState {
        writers = List.copyOf(writers);
    }

    /**
     * Returns the state with the new content if its version directly follows the current one or is negative, and otherwise this state
     * unchanged.
     */
    CellState applyWrite(long writeId, Content newContent) {
        if (writers.contains(writeId) || !accepts(newContent)) {
            return this;
        }
        List<Long> recentWriteIds =
                new ArrayList<>(writers.subList(writers.size() < MAX_REMEMBERED_WRITES ? 0 : 1, writers.size()));
        recentWriteIds.add(writeId);
        return new CellState(new Content(content.version() + 1, newContent.type(), newContent.bytes()), recentWriteIds);
    }

    private boolean accepts(Content newContent) {
        if (newContent.version() > 0) {
            return newContent.version() == content.version() + 1;
        }
        return content.version() + newContent.version() < writers.size()
                && (content.version() == 0 || content.type().equals(newContent.type()));
    }

    WriteResult resultOfWrite(long writeId, long version) {
        if (writers.contains(writeId)) {
            return WriteResult.WRITTEN;
        }
        return content.version() - Math.abs(version) < writers.size() ? WriteResult.CONFLICT : WriteResult.FORGOTTEN;
    }
}
