package dev.muster.runtime.web;

import dev.muster.crdt.Element;
import dev.muster.crdt.Presence;
import dev.muster.crdt.Replicated;
import dev.muster.crdt.causal.Key;
import dev.muster.membership.Subscription;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A source whose clients skip to its newest value. */
final class LatestValue<T> extends SharedSource<T> {
    private final Function<Consumer<T>, Subscription> subscribe;
    private final Function<T, @Nullable Object> toValue;
    private volatile @Nullable Element latest;

    /** A replicated value. */
    record Of<V>(Replicated<V> value) implements Key {
        @Override
        public SharedSource<?> newSource() {
            return new LatestValue<V>(listener -> value.subscribe(INTERVAL, listener), current -> current);
        }
    }

    /** The number of keys and sessions in a room. */
    record Count(Presence room, Duration grace) implements RoomKey {
        @Override
        public Key withGrace(Duration period) {
            return new Count(room, period);
        }

        @Override
        public SharedSource<?> newSource() {
            Counter counter = new Counter();
            return new LatestValue<Presence.Diff>(
                    listener -> room.subscribe(grace, INTERVAL, listener), counter::apply);
        }
    }

    /** No value at all, for streams that only need to end with the room's node. */
    record Nothing(Presence room) implements Key {
        @Override
        public SharedSource<?> newSource() {
            return new LatestValue<Presence.Diff>(
                    listener -> room.subscribe(Duration.ZERO, INTERVAL, listener), diff -> null);
        }
    }

    private LatestValue(Function<Consumer<T>, Subscription> subscribe, Function<T, @Nullable Object> toValue) {
        this.subscribe = subscribe;
        this.toValue = toValue;
    }

    @Override
    Subscription subscribe() {
        return subscribe.apply(this);
    }

    @Override
    boolean update(T change) {
        Object value = toValue.apply(change);
        Element last = latest;
        if (value == null || (last != null && last.value().equals(value))) {
            return false;
        }
        latest = new Element(last == null ? 1 : last.version() + 1, value);
        return true;
    }

    @Override
    @Nullable
    Element next(long version, Presence.@Nullable Entry ownSession) {
        Element last = latest;
        return last == null || last.version() == version ? null : last;
    }

    /** Counts from the diffs. {@link Presence#count} could include a session that leaves before any diff reports it. */
    private static final class Counter {
        private final Map<String, Integer> sessionsByKey = new HashMap<>();
        private int sessions;

        Presence.Count apply(Presence.Diff diff) {
            diff.left()
                    .forEach(left -> sessionsByKey.computeIfPresent(
                            left.entry().key(), (key, count) -> count == 1 ? null : count - 1));
            diff.joined().forEach(joined -> sessionsByKey.merge(joined.entry().key(), 1, Integer::sum));
            sessions += diff.joined().size() - diff.left().size();
            return new Presence.Count(sessionsByKey.size(), sessions);
        }
    }
}
