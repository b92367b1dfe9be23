package dev.muster.workflows.runner;

import dev.muster.entities.behavior.OutboxTarget;
import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UndoContext;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowResult;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.FanOutState;
import dev.muster.workflows.saga.ParentLink;
import dev.muster.workflows.saga.SagaHistory;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.util.Objects;
import java.util.SortedMap;
import java.util.function.Function;
import org.slf4j.Logger;

/**
 * Prepares the one write that ends a {@link Transition}: the new state, together with the outbox messages and reminders
 * that it needs. Calls to external services start only after that write has committed.
 */
final class TransitionWriter<P> {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);

    private final Transition<P> transition;
    private final WorkflowContext<P> context;
    private final WorkflowState<P> before;
    private final WorkflowState<P> after;
    private final boolean hasLeftStep;

    TransitionWriter(Transition<P> transition, WorkflowState<P> after) {
        this.transition = transition;
        this.context = transition.context();
        this.before = transition.before();
        this.after = after;
        this.hasLeftStep = after.progress().turn() != before.progress().turn();
    }

    Persisted<WorkflowState<P>> prepareWrite() {
        Persisted<WorkflowState<P>> write = context.host().prepareSave(after);
        if (context.storedState().plan() == null
                && after.plan() != null
                && !RequestContext.current().isEmpty()) {
            context.behavior()
                    .sideEffects()
                    .attachToWrite(new DeliveryEntry.ProcessContext(RequestContext.current()), after);
        }
        updateStuckRegistry();
        endActions(transition.main());
        transition.allBranches().forEach(this::endActions);
        transition.activeRuns().forEach(this::startAction);
        transition.childMessages().forEach(this::send);
        releaseChildren();
        if (hasLeftStep) {
            context.signals().deleteObsolete(write, transition.main().saga(), transition.usedSignals());
        }
        new WorkflowReminders<>(transition, write, after).update();
        if (after.progress().phase() == SagaPhase.UNDONE && before.progress().phase() != SagaPhase.UNDONE) {
            reportFailure();
        }
        if (after.progress().isFinished() && (hasLeftStep || transition.repeatsReport())) {
            announceEnd();
        }
        return write;
    }

    private void updateStuckRegistry() {
        SagaProgress previous = before.progress();
        SagaProgress next = after.progress();
        if (next.isStuck() && !previous.isStuck()) {
            context.runAfterCommit(() -> {
                LOG.warn("Workflow {} is stuck at step [{}]: [{}]", context.name(), next.step(), next.trouble());
                context.onStuck();
            });
        }
        if (context.isStepMissing(next)) {
            context.runAfterCommit(() -> context.registerMissingStep(after));
            context.runAfterCommit(context::onStuck);
        } else if (next.isStuck()) {
            context.registerAsStuck(context.statusOf(after), transition.longestBackoffMillis());
        } else if (previous.isStuck() || context.isStepMissing(previous)) {
            context.runAfterCommit(() -> context.environment().stuckWorkflows().remove(context.name()));
        }
    }

    /** Abandons the call that a run no longer waits for, and drops the result of a step that it has left. */
    private void endActions(StepRun<P> run) {
        SagaProgress next = run.progress();
        boolean hasLeft = next.turn() != run.previous().turn();
        boolean hasChanged = next.awaited() != run.previous().awaited()
                || next.failures() != run.previous().failures()
                || run.retryDelay() != null;
        if (run.previous().step().isEmpty() || (!hasLeft && (next.awaited() == AwaitedInput.CALL || !hasChanged))) {
            return;
        }
        String key = run.previousIdempotencyKey();
        String awaitedLimit = run.previous().awaitedLimit();
        context.runAfterCommit(() -> {
            if (hasLeft) {
                context.calls().onStepEnded(key, awaitedLimit);
                context.stepResults().remove(key);
            } else {
                context.calls().abandon(key);
            }
        });
    }

    private void startAction(StepRun<P> run) {
        AwaitedInput awaited = run.progress().awaited();
        if (awaited == AwaitedInput.ANSWER && run.action() instanceof StepAction.Ask ask) {
            send(new OutgoingMessage(0, ask.to(), ask.message(), run.tag()));
        } else if (awaited == AwaitedInput.CALL && run.action() instanceof StepAction.Call call) {
            context.calls().startAfterCommit(call, run, false);
        } else if (awaited == AwaitedInput.RETRY
                && run.action() instanceof StepAction.Call
                && run.retryDelay() != null) {
            context.calls().askForPermit(run);
        } else if (run.action() instanceof StepAction.StartChild
                && run instanceof BranchRun<P> branch
                && branch.hasChild()) {
            context.passOnOrigin(branch);
        }
    }

    /** Releases the children that the new state no longer refers to, because nothing can undo them anymore. */
    private void releaseChildren() {
        before.flowOrEmpty().fanOuts().forEach((step, fanOut) -> {
            FanOutState next = after.flowOrEmpty().fanOuts().get(step);
            if (fanOut.equals(next)) {
                return;
            }
            SortedMap<Integer, String> released = fanOut.childTypes();
            if (next != null && next.pass() == fanOut.pass()) {
                released.keySet().removeAll(next.childTypes().keySet());
            }
            released.forEach((index, type) -> sendUntagged(
                    new EntityName(
                            type,
                            transition
                                    .main()
                                    .childIdOf(
                                            step, fanOut.pass(), fanOut.keys().get(index))),
                    context.host().createReleaseChildRequest()));
        });
    }

    /** An undo on request is not a failure. A parent counts as a caller, because it handles the failure or fails too. */
    private void reportFailure() {
        SagaHistory.Failure failure = after.historyOrEmpty().failure();
        if (failure != null
                && (failure.cause() == UndoContext.Cause.REQUESTED || failure.cause() == UndoContext.Cause.PARENT)) {
            return;
        }
        ParentLink parent = after.flowOrEmpty().parent();
        boolean isAwaited = (parent != null && !parent.isReleased())
                || context.endWaiters().isAwaited()
                || context.resultWaiters().isAwaited()
                || context.runWaiters().isAwaited();
        String reason = context.statusOf(after).detail();
        context.runAfterCommit(() ->
                context.environment().undoneWorkflows().report(context.name(), reason, isAwaited, context.nowMillis()));
    }

    private void announceEnd() {
        WorkflowStatus status = context.statusOf(after);
        context.endWaiters().replyAll(status);
        context.resultWaiters().replyAll(new WorkflowResult<>(status, Objects.requireNonNull(after.currentPlan())));
        if (status.phase() == WorkflowStatus.Phase.DONE) {
            context.runWaiters().replyAll(after.currentPlan());
        } else {
            context.runWaiters().rejectAll(WorkflowRejections.undone(after));
        }
        ParentLink parent = after.flowOrEmpty().parent();
        if (parent != null && !parent.isReleased()) {
            EntityName to = new EntityName(parent.type(), parent.id());
            if (status.phase() == WorkflowStatus.Phase.UNDONE
                    && after.flowOrEmpty().hasLastingEffect()) {
                sendUntagged(to, reportLastingEffect());
            }
            sendUntagged(to, reportToParent(status));
        }
    }

    /** A completed workflow that is undone in a single write has had nothing to compensate. */
    private Request<?, ?> reportLastingEffect() {
        boolean isPartlyDone = before.progress().phase() != SagaPhase.DONE;
        return context.host()
                .createChildEndedRequest(
                        context.name().id() + BranchRun.LASTING_EFFECT_SUFFIX, isPartlyDone, "", "", 0);
    }

    /** Omits the code while a release that cannot read it is running or kept for a rollback, because the write would wait for its end. */
    private Request<?, ?> reportToParent(WorkflowStatus status) {
        Function<String, Request<?, ?>> withCode = code -> context.host()
                .createChildEndedRequest(
                        context.name().id(),
                        status.phase() == WorkflowStatus.Phase.UNDONE,
                        after.progress().undoBecause(),
                        code,
                        code.isEmpty() ? 0 : after.rejectionTextOffset());
        Request<?, ?> report = withCode.apply(after.rejectionCode());
        return OutboxTarget.of(context.host().self())
                        .isReadable(context.name().type(), context.encodeOwnRequest(report))
                ? report
                : withCode.apply("");
    }

    private void sendUntagged(EntityName to, Request<?, ?> request) {
        send(new OutgoingMessage(0, to, context.encodeOwnRequest(request), ""));
    }

    private void send(OutgoingMessage message) {
        context.behavior().sideEffects().attachToWrite(message.withContext(RequestContext.current()), after);
    }
}
