package dev.muster.client;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;

/**
 * Splits a stream into server-sent events, as in section 9.2.6 of the HTML standard. It ignores ids and retry times.
 * Not thread safe.
 */
final class EventParser {
    /** Allows for the name of a field, and for a problem document if the limit for replies is small. */
    private static final int MAX_OVERHEAD_BYTES = 128 << 10;

    private final int maxBytes;
    private final BiConsumer<String, byte[]> listener;
    private ByteArrayOutputStream line = new ByteArrayOutputStream();
    private ByteArrayOutputStream data = new ByteArrayOutputStream();
    private String name = "";
    private boolean followsCarriageReturn;

    /** The listener gets the name of each event, which is empty for a reply, and its data. */
    EventParser(int maxBytes, BiConsumer<String, byte[]> listener) {
        this.maxBytes = maxBytes;
        this.listener = listener;
    }

    void read(ByteBuffer chunk) throws Exchange.TooLargeException {
        while (chunk.hasRemaining()) {
            byte next = chunk.get();
            if (next == '\r' || (next == '\n' && !followsCarriageReturn)) {
                endLine();
            } else if (next != '\n') {
                line.write(next);
            }
            followsCarriageReturn = next == '\r';
        }
        if ((long) line.size() + data.size() - MAX_OVERHEAD_BYTES > maxBytes) {
            throw new Exchange.TooLargeException(maxBytes);
        }
    }

    private void endLine() throws Exchange.TooLargeException {
        byte[] bytes = line.toByteArray();
        line = new ByteArrayOutputStream();
        if (bytes.length == 0) {
            endEvent();
            return;
        }
        int colon = 0;
        while (colon < bytes.length && bytes[colon] != ':') {
            colon++;
        }
        int start = Math.min(bytes.length, colon + 1 < bytes.length && bytes[colon + 1] == ' ' ? colon + 2 : colon + 1);
        String field = new String(bytes, 0, colon, StandardCharsets.UTF_8);
        if (field.equals("event")) {
            name = new String(bytes, start, bytes.length - start, StandardCharsets.UTF_8);
        } else if (field.equals("data")) {
            if (data.size() > 0) {
                data.write('\n');
            }
            data.write(bytes, start, bytes.length - start);
        }
    }

    private void endEvent() throws Exchange.TooLargeException {
        String eventName = name.equals("message") ? "" : name;
        if (eventName.isEmpty() && data.size() > maxBytes) {
            throw new Exchange.TooLargeException(maxBytes);
        } else if (data.size() > 0) {
            listener.accept(eventName, data.toByteArray());
        }
        name = "";
        data = new ByteArrayOutputStream();
    }
}
