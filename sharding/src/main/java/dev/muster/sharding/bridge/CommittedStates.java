package dev.muster.sharding.bridge;

import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.foundation.memory.HeapWalk;
import dev.muster.entities.foundation.memory.SharedObjects;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.storage.EntityGenerations;
import dev.muster.entities.storage.PatchedState;
import dev.muster.entities.storage.StateRebuilder;
import dev.muster.entities.storage.StoredState;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.workflows.runner.WorkflowStatuses;
import dev.muster.workflows.saga.WorkflowState;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * Reads the committed states of one entity type without taking a fence or activating an entity. Reading runs the
 * application's constructors, upcasts and {@code apply}, which may throw or block. Thread safe.
 */
public final class CommittedStates {
    /** The version of a durable state is its revision, followed by this many bits that count the patches since. */
    private static final int PATCH_BITS = 20;

    private final EntityTypeContext typeContext;
    private final TypeProtocol protocol;
    private final SharedObjects sharedObjects = new SharedObjects();

    /** Blocking access to a store. */
    public interface Source {
        Revision readState(String persistenceId);

        Optional<SelectedSnapshot> readNewestSnapshot(String snapshotId);

        /** See {@link StateRebuilder.EventSource}. The consumer runs on the calling thread. */
        long replay(String persistenceId, long fromSequenceNr, Consumer<PersistentRepr> consumer);
    }

    /** A record of the durable state store. Its value is null if it was erased or never written. */
    public record Revision(long number, @Nullable Object value) {}

    /** The state of a workflow that has been started. */
    public record StartedWorkflow(Object plan, WorkflowStatus status) {}

    /**
     * The state of an entity.
     *
     * @param version rises with every write, also across erasures; 0 if the entity has never stored anything
     * @param state null if there is none, and a {@link StartedWorkflow} for a workflow
     * @param encodedBytes the size of the state's encoding; {@code Integer.MAX_VALUE} if it cannot be encoded
     * @param isPatched whether it can change through patches, which the store does not report
     * @param replay lets the next read continue from here; null for a durable state
     */
    public record Committed(
            long version,
            @Nullable Object state,
            int encodedBytes,
            boolean isPatched,
            @Nullable Replay replay) {}

    /** An event-sourced entity's state in the making. One thread at a time may use it. */
    public static final class Replay {
        private @Nullable StateRebuilder rebuilder;
    }

    /** Estimates the heap that a replay holds besides its state, in the fields of the entity's object. */
    public long fieldBytesOf(Replay replay, String entityId) {
        HeapWalk walk = new HeapWalk(sharedObjects, entityId.hashCode());
        walk.addRoot(replay.rebuilder == null ? null : replay.rebuilder.entity());
        return walk.finish();
    }

    public CommittedStates(EntityTypeContext typeContext) {
        this.typeContext = typeContext;
        this.protocol = typeContext.protocol();
    }

    /** Describes the parts of a release that can give the same stored data another state or status. */
    public static String describeInterpretation(ProtocolTable table, String typeName) {
        TypeProtocol protocol = EntityTypeAccess.protocolOf(table, typeName);
        String logic = protocol.isEventSourced()
                ? "apply " + protocol.snapshotSchema().applyVersion()
                : "steps " + protocol.steps().stream().sorted().toList();
        return logic + "\n" + String.join("\n", protocol.describeStoredTypes());
    }

    /** Returns an entity id, or throws {@link IllegalArgumentException} if no entity can have it. */
    public static String requireValidId(String entityId) {
        return EntityName.requireValidId(entityId);
    }

    public String typeName() {
        return protocol.name();
    }

    public boolean isEventSourced() {
        return protocol.isEventSourced();
    }

    /** Returns the version that corresponds to a sequence number or a revision. */
    public long versionOf(long storedNumber) {
        return isEventSourced() ? storedNumber : storedNumber << PATCH_BITS;
    }

    /**
     * Reads a state.
     *
     * @param earlier the replay of an earlier read of this entity, which is used up; or null
     * @param onReplaced receives versions whose predecessors have been overwritten or erased, before the application's
     *     code gets the data that shows this, so the caller learns of them even if that code fails or blocks
     * @throws IllegalStateException if the stored data is incomplete or cannot be applied
     */
    public Committed read(String entityId, Source source, @Nullable Replay earlier, LongConsumer onReplaced) {
        return isEventSourced()
                ? rebuild(
                        entityId,
                        source,
                        earlier,
                        number -> onReplaced.accept(EntityGenerations.generationStart(number)))
                : readDurable(entityId, source, onReplaced);
    }

    private int encodedSizeOf(@Nullable Object state) {
        try {
            return state == null
                    ? 0
                    : protocol.encodeStateUnchecked(state).cbor().size();
        } catch (RuntimeException unserializable) {
            return Integer.MAX_VALUE;
        }
    }

    private Committed rebuild(String entityId, Source source, @Nullable Replay earlier, LongConsumer onNumber) {
        String persistenceId = TypeStorage.persistenceIdOf(typeName(), entityId);
        Replay replay = earlier == null ? new Replay() : earlier;
        StateRebuilder.EventSource events = (from, consumer) -> source.replay(persistenceId, from, entry -> {
            onNumber.accept(entry.sequenceNr());
            consumer.accept(entry);
        });
        StateRebuilder rebuilder = replay.rebuilder;
        if (rebuilder == null || !rebuilder.catchUp(events)) {
            rebuilder = StateRebuilder.replayAll(
                    typeContext.createStorage(),
                    entityId,
                    () -> typeContext.createBehavior(entityId),
                    snapshotId -> readSnapshot(source, snapshotId, onNumber),
                    events);
            replay.rebuilder = rebuilder;
        }
        StateRebuilder.Result result = rebuilder.result();
        if (result.fault() != null) {
            throw new IllegalStateException(result.fault());
        }
        Object state = rebuilder.hasEvents(events) ? result.state() : null;
        return new Committed(result.sequenceNr(), state, encodedSizeOf(state), false, replay);
    }

    private static Optional<SelectedSnapshot> readSnapshot(Source source, String snapshotId, LongConsumer onNumber) {
        Optional<SelectedSnapshot> snapshot = source.readNewestSnapshot(snapshotId);
        snapshot.ifPresent(found -> onNumber.accept(found.metadata().sequenceNr()));
        return snapshot;
    }

    private Committed readDurable(String entityId, Source source, LongConsumer onReplaced) {
        DurableRead read = new DurableRead(TypeStorage.persistenceIdOf(typeName(), entityId), source);
        Object stored = PatchedState.read(read::readRecord, read::replayPatches).orElse(null);
        long version = versionOf(read.revision) + Math.min(read.patchCount, (1 << PATCH_BITS) - 1);
        onReplaced.accept(version);
        if (stored == null) {
            return new Committed(version, null, 0, false, null);
        }
        if (!(stored instanceof StoredState record)) {
            throw new IllegalStateException("expected an entity's state in the store, but found a "
                    + stored.getClass().getName());
        }
        Object state = typeContext.createStorage().readStateCopy(entityId, record.state());
        return new Committed(
                version,
                state instanceof WorkflowState<?> workflow ? describe(workflow) : state,
                record.state().cbor().size(),
                read.isPatched,
                null);
    }

    private @Nullable StartedWorkflow describe(WorkflowState<?> workflow) {
        Object plan = workflow.currentPlan();
        return plan == null
                ? null
                : new StartedWorkflow(plan, WorkflowStatuses.statusOf(workflow, protocol.steps()::contains));
    }

    /** Notes the position that the last attempt to read a durable state has reached. */
    private static final class DurableRead {
        private final String persistenceId;
        private final Source source;
        long revision;
        long patchCount;
        boolean isPatched;

        DurableRead(String persistenceId, Source source) {
            this.persistenceId = persistenceId;
            this.source = source;
        }

        Optional<Object> readRecord() {
            Revision record = source.readState(persistenceId);
            revision = record.number();
            patchCount = 0;
            isPatched = false;
            return Optional.ofNullable(record.value());
        }

        long replayPatches(long fromSequenceNr, Consumer<PersistentRepr> consumer) {
            long highest = source.replay(PatchedState.logIdOf(persistenceId), fromSequenceNr, consumer);
            patchCount = highest - fromSequenceNr + 1;
            isPatched = true;
            return highest;
        }
    }

    /** Returns whether a type has {@code checkRequests}, which does not run when its states are read this way. */
    public static boolean checksRequests(EntityType<?> type) {
        return EntityTypeAccess.newBehavior(type).handlers().requestCheck() != null;
    }
}
