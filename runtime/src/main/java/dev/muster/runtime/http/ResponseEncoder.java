package dev.muster.runtime.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseEncoder;
import java.nio.charset.StandardCharsets;

/**
 * Encodes responses, and lets its connection send their first bytes in advance.
 *
 * <p>A client that has closed its socket looks like one that has closed only its output and still waits. Only writing
 * reveals the difference. Every response starts with the same bytes, so a waiting client does not notice that they
 * come early.
 */
final class ResponseEncoder extends HttpResponseEncoder {
    private static final byte[] PREFIX = "HTTP/1.1 ".getBytes(StandardCharsets.US_ASCII);

    private int sentInAdvance;

    int sentInAdvance() {
        return sentInAdvance;
    }

    boolean hasNextInAdvance() {
        return sentInAdvance < PREFIX.length;
    }

    /** Returns the next byte of the coming response, which the caller must write past this encoder. */
    ByteBuf nextInAdvance() {
        return Unpooled.wrappedBuffer(PREFIX, sentInAdvance++, 1);
    }

    @Override
    protected void encodeInitialLine(ByteBuf output, HttpResponse response) throws Exception {
        super.encodeInitialLine(output, response);
        output.skipBytes(sentInAdvance);
        sentInAdvance = 0;
    }
}
