package dev.muster.workflows.runner;

import dev.muster.entities.behavior.BehaviorRuntime;
import dev.muster.entityapi.spi.ActionFactory;
import dev.muster.entityapi.spi.EntityRuntime;
import dev.muster.entityapi.spi.WorkflowEngine;
import dev.muster.entityapi.spi.WorkflowHost;
import dev.muster.entityapi.spi.WorkflowRuntime;
import dev.muster.entityapi.spi.WorkflowSteps;

/** The API loads this class by its name. */
public final class RunnerEngine implements WorkflowEngine {
    @Override
    public <P> WorkflowSteps<P> newSteps(Class<?> workflowClass) {
        return new WorkflowDefinition<>(workflowClass);
    }

    @Override
    public <P> WorkflowRuntime<P> newRuntime(EntityRuntime<?> entity, WorkflowHost<?, P> host, WorkflowSteps<P> steps) {
        return WorkflowRunner.install(BehaviorRuntime.behaviorOf(entity), host, (WorkflowDefinition<P>) steps);
    }

    @Override
    public ActionFactory actions() {
        return StepActions.INSTANCE;
    }
}
