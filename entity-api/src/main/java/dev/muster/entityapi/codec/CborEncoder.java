package dev.muster.entityapi.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.dataformat.cbor.CBORWriteContext;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Encodes values with generators that are reused, because creating one allocates more than a typical value has bytes.
 *
 * <p>A thread takes an encoder out of a small pool, and returns it only after a success. User code that throws, blocks
 * or encodes another value therefore never shares one. Unlike a thread local, the pool cannot keep Muster's class
 * loader alive, and does not grow with the number of threads.
 */
final class CborEncoder extends OutputStream {
    private static final int SLOTS = 32;

    /** Keeps the slots on different cache lines. */
    private static final int SLOT_SPACING = 16;

    private static final AtomicReferenceArray<@Nullable CborEncoder> POOL =
            new AtomicReferenceArray<>(SLOTS * SLOT_SPACING);

    /** An encoder is not reused after a value that is nested this deeply. */
    private static final int MAX_REUSED_DEPTH = 16;

    private static final Object UNUSED = new Object();

    private final JsonGenerator generator;

    /** The generator reuses one context for each depth, and leaves the last object that it has written there. */
    private final CBORWriteContext[] contexts = new CBORWriteContext[MAX_REUSED_DEPTH];

    /** The generator buffers its output, so a small value arrives as one chunk, which is the result. */
    private final List<byte[]> chunks = new ArrayList<>();

    private CborEncoder() throws IOException {
        generator = WireCodec.createGenerator(this);
        CBORWriteContext context = (CBORWriteContext) generator.getOutputContext();
        for (int depth = 0; depth < contexts.length; depth++) {
            context = context.createChildArrayContext(UNUSED);
            contexts[depth] = context;
        }
    }

    /** Returns the same bytes as {@link ObjectWriter#writeValueAsBytes}. Thread safe. */
    static byte[] encode(ObjectWriter writer, @Nullable Object value) throws IOException {
        int slot = (int) (Thread.currentThread().getId() % SLOTS) * SLOT_SPACING;
        CborEncoder pooled = POOL.getAndSet(slot, null);
        CborEncoder encoder = pooled == null ? new CborEncoder() : pooled;
        writer.writeValue(encoder.generator, value);
        encoder.generator.flush();
        byte[] bytes = encoder.takeBytes();
        if (encoder.tryReleaseValues()) {
            POOL.lazySet(slot, encoder);
        }
        return bytes;
    }

    /** Drops the references to the application's objects. Returns false if deeper contexts may still have some. */
    private boolean tryReleaseValues() {
        for (CBORWriteContext context : contexts) {
            if (context.getCurrentValue() == UNUSED) {
                return true;
            }
            context.setCurrentValue(UNUSED);
        }
        return false;
    }

    @Override
    public void write(int value) {
        chunks.add(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] buffer, int offset, int length) {
        chunks.add(Arrays.copyOfRange(buffer, offset, offset + length));
    }

    private byte[] takeBytes() {
        byte[] bytes = chunks.size() == 1 ? chunks.get(0) : joinChunks();
        chunks.clear();
        return bytes;
    }

    private byte[] joinChunks() {
        int length = 0;
        for (byte[] chunk : chunks) {
            length = Math.addExact(length, chunk.length);
        }
        byte[] joined = new byte[length];
        int offset = 0;
        for (byte[] chunk : chunks) {
            System.arraycopy(chunk, 0, joined, offset, chunk.length);
            offset += chunk.length;
        }
        return joined;
    }
}
