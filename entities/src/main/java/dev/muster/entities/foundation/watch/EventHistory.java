package dev.muster.entities.foundation.watch;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reads an entity's stored events without its journal fence, and without involving the entity. Thread safe. */
public interface EventHistory {
    EventHistory NONE = (persistenceId, page) ->
            CompletableFuture.failedFuture(new IllegalStateException("this node cannot read stored events"));

    /** Adds the journal entries in the page's range to it, as far as it takes them. Does not block. */
    CompletionStage<ResultPage> fill(String persistenceId, ResultPage page);

    /** Returns the epoch of the positions of events, which changes with each restore. It is even, and a topic's is odd. */
    default long epoch() {
        return 0;
    }
}
