package dev.muster.sharding;

/**
 * One node's counts of messages that were rejected, lost or delayed on the way to or from an entity. All values except
 * {@code held} are totals since the node started.
 *
 * @param strays requests from other nodes that arrived after their shard had left this node; the caller got
 *     {@link NotOwner}
 * @param fenced requests that were rejected because this node had no node lease; the caller got {@link NotOwner}
 * @param undelivered requests that reached no entity because it could not start, was down or had stopped, in which case
 *     an ask failed with {@link EntityFailed}. Also counts pipe results that arrived too late, and tells that were
 *     dropped after waiting too long, for example for an owner that supports them during a rolling release
 * @param expiredAsks asks from this node that timed out, or whose destination node was removed from the cluster
 * @param unsent requests and replies that were still queued for another node when it was removed, and replies that were
 *     dropped because that queue was full. The requests go to their entities' next owners
 * @param lostOnTheWay always 0, because the requests and replies that a broken connection loses are sent again
 * @param held the number of messages that this node is buffering now because the owner of their shard is unknown
 */
public record DeliveryCounters(
        long strays, long fenced, long undelivered, long expiredAsks, long unsent, long lostOnTheWay, long held) {}
