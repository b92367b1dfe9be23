package dev.muster.testkit;

import dev.muster.testkit.formation.MemberChanged;
import dev.muster.testkit.formation.NodeTerminated;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Stores the last {@link #CAPACITY} events that nodes have pushed, and the latest membership view of each node. Thread
 * safe.
 */
final class NodeEventLog {
    static final int CAPACITY = 10_000;

    private final Deque<ClusterEvent> events = new ArrayDeque<>();
    private final TreeMap<String, Integer> launchCounts = new TreeMap<>();
    private final TreeMap<String, View> views = new TreeMap<>();
    private final Set<String> terminated = new TreeSet<>();
    /** Incremented on every change, so that a waiting thread can detect one that it missed. */
    private long version;

    /**
     * Discards the state of the node's previous JVM before a new one is launched, and returns the new launch number.
     */
    synchronized int registerLaunch(String node) {
        views.remove(node);
        terminated.remove(node);
        return launchCounts.merge(node, 1, Integer::sum);
    }

    /** Adds an event. It updates the node's view only if it comes from the latest launch. */
    synchronized void add(int launchNumber, ClusterEvent event) {
        if (events.size() == CAPACITY) {
            events.removeFirst();
        }
        events.addLast(event);
        if (launchCounts.getOrDefault(event.node(), 0) == launchNumber) {
            event.as(MemberChanged.class).ifPresent(changed -> views.put(event.node(), changed.view()));
            event.as(NodeTerminated.class).ifPresent(ended -> terminated.add(event.node()));
        }
        wakeWaiters();
    }

    /** Wakes waiting threads so that they evaluate their conditions again. */
    synchronized void wakeWaiters() {
        version++;
        notifyAll();
    }

    synchronized List<ClusterEvent> events() {
        return List.copyOf(events);
    }

    synchronized Optional<ClusterEvent> findFirst(Predicate<ClusterEvent> predicate) {
        return events.stream().filter(predicate).findFirst();
    }

    /** Returns the latest view that the node's current JVM has pushed. */
    synchronized Optional<View> latestView(String node) {
        return Optional.ofNullable(views.get(node));
    }

    /** Returns whether the node in the current JVM has been removed from the cluster. */
    synchronized boolean isTerminated(String node) {
        return terminated.contains(node);
    }

    synchronized long version() {
        return version;
    }

    /** Waits until the version differs from {@code seenVersion} or the timeout elapses. */
    synchronized void awaitChange(long seenVersion, long timeoutNanos) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + timeoutNanos;
        while (version == seenVersion) {
            long remainingNanos = deadlineNanos - System.nanoTime();
            if (remainingNanos <= 0) {
                return;
            }
            TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
        }
    }
}
