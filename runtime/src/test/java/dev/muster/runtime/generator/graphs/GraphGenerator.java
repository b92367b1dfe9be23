package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.generator.graphs.Graph.Kind;
import dev.muster.runtime.generator.graphs.Graph.Shape;
import dev.muster.runtime.generator.graphs.Graph.Step;
import dev.muster.runtime.generator.graphs.Graph.Task;
import dev.muster.sharding.UndoContext.Cause;
import dev.muster.sharding.WorkflowStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Builds one random graph. Every edge leads forward, except those that lead back to a counter step. */
final class GraphGenerator {
    /** The signal types below this number belong to one {@code waitFor} step each, and the others are shared. */
    static final int FIRST_SHARED_SIGNAL = 2;

    static final int LARGE_FAN_OUT = 40;

    private final Dice dice;
    private final int level;
    private final List<Step> steps = new ArrayList<>();
    private boolean needsLargeFanOut;
    private int ownSignals;
    private int passes;

    GraphGenerator(Dice dice, int level, boolean hasLargeFanOut) {
        this.dice = dice;
        this.level = level;
        this.needsLargeFanOut = hasLargeFanOut;
    }

    Graph generate(boolean hasDeadlines) {
        for (int left = level == 0 ? dice.between(2, 5) : dice.between(1, 4 - level); left > 0; left--) {
            if (dice.chance(0.2)) {
                addLoop();
            } else if (dice.chance(0.05)) {
                addLoopThatNeverWaits();
            } else {
                addWork(false);
            }
        }
        steps.forEach(this::addForwardEdges);
        if (!hasDeadlines) {
            steps.forEach(step -> step.deadline = null);
            steps.forEach(step -> step.detours.remove(Cause.TIMED_OUT));
        }
        Change change = dice.pick(Stream.of(Change.values())
                .filter(kind -> !placesFor(kind).isEmpty())
                .toList());
        int place = dice.pick(placesFor(change));
        return new Graph(steps, change.apply(steps, place), change, place, dice.chance(0.5));
    }

    private List<Integer> placesFor(Change change) {
        return IntStream.range(0, steps.size())
                .filter(index -> change.appliesTo(steps, index, level))
                .boxed()
                .toList();
    }

    private Step add(Shape shape, boolean isInLoop) {
        Step step = new Step("s" + steps.size(), shape);
        step.isInLoop = isInLoop;
        steps.add(step);
        return step;
    }

    private void addLoop() {
        Step counter = add(Shape.COUNTER, true);
        for (int left = dice.between(1, 2); left > 0; left--) {
            addWork(true);
        }
        endLoop(counter, level == 0 && dice.chance(0.08) ? 12 : dice.between(2, 3));
    }

    private void addLoopThatNeverWaits() {
        endLoop(add(Shape.COUNTER, true), level == 0 ? dice.pick(List.of(5, 100, 600)) : 20);
    }

    private void endLoop(Step counter, int count) {
        Step end = add(Shape.LOOP_END, true);
        passes += count;
        end.passLimit = passes;
        counter.beginsRound = true;
        if (count <= 3 && dice.chance(0.5)) {
            Step wayBack = add(Shape.SINGLE, true);
            wayBack.tasks.add(newTask("", true, true));
            wayBack.isWayBack = true;
            wayBack.next = counter.name;
            end.targets.add(wayBack.name);
        } else {
            end.targets.add(counter.name);
        }
    }

    private void addWork(boolean isInLoop) {
        Step counter = dice.chance(0.15) ? add(Shape.COUNTER, isInLoop) : null;
        boolean isLarge = needsLargeFanOut && !isInLoop;
        needsLargeFanOut &= !isLarge;
        Step step = add(isLarge ? Shape.FOR_EACH : pickShape(), isInLoop);
        switch (step.shape) {
            case SINGLE -> step.tasks.add(newTask("", isInLoop, true));
            case PARALLEL ->
                IntStream.range(0, dice.between(1, 3))
                        .forEach(index -> step.tasks.add(newTask("b" + index, isInLoop, true)));
            case FOR_EACH -> addItems(step, isLarge);
            case WAIT -> {
                step.signals.put(ownSignals++, null);
                step.keepsSignal = dice.chance(0.8);
            }
            case WAIT_FOR_ANY ->
                IntStream.range(0, dice.between(1, 3))
                        .forEach(index -> step.signals.put(FIRST_SHARED_SIGNAL + dice.between(0, 2), null));
            case CHOICE, COUNTER, LOOP_END -> {
                return;
            }
        }
        step.isConditional = dice.chance(0.2);
        if (dice.chance(counter == null ? 0.25 : 0.7)) {
            step.deadline = Duration.ofMillis(dice.pick(List.of(30, 500, 5000, 100_000)));
        }
        if (counter != null) {
            passes++;
            counter.passLimit = passes + 4;
            step.isRetriedByDetour = true;
            addDetours(step, 0.8, List.of(counter.name));
        }
    }

    private Shape pickShape() {
        Shape shape = dice.pick(List.of(
                Shape.SINGLE,
                Shape.SINGLE,
                Shape.SINGLE,
                Shape.SINGLE,
                Shape.PARALLEL,
                Shape.PARALLEL,
                Shape.FOR_EACH,
                Shape.FOR_EACH,
                Shape.WAIT,
                Shape.WAIT_FOR_ANY,
                Shape.WAIT_FOR_ANY,
                Shape.CHOICE));
        return shape == Shape.WAIT && ownSignals == FIRST_SHARED_SIGNAL ? Shape.WAIT_FOR_ANY : shape;
    }

    private void addItems(Step step, boolean isLarge) {
        Task task = newTask("", step.isInLoop, !isLarge);
        int count = isLarge ? dice.between(LARGE_FAN_OUT, 80) : dice.between(0, task.kind() == Kind.CHILD ? 3 : 5);
        step.tasks.add(task);
        step.concurrency = dice.between(1, isLarge ? 12 : 3);
        IntStream.range(0, count).forEach(index -> step.items.add("i" + index));
    }

    private Task newTask(String name, boolean isInLoop, boolean mayBeChild) {
        Kind kind = mayBeChild && dice.chance(List.of(0.22, 0.15, 0.0).get(level))
                ? Kind.CHILD
                : dice.pick(List.of(Kind.ASK, Kind.ASK, Kind.CALL, Kind.CALL, Kind.CALL, Kind.PAUSE, Kind.NOTHING));
        boolean hasUndo = (kind == Kind.ASK || kind == Kind.CALL) && !isInLoop && dice.chance(0.8);
        return new Task(
                name,
                kind,
                hasUndo ? dice.pick(List.of(Kind.ASK, Kind.CALL)) : null,
                kind == Kind.NOTHING || (kind != Kind.PAUSE && dice.chance(0.6)),
                hasUndo && kind == Kind.CALL && dice.chance(0.35),
                !name.isEmpty() && dice.chance(0.15),
                dice.between(1, 4));
    }

    private void addForwardEdges(Step step) {
        List<String> later = new ArrayList<>();
        steps.stream()
                .skip(steps.indexOf(step) + 1L)
                .filter(other -> !other.isWayBack)
                .limit(3)
                .forEach(other -> later.add(other.name));
        if (later.size() < 3) {
            later.add(WorkflowStep.END);
        }
        if (step.shape == Shape.LOOP_END) {
            step.targets.add(later.get(0));
        } else if (step.shape == Shape.CHOICE) {
            step.targets.addAll(List.of(later.get(0), dice.pick(later)));
        } else if (step.shape != Shape.COUNTER && !step.isWayBack) {
            step.next = dice.chance(0.1) ? dice.pick(later) : null;
            addDetours(step, dice.chance(0.35) ? 0.7 : 0, later);
            if (step.shape == Shape.WAIT_FOR_ANY) {
                step.signals.replaceAll((type, none) -> dice.chance(0.4) ? dice.pick(later) : null);
            }
        }
    }

    private void addDetours(Step step, double rate, List<String> targets) {
        for (Cause cause : List.of(Cause.REFUSED, Cause.RETRIES_EXHAUSTED, Cause.TIMED_OUT)) {
            boolean isPossible = cause == Cause.TIMED_OUT ? step.deadline != null : !step.tasks.isEmpty();
            if (isPossible && dice.chance(rate)) {
                step.detours.putIfAbsent(cause, dice.pick(targets));
            }
        }
    }
}
