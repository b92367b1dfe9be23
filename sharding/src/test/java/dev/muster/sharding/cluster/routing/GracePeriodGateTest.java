package dev.muster.sharding.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("extended")
class GracePeriodGateTest {
    private static final int SENDERS = 3;
    private static final int PERIODS = 2_000;

    private final GracePeriodGate gate = new GracePeriodGate();
    private final List<String> ran = new ArrayList<>();

    @Test
    void a_callback_runs_immediately_when_the_gate_is_empty() {
        gate.afterGracePeriod(() -> ran.add("a"));

        assertThat(ran).containsExactly("a");
    }

    @Test
    void a_callback_runs_when_the_last_thread_has_left() {
        int first = gate.enter();
        int second = gate.enter();
        gate.afterGracePeriod(() -> ran.add("a"));

        gate.exit(first);
        assertThat(ran).isEmpty();
        gate.exit(second);
        assertThat(ran).containsExactly("a");
    }

    @Test
    void a_callback_does_not_wait_for_threads_that_entered_later() {
        int early = gate.enter();
        gate.afterGracePeriod(() -> ran.add("a"));
        gate.enter();

        gate.exit(early);

        assertThat(ran).containsExactly("a");
    }

    @Test
    void a_callback_added_during_a_period_waits_for_threads_that_entered_during_it() {
        int early = gate.enter();
        gate.afterGracePeriod(() -> ran.add("a"));
        int late = gate.enter();
        gate.afterGracePeriod(() -> ran.add("b"));
        gate.afterGracePeriod(() -> ran.add("c"));

        gate.exit(early);
        assertThat(ran).containsExactly("a");
        gate.exit(late);
        assertThat(ran).containsExactly("a", "b", "c");
    }

    @Test
    void a_callback_may_register_another_callback() {
        gate.afterGracePeriod(() -> gate.afterGracePeriod(() -> ran.add("inner")));

        assertThat(ran).containsExactly("inner");
    }

    @Test
    @Timeout(600)
    void no_thread_still_uses_the_old_state_when_the_callback_runs() throws InterruptedException {
        Race race = new Race(gate::enter, gate::exit, gate::afterGracePeriod);

        race.run();

        assertThat(race.late).hasValue(0);
        assertThat(race.calls).hasValue(PERIODS);
    }

    @Test
    @Timeout(600)
    void detects_a_faulty_gate_that_runs_the_callback_immediately() throws InterruptedException {
        Race race = new Race(gate::enter, gate::exit, Runnable::run);

        while (race.late.get() == 0) {
            race.run();
        }
    }

    /**
     * Senders read a state inside the gate, while a writer replaces it and retires the previous state after a grace
     * period.
     */
    private static final class Race {
        private final AtomicLong late = new AtomicLong();
        private final AtomicLong calls = new AtomicLong();
        private final AtomicBoolean over = new AtomicBoolean();
        private final Entry entry;
        private final Exit exit;
        private final Grace grace;
        private volatile long state;
        private volatile long dead = -1;

        private interface Entry {
            int enter();
        }

        private interface Exit {
            void exit(int ticket);
        }

        private interface Grace {
            void afterAll(Runnable call);
        }

        Race(Entry entry, Exit exit, Grace grace) {
            this.entry = entry;
            this.exit = exit;
            this.grace = grace;
        }

        void run() throws InterruptedException {
            over.set(false);
            List<Thread> threads = new ArrayList<>();
            for (int i = 0; i < SENDERS; i++) {
                threads.add(new Thread(this::send, "sender-" + i));
            }
            threads.forEach(Thread::start);
            for (int period = 0; period < PERIODS; period++) {
                change(state + 1);
            }
            over.set(true);
            for (Thread thread : threads) {
                thread.join();
            }
        }

        @SuppressWarnings("ThreadPriorityCheck") // gives the writer time between the read and the use
        private void send() {
            while (!over.get()) {
                int ticket = entry.enter();
                long seen = state;
                Thread.yield();
                if (dead >= seen) {
                    late.incrementAndGet();
                }
                exit.exit(ticket);
            }
        }

        private void change(long next) throws InterruptedException {
            CountDownLatch left = new CountDownLatch(1);
            state = next;
            grace.afterAll(() -> {
                dead = next - 1;
                calls.incrementAndGet();
                left.countDown();
            });
            left.await();
        }
    }
}
