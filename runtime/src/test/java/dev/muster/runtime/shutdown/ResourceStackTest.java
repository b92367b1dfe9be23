package dev.muster.runtime.shutdown;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class ResourceStackTest {
    @Test
    void concurrent_close_calls_keep_the_order_and_return_when_everything_is_closed() throws InterruptedException {
        List<String> closed = new CopyOnWriteArrayList<>();
        CountDownLatch isFirstClosing = new CountDownLatch(1);
        CountDownLatch mayGoOn = new CountDownLatch(1);
        ResourceStack resources = new ResourceStack();
        resources.add(() -> closed.add("system"));
        resources.add(() -> {
            isFirstClosing.countDown();
            mayGoOn.await();
            closed.add("web");
        });
        Thread first = new Thread(resources::close);
        Thread hook = new Thread(resources::close);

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
    void a_resource_that_fails_to_close_does_not_affect_the_others() {
        List<String> closed = new CopyOnWriteArrayList<>();
        ResourceStack resources = new ResourceStack();
        resources.add(() -> closed.add("system"));
        resources.add(() -> {
            throw new IllegalStateException("stuck");
        });

        resources.close();
        resources.close();

        assertThat(closed).containsExactly("system");
    }
}
