package dev.muster.persistence.provider;

import dev.muster.persistence.health.StoreFault;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A running node's view of its store. Thread safe. Stages complete on the store's threads, so callbacks must not block.
 *
 * <p>A copy of a store has the identity of the original. To tell them apart, a starting node writes a random join
 * marker to its store, and the members that it contacts look for that marker in theirs.
 */
public interface ServedStore {
    /**
     * Returns the location, and the contents if they are cheap to count, for the startup log. The stage never fails.
     */
    CompletionStage<String> summarize();

    /** Returns this node's join marker, or an empty string if the store has no markers. */
    default String marker() {
        return "";
    }

    /** Returns whether the store contains another node's join marker. The stage fails if the store is unreadable. */
    default CompletionStage<Boolean> hasMarker(String marker) {
        return CompletableFuture.completedFuture(false);
    }

    /** Completes if the store turns out to have lost acknowledged writes, in which case the node must stop. */
    default CompletionStage<StoreFault> whenWritesLost() {
        return new CompletableFuture<>();
    }
}
