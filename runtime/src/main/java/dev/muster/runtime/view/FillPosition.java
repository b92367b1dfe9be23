package dev.muster.runtime.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.persistence.view.ViewStore.Progress;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How far a {@link TableFiller} has come. The stored scan position is the {@code scan}, followed by the Base64 ids of
 * the entities that are polled, each after a space. An empty id means that there are too many to list. The
 * {@code codes} are stored like such ids, which a worker of 439c92586 polls once and then drops.
 *
 * @param offset in the change log
 * @param scan the cursor in the list of ids, {@link #SCAN_START} or {@link #SCAN_END}
 * @param codes the {@link CodeHash} of each member that may have written rows since the latest scan began
 * @param finishedPasses counts the passes over the ids and the failures; it is not stored
 */
record FillPosition(String offset, String scan, boolean isReady, Set<String> codes, long finishedPasses) {
    /** Used for nodes of 439c92586, which advertise no {@link CodeHash}. */
    static final String UNKNOWN_CODE = "unknown";

    private static final String CODE_PREFIX = "muster-view-code-";
    private static final String SCAN_START = "<";
    private static final String SCAN_END = ">";

    static FillPosition beginAt(String offset) {
        return new FillPosition(offset, SCAN_START, false, Set.of(), 0);
    }

    /** Returns empty if the table has not been started. */
    static Optional<FillPosition> of(Progress stored) {
        if (stored.scanPosition().isEmpty()) {
            return Optional.empty();
        }
        Set<String> codes = storedIdsOf(stored)
                .filter(id -> id.startsWith(CODE_PREFIX))
                .map(id -> id.substring(CODE_PREFIX.length()))
                .collect(Collectors.toSet());
        String scan = stored.scanPosition().split(" ", 2)[0];
        return Optional.of(new FillPosition(
                stored.offset(), scan, stored.isReady(), codes.isEmpty() ? Set.of(UNKNOWN_CODE) : codes, 0));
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
        return new Progress(
                offset,
                Stream.concat(codes.stream().sorted().map(CODE_PREFIX::concat), polledIds.stream())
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
        return new FillPosition(newOffset, scan, isReady, codes, finishedPasses);
    }

    /** Moves the scan to a cursor, or to its end if there is none. */
    FillPosition withScanCursor(Optional<String> cursor) {
        return new FillPosition(offset, cursor.orElse(SCAN_END), isReady, codes, finishedPasses);
    }

    FillPosition withCodes(Set<String> newCodes) {
        return new FillPosition(offset, scan, isReady, newCodes, finishedPasses);
    }

    FillPosition withCodesAdded(Set<String> added) {
        return withCodes(Stream.concat(codes.stream(), added.stream()).collect(Collectors.toSet()));
    }

    FillPosition withScanRestarted() {
        return withScanCursor(Optional.of(SCAN_START));
    }

    FillPosition withPassFinished() {
        return new FillPosition(offset, scan, isReady, codes, finishedPasses + 1);
    }

    FillPosition asReady() {
        return new FillPosition(offset, scan, true, codes, finishedPasses);
    }
}
