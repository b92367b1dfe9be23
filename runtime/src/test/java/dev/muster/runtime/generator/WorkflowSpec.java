package dev.muster.runtime.generator;

import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The generated definition of a {@link Flow}.
 *
 * @param retention the argument of {@code forgetAfter}; null if finished workflows are kept
 * @param removedStep the step that the next release lacks, if any
 */
record WorkflowSpec(
        List<Step> steps,
        @Nullable Duration retention,
        @Nullable Step removedStep) {
    /** The signal of a step. It is not nested in {@link Flow}, which would then always need a step for it. */
    public record Signal() implements Request<Flow, Void> {}

    enum StepKind {
        ASK,
        CALL,
        PAUSE,
        SIGNAL,
        NOTHING
    }

    /**
     * One step.
     *
     * @param undoKind {@code ASK}, {@code CALL}, or null if the step has no compensation
     */
    record Step(
            int index,
            StepKind kind,
            @Nullable StepKind undoKind,
            boolean keepsResult,
            @Nullable Duration deadline,
            int attempts,
            Duration pause) {
        String name() {
            return "s" + index;
        }

        boolean hasEffect() {
            return kind == StepKind.ASK || kind == StepKind.CALL;
        }
    }

    static WorkflowSpec generate(ActionGenerator random) {
        List<Step> steps = new ArrayList<>();
        for (int count = random.between(1, 4); steps.size() < count; ) {
            StepKind kind = random.chance(0.3) ? StepKind.ASK : random.pick(List.of(StepKind.values()));
            if (kind == StepKind.SIGNAL && steps.stream().anyMatch(step -> step.kind() == StepKind.SIGNAL)) {
                kind = StepKind.CALL;
            }
            steps.add(new Step(
                    steps.size(),
                    kind,
                    random.chance(0.7) ? random.pick(List.of(StepKind.ASK, StepKind.CALL)) : null,
                    random.chance(0.5) && kind != StepKind.PAUSE && kind != StepKind.NOTHING,
                    random.chance(0.3) ? random.delay().plusMillis(1) : null,
                    random.between(1, 4),
                    random.delay()));
        }
        Step candidate = random.pick(steps);
        boolean isRemoved = random.has(Feature.WORKFLOWS)
                && random.has(Feature.RELEASES)
                && random.has(Feature.REMOVED_STEP)
                && steps.size() > 1
                && candidate.kind() != StepKind.SIGNAL;
        return new WorkflowSpec(
                steps, random.has(Feature.WORKFLOW_RETENTION) ? random.delay() : null, isRemoved ? candidate : null);
    }

    boolean hasSignal() {
        return steps.stream().anyMatch(step -> step.kind() == StepKind.SIGNAL);
    }
}
