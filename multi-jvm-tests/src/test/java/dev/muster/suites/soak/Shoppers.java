package dev.muster.suites.soak;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.testkit.Cluster;
import java.io.Serializable;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The clients in one node's JVM. Each places an order with a new id at a fixed rate, watches it until it has been
 * billed, and erases it. An order is billed only after a workflow, a reminder, a consumer and an outbox message have
 * each done their part.
 */
final class Shoppers {
    private static final int CLIENTS = 8;
    private static final Duration ORDER_INTERVAL = Duration.ofSeconds(5);
    private static final Duration RETRY_DELAY = Duration.ofMillis(200);
    private static final int ITEMS = 3;

    private static final AtomicLong STARTED = new AtomicLong();
    private static final Queue<Long> WRITE_MICROS = new ConcurrentLinkedQueue<>();
    private static final Queue<Long> ORDER_MICROS = new ConcurrentLinkedQueue<>();
    private static final Queue<String> FAILURES = new ConcurrentLinkedQueue<>();
    private static final ScheduledExecutorService THREADS = Executors.newScheduledThreadPool(CLIENTS);

    /** The latencies of writes, including their retries, and of whole orders. */
    record Latencies(List<Long> writeMicros, List<Long> orderMicros) implements Serializable {}

    private Shoppers() {}

    @SuppressWarnings("FutureReturnValueIgnored") // placeOrder records its own failures.
    static void start(Node node, String name) {
        long intervalMillis = ORDER_INTERVAL.toMillis() / CLIENTS;
        for (int client = 0; client < CLIENTS; client++) {
            THREADS.scheduleAtFixedRate(
                    () -> placeOrder(node, name),
                    client * intervalMillis,
                    ORDER_INTERVAL.toMillis(),
                    TimeUnit.MILLISECONDS);
        }
    }

    /** Lets the orders in progress finish, and returns the number of all orders. */
    static long stop() throws InterruptedException {
        THREADS.shutdown();
        if (!THREADS.awaitTermination(Cluster.PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
            throw new AssertionError("Timed out waiting for the last orders");
        }
        return STARTED.get();
    }

    static List<String> failures() {
        return List.copyOf(FAILURES);
    }

    /** Returns the latencies since the last call. */
    static Latencies takeLatencies() {
        return new Latencies(drain(WRITE_MICROS), drain(ORDER_MICROS));
    }

    private static List<Long> drain(Queue<Long> queue) {
        return Stream.generate(queue::poll).takeWhile(Objects::nonNull).toList();
    }

    private static void placeOrder(Node node, String name) {
        long number = STARTED.getAndIncrement();
        Checkout.Plan plan =
                new Checkout.Plan(name + "-" + number, "c" + number % Customer.COUNT, "s" + number % Stock.COUNT);
        long beginNanos = System.nanoTime();
        try {
            placeOrder(node, plan);
            ORDER_MICROS.add(microsSince(beginNanos));
        } catch (ExecutionException | TimeoutException | RuntimeException failure) {
            FAILURES.add(plan + ": " + failure);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static void placeOrder(Node node, Checkout.Plan plan)
            throws InterruptedException, ExecutionException, TimeoutException {
        EntityRef<Order> order = node.entity(Order.class, plan.order());
        CompletableFuture<Order.Progress> billed = new CompletableFuture<>();
        CompletableFuture<Void> watch = order.watch(new Order.GetProgress()).forEach(progress -> {
            if (progress.billed() > 0) {
                billed.complete(progress);
            }
        });
        try {
            write(() -> node.entity(Customer.class, plan.customer())
                    .once(plan.order())
                    .ask(new Customer.Visit()));
            for (int item = 0; item < ITEMS; item++) {
                String key = "item-" + item;
                write(() -> order.once(key).ask(new Order.Add()));
            }
            retry(() -> node.entity(Checkout.class, plan.order()).ask(Checkout.start(plan)));
            Object seen = CompletableFuture.anyOf(billed, watch).get(Cluster.PATIENCE.toSeconds(), TimeUnit.SECONDS);
            if (!new Order.Progress(ITEMS, 1, 1, 1).equals(seen)) {
                throw new IllegalStateException("Each step must happen once, but the watch returned " + seen);
            }
        } finally {
            watch.cancel(false);
        }
        retry(() -> order.ask(new Order.Erase()));
    }

    private static void write(Supplier<CompletionStage<?>> request) throws InterruptedException, ExecutionException {
        long beginNanos = System.nanoTime();
        retry(request);
        WRITE_MICROS.add(microsSince(beginNanos));
    }

    private static void retry(Supplier<CompletionStage<?>> request) throws InterruptedException, ExecutionException {
        long deadlineNanos = System.nanoTime() + ShopSetup.RETRY_WINDOW.toNanos() * 3 / 4;
        while (true) {
            try {
                request.get().toCompletableFuture().get();
                return;
            } catch (ExecutionException failure) {
                if (System.nanoTime() - deadlineNanos >= 0) {
                    throw failure;
                }
                Thread.sleep(RETRY_DELAY.toMillis());
            }
        }
    }

    private static long microsSince(long beginNanos) {
        return TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - beginNanos);
    }
}
