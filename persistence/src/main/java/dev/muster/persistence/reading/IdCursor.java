package dev.muster.persistence.reading;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.zip.CRC32;

/**
 * Encodes a position in a listing of ids as URL-safe text: Base64 of a format byte, a checksum and the position. The
 * checksum also covers the name of the listing, so a cursor that was truncated or belongs to another listing is
 * rejected instead of silently skipping ids.
 */
final class IdCursor {
    private static final byte FORMAT = 1;
    private static final int HEADER_BYTES = 1 + Integer.BYTES;

    private IdCursor() {}

    static String encode(String listing, String position) {
        byte[] positionBytes = position.getBytes(UTF_8);
        CRC32 checksum = new CRC32();
        checksum.update(listing.getBytes(UTF_8));
        checksum.update(0);
        checksum.update(positionBytes);
        byte[] cursor = new byte[HEADER_BYTES + positionBytes.length];
        ByteBuffer.wrap(cursor).put(FORMAT).putInt((int) checksum.getValue()).put(positionBytes);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(cursor);
    }

    /**
     * Returns the position in a cursor.
     *
     * @throws IllegalArgumentException if the text is not a cursor of this listing
     */
    static String decode(String listing, String cursor) {
        byte[] bytes;
        try {
            bytes = Base64.getUrlDecoder().decode(cursor);
        } catch (IllegalArgumentException notBase64) {
            throw invalidCursorException(listing);
        }
        if (bytes.length >= HEADER_BYTES) {
            String position = new String(bytes, HEADER_BYTES, bytes.length - HEADER_BYTES, UTF_8);
            if (encode(listing, position).equals(cursor)) {
                return position;
            }
        }
        throw invalidCursorException(listing);
    }

    private static IllegalArgumentException invalidCursorException(String listing) {
        return new IllegalArgumentException("the cursor is not valid for " + listing
                + "; pass the unchanged cursor of an earlier page of the same entity type, or start without one");
    }
}
