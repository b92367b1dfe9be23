package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Records when numbered updates are made on one node and when they become visible on others. Timestamps come from
 * {@code System.nanoTime()}, which all processes on the machine share.
 */
final class PropagationTimer {
    /** The timestamp of an update that never became visible. */
    private static final long NEVER = Long.MAX_VALUE;

    private static final String PARAM_NAME = "times";

    private PropagationTimer() {}

    /** Runs the action {@code count} times at a fixed rate and returns the start time of each call. */
    static NamedValues runAtFixedRate(int count, int perSecond, Consumer<Integer> action) throws InterruptedException {
        long[] times = new long[count];
        long dueNanos = System.nanoTime();
        for (int index = 0; index < count; index++) {
            Thread.sleep(Math.max(0, (dueNanos - System.nanoTime()) / 1_000_000));
            times[index] = System.nanoTime();
            action.accept(index);
            dueNanos += 1_000_000_000L / perSecond;
        }
        return encode(times);
    }

    /**
     * Polls until all {@code count} updates are visible or the timeout expires, and returns the time at which each was
     * first seen.
     *
     * @param visibilitySnapshot reads the current state once per poll and returns a test for each update index
     */
    static NamedValues awaitVisible(int count, Duration timeout, Supplier<IntPredicate> visibilitySnapshot) {
        long[] times = new long[count];
        Arrays.fill(times, NEVER);
        int[] remaining = {count};
        CrdtClusterMember.pollUntil(timeout, () -> {
            IntPredicate isVisible = visibilitySnapshot.get();
            for (int index = 0; index < count; index++) {
                if (times[index] == NEVER && isVisible.test(index)) {
                    times[index] = System.nanoTime();
                    remaining[0]--;
                }
            }
            return remaining[0] == 0;
        });
        return encode(times);
    }

    /**
     * Returns, for each update, the milliseconds from its start until the last node saw it, or infinity if some node
     * never did.
     */
    static double[] delaysMillis(NamedValues startTimes, List<NamedValues> visibleTimesByNode) {
        long[] begins = decode(startTimes);
        double[] delays = new double[begins.length];
        for (NamedValues node : visibleTimesByNode) {
            long[] ends = decode(node);
            for (int index = 0; index < begins.length; index++) {
                double delay = ends[index] == NEVER ? Double.POSITIVE_INFINITY : (ends[index] - begins[index]) / 1e6;
                delays[index] = Math.max(delays[index], delay);
            }
        }
        return delays;
    }

    static NamedValues encode(long... times) {
        return NamedValues.empty()
                .with(PARAM_NAME, Arrays.stream(times).mapToObj(Long::toString).collect(Collectors.joining(",")));
    }

    private static long[] decode(NamedValues params) {
        return Arrays.stream(params.getString(PARAM_NAME).split(",", -1))
                .mapToLong(Long::parseLong)
                .toArray();
    }
}
