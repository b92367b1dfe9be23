package dev.muster.benchmarks.watch;

import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.entities.foundation.subscription.TopicEntity;
import dev.muster.runtime.Node;
import dev.muster.runtime.Profile;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Topic;
import dev.muster.sharding.Update;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A Muster node that offers watches, event feeds and topics. It uses the {@code lan} profile, so that its lease
 * outlasts the full collections that measure the heap.
 */
final class MusterChannels {
    /** The route that streams a watch of the ticker whose id follows. */
    static final String STREAM_PATH = "/tickers/";

    /** Stays below the number of ephemeral ports that Linux offers by default. */
    static final int MAX_STREAMS = 25_000;

    private final Node node;

    MusterChannels(BenchNodeConfig config, Path sharedStore) {
        this.node = Node.named("bench")
                .host(config.endpoint().host())
                .port(config.endpoint().port())
                .seeds(config.seed().address())
                .shards(config.shards())
                .data(sharedStore)
                .topics()
                .entity(Ticker.class, Ticker::new)
                .profile(Profile.LAN)
                .settings(Map.of("muster.web-max-streams", MAX_STREAMS))
                .web(
                        0,
                        (self, routes) -> routes.withPublicAccess()
                                .events(
                                        STREAM_PATH + "{id}",
                                        request ->
                                                ServerSentEvents.of(self.entity(Ticker.class, request.parameter("id"))
                                                        .watch(new Ticker.Latest()))))
                .start();
    }

    int webPort() {
        return node.webAddress().getPort();
    }

    Channel watch(String id) {
        EntityRef<Ticker> ticker = node.entity(Ticker.class, id);
        return new MusterChannel(
                Ticker.class,
                id,
                tick -> ticker.ask(new Ticker.Write(tick)),
                subscriber -> ticker.watch(new Ticker.Latest()).subscribe(new UnboundedSubscriber<>(subscriber)));
    }

    Channel events(String id) {
        EntityRef<Ticker> ticker = node.entity(Ticker.class, id);
        return new MusterChannel(
                Ticker.class,
                id,
                tick -> ticker.ask(new Ticker.Write(tick)),
                subscriber -> node.eventsOf(Ticker.class, id).subscribe(itemsTo(subscriber)));
    }

    Channel topic(String name) {
        Topic<Tick> topic = node.topic(name, Tick.class);
        return new MusterChannel(
                TopicEntity.class, name, topic::publish, subscriber -> topic.subscribe(itemsTo(subscriber)));
    }

    /** Ignores gaps, because the audience finds missing ticks by their sequence numbers. */
    private static Flow.Subscriber<Update<Tick>> itemsTo(Consumer<Tick> subscriber) {
        return new UnboundedSubscriber<>(update -> {
            if (update instanceof Update.Item<Tick> item) {
                subscriber.accept(item.value());
            }
        });
    }

    private final class MusterChannel implements Channel {
        private final Class<?> entityType;
        private final String id;
        private final Function<Tick, CompletionStage<?>> publisher;
        private final Consumer<Consumer<Tick>> subscribeOne;

        MusterChannel(
                Class<?> entityType,
                String id,
                Function<Tick, CompletionStage<?>> publisher,
                Consumer<Consumer<Tick>> subscribeOne) {
            this.entityType = entityType;
            this.id = id;
            this.publisher = publisher;
            this.subscribeOne = subscribeOne;
        }

        @Override
        public CompletionStage<?> publish(Tick tick) {
            return publisher.apply(tick);
        }

        @Override
        public void subscribe(List<Consumer<Tick>> subscribers) {
            subscribers.forEach(subscribeOne);
        }

        @Override
        public boolean isOwnedLocally() {
            return node.where(entityType, id)
                    .toCompletableFuture()
                    .join()
                    .filter(node.self().node()::equals)
                    .isPresent();
        }
    }

    private record UnboundedSubscriber<T>(Consumer<T> consumer) implements Flow.Subscriber<T> {
        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            subscription.request(Long.MAX_VALUE);
        }

        @Override
        public void onNext(T element) {
            consumer.accept(element);
        }

        /** The run fails afterward, because the subscriber never gets the last tick. */
        @Override
        public void onError(Throwable failure) {
            failure.printStackTrace();
        }

        @Override
        public void onComplete() {}
    }
}
