package dev.muster.runtime.generator.ownership;

/** An unusual situation that a long search must reach. */
public enum OwnershipPath {
    REQUEST_ON_REPLACED_NODE,
    WRITE_FAILED_ON_REPLACED_NODE,
    LEASE_EXPIRED_DURING_SLOW_HANDLER,
    LOCK_LAPSED,
    LOCK_VALID_AGAIN,
    LOCK_TAKEN_FROM_RUNNING_NODE,
    CELL_REPLACED
}
