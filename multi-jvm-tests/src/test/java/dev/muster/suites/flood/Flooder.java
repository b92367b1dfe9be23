package dev.muster.suites.flood;

import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestOutcome;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Sends requests as fast as they are accepted, without waiting for replies, and counts their outcomes. */
final class Flooder implements Traffic {
    static final CompletionStage<?> ACKNOWLEDGED = CompletableFuture.completedStage(true);

    private static final int MAX_ERRORS = 5;

    /** Keeps refused senders from taking the processors, which all nodes share. */
    private static final Duration PAUSE_AFTER_REFUSAL = Duration.ofMillis(1);

    private final AtomicLong sent = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong();
    private final AtomicLong refused = new AtomicLong();
    private final AtomicLong unknown = new AtomicLong();
    private final AtomicLong running = new AtomicLong();
    private final List<String> errors = new CopyOnWriteArrayList<>();
    private volatile boolean isStopped;

    /** Sends one request. It reports a refusal as {@link Overloaded}, by throwing it or through the stage. */
    @FunctionalInterface
    interface Sender {
        CompletionStage<?> send(long number) throws Exception;
    }

    private Flooder() {}

    static Flooder start(int threads, Sender sender) {
        Flooder flooder = new Flooder();
        flooder.running.set(threads);
        for (int index = 0; index < threads; index++) {
            Thread thread = new Thread(() -> flooder.sendUntilStopped(sender), "muster-test-flooder");
            thread.setDaemon(true);
            thread.start();
        }
        return flooder;
    }

    @Override
    public void stop() {
        isStopped = true;
    }

    @Override
    public Outcomes outcomes() {
        // A running thread counts as a pending request, so that the counts are final once nothing is pending.
        long pending = running.get() + sent.get() - acknowledged.get() - refused.get() - unknown.get();
        return new Outcomes(acknowledged.get(), refused.get(), unknown.get(), pending, List.copyOf(errors));
    }

    /** Records a failure that overload does not excuse. */
    private void recordError(Throwable failure) {
        if (errors.size() < MAX_ERRORS) {
            errors.add(failure.toString());
        }
    }

    private void sendUntilStopped(Sender sender) {
        while (!isStopped) {
            long refusedBefore = refused.get();
            try {
                sender.send(sent.getAndIncrement()).whenComplete((reply, failure) -> count(failure));
            } catch (Exception failure) {
                count(failure);
            }
            if (refused.get() > refusedBefore) {
                LockSupport.parkNanos(PAUSE_AFTER_REFUSAL.toNanos());
            }
        }
        running.decrementAndGet();
    }

    private void count(Throwable failure) {
        if (failure == null) {
            acknowledged.incrementAndGet();
        } else if (failure instanceof CompletionException) {
            count(failure.getCause());
        } else if (failure instanceof Overloaded overloaded && overloaded.outcome() == RequestOutcome.NOT_APPLIED) {
            refused.incrementAndGet();
        } else {
            // A server may close the connection of a request that it refuses before it has read the body.
            if (!(failure instanceof IOException)) {
                recordError(failure);
            }
            unknown.incrementAndGet();
        }
    }
}
