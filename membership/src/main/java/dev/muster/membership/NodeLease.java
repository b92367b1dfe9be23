package dev.muster.membership;

import dev.muster.membership.resolver.DowningExtension;
import dev.muster.membership.threads.ContextualFuture;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * The lease that permits this node to act on behalf of the cluster. A quorum of the members renews it continuously. If
 * the node is cut off from the quorum or is paused, its lease expires on its own before another node may take over its
 * work.
 *
 * <p>Code that must run on only one node at a time should check the lease before it starts work, and again before it
 * makes the result visible. Muster's entities do this automatically.
 *
 * <pre>{@code
 * NodeLease lease = NodeLease.of(node.system());
 * if (lease.isValid()) {
 *     Report report = buildReport();
 *     if (lease.isValid()) {
 *         publish(report);
 *     }
 * }
 * }</pre>
 *
 * <p>If Muster's downing provider is not in use, or {@code muster.downing.dry-run} is on, there is no lease and
 * {@link #isValid()} always returns true. This class is thread safe. A check takes a few nanoseconds and never blocks.
 */
public final class NodeLease {
    private final DowningExtension extension;

    private NodeLease(DowningExtension extension) {
        this.extension = extension;
    }

    /** Returns the lease of the node that runs the given actor system. */
    public static NodeLease of(ActorSystem<?> system) {
        return new NodeLease(DowningExtension.get(Adapter.toClassic(system)));
    }

    /** Returns whether this node may act on behalf of the cluster right now. */
    public boolean isValid() {
        return extension.mayAct();
    }

    /**
     * Returns whether the lease is valid and no other cluster on the same store can have replaced this one. Locks and
     * leaders use this check. Unlike {@link #isValid()}, it becomes false once no member has reached the store for ten
     * seconds. Without a cluster record, the two are the same.
     */
    public boolean isExclusive() {
        return extension.mayHoldLocks();
    }

    /**
     * Returns how long the lease remains valid if it is not renewed.
     *
     * @return the remaining time; zero if the lease is not valid, and {@code Long.MAX_VALUE} nanoseconds if leases are
     *     not in use
     */
    public Duration left() {
        return extension.remainingLeaseTime();
    }

    /**
     * Returns a stage that completes when this node first obtains a lease, which is at the end of a
     * {@code Node}'s start, or at about the time a plain actor system becomes a member. If leases are not in use, the
     * stage is already complete. A pending stage completes on {@code muster.swim.blocking-dispatcher}.
     */
    public CompletionStage<Void> granted() {
        return ContextualFuture.following(extension.whenFirstLeaseGranted());
    }

    /**
     * Returns a stage that completes when the leases of all removed members have expired. Wait for it before you
     * reassign the work of a removed member to another node.
     *
     * <p>The stage is normally already complete, because Muster downs a member only once it can no longer act. It
     * completes later, on {@code muster.swim.blocking-dispatcher}, if a member was downed by other means.
     */
    public CompletionStage<Void> othersEnded() {
        return ContextualFuture.following(extension.whenRemovedMembersFenced());
    }
}
