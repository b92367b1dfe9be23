package dev.muster.suites;

import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.history.History;
import dev.muster.testkit.history.Operation;
import dev.muster.testkit.history.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.IntStream;

/**
 * Clients that add to ledgers and read them, recording each operation in the history. Each client uses one node until
 * the set of usable nodes changes.
 *
 * <p>For message ordering, a sender is one client on one JVM, because messages sent through different nodes may
 * overtake each other.
 */
final class Load implements AutoCloseable {
    private static final int CLIENTS = 4;
    private static final int LEDGERS = 8;
    private static final int BURST = 4;
    private static final int READ_EVERY = 4;
    private static final int LONGEST_REASON = 200;
    private static final Duration PAUSE = Duration.ofMillis(20);
    /** The time allowed for a call to a node beyond its request timeout, because the node may be paused. */
    private static final Duration CALL_RESERVE = Duration.ofSeconds(10);

    private static final long END_MILLIS =
            LedgerRequests.PATIENTLY.plus(CALL_RESERVE).multipliedBy(2).toMillis();

    /** Distinguishes the senders of successive loads in one history. */
    private final long startNanos = System.nanoTime();

    private final History history;
    private final Duration timeout;
    private final Duration pause;
    private final List<Thread> clients = new ArrayList<>();
    private final AtomicBoolean isOver = new AtomicBoolean();
    private final AtomicLong acknowledged = new AtomicLong();
    private final Map<String, AtomicLong> sequences = new ConcurrentHashMap<>();
    private final AtomicLong refused = new AtomicLong();
    private final Map<String, AtomicLong> unanswered = new ConcurrentHashMap<>();
    private final ClientLatencies waits = new ClientLatencies();
    private final List<Throwable> broken = new CopyOnWriteArrayList<>();
    /**
     * Clients hold the read lock, and changing the nodes takes the write lock. The lock is fair so that the change is
     * not starved.
     */
    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock(true);

    private List<ClusterNode> nodes;

    private Load(History history, Collection<ClusterNode> nodes, Duration timeout, Duration pause) {
        this.history = history;
        this.pause = pause;
        this.timeout = timeout;
        this.nodes = List.copyOf(nodes);
    }

    /** Starts the clients on these nodes, with the request timeout {@link LedgerRequests#BRIEFLY}. */
    static Load begin(History history, Collection<ClusterNode> nodes) {
        return begin(history, nodes, LedgerRequests.BRIEFLY, PAUSE);
    }

    /** Like {@link #begin}, with the given pause after each step, so that the history of a long run stays small. */
    static Load beginSlowly(History history, Collection<ClusterNode> nodes, Duration pause) {
        return begin(history, nodes, LedgerRequests.BRIEFLY, pause);
    }

    /**
     * Starts the clients on these nodes, with the request timeout {@link LedgerRequests#PATIENTLY}, so a timeout means
     * that a request was lost.
     */
    static Load beginPatiently(History history, Collection<ClusterNode> nodes) {
        return begin(history, nodes, LedgerRequests.PATIENTLY, PAUSE);
    }

    private static Load begin(History history, Collection<ClusterNode> nodes, Duration timeout, Duration pause) {
        Load load = new Load(history, nodes, timeout, pause);
        for (int i = 0; i < CLIENTS; i++) {
            int number = i;
            Thread thread = new Thread(() -> load.work(number), "muster-test-client-" + i);
            thread.setDaemon(true);
            load.clients.add(thread);
        }
        load.clients.forEach(Thread::start);
        return load;
    }

    /** Returns the ids of all ledgers. */
    static List<String> ledgers() {
        return IntStream.range(0, LEDGERS).mapToObj(i -> "ledger-" + i).toList();
    }

    /** Switches to these nodes. On return, no request is in flight through any other node. */
    void use(Collection<ClusterNode> others) {
        lock.writeLock().lock();
        try {
            nodes = List.copyOf(others);
        } finally {
            lock.writeLock().unlock();
        }
    }

    /** Runs the action while no request is in flight. */
    void betweenRequests(Runnable action) {
        lock.writeLock().lock();
        try {
            action.run();
        } finally {
            lock.writeLock().unlock();
        }
    }

    /** Waits until {@code more} further additions are acknowledged. */
    void awaitAcknowledged(Cluster cluster, int more) {
        long enough = acknowledged.get() + more;
        cluster.await(more + " more additions are acknowledged", Cluster.PATIENCE, () -> acknowledged.get() >= enough);
    }

    long acknowledged() {
        return acknowledged.get();
    }

    /** Summarizes the latencies of additions since the last call. */
    String takeWaits() {
        return waits.take();
    }

    /** Returns the number of rejected additions. They had no effect, and a user would retry them. */
    long refused() {
        return refused.get();
    }

    /** Returns the number of additions with an unknown outcome, by failure reason. */
    Map<String, Long> unanswered() {
        Map<String, Long> counts = new TreeMap<>();
        unanswered.forEach((why, count) -> counts.put(why, count.get()));
        return counts;
    }

    @Override
    public String toString() {
        long unknown = unanswered.values().stream().mapToLong(AtomicLong::get).sum();
        return acknowledged + " additions acknowledged, " + refused + " refused, " + unknown + " unanswered";
    }

    /** Stops all clients and waits until each has recorded the outcome of its last operation. */
    @Override
    public void close() {
        isOver.set(true);
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(END_MILLIS);
        for (Thread client : clients) {
            join(client, deadlineNanos);
        }
        if (!broken.isEmpty()) {
            throw new AssertionError("a client of the load is broken", broken.get(0));
        }
    }

    private static void join(Thread client, long deadlineNanos) {
        try {
            client.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime())));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        if (client.isAlive()) {
            throw new AssertionError(client + " must end within " + END_MILLIS + " ms, but is at work");
        }
    }

    private void work(int client) {
        try {
            for (int step = 0; !isOver.get(); step++) {
                String ledger = "ledger-" + (client + step) % LEDGERS;
                lock.readLock().lock();
                try {
                    ClusterNode node = nodes.get(client % nodes.size());
                    if (step % READ_EVERY == 0) {
                        read(client, node, ledger);
                    } else {
                        add(client, node, ledger);
                    }
                } finally {
                    lock.readLock().unlock();
                }
                LockSupport.parkNanos(pause.toNanos());
            }
        } catch (RuntimeException | Error unexpected) {
            broken.add(unexpected);
        }
    }

    private void read(int client, ClusterNode node, String ledger) {
        Duration patience = timeout;
        history.attempt(
                "client-" + client,
                new Operation.CounterRead(ledger),
                () -> node.call(member -> LedgerRequests.total(member, ledger, patience), patience.plus(CALL_RESERVE)));
    }

    private void add(int client, ClusterNode node, String ledger) {
        String sender = "client-" + client + "." + startNanos + "@" + node.name() + "-" + node.pid();
        long first = sequences
                .computeIfAbsent(sender + " " + ledger, key -> new AtomicLong())
                .getAndAdd(BURST);
        long[] adds = new long[BURST];
        long[] sends = new long[BURST];
        for (int i = 0; i < BURST; i++) {
            adds[i] = history.invoke("client-" + client + "." + i, new Operation.CounterAdd(ledger, 1));
            sends[i] =
                    history.invoke("client-" + client + ".sender-" + i, new Operation.Send(sender, ledger, first + i));
        }
        long beginNanos = System.nanoTime();
        List<LedgerRequests.Answer> answers =
                ask(node, new LedgerRequests.Burst(ledger, sender, first, BURST, timeout));
        waits.add(System.nanoTime() - beginNanos);
        for (int i = 0; i < BURST; i++) {
            note(answers.get(i), adds[i]);
            note(answers.get(i), sends[i]);
            tally(answers.get(i));
        }
    }

    private static List<LedgerRequests.Answer> ask(ClusterNode node, LedgerRequests.Burst burst) {
        try {
            return node.call(
                    member -> LedgerRequests.add(member, burst), burst.timeout().plus(CALL_RESERVE));
        } catch (RuntimeException failure) {
            LedgerRequests.Answer unknown = new LedgerRequests.Answer(
                    LedgerRequests.Answer.Kind.UNKNOWN, failure.getClass().getSimpleName());
            return IntStream.range(0, BURST).mapToObj(i -> unknown).toList();
        }
    }

    private void note(LedgerRequests.Answer answer, long number) {
        switch (answer.kind()) {
            case DONE -> history.ok(number, new Result.Done());
            case REFUSED -> history.fail(number, answer.why());
            case UNKNOWN -> history.info(number, answer.why());
        }
    }

    private void tally(LedgerRequests.Answer answer) {
        switch (answer.kind()) {
            case DONE -> acknowledged.incrementAndGet();
            case REFUSED -> refused.incrementAndGet();
            case UNKNOWN ->
                unanswered
                        .computeIfAbsent(shortened(answer.why()), why -> new AtomicLong())
                        .incrementAndGet();
        }
    }

    private static String shortened(String why) {
        return why.length() > LONGEST_REASON ? why.substring(0, LONGEST_REASON) : why;
    }
}
