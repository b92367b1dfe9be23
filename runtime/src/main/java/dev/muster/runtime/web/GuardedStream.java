package dev.muster.runtime.web;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** An answer that goes on for only as long as the token of its request is that of the node. Not thread safe. */
final class GuardedStream extends FilterOutputStream {
    private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Token token;
    private final String authorization;
    private long checkedNanos = System.nanoTime();

    GuardedStream(OutputStream out, Token token, String authorization) {
        super(out);
        this.token = token;
        this.authorization = authorization;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        long nowNanos = System.nanoTime();
        if (nowNanos - checkedNanos > CHECK_NANOS) {
            if (token.refusal(Optional.of(authorization)).isPresent()) {
                throw new IOException("the node has another token now");
            }
            checkedNanos = nowNanos;
        }
        out.write(bytes, offset, length);
    }
}
