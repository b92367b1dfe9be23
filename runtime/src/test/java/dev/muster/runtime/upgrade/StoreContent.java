package dev.muster.runtime.upgrade;

import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import java.time.Duration;

/** One part of the application whose data is in the released stores. */
interface StoreContent {
    Duration PATIENCE = Duration.ofMinutes(1);

    /** Runs in the writer before its node starts. */
    default void prepare() {}

    void register(Node.Builder builder);

    /** Returns when the data is stored. */
    void write(Node node) throws Exception;

    /** Removes what only the writer has needed, after its node has stopped. */
    default void cleanUp() throws Exception {}

    static <E extends Entity<E>, R> R ask(Node node, Class<E> type, String id, Request<E, R> request) {
        return node.entity(type, id)
                .ask(request, PATIENCE)
                .toCompletableFuture()
                .join();
    }
}
