package dev.muster.testkit.control;

import java.io.IOException;

/** One message on the control socket: what it is, a number (mostly the call it belongs to), and serialized content. */
@SuppressWarnings("ArrayRecordComponent") // not copied: a frame is written or read once, by one owner
public record ConductorFrame(Kind kind, long number, byte[] content) {
    public enum Kind {
        START(1),
        CALL(2),
        STOP(3),
        RETURNED(4),
        FAILED(5),
        /** Pushed by the node; the number is its time. */
        EVENT(6),
        /** The node runs; the number is its time. */
        BEAT(7),
        /** Pushed by the node's ticker: content is a {@code StallReport}, the number its time. */
        STALLED(8);

        private final byte code;

        Kind(int code) {
            this.code = (byte) code;
        }

        byte code() {
            return code;
        }

        static Kind fromCode(byte code) throws IOException {
            for (Kind kind : values()) {
                if (kind.code == code) {
                    return kind;
                }
            }
            throw new IOException("malformed control frame: kind " + code);
        }
    }

    /** The event that stands for so many that were dropped. */
    public static ConductorFrame droppedEventsMarker(long dropped) {
        return new ConductorFrame(
                Kind.EVENT,
                System.nanoTime(),
                ControlSerializer.serialize(new DroppedEvents(dropped), "a marker for dropped events"));
    }
}
