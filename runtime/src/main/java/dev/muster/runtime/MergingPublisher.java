package dev.muster.runtime;

import dev.muster.crdt.Presence;
import dev.muster.crdt.Replicated;
import dev.muster.membership.Subscription;
import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Flow;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Adds back-pressure to a listener of replicated data, for a subscriber that requests one element at a time and does not
 * block. It holds at most one element, into which it merges those that follow.
 */
record MergingPublisher<T>(Function<Consumer<T>, Subscription> listen, BinaryOperator<T> merge)
        implements Flow.Publisher<T> {
    static <V> MergingPublisher<V> ofValues(Replicated<V> value) {
        return new MergingPublisher<>(listener -> value.subscribe(Duration.ZERO, listener), (older, newer) -> newer);
    }

    static MergingPublisher<Presence.Diff> ofDiffs(Presence room, Duration grace) {
        return new MergingPublisher<>(listener -> room.subscribe(grace, listener), MergingPublisher::mergeDiffs);
    }

    static Presence.Diff mergeDiffs(Presence.Diff older, Presence.Diff newer) {
        Comparator<Presence.Entry> order =
                Comparator.comparing(Presence.Entry::key).thenComparing(Presence.Entry::session);
        Map<Presence.Entry, Presence.Change> joined = new TreeMap<>(order);
        Map<Presence.Entry, Presence.Change> left = new TreeMap<>(order);
        older.joined().forEach(change -> joined.put(change.entry(), change));
        older.left().forEach(change -> left.put(change.entry(), change));
        Map<Presence.Entry, Presence.Cause> unseenJoins = new TreeMap<>(order);
        for (Presence.Change change : newer.left()) {
            Presence.Change unseen = joined.remove(change.entry());
            if (unseen == null) {
                left.put(change.entry(), change);
            } else if (change.cause() == Presence.Cause.UPDATED) {
                unseenJoins.put(change.entry(), unseen.cause());
            } else {
                left.computeIfPresent(
                        change.entry(), (entry, seen) -> new Presence.Change(seen.entry(), change.cause()));
            }
        }
        for (Presence.Change change : newer.joined()) {
            joined.put(
                    change.entry(),
                    new Presence.Change(change.entry(), unseenJoins.getOrDefault(change.entry(), change.cause())));
        }
        return new Presence.Diff(List.copyOf(joined.values()), List.copyOf(left.values()));
    }

    @Override
    public void subscribe(Flow.Subscriber<? super T> subscriber) {
        Merger merger = new Merger(subscriber);
        merger.source = listen.apply(merger::offer);
        subscriber.onSubscribe(merger);
    }

    private final class Merger implements Flow.Subscription {
        private final Flow.Subscriber<? super T> subscriber;
        private volatile Subscription source = () -> {};

        @GuardedBy("this")
        private @Nullable T pending;

        @GuardedBy("this")
        private boolean isRequested;

        Merger(Flow.Subscriber<? super T> subscriber) {
            this.subscriber = subscriber;
        }

        synchronized void offer(T element) {
            pending = pending == null ? element : merge.apply(pending, element);
            deliver();
        }

        @Override
        public synchronized void request(long count) {
            isRequested = true;
            deliver();
        }

        @GuardedBy("this")
        private void deliver() {
            T next = pending;
            if (isRequested && next != null) {
                isRequested = false;
                pending = null;
                subscriber.onNext(next);
            }
        }

        @Override
        public void cancel() {
            source.close();
        }
    }
}
