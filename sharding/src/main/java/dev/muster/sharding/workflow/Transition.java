package dev.muster.sharding.workflow;

import dev.muster.sharding.Persisted;
import dev.muster.sharding.UndoContext;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.saga.AwaitedInput;
import dev.muster.sharding.saga.FanOutState;
import dev.muster.sharding.saga.FlowState;
import dev.muster.sharding.saga.ParentLink;
import dev.muster.sharding.saga.Saga;
import dev.muster.sharding.saga.SagaHistory;
import dev.muster.sharding.saga.SagaPhase;
import dev.muster.sharding.saga.SagaProgress;
import dev.muster.sharding.saga.WorkflowState;
import dev.muster.sharding.workflow.StepInvoker.KeepResult;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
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
    private @Nullable P plan;
    private @Nullable FanOut<P> fanOut;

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

    boolean hasActiveBranches() {
        return fanOut != null;
    }

    List<BranchRun<P>> activeBranches() {
        return fanOut == null ? List.of() : fanOut.active();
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
        return activeRuns().stream()
                .mapToLong(run -> run.saga().backoffMillis())
                .max()
                .orElse(0);
    }

    List<OutgoingMessage> childMessages() {
        return childMessages;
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
        if (run.progress().phase() != SagaPhase.RUNNING) {
            return new KeepResult<>(plan(), null, false);
        }
        KeepResult<P> kept =
                context.invoker().applyResultToPlan(Objects.requireNonNull(run.definition()), before, plan(), result);
        plan = kept.plan();
        return kept;
    }

    /** Completes a step that did nothing or has paused, unless its {@code keep} function fails. */
    void completeWithoutResult(StepRun<P> run) {
        String failure = keep(run, null).failure();
        if (failure == null) {
            run.saga().onStepSucceeded(run.progress().turn(), context.nowMillis());
        } else {
            run.saga().onUserCodeFailed(failure);
        }
    }

    /**
     * Completes the current step with a signal, or makes the workflow stuck. Returns whether the step has completed.
     */
    boolean applySignal(Object signal) {
        StepDefinition.SignalCase<P> signalCase =
                Objects.requireNonNull(main.definition()).findSignalCase(signal);
        String failure = signalCase == null
                ? "the step no longer waits for the signal that was stored for it"
                : keep(main, signal).failure();
        if (signalCase != null && failure == null) {
            main.saga().onStepSucceeded(main.progress().turn(), signalCase.target(), context.nowMillis());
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

    /** Asks the child of a branch to compensate. It may complete instead if the branch has its own compensation. */
    void undoChild(BranchRun<P> branch) {
        sendToChild(
                branch,
                context.encodeOwnRequest(context.host()
                        .createUndoChildRequest(main.saga().failure().reason(), !branch.isCompensatedByChild())));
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
        return new TransitionWriter<>(this, (plan == null ? before : before.withPlan(plan)).withSaga(saga))
                .prepareWrite();
    }

    /** A signal counts for one pass, so one that {@code keep} has failed on is dropped when its step ends otherwise. */
    private void discardSignalOfLeftStep() {
        SagaProgress previous = main.previous();
        StepDefinition<P, ?> step = context.definition().find(previous.step());
        if (step != null
                && previous.phase() == SagaPhase.RUNNING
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
        StepAction action = evaluate(run);
        run.setAction(action);
        long nowMillis = context.nowMillis();
        if (action instanceof StepAction.Nothing) {
            completeWithoutResult(run);
        } else if (action instanceof StepAction.ConditionFalse) {
            usedSignals.add(WorkflowSignals.nameForStep(progress.step()));
            saga.onConditionFalse(nowMillis);
        } else if (action instanceof StepAction.Choice choice && !progress.isUnclear()) {
            saga.onChoice(choice.target(), nowMillis);
        } else if (action instanceof StepAction.Refuse rejection) {
            saga.onRejectedByStepFunction(rejection.reason(), nowMillis);
        } else if (action instanceof StepAction.StepFunctionFailed failed) {
            saga.onUserCodeFailed(failed.reason());
        } else if (!(action instanceof StepAction.AwaitSignal) || progress.isUnclear() || !tryStoredSignal()) {
            saga.onStepActionStarted(action.awaitedInput(), nowMillis);
            if (run.progress().awaited() == AwaitedInput.ANSWER) {
                startBranchesOrChild(run, action);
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
        // The condition is not checked again for a step that may have taken effect.
        boolean checksCondition = !progress.isUnclear()
                && !(progress.awaited() == AwaitedInput.CALL && !run.saga().shouldRunStepFunction());
        return context.invoker().run(step, () -> checkLimits(step.runStepFunction(plan(), checksCondition)));
    }

    private StepAction evaluateCompensation(StepRun<P> run, StepDefinition<P, ?> step) {
        FanOutState stored = run.saga().flow().fanOuts().get(run.progress().step());
        if (stored != null) {
            return new StepAction.StartBranches(stored.keys());
        }
        if (run instanceof BranchRun<P> branch && branch.isCompensatedByChild()) {
            return new StepAction.UndoChild();
        }
        SagaHistory.Failure failure = main.saga().failure();
        StepAction action = step.runCompensationFunction(
                plan(),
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
            // Encodes now, because the child's plan is user code.
            EncodedValue start = child.encodeStart().apply(childDepth());
            return new StepAction.StartChild(child.typeName(), depth -> start);
        }
        if (action instanceof StepAction.StartBranches start
                && start.keys().size()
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
                undoChild(branch);
            }
        } else if (!(action instanceof StepAction.Ask)) {
            FlowState flow = main.saga().flow();
            String step = main.progress().step();
            List<String> keys = action instanceof StepAction.StartBranches start ? start.keys() : List.of("");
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
                            + main.progress().step() + "]: " + StepInvoker.describeFailure(unreadable));
            return true;
        }
        if (applySignal(signal)) {
            usedSignals.add(name);
        }
        return true;
    }
}
