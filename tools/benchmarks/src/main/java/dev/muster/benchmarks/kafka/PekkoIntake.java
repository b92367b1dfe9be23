package dev.muster.benchmarks.kafka;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.lifecycle.PekkoPlugins;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.NodeEndpoint;
import dev.muster.benchmarks.load.StockPekkoNode;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.kafka.CommitterSettings;
import org.apache.pekko.kafka.ConsumerSettings;
import org.apache.pekko.kafka.Subscriptions;
import org.apache.pekko.kafka.javadsl.Committer;
import org.apache.pekko.kafka.javadsl.Consumer;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.jspecify.annotations.Nullable;

/**
 * Pekko's Kafka connector with sharded event-sourced entities on its JDBC plugin. It asks many entities at once, and each
 * one record at a time, which keeps the order of a key. Offsets are committed in batches, so it is only at least once.
 */
final class PekkoIntake implements Intake {
    private static final EntityTypeKey<Deposit> KEY = EntityTypeKey.create(Deposit.class, "Account");
    private static final Duration ASK_TIMEOUT = Duration.ofMinutes(1);
    private static final int SHARDS = 256;

    private final ActorSystem system;
    private final ConsumerSettings<String, String> consumerSettings;
    private final String topic;
    private final int concurrentAsks;
    private Consumer.@Nullable DrainingControl<Done> stream;

    private record Deposit(Payment payment, ActorRef<Done> replyTo) {}

    /** Its events are strings, for which Pekko has its cheapest serializer. */
    private static final class Account extends EventSourcedBehavior<Deposit, String, Long> {
        Account(String id) {
            super(PersistenceId.of(KEY.name(), id));
        }

        @Override
        public Long emptyState() {
            return 0L;
        }

        @Override
        public CommandHandler<Deposit, String, Long> commandHandler() {
            return (count, deposit) -> Effect()
                    .persist(deposit.payment().format())
                    .thenRun((Long stored) -> Progress.PAYMENTS.add(deposit.payment(), stored))
                    .thenReply(deposit.replyTo(), stored -> Done.done());
        }

        @Override
        public EventHandler<Long, String> eventHandler() {
            return (count, event) -> count + 1;
        }
    }

    PekkoIntake(NamedValues params) throws IOException, SQLException {
        topic = params.getString("topic");
        concurrentAsks = params.getInt("senders");
        // The plugin fails writes beyond its buffer.
        Config settings = ConfigFactory.parseString("jdbc-journal.bufferSize = " + 2 * concurrentAsks)
                .withFallback(PekkoPlugins.prepare(
                        params.with("location", BenchStore.location(params) + "&reWriteBatchedInserts=true")));
        NodeEndpoint endpoint = NodeEndpoint.freeLoopback();
        system = StockPekkoNode.start(
                new BenchNodeConfig(endpoint, endpoint, SHARDS, BenchNodeConfig.NO_PASSIVATION, Path.of("")), settings);
        ClusterSharding.get(Adapter.toTyped(system)).init(Entity.of(KEY, entity -> new Account(entity.getEntityId())));
        consumerSettings = ConsumerSettings.create(system, new StringDeserializer(), new StringDeserializer())
                .withBootstrapServers(params.getString("broker"))
                .withGroupId(topic)
                .withProperty("auto.offset.reset", "earliest")
                .withStopTimeout(Duration.ZERO);
    }

    @Override
    public void resume() {
        ClusterSharding sharding = ClusterSharding.get(Adapter.toTyped(system));
        stream = Consumer.committableSource(consumerSettings, Subscriptions.topics(topic))
                .mapAsyncPartitioned(
                        concurrentAsks,
                        message -> message.record().key(),
                        (message, key) -> sharding.entityRefFor(KEY, key)
                                .ask(
                                        (ActorRef<Done> replyTo) -> new Deposit(
                                                Payment.parse(message.record().value()), replyTo),
                                        ASK_TIMEOUT)
                                .thenApply(done -> message.committableOffset()))
                .toMat(Committer.sink(CommitterSettings.create(system)), Consumer::createDrainingControl)
                .run(system);
    }

    @Override
    public void pause() {
        Objects.requireNonNull(stream)
                .drainAndShutdown(system.dispatcher())
                .toCompletableFuture()
                .join();
    }
}
