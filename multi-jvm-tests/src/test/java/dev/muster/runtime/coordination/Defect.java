package dev.muster.runtime.coordination;

/** A bug that is injected on purpose, to show that the simulation detects it. */
enum Defect {
    NONE,
    STORE_HAS_NO_FENCE,
    ANSWER_BEFORE_WRITE,
    FORMER_OWNER_ANSWERS,
    LATE_STATEMENTS_COUNT,
    SILENT_NODE_LOSES_ITS_LOCK,
    REMOVED_NODE_KEEPS_ITS_LOCK,
    TOKEN_IS_NOT_STORED,
    HOLDER_IGNORES_ITS_LEASE,
    LAST_WAITER_FIRST,
    RETRY_IS_A_NEW_WRITER,
    WRITE_IGNORES_VERSION
}
