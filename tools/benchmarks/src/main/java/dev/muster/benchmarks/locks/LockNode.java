package dev.muster.benchmarks.locks;

import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Words;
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

/** A process whose threads take locks: a node of Muster, or a client of one member of etcd. */
public final class LockNode {
    private final Callable<Locker> lockers;

    /** One caller. */
    interface Locker {
        AutoCloseable acquire(String name) throws IOException;
    }

    private LockNode(Callable<Locker> lockers) {
        this.lockers = lockers;
    }

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        Words words = Words.parse(arguments[0]);
        Commands.serve(() -> {
            LockNode node = new LockNode(lockers(words));
            return new Commands().on("cycle", node::cycle).on("hold", order -> {
                node.lockers.call().acquire(order.text("name"));
                return Words.none();
            });
        });
    }

    private static Callable<Locker> lockers(Words words) throws IOException, InterruptedException {
        int port = words.number("port");
        if (words.text("subject").equals("etcd")) {
            System.setProperty("http.maxConnections", "100");
            EtcdLocker.awaitService(port);
            return () -> new EtcdLocker(port);
        }
        System.setProperty(
                "muster.persistence.sqlite.synchronous", words.text("subject").equals("full") ? "FULL" : "NORMAL");
        Node node = Node.named("bench")
                .port(port)
                .seeds(words.text("seeds").split(",", -1))
                .data(Path.of(words.text("data")))
                .coordination()
                .start();
        return () -> name -> node.locks().acquire(name, Duration.ofMinutes(1));
    }

    /** Threads acquire and release without a pause. Answers with the nanoseconds of each call. */
    private Words cycle(Words order) throws Exception {
        StringJoiner acquires = new StringJoiner(",");
        StringJoiner releases = new StringJoiner(",");
        List<Callable<Boolean>> callers = new ArrayList<>();
        int names = order.number("names");
        for (int thread = 0; thread < order.number("threads"); thread++) {
            Locker locker = lockers.call();
            callers.add(() -> {
                long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(order.number("seconds"));
                for (int turn = 0; System.nanoTime() - endNanos < 0; turn++) {
                    long beginNanos = System.nanoTime();
                    AutoCloseable lock = locker.acquire("lock" + turn % names);
                    long heldNanos = System.nanoTime();
                    lock.close();
                    long freeNanos = System.nanoTime();
                    synchronized (this) {
                        acquires.add(Long.toString(heldNanos - beginNanos));
                        releases.add(Long.toString(freeNanos - heldNanos));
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
        return Words.none().with("acquire", acquires).with("release", releases);
    }
}
