package dev.muster.runtime.consumer;

import dev.muster.persistence.reading.StoreReader;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.store.NodeStore;
import dev.muster.sharding.bridge.Forwarder;
import dev.muster.sharding.bridge.UndeliveredMessages;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.persistence.SelectedSnapshot;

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
            readFromStore(storeAccess ->
                            UndeliveredMessages.findCandidateForwarders(storeAccess, currentShard, consumerKey + "|"))
                    .forEach(this::awaitForwarderDrained);
        }
    }

    private void awaitForwarderDrained(String forwarderId) {
        int fewestPending = Integer.MAX_VALUE;
        long lastProgressNanos = System.nanoTime();
        while (true) {
            List<String> receivers =
                    readFromStore(storeAccess -> UndeliveredMessages.findPendingReceivers(storeAccess, forwarderId));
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
    private <T> T readFromStore(Function<UndeliveredMessages.StoreAccess, T> query) {
        try (StoreReader reader = NodeStore.open(node.system()).openReader()) {
            return query.apply(new StoreReaderAdapter(reader));
        }
    }

    private record StoreReaderAdapter(StoreReader reader) implements UndeliveredMessages.StoreAccess {
        @Override
        public Optional<SelectedSnapshot> snapshot(String persistenceId) {
            return reader.readNewestSnapshot(persistenceId);
        }

        @Override
        public void replayAfter(String persistenceId, long sequenceNr, Consumer<Object> payloadConsumer) {
            reader.replay(
                    persistenceId, sequenceNr + 1, Long.MAX_VALUE, entry -> payloadConsumer.accept(entry.payload()));
        }

        @Override
        public Optional<Object> state(String persistenceId) {
            return reader.readState(persistenceId).map(StoreReader.StoredState::value);
        }
    }
}
