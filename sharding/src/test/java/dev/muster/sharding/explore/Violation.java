package dev.muster.sharding.explore;

/** Thrown when a guarantee of the data plane is violated. */
final class Violation extends RuntimeException {
    private static final long serialVersionUID = 1;

    public Violation(String what) {
        super(what);
    }
}
