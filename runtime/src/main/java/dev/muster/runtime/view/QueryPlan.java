package dev.muster.runtime.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.persistence.view.ViewStore;
import dev.muster.persistence.view.ViewStore.Range;
import dev.muster.runtime.InvalidPageToken;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.zip.CRC32;

/**
 * The ranges that a query reads, and its page tokens. A token is Base64 of a checksum and the position of a page's last
 * row. The checksum also covers the query, but not the rest of the view's definition, so a token remains valid across a
 * release that keeps the index.
 *
 * @param indexFields describes the fields of the index
 */
record QueryPlan(String view, int index, String indexFields, List<Range> ranges, boolean isDescending) {
    private static final int MAX_TOKEN_LENGTH = 2 * ViewStore.MAX_KEY_BYTES;

    /** Returns the ranges that follow a token, or all of them for an empty one. The result is never empty. */
    List<Range> rangesAfter(String token) {
        List<Range> remaining = ranges;
        if (!token.isEmpty()) {
            byte[] position = positionOf(token).orElseThrow(this::refuseToken);
            remaining = ranges.stream().map(range -> cutAt(range, position)).toList();
        }
        remaining = remaining.stream()
                .filter(range -> FieldFilter.KEY_ORDER.compare(range.from(), range.to()) < 0)
                .toList();
        return remaining.isEmpty() ? List.of(new Range(new byte[1], new byte[1], 0)) : remaining;
    }

    private Range cutAt(Range range, byte[] position) {
        byte[] key = KeyEncoding.concat(Arrays.copyOf(range.from(), range.prefixLength()), position);
        return isDescending
                ? new Range(range.from(), FieldFilter.min(range.to(), key), range.prefixLength())
                : new Range(
                        FieldFilter.max(range.from(), Arrays.copyOf(key, key.length + 1)),
                        range.to(),
                        range.prefixLength());
    }

    String tokenAt(byte[] position) {
        CRC32 checksum = new CRC32();
        checksum.update(describe().getBytes(UTF_8));
        checksum.update(position);
        byte[] token = new byte[Integer.BYTES + position.length];
        ByteBuffer.wrap(token).putInt((int) checksum.getValue()).put(position);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(token);
    }

    boolean accepts(String token) {
        return positionOf(token).isPresent();
    }

    private Optional<byte[]> positionOf(String token) {
        byte[] bytes;
        try {
            bytes = token.length() > MAX_TOKEN_LENGTH
                    ? new byte[0]
                    : Base64.getUrlDecoder().decode(token);
        } catch (IllegalArgumentException notBase64) {
            bytes = new byte[0];
        }
        if (bytes.length > Integer.BYTES) {
            byte[] position = Arrays.copyOfRange(bytes, Integer.BYTES, bytes.length);
            if (tokenAt(position).equals(token)) {
                return Optional.of(position);
            }
        }
        return Optional.empty();
    }

    private InvalidPageToken refuseToken() {
        return new InvalidPageToken(
                "the page token is not valid for this query of the view [" + view
                        + "]; pass the unchanged token of an earlier page with the same conditions and order, or start without one");
    }

    /** Returns a text that is equal for equal queries. */
    String describe() {
        HexFormat hex = HexFormat.of();
        return view + " " + indexFields + " " + isDescending + " "
                + ranges.stream()
                        .map(range -> range.prefixLength() + ":" + hex.formatHex(range.from()) + "-"
                                + hex.formatHex(range.to()))
                        .collect(Collectors.joining(","));
    }
}
