package dev.muster.benchmarks.workflows;

/** A workflow engine under test. Thread safe. */
interface WorkflowSubject {
    /**
     * Starts a workflow and blocks until it has finished. Each step passes the stored result of the previous one to
     * {@link CountingService#increment}, starting from 0.
     */
    void run(String id, int steps);
}
