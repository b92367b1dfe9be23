package dev.muster.benchmarks.lifecycle;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.StockPekkoNode;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.RecoveryCompleted;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;

/**
 * Pekko's {@link EventSourcedBehavior} under Cluster Sharding, on the given persistence plugins. Its event is a
 * plain {@code Long}, which is the cheapest to serialize.
 */
final class PekkoWallets implements Wallets {
    private static final EntityTypeKey<Command> KEY = EntityTypeKey.create(Command.class, "Wallet");

    private final ActorSystem system;
    private final ClusterSharding sharding;

    /** Deposits the amount unless it is zero, and returns the balance. */
    private record Command(long cents, ActorRef<Long> replyTo) {}

    /** Lets as many entities recover at once as there are requests in flight; Pekko's default of 50 limits batches. */
    PekkoWallets(BenchNodeConfig nodeConfig, Config plugins, Counts counts, int inFlight) {
        system = StockPekkoNode.start(
                nodeConfig,
                plugins.withValue(
                        "pekko.persistence.max-concurrent-recoveries", ConfigValueFactory.fromAnyRef(inFlight)));
        sharding = ClusterSharding.get(Adapter.toTyped(system));
        sharding.init(Entity.of(KEY, context -> new Wallet(context.getEntityId(), counts)));
    }

    @Override
    public CompletableFuture<Long> deposit(String id) {
        return ask(id, 1);
    }

    @Override
    public CompletableFuture<Long> readBalance(String id) {
        return ask(id, 0);
    }

    @Override
    public void stop() {
        StockPekkoNode.leave(system);
    }

    private CompletableFuture<Long> ask(String id, long cents) {
        return sharding.entityRefFor(KEY, id)
                .<Long>ask(replyTo -> new Command(cents, replyTo), ASK_TIMEOUT)
                .toCompletableFuture();
    }

    private static final class Wallet extends EventSourcedBehavior<Command, Long, Long> {
        private final Counts counts;

        Wallet(String id, Counts counts) {
            super(PersistenceId.of(KEY.name(), id));
            this.counts = counts;
        }

        @Override
        public Long emptyState() {
            return 0L;
        }

        @Override
        public CommandHandler<Command, Long, Long> commandHandler() {
            return (balance, command) -> command.cents() == 0
                    ? Effect().reply(command.replyTo(), balance)
                    : Effect().persist(command.cents()).thenReply(command.replyTo(), updated -> updated);
        }

        @Override
        public EventHandler<Long, Long> eventHandler() {
            return Long::sum;
        }

        @Override
        public SignalHandler<Long> signalHandler() {
            return newSignalHandlerBuilder()
                    .onSignal(
                            RecoveryCompleted.instance(),
                            balance -> counts.activations().incrementAndGet())
                    .onSignal(
                            PostStop.instance(),
                            balance -> counts.passivations().incrementAndGet())
                    .build();
        }
    }
}
