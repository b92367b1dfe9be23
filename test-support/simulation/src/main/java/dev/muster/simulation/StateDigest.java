package dev.muster.simulation;

/**
 * A 128-bit hash of a state, used to recognize states that were already explored. At the sizes explored here, the
 * probability of a collision is about 10<sup>-24</sup>.
 */
public final class StateDigest {
    private long high = 0x9e3779b97f4a7c15L;
    private long low = 0xc2b2ae3d27d4eb4fL;

    /** A finished hash value. */
    public record Value(long high, long low) {}

    /** Adds a value to the hash. The order of the calls matters. */
    public void add(long value) {
        high = mix(high ^ value) + 0x165667b19e3779f9L;
        low = mix(low + Long.rotateLeft(value, 23) * 0x9fb21c651e98df25L);
    }

    /** Returns the hash of the values added so far. */
    public Value value() {
        return new Value(mix(high ^ low), mix(low + high));
    }

    private static long mix(long value) {
        long z = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }
}
