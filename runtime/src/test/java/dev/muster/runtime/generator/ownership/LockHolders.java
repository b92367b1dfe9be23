package dev.muster.runtime.generator.ownership;

import dev.muster.runtime.coordination.Lock;
import dev.muster.runtime.coordination.Locks;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Acquires one lock or semaphore for the workload, and checks that its holders never overlap. */
final class LockHolders {
    private final int capacity;
    private final Findings findings;
    private final Map<Lock, SimulatedNode> open = new LinkedHashMap<>();
    private final Set<Lock> lapsed = new HashSet<>();
    private long highestHeldToken;

    LockHolders(int capacity, Findings findings) {
        this.capacity = capacity;
        this.findings = findings;
    }

    Lock acquire(Locks locks, SimulatedNode node, Duration timeout) {
        Lock lock = capacity == 1
                ? locks.acquire("lock", timeout)
                : locks.semaphore("semaphore", capacity).acquire(1, timeout);
        findings.countIf(
                capacity == 1 && open.values().stream().anyMatch(other -> other.isRunning() && other.isRemoved()),
                OwnershipPath.LOCK_TAKEN_FROM_RUNNING_NODE);
        open.put(lock, node);
        check();
        return lock;
    }

    void release(Lock lock) {
        open.remove(lock);
        lock.close();
    }

    /** A paused holder counts too, because it could resume and act at any moment. */
    void check() {
        List<Lock> held = new ArrayList<>();
        open.forEach((lock, node) -> {
            if (lock.isHeld()) {
                held.add(lock);
                findings.countIf(lapsed.contains(lock), OwnershipPath.LOCK_VALID_AGAIN);
            } else if (node.isRunning()) {
                findings.countIf(lapsed.add(lock), OwnershipPath.LOCK_LAPSED);
            }
        });
        findings.require(held.size() <= capacity, "The holders of a lock must not overlap", held);
        if (capacity == 1 && held.size() == 1) {
            long token = held.get(0).token();
            findings.require(token >= highestHeldToken, "A lock must not return to an earlier holder", held);
            highestHeldToken = token;
        }
    }
}
