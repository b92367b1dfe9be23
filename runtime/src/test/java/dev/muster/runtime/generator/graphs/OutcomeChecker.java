package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.generator.graphs.Graph.Kind;
import dev.muster.runtime.generator.graphs.Graph.Release;
import dev.muster.runtime.generator.graphs.Graph.Shape;
import dev.muster.runtime.generator.graphs.Graph.Step;
import dev.muster.runtime.generator.graphs.Graph.Task;
import dev.muster.runtime.generator.graphs.Ledger.Kept;
import dev.muster.sharding.UndoContext.Cause;
import dev.muster.sharding.WorkflowStep;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Checks the effects that one finished run has left. An undone run must have compensated all that it can. For a
 * completed run, there must be a path through the graph on which each step has either taken effect in full, or has been
 * compensated and left by a detour, and nothing may have happened off that path. Each step follows one of the releases
 * that the run has met.
 */
final class OutcomeChecker {
    private static final Map<Cause, GraphPath> DETOURS = Map.of(
            Cause.REFUSED,
            GraphPath.DETOUR_AFTER_REFUSAL,
            Cause.TIMED_OUT,
            GraphPath.DETOUR_AFTER_TIMEOUT,
            Cause.RETRIES_EXHAUSTED,
            GraphPath.DETOUR_AFTER_EXHAUSTED_RETRIES);

    private final Ledger ledger;
    private final Run run;
    private final FailureCauses causes;
    private final List<SentSignal> signals;

    /** The number of the signal, or -1, for everything that the final plan has kept. */
    private final Map<String, Integer> kept = new HashMap<>();

    /** The visits that have left a trace, all of which the path must include. */
    private final Set<String> observedVisits = new HashSet<>();

    /** A point in the search for a path, with the number of observed visits that the path so far explains. */
    private record Position(String step, int pass, int explained) {}

    /** The positions found so far, each with the rare paths on the way to it. */
    private final Map<Position, Set<GraphPath>> found = new HashMap<>();

    private final Deque<Position> unexplored = new ArrayDeque<>();

    OutcomeChecker(Ledger ledger, Run run, List<SentSignal> signals, FailureCauses causes) {
        this.causes = causes;
        this.ledger = ledger;
        this.run = run;
        this.signals = signals;
    }

    void check(Set<Integer> usedSignals) {
        List<Kept> trail = ledger.trailOf(run.plan());
        trail.forEach(entry -> checkKept(entry, usedSignals));
        List<String> lines = run.plan().lines();
        ledger.require(
                lines.stream().filter(line -> line.startsWith(run.name)).count()
                        == (lines.isEmpty() ? 0 : trail.size()),
                "A plan must contain only what was committed",
                run);
        for (int index = 0; index < trail.size() && !lines.isEmpty(); index++) {
            ledger.require(
                    lines.get(lines.size() - 1 - index).equals(trail.get(index).subject()),
                    "A large plan must be stored as it was kept",
                    run);
        }
        ledger.count(run.isDone() ? GraphPath.DONE : GraphPath.UNDONE);
        ledger.countIf(run.isDone() && run.level == 2, GraphPath.GRANDCHILD_DONE);
        ledger.countIf(run.releases.size() > 1, run.graph.change());
        if (!run.isDone()) {
            run.operations.forEach(this::requireCompensated);
        } else {
            requirePath();
        }
    }

    private void checkKept(Kept entry, Set<Integer> usedSignals) {
        ledger.require(
                kept.put(entry.subject(), entry.signal()) == null, "A step must be kept only once in a pass", entry);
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
                !operation.needsCompensation() || isReleasedChild || run.isOverridden(operation),
                "An undone workflow must have compensated everything",
                operation,
                run);
    }

    private void requirePath() {
        for (Operation operation : run.operations) {
            if (operation.hasArrived || kept.containsKey(operation.id)) {
                observedVisits.add(Ledger.visitOf(run.name, operation.step, operation.pass));
            }
        }
        kept.forEach((visit, signal) -> {
            if (signal >= 0) {
                observedVisits.add(visit);
            }
        });
        ledger.require(
                findPath(),
                "A completed workflow must have had the effects of one path",
                run,
                run.plan(),
                run.operations,
                kept);
    }

    /** A swap must not change which steps run, so it is checked against the first release alone. */
    private Set<Release> releases() {
        return run.graph.change() == Change.REORDER ? EnumSet.of(Release.FIRST) : run.releases;
    }

    private boolean findPath() {
        releases()
                .forEach(release ->
                        reach(null, new Position(run.graph.stepsOf(release).get(0).name, 0, 0), null));
        while (!unexplored.isEmpty()) {
            Position position = unexplored.remove();
            for (Release release : releases()) {
                Step step = run.graph.find(release, position.step());
                if (step != null) {
                    explore(position, release, step);
                }
            }
        }
        Position end = new Position(WorkflowStep.END, run.plan().pass(), observedVisits.size());
        found.getOrDefault(end, Set.of()).forEach(ledger::count);
        return found.containsKey(end);
    }

    private void reach(Position from, Position to, GraphPath rarePath) {
        Set<GraphPath> paths = new TreeSet<>(found.getOrDefault(from, Set.of()));
        Optional.ofNullable(rarePath).ifPresent(paths::add);
        if (to.pass() <= run.plan().pass() && found.putIfAbsent(to, paths) == null) {
            unexplored.add(to);
        }
    }

    private void explore(Position from, Release release, Step step) {
        int pass = from.pass();
        String usual = Graph.successorOf(run.graph.stepsOf(release), step);
        if (step.shape == Shape.COUNTER) {
            if (pass < step.passLimit) {
                reach(from, new Position(usual, pass + 1, from.explained()), null);
            }
            return;
        }
        String visit = Ledger.visitOf(run.name, step, pass);
        boolean isConditionFalse = step.isRetired || (step.isConditional && !ledger.holdsCondition(visit));
        // A step can be retired between two attempts, as long as none may have had an effect.
        boolean mayHaveArrived = !isConditionFalse
                || (step.isRetired
                        && !kept.containsKey(visit)
                        && run.operations.stream()
                                .noneMatch(operation -> operation.step.name.equals(step.name)
                                        && operation.pass == pass
                                        && (operation.effectNumber > 0 || operation.failedAttempts == 0)));
        int explained = from.explained() + (observedVisits.contains(visit) && mayHaveArrived ? 1 : 0);
        if (isConditionFalse) {
            reach(from, new Position(usual, pass, explained), GraphPath.CONDITION_FALSE);
        } else {
            GraphPath rarePath = step.shape == Shape.CHOICE
                    ? GraphPath.CHOICE_MADE
                    : step.items.size() >= GraphGenerator.LARGE_FAN_OUT ? GraphPath.LARGE_FAN_OUT_DONE : null;
            boolean ranLater = explained > from.explained()
                    && skipsToRetry(step).anyMatch(skip -> skip.lastPass <= pass && skip.firstPass < pass);
            findSuccessorIfSucceeded(step, pass, usual)
                    .ifPresent(target -> reach(
                            from,
                            new Position(target, pass, explained),
                            ranLater ? GraphPath.SKIPPED_STEP_RAN_LATER : rarePath));
        }
        // A step whose condition is false can still be skipped or miss its deadline, if that condition throws at first.
        findTargetsOfSkips(release, step, pass)
                .forEach(target -> reach(from, new Position(target, pass, explained), null));
        if (mayBeCompletedBySkip(step, pass)) {
            reach(from, new Position(usual, pass, from.explained()), null);
        }
        step.detours.forEach((cause, target) -> {
            if (mayHaveFailed(step, pass, cause)) {
                reach(from, new Position(target, pass, explained), DETOURS.get(cause));
            }
        });
    }

    /** Returns the skips of a step that name the counter before it, which leads back to the step. */
    private Stream<Run.Repair> skipsToRetry(Step step) {
        List<String> names = run.graph.steps().stream().map(other -> other.name).toList();
        return run.skipsOf(step.name)
                .filter(skip -> names.contains(skip.target) && names.indexOf(skip.target) < names.indexOf(step.name));
    }

    /** A skip completes a step that may have run, so a way back passes over it. A signal is never assumed. */
    private boolean mayBeCompletedBySkip(Step step, int pass) {
        return skipsToRetry(step)
                .anyMatch(skip -> run.operations.stream()
                        .anyMatch(operation -> operation.step.name.equals(step.name)
                                && operation.pass < pass
                                && skip.mayApplyIn(operation.pass)
                                && (run.attemptedPaths.contains(operation.path())
                                        || !operation.task.kind().hasOutsideEffect())));
    }

    /** A skip leads to the target that it names, or else to the step's only successor. */
    private List<String> findTargetsOfSkips(Release release, Step step, int pass) {
        List<String> declared = run.graph.targetsAfterSuccess(release, step);
        List<String> targets = new ArrayList<>();
        for (Run.Repair repair : run.repairs) {
            if (repair.isSkip
                    && repair.mayApplyIn(pass)
                    && repair.path.equals(step.name)
                    && (repair.target != null || declared.size() == 1)) {
                targets.add(repair.target == null ? declared.get(0) : repair.target);
            }
        }
        return targets;
    }

    /** Returns the step that follows a success, unless the step has not taken effect in full. */
    private Optional<String> findSuccessorIfSucceeded(Step step, int pass, String usual) {
        if (!step.targets.isEmpty()) {
            return Optional.of(ledger.choiceOf(run.name, step, pass));
        }
        Integer signal = kept.get(Ledger.visitOf(run.name, step, pass));
        if (signal != null && !step.signals.isEmpty()) {
            return Optional.of(Objects.requireNonNullElse(step.signals.get(signals.get(signal).type), usual));
        }
        List<String> items = step.shape == Shape.FOR_EACH ? step.items : List.of("");
        boolean hasSucceeded = step.tasks.isEmpty()
                ? !step.keepsSignal
                : step.tasks.stream()
                        .allMatch(task -> items.stream().allMatch(item -> hasSucceeded(step, task, item, pass)));
        return hasSucceeded ? Optional.of(usual) : Optional.empty();
    }

    private boolean hasSucceeded(Step step, Task task, String item, int pass) {
        String id = Operation.idOf(run.name, step, task, item, pass);
        Operation operation = ledger.findOperation(id);
        if (task.isConditional() && !ledger.holdsCondition(id)) {
            ledger.require(
                    operation == null || !(operation.hasArrived || kept.containsKey(id)),
                    "A branch whose condition is false must not run",
                    id);
            return true;
        }
        if (step.shape != Shape.SINGLE && isBranchSkipped(step, task.name() + item, operation, pass)) {
            return true;
        }
        // An undo gives up on a result that keep fails on, and completes the workflow if that was its last step.
        boolean isKept = !task.keepsResult() || kept.containsKey(id) || (run.isUndoRequested && isLast(step, pass));
        return (operation != null
                        && isKept
                        && (operation.isInEffect() || !task.kind().hasOutsideEffect()))
                || run.operations.stream()
                        .anyMatch(earlier -> earlier.id.equals(Operation.idOf(run.name, step, task, item, earlier.pass))
                                && standsUntil(earlier, pass));
    }

    /** A skipped branch counts as completed, so it stands through further tries of a step that has failed. */
    private boolean isBranchSkipped(Step step, String key, Operation operation, int pass) {
        boolean mayStand = (operation == null || !operation.hasArrived)
                && DETOURS.keySet().stream().anyMatch(cause -> causes.explains(run, step.name, cause));
        return run.skipsOf(step.name + "/" + key)
                .anyMatch(
                        skip -> skip.target == null && (skip.mayApplyIn(pass) || (mayStand && skip.firstPass < pass)));
    }

    private boolean isLast(Step step, int pass) {
        return pass == run.plan().pass()
                && run.releases.stream().anyMatch(release -> {
                    Step declared = run.graph.find(release, step.name);
                    return declared != null
                            && Graph.successorOf(run.graph.stepsOf(release), declared)
                                    .equals(WorkflowStep.END);
                });
    }

    private boolean standsUntil(Operation operation, int pass) {
        boolean stands = operation.task.kind() != Kind.CHILD
                && operation.isInEffect()
                && operation.pass < pass
                && operation.step.shape != Shape.SINGLE
                && IntStream.range(operation.pass, pass)
                        .noneMatch(earlier -> hasTakenFullEffect(operation.step, earlier));
        ledger.countIf(stands, GraphPath.EFFECT_STOOD_THROUGH_RETRY);
        return stands;
    }

    /** After such a pass, the next one must run every branch again. */
    private boolean hasTakenFullEffect(Step step, int pass) {
        List<Operation> operations = run.operations.stream()
                .filter(operation -> operation.step.name.equals(step.name) && operation.pass == pass)
                .toList();
        return operations.size() == Math.max(step.tasks.size(), step.items.size())
                && operations.stream().allMatch(Operation::isInEffect);
    }

    private boolean mayHaveFailed(Step step, int pass, Cause cause) {
        return causes.explains(run, step.name, cause)
                && !kept.containsKey(Ledger.visitOf(run.name, step, pass))
                && run.operations.stream()
                        .filter(operation -> operation.step.name.equals(step.name) && operation.pass == pass)
                        .noneMatch(operation -> operation.needsCompensation() && !run.isOverridden(operation));
    }
}
