package dev.muster.runtime.generator.views;

/** The situations that a long search must reach. */
public enum ViewPath {
    BUILT_FROM_EXISTING_ENTITIES,
    REFUSED_DURING_A_BUILD,
    ROLLED_BACK,
    PAGE_LAGGED,
    INCLUDED_AN_ERASURE,
    FUNCTION_FAILED,
    STORED_ONLY_REPLIES,
    RESTED_IN_A_LARGE_FAN_OUT
}
