package dev.muster.runtime.consumer;

import dev.muster.persistence.cassandra.CassandraStoreReader;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.sqlite.SqliteStoreReader;
import dev.muster.runtime.Node;
import dev.muster.runtime.NodeSettings;
import dev.muster.sharding.bridge.Forwarder;
import dev.muster.sharding.bridge.UndeliveredLetters;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.SelectedSnapshot;

/** Waits until every message that a paused consumer has sent to entities has been handled. */
final class DeliveryBarrier {
    /** Longer than a failover, after which a forwarder sends its messages again. */
    static final Duration MAX_STALL = Duration.ofSeconds(30);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private final Node node;
    private final String consumer;
    private final Duration maxStall;

    DeliveryBarrier(Node node, String consumer, Duration maxStall) {
        this.node = node;
        this.consumer = consumer;
        this.maxStall = maxStall;
    }

    /**
     * Blocks until all messages are delivered.
     *
     * @throws IllegalStateException if a forwarder delivers nothing for {@code maxStall}, or the store cannot be read
     */
    void await() {
        int shards = node.shards(Forwarder.class).size();
        for (int shard = 0; shard < shards; shard++) {
            int current = shard;
            read(store -> UndeliveredLetters.candidates(store, current, consumer + "|"))
                    .forEach(this::await);
        }
    }

    private void await(String forwarderId) {
        int fewest = Integer.MAX_VALUE;
        long progressNanos = System.nanoTime();
        while (true) {
            List<String> receivers = read(store -> UndeliveredLetters.receivers(store, forwarderId));
            if (receivers.isEmpty()) {
                return;
            }
            if (receivers.size() < fewest) {
                fewest = receivers.size();
                progressNanos = System.nanoTime();
            } else if (System.nanoTime() - progressNanos >= maxStall.toNanos()) {
                throw new IllegalStateException("The consumer [" + consumer + "] is paused but was not reset: "
                        + receivers.get(0) + " has not handled a message of [" + forwarderId + "] for "
                        + maxStall.toSeconds()
                        + " s. Repair the receiver, or make it reject the message, and reset again.");
            }
            sleep();
        }
    }

    private void sleep() {
        try {
            Thread.sleep(POLL_INTERVAL.toMillis());
        } catch (InterruptedException nodeStopped) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("The node stopped while resetting [" + consumer + "]", nodeStopped);
        }
    }

    /** A reader has one deadline for all its calls, so each step gets its own. */
    private <T> T read(Function<UndeliveredLetters.Store, T> step) {
        ExtendedActorSystem system = (ExtendedActorSystem) node.system().classicSystem();
        try (StoreReader reader = node.settings().storage().store() == NodeSettings.Storage.Store.CASSANDRA
                ? new CassandraStoreReader(system)
                : new SqliteStoreReader(system)) {
            return step.apply(new Reads(reader));
        }
    }

    private record Reads(StoreReader reader) implements UndeliveredLetters.Store {
        @Override
        public Optional<SelectedSnapshot> snapshot(String persistenceId) {
            return reader.snapshot(persistenceId);
        }

        @Override
        public void replayAfter(String persistenceId, long sequenceNr, Consumer<Object> into) {
            reader.replay(persistenceId, sequenceNr + 1, Long.MAX_VALUE, entry -> into.accept(entry.payload()));
        }

        @Override
        public Optional<Object> state(String persistenceId) {
            return reader.state(persistenceId).map(StoreReader.State::value);
        }
    }
}
