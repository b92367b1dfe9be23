package dev.muster.membership.wire;

import java.nio.ByteBuffer;

/** Replaces the empty extensions at an offset of a frame with those of a newer release. */
public final class NewerFrames {
    private static final int UNKNOWN_TAG = 99;

    private NewerFrames() {}

    public static byte[] withOptional(byte[] frame, int offset) {
        return with(frame, offset, Extension.optional(UNKNOWN_TAG, out -> out.writeString("new")));
    }

    public static byte[] withRequired(byte[] frame, int offset) {
        return with(frame, offset, Extension.required(UNKNOWN_TAG, out -> out.writeString("new")));
    }

    private static byte[] with(byte[] frame, int offset, Extension extension) {
        FrameWriter block = FrameWriter.withoutVersion();
        Extensions.of(extension).write(block);
        return ByteBuffer.allocate(frame.length - 1 + block.size())
                .put(frame, 0, offset)
                .put(block.toBytes())
                .put(frame, offset + 1, frame.length - offset - 1)
                .array();
    }
}
