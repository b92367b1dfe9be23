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

/** A source of contact points, asked again and again by one thread at a time; an answer may take seconds. */
public interface ContactPointDiscovery {
    /** The most contact points that an answer may hold: what comes after them is left out, with a complaint. */
    int MAX_CONTACTS = 1_000;

    /**
     * Asks the source.
     *
     * @throws IOException if there is no answer; the message is for people
     */
    LookupResult lookup() throws IOException;

    /** Asks the source on {@code blockingExecutor}. */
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
     * What a source says.
     *
     * @param contacts where it says nodes are
     * @param warnings what is wrong with parts of it, one sentence each
     */
    record LookupResult(SortedSet<ContactPoint> contacts, List<String> warnings) {
        public LookupResult {
            contacts = Collections.unmodifiableSortedSet(new TreeSet<>(contacts));
            warnings = List.copyOf(warnings);
        }
    }

    /** Always the same contact points. */
    static ContactPointDiscovery fixed(SortedSet<ContactPoint> contacts) {
        LookupResult result = new LookupResult(contacts, List.of());
        return () -> result;
    }
}
