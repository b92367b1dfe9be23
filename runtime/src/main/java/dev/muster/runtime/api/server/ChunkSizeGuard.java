package dev.muster.runtime.api.server;

import io.netty.util.ByteProcessor;
import java.util.HexFormat;

/**
 * Follows a chunked body alongside Netty's decoder, and stops at a size line that a proxy could read differently. Netty
 * 4.1.130 takes a size modulo 2^32, and ends an extension at a line break even inside quotes. Either would make it see
 * a new request where the proxy sees the rest of the body.
 */
final class ChunkSizeGuard implements ByteProcessor {
    private static final int CRLF_BYTES = 2;

    private long size;
    private long bytesUntilNextLine;
    private boolean hasDigits;
    private boolean isInExtension;
    private boolean isInTrailers;

    /** Returns false if the byte makes the body unacceptable. */
    @Override
    public boolean process(byte next) {
        if (isInTrailers) {
            return true;
        } else if (bytesUntilNextLine > 0) {
            bytesUntilNextLine--;
            return true;
        } else if (!isInExtension && HexFormat.isHexDigit(next)) {
            hasDigits = true;
            size = 16 * size + HexFormat.fromHexDigit(next);
            return size <= Integer.MAX_VALUE;
        } else if (!hasDigits || next == '"') {
            return false;
        }
        isInExtension = next != '\n';
        if (next == '\n') {
            isInTrailers = size == 0;
            bytesUntilNextLine = size + CRLF_BYTES;
            size = 0;
            hasDigits = false;
        }
        return true;
    }
}
