package dev.muster.membership;

import dev.muster.membership.lease.DowningExtension;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * Whether this node may act for the cluster. A quorum of the members grants a lease again and again; a node that they do not hear,
 * or that was paused, loses it by itself before another may take its place.
 *
 * <p>Whoever acts for something that must live only once asks before it begins, and again before what it has done leaves it. Muster's
 * entities do so by themselves. Where Muster does not decide who is downed, there is no lease and the answer is always yes. Thread
 * safe; asking takes some nanoseconds and never waits.
 */
public final class NodeLease {
    private final DowningExtension extension;

    private NodeLease(DowningExtension extension) {
        this.extension = extension;
    }

    /** That of the node that runs {@code system}. */
    public static NodeLease of(ActorSystem<?> system) {
        return new NodeLease(DowningExtension.get(Adapter.toClassic(system)));
    }

    /** Whether this node may act now. */
    public boolean isValid() {
        return extension.mayAct();
    }

    /** For how long it may, if nobody renews the lease; zero when it may not. */
    public Duration left() {
        return extension.remainingLeaseTime();
    }

    /** Completes once this node has a lease for the first time, which is about when it becomes a member. */
    public CompletionStage<Void> granted() {
        return extension.whenFirstLeaseGranted();
    }

    /**
     * Completes when no removed member can act any more: at once, as a rule, as members are downed when that is so. Later if one was
     * downed by other means than Muster's. Who gives the place of a removed member to another waits for this.
     */
    public CompletionStage<Void> othersEnded() {
        return extension.whenRemovedMembersFenced();
    }
}
