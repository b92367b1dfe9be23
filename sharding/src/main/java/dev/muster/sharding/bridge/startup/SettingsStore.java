package dev.muster.sharding.bridge.startup;

import dev.muster.entities.journal.SystemStore;
import dev.muster.entities.storage.StoredState;
import dev.muster.membership.store.AcquiredState;
import dev.muster.membership.store.Store;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.ActorSystem;

/**
 * Keeps the {@link SettingsRecord} in the durable state store, under a persistence id that no entity can have. It is
 * stored as a string. Releases up to bd94942b2 stored a {@link StoredState}, and fail at anything else, so each write
 * also sets the {@link UpgradeLock}. All methods block.
 */
final class SettingsStore {
    private static final String PERSISTENCE_ID = "muster settings|";
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int MAX_BACKOFF_MILLIS = 200;

    private final ActorSystem system;
    private final StoreScanner scanner;

    SettingsStore(ActorSystem system, StoreScanner scanner) {
        this.system = system;
        this.scanner = scanner;
    }

    /** Reads the record without taking its write fence. */
    SettingsRecord read() {
        return readValue().map(SettingsStore::decode).orElse(SettingsRecord.EMPTY);
    }

    /** Returns the record if it still has the form that releases up to bd94942b2 can read. */
    Optional<SettingsRecord> readOldForm() {
        return readValue().filter(StoredState.class::isInstance).map(SettingsStore::decode);
    }

    /** Stores the record in the current form, unless it has that form. */
    void requireCurrentForm() {
        withRetries(() ->
                readValue().filter(String.class::isInstance).orElseGet(() -> readAndReplace(UnaryOperator.identity())));
    }

    private Optional<Object> readValue() {
        return withRetries(() -> scanner.readValue(PERSISTENCE_ID));
    }

    /**
     * Updates the record atomically, and skips the write if {@code change} leaves it unchanged. The function may run
     * several times.
     */
    void update(UnaryOperator<SettingsRecord> change) {
        withRetries(() -> {
            SettingsRecord current = read();
            return change.apply(current).equals(current) ? current : readAndReplace(change);
        });
    }

    /** This read takes the write fence, so the write fails if another node has taken the fence since. */
    private SettingsRecord readAndReplace(UnaryOperator<SettingsRecord> change) {
        Store store = SystemStore.of(system).store();
        AcquiredState found = await(store.acquireState(PERSISTENCE_ID));
        SettingsRecord next =
                change.apply(found.value().map(SettingsStore::decode).orElse(SettingsRecord.EMPTY));
        await(store.writeState(PERSISTENCE_ID, found.fence(), found.revision() + 1, next.toText()));
        return next;
    }

    private static SettingsRecord decode(Object value) {
        return SettingsRecord.parse(
                value instanceof StoredState old
                        ? new String(old.state().cbor().bytes(), StandardCharsets.UTF_8)
                        : (String) value);
    }

    /**
     * Retries because nodes that start together take the fence from each other, and because the store may still be
     * starting.
     */
    static <T> T withRetries(Supplier<T> attempt) {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            try {
                return attempt.get();
            } catch (IllegalStateException failure) {
                if (System.nanoTime() - deadlineNanos >= 0) {
                    throw newStartupFailure(failure);
                }
            }
            try {
                Thread.sleep(ThreadLocalRandom.current().nextInt(MAX_BACKOFF_MILLIS));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new StartupRejectedException("Startup was interrupted while reading the stored settings", e);
            }
        }
    }

    private static StartupRejectedException newStartupFailure(IllegalStateException failure) {
        return new StartupRejectedException(
                "Failed to access the stored settings for " + TIMEOUT.toSeconds()
                        + " s; check that the store is reachable: " + failure.getMessage(),
                failure);
    }

    static <T> T await(CompletionStage<T> stage) {
        try {
            return stage.toCompletableFuture().get(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException(String.valueOf(e.getCause() == null ? e : e.getCause()), e);
        }
    }
}
