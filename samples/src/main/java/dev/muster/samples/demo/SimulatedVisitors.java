package dev.muster.samples.demo;

import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The demo's bots. Each holds a presence session on one node and keeps adding visits through it, with the same HTTP
 * requests as a browser. A click is repeated with its idempotency key until some node acknowledges it.
 *
 * <p>This class also acts as their load balancer, and spreads them evenly over the running nodes. It ignores partitions,
 * so that both sides of a cut have visitors. Thread safe.
 */
final class SimulatedVisitors implements AutoCloseable {
    private static final long TICK_MILLIS = 250;

    private final DemoCluster cluster;
    private final VisitLedger ledger = new VisitLedger();
    private final List<Visitor> visitors = Stream.of("Ada", "Ben", "Cy", "Dee", "Eli", "Fay")
            .map(name -> new Visitor("Bot " + name))
            .toList();
    /** Its one thread owns the visitors' state. */
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "demo-visitors");
        thread.setDaemon(true);
        return thread;
    });

    private int turn;
    private volatile boolean isClicking = true;

    SimulatedVisitors(DemoCluster cluster) {
        this.cluster = cluster;
    }

    void start() {
        var unused = scheduler.scheduleWithFixedDelay(this::tick, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Lets the counter come to rest. Clicks that are not yet acknowledged are still repeated. */
    void stopNewClicks() {
        isClicking = false;
    }

    VisitLedger.Tally tally() {
        return ledger.tally();
    }

    /** Stops the clicks. The sessions end with their nodes. */
    @Override
    public void close() {
        scheduler.shutdownNow();
    }

    private void tick() {
        List<DemoNodeProcess> running = cluster.allNodes().stream()
                .filter(node -> node.state() == DemoNodeProcess.State.RUNNING)
                .toList();
        if (running.isEmpty()) {
            return;
        }
        turn = (turn + 1) % visitors.size();
        for (Visitor visitor : visitors) {
            DemoNodeProcess node = chooseNode(visitor.node, running);
            visitor.keepSessionOn(node);
            if (visitor == visitors.get(turn)) {
                visitor.clickThrough(node);
            }
        }
    }

    private DemoNodeProcess chooseNode(@Nullable DemoNodeProcess current, List<DemoNodeProcess> running) {
        DemoNodeProcess emptiest =
                running.stream().min(Comparator.comparingLong(this::countOn)).orElseThrow();
        return current != null && running.contains(current) && countOn(current) <= countOn(emptiest) + 1
                ? current
                : emptiest;
    }

    private long countOn(DemoNodeProcess node) {
        return visitors.stream().filter(visitor -> visitor.node == node).count();
    }

    private final class Visitor {
        private final String name;
        private final String tab = UUID.randomUUID().toString().replace("-", "");
        private @Nullable DemoNodeProcess node;
        private Future<?> session = CompletableFuture.completedFuture(true);
        private CompletableFuture<Boolean> wasAcknowledged = CompletableFuture.completedFuture(true);
        private long clickNumber;

        Visitor(String name) {
            this.name = name;
        }

        void keepSessionOn(DemoNodeProcess target) {
            if (target != node || session.isDone()) {
                session.cancel(true);
                node = target;
                session = cluster.client(target).holdSession(name, tab);
            }
        }

        void clickThrough(DemoNodeProcess target) {
            if (!wasAcknowledged.isDone() || (wasAcknowledged.join() && !isClicking)) {
                return;
            }
            if (wasAcknowledged.join()) {
                clickNumber++;
                ledger.recordSent();
            }
            wasAcknowledged =
                    cluster.client(target).addVisit(tab + "-" + clickNumber).thenApply(this::recordReply);
        }

        private boolean recordReply(OptionalLong total) {
            total.ifPresent(ledger::recordAcknowledged);
            return total.isPresent();
        }
    }
}
