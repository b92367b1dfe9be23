package dev.muster.workflows.runner;

import dev.muster.entityapi.spi.DeclaredAction;
import dev.muster.entityapi.spi.SignalCase;
import dev.muster.entityapi.spi.StepOptions;
import dev.muster.entityapi.spi.WorkflowSteps;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.UndoContext.Cause;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowGraph;
import dev.muster.sharding.WorkflowGraph.Edge;
import dev.muster.sharding.WorkflowGraph.Kind;
import dev.muster.workflows.saga.Saga;
import dev.muster.workflows.saga.StepEdges;
import dev.muster.workflows.saga.StepGraph;
import dev.muster.workflows.saga.StepPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Everything that a workflow's constructor declares. */
public final class WorkflowDefinition<P> implements WorkflowSteps<P> {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);

    private final Class<?> workflowClass;
    private final Map<String, StepDefinition<P, ?>> steps = new LinkedHashMap<>();
    private final List<StepDefinition<P, ?>> unusedBranches = new ArrayList<>();
    private @Nullable Duration retention;
    private @Nullable Duration earlySignalRetention;

    /** Built on first use, which is after the constructor. */
    private @Nullable StepGraph graph;

    public WorkflowDefinition(Class<?> workflowClass) {
        this.workflowClass = workflowClass;
    }

    @Override
    public <R> StepOptions<P, R> newStep(String name, Kind kind, Function<P, DeclaredAction> stepFunction) {
        return new StepDefinition<>(name, kind, stepFunction);
    }

    @Override
    public boolean addStep(StepOptions<P, ?> step) {
        return steps.putIfAbsent(step.name(), (StepDefinition<P, ?>) step) == null;
    }

    @Override
    public void addBranch(StepOptions<P, ?> branch) {
        unusedBranches.add((StepDefinition<P, ?>) branch);
    }

    @Override
    public boolean claimBranch(StepOptions<P, ?> branch) {
        return unusedBranches.remove(branch);
    }

    @Override
    public void setRetention(Duration duration) {
        retention = duration;
    }

    @Override
    public void setEarlySignalRetention(Duration duration) {
        earlySignalRetention = duration;
    }

    /** Returns how long a finished workflow is kept, or null if it is kept until it is erased on request. */
    @Nullable
    Duration retention() {
        return retention;
    }

    /** Returns how long signals wait for the start, or null if they are rejected before it. */
    @Nullable
    Duration earlySignalRetention() {
        return earlySignalRetention;
    }

    public List<String> stepNames() {
        return List.copyOf(steps.keySet());
    }

    /** Returns the rate limits of all steps, branches and compensations. */
    public List<RateLimit> limits() {
        return stepsAndBranches()
                .flatMap(step -> Stream.of(step.limit(false), step.limit(true)))
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns the longest pause between two attempts of any step or branch. */
    public Duration longestBackoff() {
        return stepsAndBranches()
                .map(StepDefinition::firstBackoff)
                .reduce(Saga.MAX_BACKOFF, BinaryOperator.maxBy(Comparator.naturalOrder()));
    }

    private Stream<StepDefinition<P, ?>> stepsAndBranches() {
        return steps.values().stream().flatMap(step -> {
            Branches<P> branches = step.branches();
            return Stream.concat(Stream.of(step), branches == null ? Stream.of() : branches.declared().stream());
        });
    }

    @Nullable
    StepDefinition<P, ?> find(String step) {
        return steps.get(step);
    }

    /** Returns the steps that wait for any signal, in the order of their declaration. */
    List<StepDefinition<P, ?>> signalSteps() {
        return steps.values().stream().filter(step -> !step.signals().isEmpty()).toList();
    }

    /** Returns the steps that wait for a type of signal, in the order of their declaration. */
    public List<StepDefinition<P, ?>> stepsWaitingFor(Class<?> signalType) {
        return steps.values().stream()
                .filter(step -> step.signals().stream().anyMatch(signal -> signal.type() == signalType))
                .toList();
    }

    @Override
    public boolean isSharedSignal(Class<?> signalType) {
        List<StepDefinition<P, ?>> waiting = stepsWaitingFor(signalType);
        return !waiting.isEmpty()
                && waiting.stream().allMatch(step -> step.signals().get(0).keep() != null);
    }

    /** Returns the definition of a branch. If this release lacks it, all its functions fail. */
    StepDefinition<P, ?> findBranch(String stepName, String key) {
        StepDefinition<P, ?> step = steps.get(stepName);
        Branches<P> branches = step == null ? null : step.branches();
        StepDefinition<P, ?> branch = branches == null
                ? (key.isEmpty() && step != null && step.kind() == Kind.ACTION ? step : null)
                : (key.isEmpty() ? null : branches.find(key));
        String path = StepRun.pathOf(stepName, key);
        return branch == null ? StepDefinition.failing(path, "this release has no branch [" + path + "]") : branch;
    }

    StepGraph graph() {
        if (graph == null) {
            graph = new StepGraph(
                    steps.values().stream().map(StepDefinition::toPolicy).toList(),
                    steps.values().stream()
                            .filter(step -> step.isConditional() || step.kind() == Kind.CHOICE)
                            .map(StepDefinition::name)
                            .collect(Collectors.toSet()));
        }
        return graph;
    }

    /**
     * Checks the declarations that refer to other steps or depend on each other. A step that cannot be reached is
     * allowed, because running workflows of an earlier release may still be at it.
     *
     * @throws IllegalStateException if there is a problem
     */
    public void validate() {
        require(
                unusedBranches.isEmpty(),
                () -> unusedBranches.get(0).name(),
                "is a branch, and must be passed to parallel(...)");
        for (StepDefinition<P, ?> step : steps.values()) {
            StepPolicy policy = step.toPolicy();
            for (String target : graph().allTargets(step.name())) {
                require(
                        target.equals(StepGraph.END) || steps.containsKey(target),
                        step::name,
                        "continues at [" + target + "], which is not one of the steps " + steps.keySet());
            }
            require(
                    step.timeout() != null || !policy.edges().detours().containsKey(Cause.TIMED_OUT),
                    step::name,
                    "has onTimeout(...), so it needs within(...)");
            require(
                    !step.hasCompensation() || !graph().isRepeatable(step.name()),
                    step::name,
                    "is part of a loop, so it cannot have undo(...); move the step out of the loop, or let a step after the loop compensate what the plan has recorded");
            require(
                    step.kind() != Kind.PARALLEL || !step.hasActionOptions(),
                    step::name,
                    "is parallel, so keep(...), undo(...) and the options for calls belong on its branches");
            require(
                    !step.waitsForSignal() || step.limit(false) == null,
                    step::name,
                    "waits for a signal and makes no call, so limit(...) has no meaning for it");
            require(
                    step.repeatsOnRetry() == null || step.branches() != null || step.kind() == Kind.ACTION,
                    step::name,
                    "has no branches and no child, so repeatOnRetry(...) has no meaning for it");
            validateUndoOptions(step);
            Branches<P> branches = step.branches();
            for (StepDefinition<P, ?> branch :
                    branches == null ? List.<StepDefinition<P, ?>>of() : branches.declared()) {
                require(
                        branch.timeout() == null && branch.toPolicy().edges().equals(StepEdges.NONE),
                        branch::name,
                        "is a branch, so within(...), next(...) and other transitions belong on the step ["
                                + step.name() + "]");
                validateUndoOptions(branch);
            }
        }
        validateSkippedDecisions();
    }

    /** The step that is declared next may be the one that the decision guards, such as an approval. */
    private void validateSkippedDecisions() {
        for (StepDefinition<P, ?> step : steps.values()) {
            String following = graph().declaredAfter(step.name());
            require(
                    !step.isConditional()
                            || !step.namesOnlyOutcomes()
                            || graph().targetsAfterSuccess(step.name()).stream().allMatch(following::equals),
                    step::name,
                    "selects the next step, and has when(...) but no next(...). If its condition were false, the"
                            + " workflow would continue at "
                            + (following.equals(StepGraph.END) ? "the end" : "[" + following + "]")
                            + " without a decision. Declare next(...) to confirm or change that");
        }
    }

    /** Warns about each step for which Muster would have to infer whether another try repeats its branches. */
    public void warnAboutUndeclaredRetries() {
        for (StepDefinition<P, ?> step : steps.values()) {
            Branches<P> branches = step.branches();
            if (branches != null
                    && step.repeatsOnRetry() == null
                    && graph().isRetried(step.name())
                    && (branches.declared().isEmpty()
                            ? !branches.hasCompensation()
                            : branches.declared().stream()
                                    .anyMatch(
                                            branch -> !branch.hasCompensation() && branch.repeatsOnRetry() == null))) {
                LOG.warn(
                        "A failure transition leads back to the step [{}] of {}, which has branches or items without undo(...). Declare repeatOnRetry(false) if those that have succeeded must not run again, or repeatOnRetry(true) if they must",
                        step.name(),
                        workflowClass.getSimpleName());
            }
        }
    }

    private void validateUndoOptions(StepDefinition<P, ?> step) {
        require(
                step.hasCompensation() || !step.toPolicy().canUndoUnknownOutcome(),
                step::name,
                "has undoEvenIfUnknown(), so it needs undo(...)");
        require(
                step.hasCompensation() || step.limit(true) == null,
                step::name,
                "has limitUndo(...), so it needs undo(...)");
    }

    private void require(boolean holds, Supplier<String> step, String problem) {
        if (!holds) {
            throw new IllegalStateException(
                    "the step [" + step.get() + "] of " + workflowClass.getSimpleName() + " " + problem);
        }
    }

    @Override
    public WorkflowGraph describeGraph() {
        validate();
        List<WorkflowGraph.Step> nodes = new ArrayList<>();
        Set<Edge> edges = new LinkedHashSet<>();
        for (StepDefinition<P, ?> step : steps.values()) {
            Branches<P> branches = step.branches();
            List<String> parts = branches == null
                    ? step.signals().stream()
                            .map(signal -> signal.type().getSimpleName())
                            .toList()
                    : branches.declared().stream().map(StepDefinition::name).toList();
            nodes.add(new WorkflowGraph.Step(
                    step.name(), step.kind(), parts, step.isConditional(), step.hasCompensation()));
            addEdges(step, edges);
        }
        return new WorkflowGraph(nodes, List.copyOf(edges));
    }

    private void addEdges(StepDefinition<P, ?> step, Set<Edge> edges) {
        String successor = graph().successorOf(step.name());
        StepEdges declared = step.toPolicy().edges();
        for (SignalCase<P> signal : step.signals()) {
            edges.add(new Edge(
                    step.name(),
                    Objects.requireNonNullElse(signal.target(), successor),
                    signal.type().getSimpleName(),
                    false));
        }
        if (!step.waitsForSignal()) {
            edges.add(new Edge(step.name(), successor, "", false));
            declared.choices().forEach(target -> edges.add(new Edge(step.name(), target, "", false)));
        } else if (step.isConditional()) {
            edges.add(new Edge(step.name(), successor, "skipped", false));
        }
        declared.detours()
                .forEach((cause, target) -> edges.add(new Edge(
                        step.name(),
                        target,
                        cause.name().toLowerCase(Locale.ROOT).replace('_', ' '),
                        true)));
    }
}
