package dev.muster.runtime.generator;

import dev.muster.runtime.generator.Action.Site;
import dev.muster.runtime.generator.WorkflowSpec.Step;
import dev.muster.runtime.generator.WorkflowSpec.StepKind;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowAction;
import dev.muster.sharding.WorkflowStep;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** A generated workflow. Its steps come from a {@link WorkflowSpec}, and their behavior from a {@link WorkflowRun}. */
final class Flow extends Workflow<Flow, Flow.Plan> {
    private final WorkflowModel workflows;

    /**
     * The plan of one run.
     *
     * @param kept the indexes of the steps whose result has been kept
     */
    public record Plan(int run, List<Integer> kept) {}

    /** Creates a workflow. A later release either lacks a step, or has an additional one that does nothing. */
    Flow(WorkflowModel workflows, boolean isLaterRelease) {
        this.workflows = workflows;
        Step removed = workflows.spec().removedStep();
        if (isLaterRelease && removed == null) {
            step("added", plan -> nothing());
        }
        for (Step spec : workflows.spec().steps()) {
            if (isLaterRelease && spec.equals(removed)) {
                continue;
            }
            WorkflowStep<Plan, ?> step = spec.kind() == StepKind.SIGNAL
                    ? waitFor(spec.name(), WorkflowSpec.Signal.class)
                    : step(spec.name(), plan -> actionOf(plan, spec, false));
            if (spec.undoKind() != null) {
                step.undo(plan -> actionOf(plan, spec, true));
            }
            if (spec.keepsResult()) {
                step.keep((plan, result) -> workflows.runOf(plan).keep(plan, spec, result));
            }
            if (spec.deadline() != null) {
                step.within(spec.deadline());
            }
            if (spec.kind() == StepKind.CALL) {
                step.retry(spec.attempts(), Duration.ofMillis(200));
            }
        }
        Duration retention = workflows.spec().retention();
        if (retention != null) {
            forgetAfter(retention);
        }
    }

    @SuppressWarnings("unchecked") // The result is passed only to keep, which accepts any object.
    private WorkflowAction<Object> actionOf(Plan plan, Step step, boolean isUndo) {
        WorkflowRun run = workflows.runOf(plan);
        run.failIfPlanned(step, isUndo ? Site.UNDO_FUNCTION : Site.STEP_FUNCTION);
        WorkflowAction<?> action = switch (Objects.requireNonNull(isUndo ? step.undoKind() : step.kind())) {
            case ASK -> askFor(run.inputOf(step, isUndo));
            case CALL ->
                !isUndo && run.refusesRepeatedCall(step)
                        ? refuse("planned refusal")
                        : call(key -> run.call(step, isUndo, key));
            case PAUSE -> pause(step.pause());
            case NOTHING, SIGNAL -> run.refuses(step) ? refuse("planned refusal") : nothing();
        };
        return (WorkflowAction<Object>) action;
    }

    private WorkflowAction<Integer> askFor(Input input) {
        return input.target.isEventSourced()
                ? ask(Journaled.class, input.target.id(), Journaled.run(input))
                : ask(Stateful.class, input.target.id(), Stateful.run(input));
    }
}
