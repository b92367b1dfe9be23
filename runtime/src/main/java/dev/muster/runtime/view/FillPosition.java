package dev.muster.runtime.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.persistence.view.ViewStore.Progress;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How far a {@link TableFiller} has come. The stored scan position is the {@code scan}, followed by the Base64 ids of
 * the entities that are polled, each after a space. An empty id means that there are too many to list. The
 * {@code code} is stored like such an id. A worker of 439c92586, whose code is unknown, polls it once and drops it.
 *
 * @param offset in the change log
 * @param scan the cursor in the list of ids, {@link #SCAN_START} or {@link #SCAN_END}
 * @param code the hash of the only code that has computed rows since the latest scan began, or {@link #MIXED_CODE}
 * @param finishedPasses counts the passes over the ids and the failures; it is not stored
 */
record FillPosition(String offset, String scan, boolean isReady, String code, long finishedPasses) {
    static final String MIXED_CODE = "";

    private static final String CODE_PREFIX = "muster-view-code-";
    private static final String SCAN_START = "<";
    private static final String SCAN_END = ">";

    static FillPosition beginAt(String offset) {
        return new FillPosition(offset, SCAN_START, false, MIXED_CODE, 0);
    }

    /** Returns empty if the table has not been started. */
    static Optional<FillPosition> of(Progress stored) {
        if (stored.scanPosition().isEmpty()) {
            return Optional.empty();
        }
        String code = storedIdsOf(stored)
                .filter(id -> id.startsWith(CODE_PREFIX))
                .map(id -> id.substring(CODE_PREFIX.length()))
                .findFirst()
                .orElse(MIXED_CODE);
        return Optional.of(
                new FillPosition(stored.offset(), stored.scanPosition().split(" ", 2)[0], stored.isReady(), code, 0));
    }

    static List<String> polledIdsOf(Progress stored) {
        return storedIdsOf(stored).filter(id -> !id.startsWith(CODE_PREFIX)).toList();
    }

    private static Stream<String> storedIdsOf(Progress stored) {
        return Arrays.stream(stored.scanPosition().split(" ", -1))
                .skip(1)
                .map(id -> new String(Base64.getDecoder().decode(id), UTF_8));
    }

    Progress toProgress(Collection<String> polledIds) {
        Stream<String> codeId = code.equals(MIXED_CODE) ? Stream.empty() : Stream.of(CODE_PREFIX + code);
        return new Progress(
                offset,
                Stream.concat(codeId, polledIds.stream())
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
        return new FillPosition(newOffset, scan, isReady, code, finishedPasses);
    }

    /** Moves the scan to a cursor, or to its end if there is none. */
    FillPosition withScanCursor(Optional<String> cursor) {
        return new FillPosition(offset, cursor.orElse(SCAN_END), isReady, code, finishedPasses);
    }

    FillPosition withCode(String newCode) {
        return new FillPosition(offset, scan, isReady, newCode, finishedPasses);
    }

    /** Forgets the code unless all members still share it. */
    FillPosition retainCode(String sharedCode) {
        return code.equals(sharedCode) ? this : withCode(MIXED_CODE);
    }

    FillPosition withScanRestarted() {
        return withScanCursor(Optional.of(SCAN_START));
    }

    FillPosition withPassFinished() {
        return new FillPosition(offset, scan, isReady, code, finishedPasses + 1);
    }

    FillPosition asReady() {
        return new FillPosition(offset, scan, true, code, finishedPasses);
    }
}
