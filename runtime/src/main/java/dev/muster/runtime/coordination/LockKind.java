package dev.muster.runtime.coordination;

/** The purpose of a {@link LockEntity}. Each kind has its own namespace. */
enum LockKind {
    LOCK("lock:"),
    SEMAPHORE("semaphore:"),
    LEADER("leader:");

    /** The prefix of the entity id. It is stored, so it must not change. */
    private final String prefix;

    LockKind(String prefix) {
        this.prefix = prefix;
    }

    String toEntityId(String name) {
        return prefix + Coordination.requireValidName(name);
    }

    boolean matchesEntityId(String entityId) {
        return entityId.startsWith(prefix);
    }
}
