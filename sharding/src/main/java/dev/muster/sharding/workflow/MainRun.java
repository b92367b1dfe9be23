package dev.muster.sharding.workflow;

import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.workflow.saga.Saga;
import dev.muster.sharding.workflow.saga.SagaPhase;
import dev.muster.sharding.workflow.saga.WorkflowState;
import org.jspecify.annotations.Nullable;

/** The workflow's own saga during a {@link Transition}. */
final class MainRun<P> extends StepRun<P> {
    private final WorkflowContext<P> context;
    private final WorkflowState<P> before;

    MainRun(WorkflowContext<P> context, WorkflowState<P> before) {
        super(new Saga(
                context.definition().graph(),
                before.progress(),
                before.flowOrEmpty(),
                before.historyOrEmpty(),
                before.currentDecisions().route(),
                before.currentDecisions()
                        .otherFailuresOf(Integer.toString(before.progress().turn()))));
        this.context = context;
        this.before = before;
    }

    @Override
    @Nullable
    StepDefinition<P, ?> definition() {
        return context.definition().find(progress().step());
    }

    @Override
    String tag() {
        return Integer.toString(progress().turn());
    }

    @Override
    String idempotencyKey(SagaPhase phase) {
        String step = progress().step();
        return idempotencyKey(phase, step, saga().flow().passOf(step), "");
    }

    @Override
    String previousIdempotencyKey() {
        return idempotencyKey(
                previous().phase(),
                previous().step(),
                before.flowOrEmpty().passOf(previous().step()),
                "");
    }

    String idempotencyKey(SagaPhase phase, String step, int pass, String branchKey) {
        return before.idempotencyKey(context.name().type(), context.name().id(), phase, step, pass, branchKey);
    }

    /** Returns the id of a branch's child. It starts with readable text, and ends with 60 bits of the branch's key. */
    String childIdOf(String step, int pass, String branchKey) {
        String text = Unicode.truncate(context.name().id() + "/" + pathOf(step, branchKey), 200);
        return text + "/"
                + idempotencyKey(SagaPhase.RUNNING, step, pass, branchKey)
                        .replace("-", "")
                        .substring(0, 16);
    }
}
