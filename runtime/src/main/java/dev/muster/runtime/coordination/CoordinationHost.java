package dev.muster.runtime.coordination;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** What locks and cells need from their node, which is a cluster member or a node in a simulation. */
interface CoordinationHost {
    <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id);

    Platform platform();

    /** Returns an executor that runs a task after a delay, and never within the call that submits it. */
    Executor executorAfter(Duration delay);

    /** Returns an unstarted thread for a leader election. */
    Thread newThread(String name, Runnable work);

    long selfUid();

    /** Returns whether the node's lease is valid, so that no other node can have been granted its locks. */
    boolean mayHoldLocks();

    /** Returns a stage that completes when the node is first granted its lease. */
    CompletionStage<Void> whenAdmitted();

    boolean isTerminated();

    boolean isMember(long nodeUid);

    /** Returns the address of a member. */
    Optional<String> findAddress(long nodeUid);

    /** Returns the members that can lead, oldest first. */
    List<LeaderCandidate> leaderCandidates();

    /** Calls {@link LockMembership#onTerminated} later, if it turns out that the node can never act again. */
    void checkTermination(long nodeUid);
}
