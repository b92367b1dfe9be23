package dev.muster.crdt.causal;

/**
 * Records the dots that one write replaced, both directly and transitively. A removal is a replacement that has no
 * write of its own.
 *
 * @param dot the dot of the replacing write or removal
 * @param replaced the dots that it replaced, which never include {@code dot}
 */
public record Replacement(Dot dot, CausalContext replaced) {
    /** Returns a placeholder for looking up the replacement with this dot in a sorted tree. */
    static Replacement searchKey(Dot dot) {
        return new Replacement(dot, CausalContext.EMPTY);
    }
}
