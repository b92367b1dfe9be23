package dev.muster.crdt;

import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.ExpiringPrefixes;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.keyspace.HeldStage;
import dev.muster.crdt.keyspace.KeySlot;
import dev.muster.membership.Subscription;
import dev.muster.membership.threads.HeldEffects;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * Default implementations shared by all handles that are backed by a {@link KeySlot} of the local store.
 *
 * @param <V> the type of the value that readers see
 */
interface SlotHandle<V> extends Replicated<V>, Deletable {
    KeySlot slot();

    CrdtStore store();

    HandleContext handleContext();

    /** Returns the value in this node's copy. */
    V currentValue();

    @Override
    default String key() {
        return slot().key().field();
    }

    @Override
    default void delete() {
        store().delete(slot().key());
    }

    @Override
    default void expireAfter(Duration timeToLive) {
        store().setTimeToLive(
                        slot().key(),
                        ExpiringPrefixes.requireValid("timeToLive", timeToLive).toMillis());
    }

    @Override
    default void neverExpire() {
        store().setTimeToLive(slot().key(), 0);
    }

    @Override
    default CompletionStage<V> read(Level level, Duration timeout) {
        return HeldStage.after(
                        HeldEffects.ifAny(),
                        handleContext(),
                        "read(...)",
                        timeout,
                        () -> handleContext().replication().syncShard(slot().shardNumber(), level, timeout))
                .thenApply(reached -> currentValue());
    }

    @Override
    default CompletionStage<V> read(SessionToken token, Duration timeout) {
        return handleContext().replication().catchUp(token, timeout).thenApply(reached -> currentValue());
    }

    @Override
    default Subscription subscribe(Duration interval, Consumer<? super V> listener) {
        return handleContext().subscribe(slot(), interval, this::currentValue, listener);
    }

    @Override
    default SessionToken token() {
        return handleContext().replication().createToken(slot());
    }

    @Override
    default Source<Change<V>, NotUsed> changes() {
        return changesAfter(SessionToken.NONE);
    }

    @Override
    default Source<Change<V>, NotUsed> changes(SessionToken resumeToken, Duration timeout) {
        return Source.lazyCompletionStageSource(() -> handleContext()
                        .replication()
                        .catchUp(resumeToken, timeout)
                        .thenApply(reached -> changesAfter(resumeToken)))
                .mapMaterializedValue(started -> NotUsed.getInstance());
    }

    private Source<Change<V>, NotUsed> changesAfter(SessionToken resumeToken) {
        return Source.fromGraph(new ChangesStage<>(this, resumeToken));
    }
}
