package dev.muster.workflows.runner;

import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.membership.wire.Unicode;
import dev.muster.workflows.saga.Saga;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The workflow's own saga during a {@link Transition}. */
final class MainRun<P> extends StepRun<P> {
    /** A longer timeout counts as none for rate limits. */
    private static final long ENDLESS_MILLIS = Duration.ofDays(3650).toMillis();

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

    /** A loop counts as new work in each pass, or an endless one would always go first, unless a parent's deadline bounds it. */
    @Override
    WorkflowOrigin origin() {
        WorkflowOrigin outer = context.inheritedOrigin();
        if (outer == null) {
            long run = ((long) context.name().toString().hashCode() << Integer.SIZE) ^ before.startedMillis();
            outer = new WorkflowOrigin(run, before.startedMillis(), 0, 0);
        }
        SagaProgress progress = progress();
        boolean isNewWork = saga().flow().passOf(progress.step()) > 1 && !outer.hasDeadline();
        long sinceMillis = isNewWork ? progress.sinceMillis() : outer.sinceMillis();
        if (progress.phase() != SagaPhase.RUNNING || saga().isFailing()) {
            return new WorkflowOrigin(outer.run(), sinceMillis, 0, 0);
        }
        StepDefinition<P, ?> step = definition();
        Duration timeout = step == null ? null : step.timeout();
        long timeoutMillis = timeout == null ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.convert(timeout);
        long deadlineMillis = progress.sinceMillis() + Math.min(timeoutMillis, ENDLESS_MILLIS);
        return timeoutMillis < ENDLESS_MILLIS && (!outer.hasDeadline() || deadlineMillis < outer.deadlineMillis())
                ? new WorkflowOrigin(outer.run(), sinceMillis, deadlineMillis, timeoutMillis)
                : new WorkflowOrigin(outer.run(), sinceMillis, outer.deadlineMillis(), outer.timeoutMillis());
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
