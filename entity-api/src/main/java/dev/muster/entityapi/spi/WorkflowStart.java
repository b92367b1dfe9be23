package dev.muster.entityapi.spi;

/** A request that starts a workflow, whose class is not accessible outside the API package. */
public interface WorkflowStart<P> {
    P plan();

    /** Returns whether the reply comes only when the workflow has finished. */
    default boolean waitsForEnd() {
        return false;
    }
}
