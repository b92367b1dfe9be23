package dev.muster.workflows.runner;

import dev.muster.entityapi.spi.DeclaredAction;
import dev.muster.entityapi.spi.ItemOptions;
import dev.muster.entityapi.spi.SignalCase;
import dev.muster.entityapi.spi.StepOptions;
import dev.muster.sharding.CallHadNoEffect;
import dev.muster.sharding.RateLimit;
import dev.muster.sharding.RetryAfter;
import dev.muster.sharding.UndoContext;
import dev.muster.sharding.UndoContext.Cause;
import dev.muster.sharding.WorkflowGraph.Kind;
import dev.muster.sharding.WorkflowStep;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.StepEdges;
import dev.muster.workflows.saga.StepPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The functions and options of one workflow step or branch. The workflow's constructor sets them through
 * {@link WorkflowStep}.
 */
public final class StepDefinition<P, R> implements StepOptions<P, R> {
    private static final int DEFAULT_ATTEMPTS = 10;
    private static final Duration DEFAULT_BACKOFF = Duration.ofSeconds(1);

    /** Limits the search for a cause, because a chain of exceptions may be circular. */
    private static final int MAX_CAUSES = 20;

    private final String name;
    private final Kind kind;
    private final Function<P, DeclaredAction> stepFunction;
    private @Nullable BiFunction<P, UndoContext, DeclaredAction> compensation;
    private @Nullable BiFunction<? super P, ? super R, ? extends P> keepFunction;
    private @Nullable Predicate<? super P> condition;
    private int maxAttempts = DEFAULT_ATTEMPTS;
    private Duration firstBackoff = DEFAULT_BACKOFF;
    private List<Class<? extends Throwable>> noEffectTypes = List.of();
    private boolean canUndoUnknownOutcome;
    private @Nullable Boolean repeatsOnRetry;
    private @Nullable Duration timeout;
    private @Nullable RateLimit limit;
    private @Nullable RateLimit compensationLimit;
    private @Nullable String next;
    private List<String> choices = List.of();
    private Map<Cause, String> detours = Map.of();
    private List<SignalCase<P>> signals = List.of();
    private @Nullable Branches<P> branches;

    StepDefinition(String name, Kind kind, Function<P, DeclaredAction> stepFunction) {
        this.name = name;
        this.kind = kind;
        this.stepFunction = stepFunction;
    }

    /** Returns a definition whose functions all fail, for stored work that this release cannot continue. */
    static <P> StepDefinition<P, Object> failing(String name, String reason) {
        Supplier<IllegalStateException> failure = () -> new IllegalStateException(reason);
        StepDefinition<P, Object> definition = new StepDefinition<>(name, Kind.ACTION, plan -> {
            throw failure.get();
        });
        definition.setCompensation((plan, context) -> {
            throw failure.get();
        });
        definition.setKeepFunction((plan, result) -> {
            throw failure.get();
        });
        return definition;
    }

    @Override
    public void setCompensation(@Nullable BiFunction<P, UndoContext, DeclaredAction> compensation) {
        this.compensation = compensation;
    }

    @Override
    public void setKeepFunction(BiFunction<? super P, ? super R, ? extends P> keepFunction) {
        this.keepFunction = keepFunction;
    }

    @Override
    public void setCondition(Predicate<? super P> condition) {
        this.condition = condition;
    }

    @Override
    public void setRetry(int maxAttempts, Duration firstBackoff) {
        this.maxAttempts = maxAttempts;
        this.firstBackoff = firstBackoff;
    }

    @Override
    public boolean setLimit(RateLimit newLimit, boolean isForCompensation) {
        if (limit(isForCompensation) != null) {
            return false;
        } else if (isForCompensation) {
            compensationLimit = newLimit;
        } else {
            limit = newLimit;
        }
        return true;
    }

    @Nullable
    RateLimit limit(boolean isForCompensation) {
        return isForCompensation ? compensationLimit : limit;
    }

    @Override
    public void addNoEffectType(Class<? extends Throwable> type) {
        noEffectTypes = new ArrayList<>(noEffectTypes);
        noEffectTypes.add(type);
    }

    @Override
    public void allowUndoOfUnknownOutcome() {
        canUndoUnknownOutcome = true;
    }

    @Override
    public void setRepeatsOnRetry(boolean repeats) {
        repeatsOnRetry = repeats;
    }

    /** Returns null if the application has not declared it. */
    @Nullable
    Boolean repeatsOnRetry() {
        return repeatsOnRetry;
    }

    @Override
    public void setTimeout(Duration timeout) {
        this.timeout = timeout;
    }

    @Override
    public void setNext(String target) {
        next = target;
    }

    @Override
    public void setChoices(List<String> targets) {
        choices = List.copyOf(targets);
    }

    @Override
    public void addDetour(Cause cause, String target) {
        detours = new TreeMap<>(detours);
        detours.put(cause, target);
    }

    @Override
    public void setSignals(List<SignalCase<P>> cases) {
        signals = List.copyOf(cases);
        choices =
                cases.stream().map(SignalCase::target).filter(Objects::nonNull).toList();
    }

    @Override
    public void setParallelBranches(Collection<StepOptions<P, ?>> declared) {
        branches = new ParallelBranches<>(declared.stream()
                .<StepDefinition<P, ?>>map(branch -> (StepDefinition<P, ?>) branch)
                .toList());
    }

    @Override
    public <I, T> ItemOptions<P, I, T> setItemBranches(
            Function<? super P, ? extends Collection<? extends I>> items,
            Function<? super I, String> keyOf,
            BiFunction<P, I, DeclaredAction> action) {
        ItemBranches<P, I, T> itemBranches = new ItemBranches<>(this, items, keyOf, action);
        branches = itemBranches;
        return itemBranches;
    }

    void copyCallOptionsFrom(StepDefinition<P, ?> step) {
        setRetry(step.maxAttempts, step.firstBackoff);
        noEffectTypes = step.noEffectTypes;
        limit = step.limit;
        compensationLimit = step.compensationLimit;
        canUndoUnknownOutcome = step.canUndoUnknownOutcome;
    }

    @Override
    public String name() {
        return name;
    }

    Kind kind() {
        return kind;
    }

    List<SignalCase<P>> signals() {
        return signals;
    }

    boolean waitsForSignal() {
        return !signals.isEmpty();
    }

    @Nullable
    Branches<P> branches() {
        return branches;
    }

    @Nullable
    Duration timeout() {
        return timeout;
    }

    boolean isConditional() {
        return condition != null;
    }

    boolean hasKeepFunction() {
        return keepFunction != null || signals.stream().anyMatch(signal -> signal.keep() != null);
    }

    boolean hasCompensation() {
        return compensation != null || (branches != null && branches.hasCompensation());
    }

    /** Returns whether an option is set that applies only to the step's own action, and not to its branches. */
    boolean hasActionOptions() {
        return compensation != null
                || keepFunction != null
                || canUndoUnknownOutcome
                || limit != null
                || compensationLimit != null
                || !noEffectTypes.isEmpty()
                || maxAttempts != DEFAULT_ATTEMPTS
                || !firstBackoff.equals(DEFAULT_BACKOFF);
    }

    /** If a choice or a signal always selects the target, the step that is declared next is not a successor. */
    private boolean lacksOwnSuccessor() {
        return namesOnlyOutcomes() && condition == null;
    }

    /** Returns whether each choice or signal names its target, but nothing names one for a false condition. */
    boolean namesOnlyOutcomes() {
        return next == null && !choices.isEmpty() && choices.size() >= signals.size();
    }

    Duration firstBackoff() {
        return firstBackoff;
    }

    StepPolicy toPolicy() {
        String successor = lacksOwnSuccessor() ? choices.get(0) : next;
        return new StepPolicy(
                name,
                hasCompensation(),
                maxAttempts,
                firstBackoff.toMillis(),
                canUndoUnknownOutcome,
                new StepEdges(successor, choices, detours),
                branches == null
                        ? List.of()
                        : branches.declared().stream().map(StepDefinition::name).toList());
    }

    /** Runs the step function, unless {@code checksCondition} is set and the step's condition is false. */
    StepAction runStepFunction(P plan, boolean checksCondition) {
        if (checksCondition && condition != null && !condition.test(plan)) {
            return new StepAction.ConditionFalse();
        }
        return branches == null
                ? requireLimitable(StepAction.of(stepFunction.apply(plan)), false)
                : branches.start(plan);
    }

    /** A limit must not be ignored silently for an action that has an effect. */
    private StepAction requireLimitable(StepAction action, boolean isCompensation) {
        if (limit(isCompensation) != null && action.awaitedInput() == AwaitedInput.ANSWER) {
            throw new IllegalStateException("the step [" + name + "] has " + (isCompensation ? "limitUndo" : "limit")
                    + "(...), which applies to call(...) and callBlocking(...), but not to ask(...) or child(...)");
        }
        return action;
    }

    /** Evaluates only the condition or the choice. Returns {@code Nothing} for a step that would act. */
    StepAction preview(P plan) {
        if (condition != null && !condition.test(plan)) {
            return new StepAction.ConditionFalse();
        }
        return kind == Kind.CHOICE ? StepAction.of(stepFunction.apply(plan)) : new StepAction.Nothing();
    }

    StepAction runCompensationFunction(P plan, UndoContext context) {
        if (branches != null && hasCompensation()) {
            throw new IllegalStateException(
                    "the step [" + name + "] had no branches when it ran, so this release cannot compensate it");
        }
        return compensation == null
                ? new StepAction.Nothing()
                : requireLimitable(StepAction.of(compensation.apply(plan, context)), true);
    }

    // The result has the type R that the step's action declares, and is null only for Void.
    @SuppressWarnings({"unchecked", "NullAway"})
    P runKeepFunction(P plan, @Nullable Object result) {
        SignalCase<P> signal = findSignalCase(result);
        P withSignal = signal == null || signal.keep() == null
                ? plan
                : requirePlan(signal.keep().apply(plan, result));
        return keepFunction == null ? withSignal : requirePlan(keepFunction.apply(withSignal, (R) result));
    }

    private P requirePlan(@Nullable P plan) {
        if (plan == null) {
            throw new IllegalStateException(
                    "the function of keep(...) for [" + name + "] must return the new plan, returned null");
        }
        return plan;
    }

    @Nullable
    SignalCase<P> findSignalCase(@Nullable Object signal) {
        for (SignalCase<P> candidate : signals) {
            if (candidate.type().isInstance(signal)) {
                return candidate;
            }
        }
        return null;
    }

    /** Returns whether the failure of a call proves that the attempt had no effect. Thread safe. */
    boolean provesNoEffect(Throwable failure) {
        if (failure instanceof CallHadNoEffect || failure instanceof RetryAfter) {
            return true;
        }
        try {
            return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                    .limit(MAX_CAUSES)
                    .anyMatch(cause -> noEffectTypes.stream().anyMatch(type -> type.isInstance(cause)));
        } catch (Throwable thrown) { // getCause is user code.
            return false;
        }
    }
}
