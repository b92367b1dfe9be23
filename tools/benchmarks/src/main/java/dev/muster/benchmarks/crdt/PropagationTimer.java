package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.process.NamedValues;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** When numbered things were done on one node, or seen on another: instants of the machine's clock, which all processes share. */
final class PropagationTimer {
    /** The time of what was not seen. */
    private static final long NEVER = Long.MAX_VALUE;

    private static final String PARAM_NAME = "times";

    private PropagationTimer() {}

    /** Does so many things at this pace and notes when each began. */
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
     * Looks for so many things until all were seen or the time is over, and notes when each was.
     *
     * @param visibilitySnapshot looks at what is there now, once for all things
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

    /** Milliseconds from each begin until the last node saw it; infinite for what some node did not see. */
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
