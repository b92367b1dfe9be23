package dev.muster.faults.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
@Tag("extended")
class ResourceCleanupTest {
    private final CountDownLatch end = new CountDownLatch(1);

    @Test
    void an_interrupt_does_not_end_the_join_and_is_preserved() throws Exception {
        Thread ending = started();
        AtomicBoolean hasEnded = new AtomicBoolean();
        AtomicBoolean isInterrupted = new AtomicBoolean();
        Thread waiting = new Thread(() -> {
            hasEnded.set(ResourceCleanup.joinUninterruptibly(ending, 20));
            isInterrupted.set(Thread.currentThread().isInterrupted());
        });
        waiting.start();

        waiting.interrupt();
        waiting.join(200);
        assertThat(waiting.isAlive()).isTrue();
        end.countDown();
        waiting.join();

        assertThat(hasEnded).isTrue();
        assertThat(isInterrupted).isTrue();
    }

    @Test
    void the_join_times_out_if_the_thread_does_not_exit() {
        Thread ending = started();

        assertThat(ResourceCleanup.joinUninterruptibly(ending, 0)).isFalse();
        end.countDown();
        assertThat(ResourceCleanup.joinUninterruptibly(ending, 20)).isTrue();
    }

    private Thread started() {
        Thread thread = new Thread(() -> {
            try {
                end.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        thread.setDaemon(true);
        thread.start();
        return thread;
    }
}
