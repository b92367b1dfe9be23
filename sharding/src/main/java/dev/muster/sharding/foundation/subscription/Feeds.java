package dev.muster.sharding.foundation.subscription;

import dev.muster.sharding.Feed;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.Update;
import dev.muster.sharding.foundation.codec.Cbor;
import dev.muster.sharding.foundation.codec.Decoded;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.request.WatchKey;
import java.util.Objects;
import java.util.concurrent.Flow;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Creates the publishers of watches, event feeds and topics. A publisher does nothing until something subscribes. */
public final class Feeds {
    private Feeds() {}

    /** Returns the publisher of the replies to an encoded query, whose reply type must be {@code R}. */
    @SuppressWarnings("unchecked") // The protocol decodes a reply as the type that its request declares.
    public static <R> LivePublisher<R> watch(PollTarget target, EncodedValue query, Class<?> queryClass) {
        Subscriptions.Source source =
                new Subscriptions.Source(Subscriptions.Kind.WATCH, target.entityName(), query, queryClass);
        Function<Cbor, R> decoder = reply -> (R) Objects.requireNonNull(
                target.protocol().decodeReply(queryClass, reply).valueUnlessChanged());
        return subscriber -> target.subscriptions()
                .<R>subscribe(source, () -> new QueryFeed<>(target, source, decoder), null, subscriber);
    }

    /** Returns the events of an event-sourced entity, whose event type must be {@code V}. */
    @SuppressWarnings("unchecked") // The protocol decodes only its own events.
    public static <V> Feed<V> events(PollTarget target) {
        return sequence(target, Subscriptions.Kind.EVENTS, Object.class, (position, stored) -> {
            // An upcast may return null, which readers of the event log also see as a gap.
            Decoded decoded = target.protocol().decodeEvent(stored);
            V event = (V) decoded.valueEvenIfPartial();
            return event == null
                            || target.rollout()
                                    .findNewerInEvent(target.protocol(), decoded)
                                    .isPresent()
                    ? new Update.Gap<>(position, Update.GapReason.UNREADABLE)
                    : new Update.Item<>(position, event);
        });
    }

    static <T> Feed<T> sequence(
            PollTarget target,
            Subscriptions.Kind kind,
            Class<?> valueType,
            BiFunction<FeedPosition, EncodedValue, Update<T>> decoder) {
        return new Sequence<>(
                target,
                new Subscriptions.Source(kind, target.entityName(), WatchKey.NO_QUERY, valueType),
                decoder,
                null);
    }

    private record Sequence<T>(
            PollTarget target,
            Subscriptions.Source source,
            BiFunction<FeedPosition, EncodedValue, Update<T>> decoder,
            @Nullable FeedPosition start)
            implements PositionedFeed<T> {
        @Override
        public void subscribe(Flow.Subscriber<? super Update<T>> subscriber) {
            target.subscriptions()
                    .<Update<T>>subscribe(source, () -> new SequenceFeed<>(target, source, decoder), start, subscriber);
        }

        @Override
        public LivePublisher<Update<T>> after(FeedPosition position) {
            Objects.requireNonNull(position, "the position must not be null");
            return new Sequence<>(target, source, decoder, position);
        }
    }

    /** Returns a publisher without updates, for an {@code EntityKit}, whose test sends the resulting requests itself. */
    public static <P> LivePublisher<P> silent() {
        return subscriber -> subscriber.onSubscribe(new Flow.Subscription() {
            @Override
            public void request(long count) {}

            @Override
            public void cancel() {}
        });
    }
}
