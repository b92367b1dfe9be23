package dev.muster.runtime.generator.limits;

/** A situation that a long search over rate limits must reach. */
public enum LimitPath {
    WAITED,
    UNDONE_WHILE_WAITING,
    DEADLINE_MISSED,
    CALL_REPEATED,
    COMPENSATION_CALLED,
    PAUSE_CHECKED,
    RATE_CHANGED,
    OPERATOR_RETRIED
}
