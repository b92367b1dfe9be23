package dev.muster.suites;

import dev.muster.runtime.Node;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Sends payments to {@link Account}s at a fixed rate, whether or not earlier ones have been answered, and records each
 * outcome.
 *
 * <p>Even ids are transfers with {@code once} and {@code thenSend}. Odd ids are deposits with a plain {@code ask},
 * which exposes failures that the retries of {@code once} would hide.
 */
final class Payments implements AutoCloseable {
    /** Enough accounts that some are first activated during a fault. */
    private static final int ACCOUNTS = 40;

    private static final Duration INTERVAL = Duration.ofMillis(333);

    /** Longer than the default, because six JVMs may share two cores. */
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final ExecutorService callers = Executors.newCachedThreadPool();
    private final List<CompletableFuture<Outcome>> outcomes = new CopyOnWriteArrayList<>();
    private volatile List<ClusterNode> clients;

    /** The result of one payment; {@code failure} is null if it was acknowledged. */
    record Outcome(int id, Duration latency, @Nullable String failure) {
        boolean isAcknowledged() {
            return failure == null;
        }
    }

    Payments(List<ClusterNode> clients) {
        this.clients = clients;
        var unused = timer.scheduleWithFixedDelay(this::sendNext, 0, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Sends later payments through these nodes. */
    void use(List<ClusterNode> clients) {
        this.clients = clients;
    }

    /** Returns the number of payments sent, which is also the next id. */
    int sent() {
        return outcomes.size();
    }

    /** Waits for the outcomes of all payments from this id on that have been sent so far. */
    List<Outcome> awaitOutcomesFrom(int firstId) {
        return List.copyOf(outcomes).stream()
                .skip(firstId)
                .map(CompletableFuture::join)
                .toList();
    }

    /** Stops sending. Payments in flight continue. */
    synchronized void stop() {
        timer.shutdownNow();
    }

    @Override
    public void close() {
        stop();
        callers.shutdownNow();
    }

    static List<String> accounts() {
        return IntStream.range(0, ACCOUNTS).mapToObj(number -> "a" + number).toList();
    }

    static boolean isTransfer(int id) {
        return id % 2 == 0;
    }

    /** Returns the events that a payment stores if it runs, in the form of {@link ConsumedEvents#describe}. */
    static List<String> expectedEvents(int id) {
        Transfer.Plan plan = plan(id);
        String credit = ConsumedEvents.describe(plan.to(), new Account.Leg(id, plan.cents()));
        String debit = ConsumedEvents.describe(plan.from(), new Account.Leg(id, -plan.cents()));
        return isTransfer(id) ? List.of(debit, credit) : List.of(credit);
    }

    /** Sends one payment and waits for its outcome. A transfer has the same idempotency key each time. */
    static Outcome send(ClusterNode client, int id) {
        long startNanos = System.nanoTime();
        String failure = null;
        try {
            client.call(node -> pay(node, id), Cluster.PATIENCE);
        } catch (RuntimeException failed) {
            failure = failed.toString();
        }
        return new Outcome(id, Duration.ofNanos(System.nanoTime() - startNanos), failure);
    }

    private synchronized void sendNext() {
        if (!timer.isShutdown()) {
            int id = outcomes.size();
            List<ClusterNode> current = clients;
            ClusterNode client = current.get(id / 2 % current.size());
            outcomes.add(CompletableFuture.supplyAsync(() -> send(client, id), callers));
        }
    }

    private static Void pay(Node node, int id) {
        Transfer.Plan plan = plan(id);
        var reply = isTransfer(id)
                ? node.entity(Account.class, plan.from()).once("payment-" + id).ask(new Account.Send(plan), TIMEOUT)
                : node.entity(Account.class, plan.to()).ask(new Account.Book(id, plan.cents()), TIMEOUT);
        return reply.toCompletableFuture().join();
    }

    private static Transfer.Plan plan(int id) {
        SplittableRandom random = new SplittableRandom(id);
        return new Transfer.Plan(
                id, "a" + random.nextInt(ACCOUNTS), "a" + random.nextInt(ACCOUNTS), random.nextLong(1, 1000));
    }
}
