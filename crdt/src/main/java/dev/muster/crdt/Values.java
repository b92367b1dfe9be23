package dev.muster.crdt;

/**
 * A namespace of replicated values, grouped by type: either a node's top-level values or the values in a
 * {@link MapHandle}.
 */
public interface Values {
    /** Returns the counters in this namespace. */
    Counters counters();

    /** Returns the sets in this namespace. */
    Sets sets();

    /** Returns the registers in this namespace. */
    Registers registers();

    /** Returns the flags in this namespace. */
    Flags flags();

    /** Returns the maps in this namespace. */
    Maps maps();
}
