package dev.muster.runtime.web;

import dev.muster.runtime.memory.HttpMemory;

/** Gives a node the features of {@link Routes} that are not public API. */
public final class NodeRoutes {
    private NodeRoutes() {}

    /** Returns an empty table whose {@linkplain Routes#withToken protected routes} require the token. */
    public static Routes create(WebToken token, HttpMemory memory) {
        return new Routes(token, memory);
    }

    /**
     * Returns a view whose added routes keep working while the application's are flooded. They have their own handler
     * threads and spare event streams, and the memory budget never refuses them.
     */
    public static Routes forOperators(Routes routes) {
        return routes.forOperators();
    }
}
