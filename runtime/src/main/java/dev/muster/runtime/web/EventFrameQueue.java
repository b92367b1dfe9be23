package dev.muster.runtime.web;

import java.util.ArrayDeque;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What one client has still to be sent, bounded. Of a snapshot only the newest is kept; when the box is full, the oldest event is
 * dropped, and a snapshot only where there is none, as it may not be sent again for long. Not thread safe: its owner guards it.
 */
final class EventFrameQueue {
    private final int capacity;
    private final ArrayDeque<Frame> frames = new ArrayDeque<>();
    private long droppedCount;

    EventFrameQueue(int capacity) {
        if (capacity < 1) {
            throw new IllegalArgumentException("capacity must be positive, was " + capacity);
        }
        this.capacity = capacity;
    }

    /** Adds a frame; a snapshot replaces the waiting one of the same name. */
    void offer(Frame frame) {
        if (frame.kind() == Frame.Kind.SNAPSHOT) {
            frames.removeIf(
                    older -> older.kind() == Frame.Kind.SNAPSHOT && older.name().equals(frame.name()));
        }
        if (frames.size() == capacity) {
            dropOldest();
        }
        frames.addLast(frame);
    }

    /** The oldest waiting frame, or null. */
    @Nullable
    Frame poll() {
        return frames.pollFirst();
    }

    /** All that waits, the oldest first. */
    List<Frame> frames() {
        return List.copyOf(frames);
    }

    int size() {
        return frames.size();
    }

    /** How many frames were lost for want of room; a replaced snapshot is not lost. */
    long droppedCount() {
        return droppedCount;
    }

    private void dropOldest() {
        Frame oldest = frames.stream()
                .filter(frame -> frame.kind() == Frame.Kind.EVENT)
                .findFirst()
                .orElseGet(frames::getFirst);
        frames.removeFirstOccurrence(oldest);
        droppedCount++;
    }

    /** One server-sent event. */
    record Frame(Kind kind, String name, String data) {
        private static final Pattern LINE_END = Pattern.compile("\r\n|\r|\n");

        enum Kind {
            SNAPSHOT,
            EVENT
        }

        Frame {
            if (name.isEmpty() || name.indexOf('\n') >= 0 || name.indexOf('\r') >= 0) {
                throw new IllegalArgumentException("the name of an event must be one line, was '" + name + "'");
            }
        }

        /** The frame as the event-stream format wants it: each line of the data in its own field. */
        String toWireFormat() {
            StringBuilder text = new StringBuilder("event: ").append(name).append('\n');
            boolean isOneLine = data.indexOf('\n') < 0 && data.indexOf('\r') < 0; // much faster than the pattern
            for (String line : isOneLine ? new String[] {data} : LINE_END.split(data, -1)) {
                text.append("data: ").append(line).append('\n');
            }
            return text.append('\n').toString();
        }
    }
}
