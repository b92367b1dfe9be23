package dev.muster.runtime.admin;

import dev.muster.persistence.reading.StoreReader;
import dev.muster.runtime.store.NodeStore;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;

/** Gives the admin routes of one node bounded access to the store. Thread safe; calls block. */
final class AdminStoreReads {
    /** Keeps admin reads from starving entity recovery, which uses the same store. */
    private static final int MAX_CONCURRENT_READS = 4;

    /**
     * Longer than a permit is held by a request that follows events on Cassandra and waits for the next second to
     * complete.
     */
    private static final Duration READ_PERMIT_TIMEOUT = Duration.ofMillis(1500);

    private final ActorSystem<?> system;
    private final Semaphore readPermits = new Semaphore(MAX_CONCURRENT_READS, true);

    AdminStoreReads(ActorSystem<?> system) {
        this.system = system;
    }

    /** Runs a task with a new reader. Throws {@link AdminRequestException} if the store is busy or fails. */
    <T> T withReader(Function<StoreReader, T> task) {
        if (!tryAcquireReadPermit()) {
            throw new AdminRequestException(
                    503, "this node is already reading the store for " + MAX_CONCURRENT_READS + " requests; try again");
        }
        try (StoreReader store = openReader()) {
            return task.apply(store);
        } catch (IllegalStateException failed) {
            throw new AdminRequestException(503, String.valueOf(failed.getMessage()));
        } finally {
            readPermits.release();
        }
    }

    private boolean tryAcquireReadPermit() {
        try {
            return readPermits.tryAcquire(READ_PERMIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private StoreReader openReader() {
        return NodeStore.open(system).openReader();
    }
}
