package dev.muster.runtime.web;

import java.time.Duration;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One message of a {@code text/event-stream} response, independent of any web framework. Send the components that are
 * not null, or send {@link #toWireFormat()}.
 *
 * @param id the value that the browser sends as {@code Last-Event-ID} when it reconnects
 * @param name the event name; a browser passes an event without one to {@code onmessage}
 * @param data the payload. From {@link ServerSentEvents} it is JSON on one line, or null in the message that opens a
 *     stream
 * @param retry how long the browser waits before it reconnects
 */
public record ServerSentEvent(
        @Nullable String id,
        @Nullable String name,
        @Nullable String data,
        @Nullable Duration retry) {
    private static final Pattern LINE_END = Pattern.compile("\r\n|\r|\n");

    /**
     * Validates the components.
     *
     * @throws IllegalArgumentException if the id or the name has a line break, or the name is empty
     */
    public ServerSentEvent {
        if (name != null && (name.isEmpty() || !isOneLine(name))) {
            throw new IllegalArgumentException("the name of an event must be one line, was '" + name + "'");
        }
        if (id != null && !isOneLine(id)) {
            throw new IllegalArgumentException("the id of an event must be one line, was '" + id + "'");
        }
    }

    /** Returns the message as {@code text/event-stream}, including the empty line that ends it. */
    public String toWireFormat() {
        StringBuilder text = new StringBuilder();
        if (retry != null) {
            text.append("retry: ").append(retry.toMillis()).append('\n');
        }
        if (id != null) {
            text.append("id: ").append(id).append('\n');
        }
        if (name != null) {
            text.append("event: ").append(name).append('\n');
        }
        if (data != null) {
            for (String line : isOneLine(data) ? new String[] {data} : LINE_END.split(data, -1)) {
                text.append("data: ").append(line).append('\n');
            }
        }
        return text.append('\n').toString();
    }

    private static boolean isOneLine(String text) {
        return text.indexOf('\n') < 0 && text.indexOf('\r') < 0;
    }
}
