package dev.muster.runtime.web;

import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A bounded queue of frames for one client of an event stream. It keeps only the newest snapshot of each name. When the
 * queue is full, it drops the oldest event. It drops a snapshot only if it holds no event, because a snapshot may not
 * be published again for a long time. Not thread safe; the owner must synchronize.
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

    /** Appends a frame. A snapshot replaces the queued snapshot of the same name. */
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

    /** Removes and returns the oldest frame, or returns null if the queue is empty. */
    @Nullable
    Frame poll() {
        return frames.pollFirst();
    }

    /** Returns a copy of the queued frames, oldest first. */
    List<Frame> frames() {
        return List.copyOf(frames);
    }

    int size() {
        return frames.size();
    }

    /** Returns how many frames were dropped because the queue was full. Replaced snapshots are not counted. */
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
        enum Kind {
            SNAPSHOT,
            EVENT
        }

        Frame {
            if (name.isEmpty() || name.indexOf('\n') >= 0 || name.indexOf('\r') >= 0) {
                throw new IllegalArgumentException("the name of an event must be one line, was '" + name + "'");
            }
        }

        ServerSentEvent toEvent() {
            return new ServerSentEvent(null, name, data, null);
        }
    }
}
