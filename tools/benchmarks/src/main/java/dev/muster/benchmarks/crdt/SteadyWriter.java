package dev.muster.benchmarks.crdt;

import dev.muster.crdt.CounterHandle;
import dev.muster.crdt.SetHandle;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Writes at a fixed rate on a thread of its own. Each step adds a new element to a set, removes the element that was
 * added {@link #WINDOW} steps earlier, and increments a counter. The number of steps therefore determines the result.
 */
final class SteadyWriter {
    /** The number of elements that one writer keeps in the set. */
    static final int WINDOW = 20;

    /** Each writer has this many element indexes. They are negative, and so differ from those of a prefilled set. */
    private static final int INDEXES_PER_WRITER = 100_000_000;

    private final CompletableFuture<Integer> completedSteps;
    private volatile boolean isStopped;

    /** Starts writing. Each writer of a set needs a different {@code writerIndex}. */
    SteadyWriter(int writerIndex, int stepsPerSecond, SetHandle<String> set, CounterHandle counter) {
        completedSteps = CompletableFuture.supplyAsync(
                () -> writeUntilStopped(writerIndex, stepsPerSecond, set, counter),
                task -> new Thread(task, "steady-writer").start());
    }

    /** Returns the elements that a writer has left in the set after this many steps. */
    static List<String> liveElements(int writerIndex, int steps) {
        return IntStream.range(Math.max(0, steps - WINDOW), steps)
                .mapToObj(step -> element(writerIndex, step))
                .toList();
    }

    /** Stops writing and returns the number of steps, or throws if a write has failed. */
    int stop() {
        isStopped = true;
        return completedSteps.join();
    }

    private int writeUntilStopped(int writerIndex, int stepsPerSecond, SetHandle<String> set, CounterHandle counter) {
        long startNanos = System.nanoTime();
        int steps = 0;
        while (!isStopped) {
            set.add(element(writerIndex, steps));
            if (steps >= WINDOW) {
                set.remove(element(writerIndex, steps - WINDOW));
            }
            counter.increment();
            steps++;
            LockSupport.parkNanos(startNanos + steps * 1_000_000_000L / stepsPerSecond - System.nanoTime());
        }
        return steps;
    }

    private static String element(int writerIndex, int step) {
        return CrdtTestData.element(-1 - writerIndex * INDEXES_PER_WRITER - step);
    }
}
