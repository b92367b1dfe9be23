package dev.muster.workflows.saga;

import dev.muster.entities.behavior.ProcessState;
import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.sharding.UndoContext;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a workflow entity. The component names are part of the storage format.
 *
 * @param plan the plan with which the workflow was started; null before the start
 * @param changed the plan including the results of steps; null until one has changed it
 * @param startedMillis the start time in epoch milliseconds, which distinguishes this run from earlier, erased runs
 *     with the same id
 * @param progress the current step and its status
 * @param flow null as long as the workflow is a plain sequence of steps
 * @param history null if an earlier version of Muster stored the state
 * @param decisions null unless the workflow is at a step, or if an earlier version of Muster stored the state
 * @param rejection null unless a rejection that was written for the caller has failed the current step or aborted the workflow
 * @param isKeptForRetries whether a caller has waited with a request that would start the erased workflow again
 * @param keyedRunMillis the latest first-attempt time of a {@code run} with an idempotency key, or 0 if there was none
 * @param origin null unless the workflow is a child that has received it, in an application with rate limits
 */
@Wire("Workflow.Run")
public record WorkflowState<P>(
        @Nullable P plan,
        @Nullable P changed,
        long startedMillis,
        SagaProgress progress,
        @Nullable FlowState flow,
        @Nullable SagaHistory history,
        @Nullable Decisions decisions,
        @Nullable Rejection rejection,
        boolean isKeptForRetries,
        long keyedRunMillis,
        @Nullable WorkflowOrigin origin)
        implements ProcessState {
    /**
     * The code of the history's failure.
     *
     * @param reason identifies the failure, which an earlier version of Muster may have replaced without updating the code
     * @param textOffset the length of the paths of branches with which the reason begins
     */
    @Wire("Workflow.Rejection")
    public record Rejection(String code, String reason, int textOffset) {
        /** Returns the reason as the application has written it. */
        public String text() {
            return reason.substring(Math.min(textOffset, reason.length()));
        }
    }

    /** If the plan's type is an optional, the decoder returns one of these for a missing plan too. */
    private static final List<Object> EMPTY_OPTIONALS =
            List.of(Optional.empty(), OptionalInt.empty(), OptionalLong.empty(), OptionalDouble.empty());

    public WorkflowState {
        if (startedMillis == 0 && progress.phase() == SagaPhase.NEW && isEmptyOptional(plan)) {
            plan = null;
            changed = null;
        }
    }

    private static boolean isEmptyOptional(@Nullable Object plan) {
        return plan != null && EMPTY_OPTIONALS.stream().anyMatch(empty -> empty.equals(plan));
    }

    private static boolean isOptional(Object plan) {
        return plan instanceof Optional
                || plan instanceof OptionalInt
                || plan instanceof OptionalLong
                || plan instanceof OptionalDouble;
    }

    public static <P> WorkflowState<P> notStarted() {
        return new WorkflowState<>(null, null, 0, SagaProgress.NOT_STARTED, null, null, null, null, false, 0, null);
    }

    /** Returns the plan including the results of steps, or null before the start. */
    public @Nullable P currentPlan() {
        return changed == null ? plan : changed;
    }

    public FlowState flowOrEmpty() {
        return flow == null ? FlowState.EMPTY : flow;
    }

    public Decisions currentDecisions() {
        return decisions == null || decisions.turn() != progress.turn() ? Decisions.UNKNOWN : decisions;
    }

    public SagaHistory historyOrEmpty() {
        return history == null ? SagaHistory.EMPTY : history;
    }

    /** Returns the branches that the current step is waiting for, or null if it is not waiting for branches. */
    public @Nullable FanOutState activeFanOut() {
        return progress.awaited() == AwaitedInput.ANSWER
                ? flowOrEmpty().fanOuts().get(progress.step())
                : null;
    }

    /** Returns whether the current step, or any of its branches, is being compensated. */
    public boolean isCompensating() {
        return activities().anyMatch(run -> run.phase() == SagaPhase.UNDOING);
    }

    @Override
    public boolean isChildOf(String type, String id) {
        ParentLink parent = flowOrEmpty().parent();
        return parent != null && parent.type().equals(type) && parent.id().equals(id);
    }

    @Override
    public boolean isFinished() {
        return progress.isFinished();
    }

    @Override
    public boolean allowsPatches() {
        return flow != null;
    }

    @Override
    public int branchCount() {
        FanOutState fanOut = activeFanOut();
        return fanOut == null ? 0 : fanOut.keys().size();
    }

    @Override
    public boolean hasSameStatusAs(ProcessState other) {
        return other instanceof WorkflowState<?> workflow
                && progress.phase() == workflow.progress.phase()
                && progress.isStuck() == workflow.progress.isStuck()
                && progress.step().equals(workflow.progress.step());
    }

    @Override
    public boolean isOwnRequest(Object request) {
        return request.getClass().getNestHost() == Workflow.class;
    }

    @Override
    public boolean isAwaitingCall() {
        return activities().anyMatch(run -> run.awaited() == AwaitedInput.CALL);
    }

    /** Returns the progress of the current step or, if it has branches in progress, of each of them. */
    public Stream<SagaProgress> activities() {
        FanOutState fanOut = activeFanOut();
        return fanOut == null ? Stream.of(progress) : fanOut.active().stream().map(FanOutState.ActiveBranch::progress);
    }

    public WorkflowState<P> withInitialPlan(P initialPlan, long startMillis) {
        return new WorkflowState<>(
                initialPlan, null, startMillis, progress, flow, null, null, null, false, keyedRunMillis, null);
    }

    /** Returns a copy with the given plan. The initial plan is not stored twice, unless it is an optional. */
    public WorkflowState<P> withPlan(P currentPlan) {
        return new WorkflowState<>(
                plan,
                currentPlan == plan && !isOptional(currentPlan) ? null : currentPlan,
                startedMillis,
                progress,
                flow,
                history,
                decisions,
                rejection,
                isKeptForRetries,
                keyedRunMillis,
                origin);
    }

    public WorkflowState<P> withOrigin(@Nullable WorkflowOrigin inherited) {
        return new WorkflowState<>(
                plan,
                changed,
                startedMillis,
                progress,
                flow,
                history,
                decisions,
                rejection,
                isKeptForRetries,
                keyedRunMillis,
                inherited);
    }

    /** Returns a copy that records a {@code run}, whose first-attempt time is 0 if it has no idempotency key. */
    public WorkflowState<P> keptForRetries(long firstTriedMillis) {
        return new WorkflowState<>(
                plan,
                changed,
                startedMillis,
                progress,
                flow,
                history,
                decisions,
                rejection,
                true,
                Math.max(keyedRunMillis, firstTriedMillis),
                origin);
    }

    /** Returns the code of the rejection that has caused the current failure, or an empty string. */
    public String rejectionCode() {
        SagaHistory.Failure failure = historyOrEmpty().failure();
        return rejection != null && failure != null && failure.reason().equals(rejection.reason())
                ? rejection.code()
                : "";
    }

    /** Returns the {@link Rejection#textOffset} that belongs to {@link #rejectionCode}. */
    public int rejectionTextOffset() {
        return rejection == null ? 0 : rejection.textOffset();
    }

    /** Returns a copy in which the current failure has this code, provided that it is a rejection. */
    public WorkflowState<P> withRejection(String code, int textOffset) {
        SagaHistory.Failure failure = historyOrEmpty().failure();
        Rejection next = code.isEmpty() || failure == null || failure.cause() != UndoContext.Cause.REFUSED
                ? null
                : new Rejection(code, failure.reason(), textOffset);
        return new WorkflowState<>(
                plan,
                changed,
                startedMillis,
                progress,
                flow,
                history,
                decisions,
                next,
                isKeptForRetries,
                keyedRunMillis,
                origin);
    }

    /**
     * Returns a copy with the state of a saga. A workflow that has not started is stored only for its signals, so it always has a flow.
     */
    public WorkflowState<P> withSaga(Saga saga, @Nullable Decisions newDecisions) {
        boolean needsFlow = plan == null || !saga.flow().equals(FlowState.EMPTY);
        return new WorkflowState<>(
                plan,
                changed,
                startedMillis,
                saga.progress(),
                needsFlow ? saga.flow() : null,
                saga.history(),
                newDecisions,
                rejection,
                isKeptForRetries,
                keyedRunMillis,
                origin);
    }

    /**
     * Returns the idempotency key of a call. It is the same for every attempt, and differs between workflows, runs with
     * the same id, steps, passes and branches, and between a step and its compensation.
     *
     * @param branchKey empty for a step without branches
     */
    public String idempotencyKey(
            String typeName, String workflowId, SagaPhase phase, String step, int pass, String branchKey) {
        String text = String.join("|", typeName, workflowId, Long.toString(startedMillis), phase.name(), step);
        // Earlier versions of Muster had neither passes nor branches, and their calls must keep their keys.
        String suffix = pass == 1 && branchKey.isEmpty() ? "" : "\0" + pass + "\0" + branchKey;
        return UUID.nameUUIDFromBytes((text + suffix).getBytes(StandardCharsets.UTF_8))
                .toString();
    }
}
