package dev.muster.entities.entity;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The pipes of one entity type that have outlived the activation that started them, until their results have been sent
 * to the entity. A leaving node waits for them, and abandons them after the type's stop deadline. Thread safe.
 */
public final class DetachedPipes {
    private final Map<String, Set<Pipe>> byEntityId = new LinkedHashMap<>();
    private boolean isExpired;

    /** A pipe whose work may still be running. */
    public interface Pipe {
        /** Ends the pipe with a failure whose outcome is unknown, unless it has ended. Thread safe. */
        void abandon();

        /** Makes the pipe ignore its outcome, unless it has ended. Thread safe. */
        void cancel();

        String entityId();
    }

    public void add(Pipe pipe) {
        boolean isTooLate;
        synchronized (this) {
            byEntityId
                    .computeIfAbsent(pipe.entityId(), any -> new LinkedHashSet<>(2))
                    .add(pipe);
            isTooLate = isExpired;
        }
        if (isTooLate) {
            pipe.abandon();
        }
    }

    public synchronized void remove(Pipe pipe) {
        Set<Pipe> pipes = byEntityId.get(pipe.entityId());
        if (pipes != null && pipes.remove(pipe) && pipes.isEmpty()) {
            byEntityId.remove(pipe.entityId());
        }
    }

    /** Drops the pipes of an entity that is being erased. */
    public void cancel(String entityId) {
        List<Pipe> pipes;
        synchronized (this) {
            pipes = List.copyOf(byEntityId.getOrDefault(entityId, Set.of()));
        }
        pipes.forEach(Pipe::cancel);
    }

    public synchronized boolean isEmpty() {
        return byEntityId.isEmpty();
    }

    /** Abandons the current pipes, and all later ones. */
    void expire() {
        List<Pipe> expired;
        synchronized (this) {
            isExpired = true;
            expired = byEntityId.values().stream().flatMap(Set::stream).toList();
        }
        expired.forEach(Pipe::abandon);
    }
}
