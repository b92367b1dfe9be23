package dev.muster.benchmarks.locks;

import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.runtime.Node;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * The child JVM of the {@code locks} case. Its threads acquire locks, either on an embedded Muster node or as clients
 * of one etcd member.
 */
public final class LockNode {
    private final Callable<Locker> lockerFactory;

    /** A lock client for use by one thread. Closing the returned object releases the lock. */
    interface Locker {
        AutoCloseable acquire(String name) throws IOException;
    }

    private LockNode(Callable<Locker> lockerFactory) {
        this.lockerFactory = lockerFactory;
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        NamedValues params = NamedValues.parse(arguments[0]);
        ChildCommandServer.serve(() -> {
            LockNode node = new LockNode(createLockerFactory(params));
            return new ChildCommandServer().on("cycle", node::runLockCycles).on("hold", request -> {
                node.lockerFactory.call().acquire(request.getString("name"));
                return NamedValues.empty();
            });
        });
    }

    private static Callable<Locker> createLockerFactory(NamedValues params) throws IOException, InterruptedException {
        int port = params.getInt("port");
        if (params.getString("subject").equals("etcd")) {
            System.setProperty("http.maxConnections", "100");
            EtcdLocker.awaitService(port);
            return () -> new EtcdLocker(port);
        }
        System.setProperty(
                "muster.persistence.sqlite.synchronous",
                params.getString("subject").equals("full") ? "FULL" : "NORMAL");
        System.setProperty("muster.accepted-risks", "unflushed-writes");
        Node node = Node.named("bench")
                .port(port)
                .seeds(params.getString("seeds").split(",", -1))
                .data(Path.of(params.getString("data")))
                .coordination()
                .start();
        return () -> name -> node.locks().acquire(name, Duration.ofMinutes(1));
    }

    /**
     * Acquires and releases locks in a tight loop on several threads, and returns the duration of every call in
     * nanoseconds.
     */
    private NamedValues runLockCycles(NamedValues request) throws Exception {
        StringJoiner acquires = new StringJoiner(",");
        StringJoiner releases = new StringJoiner(",");
        List<Callable<Boolean>> callers = new ArrayList<>();
        int lockCount = request.getInt("names");
        for (int thread = 0; thread < request.getInt("threads"); thread++) {
            Locker locker = lockerFactory.call();
            callers.add(() -> {
                long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(request.getInt("seconds"));
                for (int iteration = 0; System.nanoTime() - endNanos < 0; iteration++) {
                    long startNanos = System.nanoTime();
                    AutoCloseable lock = locker.acquire("lock" + iteration % lockCount);
                    long heldNanos = System.nanoTime();
                    lock.close();
                    long releasedNanos = System.nanoTime();
                    synchronized (this) {
                        acquires.add(Long.toString(heldNanos - startNanos));
                        releases.add(Long.toString(releasedNanos - heldNanos));
                    }
                }
                return true;
            });
        }
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            for (Future<Boolean> caller : threads.invokeAll(callers)) {
                caller.get();
            }
        } finally {
            threads.shutdown();
        }
        return NamedValues.empty().with("acquire", acquires).with("release", releases);
    }
}
