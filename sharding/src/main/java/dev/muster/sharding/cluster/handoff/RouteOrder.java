package dev.muster.sharding.cluster.handoff;

import dev.muster.entities.foundation.request.RequestObstacle;
import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether one node's requests to a shard may go to its next owner, given those that are still on their way to
 * the last one. A {@link ShardRoute} forgets an owner when it is released, whereas its requests may still be queued. Not
 * thread safe.
 */
@Pure
public final class RouteOrder {
    private final NodeId self;

    /** The other node that the route was last opened to, even if it has been closed since. Null if that was this one. */
    private RouteOutput.@Nullable Open lastRemote;

    /** Whether flush markers follow the last request to that node. */
    private boolean isLastFlushed;

    /** Whether this node holds requests that it forwards for entities that have left their nodes. */
    private boolean isForwarding;

    public RouteOrder(NodeId self) {
        this.self = self;
    }

    public void onOpened(RouteOutput.Open opened) {
        lastRemote = opened.owner().equals(self) ? null : opened;
        isLastFlushed = false;
        isForwarding = false;
    }

    public void onFlushed(RouteOutput.Flush flush) {
        isLastFlushed |= new RouteOutput.Open(flush.owner(), flush.epoch()).equals(lastRemote);
    }

    public void onForwardingStarted() {
        isForwarding = true;
    }

    /** Returns false for a later forwarder, which is waiting for this node's older requests itself. */
    public boolean honors(SenderWaits.Wait wait) {
        return wait.source() != null || !isForwarding;
    }

    /** Returns what has become of a request that had not been sent when its node was removed. */
    public RequestObstacle obstacleOfUnsent(NodeId removed) {
        return lastRemote != null && lastRemote.owner().equals(removed)
                ? RequestObstacle.OWNER_REMOVED
                : RequestObstacle.OVERTAKEN;
    }

    /** Returns the flush that marks the end of the requests to the last owner, if its drain request was lost. */
    public List<RouteOutput> beforeOpening(NodeId nextOwner, Predicate<NodeId> hasQueuedItems) {
        return lastRemote != null
                        && !isLastFlushed
                        && !lastRemote.owner().equals(nextOwner)
                        && hasQueuedItems.test(lastRemote.owner())
                ? List.of(new RouteOutput.Flush(lastRemote.owner(), lastRemote.epoch(), 0))
                : List.of();
    }

    /** Returns whether requests to the next owner could overtake none that are unsent, here or at a forwarder. */
    public boolean mayOpen(NodeId nextOwner, SenderWaits waits, Predicate<NodeId> hasUnsentFlush) {
        return !waits.awaitsForwarder()
                && (lastRemote == null
                        || lastRemote.owner().equals(nextOwner)
                        || !hasUnsentFlush.test(lastRemote.owner()));
    }
}
