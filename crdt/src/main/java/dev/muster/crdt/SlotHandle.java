package dev.muster.crdt;

import dev.muster.crdt.keyspace.Slot;
import dev.muster.crdt.keyspace.Store;
import dev.muster.crdt.keyspace.Watching;
import dev.muster.membership.Subscription;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/**
 * What all handles over a slot do the same way.
 *
 * @param <V> what its readers see
 */
interface SlotHandle<V> extends Replicated<V>, Deletable {
    /** Where the data is. */
    Slot slot();

    /** Where its shard is. */
    Store store();

    /** How it is watched. */
    Watching watching();

    /** The value as this node sees it. */
    V view();

    @Override
    default String key() {
        return slot().key().field();
    }

    @Override
    default void delete() {
        store().delete(slot().key());
    }

    @Override
    default CompletionStage<V> read(Level level, Duration timeout) {
        return watching().replication().refresh(slot().shard(), level, timeout).thenApply(reached -> view());
    }

    @Override
    default CompletionStage<V> read(SessionToken token, Duration timeout) {
        return watching().replication().catchUp(token, timeout).thenApply(reached -> view());
    }

    @Override
    default Subscription subscribe(Duration interval, Consumer<? super V> listener) {
        return watching().watch(slot(), interval, this::view, listener);
    }

    @Override
    default SessionToken token() {
        return watching().replication().token(slot());
    }

    @Override
    default Source<Change<V>, NotUsed> changes() {
        return changesAfter(SessionToken.NONE);
    }

    @Override
    default Source<Change<V>, NotUsed> changes(SessionToken last, Duration timeout) {
        return Source.lazyCompletionStageSource(
                        () -> watching().replication().catchUp(last, timeout).thenApply(reached -> changesAfter(last)))
                .mapMaterializedValue(started -> NotUsed.getInstance());
    }

    private Source<Change<V>, NotUsed> changesAfter(SessionToken last) {
        return Source.fromGraph(new Changes<>(this, last));
    }
}
