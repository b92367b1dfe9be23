package dev.muster.runtime.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.persistence.view.ViewStore.Progress;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * How far a {@link TableFiller} has come. The stored scan position is the {@code scan}, followed by the Base64 ids of
 * the entities that are polled, each after a space. An empty id means that there are too many to list.
 *
 * @param offset in the change log
 * @param scan the cursor in the list of ids, {@link #SCAN_START} or {@link #SCAN_END}
 * @param finishedPasses counts the passes over the ids and the failures; it is not stored
 */
record FillPosition(String offset, String scan, boolean isReady, long finishedPasses) {
    private static final String SCAN_START = "<";
    private static final String SCAN_END = ">";

    static FillPosition beginAt(String offset) {
        return new FillPosition(offset, SCAN_START, false, 0);
    }

    /** Returns empty if the table has not been started. */
    static Optional<FillPosition> of(Progress stored) {
        return stored.scanPosition().isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new FillPosition(stored.offset(), stored.scanPosition().split(" ", 2)[0], stored.isReady(), 0));
    }

    static List<String> polledIdsOf(Progress stored) {
        return Arrays.stream(stored.scanPosition().split(" ", -1))
                .skip(1)
                .map(id -> new String(Base64.getDecoder().decode(id), UTF_8))
                .toList();
    }

    Progress toProgress(Collection<String> polledIds) {
        return new Progress(
                offset,
                polledIds.stream()
                        .map(id -> " " + Base64.getEncoder().encodeToString(id.getBytes(UTF_8)))
                        .collect(Collectors.joining("", scan, "")),
                isReady);
    }

    boolean isScanning() {
        return !scan.equals(SCAN_END);
    }

    Optional<String> scanCursor() {
        return scan.equals(SCAN_START) ? Optional.empty() : Optional.of(scan);
    }

    FillPosition withOffset(String newOffset) {
        return new FillPosition(newOffset, scan, isReady, finishedPasses);
    }

    /** Moves the scan to a cursor, or to its end if there is none. */
    FillPosition withScanCursor(Optional<String> cursor) {
        return new FillPosition(offset, cursor.orElse(SCAN_END), isReady, finishedPasses);
    }

    FillPosition withScanRestarted() {
        return withScanCursor(Optional.of(SCAN_START));
    }

    FillPosition withPassFinished() {
        return new FillPosition(offset, scan, isReady, finishedPasses + 1);
    }

    FillPosition asReady() {
        return new FillPosition(offset, scan, true, finishedPasses);
    }
}
