package dev.muster.benchmarks.workingset;

import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.membership.NodeLease;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Overloaded;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The child JVM of the {@code working-set} case. Each caller has its own documents and one request in flight, so it
 * knows the right reply to every request.
 */
public final class WorkingSetNode {
    private static final int MAX_LINES = 1_000_000 / Document.LINE_BYTES;
    private static final long LEASE_INTERVAL_MILLIS = 10;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<List<Expected>> documentsByCaller = new ArrayList<>();
    private final LongAdder replies = new LongAdder();
    private final LongAdder failures = new LongAdder();
    private final LongAdder wrongReplies = new LongAdder();
    private final LongAdder samplesWithoutLease = new LongAdder();
    private final Node node;

    /** A document's versions, from the last acknowledged one to the newest that a failed edit may have stored. */
    private static final class Expected {
        final String id;
        final int lines;
        long minVersion;
        long maxVersion;

        Expected(String id, int lines) {
            this.id = id;
            this.lines = lines;
        }
    }

    private WorkingSetNode(NamedValues parameters) {
        node = Node.named("bench")
                .data(Path.of(parameters.getString("data")))
                .entity(Document.class, Document::new)
                .entity(Session.class, Session::new, EntitySettings.defaults().withPassivateAfter(Duration.ofDays(1)))
                .start();
        NodeLease lease = NodeLease.of(node.system());
        Future<?> unused = Executors.newSingleThreadScheduledExecutor()
                .scheduleWithFixedDelay(
                        () -> samplesWithoutLease.add(lease.isValid() ? 0 : 1),
                        0,
                        LEASE_INTERVAL_MILLIS,
                        TimeUnit.MILLISECONDS);
        drawDocuments(parameters.getInt("megabytes") * (1L << 20), parameters.getInt("callers"));
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> {
            WorkingSetNode child = new WorkingSetNode(NamedValues.parse(arguments[0]));
            return new ChildCommandServer()
                    .on("fill", request -> child.runCallers(own -> own.forEach(child::edit)))
                    .on("mix", request -> child.runCallers(own -> child.mix(own, request.getInt("seconds"))))
                    .on("sessions", request -> child.openSessions())
                    .on("audit", request -> child.runCallers(own -> own.forEach(child::read)));
        });
    }

    /** Draws sizes from a log-uniform distribution, so that each order of magnitude is equally common. */
    private void drawDocuments(long totalBytes, int callers) {
        IntStream.range(0, callers).forEach(caller -> documentsByCaller.add(new ArrayList<>()));
        SplittableRandom random = new SplittableRandom(1);
        long bytes = 0;
        for (int index = 0; bytes < totalBytes; index++) {
            int lines = (int) Math.pow(MAX_LINES, random.nextDouble());
            documentsByCaller.get(index % callers).add(new Expected("d" + index, lines));
            bytes += (long) lines * Document.LINE_BYTES;
        }
    }

    /** Opens sessions until the node refuses one. */
    private NamedValues openSessions() {
        int count = 0;
        long bytes = 0;
        try {
            while (true) {
                bytes += node.entity(Session.class, "s" + count).await(new Session.Open());
                count++;
            }
        } catch (Overloaded refused) {
            return NamedValues.empty()
                    .with("entities", count)
                    .with("heap", 100.0 * bytes / Runtime.getRuntime().maxMemory());
        }
    }

    private NamedValues runCallers(Consumer<List<Expected>> caller) throws InterruptedException, ExecutionException {
        long collectionMillis = collectionMillis();
        long startNanos = System.nanoTime();
        List<Callable<Object>> callers = documentsByCaller.stream()
                .map(own -> Executors.callable(() -> caller.accept(own)))
                .toList();
        for (Future<Object> finished : threads.invokeAll(callers)) {
            finished.get();
        }
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        return NamedValues.empty()
                .with(
                        "entities",
                        documentsByCaller.stream().mapToInt(List::size).sum())
                .with("rate", replies.sumThenReset() / seconds)
                .with("gc", (collectionMillis() - collectionMillis) / 10.0 / seconds)
                .with("failures", failures.sumThenReset())
                .with("wrong", wrongReplies.sumThenReset())
                .with("leaseless", samplesWithoutLease.sumThenReset());
    }

    private void mix(List<Expected> own, int seconds) {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        while (System.nanoTime() - deadlineNanos < 0) {
            Expected document = own.get(random.nextInt(own.size()));
            if (random.nextBoolean()) {
                edit(document);
            } else {
                read(document);
            }
        }
    }

    private void edit(Expected document) {
        document.maxVersion++;
        try {
            check(document, entity(document).await(new Document.Edit(document.lines)), document.minVersion + 1);
        } catch (EntityException failed) {
            failures.increment();
        }
    }

    private void read(Expected document) {
        try {
            check(document, entity(document).await(new Document.Read()), document.minVersion);
        } catch (EntityException failed) {
            failures.increment();
        }
    }

    private void check(Expected document, long version, long minVersion) {
        replies.increment();
        if (version < minVersion || version > document.maxVersion) {
            wrongReplies.increment();
        }
        document.minVersion = version;
    }

    private EntityRef<Document> entity(Expected document) {
        return node.entity(Document.class, document.id);
    }

    private static long collectionMillis() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionTime)
                .sum();
    }
}
