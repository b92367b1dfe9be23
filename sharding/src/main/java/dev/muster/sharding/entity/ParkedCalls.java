package dev.muster.sharding.entity;

import dev.muster.sharding.behavior.PipeSink;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;

/**
 * The pipes that are working toward the reply to one parked request: those of its handler, and those that their results
 * have started in turn. While one is running, handling the request anew would repeat its work. Not thread safe.
 */
final class ParkedCalls {
    private final Set<PipeSink> running = Collections.newSetFromMap(new IdentityHashMap<>(2));

    void onStarted(PipeSink pipe) {
        running.add(pipe);
    }

    void onResultArrived(PipeSink pipe) {
        running.remove(pipe);
    }

    boolean isAnyRunning() {
        return !running.isEmpty();
    }
}
