package dev.muster.persistence;

import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.store.DatabaseStore;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/** A blocking client that uses a store as the activations of one entity would. */
public final class StoreWriter {
    private final DatabaseStore store;
    private final String persistenceId;
    private final String writerId = UUID.randomUUID().toString();
    private Journal journal;
    private long last;

    public StoreWriter(DatabaseStore store, String persistenceId) {
        this.store = store;
        this.persistenceId = persistenceId;
        recover();
    }

    public static <T> T await(CompletableFuture<T> operation) {
        return operation.orTimeout(2, TimeUnit.MINUTES).join();
    }

    public String id() {
        return persistenceId;
    }

    public Journal journal() {
        return journal;
    }

    public long lastSequenceNr() {
        return last;
    }

    /** Starts a new activation, which acquires the journal fence. */
    public void recover() {
        journal = store.openJournal(persistenceId);
        last = await(journal.acquireFence(1));
    }

    /** Writes {@code count} events atomically. */
    public void write(int count) {
        append(LongStream.rangeClosed(last + 1, last + count)
                .mapToObj(number -> "event-" + number)
                .toArray());
    }

    public void append(Object... payloads) {
        List<JournalEntry> entries = new ArrayList<>();
        for (Object payload : payloads) {
            entries.add(new JournalEntry(last + 1 + entries.size(), payload, System.currentTimeMillis(), writerId));
        }
        await(journal.append(entries));
        last += payloads.length;
    }

    public void deleteTo(long sequenceNr) {
        await(journal.deleteTo(sequenceNr));
    }

    /** Erases the current generation, and activates the next one. */
    public void erase() {
        deleteTo((last / JournalGenerations.SPAN + 1) * JournalGenerations.SPAN);
        recover();
    }

    /** Gives a new journal a high sequence number, as if it had written and deleted that many events. */
    public void skipTo(long sequenceNr) {
        write(1);
        deleteTo(sequenceNr);
        recover();
    }
}
