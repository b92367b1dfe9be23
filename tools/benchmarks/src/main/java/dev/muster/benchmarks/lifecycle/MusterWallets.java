package dev.muster.benchmarks.lifecycle;

import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import java.util.concurrent.CompletableFuture;

/** Muster's {@link EventSourcedEntity}, with a capacity that no run reaches. */
public final class MusterWallets implements Wallets {
    private static final int MAX_ENTITIES = 10_000_000;

    private final Node node;

    MusterWallets(BenchNodeConfig nodeConfig, NamedValues store, Counts counts, EntitySettings base) {
        EntitySettings settings = base.withAskTimeout(ASK_TIMEOUT)
                .withCapacity(MAX_ENTITIES)
                .withPassivateAfter(nodeConfig.passivateAfter());
        node = BenchStore.configure(Node.named("bench"), store)
                .shards(nodeConfig.shards())
                .entity(Wallet.class, () -> new Wallet(counts), settings)
                .start();
    }

    @Override
    public CompletableFuture<Long> deposit(String id) {
        return node.entity(Wallet.class, id).ask(new Wallet.Deposit(1)).toCompletableFuture();
    }

    /** Deposits with an idempotency key. */
    CompletableFuture<Long> depositOnce(String id, String key) {
        return node.entity(Wallet.class, id)
                .once(key)
                .ask(new Wallet.Deposit(1))
                .toCompletableFuture();
    }

    @Override
    public CompletableFuture<Long> readBalance(String id) {
        return node.entity(Wallet.class, id).ask(new Wallet.Balance()).toCompletableFuture();
    }

    @Override
    public void stop() {
        node.close();
    }

    /** An entity whose state is the sum of its deposits. */
    @Wire("Wallet")
    public static final class Wallet extends EventSourcedEntity<Wallet, Long, Wallet.Deposited> {
        private final Counts counts;

        /** The requests that a wallet accepts. Each returns the balance. */
        public sealed interface Command<R> extends Request<Wallet, R> permits Deposit, Balance {}

        /** Persists one event. */
        public record Deposit(long cents) implements Command<Long> {}

        /** Persists nothing. */
        public record Balance() implements Command<Long> {}

        /** The event that records a deposit. */
        public record Deposited(long cents) {}

        Wallet(Counts counts) {
            super(0L);
            this.counts = counts;
            on(Deposit.class, deposit -> persist(new Deposited(deposit.cents())).thenReply(balance -> balance));
            on(Balance.class, ask -> reply(state()));
        }

        @Override
        protected Long apply(Long balance, Deposited deposited) {
            return balance + deposited.cents();
        }

        @Override
        protected void onActivate() {
            counts.activations().incrementAndGet();
        }

        @Override
        protected void onPassivate() {
            counts.passivations().incrementAndGet();
        }
    }
}
