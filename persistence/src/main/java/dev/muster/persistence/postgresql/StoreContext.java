package dev.muster.persistence.postgresql;

import dev.muster.persistence.postgresql.connection.Database;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.pekko.serialization.Serialization;

/**
 * What the parts of one actor system's store share.
 *
 * @param executor runs deserializers, which are user code and must stay off the connections' threads
 */
record StoreContext(Database database, LogMaintainer log, Serialization serialization, Executor executor) {
    /** Starts an operation, and returns a failed future if it rejects its arguments. */
    static <T> CompletableFuture<T> failIfInvalid(Supplier<CompletableFuture<T>> operation) {
        try {
            return operation.get();
        } catch (IllegalArgumentException invalid) {
            return CompletableFuture.failedFuture(invalid);
        }
    }
}
