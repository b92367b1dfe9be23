package dev.muster.runtime.generator;

/** A situation of the memory budget that a long search must reach. */
public enum BudgetPath {
    TINY_BUDGET,
    REFUSED_FOR_LACK_OF_MEMORY
}
