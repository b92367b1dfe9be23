package dev.muster.benchmarks.lifecycle;

import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.runtime.EntityContext;
import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The child JVM of the {@code keys} case. */
public final class KeyRetentionNode {
    private static final String MANY = "many";
    private static final int FILL_IN_FLIGHT = 200;
    private static final int BURSTS_PER_ROUND = 20;

    /** A new entity starts a burst with half as many keys, so it has this many on average. */
    private static final int BURST = 100;

    private final Semaphore passivations = new Semaphore(0);
    private @Nullable Node node;
    private int lastId;

    /** An entity that counts its deposits. */
    public static final class Account extends DurableEntity<Account, Long> {
        public record Deposit(long cents) implements Request<Account, Long> {}

        public record Balance() implements Request<Account, Long> {}

        public record Sleep() implements Request<Account, Void> {}

        private final Runnable onPassivated;

        Account(Runnable onPassivated) {
            super(0L);
            this.onPassivated = onPassivated;
            on(Deposit.class, deposit -> save(state() + deposit.cents()).thenReply(balance -> balance));
            on(Balance.class, balance -> reply(state()));
            on(Sleep.class, sleep -> {
                EntityContext.of(this).passivate();
                return done();
            });
        }

        @Override
        protected void onPassivate() {
            onPassivated.run();
        }
    }

    private KeyRetentionNode() {}

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> {
            KeyRetentionNode node = new KeyRetentionNode();
            return new ChildCommandServer().on("start", node::start).on("measure", node::measure);
        });
    }

    private NamedValues start(NamedValues store) throws IOException, SQLException {
        // Group commit only shortens the filling, because a measured request is never queued.
        EntitySettings settings = EntitySettings.defaults().withGroupCommit().withPassivateAfter(Duration.ofDays(1));
        node = BenchStore.configure(Node.named("bench"), store)
                .entity(Account.class, () -> new Account(passivations::release), settings)
                .start();
        int keys = store.getInt("keys");
        for (int stored = 0; stored < keys; stored += FILL_IN_FLIGHT) {
            deposit(MANY, stored, FILL_IN_FLIGHT);
        }
        deposit(MANY, 0, FILL_IN_FLIGHT);
        long balance = account(MANY).await(new Account.Balance());
        if (balance != keys) {
            throw new IllegalStateException(keys + " keys and their redelivery have added up to " + balance);
        }
        return NamedValues.empty();
    }

    private void deposit(String id, int firstKey, int count) {
        CompletableFuture.allOf(IntStream.range(firstKey, firstKey + count)
                        .mapToObj(number -> account(id)
                                .once(new UUID(0, number).toString())
                                .ask(new Account.Deposit(1))
                                .toCompletableFuture())
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }

    private NamedValues measure(NamedValues request) {
        long burstNanos = 0;
        long[] activationNanos = new long[BURSTS_PER_ROUND];
        long[] firstNanos = new long[BURSTS_PER_ROUND];
        for (int burst = 0; burst < BURSTS_PER_ROUND; burst++) {
            String id = request.getString("subject").equals(MANY) ? MANY : "few-" + ++lastId;
            if (!id.equals(MANY)) {
                deposit(id, 0, BURST / 2);
            }
            EntityRef<Account> account = account(id);
            burstNanos += time(() -> IntStream.range(0, BURST / 2).forEach(index -> depositNewKey(account)));
            account.await(new Account.Sleep());
            passivations.acquireUninterruptibly();
            activationNanos[burst] = time(() -> account.await(new Account.Balance()));
            firstNanos[burst] = time(() -> depositNewKey(account));
            burstNanos += time(() -> IntStream.range(0, BURST / 2).forEach(index -> depositNewKey(account)));
        }
        return NamedValues.empty()
                .with("rate", BURST * BURSTS_PER_ROUND * 1e9 / burstNanos)
                .with("activation", medianMillis(activationNanos))
                .with("first", medianMillis(firstNanos));
    }

    private static void depositNewKey(EntityRef<Account> account) {
        account.once(UUID.randomUUID().toString()).await(new Account.Deposit(1));
    }

    private EntityRef<Account> account(String id) {
        return Objects.requireNonNull(node, "start must be the first command").entity(Account.class, id);
    }

    private static long time(Runnable action) {
        long startNanos = System.nanoTime();
        action.run();
        return System.nanoTime() - startNanos;
    }

    private static double medianMillis(long[] nanos) {
        Arrays.sort(nanos);
        return nanos[nanos.length / 2] / 1e6;
    }
}
