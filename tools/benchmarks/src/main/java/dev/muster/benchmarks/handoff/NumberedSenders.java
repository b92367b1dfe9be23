package dev.muster.benchmarks.handoff;

import dev.muster.benchmarks.load.TargetEntity;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.sharding.EntityException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Threads that send numbered one-way messages at a fixed rate, round-robin to all entities, until they are stopped.
 * They never wait for delivery, so lost messages do not slow them down.
 */
final class NumberedSenders {
    private final TargetEntity[] targets;
    private final long periodNanos;
    private final long[][] sent;
    private final AtomicLong rejected = new AtomicLong();
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final List<Thread> threads = new ArrayList<>();

    private NumberedSenders(TargetEntity[] targets, int senders, long periodNanos) {
        this.targets = targets;
        this.periodNanos = periodNanos;
        this.sent = new long[senders][targets.length];
    }

    /** Starts {@code senders} threads that together send at the given rate. */
    static NumberedSenders start(TargetEntity[] targets, int senders, int messagesPerSecond) {
        NumberedSenders all = new NumberedSenders(targets, senders, 1_000_000_000L * senders / messagesPerSecond);
        for (int number = 0; number < senders; number++) {
            int sender = number;
            Thread thread = new Thread(() -> all.sendUntilStopped(sender), "sender " + number);
            thread.setDaemon(true);
            all.threads.add(thread);
            thread.start();
        }
        return all;
    }

    /**
     * Stops the threads, writes the number of messages from each sender to each entity to {@code file}, and returns the
     * number of rejected messages.
     */
    NamedValues stop(Path file) throws IOException, InterruptedException {
        stopped.set(true);
        for (Thread thread : threads) {
            thread.join(30_000);
            if (thread.isAlive()) {
                throw new IllegalStateException("Thread [" + thread.getName() + "] did not stop within 30 s");
            }
        }
        ByteBuffer counts = ByteBuffer.allocate(Long.BYTES * threads.size() * targets.length);
        for (long[] senderCounts : sent) {
            for (long count : senderCounts) {
                counts.putLong(count);
            }
        }
        Files.write(file, counts.array());
        return NamedValues.empty().with("refused", rejected.get());
    }

    /** Reads the counts that {@link #stop} wrote, indexed by sender and then by entity. */
    static long[][] readSentCounts(Path file, int senders, int entities) throws IOException {
        ByteBuffer counts = ByteBuffer.wrap(Files.readAllBytes(file));
        long[][] sent = new long[senders][entities];
        for (long[] senderCounts : sent) {
            for (int entity = 0; entity < entities; entity++) {
                senderCounts[entity] = counts.getLong();
            }
        }
        return sent;
    }

    private void sendUntilStopped(int sender) {
        long dueNanos = System.nanoTime();
        int entity = 0;
        while (!stopped.get()) {
            for (long remainingNanos = dueNanos - System.nanoTime();
                    remainingNanos > 0;
                    remainingNanos = dueNanos - System.nanoTime()) {
                LockSupport.parkNanos(remainingNanos);
            }
            try {
                targets[entity].tellNumbered(sender, sent[sender][entity] + 1, System.nanoTime());
                sent[sender][entity]++;
            } catch (EntityException rejection) {
                rejected.incrementAndGet();
            }
            entity = entity + 1 == targets.length ? 0 : entity + 1;
            dueNanos += periodNanos;
        }
    }
}
