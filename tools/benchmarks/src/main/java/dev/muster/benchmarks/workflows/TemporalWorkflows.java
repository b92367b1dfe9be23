package dev.muster.benchmarks.workflows;

import io.temporal.activity.ActivityInterface;
import io.temporal.activity.ActivityOptions;
import io.temporal.client.WorkflowClient;
import io.temporal.client.WorkflowOptions;
import io.temporal.serviceclient.WorkflowServiceStubs;
import io.temporal.serviceclient.WorkflowServiceStubsOptions;
import io.temporal.worker.Worker;
import io.temporal.worker.WorkerFactory;
import io.temporal.workflow.Workflow;
import io.temporal.workflow.WorkflowInterface;
import io.temporal.workflow.WorkflowMethod;
import java.time.Duration;

/**
 * A Temporal client and worker with default settings. Steps are regular activities, because the result of a local
 * activity is not stored before the next step runs.
 */
final class TemporalWorkflows implements WorkflowSubject {
    private static final String TASK_QUEUE = "bench";
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final WorkflowClient client;

    @WorkflowInterface
    public interface CallChain {
        @WorkflowMethod
        int run(int steps);
    }

    @ActivityInterface
    public interface Steps {
        int increment(int value);
    }

    public static final class CallChainWorkflow implements CallChain {
        private final Steps activities = Workflow.newActivityStub(
                Steps.class,
                ActivityOptions.newBuilder().setStartToCloseTimeout(TIMEOUT).build());

        @Override
        public int run(int steps) {
            int value = 0;
            for (int index = 0; index < steps; index++) {
                value = activities.increment(value);
            }
            return value;
        }
    }

    TemporalWorkflows(String address, CountingService service) {
        client = WorkflowClient.newInstance(WorkflowServiceStubs.newConnectedServiceStubs(
                WorkflowServiceStubsOptions.newBuilder().setTarget(address).build(), TIMEOUT));
        WorkerFactory workers = WorkerFactory.newInstance(client);
        Worker worker = workers.newWorker(TASK_QUEUE);
        worker.registerWorkflowImplementationTypes(CallChainWorkflow.class);
        worker.registerActivitiesImplementations((Steps) service::increment);
        workers.start();
    }

    @Override
    public void run(String id, int steps) {
        WorkflowOptions options = WorkflowOptions.newBuilder()
                .setWorkflowId(id)
                .setTaskQueue(TASK_QUEUE)
                .build();
        int result = client.newWorkflowStub(CallChain.class, options).run(steps);
        if (result != steps) {
            throw new IllegalStateException("Workflow [" + id + "] returned " + result + " instead of " + steps);
        }
    }
}
