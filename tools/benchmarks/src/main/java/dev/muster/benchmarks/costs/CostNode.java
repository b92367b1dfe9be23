package dev.muster.benchmarks.costs;

import com.sun.management.ThreadMXBean;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.runtime.Node;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;

/** The child JVM of the {@code costs} case. It adds up what all Java threads use while it runs one workload. */
public final class CostNode {
    static final String CLUSTER_NAME = "costs";

    private final RoundTripCounter roundTrips = new RoundTripCounter();
    private @Nullable ShopClient client;

    private record Usage(long cpuNanos, long bytes) {}

    private CostNode() {}

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        CostNode node = new CostNode();
        ChildCommandServer.serve(
                () -> new ChildCommandServer().on("connect", node::connect).on("run", node::run));
    }

    private NamedValues connect(NamedValues store) {
        Node.Builder builder = Node.named(CLUSTER_NAME);
        if (store.getString("store").equals("postgresql")) {
            PGSimpleDataSource source = new PGSimpleDataSource();
            source.setUrl(BenchStore.location(store));
            builder.postgresql(roundTrips.wrap(source));
        } else {
            BenchStore.configure(builder, store);
        }
        client = new ShopClient(builder);
        return NamedValues.empty();
    }

    private NamedValues run(NamedValues request) throws InterruptedException {
        ShopClient connected = Objects.requireNonNull(client, "connect must precede run");
        Workload workload = Workload.parse(request.getString("workload"));
        int operations = request.getInt("operations");
        if (workload != Workload.REMOTE_ASK) {
            connected.stopCaller();
        }
        Map<Long, Usage> before = usageByThread();
        long roundTripsBefore = roundTrips.count();
        runOperations(connected, workload, operations, request.getInt("in-flight"));
        long roundTripsUsed = roundTrips.count() - roundTripsBefore;
        double cpuNanos = 0;
        double bytes = 0;
        for (Map.Entry<Long, Usage> after : usageByThread().entrySet()) {
            Usage earlier = before.getOrDefault(after.getKey(), new Usage(0, 0));
            cpuNanos += Math.max(0, after.getValue().cpuNanos() - earlier.cpuNanos());
            bytes += Math.max(0, after.getValue().bytes() - earlier.bytes());
        }
        return NamedValues.empty()
                .with("cpu", cpuNanos / 1e3 / operations)
                .with("bytes", bytes / operations)
                .with("round-trips", (double) roundTripsUsed / operations);
    }

    private static void runOperations(ShopClient client, Workload workload, int operations, int maxInFlight)
            throws InterruptedException {
        Semaphore permits = new Semaphore(maxInFlight);
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        BiConsumer<@Nullable Object, @Nullable Throwable> onComplete = (reply, failed) -> {
            if (failed != null) {
                failure.compareAndSet(null, failed);
            }
            permits.release();
        };
        for (int index = 0; index < operations; index++) {
            permits.acquire();
            client.start(workload).whenComplete(onComplete);
        }
        permits.acquire(maxInFlight);
        Throwable failed = failure.get();
        if (failed != null) {
            throw new IllegalStateException("An operation failed: " + failed, failed);
        }
    }

    private static Map<Long, Usage> usageByThread() {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        Map<Long, Usage> usage = new HashMap<>();
        for (long id : threads.getAllThreadIds()) {
            usage.put(id, new Usage(threads.getThreadCpuTime(id), threads.getThreadAllocatedBytes(id)));
        }
        return usage;
    }
}
