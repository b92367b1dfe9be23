package dev.muster.workflows.runner;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.workflows.saga.Decisions;
import dev.muster.workflows.saga.FanOutState.ActiveBranch;
import dev.muster.workflows.saga.Saga;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.StepEdges;
import dev.muster.workflows.saga.StepGraph;
import dev.muster.workflows.saga.StepPolicy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** One branch during a {@link Transition}. It is a saga of one step, whose name is the branch's path. */
final class BranchRun<P> extends StepRun<P> {
    /** Ends the tag of a message to a child whose reply is only an acknowledgment. The child reports its end itself. */
    static final String CHILD_COMMAND_SUFFIX = ":child";

    /**
     * Ends the child's id in the report that precedes its last one if undoing it has left an effect. A release that does
     * not know the suffix finds no such child, and ignores the report.
     */
    static final String LASTING_EFFECT_SUFFIX = "\0effect";

    private final Owner<P> owner;
    private final ActiveBranch stored;
    private final StepDefinition<P, ?> definition;
    private String childType;
    private boolean isChildAborted;

    /** Not stored, because the step adopts a failure in the same transition. */
    private String rejectionCode = "";

    private int rejectionTextOffset;

    /** The step to which a branch belongs. Its turn tells the branches of different steps and passes apart. */
    record Owner<P>(MainRun<P> main, String step, int turn, int pass, List<String> keys) {
        boolean hadUndo(int index) {
            return main.saga().hadUndo(step, keys.get(index));
        }
    }

    BranchRun(Owner<P> owner, ActiveBranch stored, StepDefinition<P, ?> definition, Decisions decisions) {
        super(new Saga(
                new StepGraph(List.of(policyOf(owner, stored, definition))),
                stored.progress(),
                decisions.otherFailuresOf(tagOf(owner, stored.index(), stored.progress()))));
        this.owner = owner;
        this.stored = stored;
        this.definition = definition;
        this.childType = stored.childType();
        this.isChildAborted = stored.isChildAborted();
    }

    private static StepPolicy policyOf(Owner<?> owner, ActiveBranch stored, StepDefinition<?, ?> definition) {
        StepPolicy declared = definition.toPolicy();
        return new StepPolicy(
                pathOf(owner.step(), owner.keys().get(stored.index())),
                declared.hasCompensation() || !stored.childType().isEmpty() || owner.hadUndo(stored.index()),
                declared.maxAttempts(),
                declared.firstBackoffMillis(),
                declared.canUndoUnknownOutcome(),
                StepEdges.NONE,
                List.of());
    }

    @Override
    StepDefinition<P, ?> definition() {
        return definition;
    }

    @Override
    String tag() {
        return tagOf(owner, index(), progress());
    }

    private static String tagOf(Owner<?> owner, int index, SagaProgress progress) {
        return owner.turn() + ":" + index + ":" + progress.turn();
    }

    @Override
    String idempotencyKey(SagaPhase phase) {
        return owner.main().idempotencyKey(phase, owner.step(), owner.pass(), key());
    }

    @Override
    String previousIdempotencyKey() {
        return idempotencyKey(previous().phase());
    }

    @Override
    WorkflowOrigin origin() {
        return owner.main().origin();
    }

    int index() {
        return stored.index();
    }

    String key() {
        return owner.keys().get(index());
    }

    String path() {
        return pathOf(owner.step(), key());
    }

    boolean isDue(long nowMillis) {
        return stored.dueMillis() <= nowMillis;
    }

    boolean hasChild() {
        return !childType.isEmpty();
    }

    /** Returns whether compensating this branch means undoing its child, as opposed to running its own function. */
    boolean isCompensatedByChild() {
        return hasChild() && !definition.hasCompensation();
    }

    String childType() {
        return childType;
    }

    EntityName child() {
        return new EntityName(childType, owner.main().childIdOf(owner.step(), owner.pass(), key()));
    }

    void onChildStarted(String type) {
        childType = type;
    }

    /** Returns whether the branch only waits for its child to be undone, and has no use for the child's result. */
    boolean isChildAborted() {
        return isChildAborted;
    }

    void onChildAborted() {
        isChildAborted = true;
    }

    ActiveBranch toStored(long nowMillis) {
        SagaProgress next = progress();
        Duration delay = WorkflowReminders.newWakeupDelay(this, nowMillis);
        long dueMillis = WorkflowReminders.hasWakeup(next) ? stored.dueMillis() : Long.MAX_VALUE;
        if (delay != null) {
            // Rounds up, so that the branch is never woken early.
            long delayMillis = TimeUnit.MILLISECONDS.convert(delay)
                    + (delay.getNano() % 1_000_000 > 0 && delay.getSeconds() < Integer.MAX_VALUE ? 1 : 0);
            dueMillis = nowMillis + Math.min(Math.max(0, delayMillis), Long.MAX_VALUE - nowMillis);
        }
        return new ActiveBranch(index(), next, dueMillis, childType, isChildAborted);
    }

    String rejectionCode() {
        return rejectionCode;
    }

    int rejectionTextOffset() {
        return rejectionTextOffset;
    }

    void setRejection(String code, int textOffset) {
        rejectionTextOffset = textOffset;
        rejectionCode = code;
    }
}
