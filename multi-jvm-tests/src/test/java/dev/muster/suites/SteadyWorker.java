package dev.muster.suites;

import dev.muster.crdt.CounterHandle;
import dev.muster.crdt.Element;
import dev.muster.crdt.Presence;
import dev.muster.crdt.SetHandle;
import dev.muster.runtime.Node;
import dev.muster.runtime.coordination.Lock;
import dev.muster.runtime.coordination.NotAcquired;
import dev.muster.sharding.EntityException;
import dev.muster.testkit.Probe;
import dev.muster.testkit.history.Event;
import java.io.Serializable;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/**
 * Uses every service of a node without pause, on threads in its JVM, and reports which of them lag behind.
 *
 * <p>The work is divided into numbered rounds, which never wait for another node. In each round, the worker sends the
 * round's number to every tape, writes to every counter entity, increments a replicated counter, and adds a set
 * element, a cart and a presence session, which it deletes {@link #WINDOW} rounds later. A service has therefore caught
 * up with a {@link Mark} once the effects of the marked round are visible. Locks and topics have threads of their own,
 * because their calls wait.
 */
final class SteadyWorker implements SteadyLoad.Worker {
    static final List<String> TAPES = names("tape-", 12);

    private static final List<String> LOCKS = names("lock-", 4);
    private static final String ROOM = "room";
    private static final int WINDOW = 5;
    private static final Duration TELL_INTERVAL = Duration.ofMillis(30);
    private static final Duration LOCK_INTERVAL = Duration.ofMillis(200);
    private static final Duration LOCK_HOLD_TIME = Duration.ofMillis(50);
    private static final Duration PUBLISH_INTERVAL = Duration.ofMillis(100);

    /**
     * A point in a worker's progress.
     *
     * @param round a round that had not begun at {@code atNanos} or, if the worker has stopped, its last round
     */
    public record Mark(String worker, long atNanos, long round) implements Serializable {}

    private final Node node;
    private final String name;
    private final SteadyTopics topics;
    private final Deque<Presence.Session> sessions = new ArrayDeque<>();
    private final List<CompletableFuture<Void>> threads = new ArrayList<>();

    /** The start time of the latest successful call, by counter entity and by lock. */
    private final Map<String, Long> writeNanos = new ConcurrentHashMap<>();

    private final Map<String, Long> lockNanos = new ConcurrentHashMap<>();
    private volatile long currentRound;
    private volatile boolean isStopping;

    /** Starts working. The name must differ from that of all earlier workers. */
    SteadyWorker(Node node, String name) {
        this.node = node;
        this.name = name;
        this.topics = new SteadyTopics(node, name);
        repeat("rounds", Duration.ZERO, this::runRound);
        repeat("locks", LOCK_INTERVAL, this::holdLock);
        repeat("topics", PUBLISH_INTERVAL, topics::publish);
    }

    static List<String> names(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(number -> prefix + number).toList();
    }

    private void repeat(String threadName, Duration pause, LongConsumer step) {
        threads.add(CompletableFuture.runAsync(
                () -> {
                    for (long number = 1; !isStopping; number++) {
                        step.accept(number);
                        LockSupport.parkNanos(pause.toNanos());
                    }
                },
                task -> {
                    Thread thread = new Thread(task, "muster-test-steady-" + threadName);
                    thread.setDaemon(true);
                    thread.start();
                }));
    }

    private void runRound(long round) {
        currentRound = round;
        for (String id : TAPES) {
            node.entity(Tape.class, id).tell(new Tape.Tell(name, round));
            LockSupport.parkNanos(TELL_INTERVAL.toNanos());
            long beginNanos = System.nanoTime();
            var unused = node.entity(Counter.class, id)
                    .ask(new Counter.Add(1), LedgerRequests.BRIEFLY)
                    .thenRun(() -> writeNanos.merge(id, beginNanos, Math::max));
        }
        topics.announce(round);
        rounds(name).increment();
        elements().add(name + "/" + round);
        cart(name, round).increment();
        sessions.add(node.presence(ROOM).join(name + "/" + round, Map.of()));
        if (round > WINDOW) {
            elements().remove(name + "/" + (round - WINDOW));
            cart(name, round - WINDOW).delete();
            sessions.remove().close();
        }
    }

    private void holdLock(long number) {
        String lockName = LOCKS.get((int) (number % LOCKS.size()));
        long beginNanos = System.nanoTime();
        try (Lock lock = node.locks().acquire(lockName, LedgerRequests.BRIEFLY)) {
            reportIfHeld(lockName, lock);
            LockSupport.parkNanos(LOCK_HOLD_TIME.toNanos());
            if (reportIfHeld(lockName, lock)) {
                lockNanos.put(lockName, beginNanos);
            }
        } catch (NotAcquired | EntityException underFault) {
            // The lock lags until a later attempt succeeds.
        }
    }

    private boolean reportIfHeld(String lockName, Lock lock) {
        long beforeNanos = System.nanoTime();
        boolean isHeld = lock.isHeld();
        if (isHeld) {
            Probe.push(new Event.LockHeld(beforeNanos, System.nanoTime(), name, lockName, lock.token()));
        }
        return isHeld;
    }

    private CounterHandle rounds(String worker) {
        return node.counters().get("rounds/" + worker);
    }

    private CounterHandle cart(String worker, long round) {
        return node.counters().get("carts/" + worker + "/" + round);
    }

    private SetHandle<String> elements() {
        return node.sets().get("elements", Element.strings());
    }

    @Override
    public Mark mark() {
        threads.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
        long nowNanos = System.nanoTime();
        return new Mark(name, nowNanos, currentRound + 1);
    }

    @Override
    public Mark stop() {
        isStopping = true;
        threads.forEach(CompletableFuture::join);
        return new Mark(name, System.nanoTime(), currentRound);
    }

    @Override
    public Map<String, String> findLagging(List<Mark> running, List<Mark> stopped) {
        Map<String, String> lagging = new TreeMap<>();
        List<String> sessionKeys =
                node.presence(ROOM).list().stream().map(Presence.Entry::key).toList();
        for (Mark mark : running) {
            if (mark.worker().equals(name)) {
                findStale(TAPES, writeNanos, mark).forEach(id -> lagging.put("entities", "no write to " + id));
                findStale(LOCKS, lockNanos, mark).forEach(id -> lagging.put("locks", "no grant of " + id));
            }
            topics.findSilent(mark).forEach(source -> lagging.put("topics", "no message from " + source));
            if (!hasReached(sessionKeys, mark)) {
                lagging.put("presence", mark + " is not reached by " + sessionKeys);
            }
            if (!hasReplicated(mark)) {
                lagging.put("replicated data", describeReplica(mark));
            }
        }
        for (Mark mark : stopped) {
            if (!hasReplicated(mark) || rounds(mark.worker()).value() != mark.round()) {
                lagging.put("replicated data", describeReplica(mark));
            }
        }
        sessionKeys.stream()
                .filter(key -> running.stream().noneMatch(mark -> key.startsWith(mark.worker() + "/")))
                .forEach(key -> lagging.put("presence", "the session " + key + " has outlived its node"));
        return lagging;
    }

    private static List<String> findStale(List<String> ids, Map<String, Long> successNanos, Mark mark) {
        return ids.stream()
                .filter(id -> !successNanos.containsKey(id) || successNanos.get(id) - mark.atNanos() < 0)
                .toList();
    }

    private boolean hasReplicated(Mark mark) {
        return rounds(mark.worker()).value() >= mark.round()
                && hasReached(elements().values(), mark)
                && findUndeletedCarts(mark).isEmpty();
    }

    private List<Integer> findUndeletedCarts(Mark mark) {
        return IntStream.rangeClosed(1, Math.toIntExact(mark.round() - WINDOW))
                .filter(round -> cart(mark.worker(), round).value() != 0)
                .boxed()
                .toList();
    }

    private String describeReplica(Mark mark) {
        return mark + " is not reached by the counter " + rounds(mark.worker()).value() + ", the rounds in the set "
                + roundsIn(elements().values(), mark) + " or the undeleted carts " + findUndeletedCarts(mark);
    }

    /** Returns whether the keys include the marked round or a later one, and none that it has deleted. */
    private static boolean hasReached(Collection<String> keys, Mark mark) {
        LongSummaryStatistics rounds =
                roundsIn(keys, mark).stream().mapToLong(Long::longValue).summaryStatistics();
        return rounds.getMax() >= mark.round() && rounds.getMin() > mark.round() - WINDOW;
    }

    private static List<Long> roundsIn(Collection<String> keys, Mark mark) {
        String prefix = mark.worker() + "/";
        return keys.stream()
                .filter(key -> key.startsWith(prefix))
                .map(key -> Long.valueOf(key.substring(prefix.length())))
                .toList();
    }

    @Override
    public List<SteadyTopics.Violation> takeTopicViolations() {
        return topics.takeViolations();
    }

    @Override
    public Set<SteadyTopics.Announcement> failedAnnouncements() {
        return SteadyTopics.failedAnnouncements();
    }
}
