package dev.muster.workflows.runner;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.entityapi.spi.WorkflowRuntime;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Effect;
import dev.muster.sharding.UndoContext;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowGraph;
import dev.muster.sharding.WorkflowResult;
import dev.muster.workflows.limit.Permit;
import dev.muster.workflows.limit.RateLimits;
import dev.muster.workflows.runner.StepInvoker.KeepResult;
import dev.muster.workflows.runner.StepResults.Result;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.Saga;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Handles the inputs that a workflow has asked for itself: replies, results of calls, reports of children, and
 * reminders.
 *
 * <p>User code never makes a handler fail: {@link StepInvoker} converts its failures into progress that can be stored.
 * If a step has succeeded but its result cannot be stored in the plan, the result is retained and passed to
 * {@code keep} again after each backoff. A signal is retained in {@link WorkflowSignals}, a reply by the entity that
 * sent it, and the result of a call in the node's {@link StepResults}.
 *
 * <p>To process a result or a changed step outside the current handler, the workflow sends itself
 * {@link Workflow#retry}. Unlike the {@code Due} reminder, that request is harmless if it arrives late or twice.
 */
public final class StepInputs<P> implements WorkflowRuntime.Inputs {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);

    private final WorkflowContext<P> context;
    private final Transition<P> transition;
    private final MainRun<P> main;

    /** Prepares the handling of one input. */
    StepInputs(WorkflowContext<P> context) {
        this.context = context;
        this.transition = new Transition<>(context, context.storedState());
        this.main = transition.main();
    }

    Transition<P> transition() {
        return transition;
    }

    /**
     * Resumes the workflow after activation. This covers what no reminder or outbox message would trigger soon: it
     * repeats interrupted calls, re-evaluates a wait for a signal, and renews the entry of a stuck workflow.
     */
    public void resume() {
        SagaProgress progress = main.progress();
        if (context.isStepMissing(progress)) {
            LOG.warn(
                    "Workflow {} is stuck: {}; deploy a release that has the step, or skip it",
                    context.name(),
                    Saga.missingStepReason(progress.step()));
            context.runAfterCommit(() -> context.registerMissingStep(transition.before()));
        } else if (progress.isStuck()) {
            context.registerAsStuck(context.status(), transition.longestBackoffMillis());
        }
        boolean needsRetry = isSignalWaitObsolete() || progress.isBetweenSteps();
        for (StepRun<P> run : transition.activeRuns()) {
            if (run.progress().awaited() != AwaitedInput.CALL || run.definition() == null) {
                continue;
            }
            if (findPendingResult(run) != null) {
                needsRetry = true;
            } else if (transition.evaluate(run) instanceof StepAction.Call call) {
                context.calls().startAfterCommit(call, run, true);
            } else {
                context.calls().markInterrupted(run.idempotencyKey());
                needsRetry = true;
            }
        }
        if (needsRetry) {
            context.behavior().sideEffects().addOutput(new BehaviorOutput.Pipe(pipe -> pipe.accept(Workflow::retry)));
        }
    }

    /**
     * Returns whether the workflow is stored as waiting for a signal, but the wait has to be re-evaluated. That is the
     * case if a release has removed, changed or restored the step, or if the signal is already stored.
     */
    boolean isSignalWaitObsolete() {
        SagaProgress progress = main.progress();
        if (progress.awaited() != AwaitedInput.VALUE) {
            return false;
        }
        StepDefinition<P, ?> step = main.definition();
        return step == null
                ? !progress.isStuck()
                : !step.waitsForSignal() || progress.isStuck() || transition.findStoredSignal(step) != null;
    }

    /** Fails the current step if it is overdue by the deadline that this release declares. */
    @Override
    public Effect<Void> onStepDeadline(int stepTurn) {
        SagaProgress progress = main.progress();
        if (stepTurn != progress.turn() || progress.phase() != SagaPhase.RUNNING) {
            return new Effect.Done();
        }
        Duration delay = WorkflowReminders.delayOfDeadline(main, context.nowMillis());
        if (delay == null && isAdmittedByLimit()) {
            delay = WorkflowReminders.delayForLimitedCall(main, context.nowMillis());
            context.calls().onDeadlineExtended(progress);
        }
        if (delay != null) {
            return transition
                    .toWrite()
                    .remind(
                            WorkflowReminders.DEADLINE_REMINDER,
                            delay,
                            context.host().createDeadlineRequest(stepTurn))
                    .thenDone();
        }
        failStep(UndoContext.Cause.TIMED_OUT, "the step [" + progress.step() + "] was not done in time");
        return transition.toWrite().thenDone();
    }

    /**
     * Returns whether a limited call of the current step is under way, or has succeeded while others still wait, and no
     * branch needs a retry.
     */
    private boolean isAdmittedByLimit() {
        boolean hasSentCall = false;
        boolean hasWaitingCall = false;
        for (StepRun<P> run : transition.activeRuns()) {
            SagaProgress progress = run.progress();
            boolean isUnsent = context.calls().findUnsent(run) != null;
            if (progress.failures() > 0 && (isUnsent || progress.awaited() == AwaitedInput.RETRY)) {
                return false;
            }
            hasSentCall |=
                    progress.awaited() == AwaitedInput.CALL && context.calls().hasSentLimited(run.idempotencyKey());
            hasWaitingCall |= isUnsent || progress.waitsForLimit();
        }
        return hasSentCall || (hasWaitingCall && transition.hasCompletedLimitedBranch());
    }

    /**
     * Fails the current step. If it has a stored signal that {@code keep} has failed on, the sender has been
     * acknowledged, so the step is compensated too. A step without a compensation is not treated as completed, because
     * that could complete the workflow.
     */
    void failStep(UndoContext.Cause cause, String reason) {
        transition.withdrawUnsentCall(main);
        SagaProgress progress = main.progress();
        StepDefinition<P, ?> step = main.definition();
        boolean mayHaveSignal = progress.phase() == SagaPhase.RUNNING
                && progress.awaited() == AwaitedInput.RETRY
                && !progress.isUnclear();
        String signal = mayHaveSignal && step != null && step.waitsForSignal() && step.hasCompensation()
                ? transition.findStoredSignal(step)
                : null;
        if (signal == null) {
            main.saga().fail(cause, reason, context.nowMillis());
            return;
        }
        try {
            context.signals()
                    .contextOf(signal)
                    .runAsCurrent(() -> transition.keep(main, context.signals().read(signal)));
        } catch (Throwable unreadable) { // Decoding runs user code. The compensation gets the plan without the signal.
            LOG.debug("Workflow {} failed to read the signal of step [{}]", context.name(), progress.step());
        }
        main.saga().failAfterStepSucceeded(cause, reason, context.nowMillis());
    }

    public Effect<Void> onWakeup(int stepTurn) {
        if (stepTurn != main.progress().turn() || main.progress().step().isEmpty()) {
            return new Effect.Done();
        }
        for (StepRun<P> run : transition.activeRuns()) {
            if (!(run instanceof BranchRun<P> branch) || branch.isDue(context.nowMillis())) {
                wake(run);
            }
        }
        return transition.toWrite().thenDone();
    }

    private void wake(StepRun<P> run) {
        if (tryPendingResult(run)) {
            return;
        }
        SagaProgress progress = run.progress();
        StepDefinition<P, ?> step = run.definition();
        Duration remaining = context.calls().remainingTime(run.idempotencyKey());
        LimitedCall unsent = context.calls().findUnsent(run);
        if (unsent != null && unsent.isRecorded()) {
            run.postpone(unsent, RateLimits.SHORT_SLEEP, context.nowMillis()); // It has not begun, so it is not late.
        } else if (remaining != null) {
            run.setRemainingCallTime(remaining);
        } else if (context.calls().isInterrupted(run.idempotencyKey())) {
            run.saga().onCallInterrupted();
        } else if (progress.phase() != SagaPhase.RUNNING || progress.awaited() != AwaitedInput.TIME || step == null) {
            run.saga().onWakeup(progress.turn(), context.nowMillis());
        } else if (step.kind() == WorkflowGraph.Kind.ACTION) {
            transition.completeWithoutResult(run);
        } else {
            run.saga().retryNow(); // A new release has replaced the pause with another kind of step.
        }
    }

    @Override
    public Effect<Void> onCallCompleted(String tag, int failuresAtCallStart, String failure, boolean isRejected) {
        if (tag.isEmpty()) {
            transition.activeRuns().stream().filter(this::mayAskAgain).forEach(context.calls()::askForPermit);
            return new Effect.Done();
        }
        StepRun<P> run = transition.findRun(tag);
        if (run == null) {
            return new Effect.Done();
        }
        if (!tryPendingResult(run)) {
            if (!isRejected && failure.isEmpty()) {
                return onLimitInput(run);
            } else if (isRejected) {
                return new Effect
                        .Done(); // With no pending result, this outcome belongs to an earlier run with this id.
            }
            boolean hadNoEffect = context.calls().hadNoEffect(run.idempotencyKey());
            run.saga()
                    .onCallFailed(
                            run.progress().turn(), failuresAtCallStart, failure, hadNoEffect, context.nowMillis());
            Duration requested = context.calls().requestedDelay(run.idempotencyKey());
            if (requested.toMillis() > run.saga().backoffMillis()) {
                run.setRetryDelay(requested);
            }
        }
        return transition.toWrite().thenDone();
    }

    /** Handles a wake-up by a rate limit, its decision, or the expiry of its permit. A stale one is harmless. */
    private Effect<Void> onLimitInput(StepRun<P> run) {
        LimitedCall call = context.calls().findUnsent(run);
        if (call == null) {
            return run.progress().waitsForLimit() ? onWoken(run) : new Effect.Done();
        }
        RateLimits.Decision decision = call.pollDecision();
        if (decision == null) {
            return new Effect.Done();
        }
        Permit permit = decision.permit();
        if (permit != null && mayStart(run, call) && !context.calls().hasAttempt(run.idempotencyKey())) {
            if (!call.isRecorded()) {
                return writeAfterPermittedCalls(run, () -> {});
            }
            context.calls().startWithPermit(call, permit);
            return new Effect.Done();
        }
        return writeAfterPermittedCalls(run, () -> {
            run.postpone(call, decision.sleep(), context.nowMillis());
            if (context.calls().isDraining()) { // A write for each branch could outlast the time to stop.
                transition.activeRuns().forEach(transition::withdrawUnsentCall);
            }
        });
    }

    /**
     * Stores a change, together with all calls whose permits have arrived, because those would expire behind many such
     * writes. If recorded calls are among them, only these start, and the input is repeated, because a write in the same
     * turn could withdraw them.
     */
    private Effect<Void> writeAfterPermittedCalls(StepRun<P> run, Runnable change) {
        if (forEachPermitted(
                true, (other, call) -> context.calls().startWithPermit(call, Objects.requireNonNull(call.permit())))) {
            context.calls().repeatLimitInput(run.tag());
            return new Effect.Done();
        }
        forEachPermitted(false, (other, call) -> other.admit(Objects.requireNonNull(call.permit())));
        change.run();
        return transition.toWrite().thenDone();
    }

    /** Passes on the calls of one kind that have their permits and may start, and returns whether there were any. */
    private boolean forEachPermitted(boolean isRecorded, BiConsumer<StepRun<P>, LimitedCall> action) {
        boolean hasFound = false;
        for (LimitedCall call : context.calls().findPermitted()) {
            StepRun<P> run = call.isRecorded() == isRecorded
                    ? transition.findRun(call.target().tag())
                    : null;
            if (run != null && mayStart(run, call)) {
                action.accept(run, call);
                hasFound = true;
            }
        }
        return hasFound;
    }

    /** The origin may arrive before or after the start. In the second case, calls and children need their new places. */
    @Override
    public Effect<Void> onOrigin(WorkflowOrigin origin) {
        context.onOriginReceived(origin);
        for (StepRun<P> run : transition.activeRuns()) {
            LimitedCall unsent = context.calls().findUnsent(run);
            if (unsent == null
                    ? mayAskAgain(run)
                    : !unsent.isRecorded()
                            && unsent.permit() == null
                            && !context.calls().isDraining()) {
                context.calls().askForPermit(run);
            } else if (run instanceof BranchRun<P> branch && branch.hasChild()) {
                context.passOnOrigin(branch);
            }
        }
        return new Effect.Done();
    }

    private Effect<Void> onWoken(StepRun<P> run) {
        if (mayAskAgain(run)) {
            context.calls().askForPermit(run);
            return new Effect.Done();
        }
        boolean isLeftToNextOwner = context.calls().isDraining()
                && run instanceof BranchRun<P> branch
                && branch.isDue(context.nowMillis() + RateLimits.SHORT_SLEEP.toMillis());
        return isLeftToNextOwner
                ? new Effect.Done()
                : writeAfterPermittedCalls(run, () -> run.saga().retryNow());
    }

    /** Returns whether a call that is stored as waiting can ask for its permit without a write. */
    private boolean mayAskAgain(StepRun<P> run) {
        return run.progress().waitsForLimit()
                && context.calls().limitOf(run) != null
                && context.calls().findUnsent(run) == null
                && !context.calls().isDraining();
    }

    private boolean mayStart(StepRun<P> run, LimitedCall call) {
        SagaProgress progress = run.progress();
        boolean isCanceled = progress.phase() == SagaPhase.RUNNING
                && run.saga().isFailing()
                && !progress.isUnclear()
                && !call.isResumed();
        // The next check of the deadline fails the step. Only then may an unknown outcome be resolved.
        boolean isOverdueRetry = progress.failures() > 0
                && context.calls().isDeadlineExtended(main.progress())
                && !main.saga().isFailing();
        return call.equals(context.calls().findUnsent(run))
                && findPendingResult(run) == null
                && !isCanceled
                && !isOverdueRetry
                && !context.calls().isDraining();
    }

    /** Returns the result of a run's current step if it has arrived on this node but has not been stored yet. */
    @Nullable
    Result findPendingResult(StepRun<P> run) {
        boolean isObsolete = run instanceof BranchRun<P> branch && branch.isChildAborted();
        return run.definition() == null || isObsolete || run.progress().isBetweenSteps()
                ? null
                : context.stepResults().get(run.idempotencyKey());
    }

    /** Passes a run's pending result to it. Returns false if there is none. */
    boolean tryPendingResult(StepRun<P> run) {
        Result result = findPendingResult(run);
        if (result == null) {
            return false;
        }
        Saga saga = run.saga();
        SagaProgress progress = run.progress();
        String key = run.idempotencyKey();
        String rejection = result.rejectionReason();
        if (rejection != null) {
            transition.noteRejection(run, result.rejectionCode());
            saga.onStepRejected(progress.turn(), rejection, context.nowMillis());
            context.runAfterCommit(() -> context.stepResults().remove(key));
            return true;
        }
        context.runAfterCommit(result::confirmWrite);
        if (progress.phase() == SagaPhase.RUNNING && result.isUnwritable()) {
            saga.onResultNotStored(unwritableResultReason(progress), true);
            return true;
        }
        result.beginWrite();
        KeepResult<P> kept = transition.keep(run, result.value());
        String failure = kept.failure();
        if (failure == null) {
            saga.onStepSucceeded(progress.turn(), context.nowMillis());
            return true;
        }
        if (kept.isUnstorable()) {
            context.stepResults().holdSoftly(key);
        }
        saga.onResultNotStored(failure, !kept.isUnstorable());
        return true;
    }

    private static String unwritableResultReason(SagaProgress progress) {
        return "the result of [" + progress.step()
                + "] has not been written in several attempts; either the store fails the write, or another release that"
                + " is still running cannot read the new plan, or the new plan would lose a value of a newer release."
                + " In the last case, deploy that release again, or declare the component that the log names as dropped";
    }

    /** Postpones a reply if its step does not exist in this release. */
    void requireKnownTag(String tag) {
        if (tag.equals(main.tag()) && context.isStepMissing(main.progress())) {
            context.registerMissingStep(transition.before());
            throw new ReleaseMismatchException(
                    Saga.missingStepReason(main.progress().step()));
        }
    }

    /**
     * Handles an entity's reply to a step. If the reply cannot be stored in the plan, the outbox message is left
     * unanswered so that the receiver retains the reply. Any write in this handler would mark the message as answered,
     * so a separate request stores the failure.
     */
    @Nullable
    Supplier<Effect<?>> handlerForReply(String tag, @Nullable Object reply) {
        if (tag.endsWith(BranchRun.CHILD_COMMAND_SUFFIX)) {
            return null;
        }
        StepRun<P> run = transition.findRun(tag);
        if (run == null || (run instanceof BranchRun<P> branch && branch.isChildAborted())) {
            return Effect.Done::new;
        }
        SagaProgress progress = run.progress();
        Object value =
                run instanceof BranchRun<P> branch && branch.hasChild() && reply instanceof WorkflowResult<?> child
                        ? child.plan()
                        : reply;
        Result result = context.stepResults().addIfAbsent(run.idempotencyKey(), Result.success(value));
        String failure = progress.phase() == SagaPhase.RUNNING && result.isUnwritable()
                ? unwritableResultReason(progress)
                : transition.keep(run, value).failure();
        if (failure == null) {
            result.beginWrite();
            return () -> {
                run.saga().onStepSucceeded(progress.turn(), context.nowMillis());
                return transition.toWrite().thenDone();
            };
        }
        if (!progress.hasUnstoredResult()) {
            context.calls().sendRetryToSelf();
        }
        throw new ReleaseMismatchException(failure);
    }

    Effect<Void> onRejected(String tag, String code, String reason) {
        StepRun<P> run = transition.findRun(tag.replace(BranchRun.CHILD_COMMAND_SUFFIX, ""));
        if (run == null) {
            if (!tag.endsWith(BranchRun.CHILD_COMMAND_SUFFIX)) {
                LOG.warn("Workflow {} skipped a step whose request was later rejected: [{}]", context.name(), reason);
            }
            return new Effect.Done();
        }
        if (code.equals(FailureCodec.REPLY_LOST)) {
            run.saga().onReplyLost(run.progress().turn(), reason);
            return transition.toWrite().thenDone();
        }
        // A child that cannot start quotes the exception.
        transition.noteRejection(
                run,
                tag.endsWith(BranchRun.CHILD_COMMAND_SUFFIX) ? "" : WorkflowRejections.codeForCaller(code, reason));
        run.saga().onStepRejected(run.progress().turn(), reason, context.nowMillis());
        return transition.toWrite().thenDone();
    }

    /** Handles the report of a child that has completed or has been undone. */
    @Override
    public Effect<Void> onChildEnded(String childId, boolean isUndone, String reason, String code, int textOffset) {
        BranchRun<P> branch = findBranchOf(childId);
        if (branch == null) {
            return childId.endsWith(BranchRun.LASTING_EFFECT_SUFFIX)
                    ? onLastingEffect(
                            childId.substring(0, childId.length() - BranchRun.LASTING_EFFECT_SUFFIX.length()), isUndone)
                    : new Effect.Done();
        }
        SagaProgress progress = branch.progress();
        boolean isCompensation = progress.phase() == SagaPhase.UNDOING;
        if (!isUndone && (isCompensation || branch.isChildAborted())) {
            return new Effect.Done(); // The child completed before the request to undo it arrived.
        }
        if (isUndone && !isCompensation) {
            transition.noteRejection(branch, code, textOffset);
            branch.saga().failWithoutEffect(UndoContext.Cause.REFUSED, reason, context.nowMillis());
        } else if (!isCompensation && branch.definition().hasKeepFunction()) {
            transition.fetchChildResult(branch);
        } else {
            branch.saga().onStepSucceeded(progress.turn(), context.nowMillis());
        }
        return transition.toWrite().thenDone();
    }

    /** Handles the report that undoing a child has left an effect. The report of its end follows. */
    private Effect<Void> onLastingEffect(String childId, boolean isPartlyDone) {
        BranchRun<P> branch = findBranchOf(childId);
        if (branch == null || !(main.saga().canContinue() || main.saga().flow().isHeldByParent())) {
            return new Effect.Done();
        }
        transition.onLastingEffect();
        String step = main.progress().step();
        boolean hasKeptResult = branch.progress().phase() == SagaPhase.UNDOING;
        if (hasKeptResult && !isPartlyDone) {
            transition.standingBranches().record(step, branch.key());
        } else {
            transition.standingBranches().recordPartlyDone(step, branch.key());
        }
        return transition.toWrite().thenDone();
    }

    private @Nullable BranchRun<P> findBranchOf(String childId) {
        return transition.activeBranches().stream()
                .filter(candidate ->
                        candidate.hasChild() && candidate.child().id().equals(childId))
                .findFirst()
                .orElse(null);
    }
}
