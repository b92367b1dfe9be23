package dev.muster.workflows.runner;

import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.spi.SignalCase;
import dev.muster.membership.log.ThrowableText;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UndoContext;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.workflows.limit.RateLimits;
import dev.muster.workflows.runner.StepInvoker.KeepResult;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.Decisions;
import dev.muster.workflows.saga.FanOutState;
import dev.muster.workflows.saga.FlowState;
import dev.muster.workflows.saga.NextStep;
import dev.muster.workflows.saga.ParentLink;
import dev.muster.workflows.saga.PinnedPlan;
import dev.muster.workflows.saga.Saga;
import dev.muster.workflows.saga.SagaHistory;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One change of a workflow's state. A handler creates a transition from the stored state, passes its input to the
 * {@link Saga} of the workflow or of a branch, and calls {@link #toWrite}. That runs step functions until the workflow
 * has to wait or has finished. Nothing has an effect until the resulting write commits. Not thread safe.
 */
final class Transition<P> {
    /** How many steps beyond the declared ones a loop may run without waiting before the workflow counts as stuck. */
    private static final int MAX_STEPS_WITHOUT_WAITING = 1000;

    /** The same limit for branches. */
    private static final int MAX_BRANCHES_WITHOUT_WAITING = 20_000;

    /** Limits the branches that one workflow stores for compensation, and so the children that one write releases. */
    private static final int MAX_STORED_BRANCHES = 5000;

    private static final int MAX_CHILD_DEPTH = 16;

    private final WorkflowContext<P> context;
    private final WorkflowState<P> before;
    private final MainRun<P> main;
    private final StandingBranches<P> standingBranches;
    private PinnedPlans pinnedPlans;
    private @Nullable P plan;
    private @Nullable FanOut<P> fanOut;
    private boolean repeatsReport;
    private boolean isSkipped;
    private String rejectionCode;
    private int rejectionTextOffset;

    /** Every branch that was in progress at some point of this transition, in the order of their start. */
    private final List<BranchRun<P>> branches = new ArrayList<>();

    private final List<OutgoingMessage> childMessages = new ArrayList<>();

    /** The reminder names of the stored signals that this transition has used up. */
    private final Set<String> usedSignals = new LinkedHashSet<>();

    Transition(WorkflowContext<P> context, WorkflowState<P> before) {
        this.context = context;
        this.before = before;
        this.main = new MainRun<>(context, before);
        this.plan = before.currentPlan();
        this.rejectionCode = before.rejectionCode();
        this.rejectionTextOffset = before.rejectionTextOffset();
        this.standingBranches = new StandingBranches<>(context, before.currentDecisions());
        this.pinnedPlans = new PinnedPlans(before.currentDecisions().pinnedPlans());
        main.saga().setLookahead(this::lookAhead);
        main.saga().setStepsWithStandingBranches(standingBranches::stepsWithEffects);
        FanOutState stored = before.activeFanOut();
        this.fanOut = stored == null ? null : new FanOut<>(this, stored);
    }

    WorkflowContext<P> context() {
        return context;
    }

    WorkflowState<P> before() {
        return before;
    }

    MainRun<P> main() {
        return main;
    }

    StandingBranches<P> standingBranches() {
        return standingBranches;
    }

    boolean hasActiveBranches() {
        return fanOut != null;
    }

    List<BranchRun<P>> activeBranches() {
        return fanOut == null ? List.of() : fanOut.active();
    }

    boolean hasCompletedLimitedBranch() {
        return fanOut != null && fanOut.hasCompletedLimitedBranch();
    }

    /** Returns the branches of the current step, or null if it is waiting for none. */
    @Nullable
    FanOut<P> fanOut() {
        return fanOut;
    }

    List<BranchRun<P>> allBranches() {
        return branches;
    }

    void onBranchAdded(BranchRun<P> branch) {
        branches.add(branch);
    }

    /**
     * Returns the runs that take inputs: the branches of the current step if it has any, and otherwise the workflow.
     */
    List<? extends StepRun<P>> activeRuns() {
        return fanOut == null ? List.of(main) : fanOut.active();
    }

    /** Returns the run that is waiting for an input with this tag, or null if the input is stale. */
    @Nullable
    StepRun<P> findRun(String tag) {
        for (StepRun<P> run : activeRuns()) {
            if (!run.progress().step().isEmpty() && run.tag().equals(tag)) {
                return run;
            }
        }
        return null;
    }

    long longestBackoffMillis() {
        return activeRuns().stream().mapToLong(StepRun::longestWaitMillis).max().orElse(0);
    }

    List<OutgoingMessage> childMessages() {
        return childMessages;
    }

    /** Makes a finished child report its end again. */
    void repeatReport() {
        repeatsReport = true;
    }

    void onSkipped() {
        isSkipped = true;
    }

    /**
     * Notes the code of a rejection that a run's saga is about to get, unless an earlier failure has decided.
     *
     * @param code empty if the reason is not meant for the caller
     */
    void noteRejection(StepRun<P> run, String code) {
        noteRejection(run, code, 0);
    }

    /** Like {@link #noteRejection(StepRun, String)}, for a reason whose first characters are paths of branches. */
    void noteRejection(StepRun<P> run, String code, int textOffset) {
        if (run.progress().phase() != SagaPhase.RUNNING || run.saga().isFailing()) {
            return;
        }
        if (run instanceof BranchRun<P> branch) {
            branch.setRejection(code, textOffset);
        } else {
            rejectionCode = code;
            rejectionTextOffset = textOffset;
        }
    }

    /** Notes that the failure of this branch becomes that of the step, after a prefix of the given length. */
    void onStepFailedBy(BranchRun<P> branch, int prefixLength) {
        rejectionTextOffset = prefixLength + branch.rejectionTextOffset();
        rejectionCode = branch.rejectionCode();
    }

    boolean repeatsReport() {
        return repeatsReport;
    }

    Set<String> usedSignals() {
        return usedSignals;
    }

    private P plan() {
        return Objects.requireNonNull(plan);
    }

    /**
     * Passes a result or signal to the {@code keep} function of a run's current step, and adopts the new plan unless
     * that fails. The results of compensations are ignored.
     */
    KeepResult<P> keep(StepRun<P> run, @Nullable Object result) {
        return keep(run, result, true);
    }

    private KeepResult<P> keep(StepRun<P> run, @Nullable Object result, boolean isFromOutside) {
        if (run.progress().phase() != SagaPhase.RUNNING) {
            return new KeepResult<>(plan(), null, false);
        }
        StepDefinition<P, ?> step = Objects.requireNonNull(run.definition());
        if (isFromOutside
                && !step.waitsForSignal()
                && !step.hasCompensation()
                && !(run instanceof BranchRun<P> branch && branch.hasChild())) {
            onLastingEffect();
        }
        if (step.branches() != null) {
            return new KeepResult<>(
                    plan(),
                    "the step [" + step.name() + "] had no branches when it ran, so this release cannot use its result",
                    false);
        }
        KeepResult<P> kept = context.invoker().applyResultToPlan(step, plan(), result, (newPlan, oldPlan) -> {
            // If the plan is too large, calls that have a result give up theirs, or two of them would block each other.
            boolean fits = certainlyFits(newPlan)
                    || tryPinning(newPlan, pinForOtherCalls(run, oldPlan, true))
                    || tryPinning(newPlan, pinForOtherCalls(run, oldPlan, false));
            if (fits) {
                standingBranches.onPlanChanged(main.progress().step(), oldPlan, newPlan, isFromOutside);
            }
            return fits;
        });
        plan = kept.plan();
        return kept;
    }

    /** Spares a plain sequence of steps, which pins no plan, from encoding its whole state twice for each write. */
    private boolean certainlyFits(P newPlan) {
        return fanOut == null
                && main.saga().flow().equals(FlowState.EMPTY)
                && context.invoker().leavesRoom(before.plan(), newPlan);
    }

    /** Returns false if the new plan can be stored only without the pinned ones, and throws if it cannot at all. */
    private boolean tryPinning(P newPlan, PinnedPlans pinned) {
        try {
            context.invoker().requireSmallEnough(before.withPlan(newPlan).withSaga(main.saga(), decisions(pinned)));
            pinnedPlans = pinned;
            return true;
        } catch (UnserializableMessage unstorable) {
            context.invoker()
                    .requireSmallEnough(
                            before.withPlan(newPlan).withSaga(main.saga(), decisions(new PinnedPlans(List.of()))));
            return false;
        }
    }

    private PinnedPlans pinForOtherCalls(StepRun<P> finishing, byte[] oldPlan, boolean includesAnswered) {
        Set<String> needed = new HashSet<>();
        List<String> unpinned = new ArrayList<>();
        for (BranchRun<P> branch : activeBranches()) {
            if (!branch.equals(finishing)
                    && (includesAnswered || !branch.progress().hasUnstoredResult())) {
                needed.add(branch.tag());
                if (!pinnedPlans.contains(branch.tag()) && hasAttemptedCall(branch)) {
                    unpinned.add(branch.tag());
                }
            }
        }
        PinnedPlans retained = pinnedPlans.retain(needed);
        return unpinned.isEmpty()
                ? retained
                : retained.with(unpinned, context.invoker().encodeForPinning(oldPlan));
    }

    private boolean hasAttemptedCall(BranchRun<P> branch) {
        SagaProgress progress = branch.progress();
        return progress.awaited() == AwaitedInput.CALL
                || (progress.awaited() == AwaitedInput.NONE && progress.hasUnstoredResult())
                || (progress.awaited() == AwaitedInput.RETRY
                        && (progress.isUnclear() || evaluate(branch) instanceof StepAction.Call));
    }

    private P planFor(StepRun<P> run) {
        return pinnedPlans.contains(run.tag()) ? context.invoker().plans().decode(pinnedPlans.get(run.tag())) : plan();
    }

    private @Nullable Decisions decisions(PinnedPlans pinned) {
        if (main.progress().step().isEmpty()) {
            return null;
        }
        SortedMap<String, Integer> otherFailures = new TreeMap<>();
        activeRuns().forEach(run -> otherFailures.put(run.tag(), run.saga().otherFailures()));
        List<PinnedPlan> plans = pinned.retain(otherFailures.keySet()).versions();
        otherFailures.values().removeIf(count -> count == 0);
        return new Decisions(
                main.progress().turn(),
                main.saga().route(),
                otherFailures,
                plans,
                standingBranches.toStored(),
                compensatedFailure(),
                (isSkipped || before.currentDecisions().isSkipped())
                        && main.progress().step().equals(main.previous().step()));
    }

    /** An undo replaces the failure of a detour, but a compensation that has begun must keep its body. */
    private SagaHistory.@Nullable Failure compensatedFailure() {
        if (main.saga().canContinue()
                || !main.progress().step().equals(main.previous().step())) {
            return null;
        }
        return before.flowOrEmpty().detour() != null && before.isCompensating()
                ? before.historyOrEmpty().failure()
                : before.currentDecisions().compensatedFailure();
    }

    private NextStep lookAhead(String name) {
        StepDefinition<P, ?> step = Objects.requireNonNull(context.definition().find(name));
        StepAction action = context.invoker().run(step, () -> step.preview(plan()));
        if (action instanceof StepAction.StepFunctionFailed failed) {
            return NextStep.open("it is unknown whether [" + name + "] would still run: " + failed.reason());
        }
        if (action instanceof StepAction.Choice choice) {
            return NextStep.at(choice.target());
        }
        return NextStep.at(
                action instanceof StepAction.ConditionFalse
                        ? context.definition().graph().successorOf(name)
                        : name);
    }

    /**
     * Postpones a call that waits in memory for its permit or a thread. If it is stored as in flight, a failure or a skip
     * of its step then does not have to assume that it was made.
     */
    void withdrawUnsentCall(StepRun<P> run) {
        LimitedCall unsent =
                run.action() instanceof StepAction.Call ? null : context.calls().findUnsent(run);
        if (unsent != null
                && (run.progress().phase() == SagaPhase.UNDOING || !run.saga().isFailing())) {
            run.postpone(unsent, RateLimits.SHORT_SLEEP, context.nowMillis());
        }
    }

    /** Completes a step that did nothing or has paused, unless its {@code keep} function fails. */
    void completeWithoutResult(StepRun<P> run) {
        String failure = keep(run, null, false).failure();
        if (failure == null) {
            if (run instanceof BranchRun<P> branch
                    && run.progress().phase() == SagaPhase.RUNNING
                    && !run.progress().isUnclear()) {
                standingBranches.onCompletedWithoutEffect(main.progress().step(), branch.key());
            }
            run.saga().onStepSucceeded(run.progress().turn(), context.nowMillis());
        } else {
            run.saga().onUserCodeFailed(failure);
        }
    }

    /**
     * Completes the current step with a signal, or makes the workflow stuck. Returns whether the step has completed.
     */
    boolean applySignal(Object signal, RequestContext ofSender) {
        SignalCase<P> signalCase = Objects.requireNonNull(main.definition()).findSignalCase(signal);
        String failure = signalCase == null
                ? "the step no longer waits for the signal that was stored for it"
                : ofSender.runAsCurrent(() -> keep(main, signal)).failure();
        if (signalCase != null && failure == null) {
            main.saga()
                    .onStepSucceeded(
                            main.progress().turn(),
                            Objects.requireNonNullElse(
                                    signalCase.target(),
                                    context.definition()
                                            .graph()
                                            .successorOf(main.progress().step())),
                            context.nowMillis());
            return true;
        }
        main.saga().onUserCodeFailed(Objects.requireNonNull(failure));
        return false;
    }

    /** Returns the reminder name of the first stored signal that a step could use, or null if there is none. */
    @Nullable
    String findStoredSignal(StepDefinition<P, ?> step) {
        return context.signals().findStored(step, main.saga().flow().earlySignals(), usedSignals);
    }

    /** Treats the current step, which has branches, as completed or compensated. */
    void abandonBranches() {
        Objects.requireNonNull(fanOut).abandon();
        fanOut = null;
    }

    /** Ends the current step as if all its branches had succeeded, for a preview. */
    void assumeBranchesSucceed() {
        Objects.requireNonNull(fanOut).assumeSuccess();
        fanOut = null;
    }

    /** Records an effect that no compensation of this workflow will reverse. */
    void onLastingEffect() {
        main.saga().setFlow(main.saga().flow().withLastingEffect());
    }

    /** Asks the child of a branch to compensate, or to complete if it may and nothing else is left for it to do. */
    void undoChild(BranchRun<P> branch, boolean mayComplete) {
        sendToChild(
                branch,
                context.encodeOwnRequest(context.host()
                        .createUndoChildRequest(main.saga().failure().reason(), mayComplete)));
    }

    /** Asks the completed child of a branch for its final plan, which then arrives like the reply of any entity. */
    void fetchChildResult(BranchRun<P> branch) {
        childMessages.add(new OutgoingMessage(
                0, branch.child(), context.encodeOwnRequest(context.host().createResultRequest()), branch.tag()));
    }

    private void sendToChild(BranchRun<P> branch, EncodedValue command) {
        childMessages.add(
                new OutgoingMessage(0, branch.child(), command, branch.tag() + BranchRun.CHILD_COMMAND_SUFFIX));
    }

    /** Runs step functions until the workflow has to wait or has finished, and prepares the write of its new state. */
    Persisted<WorkflowState<P>> toWrite() {
        discardSignalOfLeftStep();
        advance();
        Saga saga = main.saga();
        saga.abandonedSteps().forEach(standingBranches::clear);
        main.progress().done().forEach(this::recordUndos);
        saga.flow().fanOuts().keySet().forEach(this::recordUndos);
        SagaProgress next = main.progress();
        boolean hasNewFailure = next.turn() != main.previous().turn()
                || next.failures() > main.previous().failures();
        if (hasNewFailure && !next.trouble().isEmpty()) {
            saga.addHistoryEntry("failed: " + next.trouble(), context.nowMillis());
        }
        List<String> earlySignals = saga.flow().earlySignals();
        if (!earlySignals.isEmpty()) {
            saga.setFlow(saga.flow()
                    .withEarlySignals(earlySignals.stream()
                            .filter(name -> saga.canContinue() && !usedSignals.contains(name))
                            .toList()));
        }
        WorkflowState<P> after = (plan == null ? before : before.withPlan(plan))
                .withSaga(saga, decisions(pinnedPlans))
                .withRejection(rejectionCode, rejectionTextOffset)
                .withOrigin(context.inheritedOrigin());
        return new TransitionWriter<>(this, after).prepareWrite();
    }

    /** Every write does this for all steps that have taken effect, because an earlier version of Muster records nothing. */
    private void recordUndos(String name) {
        StepDefinition<P, ?> step = context.definition().find(name);
        if (step == null || !step.hasCompensation()) {
            return;
        }
        if (step.branches() instanceof ParallelBranches<P> parallel) {
            parallel.declared().stream()
                    .filter(StepDefinition::hasCompensation)
                    .forEach(branch -> main.saga().recordUndo(name, branch.name()));
        } else {
            main.saga().recordUndo(name, "");
        }
    }

    /** A signal counts for one pass, so one that {@code keep} has failed on is dropped when its step ends otherwise. */
    private void discardSignalOfLeftStep() {
        SagaProgress previous = main.previous();
        StepDefinition<P, ?> step = context.definition().find(previous.step());
        if (step != null
                && previous.phase() == SagaPhase.RUNNING
                && !previous.isBetweenSteps()
                && previous.turn() != main.progress().turn()) {
            String stored = findStoredSignal(step);
            if (stored != null) {
                usedSignals.add(stored);
            }
        }
    }

    private void advance() {
        int stepsLeft = MAX_STEPS_WITHOUT_WAITING
                + 2 * context.definition().graph().policies().size();
        while (true) {
            if (!main.saga().shouldRunStepFunction()) {
                if (fanOut == null || !fanOut.advance()) {
                    return;
                }
                fanOut = null;
            } else if (stepsLeft-- > 0 && branches.size() <= MAX_BRANCHES_WITHOUT_WAITING) {
                runStepFunction(main);
            } else {
                main.saga()
                        .onUserCodeFailed(
                                "a loop has run too many steps without waiting for anything, and continues after a backoff; if it is meant to, add a pause to it");
            }
        }
    }

    /** Runs the step function or the compensation function of a run, and passes the action to its saga. */
    void runStepFunction(StepRun<P> run) {
        Saga saga = run.saga();
        SagaProgress progress = run.progress();
        if (!Objects.requireNonNull(run.definition()).waitsForSignal()) {
            saga.setWaiting(false); // A release may have replaced the wait.
        }
        StepAction action = evaluate(run);
        run.setAction(action);
        if (run.equals(main) && progress.phase() == SagaPhase.RUNNING) {
            standingBranches.onStepReached(progress.step(), action);
        }
        if (action instanceof StepAction.AwaitSignal) {
            saga.setWaiting(true);
        }
        long nowMillis = context.nowMillis();
        if (action instanceof StepAction.Nothing) {
            completeWithoutResult(run);
        } else if (action instanceof StepAction.ConditionFalse) {
            String ownSignal = WorkflowSignals.nameForStep(progress.step());
            if (!saga.flow().earlySignals().contains(ownSignal)) { // A shared signal only borrows the step's name.
                usedSignals.add(ownSignal);
            }
            saga.onConditionFalse(nowMillis);
        } else if (action instanceof StepAction.Choice choice && !progress.isUnclear()) {
            saga.onChoice(choice.target(), nowMillis);
        } else if (action instanceof StepAction.Refuse rejection) {
            noteRejection(run, WorkflowRejections.codeOrDefault(rejection.code()));
            saga.onRejectedByStepFunction(rejection.reason(), nowMillis);
        } else if (action instanceof StepAction.StepFunctionFailed failed) {
            saga.onUserCodeFailed(failed.reason());
        } else if (!(action instanceof StepAction.AwaitSignal) || progress.isUnclear() || !tryStoredSignal()) {
            saga.onStepActionStarted(action.awaitedInput(), nowMillis);
            if (run.progress().awaited() == AwaitedInput.ANSWER) {
                startBranchesOrChild(run, action);
            } else if (action instanceof StepAction.Call
                    && run.permit() == null
                    && context.calls().limitOf(run) != null) {
                run.awaitPermit();
            }
        }
    }

    /** Returns the action for a run's current step. This has no effect, so it also serves to repeat a call. */
    StepAction evaluate(StepRun<P> run) {
        StepDefinition<P, ?> step = Objects.requireNonNull(run.definition());
        SagaProgress progress = run.progress();
        if (progress.phase() == SagaPhase.UNDOING) {
            return context.invoker().run(step, () -> evaluateCompensation(run, step));
        }

        return context.invoker()
                .run(
                        step,
                        () -> checkLimits(
                                step.runStepFunction(planFor(run), !run.saga().isPastCondition())));
    }

    private StepAction evaluateCompensation(StepRun<P> run, StepDefinition<P, ?> step) {
        FanOutState stored = run.saga().flow().fanOuts().get(run.progress().step());
        if (stored != null) {
            return new StepAction.StartBranches(stored.keys());
        }
        if (run instanceof BranchRun<P> branch && branch.isCompensatedByChild()) {
            return new StepAction.UndoChild();
        }
        String branchKey = run instanceof BranchRun<P> branch ? branch.key() : "";
        if (!step.hasCompensation()
                && (main.saga().canContinue()
                        || main.saga().hadUndo(main.progress().step(), branchKey))) {
            throw new IllegalStateException(
                    "this release has no undo for [" + run.progress().step()
                            + "], which has to be compensated; restore the undo, declare undo(plan -> nothing()) if nothing has"
                            + " to be reversed, or reverse the step yourself and skip it");
        }
        SagaHistory.Failure failure =
                Objects.requireNonNullElse(compensatedFailure(), main.saga().failure());
        StepAction action = step.runCompensationFunction(
                planFor(run),
                new UndoContext(
                        failure.cause(), failure.step(), failure.reason(), run.idempotencyKey(SagaPhase.RUNNING)));
        if (action instanceof StepAction.StartChild) {
            throw new IllegalStateException(
                    "a compensation cannot return child(...); start the workflow with ask(...)");
        }
        return action;
    }

    private StepAction checkLimits(StepAction action) {
        FlowState flow = main.saga().flow();
        if (action instanceof StepAction.StartChild child) {
            if (childDepth() > MAX_CHILD_DEPTH) {
                return new StepAction.Refuse("child workflows may be nested at most " + MAX_CHILD_DEPTH + " deep");
            }
            if (!flow.fanOuts().containsKey(main.progress().step())) {
                standingBranches.requireNoneInDoubt(main.progress().step(), List.of(""));
            }
            // Encodes now, because the child's plan is user code.
            EncodedValue start = child.encodeStart().apply(childDepth());
            return new StepAction.StartChild(child.typeName(), depth -> start);
        }
        if (action instanceof StepAction.StartBranches start
                && !flow.fanOuts().containsKey(main.progress().step())) {
            standingBranches.requireNoneInDoubt(main.progress().step(), start.keys());
        }
        if (action instanceof StepAction.StartBranches start
                && start.keys().size()
                                + standingBranches.countOutside(main.progress().step(), start.keys())
                                + flow.fanOuts().values().stream()
                                        .mapToInt(other -> other.keys().size())
                                        .sum()
                        > MAX_STORED_BRANCHES) {
            return new StepAction.Refuse("the steps of one workflow may have at most " + MAX_STORED_BRANCHES
                    + " items in total; split them among child workflows");
        }
        return action;
    }

    private int childDepth() {
        ParentLink parent = main.saga().flow().parent();
        return parent == null ? 1 : parent.depth() + 1;
    }

    private void startBranchesOrChild(StepRun<P> run, StepAction action) {
        if (run instanceof BranchRun<P> branch) {
            if (action instanceof StepAction.StartChild child) {
                branch.onChildStarted(child.typeName());
                sendToChild(branch, child.encodeStart().apply(childDepth()));
            } else if (action instanceof StepAction.UndoChild) {
                undoChild(branch, false);
            }
        } else if (!(action instanceof StepAction.Ask)) {
            FlowState flow = main.saga().flow();
            String step = main.progress().step();
            List<String> keys = action instanceof StepAction.StartBranches start ? start.keys() : List.of("");
            if (!flow.fanOuts().containsKey(step)) {
                int count = keys.size();
                keys = standingBranches.retainOutstanding(step, keys);
                if (keys.size() < count) {
                    main.saga()
                            .addHistoryEntry(
                                    "left out " + (count - keys.size()) + " of " + count
                                            + " branches, whose effect stands",
                                    context.nowMillis());
                }
            }
            fanOut = new FanOut<>(
                    this, flow.fanOuts().getOrDefault(step, FanOutState.notStarted(flow.passOf(step), keys)));
        }
    }

    /** Passes the first stored signal of the current step to it. Returns false if there is none. */
    private boolean tryStoredSignal() {
        String name = findStoredSignal(Objects.requireNonNull(main.definition()));
        if (name == null) {
            return false;
        }
        Object signal;
        try {
            signal = context.signals().read(name);
        } catch (Throwable unreadable) { // Decoding runs the signal's constructor, which is user code.
            main.saga()
                    .onUserCodeFailed("this release cannot read the signal that was stored for ["
                            + main.progress().step() + "]: " + ThrowableText.describe(unreadable));
            return true;
        }
        if (applySignal(signal, context.signals().contextOf(name))) {
            usedSignals.add(name);
        }
        return true;
    }
}
