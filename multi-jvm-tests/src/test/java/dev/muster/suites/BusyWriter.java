package dev.muster.suites;

import dev.muster.crdt.CounterHandle;
import dev.muster.crdt.Element;
import dev.muster.crdt.Presence;
import dev.muster.crdt.SetHandle;
import dev.muster.runtime.Node;
import java.io.Serializable;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Writes replicated data without pause, on a thread in a node's JVM. Each second, it increments a shared counter 200
 * times, adds 50 elements to a shared set and removes most of them again, opens and closes 50 presence sessions, and
 * deletes 10 counters, called carts, that other nodes have written.
 */
final class BusyWriter implements BusyWrites.Writer {
    static final String DURABLE_KEYS = "-Dmuster.durable-keys=busy/";

    /** Lasts for ten minutes of deletions. */
    static final int CARTS_PER_NODE = 6000;

    private static final String ROOM = "room";
    private static final Duration STEP_INTERVAL = Duration.ofMillis(5);
    private static final int STEPS_PER_ELEMENT = 4;
    private static final int STEPS_PER_KEPT_ELEMENT = 10 * STEPS_PER_ELEMENT;
    private static final int STEPS_PER_DELETION = 20;

    /** The number of passing elements, and of sessions, that exist at a time. */
    private static final int WINDOW = 10;

    /** What a writer has left behind. Its sessions are still open. */
    public record Tally(long increments, Set<String> elements, List<String> sessions, int nextCart)
            implements Serializable {}

    private record OpenSession(String key, Presence.Session session) {}

    private final Node node;
    private final String nodeName;
    private final String runName;
    private final Set<String> elements = new TreeSet<>();
    private final Deque<String> passingElements = new ArrayDeque<>();
    private final Deque<OpenSession> sessions = new ArrayDeque<>();
    private final CompletableFuture<Tally> result;
    private int nextCart;
    private volatile long completedSteps;
    private volatile boolean isStopping;

    /**
     * Starts writing.
     *
     * @param runName distinguishes the elements and sessions of this writer
     * @param firstCart the first of the node's carts that no earlier writer has deleted
     */
    BusyWriter(Node node, String nodeName, String runName, int firstCart) {
        this.node = node;
        this.nodeName = nodeName;
        this.runName = runName;
        this.nextCart = firstCart;
        this.result = CompletableFuture.supplyAsync(this::writeUntilStopped, task -> {
            Thread thread = new Thread(task, "muster-test-busy-writer");
            thread.setDaemon(true);
            thread.start();
        });
    }

    static CounterHandle counter(Node node) {
        return node.counters().get("busy/visits");
    }

    static SetHandle<String> set(Node node) {
        return node.sets().get("busy/tags", Element.strings());
    }

    static List<String> sessionKeys(Node node) {
        return node.presence(ROOM).list().stream().map(Presence.Entry::key).toList();
    }

    /** Returns one of the carts that the node with this name deletes. */
    static CounterHandle cart(Node node, String deleter, int number) {
        return node.counters().get("busy/carts/" + deleter + "/" + number);
    }

    /** Returns the values of all carts of a deleter, in order. */
    static List<Long> cartValues(Node node, String deleter) {
        return IntStream.range(0, CARTS_PER_NODE)
                .mapToObj(number -> cart(node, deleter, number).value())
                .toList();
    }

    @Override
    public long completedSteps() {
        if (result.isDone()) {
            result.join(); // Throws what has ended the writer.
        }
        return completedSteps;
    }

    @Override
    public Tally stop() {
        isStopping = true;
        return result.join();
    }

    private Tally writeUntilStopped() {
        long step = 0;
        while (!isStopping) {
            counter(node).increment();
            if (step % STEPS_PER_ELEMENT == 0) {
                replaceElement(runName + "-" + step, step % STEPS_PER_KEPT_ELEMENT == 0);
                replaceSession(runName + "-" + step);
            }
            if (step % STEPS_PER_DELETION == 0) {
                deleteCart();
            }
            completedSteps = ++step;
            LockSupport.parkNanos(STEP_INTERVAL.toNanos());
        }
        List<String> keys = new ArrayList<>();
        sessions.forEach(open -> keys.add(open.key()));
        return new Tally(step, elements, keys, nextCart);
    }

    private void replaceElement(String element, boolean isKept) {
        set(node).add(element);
        elements.add(element);
        if (!isKept) {
            passingElements.add(element);
        }
        if (passingElements.size() > WINDOW) {
            String oldest = passingElements.remove();
            set(node).remove(oldest);
            elements.remove(oldest);
        }
    }

    private void replaceSession(String key) {
        sessions.add(new OpenSession(key, node.presence(ROOM).join(key, Map.of())));
        if (sessions.size() > WINDOW) {
            sessions.remove().session().close();
        }
    }

    private void deleteCart() {
        CounterHandle cart = cart(node, nodeName, nextCart);
        if (cart.value() != 1) {
            throw new AssertionError("cart " + nextCart + " of " + CARTS_PER_NODE + " must be 1 on " + nodeName
                    + " before its deletion, was " + cart.value());
        }
        cart.delete();
        nextCart++;
    }
}
