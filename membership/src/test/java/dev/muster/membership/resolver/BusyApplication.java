package dev.muster.membership.resolver;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.ActorSystem;

/**
 * Simulates an application that blocks all threads of Pekko's default and blocking I/O dispatchers until it is closed.
 */
public final class BusyApplication implements AutoCloseable {
    private static final List<String> DISPATCHERS =
            List.of("pekko.actor.default-dispatcher", "pekko.actor.default-blocking-io-dispatcher");
    /** Exceeds the thread count of either dispatcher. */
    private static final int TASKS = 100;

    private final CountDownLatch end = new CountDownLatch(1);

    public void block(ActorSystem system) {
        for (String name : DISPATCHERS) {
            Executor dispatcher = system.dispatchers().lookup(name);
            for (int task = 0; task < TASKS; task++) {
                dispatcher.execute(this::awaitEnd);
            }
        }
    }

    private void awaitEnd() {
        try {
            end.await();
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        end.countDown();
    }
}
