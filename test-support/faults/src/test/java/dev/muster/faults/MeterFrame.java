package dev.muster.faults;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.zip.CRC32;

/**
 * A frame that meters exchange. It consists of a checksum, a sequence number, the send time and padding.
 *
 * @param number the sequence number, starting at 0
 * @param sentNanos the sender's {@link System#nanoTime}, which is the same clock in all processes of a Linux machine
 */
record MeterFrame(long number, long sentNanos) {
    static final int MIN_BYTES = 20;

    byte[] encoded(int bytes) {
        ByteBuffer frame = ByteBuffer.allocate(bytes);
        frame.putInt(0).putLong(number).putLong(sentNanos);
        for (int at = MIN_BYTES; at < bytes; at++) {
            frame.put((byte) (at + number));
        }
        return frame.putInt(0, checksumOf(frame.array(), bytes)).array();
    }

    /** Decodes a frame, or returns empty if it is too short or its checksum does not match. */
    static Optional<MeterFrame> decoded(byte[] frame, int length) {
        if (length < MIN_BYTES || ByteBuffer.wrap(frame).getInt() != checksumOf(frame, length)) {
            return Optional.empty();
        }
        return Optional.of(new MeterFrame(
                ByteBuffer.wrap(frame).getLong(4), ByteBuffer.wrap(frame).getLong(12)));
    }

    private static int checksumOf(byte[] frame, int length) {
        CRC32 checksum = new CRC32();
        checksum.update(frame, 4, length - 4);
        return (int) checksum.getValue();
    }
}
