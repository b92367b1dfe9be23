package dev.muster.runtime.generator.limits;

/** A safeguard that a test removes, to show that the checks notice. */
public enum PlantedFault {
    NONE,
    /** Compensations call the service without a permit. */
    UNLIMITED_COMPENSATION,
    /** Each restart gets a limit of its own, which knows nothing about the calls before it. */
    NEW_WINDOW_AFTER_RESTART,
    /** A request for a pause does not reach the limit. */
    IGNORED_PAUSE
}
