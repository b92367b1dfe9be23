package dev.muster.sharding.workflow;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Effect;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.behavior.BehaviorOutput;
import dev.muster.sharding.behavior.DeferredReplyQueue;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.OutboxTarget;
import dev.muster.sharding.behavior.StepResults;
import dev.muster.sharding.behavior.StepResults.Result;
import dev.muster.sharding.behavior.StuckWorkflows;
import dev.muster.sharding.behavior.TaggedReplyHandler;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.ReleaseMismatchException;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.delivery.Reminders;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.saga.AwaitedInput;
import dev.muster.sharding.saga.Saga;
import dev.muster.sharding.saga.SagaPhase;
import dev.muster.sharding.saga.SagaProgress;
import dev.muster.sharding.saga.StepPolicy;
import dev.muster.sharding.saga.WorkflowState;
import dev.muster.sharding.workflow.StepAction.Ask;
import dev.muster.sharding.workflow.StepAction.AwaitSignal;
import dev.muster.sharding.workflow.StepAction.Call;
import dev.muster.sharding.workflow.StepAction.Nothing;
import dev.muster.sharding.workflow.StepAction.Refuse;
import dev.muster.sharding.workflow.StepAction.StepFunctionFailed;
import dev.muster.sharding.workflow.StepInvoker.KeepResult;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Implements the request handlers of a {@link Workflow}. Each handler passes its input to the {@link Saga} state
 * machine, runs step functions until the workflow has to wait, and stores the new progress in one write together with
 * the outbox message or reminders that it needs. A call to an external service starts only after that write has
 * committed.
 *
 * <p>User code never makes a handler fail: {@link StepInvoker} converts its failures into progress that can be stored.
 * If a step has succeeded but its result cannot be stored in the plan, the result is retained and passed to
 * {@code keep} again after each backoff. A signal is retained in {@link WorkflowSignals}, a reply by the entity that
 * sent it, and the result of a call in the node's {@link StepResults}.
 *
 * <p>To process a result or a changed step outside the current handler, the workflow sends itself
 * {@link Workflow#retry}. Unlike the {@code Due} reminder, that request is harmless if it arrives late or twice.
 *
 * <p>Not thread safe; confined to the workflow's entity.
 */
public final class WorkflowRunner<W extends Workflow<W, P>, P> implements TaggedReplyHandler {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);

    /**
     * How long after its last activity a workflow whose step is missing from this release stays in the stuck-workflow
     * registry.
     */
    private static final Duration MISSING_STEP_ENTRY_TTL = Duration.ofHours(2);

    private final EntityBehavior behavior;
    private final WorkflowHost<W, P> host;
    private final Map<String, StepDefinition<P, ?>> steps = new LinkedHashMap<>();
    private final DeferredReplyQueue endWaiters = new DeferredReplyQueue();
    private @Nullable Duration retention;
    private @Nullable StepInvoker invoker;
    private @Nullable WorkflowSignals signals;
    private @Nullable ServiceCallAttempt currentAttempt;

    public WorkflowRunner(EntityBehavior behavior, WorkflowHost<W, P> host) {
        this.behavior = behavior;
        this.host = host;
    }

    /** Appends a step. Returns false if a step with the same name already exists. */
    public boolean addStep(StepDefinition<P, ?> step) {
        return steps.putIfAbsent(step.name(), step) == null;
    }

    public List<String> stepNames() {
        return List.copyOf(steps.keySet());
    }

    public void setRetention(Duration duration) {
        retention = duration;
    }

    public P plan() {
        P plan = storedState().currentPlan();
        if (plan == null) {
            throw new IllegalStateException(workflowName() + " has no plan because it has not been started");
        }
        return plan;
    }

    @Override
    public void attach(TypeProtocol protocol, Supplier<@Nullable Reminders> reminders) {
        invoker = new StepInvoker(workflowName(), protocol);
        signals = new WorkflowSignals(protocol, reminders);
    }

    /**
     * Resumes the workflow after activation. This covers what no reminder or outbox message would trigger soon: it
     * repeats an interrupted call, re-evaluates a wait for a signal, and renews the entry of a stuck workflow.
     */
    public void resume() {
        SagaProgress progress = storedState().progress();
        StepDefinition<P, ?> step = steps.get(progress.step());
        if (isStepMissing(progress)) {
            LOG.warn(
                    "Workflow {} is stuck: {}; deploy a release that has the step, or skip it",
                    workflowName(),
                    Saga.missingStepReason(progress.step()));
            registerAsStuck(status(), MISSING_STEP_ENTRY_TTL);
        } else if (progress.isStuck()) {
            registerAsStuck(status(), stuckEntryTtl(new Saga(stepPolicies(), progress).backoffMillis()));
        }
        if (isSignalWaitObsolete(progress)
                || (progress.awaited() == AwaitedInput.CALL && findPendingResult() != null)) {
            behavior.sideEffects()
                    .addOutput(new BehaviorOutput.Pipe(pipe -> pipe.accept(() -> Workflow.<W, P>retry())));
        } else if (step != null
                && progress.awaited() == AwaitedInput.CALL
                && invoker().runStepOrCompensation(step, progress.phase(), plan()) instanceof Call call) {
            startCallAfterCommit(call, storedState());
        }
    }

    /**
     * Returns whether the workflow is stored as waiting for a signal, but the wait has to be re-evaluated. That is the
     * case if a release has removed, changed or restored the step, or if the signal is already stored.
     */
    private boolean isSignalWaitObsolete(SagaProgress progress) {
        if (progress.awaited() != AwaitedInput.VALUE) {
            return false;
        }
        StepDefinition<P, ?> step = steps.get(progress.step());
        return step == null
                ? !progress.isStuck()
                : step.signalType() == null || progress.isStuck() || signals().hasSignal(progress.step());
    }

    public Effect<WorkflowStatus> onStart(P plan) {
        P initialPlan = storedState().plan();
        if (initialPlan == null) {
            WorkflowState<P> started = storedState().withInitialPlan(plan, nowMillis());
            invoker().requireStorable(started);
            return advanceSaga(started, plan, saga -> saga.start(nowMillis())).thenReply(this::statusOf);
        }
        return isSamePlan(initialPlan, plan)
                ? new Effect.Reply<>(status())
                : new Effect.Reject<>(workflowName() + " was started with another plan");
    }

    public Effect<WorkflowStatus> onAwaitEnd() {
        if (status().isOver()) {
            return new Effect.Reply<>(status());
        }
        behavior.sideEffects().deferReplyTo(endWaiters);
        return new Effect.Later<>();
    }

    private boolean isSamePlan(P stored, P plan) {
        try {
            return stored.equals(plan)
                    // Compare the encodings too, because a record's equals method compares arrays by identity.
                    || encodeOwnRequest(Workflow.<W, P>start(stored))
                            .equals(encodeOwnRequest(Workflow.<W, P>start(plan)));
        } catch (UnserializableMessage unstorable) {
            return false;
        }
    }

    private EncodedValue encodeOwnRequest(Request<?, ?> request) {
        return OutboxTarget.of(host.self()).encodeRequest(request);
    }

    /** Handles the signal of a {@code waitFor} step, which may be the current step or a later one. */
    public Effect<Void> onSignal(StepDefinition<P, ?> step, Request<?, ?> signal) {
        String stepName = step.name();
        SagaProgress progress = storedState().progress();
        boolean isCurrent = stepName.equals(progress.step());
        boolean isStored = progress.phase() == SagaPhase.RUNNING
                && !progress.done().contains(stepName)
                && signals().hasSignal(stepName);
        boolean isRedelivery = isStored && signals().isRedelivery(stepName, signal, nowMillis());
        boolean isDuplicate = isStored && !isRedelivery && !(isCurrent && progress.isStuck());
        if (!isRedelivery && (isDuplicate || !new Saga(stepPolicies(), progress).acceptsSignal(stepName))) {
            return new Effect.Reject<>(
                    workflowName() + " is not waiting for a signal at the step [" + stepName + "]: " + status());
        }
        if (!isStored && !step.hasKeepFunction()) {
            return advanceIfStarted(saga -> saga.onSignal(stepName, nowMillis()));
        }
        Consumer<Saga> input = saga -> {};
        if (isCurrent && !isRedelivery) {
            KeepResult<P> keepResult = invoker().applyResultToPlan(step, storedState(), plan(), signal);
            String failure = keepResult.failure();
            if (failure == null) {
                return advanceSaga(storedState(), keepResult.plan(), saga -> saga.onSignal(stepName, nowMillis()))
                        .thenDone();
            }
            input = saga -> saga.onUserCodeFailed(failure);
        }
        try {
            encodeOwnRequest(signal);
        } catch (UnserializableMessage unstorable) { // A sender on this node has not encoded the signal.
            return new Effect.Reject<>(
                    workflowName() + " cannot store the signal for [" + stepName + "]: " + unstorable.getMessage());
        }
        Persisted<WorkflowState<P>> write = advanceSaga(storedState(), plan(), input);
        signals().storeSignal(write, stepName, signal, nowMillis() - progress.sinceMillis());
        return write.thenDone();
    }

    public Effect<WorkflowStatus> onRetry() {
        SagaProgress progress = storedState().progress();
        Result result = findPendingResult();
        if (result != null) {
            return processStepResult(result).thenReply(this::statusOf);
        }
        if (isSignalWaitObsolete(progress)) {
            return advanceSaga(storedState(), plan(), saga -> saga.onWakeup(progress.turn(), nowMillis()))
                    .thenReply(this::statusOf);
        }
        if (progress.awaited() == AwaitedInput.RETRY
                || (progress.awaited() == AwaitedInput.NONE && progress.hasUnstoredResult())) {
            return advanceSaga(storedState(), plan(), Saga::retryNow).thenReply(this::statusOf);
        }
        return progress.awaited() == AwaitedInput.ANSWER && progress.hasUnstoredResult()
                // No action is needed, because the entity's reply will be delivered again shortly.
                ? new Effect.Reply<>(status())
                : new Effect.Reject<>(workflowName() + " has nothing to retry: " + status());
    }

    public Effect<WorkflowStatus> onSkip(String step) {
        SagaProgress progress = storedState().progress();
        if (progress.step().isEmpty() || !progress.step().equals(step)) {
            return new Effect.Reject<>(workflowName() + " is not at the step [" + step + "]: " + status());
        }
        if (!new Saga(stepPolicies(), progress).canSkipStep() && status().phase() != WorkflowStatus.Phase.STUCK) {
            return new Effect.Reject<>(workflowName() + " is waiting for the result of the step [" + step
                    + "], which may still be a rejection; the step can be skipped only between attempts or "
                    + "when the workflow is stuck");
        }
        LOG.info("Workflow {} is skipping step [{}] on request", workflowName(), step);
        return advanceSaga(storedState(), plan(), saga -> saga.onStepSucceeded(progress.turn(), nowMillis()))
                .thenReply(this::statusOf);
    }

    public Effect<WorkflowStatus> onUndo(String reason) {
        SagaProgress progress = storedState().progress();
        SagaPhase phase = progress.phase();
        if (phase == SagaPhase.NEW || phase == SagaPhase.DONE) {
            return new Effect.Reject<>(workflowName() + " cannot be undone: " + status());
        }
        if (progress.hasUnstoredResult()) {
            Result result = findPendingResult();
            P plan = result == null || result.rejectionReason() != null
                    ? plan()
                    : applyResultToPlan(result.value()).plan();
            return advanceSaga(storedState(), plan, saga -> saga.abortAfterStepSucceeded(reason, nowMillis()))
                    .thenReply(this::statusOf);
        }
        if (hasSignalToCompensate()) {
            return abortAndCompensateSignalStep(reason).thenReply(this::statusOf);
        }
        return phase == SagaPhase.RUNNING
                ? advanceSaga(storedState(), plan(), saga -> saga.abort(reason, nowMillis()))
                        .thenReply(this::statusOf)
                : new Effect.Reply<>(status());
    }

    /**
     * Returns whether the current step has a stored signal that {@code keep} has failed on, and has a compensation. The
     * signal's sender has been acknowledged, so an abort must compensate the step. A step without a compensation is not
     * treated as completed, because that could complete the workflow.
     */
    private boolean hasSignalToCompensate() {
        SagaProgress progress = storedState().progress();
        StepDefinition<P, ?> step = steps.get(progress.step());
        return progress.phase() == SagaPhase.RUNNING
                && progress.awaited() == AwaitedInput.RETRY
                && !progress.isUnclear()
                && step != null
                && step.signalType() != null
                && step.toPolicy().hasCompensation()
                && signals().hasSignal(progress.step());
    }

    private Persisted<WorkflowState<P>> abortAndCompensateSignalStep(String reason) {
        StepDefinition<P, ?> step =
                Objects.requireNonNull(steps.get(storedState().progress().step()));
        P plan = applyStoredSignalToPlan(step, storedState(), plan()).plan();
        return advanceSaga(storedState(), plan, saga -> saga.abortAfterStepSucceeded(reason, nowMillis()));
    }

    public Effect<Void> onForget() {
        if (!status().isOver()) {
            return new Effect.Reject<>(workflowName() + " has not finished yet: " + status());
        }
        return host.prepareErase().thenDone();
    }

    public Effect<Void> onStepDeadline(int stepTurn) {
        SagaProgress progress = storedState().progress();
        String reason = "the step [" + progress.step() + "] was not done in time";
        return stepTurn == progress.turn() && hasSignalToCompensate()
                ? abortAndCompensateSignalStep(reason).thenDone()
                : advanceIfStarted(saga -> saga.onStepDeadline(stepTurn, reason, nowMillis()));
    }

    public Effect<Void> onWakeup(int stepTurn) {
        SagaProgress progress = storedState().progress();
        if (stepTurn != progress.turn()) {
            return new Effect.Done();
        }
        Result result = findPendingResult();
        if (result != null) {
            return processStepResult(result).thenDone();
        }
        StepDefinition<P, ?> step = steps.get(progress.step());
        boolean needsSignalNow = progress.phase() == SagaPhase.RUNNING
                && progress.awaited() == AwaitedInput.TIME
                && step != null
                && step.signalType() != null; // A new release has replaced the pause with a wait for a signal.
        return advanceIfStarted(needsSignalNow ? Saga::retryNow : saga -> saga.onWakeup(stepTurn, nowMillis()));
    }

    public Effect<Void> onCallCompleted(int stepTurn, int failuresAtCallStart, String failure, boolean isRejected) {
        if (stepTurn != storedState().progress().turn()) {
            return new Effect.Done();
        }
        Result result = findPendingResult();
        if (result != null) {
            return processStepResult(result).thenDone();
        }
        return isRejected || failure.isEmpty()
                ? new Effect.Done() // With no pending result, this outcome belongs to an earlier run with the same id.
                : advanceIfStarted(saga -> saga.onCallFailed(stepTurn, failuresAtCallStart, failure));
    }

    /**
     * Returns the result of the current step if it has arrived on this node but has not been stored yet, and otherwise
     * null.
     */
    private @Nullable Result findPendingResult() {
        return steps.containsKey(storedState().progress().step())
                ? stepResults().get(idempotencyKey(storedState()))
                : null;
    }

    private Persisted<WorkflowState<P>> processStepResult(Result result) {
        SagaProgress progress = storedState().progress();
        String key = idempotencyKey(storedState());
        String rejection = result.rejectionReason();
        if (rejection != null) {
            Persisted<WorkflowState<P>> write = advanceSaga(
                    storedState(), plan(), saga -> saga.onStepRejected(progress.turn(), rejection, nowMillis()));
            runAfterCommit(() -> stepResults().remove(key));
            return write;
        }
        runAfterCommit(result::confirmWrite);
        if (progress.phase() == SagaPhase.RUNNING && result.isUnwritable()) {
            return advanceSaga(
                    storedState(), plan(), saga -> saga.onResultNotStored(unwritableResultReason(progress), true));
        }
        result.beginWrite();
        KeepResult<P> keepResult = applyResultToPlan(result.value());
        String failure = keepResult.failure();
        if (failure == null) {
            return advanceSaga(
                    storedState(), keepResult.plan(), saga -> saga.onStepSucceeded(progress.turn(), nowMillis()));
        }
        if (keepResult.isUnstorable()) {
            stepResults().holdSoftly(key);
        }
        return advanceSaga(storedState(), plan(), saga -> saga.onResultNotStored(failure, !keepResult.isUnstorable()));
    }

    /** Runs the current step's {@code keep} function on a result. The results of compensations are ignored. */
    private KeepResult<P> applyResultToPlan(@Nullable Object result) {
        SagaProgress progress = storedState().progress();
        return progress.phase() == SagaPhase.RUNNING
                ? invoker()
                        .applyResultToPlan(
                                Objects.requireNonNull(steps.get(progress.step())), storedState(), plan(), result)
                : new KeepResult<>(plan(), null, false);
    }

    /**
     * Postpones a reply if its step does not exist in this release. The tag of an outbox message is the turn of the
     * step that sent it.
     */
    @Override
    public void requireKnownTag(String tag) {
        SagaProgress progress = storedState().progress();
        if (Integer.parseInt(tag) == progress.turn() && isStepMissing(progress)) {
            behavior.stuckWorkflows().add(workflowName(), status(), host.now(), MISSING_STEP_ENTRY_TTL);
            throw new ReleaseMismatchException(Saga.missingStepReason(progress.step()));
        }
    }

    /**
     * Handles an entity's reply to a step. If the reply cannot be stored in the plan, the outbox message is left
     * unanswered so that the receiver retains the reply. Any write in this handler would mark the message as answered,
     * so a separate request stores the failure.
     */
    @Override
    public Supplier<Effect<?>> handlerForReply(String tag, @Nullable Object reply) {
        SagaProgress progress = storedState().progress();
        if (Integer.parseInt(tag) != progress.turn()) {
            return Effect.Done::new;
        }
        Result result = stepResults().addIfAbsent(idempotencyKey(storedState()), Result.success(reply));
        KeepResult<P> keepResult = applyResultToPlan(reply);
        String failure = progress.phase() == SagaPhase.RUNNING && result.isUnwritable()
                ? unwritableResultReason(progress)
                : keepResult.failure();
        if (failure == null) {
            result.beginWrite();
            return () -> advanceSaga(
                            storedState(),
                            keepResult.plan(),
                            saga -> saga.onStepSucceeded(progress.turn(), nowMillis()))
                    .thenDone();
        }
        if (!progress.hasUnstoredResult()) {
            sendRetryToSelf();
        }
        throw new ReleaseMismatchException(failure);
    }

    private static String unwritableResultReason(SagaProgress progress) {
        return "the result of [" + progress.step()
                + "] has not been written in several attempts; either the store fails"
                + " the write, or another release that is still running cannot read the new plan";
    }

    @Override
    public Effect<Void> onRejected(String tag, String reason) {
        if (Integer.parseInt(tag) != storedState().progress().turn()) {
            LOG.warn("Workflow {} skipped a step whose request was later rejected: [{}]", workflowName(), reason);
        }
        return advanceIfStarted(saga -> saga.onStepRejected(Integer.parseInt(tag), reason, nowMillis()));
    }

    private Effect<Void> advanceIfStarted(Consumer<Saga> input) {
        return storedState().plan() == null
                ? new Effect.Done()
                : advanceSaga(storedState(), plan(), input).thenDone();
    }

    /**
     * Applies an input to the saga, runs step functions until the workflow has to wait or has finished, and prepares
     * the write of the new state.
     */
    private Persisted<WorkflowState<P>> advanceSaga(WorkflowState<P> state, P plan, Consumer<Saga> input) {
        Saga saga = new Saga(stepPolicies(), state.progress());
        input.accept(saga);
        P currentPlan = plan;
        StepAction action = new Nothing();
        while (saga.shouldRunStepFunction()) {
            SagaProgress progress = saga.progress();
            StepDefinition<P, ?> step = Objects.requireNonNull(steps.get(progress.step()));
            action = invoker().runStepOrCompensation(step, progress.phase(), currentPlan);
            if (action instanceof Nothing && progress.phase() == SagaPhase.UNDOING) {
                saga.onStepSucceeded(progress.turn(), nowMillis());
            } else if (action instanceof Nothing) {
                currentPlan =
                        completeStepOrMarkStuck(saga, invoker().applyResultToPlan(step, state, currentPlan, null));
            } else if (action instanceof AwaitSignal
                    && !progress.isUnclear()
                    && signals().hasSignal(progress.step())) {
                currentPlan = completeStepOrMarkStuck(saga, applyStoredSignalToPlan(step, state, currentPlan));
            } else if (action instanceof Refuse rejection) {
                saga.onRejectedByStepFunction(rejection.reason(), nowMillis());
            } else if (action instanceof StepFunctionFailed failed) {
                saga.onUserCodeFailed(failed.reason());
            } else {
                saga.onStepActionStarted(action.awaitedInput(), nowMillis());
            }
        }
        return prepareTransitionWrite(
                state, state.withPlanAndProgress(currentPlan, saga.progress()), action, saga.backoffMillis());
    }

    private KeepResult<P> applyStoredSignalToPlan(StepDefinition<P, ?> step, WorkflowState<P> state, P plan) {
        Object signal;
        try {
            signal = Objects.requireNonNull(step.signalType()).cast(signals().readSignal(step.name()));
        } catch (Throwable unreadable) { // Decoding runs the signal's constructor, which is user code.
            String reason = "this release cannot read the signal that was stored for [" + step.name() + "]: ";
            return new KeepResult<>(plan, reason + StepInvoker.describeFailure(unreadable), false);
        }
        return invoker().applyResultToPlan(step, state, plan, signal);
    }

    private P completeStepOrMarkStuck(Saga saga, KeepResult<P> keepResult) {
        String failure = keepResult.failure();
        if (failure == null) {
            saga.onStepSucceeded(saga.progress().turn(), nowMillis());
        } else {
            saga.onUserCodeFailed(failure);
        }
        return keepResult.plan();
    }

    private Persisted<WorkflowState<P>> prepareTransitionWrite(
            WorkflowState<P> oldState, WorkflowState<P> newState, StepAction action, long backoffMillis) {
        SagaProgress previous = oldState.progress();
        SagaProgress next = newState.progress();
        Persisted<WorkflowState<P>> write = host.prepareSave(newState);
        if (next.isStuck() && !previous.isStuck()) {
            runAfterCommit(() ->
                    LOG.warn("Workflow {} is stuck at step [{}]: [{}]", workflowName(), next.step(), next.trouble()));
        }
        if (next.isStuck()) {
            registerAsStuck(statusOf(newState), stuckEntryTtl(backoffMillis));
        } else if (previous.isStuck() || isStepMissing(previous)) {
            runAfterCommit(() -> behavior.stuckWorkflows().remove(workflowName()));
        }
        boolean hasLeftStep = next.turn() != previous.turn();
        if (hasLeftStep || next.awaited() != AwaitedInput.CALL) {
            runAfterCommit(this::abandonCurrentAttempt);
        }
        if (hasLeftStep) {
            runAfterCommit(() -> stepResults().remove(idempotencyKey(oldState)));
            signals().deleteObsoleteSignals(write, next);
        }
        if (next.awaited() == AwaitedInput.ANSWER && action instanceof Ask ask) {
            behavior.sideEffects()
                    .attachToWrite(
                            new OutgoingMessage(0, ask.to(), ask.message(), Integer.toString(next.turn())), newState);
        } else if (next.awaited() == AwaitedInput.CALL && action instanceof Call call) {
            startCallAfterCommit(call, newState);
        }
        WorkflowReminders reminders = new WorkflowReminders(host, write, previous, next);
        reminders.scheduleWakeup(action, nowMillis(), backoffMillis);
        reminders.updateDeadlines(stepTimeout(previous), stepTimeout(next), retention);
        if (next.isFinished()) {
            endWaiters.replyAll(statusOf(newState));
        }
        return write;
    }

    private void registerAsStuck(WorkflowStatus status, Duration ttl) {
        StuckWorkflows stuckWorkflows = behavior.stuckWorkflows();
        runAfterCommit(() -> stuckWorkflows.add(workflowName(), status, host.now(), ttl));
    }

    /**
     * Returns how long an entry in the stuck-workflow registry stays valid. It must outlast the next attempt, which
     * renews the entry.
     */
    private static Duration stuckEntryTtl(long backoffMillis) {
        return Duration.ofMillis(backoffMillis).multipliedBy(2).plusMinutes(2);
    }

    /** Runs an action once the handler's write has committed, or when the handler returns if it writes nothing. */
    private void runAfterCommit(Runnable action) {
        behavior.sideEffects().addOutput(new BehaviorOutput.Send(action));
    }

    private @Nullable Duration stepTimeout(SagaProgress progress) {
        StepDefinition<P, ?> step = progress.phase() == SagaPhase.RUNNING ? steps.get(progress.step()) : null;
        return step == null ? null : step.timeout();
    }

    /**
     * Starts a call to an external service once the current handler's write has committed, and abandons any earlier
     * attempt.
     */
    private void startCallAfterCommit(Call call, WorkflowState<P> state) {
        behavior.sideEffects().addOutput(new BehaviorOutput.Pipe(pipe -> {
            abandonCurrentAttempt();
            ServiceCallAttempt newAttempt = new ServiceCallAttempt(
                    host,
                    behavior.environment(),
                    workflowName(),
                    idempotencyKey(state),
                    state.progress(),
                    pipe,
                    this::stepResults,
                    this::sendRetryToSelf);
            currentAttempt = newAttempt;
            call.start().accept(newAttempt);
        }));
    }

    private void abandonCurrentAttempt() {
        if (currentAttempt != null) {
            currentAttempt.abandon();
            currentAttempt = null;
        }
    }

    /** Sends {@link Workflow#retry} to this workflow, which reactivates it if it has been passivated. Thread safe. */
    private void sendRetryToSelf() {
        try {
            host.self().tell(Workflow.<W, P>retry());
        } catch (EntityException unsent) { // The next reminder or redelivery has the same effect.
            LOG.debug("Failed to send a retry request to workflow {}: [{}]", workflowName(), unsent.toString());
        }
    }

    private String idempotencyKey(WorkflowState<P> state) {
        return state.idempotencyKey(workflowName().type(), behavior.id());
    }

    private StepResults stepResults() {
        return behavior.stuckWorkflows().stepResults();
    }

    private StepInvoker invoker() {
        return Objects.requireNonNull(invoker);
    }

    private WorkflowSignals signals() {
        return Objects.requireNonNull(signals);
    }

    public WorkflowStatus status() {
        return statusOf(storedState());
    }

    private EntityName workflowName() {
        return new EntityName(WireNames.nameOf(host.workflowClass()), behavior.id());
    }

    private WorkflowStatus statusOf(WorkflowState<P> state) {
        SagaProgress progress = state.progress();
        boolean isStepMissing = isStepMissing(progress);
        String reason = isStepMissing
                ? Saga.missingStepReason(progress.step())
                : progress.trouble().isEmpty() ? progress.undoBecause() : progress.trouble();
        WorkflowStatus.Phase phase = isStepMissing || progress.isStuck()
                ? WorkflowStatus.Phase.STUCK
                : WorkflowStatus.Phase.valueOf(progress.phase().name());
        if (phase == WorkflowStatus.Phase.RUNNING && !progress.undoBecause().isEmpty()) {
            phase = WorkflowStatus.Phase.UNDOING;
        } else if (phase == WorkflowStatus.Phase.RUNNING
                && (progress.awaited() == AwaitedInput.TIME || progress.awaited() == AwaitedInput.VALUE)) {
            phase = WorkflowStatus.Phase.WAITING;
        }
        return new WorkflowStatus(phase, progress.step(), Instant.ofEpochMilli(progress.sinceMillis()), reason);
    }

    /** Returns whether the workflow is at a step that this release does not declare. */
    private boolean isStepMissing(SagaProgress progress) {
        return !progress.step().isEmpty() && !steps.containsKey(progress.step());
    }

    private List<StepPolicy> stepPolicies() {
        return steps.values().stream().map(StepDefinition::toPolicy).toList();
    }

    private long nowMillis() {
        return host.now().toEpochMilli();
    }

    @SuppressWarnings("unchecked") // Only this class creates the state of a workflow, so it always has this type.
    private WorkflowState<P> storedState() {
        return (WorkflowState<P>) behavior.state();
    }
}
