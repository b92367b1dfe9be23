package dev.muster.benchmarks.crdt;

import dev.muster.benchmarks.process.Words;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** When numbered things were done on one node, or seen on another: instants of the machine's clock, which all processes share. */
final class Times {
    /** The time of what was not seen. */
    private static final long NEVER = Long.MAX_VALUE;

    private static final String NAME = "times";

    private Times() {}

    /** Does so many things at this pace and notes when each began. */
    static Words doing(int count, int perSecond, Consumer<Integer> action) throws InterruptedException {
        long[] times = new long[count];
        long dueNanos = System.nanoTime();
        for (int number = 0; number < count; number++) {
            Thread.sleep(Math.max(0, (dueNanos - System.nanoTime()) / 1_000_000));
            times[number] = System.nanoTime();
            action.accept(number);
            dueNanos += 1_000_000_000L / perSecond;
        }
        return words(times);
    }

    /**
     * Looks for so many things until all were seen or the time is over, and notes when each was.
     *
     * @param looking looks at what is there now, once for all things
     */
    static Words seeing(int count, Duration limit, Supplier<IntPredicate> looking) {
        long[] times = new long[count];
        Arrays.fill(times, NEVER);
        int[] left = {count};
        Member.await(limit, () -> {
            IntPredicate isThere = looking.get();
            for (int number = 0; number < count; number++) {
                if (times[number] == NEVER && isThere.test(number)) {
                    times[number] = System.nanoTime();
                    left[0]--;
                }
            }
            return left[0] == 0;
        });
        return words(times);
    }

    /** Milliseconds from each begin until the last node saw it; infinite for what some node did not see. */
    static double[] delays(Words begun, List<Words> seen) {
        long[] begins = times(begun);
        double[] delays = new double[begins.length];
        for (Words node : seen) {
            long[] ends = times(node);
            for (int number = 0; number < begins.length; number++) {
                double delay = ends[number] == NEVER ? Double.POSITIVE_INFINITY : (ends[number] - begins[number]) / 1e6;
                delays[number] = Math.max(delays[number], delay);
            }
        }
        return delays;
    }

    static Words words(long... times) {
        return Words.none()
                .with(NAME, Arrays.stream(times).mapToObj(Long::toString).collect(Collectors.joining(",")));
    }

    private static long[] times(Words words) {
        return Arrays.stream(words.text(NAME).split(",", -1))
                .mapToLong(Long::parseLong)
                .toArray();
    }
}
