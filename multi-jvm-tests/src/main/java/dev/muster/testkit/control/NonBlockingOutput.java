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
 * The standard output and standard error of a forked JVM. Writes never block, because a stalled conductor that stops
 * reading must not stall its nodes.
 *
 * <p>The buffer is bounded. When it overflows, the oldest output is dropped and replaced by a notice. Buffered output
 * is lost if the JVM is killed, so call {@link #flush} before a graceful exit.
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

    /** Ignores write failures, because the error message would be written to this same stream. */
    private static void writeIgnoringFailure(OutputStream out, byte[] chunk) {
        try {
            out.write(chunk);
        } catch (IOException conductorGone) {
            return;
        }
    }

    /** Creates an instance and installs it as {@link System#out} and {@link System#err}. */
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

    /** Waits until all buffered output has been written or the timeout elapses. */
    public void flush(Duration timeout) {
        try {
            chunks.flush(timeout);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
