package dev.muster.sharding.storage;

import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.KeptComponents;
import dev.muster.sharding.delivery.LedgerPart;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.javadsl.GetObjectResult;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an entity's state as a whole, in Pekko's durable state store. Each write has the number of the one before plus one, so the store
 * refuses it when there was another in between.
 */
final class StateStorage implements Storage {
    private static final Duration LONGEST_READ = Duration.ofSeconds(30);
    private static final Duration LONGEST_WRITE = Duration.ofSeconds(10);

    private final Client entity;
    private final TypeStorage type;
    private final DurableStateUpdateStore<Object> store;
    private final String persistenceId;
    private long revision;
    /** Of the state that was read; what this node has stored since has them, too. */
    private KeptComponents kept = KeptComponents.NONE;

    StateStorage(Client entity, TypeStorage type, DurableStateUpdateStore<Object> store) {
        this.entity = entity;
        this.type = type;
        this.store = store;
        this.persistenceId = TypeStorage.persistenceIdOf(type.protocol().name(), entity.entityId());
    }

    @Override
    public String name() {
        return "the state store";
    }

    @Override
    public void read(Instance host) {
        report(answered(store.getObject(persistenceId), LONGEST_READ).thenAccept(stored -> restore(host, stored)));
    }

    @Override
    public Write save(Object state, Supplier<LedgerPart> ledger) {
        Encoded encoded = type.rollout().state(type.protocol(), state);
        StoredState stored = new StoredState(type.rollout().isUnderWay() ? kept.in(encoded) : encoded, ledger.get());
        return new Write(stored.state().cbor().size(), () -> {
            revision++;
            report(answered(store.upsertObject(persistenceId, revision, stored, ""), LONGEST_WRITE));
        });
    }

    /** The store keeps the revision, so whoever wrote the entity before cannot bring it back. */
    @Override
    public void erase() {
        revision++;
        report(answered(store.deleteObject(persistenceId, revision), LONGEST_WRITE));
    }

    private void restore(Instance host, GetObjectResult<Object> stored) {
        revision = stored.revision();
        stored.value().ifPresentOrElse(value -> restore(host, value), () -> {
            if (revision > 0) {
                host.keeping().livesAgain(host.behavior().now());
            }
        });
    }

    private void restore(Instance host, Object value) {
        if (!(value instanceof StoredState stored)) {
            throw new UnserializableMessage("the stored state of " + entity.label() + " is a " + value.getClass());
        }
        kept = type.rollout().isUnderWay() ? type.protocol().keptIn(stored.state()) : KeptComponents.NONE;
        host.behavior().restore(type.protocol().state(stored.state()));
        host.remember(stored.ledger());
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the report carries the outcome
    private void report(CompletableFuture<?> outcome) {
        outcome.whenComplete((done, failure) ->
                entity.tell(new Report(this, failure == null ? Result.DONE : Result.FAILED, causeOf(failure))));
    }

    /** What the store answers, or a failure when it does not in time. The store's own future is left alone. */
    private static <T> CompletableFuture<T> answered(CompletionStage<T> answer, Duration longest) {
        return answer.toCompletableFuture().copy().orTimeout(longest.toNanos(), TimeUnit.NANOSECONDS);
    }

    private static @Nullable Throwable causeOf(@Nullable Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
