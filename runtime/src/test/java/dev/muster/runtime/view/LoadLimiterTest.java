package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.threads.Platform;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.Executor;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.Test;

/** Twelve views load without end from a store whose speed the test sets, in virtual time. */
class LoadLimiterTest implements LoadLimiter.Host {
    private static final long MILLI = 1_000_000;

    private final LoadLimiter limiter = LoadLimiter.forBackground();
    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::dueNanos).thenComparingLong(Task::number));
    private final int[] loadsByView = new int[12];
    private long nowNanos;
    private long taskCount;
    private int reading;
    private int mostReading;

    /** The time of a read, given the number of reads in the store. */
    private LongUnaryOperator readNanos = reads -> 20 * MILLI;

    private record Task(long dueNanos, long number, Runnable action) {}

    @Test
    void a_distant_store_that_reads_in_parallel_gets_many_loads_and_every_view_its_share() {
        startViews();

        advance(Duration.ofSeconds(20));

        assertThat(mostReading).isEqualTo(16);
        for (int loads : loadsByView) {
            assertThat(loads).isBetween(loadsByView[0] - 1, loadsByView[0] + 1);
        }
    }

    @Test
    void the_bound_shrinks_when_reads_queue_and_grows_again_afterward() {
        startViews();
        advance(Duration.ofSeconds(20));

        readNanos = reads -> reads * 10 * MILLI;
        advance(Duration.ofSeconds(10));
        advance(Duration.ofSeconds(60));
        int whileSlow = mostReading;
        readNanos = reads -> 20 * MILLI;
        advance(Duration.ofSeconds(20));

        assertThat(whileSlow).isLessThanOrEqualTo(3);
        assertThat(mostReading).isEqualTo(16);
    }

    @Test
    void a_store_that_hangs_gets_no_further_loads() {
        readNanos = reads -> Duration.ofHours(1).toNanos();
        startViews();

        advance(Duration.ofMinutes(1));

        assertThat(mostReading).isEqualTo(3);
    }

    @Test
    void loads_that_are_blocked_in_the_application_hold_no_slots() {
        for (int blocked = 0; blocked < 10; blocked++) {
            limiter.claim(this, slot -> {});
        }
        startViews();

        advance(Duration.ofSeconds(10));

        assertThat(loadsByView).doesNotContain(0);
    }

    private void startViews() {
        for (int view = 0; view < loadsByView.length; view++) {
            load(view);
        }
    }

    private void load(int view) {
        limiter.claim(this, slot -> {
            slot.setReading(true);
            mostReading = Math.max(mostReading, ++reading);
            schedule(Duration.ofNanos(readNanos.applyAsLong(reading)), () -> {
                reading--;
                loadsByView[view]++;
                slot.setReading(false);
                slot.release();
            });
            load(view);
        });
    }

    private void advance(Duration time) {
        mostReading = reading;
        long endNanos = nowNanos + time.toNanos();
        while (!tasks.isEmpty() && tasks.peek().dueNanos() <= endNanos) {
            Task task = tasks.remove();
            nowNanos = task.dueNanos();
            task.action().run();
        }
        nowNanos = endNanos;
    }

    @Override
    public boolean isServingRequests() {
        return true;
    }

    @Override
    public Platform platform() {
        return (Platform) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Platform.class}, (proxy, method, arguments) -> nowNanos);
    }

    @Override
    public Executor executor() {
        return task -> schedule(Duration.ZERO, task);
    }

    @Override
    public void schedule(Duration delay, Runnable task) {
        tasks.add(new Task(nowNanos + delay.toNanos(), taskCount++, task));
    }
}
