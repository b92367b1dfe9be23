package dev.muster.crdt;

import dev.muster.crdt.causal.Key;

/** The kinds of top-level keys that can be listed. A kind includes all its variants, such as grow-only counters. */
public enum KeyKind {
    /** A key of {@link Counters}. */
    COUNTER,
    /** A key of {@link BoundedCounters}. */
    BOUNDED_COUNTER,
    /** A key of {@link Sets}. */
    SET,
    /** A key of {@link Registers}. */
    REGISTER,
    /** A key of {@link Flags}. */
    FLAG,
    /** A key of {@link Maps}. */
    MAP;

    boolean includes(Key.Type type) {
        return switch (type) {
            case COUNTER, GROW_ONLY_COUNTER -> this == COUNTER;
            case BOUNDED_COUNTER -> this == BOUNDED_COUNTER;
            case SET, REMOVE_WINS_SET, GROW_ONLY_SET -> this == SET;
            case REGISTER, MULTI_REGISTER -> this == REGISTER;
            case FLAG, DISABLE_WINS_FLAG -> this == FLAG;
            case MAP -> this == MAP;
            case PRESENCE -> false;
        };
    }
}
