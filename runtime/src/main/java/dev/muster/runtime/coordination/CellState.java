package dev.muster.runtime.coordination;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.Wire;
import java.util.ArrayList;
import java.util.List;

/**
 * The stored state of a cell, and its rule. Each write names the version that it replaces, so it cannot happen twice. The last writers are kept, so that
 * one whose answer was lost can ask again.
 *
 * @param writers the random ids of the last writes, the one that made the present version last
 */
@Pure
@Wire("CellState")
record CellState(Content content, List<Long> writers) {
    static final int MAX_REMEMBERED_WRITES = 256;
    static final CellState EMPTY = new CellState(new Content(0, "", new byte[0]), List.of());

    /**
     * An encoded value.
     *
     * @param version how many writes there have been
     * @param type the stable name of its type
     */
    @Wire("Content")
    @SuppressWarnings("ArrayRecordComponent") // never changed, and compared by version
    record Content(long version, String type, byte[] bytes) {}

    /** What has become of a write. */
    @Wire("WriteResult")
    enum WriteResult {
        WRITTEN,
        /** Another write has made that version. */
        CONFLICT,
        /** It is not known any more who has made that version. */
        FORGOTTEN
    }

    CellState {
        writers = List.copyOf(writers);
    }

    /** With {@code newContent}, if that is the version after the present one; otherwise as it is. */
    CellState applyWrite(long writeId, Content newContent) {
        if (newContent.version() != content.version() + 1) {
            return this;
        }
        List<Long> recentWriteIds =
                new ArrayList<>(writers.subList(writers.size() < MAX_REMEMBERED_WRITES ? 0 : 1, writers.size()));
        recentWriteIds.add(writeId);
        return new CellState(newContent, recentWriteIds);
    }

    WriteResult resultOfWrite(long writeId, long version) {
        if (writers.contains(writeId)) {
            return WriteResult.WRITTEN;
        }
        return content.version() - version < writers.size() ? WriteResult.CONFLICT : WriteResult.FORGOTTEN;
    }
}
