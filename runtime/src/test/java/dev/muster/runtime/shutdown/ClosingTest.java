package dev.muster.runtime.shutdown;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClosingTest {
    @Test
    void two_threads_that_close_keep_the_order_and_both_return_when_all_is_closed() throws InterruptedException {
        List<String> closed = new CopyOnWriteArrayList<>();
        CountDownLatch isFirstClosing = new CountDownLatch(1);
        CountDownLatch mayGoOn = new CountDownLatch(1);
        Closing closing = new Closing();
        closing.add(() -> closed.add("system"));
        closing.add(() -> {
            isFirstClosing.countDown();
            mayGoOn.await();
            closed.add("web");
        });
        Thread first = new Thread(closing::close);
        Thread hook = new Thread(closing::close);

        first.start();
        isFirstClosing.await();
        hook.start();
        await().atMost(1, TimeUnit.MINUTES)
                .until(() -> hook.getState() == Thread.State.BLOCKED || hook.getState() == Thread.State.TERMINATED);
        assertThat(closed).isEmpty();
        mayGoOn.countDown();
        hook.join();

        assertThat(closed).containsExactly("web", "system");
        first.join();
    }

    @Test
    void what_cannot_be_closed_holds_up_nothing() {
        List<String> closed = new CopyOnWriteArrayList<>();
        Closing closing = new Closing();
        closing.add(() -> closed.add("system"));
        closing.add(() -> {
            throw new IllegalStateException("stuck");
        });

        closing.close();
        closing.close();

        assertThat(closed).containsExactly("system");
    }
}
