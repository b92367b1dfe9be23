package dev.muster.workflows.runner;

import dev.muster.workflows.saga.FanOutState;
import dev.muster.workflows.saga.FanOutState.ActiveBranch;
import dev.muster.workflows.saga.FanOutState.CompletedBranch;
import dev.muster.workflows.saga.Saga;
import dev.muster.workflows.saga.SagaHistory;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the branches of the current step during a {@link Transition}. The workflow keeps one position: its own saga
 * waits at the step as it would for a reply, and learns the outcome when all branches are resolved.
 *
 * <p>Once a branch has failed, or the step itself, no further branch starts and those in progress are aborted. Each of
 * them resolves its outcome and compensates itself. The saga then compensates the step, which runs this class again for
 * the completed branches, in reverse order.
 */
final class FanOut<P> {
    private final Transition<P> transition;
    private final WorkflowContext<P> context;
    private final Saga saga;
    private final BranchRun.Owner<P> owner;
    private final boolean isCompensation;
    private final List<BranchRun<P>> active = new ArrayList<>();
    private final List<CompletedBranch> completed;
    private int started;
    private boolean isIncomplete;

    FanOut(Transition<P> transition, FanOutState stored) {
        SagaProgress progress = transition.main().progress();
        this.transition = transition;
        this.context = transition.context();
        this.saga = transition.main().saga();
        this.owner = new BranchRun.Owner<>(
                transition.main(), progress.step(), progress.turn(), stored.pass(), stored.keys());
        this.isCompensation = progress.phase() == SagaPhase.UNDOING;
        this.completed = new ArrayList<>(stored.completed());
        this.started = stored.started();
        this.isIncomplete = stored.isIncomplete();
        stored.active().forEach(this::addBranch);
    }

    List<BranchRun<P>> active() {
        return List.copyOf(active);
    }

    boolean hasCompletedLimitedBranch() {
        return completed.stream()
                .map(branch -> owner.keys().get(branch.index()))
                .anyMatch(key ->
                        context.definition().findBranch(owner.step(), key).limit(false) != null
                                && !transition.standingBranches().hadNoEffect(owner.step(), key));
    }

    private BranchRun<P> addBranch(ActiveBranch stored) {
        BranchRun<P> branch = new BranchRun<>(
                owner,
                stored,
                context.definition().findBranch(owner.step(), owner.keys().get(stored.index())),
                transition.before().currentDecisions());
        active.add(branch);
        transition.onBranchAdded(branch);
        return branch;
    }

    /**
     * Runs branches until all have to wait. Returns true if the step has ended, in which case the saga has moved on.
     */
    boolean advance() {
        do {
            propagateFailure();
            for (BranchRun<P> branch : active()) {
                while (branch.saga().shouldRunStepFunction()) {
                    transition.runStepFunction(branch);
                    propagateFailure();
                }
            }
            removeFinishedBranches();
        } while (active.stream().anyMatch(branch -> branch.saga().shouldRunStepFunction()) || startNextBranch());

        storeInSaga();
        if (!active.isEmpty()) {
            reportPendingBranches();
        } else if (isCompensation || (started == owner.keys().size() && !isIncomplete)) {
            if (!isCompensation) {
                transition.standingBranches().clear(owner.step());
                if (endsPassWithChild()) {
                    transition.onLastingEffect();
                }
            }
            saga.onStepSucceeded(owner.turn(), context.nowMillis());
        } else {
            completed.forEach(this::recordIfStanding);
            saga.onBranchesFailed(context.nowMillis());
        }
        return active.isEmpty();
    }

    /** A child in a loop cannot be undone once its pass is over. */
    private boolean endsPassWithChild() {
        return saga.flow().isHeldByParent()
                && context.definition().find(owner.step()) != null
                && context.definition().graph().isRepeatable(owner.step())
                && completed.stream().anyMatch(branch -> !branch.childType().isEmpty());
    }

    private void recordIfStanding(CompletedBranch branch) {
        if (!saga.canContinue() || !branch.childType().isEmpty()) {
            return;
        }
        String key = owner.keys().get(branch.index());
        if (owner.hadUndo(branch.index())) {
            transition.standingBranches().onCompensated(owner.step(), key);
        } else {
            transition.standingBranches().record(owner.step(), key);
        }
    }

    /** Treats the step as completed or compensated without waiting for the branches in progress. */
    void abandon() {
        active.forEach(branch -> branch.saga().onStepSucceeded(branch.progress().turn(), context.nowMillis()));
        active.clear();
        storeInSaga();
        saga.onStepSucceeded(owner.turn(), context.nowMillis());
    }

    /** Returns whether all branches have been started, and none has ended without effect or is being compensated. */
    boolean canSucceed() {
        return !isIncomplete
                && started == owner.keys().size()
                && active.stream()
                        .map(branch -> branch.progress().phase())
                        .allMatch(phase -> phase == SagaPhase.RUNNING || phase == SagaPhase.DONE);
    }

    void assumeSuccess() {
        active.forEach(branch -> completed.add(new CompletedBranch(branch.index(), branch.childType())));
        abandon();
    }

    private void storeInSaga() {
        List<ActiveBranch> stored = active.stream()
                .map(branch -> branch.toStored(context.nowMillis()))
                .toList();
        saga.setFlow(saga.flow()
                .withFanOut(
                        owner.step(),
                        new FanOutState(owner.pass(), owner.keys(), started, stored, completed, isIncomplete)));
    }

    /** Fails the step if a branch has failed, and aborts the branches if the step has. */
    private void propagateFailure() {
        if (isCompensation) {
            return;
        }
        for (BranchRun<P> branch : active) {
            if (!saga.isFailing() && branch.saga().isFailing()) {
                SagaHistory.Failure failure = branch.saga().failure();
                transition.onStepFailedBy(branch, describe(branch, "").length());
                saga.fail(failure.cause(), describe(branch, failure.reason()), context.nowMillis());
            }
        }
        for (BranchRun<P> branch : active) {
            if (saga.isFailing()
                    && !branch.saga().isFailing()
                    && branch.progress().phase() == SagaPhase.RUNNING) {
                SagaHistory.Failure failure = saga.failure();
                transition.withdrawUnsentCall(branch);
                if (wouldCompensateUnsentCall(branch)) {
                    branch.saga().failWithoutEffect(failure.cause(), failure.reason(), context.nowMillis());
                } else {
                    branch.saga().fail(failure.cause(), failure.reason(), context.nowMillis());
                }
                if (branch.hasChild()) {
                    abortChild(branch);
                }
            }
        }
    }

    /** A child that another try may leave out has to report its result if its last step succeeds. */
    private void abortChild(BranchRun<P> branch) {
        boolean mayComplete = !branch.isCompensatedByChild()
                || (saga.canContinue() && transition.standingBranches().mayBeLeftOut(owner.step(), branch.key()));
        if (!mayComplete) {
            branch.onChildAborted();
        }
        transition.undoChild(branch, mayComplete);
    }

    /** A call that was returned in this transition starts only after the commit. */
    private static boolean wouldCompensateUnsentCall(BranchRun<?> branch) {
        return branch.action() instanceof StepAction.Call
                && !branch.progress().isUnclear()
                && branch.definition().toPolicy().canUndoUnknownOutcome();
    }

    private static String describe(BranchRun<?> branch, String reason) {
        return branch.key().isEmpty() ? reason : "[" + branch.path() + "] " + reason;
    }

    private void removeFinishedBranches() {
        for (BranchRun<P> branch : active()) {
            SagaProgress progress = branch.progress();
            if (progress.isFinished()) {
                active.remove(branch);
                isIncomplete |= progress.phase() == SagaPhase.UNDONE;
                if (!progress.done().isEmpty()) {
                    completed.add(new CompletedBranch(branch.index(), branch.childType()));
                }
            }
        }
    }

    private boolean startNextBranch() {
        StepDefinition<P, ?> step = context.definition().find(owner.step());
        Branches<P> branches = step == null ? null : step.branches();
        if (active.size() >= (branches == null ? 1 : branches.concurrency())) {
            return false;
        }
        if (isCompensation && !completed.isEmpty()) {
            CompletedBranch last = completed.remove(completed.size() - 1);
            recordIfStanding(last); // A release may have added or removed its compensation in the meantime.

            SagaProgress done = SagaProgress.completed(
                    StepRun.pathOf(owner.step(), owner.keys().get(last.index())));
            SagaHistory.Failure failure = saga.failure();
            addBranch(new ActiveBranch(last.index(), done, Long.MAX_VALUE, last.childType(), false))
                    .saga()
                    .fail(failure.cause(), failure.reason(), context.nowMillis());
            return true;
        }
        if (!isCompensation && !saga.isFailing() && started < owner.keys().size()) {
            addBranch(new ActiveBranch(started++, SagaProgress.NOT_STARTED, Long.MAX_VALUE, "", false))
                    .saga()
                    .start(context.nowMillis());
            return true;
        }
        return false;
    }

    private void reportPendingBranches() {
        int failures = 0;
        boolean isStuck = false;
        String lastFailure = "";
        for (BranchRun<P> branch : active) {
            SagaProgress progress = branch.progress();
            failures += progress.failures();
            boolean onlyWaits = progress.waitsForLimit() && progress.failures() == 0;
            if (!isStuck && !progress.trouble().isEmpty() && (!onlyWaits || lastFailure.isEmpty())) {
                isStuck = progress.isStuck();
                lastFailure = describe(branch, progress.trouble());
            }
        }
        saga.onBranchesPending(failures, lastFailure, isStuck);
    }
}
