package dev.muster.testkit.control;

import java.io.IOException;

/**
 * One message on the control socket. Its number is the call id for requests and replies, and a timestamp for frames
 * that the node pushes.
 */
// The array is not copied, because a frame has one owner and is written or read once.
@SuppressWarnings("ArrayRecordComponent")
public record ConductorFrame(Kind kind, long number, byte[] content) {
    public enum Kind {
        START(1),
        CALL(2),
        STOP(3),
        RETURNED(4),
        FAILED(5),
        /** An event pushed by the node. The number is its timestamp. */
        EVENT(6),
        /** A heartbeat from the node. The number is its timestamp. */
        BEAT(7),
        /**
         * A stall detected by the node's ticker. The content is a {@code StallReport}, and the number is its timestamp.
         */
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

    /** Returns the event frame that replaces {@code dropped} lost events. */
    public static ConductorFrame droppedEventsMarker(long dropped) {
        return new ConductorFrame(
                Kind.EVENT,
                System.nanoTime(),
                ControlSerializer.serialize(new DroppedEvents(dropped), "a marker for dropped events"));
    }
}
