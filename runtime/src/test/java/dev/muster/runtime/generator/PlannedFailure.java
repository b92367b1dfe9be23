package dev.muster.runtime.generator;

/** The exception that generated code throws on purpose. */
public final class PlannedFailure extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public PlannedFailure() {
        super("planned failure", null, false, false);
    }
}
