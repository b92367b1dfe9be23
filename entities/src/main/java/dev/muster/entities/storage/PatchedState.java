package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecordCodec;
import dev.muster.entities.pekko.PluginValues;
import dev.muster.entities.storage.StoredPatch.FollowUp;
import dev.muster.entities.storage.StoredState.Checkpoint;
import dev.muster.entityapi.codec.BinaryDiff;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.membership.store.JournalEntry;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.MalformedFrameException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A durable state in the binary form that patches apply to, and its position in the {@link PatchLog}. Recovery and the
 * readers that bypass the entity both use it to combine a checkpoint with the later patches. Not thread safe.
 */
public final class PatchedState {
    private static final String LOG_PREFIX = "$patches|";
    private static final int MAX_READ_ATTEMPTS = 5;

    /** A checkpoint is due when the patches since the previous one are this many times as large as the state. */
    private static final int CHECKPOINT_RATIO = 2;

    private byte[] bytes;
    private long sequenceNr;
    private long bytesSinceCheckpoint;
    private FollowUp followUp;

    PatchedState(Checkpoint checkpoint) {
        this.bytes = checkpoint.base().bytes();
        this.sequenceNr = checkpoint.sequenceNr();
        this.followUp = checkpoint.isFinal() ? FollowUp.END : FollowUp.NONE;
    }

    /** Starts a log whose first patch will follow a sequence number. */
    static PatchedState startingWith(StoredState first, long sequenceNr) {
        return new PatchedState(new Checkpoint(sequenceNr, false, new Cbor(first.toFrame())));
    }

    /** Returns the persistence id of an entity's patch log. */
    public static String logIdOf(String persistenceId) {
        return LOG_PREFIX + persistenceId;
    }

    /** Returns the persistence id of the entity that a patch log belongs to, and any other id unchanged. */
    public static String ownerIdOf(String persistenceId) {
        return persistenceId.startsWith(LOG_PREFIX) ? persistenceId.substring(LOG_PREFIX.length()) : persistenceId;
    }

    /**
     * Reads the committed state of a durable entity without taking a fence. A tombstone counts as none. Starts over if the owner has replaced
     * patches with a checkpoint in the meantime.
     *
     * @param records reads the entity's record from the durable state store
     * @param patches reads the journal under {@link #logIdOf}; not called for a record that has no patch log
     * @throws IllegalStateException if patches are missing or damaged
     */
    public static Optional<Object> read(Supplier<Optional<Object>> records, StateRebuilder.EventSource patches) {
        for (int attempt = 1; ; attempt++) {
            Optional<Object> found = records.get().filter(value -> !(value instanceof StoredTombstone));
            if (!(found.orElse(null) instanceof StoredState record)) {
                return found;
            }
            Checkpoint checkpoint = record.checkpoint();
            if (checkpoint == null || checkpoint.isFinal()) {
                return found;
            }
            try {
                List<JournalEntry> entries = new ArrayList<>();
                long highestSequenceNr =
                        patches.replay(checkpoint.sequenceNr() + 1, event -> entries.add(PluginValues.toEntry(event)));
                PatchedState state = new PatchedState(checkpoint);
                state.replay(entries, highestSequenceNr);
                return Optional.of(state.decode());
            } catch (IllegalStateException failure) {
                if (attempt == MAX_READ_ATTEMPTS) {
                    throw failure;
                }
            }
        }
    }

    /**
     * Applies the entries that follow the checkpoint.
     *
     * @throws IllegalStateException if one is missing or does not fit
     */
    void replay(Iterable<JournalEntry> entries, long highestSequenceNr) {
        for (JournalEntry entry : entries) {
            if (followUp == FollowUp.END
                    || entry.sequenceNr() != sequenceNr + 1
                    || !(entry.payload() instanceof StoredPatch patch)) {
                throw missingPatch(entry.sequenceNr());
            }
            try {
                advance(BinaryDiff.apply(bytes, patch.diff()), patch);
            } catch (MalformedFrameException damaged) {
                throw new IllegalStateException(
                        "patch " + entry.sequenceNr() + " does not fit the stored state: " + damaged.getMessage(),
                        damaged);
            }
        }
        if (sequenceNr != highestSequenceNr) {
            throw missingPatch(highestSequenceNr);
        }
    }

    /** Moves on to the next state, and returns the patch that leads to it. */
    StoredPatch patchTo(StoredState next, FollowUp requested) {
        byte[] nextBytes = next.toFrame();
        byte[] diff = BinaryDiff.between(bytes, nextBytes);
        boolean isCheckpointDue = bytesSinceCheckpoint + diff.length > (long) CHECKPOINT_RATIO * nextBytes.length;
        StoredPatch patch =
                new StoredPatch(requested == FollowUp.NONE && isCheckpointDue ? FollowUp.CHECKPOINT : requested, diff);
        advance(nextBytes, patch);
        return patch;
    }

    long sequenceNr() {
        return sequenceNr;
    }

    /** Returns what has to follow the last patch. */
    FollowUp followUp() {
        return followUp;
    }

    StoredState decode() {
        return StoredState.read(new FrameReader(bytes, DeliveryRecordCodec.VERSION));
    }

    Checkpoint toCheckpoint() {
        return new Checkpoint(sequenceNr, followUp == FollowUp.END, new Cbor(bytes));
    }

    private void advance(byte[] nextBytes, StoredPatch patch) {
        bytes = nextBytes;
        sequenceNr++;
        followUp = patch.followUp();
        bytesSinceCheckpoint = followUp == FollowUp.NONE ? bytesSinceCheckpoint + patch.diff().length : 0;
    }

    private IllegalStateException missingPatch(long foundSequenceNr) {
        return new IllegalStateException("the stored state includes the patches up to " + sequenceNr
                + ", but its patch log is at " + foundSequenceNr
                + "; either another owner has written since, or the store has lost writes");
    }
}
