package dev.muster.entities.foundation.subscription;

import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.watch.PollResult;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.sharding.EventWithContext;
import dev.muster.sharding.Feed;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.LivePublisher;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.Update;
import java.util.Objects;
import java.util.concurrent.Flow;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Creates the publishers of watches, event feeds and topics. A publisher does nothing until something subscribes. */
public final class Feeds {
    private Feeds() {}

    /**
     * Returns the publisher of the replies to an encoded query, whose reply type must be {@code R}.
     *
     * @param isForOutsideCaller whether a reply may lack the components of another release
     */
    @SuppressWarnings("unchecked") // The protocol decodes a reply as the type that its request declares.
    public static <R> LivePublisher<R> watch(
            PollTarget target,
            EncodedValue query,
            Class<?> queryClass,
            RequestContext context,
            boolean isForOutsideCaller) {
        // The two kinds of subscribers decode differently, so they must not share a feed.
        Class<?> valueType = isForOutsideCaller ? Object.class : queryClass;
        Subscriptions.Source source =
                new Subscriptions.Source(Subscriptions.Kind.WATCH, target.entityName(), query, valueType, context);
        Function<Cbor, R> decoder = reply -> {
            Decoded decoded = target.protocol().decodeReply(queryClass, reply);
            return (R) Objects.requireNonNull(
                    isForOutsideCaller
                            ? decoded.valueUnlessChanged()
                            : target.rollout()
                                    .unreadValues()
                                    .requireWholeReply(
                                            target.protocol(),
                                            target.entityName().id(),
                                            queryClass,
                                            decoded));
        };
        return new Watch<>(target, source, decoder);
    }

    private record Watch<R>(PollTarget target, Subscriptions.Source source, Function<Cbor, R> decoder)
            implements LivePublisher<R> {
        @Override
        public void subscribe(Flow.Subscriber<? super R> subscriber) {
            target.subscriptions()
                    .<R>subscribe(source, () -> new QueryFeed<>(target, source, decoder), null, subscriber);
        }
    }

    /** Returns the events of an event-sourced entity, whose event type must be {@code V}. */
    public static <V> Feed<V> events(PollTarget target, RequestContext context) {
        return new Sequence<V>(
                target,
                sourceOf(target, Subscriptions.Kind.EVENTS, Object.class, context),
                (position, entry) -> Feeds.<V>decodeEvent(target, position, entry.value()),
                null);
    }

    @SuppressWarnings("unchecked") // The protocol decodes only its own events.
    private static <V> Update<V> decodeEvent(PollTarget target, FeedPosition position, EncodedValue stored) {
        if (!target.protocol().hasEvent(stored.name())) {
            return new Update.Gap<>(position, Update.GapReason.UNREADABLE);
        }
        // An upcast may return null, which readers of the event log also see as a gap.
        Decoded decoded = target.protocol().decodeEvent(stored);
        V event = (V) decoded.valueEvenIfPartial();
        return event == null
                        || target.rollout()
                                .unreadValues()
                                .find(target.protocol(), target.entityName().id(), decoded)
                                .isPresent()
                ? new Update.Gap<>(position, Update.GapReason.UNREADABLE)
                : new Update.Item<>(position, event);
    }

    static <T> Feed<T> topic(
            PollTarget target, Class<?> valueType, BiFunction<FeedPosition, EncodedValue, Update<T>> decoder) {
        return new Sequence<T>(
                target,
                sourceOf(target, Subscriptions.Kind.TOPIC, valueType, RequestContext.empty()),
                (position, entry) -> decoder.apply(position, entry.value()),
                null);
    }

    private static String nameOf(PollTarget target) {
        return target.entityName().type() + "/" + target.entityName().id();
    }

    private static Subscriptions.Source sourceOf(
            PollTarget target, Subscriptions.Kind kind, Class<?> valueType, RequestContext context) {
        return new Subscriptions.Source(kind, target.entityName(), WatchKey.NO_QUERY, valueType, context);
    }

    private record Sequence<T>(
            PollTarget target,
            Subscriptions.Source source,
            BiFunction<FeedPosition, PollResult.Entry, Update<T>> decoder,
            @Nullable FeedPosition origin)
            implements PositionedFeed<T>, NamedPublisher {
        @Override
        public String sourceName() {
            return nameOf(target);
        }

        @Override
        public void subscribe(Flow.Subscriber<? super Update<T>> subscriber) {
            target.subscriptions()
                    .<Update<T>>subscribe(
                            source, () -> new SequenceFeed<>(target, source, decoder), origin, subscriber);
        }

        @Override
        public LivePublisher<Update<T>> after(FeedPosition position) {
            Objects.requireNonNull(position, "the position must not be null");
            return position.equals(FeedPosition.START) ? after(0) : new Sequence<>(target, source, decoder, position);
        }

        @Override
        public LivePublisher<Update<T>> after(long sequenceNr) {
            long epoch = source.kind() == Subscriptions.Kind.EVENTS ? Cursor.CURRENT_EPOCH : 0;
            return new Sequence<>(target, source, decoder, new FeedPosition(epoch, sequenceNr));
        }

        @Override
        public @Nullable FeedPosition start() {
            return origin != null && origin.epoch() == Cursor.CURRENT_EPOCH
                    ? new FeedPosition(0, origin.sequenceNr())
                    : origin;
        }

        @Override
        public Feed<T> withContext(RequestContext context) {
            Objects.requireNonNull(context, "the context must not be null");
            return source.kind() == Subscriptions.Kind.EVENTS
                    ? new Sequence<>(
                            target, sourceOf(target, source.kind(), source.valueType(), context), decoder, origin)
                    : this;
        }

        @Override
        public Feed<EventWithContext<T>> withContexts() {
            if (source.kind() != Subscriptions.Kind.EVENTS || source.valueType() != Object.class) {
                return PositionedFeed.super.withContexts();
            }
            return new Sequence<EventWithContext<T>>(
                    target,
                    sourceOf(target, source.kind(), EventWithContext.class, source.context()),
                    (position, entry) -> decoder.apply(position, entry) instanceof Update.Item<T> item
                            ? new Update.Item<>(position, new EventWithContext<>(item.value(), entry.context()))
                            : new Update.Gap<>(position, Update.GapReason.UNREADABLE),
                    origin);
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
