package dev.muster.sharding.storage;

import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.PreservedComponents;
import dev.muster.sharding.delivery.DeliveryRecord;
import dev.muster.sharding.threads.Platform;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.jspecify.annotations.Nullable;

/**
 * Stores an entity's whole state in Pekko's durable state store. Each write carries the previous revision plus one, so
 * the store rejects it if another writer came in between.
 */
final class StateStorage implements EntityStorage {
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);

    private final Client entity;
    private final TypeStorage type;
    private final DurableStateUpdateStore<Object> store;
    private final Platform platform;
    private final String persistenceId;
    private long revision;
    /**
     * The fields of the recovered state that only another release knows. They are copied into every state that this
     * node stores during a rollout.
     */
    private PreservedComponents keptComponents = PreservedComponents.NONE;

    StateStorage(Client entity, TypeStorage type, DurableStateUpdateStore<Object> store, Platform platform) {
        this.platform = platform;
        this.entity = entity;
        this.type = type;
        this.store = store;
        this.persistenceId = TypeStorage.persistenceIdOf(type.protocol().name(), entity.entityId());
    }

    @Override
    public String displayName() {
        return "the state store";
    }

    @Override
    public void recover(Instance instance) {
        reportWhenComplete(withTimeout(store.getObject(persistenceId), READ_TIMEOUT)
                .thenAccept(stored -> restore(instance, stored)));
    }

    @Override
    public EncodedWrite save(Object state, Supplier<DeliveryRecord> deliveryState) {
        EncodedValue encoded = type.rollout().encodeState(type.protocol(), state);
        StoredState stored = new StoredState(
                type.rollout().isInProgress() ? keptComponents.mergeInto(encoded) : encoded, deliveryState.get());
        return new EncodedWrite(stored.state().cbor().size(), () -> {
            revision++;
            reportWhenComplete(withTimeout(store.upsertObject(persistenceId, revision, stored, ""), WRITE_TIMEOUT));
        });
    }

    /**
     * The store keeps the revision after a deletion, so a former owner cannot bring the entity back with a late write.
     */
    @Override
    public void erase() {
        revision++;
        reportWhenComplete(withTimeout(store.deleteObject(persistenceId, revision), WRITE_TIMEOUT));
    }

    private void restore(Instance instance, GetObjectResult<Object> stored) {
        revision = stored.revision();
        stored.value().ifPresentOrElse(value -> restore(instance, value), () -> {
            if (revision > 0) {
                instance.getOrCreateTracker()
                        .startNewGeneration(instance.behavior().now());
            }
        });
    }

    private void restore(Instance instance, Object value) {
        if (!(value instanceof StoredState stored)) {
            throw new UnserializableMessage(
                    "the stored state of " + entity.label() + " has the unexpected type " + value.getClass());
        }
        keptComponents = type.rollout().isInProgress()
                ? type.protocol().extractPreservedComponents(stored.state())
                : PreservedComponents.NONE;
        instance.behavior().restoreState(type.protocol().decodeState(stored.state()));
        instance.restoreDeliveryState(stored.deliveryState());
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the report carries the outcome
    private void reportWhenComplete(CompletableFuture<?> outcome) {
        outcome.whenComplete((done, failure) -> entity.tell(
                new Report(this, failure == null ? Result.SUCCEEDED : Result.FAILED, unwrapCause(failure))));
    }

    /** Returns a copy of the store's future that fails after the timeout. The original future is not affected. */
    private <T> CompletableFuture<T> withTimeout(CompletionStage<T> operation, Duration timeout) {
        return platform.orTimeout(operation.toCompletableFuture().copy(), timeout);
    }

    private static @Nullable Throwable unwrapCause(@Nullable Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
