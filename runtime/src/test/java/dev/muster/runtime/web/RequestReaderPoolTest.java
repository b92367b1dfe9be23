package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class RequestReaderPoolTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final RequestReaderPool readers = new RequestReaderPool(Thread::new);
    private final CountDownLatch never = new CountDownLatch(1);
    private final AtomicInteger begun = new AtomicInteger();
    private final AtomicInteger cutOff = new AtomicInteger();

    @AfterEach
    void stop() {
        readers.close();
    }

    private void readForever() {
        begun.incrementAndGet();
        try {
            never.await();
        } catch (InterruptedException madeWay) {
            cutOff.incrementAndGet();
        }
    }

    @Test
    void a_request_is_read_next_to_two_hundred_stalled_ones_without_evicting_any() throws Exception {
        for (int i = 0; i < 200; i++) {
            readers.execute(this::readForever);
        }
        CountDownLatch next = new CountDownLatch(1);

        readers.execute(next::countDown);

        assertThat(next.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        assertThat(cutOff).hasValue(0);
    }

    @Test
    void a_request_is_rejected_when_the_queue_is_full_or_no_thread_can_start() {
        for (int i = 0; i < RequestReaderPool.MAX_THREADS + RequestReaderPool.MAX_QUEUED_REQUESTS; i++) {
            readers.execute(this::readForever);
        }
        RequestReaderPool threadless = new RequestReaderPool(task -> {
            throw new OutOfMemoryError("unable to create native thread");
        });

        assertThatThrownBy(() -> readers.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
        assertThatThrownBy(() -> threadless.execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
    }

    @Test
    void slow_readers_are_evicted_early_only_when_requests_are_queued() throws Exception {
        for (int i = 0; i < RequestReaderPool.MAX_THREADS; i++) {
            readers.execute(this::readForever);
        }
        await().atMost(PATIENCE).until(() -> begun.get() == RequestReaderPool.MAX_THREADS);
        readers.interruptOverdueReaders(System.nanoTime() + 2 * RequestReaderPool.READ_TIMEOUT_UNDER_LOAD_NANOS);
        CountDownLatch next = new CountDownLatch(1);
        readers.execute(next::countDown);
        assertThat(cutOff).hasValue(0);

        readers.interruptOverdueReaders(System.nanoTime() + 2 * RequestReaderPool.READ_TIMEOUT_UNDER_LOAD_NANOS);

        assertThat(next.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void a_completely_read_request_is_not_interrupted() throws Exception {
        for (int i = 0; i < RequestReaderPool.MAX_THREADS; i++) {
            readers.execute(() -> {
                readers.markRequestRead();
                readForever();
            });
        }
        await().atMost(PATIENCE).until(() -> begun.get() == RequestReaderPool.MAX_THREADS);
        CountDownLatch next = new CountDownLatch(1);
        readers.execute(next::countDown);

        readers.interruptOverdueReaders(System.nanoTime() + 2 * RequestReaderPool.READ_TIMEOUT_UNDER_LOAD_NANOS);
        never.countDown();

        assertThat(next.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
        assertThat(cutOff).hasValue(0);
    }

    @Test
    void a_request_times_out_after_ten_seconds_even_if_the_queue_is_empty() {
        readers.execute(this::readForever);
        await().atMost(PATIENCE).until(() -> begun.get() == 1);

        readers.interruptOverdueReaders(System.nanoTime() + RequestReaderPool.READ_TIMEOUT_NANOS + 1);

        await().atMost(PATIENCE).until(() -> cutOff.get() == 1);
    }
}
