package dev.muster.sharding.storage;

import dev.muster.sharding.delivery.LedgerPart;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

/**
 * Reads the stored ledger of an event-sourced entity without its class and without taking its fence, so the entity may be live on another node, or
 * of a type that this release does not have.
 */
public final class LedgerReader {
    private static final int MAX_ATTEMPTS = 3;

    private final List<LedgerPart> parts = new ArrayList<>();
    private long readTo;
    private boolean hasGap;

    private LedgerReader() {}

    /**
     * Returns the parts of the ledger in the order in which they apply.
     *
     * @param snapshots returns the newest snapshot that is stored under an id
     */
    public static List<LedgerPart> read(
            String typeName,
            String entityId,
            Function<String, Optional<SelectedSnapshot>> snapshots,
            StateRebuild.Events events) {
        for (int attempt = 1; ; attempt++) {
            LedgerReader reader = new LedgerReader();
            Arrays.stream(SnapshotPlace.values())
                    .flatMap(place -> snapshots.apply(place.idOf(typeName, entityId)).stream())
                    .max(Comparator.comparingLong(
                            snapshot -> snapshot.metadata().sequenceNr()))
                    .ifPresent(reader::start);
            reader.skipTo(events.replay(reader.readTo + 1, reader::add));
            // A gap means that the owner has just deleted events in favor of a newer snapshot.
            if (!reader.hasGap || attempt == MAX_ATTEMPTS) {
                return reader.parts;
            }
        }
    }

    private void start(SelectedSnapshot snapshot) {
        readTo = snapshot.metadata().sequenceNr();
        if (snapshot.snapshot() instanceof StoredState stored) {
            parts.add(stored.ledger());
        }
    }

    private void add(PersistentRepr stored) {
        skipTo(stored.sequenceNr() - 1);
        if (stored.payload() instanceof StoredLedger ledger) {
            parts.add(ledger.part());
        }
        readTo = stored.sequenceNr();
    }

    private void skipTo(long sequenceNr) {
        if (Lives.hasEnded(readTo, sequenceNr)) {
            parts.clear();
            hasGap = false;
        } else if (sequenceNr > readTo) {
            hasGap = true;
        }
    }
}
