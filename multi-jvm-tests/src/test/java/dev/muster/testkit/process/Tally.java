package dev.muster.testkit.process;

import dev.muster.testkit.control.EventPusher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;

/** A counter that serves as the call target in tests that need a process but no cluster. */
public final class Tally implements AutoCloseable {
    private final AtomicLong total = new AtomicLong();

    public long add(long amount) {
        return total.addAndGet(amount);
    }

    /** Spins until the total is at least {@code least}. */
    long awaitTotal(long least) {
        while (total.get() < least) {
            Thread.onSpinWait();
        }
        return total.get();
    }

    /** Spins until this thread has used {@code nanos} of CPU time. */
    public static long work(long nanos) {
        long begin = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        long used = 0;
        while (used < nanos) {
            used = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - begin;
        }
        return used;
    }

    /** Adds one and pushes the total. */
    public long addAndPush() {
        long sum = add(1);
        EventPusher.push(sum);
        return sum;
    }

    /** Prints the given number of lines, of about 100 bytes each. */
    static int say(int lines) {
        for (int i = 0; i < lines; i++) {
            System.out.println("line " + i + " " + "-".repeat(90));
        }
        return lines;
    }

    /**
     * Starts a thread that waits for the file {@code go}, prints many lines, and then creates the file {@code done}.
     */
    static int sayLater(String go, String done) {
        Thread talking = new Thread(() -> {
            Until.holds("told to begin", () -> Files.exists(Path.of(go)));
            say(20_000);
            try {
                Files.createFile(Path.of(done));
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        });
        talking.setDaemon(true);
        talking.start();
        return 0;
    }

    @Override
    public void close() {
        System.out.println("tally closed at " + total.get());
    }
}
