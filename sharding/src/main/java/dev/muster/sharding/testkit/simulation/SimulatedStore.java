package dev.muster.sharding.testkit.simulation;

import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.cluster.routing.EnvelopeSerializer;
import dev.muster.sharding.core.storage.PatchedState;
import dev.muster.sharding.core.storage.StoredEvent;
import dev.muster.sharding.core.storage.StoredState;
import dev.muster.sharding.foundation.codec.TypeProtocol;
import dev.muster.sharding.foundation.request.EntityName;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.persistence.PersistentRepr;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory store of a simulation, which outlives its nodes. It adds latency and faults to each operation.
 *
 * <p>Operations on one persistence id take effect in the order in which they were started. A write of a crashed node
 * therefore never lands after the next owner has recovered, which is what the journal fence guarantees in production.
 * Not thread safe.
 */
public final class SimulatedStore {
    private final SimulatedCluster cluster;
    private final EnvelopeSerializer serializer;
    private final NavigableMap<String, StoredData> byPersistenceId = new TreeMap<>();
    private final List<Consumer<String>> journalListeners = new ArrayList<>();
    private long lastOrdinal;

    private enum Access {
        READ,
        /** A change that nothing acknowledged depends on, such as saving a snapshot. */
        MAINTENANCE,
        COMMIT
    }

    SimulatedStore(SimulatedCluster cluster, EnvelopeSerializer serializer) {
        this.cluster = cluster;
        this.serializer = serializer;
    }

    /** Returns the data of a persistence id, without latency or faults. */
    public StoredData dataOf(String persistenceId) {
        StoredData data = byPersistenceId.computeIfAbsent(persistenceId, id -> new StoredData(serializer));
        if (isPatchLog(persistenceId)) {
            dataOf(PatchedState.ownerIdOf(persistenceId)).setPatchLog(data);
        }
        return data;
    }

    /** Returns the serialized size of everything that has been written since the store was created or cleared. */
    public long bytesWritten() {
        return byPersistenceId.values().stream()
                .mapToLong(StoredData::bytesWritten)
                .sum();
    }

    /** Returns the data of all entities of a type by persistence id, without latency or faults. */
    public SortedMap<String, StoredData> dataOfType(String typeName) {
        return Collections.unmodifiableSortedMap(byPersistenceId.subMap(typeName + "|", typeName + "}"));
    }

    /** Removes all data. No node may be running. */
    public void clear() {
        byPersistenceId.clear();
    }

    /** Adds an action that receives the persistence id of each commit to the journal. */
    public void addJournalListener(Consumer<String> listener) {
        journalListeners.add(listener);
    }

    CompletableFuture<Boolean> append(String persistenceId, List<PersistentRepr> entries) {
        return start(Access.COMMIT, persistenceId, data -> {
            for (PersistentRepr entry : entries) {
                data.append(new StoredData.JournalEntry(
                        ++lastOrdinal, entry.sequenceNr(), cluster.scheduler().now(), entry.payload()));
                traceCommit(persistenceId, entry.payload());
            }
            if (!isPatchLog(persistenceId)) {
                journalListeners.forEach(listener -> listener.accept(persistenceId));
            }
            return true;
        });
    }

    CompletableFuture<Boolean> deleteJournalTo(String persistenceId, long sequenceNr) {
        return start(Access.COMMIT, persistenceId, data -> {
            if (sequenceNr > data.highestSequenceNr() && !isPatchLog(persistenceId)) {
                cluster.trace().addNote(participantOf(persistenceId), () -> "is erased");
            }
            data.deleteJournalTo(sequenceNr);
            return true;
        });
    }

    /** Replaces a durable state, or erases it if {@code value} is null. */
    CompletableFuture<Boolean> writeState(String persistenceId, long revision, @Nullable Object value) {
        return start(Access.COMMIT, persistenceId, data -> {
            Object before = data.stateRecord().orElse(null);
            data.writeState(revision, value);
            if (value == null) {
                cluster.trace().addNote(participantOf(persistenceId), () -> "is erased");
            } else if (!(before instanceof StoredState old
                    && value instanceof StoredState next
                    && old.state().equals(next.state()))) {
                traceCommit(persistenceId, value);
            }
            return true;
        });
    }

    CompletableFuture<Boolean> changeSnapshots(String persistenceId, Consumer<StoredData> change) {
        return start(Access.MAINTENANCE, persistenceId, data -> {
            change.accept(data);
            return true;
        });
    }

    <T> CompletableFuture<T> read(String persistenceId, Function<StoredData, T> query) {
        return start(Access.READ, persistenceId, query);
    }

    private <T> CompletableFuture<T> start(Access access, String persistenceId, Function<StoredData, T> operation) {
        CompletableFuture<T> response = new CompletableFuture<>();
        String participant = participantOf(persistenceId);
        cluster.latencies().transmit("a store request of " + participant, participant, () -> {
            Runnable respond;
            try {
                T result = execute(access, persistenceId, participant, operation);
                respond = () -> response.complete(result);
            } catch (IllegalStateException failure) {
                respond = () -> response.completeExceptionally(failure);
            }
            cluster.latencies().transmit("a store response to " + participant, participant, respond);
        });
        return response;
    }

    private <T> T execute(Access access, String persistenceId, String participant, Function<StoredData, T> operation) {
        FaultInjector faults = cluster.faults();
        if (faults.strikes(InjectedFault.STORE_FAILURE, persistenceId)) {
            cluster.trace().addFault(participant, () -> access == Access.READ ? "a read fails" : "a write fails");
            throw injectedFailure("the store is unavailable");
        }
        if (access == Access.COMMIT && faults.strikes(InjectedFault.CRASH_BEFORE_COMMIT, persistenceId)) {
            cluster.crash(nodeIndexOf(persistenceId), participant, "before its write commits");
            throw injectedFailure("the writer has crashed");
        }
        T result = operation.apply(dataOf(persistenceId));
        if (access == Access.COMMIT && faults.strikes(InjectedFault.CRASH_AFTER_COMMIT, persistenceId)) {
            cluster.crash(nodeIndexOf(persistenceId), participant, "after its write has committed");
        } else if (access != Access.READ && faults.strikes(InjectedFault.UNKNOWN_WRITE_OUTCOME, persistenceId)) {
            cluster.trace().addFault(participant, () -> "the store reports a failure for a write that has committed");
            throw injectedFailure("the write timed out");
        }
        return result;
    }

    /** Has no stack trace, which would show only the kit and is logged for every fault of every seed. */
    private static IllegalStateException injectedFailure(String reason) {
        IllegalStateException failure = new IllegalStateException("injected fault: " + reason);
        failure.setStackTrace(new StackTraceElement[0]);
        return failure;
    }

    private void traceCommit(String persistenceId, Object payload) {
        TypeProtocol protocol = isShardData(persistenceId)
                ? null
                : cluster.findProtocol(entityOf(persistenceId).type());
        if (protocol != null && payload instanceof StoredEvent stored) {
            cluster.trace().addToFingerprint(stored.event().cbor().hashCode());
            cluster.trace()
                    .addNote(participantOf(persistenceId), () -> "stores " + protocol.decodeEvent(stored.event()));
        } else if (protocol != null && payload instanceof StoredState stored) {
            cluster.trace().addToFingerprint(stored.state().cbor().hashCode());
            cluster.trace()
                    .addNote(
                            participantOf(persistenceId),
                            () -> StoredEntity.describeState(protocol.decodeState(stored.state())));
        }
    }

    /** Returns whether the id is that of a shard's own data, which has the form {@code $kind|type|shard}. */
    private static boolean isShardData(String persistenceId) {
        return persistenceId.startsWith("$agenda|") || persistenceId.startsWith("$roster|");
    }

    private static boolean isPatchLog(String persistenceId) {
        return !PatchedState.ownerIdOf(persistenceId).equals(persistenceId);
    }

    /** Returns the entity that a persistence id, or the id of a patch log, belongs to. */
    static EntityName entityOf(String id) {
        String persistenceId = PatchedState.ownerIdOf(id);
        int separator = persistenceId.indexOf('|');
        return new EntityName(persistenceId.substring(0, separator), persistenceId.substring(separator + 1));
    }

    private static String participantOf(String persistenceId) {
        if (isShardData(persistenceId)) {
            return SimulatedNode.nameOf(shardOf(persistenceId));
        }
        EntityName entity = entityOf(persistenceId);
        return entity.type().replace("#2", "") + " [" + entity.id() + "]";
    }

    private int nodeIndexOf(String persistenceId) {
        return isShardData(persistenceId) ? shardOf(persistenceId) : cluster.nodeIndexOf(entityOf(persistenceId));
    }

    private static int shardOf(String persistenceId) {
        return Integer.parseInt(persistenceId.substring(persistenceId.lastIndexOf('|') + 1));
    }
}
