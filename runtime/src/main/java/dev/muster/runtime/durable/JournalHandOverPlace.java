package dev.muster.runtime.durable;

import dev.muster.crdt.handover.HandOverPlace;
import dev.muster.entities.journal.JournalSession;
import dev.muster.entities.journal.SystemStore;
import dev.muster.membership.retry.Backoff;
import dev.muster.sharding.bridge.startup.StoreView;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Keeps the hand-overs of a cluster as the events of a single persistence id. Reading takes no fence. A writer that
 * loses the fence to another one starts over, so its chunks may be there twice. Thread safe.
 */
public final class JournalHandOverPlace implements HandOverPlace {
    /** Below the timeout of the shutdown phase. */
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private static final Backoff RETRIES =
            Backoff.doubling(Duration.ofMillis(20).toNanos(), 4);

    private final ClassicActorSystemProvider system;
    private final Supplier<StoreView> views;
    private final String persistenceId;

    public JournalHandOverPlace(ClassicActorSystemProvider system, Supplier<StoreView> views, String clusterName) {
        this.system = system;
        this.views = views;
        this.persistenceId = "muster:hand-overs:" + clusterName;
    }

    @Override
    public void put(long replica, List<byte[]> chunks) throws IOException {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        for (int attempt = 1; ; attempt++) {
            try {
                withFence(deadlineNanos, (session, highest) -> {
                    CompletableFuture<?> appended = CompletableFuture.completedFuture(true);
                    for (int index = 0; index < chunks.size(); index++) {
                        long sequenceNr = highest + 1 + index;
                        List<byte[]> chunk = List.of(chunks.get(index));
                        appended = appended.thenCompose(previous -> session.append(sequenceNr, chunk));
                    }
                    return appended;
                });
                return;
            } catch (IOException failure) {
                if (System.nanoTime() - deadlineNanos >= 0
                        || Thread.currentThread().isInterrupted()) {
                    throw failure;
                }
                LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(RETRIES.delayNanos(attempt)));
            }
        }
    }

    @Override
    public List<Batch> read() {
        try (StoreView view = views.get()) {
            long last = view.readHighestSequenceNr(persistenceId);
            List<byte[]> chunks = new ArrayList<>();
            if (last > 0) {
                view.replay(persistenceId, 1, last, event -> chunks.add((byte[]) event.payload()));
            }
            // Under the fence, a writer has either appended nothing since, or has to start over.
            Deletion deletion = () -> withFence(
                    System.nanoTime() + TIMEOUT.toNanos(),
                    (session, highest) -> highest == last
                            ? session.deleteTo(last)
                            : CompletableFuture.failedFuture(new IOException("a hand-over was added")));
            return chunks.isEmpty() ? List.of() : List.of(new Batch(chunks, deletion));
        }
    }

    /** Runs an operation, which gets the highest sequence number, and waits for it. */
    private void withFence(long deadlineNanos, BiFunction<JournalSession, Long, CompletableFuture<?>> operation)
            throws IOException {
        JournalSession session = SystemStore.of(system).openBookkeepingJournal(persistenceId);
        try {
            session.loadSnapshot()
                    .thenCompose(none -> session.replay(1, entry -> {}))
                    .thenCompose(highest -> operation.apply(session, highest))
                    .get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException(interrupted);
        } catch (ExecutionException | TimeoutException failure) {
            throw new IOException(failure);
        } finally {
            session.close();
        }
    }

    @Override
    public String description() {
        return "the store";
    }
}
