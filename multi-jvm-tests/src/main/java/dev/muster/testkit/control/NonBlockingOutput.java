package dev.muster.testkit.control;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;

/**
 * Standard output and standard error of a forked JVM, which never wait for the conductor to read: a conductor that stands
 * still must not stop its nodes.
 *
 * <p>What waits is bounded; beyond that the oldest is dropped, and a line tells so. What waits when the JVM is killed is
 * lost; {@link #flush} before an orderly end.
 */
public final class NonBlockingOutput extends OutputStream {
    private final AsyncDeliveryQueue<byte[]> chunks;

    public NonBlockingOutput(OutputStream out) {
        chunks = new AsyncDeliveryQueue<>(
                "standard output",
                chunk -> chunk.length,
                dropped -> ("\n(" + dropped + " writes left out: the conductor did not read)\n")
                        .getBytes(StandardCharsets.UTF_8),
                chunk -> writeIgnoringFailure(out, chunk));
    }

    /** That nobody reads any more cannot be said anywhere: what said it would come here again. */
    private static void writeIgnoringFailure(OutputStream out, byte[] chunk) {
        try {
            out.write(chunk);
        } catch (IOException conductorGone) {
            return;
        }
    }

    /** Puts itself in the place of {@link System#out} and {@link System#err}. */
    public static NonBlockingOutput install() {
        NonBlockingOutput output = new NonBlockingOutput(new FileOutputStream(FileDescriptor.out));
        PrintStream stream = output.start();
        System.setOut(stream);
        System.setErr(stream);
        return output;
    }

    public PrintStream start() {
        chunks.start();
        return new PrintStream(this, true, StandardCharsets.UTF_8);
    }

    @Override
    public void write(int value) {
        chunks.offer(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        if (length > 0) {
            chunks.offer(Arrays.copyOfRange(bytes, offset, offset + length));
        }
    }

    /** Waits until all is written, but not longer than {@code timeout}. */
    public void flush(Duration timeout) {
        try {
            chunks.flush(timeout);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
