package dev.muster.suites;

import dev.muster.client.MusterClient;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.testkit.Cluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Makes transfers between {@link Wallet}s through the Java client, in the test's JVM. It asks once for each transfer,
 * so all retries are the client's.
 */
final class OutsideTransfers implements AutoCloseable {
    static final int TOTAL = 10_000;
    static final int WALLETS = 100;

    private static final int MAX_IN_FLIGHT = 64;
    private static final Duration TIMEOUT = Cluster.PATIENCE.multipliedBy(2);

    /** After a burst, this many more transfers start at a slow pace, so that requests also arrive while nodes start. */
    private static final int TRICKLE = 600;

    private static final Duration TRICKLE_INTERVAL = Duration.ofMillis(100);

    private final MusterClient client;
    private final Thread sender = new Thread(this::sendAll, "outside-transfers");
    private final Semaphore slots = new Semaphore(MAX_IN_FLIGHT);
    private final AtomicInteger started = new AtomicInteger();
    private final Map<Integer, Long> replies = new ConcurrentHashMap<>();
    private final Map<Integer, Throwable> failures = new ConcurrentHashMap<>();
    private volatile int burstEnd;
    private volatile int firstOfNewVersion = TOTAL;

    /** The request as a caller that was built with the first release defines it. */
    @Wire("Send")
    record SendEuros(int transfer, String to, long euros) implements Request<Wallet, Long> {}

    /** A transfer, which is derived from its id. */
    record Plan(String from, String to, long euros) {
        static Plan of(int transfer) {
            SplittableRandom random = new SplittableRandom(transfer);
            return new Plan("w" + random.nextInt(WALLETS), "w" + random.nextInt(WALLETS), random.nextLong(1, 1000));
        }

        long cents() {
            return 100 * euros;
        }
    }

    OutsideTransfers(MusterClient client) {
        this.client = client;
        sender.start();
    }

    /** Starts the next transfers at full speed, and returns the number of transfers up to the end of that burst. */
    int burst(int count) {
        int end = Math.min(TOTAL, started.get() + count);
        burstEnd = end;
        return end;
    }

    /** Sends every second transfer in the new version from now on, as when half of the callers have been upgraded. */
    void upgradeHalfOfTheCallers() {
        firstOfNewVersion = started.get();
    }

    int completed() {
        return replies.size() + failures.size();
    }

    int inFlight() {
        return MAX_IN_FLIGHT - slots.availablePermits();
    }

    Map<Integer, Long> replies() {
        return replies;
    }

    List<String> failures() {
        return failures.entrySet().stream().map(Object::toString).limit(10).toList();
    }

    private void sendAll() {
        try {
            while (started.get() < TOTAL) {
                if (started.get() >= burstEnd) {
                    Thread.sleep(TRICKLE_INTERVAL.toMillis());
                }
                if (started.get() < burstEnd + TRICKLE) {
                    slots.acquire();
                    send(started.getAndIncrement());
                }
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private void send(int transfer) {
        Plan plan = Plan.of(transfer);
        Request<Wallet, Long> request = transfer >= firstOfNewVersion && transfer % 2 == 0
                ? new Wallet.Send(transfer, plan.to(), plan.cents())
                : new SendEuros(transfer, plan.to(), plan.euros());
        CompletionStage<Long> unused = client.entity(Wallet.class, plan.from())
                .once("transfer-" + transfer)
                .ask(request, TIMEOUT)
                .whenComplete((reply, failure) -> {
                    if (failure == null) {
                        replies.put(transfer, reply);
                    } else {
                        failures.put(transfer, failure);
                    }
                    slots.release();
                });
    }

    @Override
    public void close() {
        sender.interrupt();
    }
}
