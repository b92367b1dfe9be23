package dev.muster.entityapi.codec;

/** The direction in which JSON travels, which decides the properties that it has. */
public enum JsonDirection {
    /** From an outside caller, with the properties that it may set. */
    REQUEST,
    /** To an outside caller, with the properties that it may see. */
    REPLY
}
