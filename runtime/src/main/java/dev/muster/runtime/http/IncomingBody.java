package dev.muster.runtime.http;

import dev.muster.runtime.memory.RequestBodies;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;

/** The part of a body that has arrived. Throws {@link Refusal} to refuse its request. */
final class IncomingBody {
    private static final byte[] NO_BODY = new byte[0];

    private final int maxBodyBytes;
    private final RequestBodies.Charge memory;

    private byte[] body = NO_BODY;
    private int length;

    /** Prepares for a body of {@code declaredBytes}, which is negative if the length is not known. */
    IncomingBody(long declaredBytes, int maxBodyBytes, RequestBodies.Charge memory) {
        if (declaredBytes > maxBodyBytes) {
            throw Refusal.bodyTooLarge(maxBodyBytes);
        }
        this.maxBodyBytes = declaredBytes < 0 ? maxBodyBytes : (int) declaredBytes;
        this.memory = memory;
    }

    /** Copies the next part of the body. Memory grows with what has arrived, not with what was announced. */
    void append(ByteBuf content) {
        int count = content.readableBytes();
        int needed = length + count;
        if (needed > maxBodyBytes) {
            throw Refusal.bodyTooLarge(maxBodyBytes);
        } else if (needed > body.length) {
            int capacity = Math.min(maxBodyBytes, Math.max(needed, 2 * body.length));
            if (!memory.tryResize(capacity)) {
                throw Refusal.noMemory();
            }
            body = Arrays.copyOf(body, capacity);
        }
        content.readBytes(body, length, count);
        length = needed;
    }

    byte[] bytes() {
        return length == body.length ? body : Arrays.copyOf(body, length);
    }

    /** Returns the body's memory to the budget. */
    void release() {
        memory.close();
    }
}
