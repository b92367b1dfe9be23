package dev.muster.persistence.plugin;

import dev.muster.membership.store.Store;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;

/**
 * The Pekko durable state store on a {@link Store}, with both of Pekko's interfaces, for Java and for Scala.
 *
 * <p>Reading a state acquires the fence of its persistence id, as recovery from a journal does, and locks out the
 * previous writer. Only the entity itself may therefore read through this plugin. It must write with the same
 * {@code String} instance that it read with (see {@link HeldStateFences}), as Pekko's own behaviors do. A write with a
 * tag {@linkplain TagPolicy fails}.
 */
public abstract class StateStorePlugin implements DurableStateStoreProvider {
    private final Store store;
    private final HeldStateFences heldFences = new HeldStateFences();
    private final TagPolicy tagPolicy;

    protected StateStorePlugin(ActorSystem system, Store store) {
        this.tagPolicy = new TagPolicy(system.settings().config());
        this.store = store;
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
        return store.acquireState(persistenceId).thenApply(acquired -> {
            heldFences.recordAcquired(persistenceId, acquired.fence());
            return new GetObjectResult<>(acquired.value(), acquired.revision());
        });
    }

    /** Replaces the state, or deletes it if {@code state} is null. */
    private CompletableFuture<Done> write(String persistenceId, long revision, @Nullable Object state) {
        return store.writeState(persistenceId, heldFences.fenceOf(persistenceId), revision, state)
                .thenApply(stored -> {
                    heldFences.recordAcknowledgedRevision(persistenceId, revision);
                    return Done.getInstance();
                });
    }

    /** Fails for a null state, which the store would take for a deletion. */
    private CompletableFuture<Done> upsert(
            String persistenceId, long revision, @Nullable Object state, @Nullable String tag) {
        if (state == null) {
            return CompletableFuture.failedFuture(
                    new IllegalArgumentException("the state of [" + persistenceId + "] must not be null"));
        }
        Optional<Exception> refusal =
                tag == null || tag.isEmpty() ? Optional.empty() : tagPolicy.refusalOf(persistenceId, state);
        return refusal.isPresent()
                ? CompletableFuture.failedFuture(refusal.get())
                : write(persistenceId, revision, state);
    }

    /** Deletes the state regardless of its stored revision. */
    private CompletableFuture<Done> delete(String persistenceId) {
        return store.readStateRevision(persistenceId).thenCompose(revision -> write(persistenceId, revision + 1, null));
    }

    private final class JavaStateStore implements DurableStateUpdateStore<Object> {
        @Override
        public CompletionStage<GetObjectResult<Object>> getObject(String persistenceId) {
            return recover(persistenceId);
        }

        @Override
        public CompletionStage<Done> upsertObject(String persistenceId, long revision, Object value, String tag) {
            return upsert(persistenceId, revision, value, tag);
        }

        @Override
        @Deprecated
        public CompletionStage<Done> deleteObject(String persistenceId) {
            return delete(persistenceId);
        }

        @Override
        public CompletionStage<Done> deleteObject(String persistenceId, long revision) {
            return write(persistenceId, revision, null);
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
            return PluginFutures.toScala(upsert(persistenceId, revision, value, tag));
        }

        @Override
        @Deprecated
        public Future<Done> deleteObject(String persistenceId) {
            return PluginFutures.toScala(delete(persistenceId));
        }

        @Override
        public Future<Done> deleteObject(String persistenceId, long revision) {
            return PluginFutures.toScala(write(persistenceId, revision, null));
        }
    }
}
