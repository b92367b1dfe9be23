package dev.muster.runtime.coordination;

import dev.muster.membership.marker.GuardedBy;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The view of cluster membership that the lock entities on this node share. It records which nodes, identified by uid,
 * have terminated, so that their claims can be dropped. Thread safe.
 */
final class LockMembership {
    /** Evicting an entry is harmless, because the termination is detected again when needed. */
    private static final int MAX_TERMINATED_NODES = 10_000;

    @GuardedBy("this")
    private final Set<Long> terminatedUids = new LinkedHashSet<>();
    /** The ids of the lock entities on this node that have waiters. */
    private final Set<String> subscribedLockIds = ConcurrentHashMap.newKeySet();

    private volatile @Nullable CoordinationHost host;

    /**
     * Connects this view to a node that has not joined the cluster yet. This replaces the node of any earlier start
     * attempt that was abandoned before it joined.
     */
    void attach(CoordinationHost node) {
        host = node;
    }

    private CoordinationHost host() {
        return Objects.requireNonNull(host, "the node has not started");
    }

    boolean isMember(long nodeUid) {
        return host().isMember(nodeUid);
    }

    /**
     * Returns whether it is certain that a node can never act again. For an unknown node, this returns false and starts
     * a check in the background.
     */
    synchronized boolean isKnownTerminated(long nodeUid) {
        boolean isKnownTerminated = terminatedUids.contains(nodeUid);
        if (!isKnownTerminated && !isMember(nodeUid)) {
            host().checkTermination(nodeUid);
        }
        return isKnownTerminated;
    }

    /** Returns the leader candidates, oldest first. */
    List<LeaderCandidate> leaderCandidates() {
        return host().leaderCandidates();
    }

    /** Subscribes a lock entity to be notified once, when the next node terminates. */
    void subscribeToTerminations(String lockId) {
        subscribedLockIds.add(lockId);
    }

    void unsubscribeFromTerminations(String lockId) {
        subscribedLockIds.remove(lockId);
    }

    /**
     * Records that a node has terminated, and notifies the subscribed lock entities. A lost notification is harmless,
     * because their poll timers have the same effect.
     */
    void onTerminated(long nodeUid) {
        markTerminated(nodeUid)
                .forEach(id -> host().entity(LockEntity.class, id).ask(new LockEntity.Wake()));
    }

    /** Returns the ids of the lock entities to notify, and removes their subscriptions. */
    private synchronized List<String> markTerminated(long nodeUid) {
        terminatedUids.add(nodeUid);
        if (terminatedUids.size() > MAX_TERMINATED_NODES) {
            terminatedUids.remove(terminatedUids.iterator().next());
        }
        List<String> lockIds = List.copyOf(subscribedLockIds);
        lockIds.forEach(subscribedLockIds::remove);
        return lockIds;
    }
}
