package dev.muster.sharding.testkit.simulation;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.storage.PatchedState;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.StoredState;
import dev.muster.entities.storage.StoredTombstone;
import dev.muster.entities.storage.TombstoneJournal;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.store.InMemoryStore;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.store.StateFence;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.cluster.routing.EnvelopeSerializer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The store of a simulation, which outlives its nodes. It adds latency and faults to each operation on an
 * {@link InMemoryStore}, whose fences reject the writes of former owners. Not thread safe.
 */
public final class SimulatedStore {
    private final SimulatedCluster cluster;
    private final EnvelopeSerializer serializer;
    private final NavigableMap<String, StoredData> byPersistenceId = new TreeMap<>();
    private final List<Consumer<String>> journalListeners = new ArrayList<>();
    private final List<ChangeListener> changeListeners = new ArrayList<>();
    private final InMemoryStore memory;
    private BiConsumer<List<JournalEntry>, CompletableFuture<?>> appendListener = (entries, response) -> {};
    private Consumer<EntityName> failedCommitListener = entity -> {};
    private Duration slowdown = Duration.ZERO;
    private boolean isDown;

    /** Is told of each committed event, state and erasure, with the entity's new sequence number or revision. */
    public interface ChangeListener {
        void onChanged(String entityType, String entityId, long version, boolean isErasure);
    }

    enum Access {
        READ,
        /** A change that nothing acknowledged depends on, such as saving a snapshot. */
        MAINTENANCE,
        COMMIT
    }

    SimulatedStore(SimulatedCluster cluster, EnvelopeSerializer serializer) {
        this.cluster = cluster;
        this.serializer = serializer;
        this.memory = new InMemoryStore(cluster.scheduler()::now, new TracedConflicts());
        cluster.scheduler().storeOutage().watch(this::isDown);
    }

    /** Starts or ends an outage, which fails every operation, even one that has run and is not answered yet. */
    public void setDown(boolean isOutage) {
        isDown = isOutage;
    }

    boolean isDown() {
        return isDown;
    }

    /** Plants the fault "no fence check", in order to test a checker. */
    public void disableFenceChecks() {
        memory.disableFenceChecks();
    }

    /** Returns the data of a persistence id, without latency or faults. */
    public StoredData dataOf(String persistenceId) {
        StoredData data = byPersistenceId.computeIfAbsent(persistenceId, id -> new StoredData(memory, id, serializer));
        if (isPatchLog(persistenceId)) {
            dataOf(ownerIdOf(persistenceId)).setPatchLog(data);
        } else if (isAuxiliary(persistenceId)) {
            dataOf(ownerIdOf(persistenceId)).setTombstoneJournal(data);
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
        memory.clear();
    }

    /** Adds an action that receives the persistence id of each commit to the journal, and of each erasure. */
    public void addJournalListener(Consumer<String> listener) {
        journalListeners.add(listener);
    }

    public void addChangeListener(ChangeListener listener) {
        changeListeners.add(listener);
    }

    private void reportChange(String persistenceId, long version, boolean isErasure) {
        EntityName entity = entityOf(persistenceId);
        changeListeners.forEach(listener -> listener.onChanged(entity.type(), entity.id(), version, isErasure));
    }

    InMemoryStore memory() {
        return memory;
    }

    /** Sets the time that each response takes in addition to its latency. */
    public void setSlowdown(Duration delay) {
        slowdown = delay;
    }

    /** Sets an action that receives each write to the journal when it starts, with the response that its writer gets. */
    public void setAppendListener(BiConsumer<List<JournalEntry>, CompletableFuture<?>> listener) {
        appendListener = listener;
    }

    /** Sets an action that receives an entity when a step of its write or its erasure fails. */
    public void setFailedCommitListener(Consumer<EntityName> listener) {
        failedCommitListener = listener;
    }

    CompletableFuture<?> append(String persistenceId, Journal writer, List<JournalEntry> entries) {
        CompletableFuture<?> response =
                start(Access.COMMIT, persistenceId, () -> commitEntries(persistenceId, writer, entries));
        appendListener.accept(entries, response);
        return response;
    }

    private CompletableFuture<?> commitEntries(String persistenceId, Journal writer, List<JournalEntry> entries) {
        return dataOf(persistenceId).append(writer, entries).thenRun(() -> {
            entries.forEach(entry -> traceCommit(persistenceId, entry.payload()));
            entries.stream()
                    .filter(entry -> entry.payload() instanceof StoredEvent)
                    .forEach(entry -> reportChange(persistenceId, entry.sequenceNr(), false));
            if (!isAuxiliary(persistenceId)) {
                journalListeners.forEach(listener -> listener.accept(persistenceId));
            }
        });
    }

    CompletableFuture<?> commitDeletion(String persistenceId, Journal writer, long sequenceNr) {
        return dataOf(persistenceId).deleteJournalTo(writer, sequenceNr).thenAccept(isErased -> {
            if (isErased && !isAuxiliary(persistenceId)) {
                reportChange(persistenceId, sequenceNr, true);
                cluster.trace().addNote(participantOf(persistenceId), () -> "is erased");
                journalListeners.forEach(listener -> listener.accept(persistenceId));
            }
        });
    }

    /** Replaces a durable state, or erases it if {@code value} is null. */
    CompletableFuture<?> commitState(String persistenceId, StateFence held, long revision, @Nullable Object value) {
        StoredData data = dataOf(persistenceId);
        Object before = data.stateRecord().orElse(null);
        boolean hadTombstone = data.tombstone().isPresent();
        return data.writeState(held, revision, value).thenRun(() -> {
            boolean isErased = value == null || value instanceof StoredTombstone;
            reportChange(persistenceId, revision, isErased);
            if (isErased) {
                String note =
                        !hadTombstone ? "is erased" : value == null ? "removes its tombstone" : "updates its tombstone";
                cluster.trace().addNote(participantOf(persistenceId), () -> note);
            } else if (!(before instanceof StoredState old
                    && value instanceof StoredState next
                    && old.state().equals(next.state()))) {
                traceCommit(persistenceId, Objects.requireNonNull(value));
            }
        });
    }

    /**
     * Sends an operation to the store. Every operation passes through here, at the time when its node issues it.
     *
     * @param operation runs when the request arrives, and has completed when it returns
     */
    <T> CompletableFuture<T> start(Access access, String persistenceId, Supplier<CompletableFuture<T>> operation) {
        CompletableFuture<T> response = new CompletableFuture<>();
        String participant = participantOf(persistenceId);
        Consumer<Throwable> fail = failure -> {
            if ((access == Access.COMMIT || isAuxiliary(persistenceId)) && !isShardData(persistenceId)) {
                failedCommitListener.accept(entityOf(persistenceId));
            }
            response.completeExceptionally(failure);
        };
        Runnable arrival = () -> {
            try {
                T result = execute(access, persistenceId, participant, operation);
                respond(participant, () -> {
                    if (!isDown) {
                        response.complete(result);
                    } else {
                        fail.accept(injectedFailure("the connection was closed"));
                    }
                });
            } catch (IllegalStateException | NoSuchElementException failure) {
                respond(participant, () -> fail.accept(failure));
            }
        };
        cluster.latencies().transmit("a store request of " + participant, participant, () -> {
            if (access != Access.COMMIT || !tryPauseOwner(persistenceId, participant, arrival)) {
                arrival.run();
            }
        });
        return response;
    }

    private void respond(String participant, Runnable response) {
        cluster.latencies()
                .transmit(
                        "a store response to " + participant,
                        participant,
                        slowdown.isZero() ? response : () -> cluster.submitAfter(slowdown, response));
    }

    /** Offers a write as an opportunity for a pause. The write is then held back, and later operations overtake it. */
    private boolean tryPauseOwner(String persistenceId, String participant, Runnable arrival) {
        SimulatedNode owner = cluster.findRunningNode(nodeIndexOf(persistenceId));
        if (owner == null || !owner.isHealthy() || !cluster.faults().strikes(InjectedFault.PAUSE, persistenceId)) {
            return false;
        }
        long pauseNanos = cluster.outages().pause(owner, participant, "with a write in flight");
        cluster.latencies().transmitUnordered(pauseNanos, arrival);
        return true;
    }

    /** Lets a write arrive after its writer has given up on it, so that nobody receives its outcome. */
    private void commitLate(String participant, Supplier<?> write) {
        long delayNanos = cluster.latencies().drawInjectedDelayNanos(participant);
        cluster.trace()
                .addFault(
                        participant,
                        () -> "the store reports a failure for a write that arrives "
                                + TimeUnit.NANOSECONDS.toMillis(delayNanos) + " ms later");
        cluster.latencies().transmitUnordered(delayNanos, () -> {
            Object unused = write.get();
        });
    }

    private <T> T execute(
            Access access, String persistenceId, String participant, Supplier<CompletableFuture<T>> operation) {
        FaultInjector faults = cluster.faults();
        if (isDown || faults.strikes(InjectedFault.STORE_FAILURE, persistenceId)) {
            cluster.trace().addFault(participant, () -> access == Access.READ ? "a read fails" : "a write fails");
            throw injectedFailure("the store is unavailable");
        }
        if (access == Access.COMMIT && faults.strikes(InjectedFault.CRASH_BEFORE_COMMIT, persistenceId)) {
            cluster.crash(nodeIndexOf(persistenceId), participant, "before its write commits");
            throw injectedFailure("the writer has crashed");
        }
        if (access == Access.COMMIT && faults.strikes(InjectedFault.LATE_COMMIT, persistenceId)) {
            commitLate(participant, operation);
            throw injectedFailure("the write timed out");
        }
        T result = resultOf(operation.get());
        if (access == Access.COMMIT && faults.strikes(InjectedFault.CRASH_AFTER_COMMIT, persistenceId)) {
            cluster.crash(nodeIndexOf(persistenceId), participant, "after its write has committed");
        } else if (access != Access.READ && faults.strikes(InjectedFault.UNKNOWN_WRITE_OUTCOME, persistenceId)) {
            cluster.trace().addFault(participant, () -> "the store reports a failure for a write that has committed");
            throw injectedFailure("the write timed out");
        }
        return result;
    }

    private static <T> T resultOf(CompletableFuture<T> completed) {
        try {
            return completed.join();
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof Error error) {
                throw error;
            }
            throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
        }
    }

    /** Has no stack trace, which would show only the kit and is logged for every fault of every seed. */
    static IllegalStateException injectedFailure(String reason) {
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
                    .addNote(
                            participantOf(persistenceId),
                            () -> "stores "
                                    + protocol.decodeEvent(stored.event()).valueEvenIfPartial());
        } else if (protocol != null && payload instanceof StoredState stored) {
            cluster.trace().addToFingerprint(stored.state().cbor().hashCode());
            cluster.trace()
                    .addNote(
                            participantOf(persistenceId),
                            () -> StoredEntity.describeState(
                                    protocol.decodeState(stored.state()).valueEvenIfPartial()));
        }
    }

    /** Returns whether the id is that of a shard's own data, which has the form {@code $kind|type|shard}. */
    private static boolean isShardData(String persistenceId) {
        return persistenceId.startsWith("$agenda|") || persistenceId.startsWith("$roster|");
    }

    private static boolean isPatchLog(String persistenceId) {
        return !PatchedState.ownerIdOf(persistenceId).equals(persistenceId);
    }

    /** Returns whether the id is that of a journal beside an entity's own data, which no reader of events sees. */
    private static boolean isAuxiliary(String persistenceId) {
        return !ownerIdOf(persistenceId).equals(persistenceId);
    }

    private static String ownerIdOf(String persistenceId) {
        return TombstoneJournal.ownerIdOf(PatchedState.ownerIdOf(persistenceId));
    }

    /** Returns the entity that a persistence id, or the id of an auxiliary journal, belongs to. */
    static EntityName entityOf(String id) {
        String persistenceId = ownerIdOf(id);
        int separator = persistenceId.indexOf('|');
        return new EntityName(persistenceId.substring(0, separator), persistenceId.substring(separator + 1));
    }

    private static String participantOf(String persistenceId) {
        if (isShardData(persistenceId)) {
            return SimulatedNode.nameOf(shardOf(persistenceId));
        }
        EntityName entity = entityOf(persistenceId);
        return entity.type().replaceFirst("#.*", "") + " [" + entity.id() + "]";
    }

    private int nodeIndexOf(String persistenceId) {
        return isShardData(persistenceId) ? shardOf(persistenceId) : cluster.nodeIndexOf(entityOf(persistenceId));
    }

    private static int shardOf(String persistenceId) {
        return Integer.parseInt(persistenceId.substring(persistenceId.lastIndexOf('|') + 1));
    }

    private final class TracedConflicts implements InMemoryStore.Conflicts {
        @Override
        public RuntimeException fenced(String persistenceId, long heldEpoch, long storedEpoch) {
            cluster.trace().addNote(participantOf(persistenceId), () -> "the fence rejects a write of a former owner");
            return new IllegalStateException("the writer of [" + persistenceId + "] holds epoch " + heldEpoch
                    + ", but the store has epoch " + storedEpoch);
        }

        @Override
        public RuntimeException wrongRevision(String persistenceId, long revision, long storedRevision) {
            return new IllegalStateException("revision " + revision + " does not follow " + storedRevision);
        }
    }
}
