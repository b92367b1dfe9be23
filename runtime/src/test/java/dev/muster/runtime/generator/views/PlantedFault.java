package dev.muster.runtime.generator.views;

/** Mistakes that show whether the checks can find a wrong row. */
public enum PlantedFault {
    NONE,
    /** The next release changes the function and keeps the version, so it serves rows of the previous one. */
    NOT_REBUILT,
    /** A query that should include an entity does not. */
    NOT_INCLUDED
}
