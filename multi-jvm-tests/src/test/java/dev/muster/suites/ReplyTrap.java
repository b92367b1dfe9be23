package dev.muster.suites;

import dev.muster.testkit.Probe;
import java.io.Serializable;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;

/**
 * Stops a {@link Wallet} between the commit of a transfer and its reply, so that a kill hits a request that has taken
 * effect without its caller knowing. Runs in a node's JVM.
 */
final class ReplyTrap {
    /** The transfers that have arrived at this node's HTTP API. */
    private static final Set<Integer> RECEIVED = ConcurrentHashMap.newKeySet();

    private static final AtomicReference<Route> ARMED = new AtomicReference<>();

    /** How a transfer has reached its wallet. */
    enum Route {
        THIS_NODE,
        OTHER_NODE
    }

    record Trapped(int transfer) implements Serializable {}

    private ReplyTrap() {}

    static void onReceived(int transfer) {
        RECEIVED.add(transfer);
    }

    static boolean hasReceived(int transfer) {
        return RECEIVED.contains(transfer);
    }

    /** Traps the next transfer that takes the given route. Its wallet then blocks until the JVM is killed. */
    static void arm(Route route) {
        ARMED.set(route);
    }

    static void onCommitted(int transfer) {
        if (ARMED.compareAndSet(hasReceived(transfer) ? Route.THIS_NODE : Route.OTHER_NODE, null)) {
            Probe.push(new Trapped(transfer));
            while (true) {
                LockSupport.park();
            }
        }
    }
}
