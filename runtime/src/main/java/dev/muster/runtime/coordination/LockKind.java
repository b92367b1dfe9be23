package dev.muster.runtime.coordination;

/** What a {@link LockEntity} stands for. Each kind has names of its own. */
enum LockKind {
    LOCK("lock:"),
    SEMAPHORE("semaphore:"),
    LEADER("leader:");

    /** Part of the stored ids. */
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
