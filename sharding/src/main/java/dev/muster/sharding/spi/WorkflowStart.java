package dev.muster.sharding.spi;

/** The request that starts a workflow, whose class is not accessible outside the API package. */
public interface WorkflowStart<P> {
    P plan();
}
