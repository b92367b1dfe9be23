package dev.muster.entityapi.spi;

/** Creates what the module {@code workflows} implements for the API. */
public interface WorkflowEngine {
    <P> WorkflowSteps<P> newSteps(Class<?> workflowClass);

    <P> WorkflowRuntime<P> newRuntime(EntityRuntime<?> entity, WorkflowHost<?, P> host, WorkflowSteps<P> steps);

    ActionFactory actions();
}
