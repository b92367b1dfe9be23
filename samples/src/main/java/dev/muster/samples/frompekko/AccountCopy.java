package dev.muster.samples.frompekko;

import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RequestRejected;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.pekko.persistence.query.EventEnvelope;

/**
 * Copies the events of every {@link PekkoAccount} to the {@link BankAccount} with the same id.
 *
 * <p>The copy keeps no state of its own: each entity stores its position. After any exception or crash, run it again.
 * It can also be repeated while the behaviors still write, so that the last pass is short.
 */
public final class AccountCopy {
    private final PekkoSource source;
    private final Function<String, EntityRef<BankAccount>> accounts;
    private final int batchSize;

    /**
     * Prepares a copy.
     *
     * @param source the existing application's tables
     * @param accounts returns the entity for an id
     * @param batchSize the largest number of Pekko's events in one request, and thus in one write
     */
    public AccountCopy(PekkoSource source, Function<String, EntityRef<BankAccount>> accounts, int batchSize) {
        if (batchSize < 1) {
            throw new IllegalArgumentException("batchSize must be at least 1, was " + batchSize);
        }
        this.source = source;
        this.accounts = accounts;
        this.batchSize = batchSize;
    }

    /** Copies the events that are still missing, and returns the reason for each id that it could not complete. */
    public SortedMap<String, String> copy() throws SQLException {
        SortedMap<String, String> refusals = new TreeMap<>();
        for (String id : source.ids()) {
            try {
                copy(id);
            } catch (IncompleteHistory | RequestRejected refusal) {
                refusals.put(id, refusal.getMessage());
            }
        }
        return refusals;
    }

    private void copy(String id) throws SQLException, IncompleteHistory {
        EntityRef<BankAccount> account = accounts.apply(id);
        long position = account.await(new BankAccount.Get()).copiedUpTo();
        long last = source.lastSequenceNr(id);
        if (position > last) {
            throw new IncompleteHistory("the source ends at event " + last + ", but " + position + " has been copied");
        }
        while (position < last) {
            position = account.await(readBatch(id, position, last));
        }
    }

    private BankAccount.Import readBatch(String id, long after, long last) throws SQLException, IncompleteHistory {
        long upTo = Math.min(after + batchSize, last);
        Optional<List<EventEnvelope>> events = source.events(id, after, upTo);
        if (events.isPresent()) {
            return new BankAccount.Import(
                    after, upTo, events.get().stream().map(AccountCopy::convert).toList());
        }
        long first = source.firstSequenceNr(id);
        long deletedUpTo = first == 0 ? last : first - 1;
        if (deletedUpTo <= after) {
            throw new IncompleteHistory("the journal has a gap between events " + (after + 1) + " and " + upTo);
        }
        PekkoSource.Snapshot snapshot = source.snapshotIncluding(id, deletedUpTo)
                .orElseThrow(() -> new IncompleteHistory(
                        "the events up to " + deletedUpTo + " have been deleted, and no snapshot includes them"));
        return new BankAccount.Import(
                after,
                snapshot.sequenceNr(),
                List.of(new BankAccount.Restored(snapshot.balance().cents())));
    }

    private static BankAccount.Event convert(EventEnvelope envelope) {
        PekkoAccount.Changed changed = (PekkoAccount.Changed) envelope.event();
        return new BankAccount.Changed(changed.cents(), Instant.ofEpochMilli(envelope.timestamp()));
    }

    /**
     * Compares each entity with the state that the behavior recovers, and returns the differences by id. Call this
     * after the behaviors have stopped writing and before the entities begin.
     */
    public SortedMap<String, String> compare() throws SQLException {
        SortedMap<String, String> differences = new TreeMap<>();
        for (String id : source.ids()) {
            BankAccount.State expected =
                    new BankAccount.State(source.recoverBalance(id), source.lastSequenceNr(id), false);
            BankAccount.State actual = accounts.apply(id).await(new BankAccount.Get());
            if (!actual.equals(expected)) {
                differences.put(id, "expected " + expected + ", was " + actual);
            }
        }
        return differences;
    }

    /** The source lacks events of one account, so any state computed from the rest would be a guess. */
    private static final class IncompleteHistory extends Exception {
        IncompleteHistory(String message) {
            super(message);
        }
    }
}
