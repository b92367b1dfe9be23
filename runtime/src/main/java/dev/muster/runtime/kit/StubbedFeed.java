package dev.muster.runtime.kit;

import dev.muster.sharding.EventWithContext;
import dev.muster.sharding.Feed;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Update;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/** The events that a test has given for one entity, numbered from 1. Not thread safe. */
final class StubbedFeed<V> implements Feed<V> {
    private final List<V> events = new ArrayList<>();
    private final List<Reader> readers = new ArrayList<>();
    private @Nullable StubbedFeed<EventWithContext<V>> withContexts;

    void append(V event) {
        events.add(event);
        List.copyOf(readers).forEach(Reader::deliver);
        if (withContexts != null) {
            withContexts.append(new EventWithContext<>(event, RequestContext.empty()));
        }
    }

    /** The test gives events without contexts. */
    @Override
    public Feed<EventWithContext<V>> withContexts() {
        StubbedFeed<EventWithContext<V>> feed = withContexts;
        if (feed == null) {
            feed = new StubbedFeed<>();
            for (V event : events) {
                feed.append(new EventWithContext<>(event, RequestContext.empty()));
            }
            withContexts = feed;
        }
        return feed;
    }

    @Override
    public void subscribe(Flow.Subscriber<? super Update<V>> subscriber) {
        start(new Reader(subscriber, events.size(), new Update.Started<>(new FeedPosition(0, events.size()))));
    }

    @Override
    public LivePublisher<Update<V>> after(FeedPosition position) {
        return subscriber -> start(new Reader(subscriber, position.sequenceNr(), null));
    }

    private void start(Reader reader) {
        readers.add(reader);
        reader.subscriber.onSubscribe(reader);
    }

    private final class Reader implements Flow.Subscription {
        private final Flow.Subscriber<? super Update<V>> subscriber;
        private long sequenceNr;
        private @Nullable Update<V> marker;
        private long demand;

        Reader(Flow.Subscriber<? super Update<V>> subscriber, long sequenceNr, @Nullable Update<V> marker) {
            this.subscriber = subscriber;
            this.sequenceNr = sequenceNr;
            this.marker = marker;
        }

        @Override
        public void request(long count) {
            demand = count > Long.MAX_VALUE - demand ? Long.MAX_VALUE : demand + count;
            deliver();
        }

        void deliver() {
            while (demand > 0 && (marker != null || sequenceNr < events.size()) && readers.contains(this)) {
                Update<V> next = marker == null ? nextItem() : marker;
                marker = null;
                demand--;
                subscriber.onNext(next);
            }
        }

        private Update<V> nextItem() {
            sequenceNr++;
            return new Update.Item<>(new FeedPosition(0, sequenceNr), events.get((int) sequenceNr - 1));
        }

        @Override
        public void cancel() {
            readers.remove(this);
        }
    }
}
