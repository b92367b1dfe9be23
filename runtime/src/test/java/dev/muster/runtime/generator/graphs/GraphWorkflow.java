package dev.muster.runtime.generator.graphs;

import dev.muster.runtime.generator.graphs.Graph.Kind;
import dev.muster.runtime.generator.graphs.Graph.Release;
import dev.muster.runtime.generator.graphs.Graph.Shape;
import dev.muster.runtime.generator.graphs.Graph.Step;
import dev.muster.runtime.generator.graphs.Graph.Task;
import dev.muster.sharding.ForEachStep;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.Request;
import dev.muster.sharding.UndoContext;
import dev.muster.sharding.UndoContext.Cause;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowAction;
import dev.muster.sharding.WorkflowSignal;
import dev.muster.sharding.WorkflowStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Declares a generated {@link Graph} with the public API. Each level of nesting has its own subclass. */
abstract class GraphWorkflow<W extends GraphWorkflow<W>> extends Workflow<W, GraphWorkflow.Plan> {
    static final List<Class<? extends GraphWorkflow<?>>> TYPES = List.of(Root.class, Child.class, Grandchild.class);

    private static final Duration FIRST_BACKOFF = Duration.ofMillis(500);

    private final int level;
    private final Ledger ledger;
    private final FakeService service;
    private final Release release;

    /**
     * The plan of one run.
     *
     * @param pass the number of counter steps that have completed
     * @param round the number of those that began a round of a loop
     * @param trail the index of the latest {@link Ledger.Kept}; -1 if there is none
     * @param lines empty, or a large part of the plan to which each kept result is appended
     */
    public record Plan(String run, int level, int pass, int round, int trail, List<String> lines) {
        /** Changes the lines in place, as careless applications do. */
        Plan withKept(int newTrail, String subject) {
            if (!lines.isEmpty()) {
                lines.add(subject);
            }
            return new Plan(run, level, pass, round, newTrail, lines);
        }

        /** Compares only the identity, as domain classes often do. */
        @Override
        public boolean equals(Object other) {
            return other instanceof Plan plan && plan.run.equals(run);
        }

        @Override
        public int hashCode() {
            return run.hashCode();
        }

        @Override
        public String toString() {
            return run + " in pass " + pass;
        }
    }

    static final class Root extends GraphWorkflow<Root> {
        Root(Ledger ledger, FakeService service, Release release) {
            super(0, ledger, service, release);
        }
    }

    static final class Child extends GraphWorkflow<Child> {
        Child(Ledger ledger, FakeService service, Release release) {
            super(1, ledger, service, release);
        }
    }

    static final class Grandchild extends GraphWorkflow<Grandchild> {
        Grandchild(Ledger ledger, FakeService service, Release release) {
            super(2, ledger, service, release);
        }
    }

    private GraphWorkflow(int level, Ledger ledger, FakeService service, Release release) {
        this.level = level;
        this.ledger = ledger;
        this.service = service;
        this.release = release;
        Graph graph = ledger.graphOf(level);
        graph.stepsOf(release).forEach(this::declare);
        // A release must keep the types of the signals that may be stored.
        for (int type = 0; type < GraphGenerator.FIRST_SHARED_SIGNAL + 3; type++) {
            int candidate = type;
            if (graph.stepsOf(release).stream().noneMatch(step -> step.signals.containsKey(candidate))) {
                on(signalClass(type), signal -> {
                    ledger.handledSignals.add(((Signal) signal).number());
                    return reject("no step waits for it");
                });
            }
        }
        if (graph.acceptsSignalsBeforeStart()) {
            acceptSignalsBeforeStart(Duration.ofDays(30));
        }
    }

    @SuppressWarnings("unchecked") // All levels accept the same requests.
    static Class<Root> typeOf(int level) {
        return (Class<Root>) TYPES.get(level);
    }

    @SuppressWarnings("unchecked") // The signals of a level are requests to its workflow.
    private Class<Request<W, Void>> signalClass(int type) {
        return (Class<Request<W, Void>>) (Class<?>) Signal.of(level, type, 0).getClass();
    }

    private void declare(Step step) {
        switch (step.shape) {
            case SINGLE -> {
                Task task = step.tasks.get(0);
                addEdges(step, addOptions(step, task, step(step.name, plan -> perform(plan, step, task, ""))));
            }
            case PARALLEL -> addEdges(step, declareParallel(step));
            case FOR_EACH -> declareForEach(step, step.tasks.get(0));
            case WAIT -> {
                WorkflowStep<Plan, Request<W, Void>> wait = waitFor(
                        step.name, signalClass(step.signals.keySet().iterator().next()));
                addEdges(step, step.keepsSignal ? wait.keep((plan, signal) -> keepSignal(plan, step, signal)) : wait);
            }
            case WAIT_FOR_ANY -> {
                WorkflowStep<Plan, ?> wait = declareWaitForAny(step);
                addEdges(step, wait);
                if ((step.isConditional || step.isRetired) && step.next == null && !step.signals.containsValue(null)) {
                    wait.next(Graph.successorOf(ledger.graphOf(level).stepsOf(release), step));
                }
            }
            case CHOICE, LOOP_END -> choose(step.name, plan -> decide(plan, step), step.targets.toArray(String[]::new));
            case COUNTER ->
                step(step.name, plan -> plan.pass() < step.passLimit ? nothing() : refuse("too many passes"))
                        .keep((plan, none) -> countPass(plan, step));
        }
    }

    @SuppressWarnings("unchecked") // The array holds only branches of this workflow.
    private WorkflowStep<Plan, Void> declareParallel(Step step) {
        List<WorkflowStep<Plan, ?>> branches = new ArrayList<>();
        for (Task task : step.tasks) {
            WorkflowStep<Plan, Object> branch = branch(task.name(), plan -> perform(plan, step, task, ""));
            if (task.isConditional()) {
                branch.when(plan -> checkBranch(step, Operation.idOf(plan.run(), step, task, "", plan.pass())));
            }
            branches.add(addOptions(step, task, branch));
        }
        return parallel(step.name, (WorkflowStep<Plan, ?>[]) branches.toArray(new WorkflowStep<?, ?>[0]))
                .repeatOnRetry(false);
    }

    @SuppressWarnings("unchecked") // The array holds only signals of this workflow.
    private WorkflowStep<Plan, ?> declareWaitForAny(Step step) {
        List<WorkflowSignal<Plan, ?>> cases = new ArrayList<>();
        step.signals.forEach((type, target) -> {
            WorkflowSignal<Plan, ?> signalCase =
                    signal(signalClass(type)).keep((plan, signal) -> keepSignal(plan, step, signal));
            cases.add(target == null ? signalCase : signalCase.next(target));
        });
        return waitForAny(step.name, (WorkflowSignal<Plan, ?>[]) cases.toArray(new WorkflowSignal<?, ?>[0]));
    }

    private void declareForEach(Step step, Task task) {
        ForEachStep<Plan, String, Object> declared =
                forEach(step.name, plan -> step.items, item -> item, (plan, item) -> perform(plan, step, task, item));
        // The request of an ask names its pass, so it would count as other work.
        if (task.kind() != Kind.CALL || step.isInLoop) {
            declared.repeatOnRetry(false);
        }
        declared.concurrency(step.concurrency).retry(task.attempts(), FIRST_BACKOFF);
        addLimits(task, declared::limit, declared::limitUndo);
        if (task.keepsResult()) {
            declared.keep((plan, item, result) -> keepResult(plan, step, task, item, result));
        }
        if (task.undoKind() != null) {
            declared.undoWith((plan, item, context) -> compensate(plan, step, task, item, context));
        }
        if (task.undoesEvenIfUnknown()) {
            declared.undoEvenIfUnknown();
        }
        if (step.isConditional || step.isRetired) {
            declared.when(plan -> check(step, Ledger.visitOf(plan.run(), step, plan.pass())));
        }
        Optional.ofNullable(step.next).ifPresent(declared::next);
        Optional.ofNullable(step.deadline).ifPresent(declared::within);
        addDetours(step, declared::onRefused, declared::onTimeout, declared::onRetriesExhausted);
    }

    private WorkflowStep<Plan, Object> addOptions(Step step, Task task, WorkflowStep<Plan, Object> declared) {
        declared.retry(task.attempts(), FIRST_BACKOFF);
        addLimits(task, declared::limit, declared::limitUndo);
        if (task.keepsResult()) {
            declared.keep((plan, result) -> keepResult(plan, step, task, "", result));
        }
        if (task.undoKind() != null) {
            declared.undoWith((plan, context) -> compensate(plan, step, task, "", context));
        }
        return task.undoesEvenIfUnknown() ? declared.undoEvenIfUnknown() : declared;
    }

    private void addLimits(Task task, Consumer<RateLimit> limit, Consumer<RateLimit> limitUndo) {
        service.limitOf(release).filter(any -> task.kind() == Kind.CALL).ifPresent(limit);
        service.limitOf(release).filter(any -> task.undoKind() == Kind.CALL).ifPresent(limitUndo);
    }

    private void addEdges(Step step, WorkflowStep<Plan, ?> declared) {
        if (step.isConditional || step.isRetired) {
            declared.when(plan -> check(step, Ledger.visitOf(plan.run(), step, plan.pass())));
        }
        Optional.ofNullable(step.next).ifPresent(declared::next);
        Optional.ofNullable(step.deadline).ifPresent(declared::within);
        addDetours(step, declared::onRefused, declared::onTimeout, declared::onRetriesExhausted);
    }

    private static void addDetours(
            Step step, Consumer<String> onRefused, Consumer<String> onTimeout, Consumer<String> onRetriesExhausted) {
        Map<Cause, Consumer<String>> setters = Map.of(
                Cause.REFUSED, onRefused, Cause.TIMED_OUT, onTimeout, Cause.RETRIES_EXHAUSTED, onRetriesExhausted);
        step.detours.forEach((cause, target) -> setters.get(cause).accept(target));
    }

    private boolean check(Step step, String subject) {
        return !step.isRetired && checkBranch(step, subject);
    }

    private boolean checkBranch(Step step, String subject) {
        ledger.throwIfPlanned(step, "when " + subject);
        return ledger.holdsCondition(subject);
    }

    private static Plan countPass(Plan plan, Step counter) {
        int round = plan.round() + (counter.beginsRound ? 1 : 0);

        return new Plan(plan.run(), plan.level(), plan.pass() + 1, round, plan.trail(), plan.lines());
    }

    private String decide(Plan plan, Step step) {
        if (step.shape == Shape.CHOICE) {
            ledger.throwIfPlanned(step, Ledger.visitOf(plan.run(), step, plan.pass()));
        }
        return ledger.choiceOf(plan.run(), step, plan.pass());
    }

    @SuppressWarnings("unchecked") // The result is passed only to keep, which accepts any object.
    private WorkflowAction<Object> perform(Plan plan, Step step, Task task, String item) {
        Operation operation = ledger.operationOf(plan, step, task, item);
        ledger.onEvaluated(operation);
        ledger.throwIfPlanned(step, "step " + operation.id);
        Plan childPlan = new Plan(operation.id, step.startsGrandchild ? 2 : plan.level() + 1, 0, 0, -1, List.of());
        WorkflowAction<?> action = switch (task.kind()) {
            case ASK -> askReceiver(operation, "");
            case CALL -> call(key -> service.calledBy(release).call(operation, key, bodyOf(plan)));
            case CHILD -> childPlan.level() == 1 ? child(Child.class, childPlan) : child(Grandchild.class, childPlan);
            case PAUSE -> pause(Duration.ofMillis(ledger.dice(operation.id).pick(List.of(10, 1000, 8000))));
            case NOTHING -> operation.isRefused ? refuse("planned refusal") : nothing();
        };
        return (WorkflowAction<Object>) action;
    }

    private WorkflowAction<String> compensate(Plan plan, Step step, Task task, String item, UndoContext context) {
        Operation operation = ledger.operationOf(plan, step, task, item);
        ledger.require(context.cause() != Cause.UNKNOWN, "A compensation must be told its cause", operation);
        ledger.throwIfPlanned(step, "undo " + operation.id);
        return task.undoKind() == Kind.ASK
                ? askReceiver(operation, context.originalKey())
                : call(key -> service.calledBy(release)
                        .compensate(operation, context.originalKey(), key, bodyOf(plan) + context));
    }

    /** Returns a request body that depends on everything that other steps and branches have kept. */
    private static String bodyOf(Plan plan) {
        return plan.trail() + " " + plan.lines().size();
    }

    private WorkflowAction<String> askReceiver(Operation operation, String originalKey) {
        String receiver = "r" + Math.floorMod(operation.path().hashCode(), 2);
        return ask(Receiver.class, receiver, new Receiver.Perform(operation.id, originalKey));
    }

    private Plan keepResult(Plan plan, Step step, Task task, String item, Object result) {
        String id = Operation.idOf(plan.run(), step, task, item, plan.pass());
        Object source = result instanceof Plan childPlan ? childPlan.run() : result;
        ledger.require(
                task.kind().hasOutsideEffect() ? id.equals(source) : source == null,
                "A step must get its own result",
                id,
                source);
        Plan kept = plan.withKept(ledger.addToTrail(plan, id, -1), id);
        ledger.throwIfPlanned(step, "keep " + id);
        return kept;
    }

    private Plan keepSignal(Plan plan, Step step, Object signal) {
        String visit = Ledger.visitOf(plan.run(), step, plan.pass());
        ledger.throwIfPlanned(step, "keep " + visit);
        return plan.withKept(ledger.addToTrail(plan, visit, ((Signal) signal).number()), visit);
    }
}
