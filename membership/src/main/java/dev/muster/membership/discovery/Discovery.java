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
public interface Discovery {
    /** The most contact points that an answer may hold: what comes after them is left out, with a complaint. */
    int MOST_CONTACTS = 1_000;

    /**
     * Asks the source.
     *
     * @throws IOException if there is no answer; the message is for people
     */
    Answer ask() throws IOException;

    /** Asks the source on {@code blocking}. */
    default CompletionStage<Answer> askOn(Executor blocking) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return ask();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                blocking);
    }

    /**
     * What a source says.
     *
     * @param contacts where it says nodes are
     * @param complaints what is wrong with parts of it, one sentence each
     */
    record Answer(SortedSet<ContactPoint> contacts, List<String> complaints) {
        public Answer {
            contacts = Collections.unmodifiableSortedSet(new TreeSet<>(contacts));
            complaints = List.copyOf(complaints);
        }
    }

    /** Always the same contact points. */
    static Discovery listed(SortedSet<ContactPoint> contacts) {
        Answer answer = new Answer(contacts, List.of());
        return () -> answer;
    }
}
