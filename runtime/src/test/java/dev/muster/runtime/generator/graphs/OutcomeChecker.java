package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.generator.graphs.Graph.Kind;
import dev.muster.runtime.generator.graphs.Graph.Shape;
import dev.muster.runtime.generator.graphs.Graph.Step;
import dev.muster.runtime.generator.graphs.Graph.Task;
import dev.muster.runtime.generator.graphs.Ledger.Kept;
import dev.muster.sharding.UndoContext.Cause;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks the effects that one finished run has left. An undone run must have compensated all that it can. For a
 * completed run, there must be a path through the graph on which each step has either taken effect in full, or has been
 * compensated and left by a detour, and nothing may have happened off that path.
 */
final class OutcomeChecker {
    private final Ledger ledger;
    private final Run run;
    private final List<SentSignal> signals;

    /** The number of the signal, or -1, for everything that the final plan has kept. */
    private final Map<String, Integer> kept = new HashMap<>();

    /** The visits that have left a trace, all of which the path must include. */
    private final Set<String> observedVisits = new HashSet<>();

    private final Set<String> deadEnds = new HashSet<>();

    OutcomeChecker(Ledger ledger, Run run, List<SentSignal> signals) {
        this.ledger = ledger;
        this.run = run;
        this.signals = signals;
    }

    void check(Set<Integer> usedSignals) {
        List<Kept> trail = ledger.trailOf(run.plan());
        trail.forEach(entry -> checkKept(entry, usedSignals));
        List<String> lines = run.plan().lines();
        for (int index = 0; index < trail.size() && !lines.isEmpty(); index++) {
            ledger.require(
                    lines.get(lines.size() - 1 - index).equals(trail.get(index).subject()),
                    "A large plan must be stored as it was kept",
                    run);
        }
        ledger.count(run.isDone() ? GraphPath.DONE : GraphPath.UNDONE);
        ledger.countIf(run.isDone() && run.level == 2, GraphPath.GRANDCHILD_DONE);
        countRelease();
        if (!run.isDone()) {
            run.operations.forEach(this::requireCompensated);
        } else if (!run.mayBeRerouted()) {
            requirePath();
        }
    }

    private void countRelease() {
        if (run.hasMetFirstRelease && run.hasMetLaterRelease) {
            ledger.countIf(run.graph.change() == Graph.Change.ADD, GraphPath.RUN_CROSSED_ADDED_STEP_RELEASE);
            ledger.countIf(run.graph.change() == Graph.Change.REORDER, GraphPath.RUN_CROSSED_REORDERING_RELEASE);
            ledger.countIf(run.graph.change() == Graph.Change.REMOVE, GraphPath.RUN_CROSSED_REMOVING_RELEASE);
        }
    }

    private void checkKept(Kept entry, Set<Integer> usedSignals) {
        ledger.require(
                kept.put(entry.subject(), entry.signal()) == null || run.mayBeRerouted(),
                "A step must be kept only once in a pass",
                entry);
        if (entry.signal() < 0) {
            return;
        }
        SentSignal signal = signals.get(entry.signal());
        ledger.require(usedSignals.add(entry.signal()), "A signal must count only once", signal, entry);
        ledger.require(!signal.isRejected, "A rejected signal must not count", signal, entry);
        ledger.count(run.level == 0 ? GraphPath.SIGNAL_USED : GraphPath.SIGNAL_USED_BY_CHILD);
        ledger.countIf(signal.run != null && signal.isEarly, GraphPath.EARLY_SIGNAL_USED);
        ledger.countIf(signal.run == null, GraphPath.SIGNAL_BEFORE_START_USED);
        ledger.countIf(
                run.graph.steps().stream()
                                .filter(step -> step.signals.containsKey(signal.type))
                                .count()
                        > 1,
                GraphPath.SHARED_SIGNAL_USED);
    }

    /** A child in a loop is released after its pass, so it stays completed. */
    private void requireCompensated(Operation operation) {
        boolean isReleasedChild = operation.child != null && operation.step.isInLoop;
        ledger.require(
                !needsCompensation(operation) || isReleasedChild || run.isOverriddenAt(operation.step.name),
                "An undone workflow must have compensated everything",
                operation,
                run);
    }

    private static boolean needsCompensation(Operation operation) {
        return operation.isInEffect() && (operation.task.undoKind() != null || operation.child != null);
    }

    private void requirePath() {
        for (Operation operation : run.operations) {
            if ((operation.hasArrived || kept.containsKey(operation.id)) && !isOptional(operation.step.name)) {
                observedVisits.add(Ledger.visitOf(run.name, operation.step, operation.pass));
            }
        }
        kept.forEach((visit, signal) -> {
            if (signal >= 0 && !isOptional(visit.substring(run.name.length() + 1, visit.lastIndexOf('@')))) {
                observedVisits.add(visit);
            }
        });
        ledger.require(
                findPath(run.graph.steps().get(0).name, 0, 0),
                "A completed workflow must have had the effects of one path",
                run,
                run.plan(),
                run.operations,
                kept);
    }

    private boolean isOptional(String step) {
        return run.isOverriddenAt(step) || (run.hasMetLaterRelease && run.graph.isAffectedByChange(step));
    }

    /** Returns whether a path from this step to the end explains the visits that are not yet {@code explained}. */
    private boolean findPath(String from, int firstPass, int explained) {
        Step step = run.graph.find(from);
        int pass = firstPass;
        while (step != null && (step.shape == Shape.COUNTER || !step.targets.isEmpty())) {
            if (step.shape == Shape.COUNTER && pass++ >= step.passLimit) {
                return false;
            }
            ledger.countIf(step.shape == Shape.CHOICE, GraphPath.CHOICE_MADE);
            step = run.graph.find(
                    step.shape == Shape.COUNTER ? run.graph.successorOf(step) : ledger.choiceOf(run.name, step, pass));
        }
        if (step == null) {
            return pass == run.plan().pass() && explained == observedVisits.size();
        }
        return pass <= run.plan().pass()
                && deadEnds.add(step.name + " " + pass + " " + explained)
                && findPathThrough(step, pass, explained);
    }

    private boolean findPathThrough(Step step, int pass, int explained) {
        String visit = Ledger.visitOf(run.name, step, pass);
        boolean isConditionFalse = step.isConditional && !ledger.holdsCondition(visit);
        if (isConditionFalse && findPath(run.graph.successorOf(step), pass, explained)) {
            ledger.count(GraphPath.CONDITION_FALSE);
            return true;
        }
        // A step whose condition is false can still miss its deadline, if that condition throws at first.
        int nowExplained = explained + (observedVisits.contains(visit) && !isConditionFalse ? 1 : 0);
        String successor = isConditionFalse ? null : findSuccessorIfSucceeded(step, pass);
        if (successor != null && findPath(successor, pass, nowExplained)) {
            ledger.countIf(step.items.size() >= GraphGenerator.LARGE_FAN_OUT, GraphPath.LARGE_FAN_OUT_DONE);
            return true;
        }
        for (Map.Entry<Cause, String> detour : step.detours.entrySet()) {
            if (mayHaveFailed(step, pass, detour.getKey()) && findPath(detour.getValue(), pass, nowExplained)) {
                ledger.countIf(detour.getKey() == Cause.REFUSED, GraphPath.DETOUR_AFTER_REFUSAL);
                ledger.countIf(detour.getKey() == Cause.TIMED_OUT, GraphPath.DETOUR_AFTER_TIMEOUT);
                ledger.countIf(detour.getKey() == Cause.RETRIES_EXHAUSTED, GraphPath.DETOUR_AFTER_EXHAUSTED_RETRIES);
                return true;
            }
        }
        return false;
    }

    /** Returns the step that follows a success, or null if the step has not taken effect in full. */
    private String findSuccessorIfSucceeded(Step step, int pass) {
        String usual = run.graph.successorOf(step);
        Integer signal = kept.get(Ledger.visitOf(run.name, step, pass));
        if (signal != null) {
            String target = step.signals.get(signals.get(signal).type);
            return target == null ? usual : target;
        }
        if (isOptional(step.name)) {
            // A wait whose signals all have the same target continues there when it is skipped.
            boolean hasOwnSuccessor = step.next != null
                    || step.isConditional
                    || step.signals.isEmpty()
                    || step.signals.containsValue(null);
            return hasOwnSuccessor ? usual : step.signals.values().iterator().next();
        }
        if (step.tasks.isEmpty()) {
            return step.keepsSignal ? null : usual;
        }
        return expectedOperations(step, pass).stream().allMatch(this::hasSucceeded) ? usual : null;
    }

    private boolean hasSucceeded(Operation operation) {
        if (operation == null) {
            return false;
        }
        // An undo gives up on a result that keep fails on, and completes the workflow if that was its last step.
        boolean isKept = !operation.task.keepsResult() || kept.containsKey(operation.id) || run.isUndoRequested;
        return isKept && (operation.isInEffect() || !operation.task.kind().hasOutsideEffect());
    }

    private boolean mayHaveFailed(Step step, int pass, Cause cause) {
        if (isOptional(step.name)) {
            return true;
        }
        List<Operation> started = expectedOperations(step, pass).stream()
                .filter(operation -> operation != null)
                .toList();
        boolean hasCause = cause == Cause.TIMED_OUT
                || started.stream()
                        .anyMatch(operation -> cause == Cause.REFUSED
                                ? operation.isRefused || operation.child != null
                                : operation.task.kind() == Kind.CALL);
        return hasCause
                && !kept.containsKey(Ledger.visitOf(run.name, step, pass))
                && started.stream().noneMatch(OutcomeChecker::needsCompensation);
    }

    /** Returns the operations that a success of the step needs, with null for each that has not been started. */
    private List<Operation> expectedOperations(Step step, int pass) {
        List<Operation> expected = new ArrayList<>();
        for (Task task : step.tasks) {
            for (String item : step.shape == Shape.FOR_EACH ? step.items : List.of("")) {
                String id = Operation.idOf(run.name, step, task, item, pass);
                Operation operation = ledger.findOperation(id);
                if (!task.isConditional() || ledger.holdsCondition(id)) {
                    expected.add(operation);
                } else {
                    ledger.require(operation == null, "A branch whose condition is false must not run", id);
                }
            }
        }
        return expected;
    }
}
