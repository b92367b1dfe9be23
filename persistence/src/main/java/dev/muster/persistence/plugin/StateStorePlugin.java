package dev.muster.persistence.plugin;

import dev.muster.persistence.JournalMetrics;
import dev.muster.persistence.store.SerializedValue;
import dev.muster.persistence.store.States;
import dev.muster.persistence.store.Store;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import scala.concurrent.Future;

/**
 * The Pekko durable state store on a {@link Store}, with both of Pekko's interfaces, for Java and for Scala.
 *
 * <p>Reading a state acquires the fence of its persistence id, as recovery from a journal does, and locks out the
 * previous writer. Only the entity itself may therefore read through this plugin. It must write with the same
 * {@code String} instance that it read with (see {@link HeldStateFences}), as Pekko's own behaviors do. Tags are
 * dropped, because the stores do not support queries by tag.
 */
public abstract class StateStorePlugin implements DurableStateStoreProvider {
    private final Serialization serialization;
    private final JournalMetrics metrics;
    private final LostWriteRegistry lostWrites;

    private final States states;
    private final Executor dispatcher;
    private final HeldStateFences heldFences = new HeldStateFences();

    protected StateStorePlugin(ExtendedActorSystem system, Store store) {
        this.serialization = SerializationExtension.get(system);
        this.metrics = JournalMetrics.of(system);
        this.lostWrites = LostWriteRegistry.of(system);
        this.states = store.states();
        this.dispatcher = system.dispatcher();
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
        return lostWrites
                .recoverIfIntact(persistenceId, () -> states.acquireFence(persistenceId))
                .thenApplyAsync(
                        fenced -> {
                            heldFences.recordAcquired(persistenceId, fenced.fence());
                            return new GetObjectResult<>(
                                    Optional.ofNullable(fenced.state().deserialize(serialization)),
                                    fenced.fence().revision());
                        },
                        dispatcher);
    }

    private CompletableFuture<?> write(String persistenceId, long revision, SerializedValue state) {
        return states.write(persistenceId, heldFences.fenceOf(persistenceId), revision, state)
                .thenRun(() -> heldFences.recordAcknowledgedRevision(persistenceId, revision));
    }

    /** Deletes the state regardless of its stored revision. */
    private CompletableFuture<?> delete(String persistenceId) {
        return states.readRevision(persistenceId)
                .thenCompose(revision -> write(persistenceId, revision + 1, SerializedValue.ABSENT));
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
