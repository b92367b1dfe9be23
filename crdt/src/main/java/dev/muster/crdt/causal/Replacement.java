package dev.muster.crdt.causal;

/**
 * What one write has replaced, directly and through writes that it replaced. A removal is a write that only replaces.
 *
 * @param dot the write that replaced the others
 * @param replaced the others, never the write itself
 */
public record Replacement(Dot dot, CausalContext replaced) {
    /** To look for the replacement with this dot. */
    static Replacement searchKey(Dot dot) {
        return new Replacement(dot, CausalContext.EMPTY);
    }
}
