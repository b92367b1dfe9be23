package dev.muster.persistence.plugin;

import dev.muster.persistence.JournalMetrics;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import scala.concurrent.Future;

/**
 * The base class of the durable state plugins. It provides Pekko's Java and Scala interfaces, serialization and
 * metrics.
 *
 * <p>Reading a state acquires the fence of its persistence id, as recovery from a journal does, and locks out the
 * previous writer. Only the entity itself may therefore read through this plugin. It must write with the same
 * {@code String} instance that it read with (see {@link HeldEpochs}), as Pekko's own behaviors do. Tags are dropped,
 * because the stores do not support queries by tag.
 */
public abstract class StateStorePlugin implements DurableStateStoreProvider {
    private final Serialization serialization;
    private final JournalMetrics metrics;
    private final LostWriteRegistry lostWrites;

    protected StateStorePlugin(ExtendedActorSystem system) {
        this.serialization = SerializationExtension.get(system);
        this.metrics = JournalMetrics.of(system);
        this.lostWrites = LostWriteRegistry.of(system);
    }

    /**
     * Locks out earlier writers of a persistence id by acquiring its fence, and returns its state, built with
     * {@link #toGetObjectResult}.
     */
    protected abstract CompletableFuture<GetObjectResult<Object>> acquireFenceAndRead(String persistenceId);

    /**
     * Stores a state, or deletes it if {@code state} is absent. Succeeds only if this store holds the fence and
     * {@code revision} is the next one.
     */
    protected abstract CompletableFuture<?> write(String persistenceId, long revision, SerializedValue state);

    /** Deletes the state regardless of its stored revision. */
    protected abstract CompletableFuture<?> delete(String persistenceId);

    protected final GetObjectResult<Object> toGetObjectResult(SerializedValue state, long revision) {
        return new GetObjectResult<>(Optional.ofNullable(state.deserialize(serialization)), revision);
    }

    @Override
    public final DurableStateUpdateStore<Object> javadslDurableStateStore() {
        return new JavaStateStore();
    }

    @Override
    public final org.apache.pekko.persistence.state.scaladsl.DurableStateUpdateStore<Object>
            scaladslDurableStateStore() {
        return new ScalaStateStore();
    }

    private CompletableFuture<GetObjectResult<Object>> recover(String persistenceId) {
        return lostWrites.recoverIfIntact(persistenceId, () -> acquireFenceAndRead(persistenceId));
    }

    private CompletableFuture<Done> upsert(String persistenceId, long revision, Object state) {
        SerializedValue serialized;
        try {
            serialized = SerializedValue.serialize(serialization, state);
        } catch (Exception unserializable) { // Any exception from a user's serializer rejects only this write.
            metrics.countRejected();
            return CompletableFuture.failedFuture(unserializable);
        }
        return recordMetrics(write(persistenceId, revision, serialized));
    }

    private CompletableFuture<Done> recordMetrics(CompletableFuture<?> write) {
        return lostWrites.reportLossOnFailure(write).handle((stored, failure) -> {
            if (failure == null) {
                metrics.countWrittenState();
                return Done.getInstance();
            }
            Throwable cause = PluginFutures.unwrap(failure);
            metrics.countFailure(cause);
            throw new CompletionException(cause);
        });
    }

    private final class JavaStateStore implements DurableStateUpdateStore<Object> {
        @Override
        public CompletionStage<GetObjectResult<Object>> getObject(String persistenceId) {
            return recover(persistenceId);
        }

        @Override
        public CompletionStage<Done> upsertObject(String persistenceId, long revision, Object value, String tag) {
            return upsert(persistenceId, revision, value);
        }

        @Override
        @Deprecated
        public CompletionStage<Done> deleteObject(String persistenceId) {
            return recordMetrics(delete(persistenceId));
        }

        @Override
        public CompletionStage<Done> deleteObject(String persistenceId, long revision) {
            return recordMetrics(write(persistenceId, revision, SerializedValue.ABSENT));
        }
    }

    private final class ScalaStateStore
            implements org.apache.pekko.persistence.state.scaladsl.DurableStateUpdateStore<Object> {
        @Override
        public Future<org.apache.pekko.persistence.state.scaladsl.GetObjectResult<Object>> getObject(
                String persistenceId) {
            return PluginFutures.toScala(recover(persistenceId).thenApply(GetObjectResult::toScala));
        }

        @Override
        public Future<Done> upsertObject(String persistenceId, long revision, Object value, String tag) {
            return PluginFutures.toScala(upsert(persistenceId, revision, value));
        }

        @Override
        @Deprecated
        public Future<Done> deleteObject(String persistenceId) {
            return PluginFutures.toScala(recordMetrics(delete(persistenceId)));
        }

        @Override
        public Future<Done> deleteObject(String persistenceId, long revision) {
            return PluginFutures.toScala(recordMetrics(write(persistenceId, revision, SerializedValue.ABSENT)));
        }
    }
}
