package dev.muster.membership.discovery;

import dev.muster.membership.ContactPoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Looks up contact points. Lookups are repeated periodically, run on one thread at a time, and may block for seconds.
 */
public interface ContactPointDiscovery {
    /** The maximum number of contact points in one result. Any further ones are dropped with a warning. */
    int MAX_CONTACTS = 1_000;

    /**
     * Looks up the current contact points, blocking if necessary.
     *
     * @throws IOException if the lookup fails; the message is meant for operators
     */
    LookupResult lookup() throws IOException;

    /** Runs {@link #lookup} on an executor that permits blocking. */
    default CompletionStage<LookupResult> lookupAsync(Executor blockingExecutor) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return lookup();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                blockingExecutor);
    }

    /**
     * The result of one lookup.
     *
     * @param contacts the addresses that were found
     * @param warnings human-readable descriptions of entries that were invalid or dropped
     */
    record LookupResult(SortedSet<ContactPoint> contacts, List<String> warnings) {
        public LookupResult {
            contacts = Collections.unmodifiableSortedSet(new TreeSet<>(contacts));
            warnings = List.copyOf(warnings);
        }
    }

    /** Returns a discovery that always finds the given contact points. */
    static ContactPointDiscovery fixed(SortedSet<ContactPoint> contacts) {
        LookupResult result = new LookupResult(contacts, List.of());
        return () -> result;
    }
}
