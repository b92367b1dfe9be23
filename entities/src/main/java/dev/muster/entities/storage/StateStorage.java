package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.journal.SystemStore;
import dev.muster.entities.lifecycle.StoreResult;
import dev.muster.entities.storage.StoredPatch.FollowUp;
import dev.muster.entities.storage.StoredState.Checkpoint;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.store.AcquiredState;
import dev.muster.membership.store.StateFence;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores an entity's whole state as a durable state. Each write carries the fence and the previous revision plus one,
 * so the store rejects it if another writer came in between. A workflow with a large fan-out writes through a
 * {@link PatchLog} instead.
 */
final class StateStorage implements EntityStorage {
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);

    private final Client entity;
    private final TypeStorage type;
    private final SystemStore system;
    private final Platform platform;
    private final String persistenceId;
    private long revision;
    private boolean isErased;
    private boolean hasTombstone;
    private volatile StateFence fence = StateFence.NONE;

    private @Nullable UnreadableData unreadableData;

    /** The state of the last write or of the recovery. */
    private @Nullable Object lastState;
    /** Null if no state is stored, or if its type is immutable. */
    private @Nullable StateBackup backup;

    /** The stored state, if it has another version than the one that this release writes by default. */
    private @Nullable EncodedValue formerVersion;

    /** The most recent patch log, which may have ended. */
    private @Nullable PatchLog patchLog;

    /** The state of the write that is being prepared, which may still be discarded. */
    private @Nullable EncodedValue prepared;

    private volatile boolean isClosed;

    StateStorage(Client entity, TypeStorage type, SystemStore system, Platform platform) {
        this.platform = platform;
        this.entity = entity;
        this.type = type;
        this.system = system;
        this.persistenceId = TypeStorage.persistenceIdOf(type.protocol().name(), entity.entityId());
    }

    @Override
    public SystemStore store() {
        return system;
    }

    @Override
    public String displayName() {
        return "the state store";
    }

    @Override
    public @Nullable Object retainedData() {
        return backup == null ? formerVersion : backup.committed();
    }

    /** A patch leaves the revision unchanged. */
    @Override
    public long fencedVersion() {
        return system.hasFences() && activeLog() == null ? revision : UNKNOWN_VERSION;
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // The continuation or the report carries the outcome.
    public void rewindTo(long version, Consumer<WriteOutcome> onChecked) {
        acquire().whenComplete((stored, failure) -> {
            if (failure != null) {
                entity.tell(new Report(this, StoreResult.FAILED, unwrapCause(failure)));
                return;
            }
            runLater(() -> {
                // Any other writer would have raised the epoch. A write through a patch log has further steps.
                boolean isOwnWrite = stored.revision() == version + 1
                        && revision == version + 1
                        && stored.fence().epoch() == fence.epoch() + 1
                        && patchLog == null;
                revision = stored.revision();
                fence = stored.fence();
                if (revision == version) {
                    onChecked.accept(WriteOutcome.NOT_STORED);
                } else {
                    onChecked.accept(isOwnWrite ? WriteOutcome.STORED : WriteOutcome.UNKNOWN);
                }
            });
        });
    }

    private CompletableFuture<AcquiredState> acquire() {
        return system.pace(
                () -> platform.orTimeout(
                        system.store().acquireState(persistenceId).copy(), READ_TIMEOUT),
                () -> isClosed);
    }

    @Override
    public boolean isErased() {
        return isErased;
    }

    @Override
    public boolean hasTombstone() {
        return hasTombstone;
    }

    @Override
    public @Nullable UnreadableData unreadableData() {
        return unreadableData;
    }

    @Override
    public void recover(Instance instance) {
        instance.behavior().setDurableProtocol(type.protocol());
        reportWhenComplete(acquire().thenCompose(stored -> recoverFrom(instance, stored)));
    }

    @Override
    public EncodedWrite save(Object state, Supplier<DeliveryRecord> deliveryState) {
        return prepare(state, type.rollout().encodeState(type.protocol(), state), deliveryState);
    }

    /** Keeps the stored version during a rollout, so that the write need not wait for its end. */
    @Override
    public EncodedWrite saveUnchanged(Object state, Supplier<DeliveryRecord> deliveryState) {
        return formerVersion != null && type.rollout().hasOtherReleases()
                ? prepare(state, formerVersion, deliveryState)
                : save(state, deliveryState);
    }

    private EncodedWrite prepare(Object state, EncodedValue encoded, Supplier<DeliveryRecord> deliveryState) {
        StoredState stored = new StoredState(encoded, deliveryState.get());
        prepared = encoded;
        Supplier<CompletableFuture<?>> write = () -> write(state, stored);
        return new EncodedWrite(
                stored.state().cbor().size(),
                () -> reportWhenComplete(
                        type.rollout().narrowerReaders().startWrite(() -> Stream.of(stored.state()), write)));
    }

    @Override
    public void onWriteAccepted() {
        if (prepared != null) { // A tombstone has no state.
            backUp(prepared);
        }
        prepared = null;
    }

    @Override
    public Object committedState(Instance instance) {
        Object current = instance.behavior().state();
        if (backup != null) {
            return backup.restore(current);
        }
        return type.protocol().hasMutableState() ? instance.newInitialState() : current;
    }

    /**
     * The store keeps the revision after a deletion, so a former owner cannot bring the entity back with a late write.
     * A patch log is ended first, so that no patch outlives the record.
     */
    @Override
    public void erase(DeliveryRecord tombstone, boolean keepsEvents) {
        formerVersion = null;
        PatchLog log = activeLog();
        reportWhenComplete(
                log == null
                        ? writeTombstone(tombstone)
                        : log.end().thenComposeAsync(ended -> writeTombstone(tombstone), this::runLater));
    }

    @Override
    public EncodedWrite updateTombstone(DeliveryRecord tombstone) {
        prepared = null;
        return new EncodedWrite(0, () -> reportWhenComplete(writeTombstone(tombstone)));
    }

    private CompletableFuture<?> writeTombstone(DeliveryRecord tombstone) {
        hasTombstone = !tombstone.isEmpty();
        return writeRecord(hasTombstone ? new StoredTombstone(tombstone) : null);
    }

    @Override
    public void close() {
        isClosed = true;
        if (patchLog != null) {
            patchLog.close();
        }
    }

    private void backUp(EncodedValue committed) {
        formerVersion = type.protocol().schema().isCurrentVersion(committed.name()) ? null : committed;

        backup = type.protocol().hasMutableState() ? new StateBackup(type.protocol(), committed) : null;
    }

    private CompletableFuture<?> write(Object state, StoredState stored) {
        Object previous = lastState;
        lastState = state;
        isErased = false;
        hasTombstone = false;
        PatchLog log = activeLog();
        boolean usesLog = PatchPolicy.usesLog(previous, state, stored.deliveryState(), log != null);
        if (log == null) {
            return usesLog ? openLog().start(stored) : writeRecord(stored);
        }
        if (!usesLog) {
            return log.append(stored, FollowUp.END);
        }
        return log.append(stored, PatchPolicy.changesStatus(previous, state) ? FollowUp.CHECKPOINT : FollowUp.NONE);
    }

    /** Replaces the record, or deletes it if {@code stored} is null. */
    private CompletableFuture<?> writeRecord(@Nullable Envelope stored) {
        long written = ++revision;
        return system.pace(
                () -> platform.orTimeout(
                        system.store()
                                .writeState(persistenceId, fence, written, stored)
                                .thenRun(() -> fence = fence.withConfirmedRevision(written)),
                        WRITE_TIMEOUT),
                () -> isClosed);
    }

    private @Nullable PatchLog activeLog() {
        return patchLog == null || patchLog.hasEnded() ? null : patchLog;
    }

    private PatchLog openLog() {
        String logId = PatchedState.logIdOf(persistenceId);
        patchLog = new PatchLog(logId, system.openJournal(logId), this::writeRecord, this::runLater);
        return patchLog;
    }

    /** Runs a step as part of the activation, unless this storage is closed by then. Thread safe. */
    private void runLater(Runnable step) {
        entity.tell(new Continuation(this, step));
    }

    private CompletableFuture<Void> recoverFrom(Instance instance, AcquiredState stored) {
        revision = stored.revision();
        fence = stored.fence();
        if (stored.value().orElse(null) instanceof StoredState record) {
            Checkpoint checkpoint = record.checkpoint();
            if (checkpoint != null) {
                return CompletableFuture.supplyAsync(this::openLog, this::runLater)
                        .thenComposeAsync(log -> log.recover(checkpoint), this::runLater)
                        .thenAccept(current -> restore(instance, current));
            }
        }
        restore(instance, stored);
        return CompletableFuture.completedFuture(null);
    }

    private void restore(Instance instance, AcquiredState stored) {
        Object value = stored.value().orElse(null);
        if (value instanceof StoredTombstone tombstone) {
            hasTombstone = true;
            instance.restoreDeliveryState(tombstone.remains());
        } else if (value != null) {
            restore(instance, value);
            return;
        }
        isErased = revision > 0;
        if (isErased) {
            instance.getOrCreateTracker().startNewGeneration(instance.behavior().now());
            instance.getOrCreateTracker().endPipeEpoch();
        }
    }

    private void restore(Instance instance, Object value) {
        try {
            if (!(value instanceof StoredState stored)) {
                throw UnreadableData.foreignDataFailure("the stored state of " + entity.label(), value);
            }
            decodeInto(instance, stored);
        } catch (Throwable thrown) { // Constructors and upcasts are user code.
            unreadableData = UnreadableData.ofState(value, thrown);
            throw thrown;
        }
    }

    private void decodeInto(Instance instance, StoredState stored) {
        Object state = type.readState(entity.entityId(), stored.state());
        lastState = state;
        backUp(stored.state());
        instance.behavior().restoreState(state);
        instance.restoreDeliveryState(stored.deliveryState());
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the report carries the outcome
    private void reportWhenComplete(CompletableFuture<?> outcome) {
        outcome.whenComplete((done, failure) -> entity.tell(
                new Report(this, failure == null ? StoreResult.SUCCEEDED : StoreResult.FAILED, unwrapCause(failure))));
    }

    private static @Nullable Throwable unwrapCause(@Nullable Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }
}
