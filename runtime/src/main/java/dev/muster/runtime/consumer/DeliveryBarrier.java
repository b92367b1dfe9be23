package dev.muster.runtime.consumer;

import dev.muster.runtime.admin.MessageEndpoints;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.sharding.bridge.Forwarder;
import dev.muster.sharding.bridge.OverdueMessages;
import dev.muster.sharding.bridge.startup.StoreView;
import dev.muster.sharding.bridge.startup.UndeliveredMessages;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Waits until entities have handled every message that a paused consumer has sent to them. A reset needs this so that
 * no message of the previous run arrives afterward.
 *
 * <p>A message that a check refuses keeps its context and may never be handled, so the barrier discards it. It rewinds
 * the consumer first, so that the event or erasure is replayed even if the reset then fails or its node crashes.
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
    private final boolean handlesErasures;
    private final Runnable rewind;
    private boolean isRewound;

    DeliveryBarrier(
            NodeServices node, String consumerKey, Duration maxStall, boolean handlesErasures, Runnable rewind) {
        this.node = node;
        this.consumerKey = consumerKey;
        this.maxStall = maxStall;
        this.handlesErasures = handlesErasures;
        this.rewind = rewind;
    }

    /**
     * Blocks until all messages are delivered or discarded.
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
            List<OverdueMessages.Row> refused = MessageEndpoints.queryRefused(node.system(), consumerKey);
            boolean hasDiscarded = discardReplayable(refused);
            if (hasDiscarded || receivers.size() < fewestPending) {
                fewestPending = receivers.size();
                lastProgressNanos = System.nanoTime();
            } else if (System.nanoTime() - lastProgressNanos >= maxStall.toNanos()) {
                throw stalled(forwarderId, receivers.get(0), refused);
            }
            if (!hasDiscarded) {
                sleepForPollInterval();
            }
        }
    }

    /** Returns whether any of the messages was discarded. */
    private boolean discardReplayable(List<OverdueMessages.Row> refused) {
        boolean hasDiscarded = false;
        for (OverdueMessages.Row message : refused) {
            if (isReplayable(message.id())) {
                if (!isRewound) {
                    rewind.run();
                    isRewound = true;
                }
                hasDiscarded |= MessageEndpoints.tryDiscard(node.system(), message);
            }
        }
        return hasDiscarded;
    }

    /** A source that lacks its first event may have been erased, and only an erasure handler gets that again. */
    private boolean isReplayable(String forwarderId) {
        return handlesErasures
                || readFromStore(store -> {
                    AtomicBoolean hasFirstEvent = new AtomicBoolean();
                    store.replay(
                            forwarderId.substring(consumerKey.length() + 1), 1, 1, event -> hasFirstEvent.set(true));
                    return hasFirstEvent.get();
                });
    }

    private IllegalStateException stalled(String forwarderId, String receiver, List<OverdueMessages.Row> refused) {
        boolean isKept =
                refused.stream().anyMatch(message -> message.id().equals(forwarderId)) && !isReplayable(forwarderId);
        String remedy = isKept
                ? "A check refuses a message that a replay may not replace, because its source may have been erased."
                        + " Give the consumer an erasure handler, or send the request yourself and discard the message"
                : "Repair the receiver";
        return new IllegalStateException("The consumer [" + consumerKey + "] is paused "
                + (isRewound ? "and rewound, but its reset is incomplete: " : "but was not reset: ") + receiver
                + " has not handled a message from [" + forwarderId + "] for " + maxStall.toSeconds() + " s. " + remedy
                + " (see muster ctl messages), and reset again.");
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
