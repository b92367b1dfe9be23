package dev.muster.runtime.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.membership.legacy.ViewCodeIds;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.persistence.view.ViewStore.Progress;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How far a {@link TableFiller} has come. The stored scan position consists of words that single spaces separate: the
 * {@code scan}, the {@link Extensions} in Base64 after {@code @}, and the Base64 ids of the entities that are polled. An
 * empty id means that there are too many to list. A position without extensions has {@link ViewCodeIds}.
 *
 * @param offset in the change log
 * @param scan the cursor in the list of ids, {@link #SCAN_START} or {@link #SCAN_END}
 * @param codes the {@link CodeHash} of each member that may have written rows since the latest scan began, and the
 *     {@linkplain CodeRoles#settingsOf settings} in that time
 * @param finishedPasses counts the passes over the ids and the failures; it is not stored
 * @param skipped the stored extensions that this release does not know
 */
record FillPosition(
        String offset, String scan, boolean isReady, Set<String> codes, long finishedPasses, Extensions skipped) {
    /** Stands for the code behind rows that were stored without a {@link CodeHash}. */
    static final String UNKNOWN_CODE = "unknown";

    private static final String SCAN_START = "<";
    private static final String SCAN_END = ">";
    private static final String EXTENSIONS_MARK = "@";
    private static final int EXTENSIONS_VERSION = 1;

    /** The tag of the extension that holds a count and then the code hashes. Skipping it only recomputes the rows. */
    private static final int CODES_TAG = 1;

    private static final int MAX_CODE_BYTES = 256;

    static FillPosition beginAt(String offset) {
        return new FillPosition(offset, SCAN_START, false, Set.of(), 0, Extensions.NONE);
    }

    /**
     * Returns empty if the table has not been started.
     *
     * @throws IllegalStateException if the position requires an extension that this release does not know
     */
    static Optional<FillPosition> of(Progress stored) {
        if (stored.scanPosition().isEmpty()) {
            return Optional.empty();
        }
        List<String> words = wordsOf(stored);
        Extensions extensions = Extensions.NONE;
        List<String> codes;
        if (hasExtensions(words)) {
            try {
                byte[] block = Base64.getDecoder().decode(words.get(1).substring(EXTENSIONS_MARK.length()));
                extensions = Extensions.read(new FrameReader(block, EXTENSIONS_VERSION), CODES_TAG);
                FrameReader content = extensions.find(CODES_TAG);
                codes = content == null
                        ? List.of()
                        : content.readList(Integer.MAX_VALUE, 1, in -> in.readString(MAX_CODE_BYTES));
            } catch (MalformedFrameException unreadable) {
                throw new IllegalStateException(
                        "cannot read the stored position of the view: " + unreadable.getMessage(), unreadable);
            }
        } else {
            codes = ViewCodeIds.parse(decodeIds(words, 1)).codes();
        }
        return Optional.of(new FillPosition(
                stored.offset(),
                words.get(0),
                stored.isReady(),
                codes.isEmpty() ? Set.of(UNKNOWN_CODE) : Set.copyOf(codes),
                0,
                extensions.above(CODES_TAG)));
    }

    static List<String> polledIdsOf(Progress stored) {
        List<String> words = wordsOf(stored);
        return hasExtensions(words)
                ? decodeIds(words, 2)
                : ViewCodeIds.parse(decodeIds(words, 1)).entityIds();
    }

    private static List<String> wordsOf(Progress stored) {
        return List.of(stored.scanPosition().split(" ", -1));
    }

    private static boolean hasExtensions(List<String> words) {
        return words.size() > 1 && words.get(1).startsWith(EXTENSIONS_MARK);
    }

    private static List<String> decodeIds(List<String> words, int first) {
        return words.stream()
                .skip(first)
                .map(id -> new String(Base64.getDecoder().decode(id), UTF_8))
                .toList();
    }

    Progress toProgress(Collection<String> polledIds) {
        FrameWriter block = new FrameWriter(EXTENSIONS_VERSION);
        skipped.with(Extension.optional(CODES_TAG, this::writeCodes)).write(block);
        String start = scan + " " + EXTENSIONS_MARK + Base64.getEncoder().encodeToString(block.toBytes());
        return new Progress(
                offset,
                polledIds.stream()
                        .map(id -> " " + Base64.getEncoder().encodeToString(id.getBytes(UTF_8)))
                        .collect(Collectors.joining("", start, "")),
                isReady);
    }

    private void writeCodes(FrameWriter out) {
        out.writeVarint(codes.size());
        codes.stream().sorted().forEach(out::writeString);
    }

    boolean isScanning() {
        return !scan.equals(SCAN_END);
    }

    Optional<String> scanCursor() {
        return scan.equals(SCAN_START) ? Optional.empty() : Optional.of(scan);
    }

    FillPosition withOffset(String newOffset) {
        return new FillPosition(newOffset, scan, isReady, codes, finishedPasses, skipped);
    }

    /** Moves the scan to a cursor, or to its end if there is none. */
    FillPosition withScanCursor(Optional<String> cursor) {
        return new FillPosition(offset, cursor.orElse(SCAN_END), isReady, codes, finishedPasses, skipped);
    }

    FillPosition withCodes(Set<String> newCodes) {
        return new FillPosition(offset, scan, isReady, newCodes, finishedPasses, skipped);
    }

    FillPosition withCodesAdded(Set<String> added) {
        return withCodes(Stream.concat(codes.stream(), added.stream()).collect(Collectors.toSet()));
    }

    FillPosition withScanRestarted() {
        return withScanCursor(Optional.of(SCAN_START));
    }

    FillPosition withPassFinished() {
        return new FillPosition(offset, scan, isReady, codes, finishedPasses + 1, skipped);
    }

    FillPosition asReady() {
        return new FillPosition(offset, scan, true, codes, finishedPasses, skipped);
    }
}
