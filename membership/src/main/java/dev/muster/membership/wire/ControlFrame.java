package dev.muster.membership.wire;

import dev.muster.membership.pekko.Artery;
import java.util.Optional;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.jspecify.annotations.Nullable;

/**
 * An internal message that carries one frame between the system actors of two nodes. It can also be a placeholder for a
 * frame that was rejected on arrival. The class is public only because Pekko's serialization bindings name it.
 *
 * <p>When it is sent through an actor selection, it bypasses queued user messages, which a test checks.
 */
public final class ControlFrame implements Artery.ControlMessage, DeadLetterSuppression {
    /** The maximum size of a frame that is sent or accepted. Artery's own default limit is 256 KiB. */
    public static final int MAX_BYTES = 64 * 1024;

    private final byte[] bytes;
    private final @Nullable FrameDropReason dropReason;

    private ControlFrame(byte[] bytes, @Nullable FrameDropReason dropReason) {
        this.bytes = bytes;
        this.dropReason = dropReason;
    }

    /**
     * Wraps an array without copying it. The caller must not modify the array afterward.
     *
     * @throws IllegalArgumentException if it is empty or longer than {@link #MAX_BYTES}
     */
    public static ControlFrame of(byte[] bytes) {
        if (bytes.length < 1 || bytes.length > MAX_BYTES) {
            throw new IllegalArgumentException("a frame must have 1 to " + MAX_BYTES + " bytes, had " + bytes.length);
        }
        return new ControlFrame(bytes, null);
    }

    /**
     * Returns a placeholder for a frame that was dropped on arrival, so that the receiver can count it. A placeholder
     * is never sent.
     */
    static ControlFrame dropped(FrameDropReason dropReason) {
        return new ControlFrame(new byte[0], dropReason);
    }

    /** Returns the content, which must not be modified. It is empty for a dropped frame. */
    public byte[] bytes() {
        return bytes;
    }

    /** Returns why the frame was dropped on arrival, or empty if it is intact. */
    public Optional<FrameDropReason> dropReason() {
        return Optional.ofNullable(dropReason);
    }

    /** Omits the content, which must never be logged. */
    @Override
    public String toString() {
        return dropReason == null ? "ControlFrame[" + bytes.length + " bytes]" : "ControlFrame[" + dropReason + "]";
    }
}
