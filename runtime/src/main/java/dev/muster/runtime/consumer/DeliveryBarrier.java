package dev.muster.runtime.consumer;

import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.sharding.bridge.Forwarder;
import dev.muster.sharding.bridge.startup.StoreView;
import dev.muster.sharding.bridge.startup.UndeliveredMessages;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * Waits until entities have handled every message that a paused consumer has sent to them. A reset needs this so that
 * no message of the previous run arrives afterward.
 */
final class DeliveryBarrier {
    /**
     * How long to wait without progress. This is longer than a failover, after which a forwarder resends its messages.
     */
    static final Duration MAX_STALL = Duration.ofSeconds(30);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final NodeServices node;
    private final String consumerKey;
    private final Duration maxStall;

    DeliveryBarrier(NodeServices node, String consumerKey, Duration maxStall) {
        this.node = node;
        this.consumerKey = consumerKey;
        this.maxStall = maxStall;
    }

    /**
     * Blocks until all messages are delivered.
     *
     * @throws IllegalStateException if a forwarder delivers nothing for {@code maxStall}, or the store cannot be read
     */
    void awaitAllDelivered() {
        int shardCount = node.sharding().shards(Forwarder.class).size();
        for (int shard = 0; shard < shardCount; shard++) {
            int currentShard = shard;
            readFromStore(store -> UndeliveredMessages.findCandidateForwarders(store, currentShard, consumerKey + "|"))
                    .forEach(this::awaitForwarderDrained);
        }
    }

    private void awaitForwarderDrained(String forwarderId) {
        int fewestPending = Integer.MAX_VALUE;
        long lastProgressNanos = System.nanoTime();
        while (true) {
            List<String> receivers =
                    readFromStore(store -> UndeliveredMessages.findPendingReceivers(store, forwarderId));
            if (receivers.isEmpty()) {
                return;
            }
            if (receivers.size() < fewestPending) {
                fewestPending = receivers.size();
                lastProgressNanos = System.nanoTime();
            } else if (System.nanoTime() - lastProgressNanos >= maxStall.toNanos()) {
                throw new IllegalStateException(
                        "The consumer [" + consumerKey + "] is paused but was not reset: " + receivers.get(0)
                                + " has not handled a message from [" + forwarderId + "] for " + maxStall.toSeconds()
                                + " s. Repair the receiver, or make it reject the message, and reset again.");
            }
            sleepForPollInterval();
        }
    }

    private void sleepForPollInterval() {
        try {
            Thread.sleep(POLL_INTERVAL.toMillis());
        } catch (InterruptedException nodeStopped) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("The node stopped while resetting [" + consumerKey + "]", nodeStopped);
        }
    }

    /** Runs a query with a new store reader, because a reader has a single deadline for all of its calls. */
    private <T> T readFromStore(Function<StoreView, T> query) {
        try (StoreView store = StoreReaders.openView(node.system())) {
            return query.apply(store);
        }
    }
}
