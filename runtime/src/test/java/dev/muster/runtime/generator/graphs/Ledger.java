package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.generator.PlannedFailure;
import dev.muster.runtime.generator.graphs.Graph.Kind;
import dev.muster.runtime.generator.graphs.Graph.Release;
import dev.muster.runtime.generator.graphs.Graph.Shape;
import dev.muster.runtime.generator.graphs.Graph.Step;
import dev.muster.runtime.generator.graphs.Graph.Task;
import dev.muster.runtime.generator.graphs.GraphWorkflow.Plan;
import dev.muster.workflows.saga.SagaProgress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Records what the generated workflows do to the outside world, and checks each action as it arrives. */
final class Ledger {
    /** The signals that have reached an ordinary handler, because the running release had no step for them. */
    final Set<Integer> handledSignals = new HashSet<>();

    private final long seed;
    private final Severity severity;
    private final Map<String, String> bodies = new HashMap<>();
    private final List<Graph> graphs;
    private final double refusalRate;
    private final double throwRate;
    private final Map<String, Run> runs = new LinkedHashMap<>();
    private final Map<String, Operation> operations = new HashMap<>();
    private final Map<String, Operation> byKey = new HashMap<>();
    private final Map<String, Integer> evaluations = new HashMap<>();

    /** The identity of each compensation, by the key of the action that it reverses. */
    private final Map<String, String> compensations = new HashMap<>();

    private final List<Kept> trails = new ArrayList<>();
    private final Set<Enum<?>> reached = new LinkedHashSet<>();
    private int effectCount;
    private boolean isRepaired;
    private String violation;

    /**
     * One call of a {@code keep} function. A plan holds only the index of its latest entry, so it has a constant size,
     * and the entries that a stored plan leads to are those whose transition has committed.
     *
     * @param subject the id of an operation, or the visit to a step that took a signal
     * @param signal the number of that signal; -1 for an operation
     */
    record Kept(int previous, String subject, int signal) {}

    /** What can go wrong in a seed. */
    enum Severity {
        FAULTS,
        /**
         * The kit injects no faults, so nothing may be slow. Services, code, operators and releases still interfere.
         */
        RESTARTS_ONLY,
        FAULTLESS
    }

    Ledger(long seed, List<Graph> graphs, Severity severity) {
        this.severity = severity;
        this.isRepaired = severity == Severity.FAULTLESS;
        this.seed = seed;
        this.graphs = graphs;
        Dice dice = dice("rates");
        refusalRate = isRepaired ? 0 : dice.pick(List.of(0.0, 0.04, 0.15));
        throwRate = dice.pick(List.of(0.0, 0.0, 0.02, 0.08));
    }

    Severity severity() {
        return severity;
    }

    Dice dice(String subject) {
        return new Dice(seed, subject);
    }

    Graph graphOf(int level) {
        return graphs.get(level);
    }

    /** Records a violation of {@code rule} unless it holds. Only the first violation is kept. */
    void require(boolean holds, String rule, Object... subjects) {
        if (!holds && violation == null) {
            violation = rule + ": " + Arrays.toString(subjects);
        }
    }

    void throwIfViolated() {
        if (violation != null) {
            throw new AssertionError(violation);
        }
    }

    void countIf(boolean isReached, Enum<?> path) {
        if (isReached) {
            reached.add(path);
        }
    }

    void count(GraphPath path) {
        reached.add(path);
    }

    Set<Enum<?>> reachedPaths() {
        return reached;
    }

    /** Ends all outages and fixes all broken functions. */
    void repair() {
        isRepaired = true;
    }

    boolean isRepaired() {
        return isRepaired;
    }

    Collection<Run> runs() {
        return runs.values();
    }

    Run runOf(Plan plan) {
        return runs.computeIfAbsent(plan.run(), name -> new Run(name, plan.level(), graphOf(plan.level())));
    }

    /** Returns an operation, or null if no function has been evaluated for it. */
    Operation findOperation(String id) {
        return operations.get(id);
    }

    Operation operationOf(Plan plan, Step step, Task task, String item) {
        return operations.computeIfAbsent(Operation.idOf(plan.run(), step, task, item, plan.pass()), id -> {
            Operation operation = new Operation(id, runOf(plan), step, task, item, plan.pass(), plan.round());
            operation.isRefused = dice("refusal " + id).chance(refusalRate * scaleFor(step));
            operation.run.operations.add(operation);
            return operation;
        });
    }

    /** Scales a failure rate, so that a large fan-out has a chance to complete. */
    static double scaleFor(Step step) {
        return step.items.size() >= GraphGenerator.LARGE_FAN_OUT ? 0.1 : 1;
    }

    /** Returns the result of the condition of a step or branch, which is the same for each evaluation in a pass. */
    boolean holdsCondition(String subject) {
        return dice("condition " + subject).chance(0.6);
    }

    String choiceOf(String run, Step step, int pass) {
        if (step.shape == Shape.LOOP_END) {
            return step.targets.get(pass < step.passLimit ? 0 : 1);
        }
        return dice("choice " + visitOf(run, step, pass)).pick(step.targets);
    }

    static String visitOf(String run, Step step, int pass) {
        return run + "." + step.name + "@" + pass;
    }

    /** Makes some user functions throw, either for their first evaluations or until the repair. */
    void throwIfPlanned(Step step, String site) {
        Dice dice = dice("throw " + site);
        if (!isRepaired
                && dice.chance(throwRate * scaleFor(step))
                && evaluations.merge(site, 1, Integer::sum) <= dice.pick(List.of(1, 1, 2, Integer.MAX_VALUE))) {
            count(GraphPath.USER_FUNCTION_THREW);
            throw new PlannedFailure();
        }
    }

    int addToTrail(Plan plan, String subject, int signal) {
        trails.add(new Kept(plan.trail(), subject, signal));
        return trails.size() - 1;
    }

    List<Kept> trailOf(Plan plan) {
        List<Kept> trail = new ArrayList<>();
        for (int index = plan.trail(); index >= 0; index = trails.get(index).previous()) {
            trail.add(trails.get(index));
        }
        return trail;
    }

    void onEvaluated(Operation operation) {
        Run run = operation.run;
        SagaProgress stored = run.progress();
        // The function of a branch that stands is evaluated only to compare its requests. onEffect checks that.
        if (!operation.isEvaluated
                && run.id != null
                && standingInRound(operation).findAny().isEmpty()) {
            boolean isLeavingStep = run.state.flowOrEmpty().detour() != null
                    && stored.step().equals(operation.step.name)
                    && run.plan().pass() == operation.pass;
            require(
                    stored.undoBecause().isEmpty() && !isLeavingStep,
                    "Nothing may start after a failure has been stored",
                    operation,
                    run);
        }
        operation.isEvaluated = true;
    }

    /** Records that a call, a request or the start of a child has arrived. */
    void onArrival(Operation operation) {
        if (operation.hasArrived) {
            return;
        }
        operation.hasArrived = true;
        if (operation.step.shape == Shape.FOR_EACH) {
            long open = operation.run.operations.stream()
                    .filter(other -> other.step.name.equals(operation.step.name) && other.pass == operation.pass)
                    .filter(other -> other.hasArrived && !other.isAnswered && !other.run.isOverridden(other))
                    .count();
            countIf(open > 1 && open == operation.step.concurrency, GraphPath.CONCURRENCY_LIMIT_REACHED);
            require(open <= operation.step.concurrency, "The concurrency limit must hold", operation, open);
        }
    }

    void onBody(Operation operation, String key, String body) {
        operation.run.callCount++;
        String first = bodies.putIfAbsent(key, body);
        require(
                first == null || first.equals(body),
                "All attempts under one key must have the same body",
                operation,
                operation.run);
        countIf(
                first != null && !first.startsWith(operation.run.plan().trail() + " "),
                GraphPath.CALL_REPEATED_AFTER_PLAN_CHANGED);
    }

    void onCall(Operation operation, String key) {
        onArrival(operation);
        require(
                operation.key == null || operation.key.equals(key),
                "All attempts in one pass must have the same key",
                operation);
        operation.key = key;
        Operation owner = byKey.computeIfAbsent(key, any -> operation);
        require(owner.equals(operation), "Each pass and item must have its own key", operation, owner);
        countIf(operation.effectNumber > 0, GraphPath.CALL_REPEATED_AFTER_EFFECT);
    }

    /** Applies a call, unless the service has seen its key before or has been told to cancel it. */
    void applyCall(Operation operation, String key) {
        if (operation.effectNumber == 0 && !operation.isRefused) {
            if (compensations.containsKey(key)) {
                count(GraphPath.CALL_ARRIVED_AFTER_ITS_COMPENSATION);
            } else {
                onEffect(operation);
            }
        }
    }

    private static Stream<Operation> standingInRound(Operation operation) {
        return operation.run.operations.stream()
                .filter(other ->
                        other.path().equals(operation.path()) && other.round == operation.round && other.isInEffect());
    }

    void onEffect(Operation operation) {
        require(operation.effectNumber == 0, "A step must take effect only once in a pass", operation);
        // A call whose compensation an operator has skipped may take effect after that of a later pass.
        require(
                standingInRound(operation)
                        .allMatch(
                                other -> operation.run.isOverridden(other.pass <= operation.pass ? other : operation)),
                "An effect that stands must not be repeated",
                operation,
                operation.run);
        operation.effectNumber = ++effectCount;
        countIf(operation.pass > 1 && operation.step.isInLoop, GraphPath.EFFECT_IN_LATER_PASS);
    }

    /**
     * Applies a compensation.
     *
     * @param latest the operation of the compensated task and item, but in the pass at which the plan is now
     * @param identity the idempotency key of a call, or a unique text for a request that an entity has committed
     */
    void onCompensation(Operation latest, String originalKey, String identity) {
        Run run = latest.run;
        String earlier = compensations.putIfAbsent(originalKey, identity);
        if (earlier != null) {
            require(earlier.equals(identity), "A compensation must take effect only once", latest);
            return;
        }
        require(!byKey.containsKey(identity), "A compensation must have its own key", latest);
        byKey.put(identity, latest);
        Operation original = latest.task.kind() == Kind.CALL ? byKey.get(originalKey) : findLatestEffect(latest);
        if (original == null || !original.isInEffect()) {
            Task declared = run.graph.isChanged(latest.step.name, Change.REMOVE_UNDO)
                    ? run.graph.find(Release.FIRST, latest.step.name).tasks.stream()
                            .filter(task -> task.name().equals(latest.task.name()))
                            .findFirst()
                            .orElseThrow()
                    : latest.task;
            countIf(declared.undoesEvenIfUnknown(), GraphPath.COMPENSATED_WITHOUT_KNOWN_EFFECT);
            require(
                    run.attemptedPaths.contains(latest.path())
                            && (declared.undoesEvenIfUnknown()
                                    || run.skipsOf(latest.path()).anyMatch(skip -> skip.firstPass <= latest.pass)),
                    "Only what has taken effect may be compensated",
                    latest,
                    run);
            return;
        }
        require(isSameTaskAndItem(original, latest), "A compensation must get the key of its own call", latest);
        original.isCompensated = true;
        countIf(original.step.shape == Shape.FOR_EACH, GraphPath.ITEM_COMPENSATED);
        countIf(original.step.items.size() >= GraphGenerator.LARGE_FAN_OUT, GraphPath.LARGE_FAN_OUT_COMPENSATED);
        requireReverseOrder(original);
    }

    private void requireReverseOrder(Operation compensated) {
        Run run = compensated.run;
        for (Operation other : run.operations) {
            boolean isLater =
                    other.effectNumber > compensated.effectNumber && !other.step.name.equals(compensated.step.name);
            if (isLater && other.needsCompensation()) {
                require(run.isOverridden(other), "Steps must be compensated in reverse order", compensated, other);
            }
        }
    }

    private static Operation findLatestEffect(Operation latest) {
        return latest.run.operations.stream()
                .filter(other -> isSameTaskAndItem(other, latest) && other.isInEffect())
                .reduce((first, second) -> second)
                .orElse(null);
    }

    private static boolean isSameTaskAndItem(Operation first, Operation second) {
        return second.id.startsWith(first.id.substring(0, first.id.lastIndexOf('#') + 1));
    }
}
