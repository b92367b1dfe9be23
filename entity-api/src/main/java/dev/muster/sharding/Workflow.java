package dev.muster.sharding;

import dev.muster.entityapi.spi.ItemOptions;
import dev.muster.entityapi.spi.RejectionCodes;
import dev.muster.entityapi.spi.RepairPreview;
import dev.muster.entityapi.spi.SignalCase;
import dev.muster.entityapi.spi.StepOptions;
import dev.muster.entityapi.spi.StoresState;
import dev.muster.entityapi.spi.WorkflowHost;
import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.entityapi.spi.WorkflowRuntime;
import dev.muster.entityapi.spi.WorkflowStart;
import dev.muster.entityapi.spi.WorkflowSteps;
import dev.muster.membership.wire.Unicode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An entity that runs a graph of steps across other entities or external services, following the saga pattern. If a
 * step is rejected, Muster runs the compensation of each completed step in reverse order. Progress is stored after
 * every step, so a workflow survives failovers and restarts and can run for months.
 *
 * <pre>{@code
 * public final class Transfer extends Workflow<Transfer, Transfer.Plan> {
 *     public record Plan(String from, String to, long cents) {}
 *
 *     public Transfer() {
 *         step("withdraw", plan -> ask(Account.class, plan.from(), new Withdraw(plan.cents())))
 *                 .undo(plan -> ask(Account.class, plan.from(), new Deposit(plan.cents())));
 *         step("deposit", plan -> ask(Account.class, plan.to(), new Deposit(plan.cents())));
 *     }
 * }
 *
 * node.entity(Transfer.class, "17").ask(Transfer.run(new Transfer.Plan("ann", "bob", 500)));
 * }</pre>
 *
 * <p>The <em>plan</em> is the workflow's input and working state. Steps run in the order in which the constructor
 * declares them, unless {@link WorkflowStep#next}, {@link #choose} or a failure leads elsewhere. {@link #parallel},
 * {@link #forEach} and {@link #child} run work concurrently within one step. The static methods of this class only
 * create requests; send them to a workflow as to any other entity.
 *
 * <p>A step function can run more than once, so it must have no side effects and must not block: return an action and
 * let Muster perform it. If the function throws anything or returns null, the workflow becomes
 * {@linkplain WorkflowStatus.Phase#STUCK stuck} and retries with backoff. It still responds to {@link #status},
 * {@link #retry}, {@link #skip} and {@link #undo}.
 *
 * @param <W> the subclass itself
 * @param <P> the type of the plan, a record
 */
@StoresState
public abstract class Workflow<W extends Workflow<W, P>, P> extends Entity<W> {
    private final WorkflowSteps<P> definition = Wiring.workflows().newSteps(getClass());
    private final WorkflowRuntime<P> runner = Wiring.workflows().newRuntime(runtime(), new RunnerHost(), definition);

    @Wire("Workflow.Start")
    record Start<W extends Workflow<W, P>, P>(P plan) implements Request<W, WorkflowStatus>, WorkflowStart<P> {}

    /** The name {@code Workflow.Run} belongs to the stored state. */
    @Wire("Workflow.RunToEnd")
    record Run<W extends Workflow<W, P>, P>(P plan) implements Request<W, P>, WorkflowStart<P> {
        @Override
        public boolean waitsForEnd() {
            return true;
        }
    }

    @Wire("Workflow.GetStatus")
    record GetStatus<W extends Workflow<W, P>, P>() implements Request<W, WorkflowStatus> {}

    @Wire("Workflow.AwaitEnd")
    record AwaitEnd<W extends Workflow<W, P>, P>() implements Request<W, WorkflowStatus> {}

    @Wire("Workflow.AwaitResult")
    record AwaitResult<W extends Workflow<W, P>, P>() implements Request<W, WorkflowResult<P>> {}

    @Wire("Workflow.Describe")
    record Describe<W extends Workflow<W, P>, P>() implements Request<W, WorkflowDetails> {}

    @Wire("Workflow.PreviewRepairs")
    record PreviewRepairs<W extends Workflow<W, P>, P>() implements Request<W, RepairPreview> {}

    @Wire("Workflow.UndoAssumingNoEffect")
    record UndoAssumingNoEffect<W extends Workflow<W, P>, P>(String step, String reason)
            implements Request<W, WorkflowStatus> {}

    @Wire("Workflow.StartChild")
    record StartChild<W extends Workflow<W, P>, P>(P plan, String parentType, String parentId, int depth)
            implements Request<W, Void> {}

    /** Gives a child its place under rate limits. It is never stored, so that it cannot prevent a rollback. */
    @Wire("Workflow.Inherit")
    record Inherit<W extends Workflow<W, P>, P>(WorkflowOrigin origin) implements Request<W, Void> {}

    @Wire("Workflow.ChildEnded")
    record ChildEnded<W extends Workflow<W, P>, P>(
            String childId,
            boolean isUndone,
            String reason,
            @Nullable String code,
            int textOffset) implements Request<W, Void> {}

    /**
     * Aborts a child on behalf of its parent.
     *
     * @param mayComplete whether the parent compensates a completed child itself, so that the child is not reopened
     */
    @Wire("Workflow.UndoChild")
    record UndoChild<W extends Workflow<W, P>, P>(String reason, boolean mayComplete) implements Request<W, Void> {}

    @Wire("Workflow.ReleaseChild")
    record ReleaseChild<W extends Workflow<W, P>, P>() implements Request<W, Void> {}

    @Wire("Workflow.Retry")
    record Retry<W extends Workflow<W, P>, P>() implements Request<W, WorkflowStatus> {}

    @Wire("Workflow.Skip")
    record Skip<W extends Workflow<W, P>, P>(String step) implements Request<W, WorkflowStatus> {}

    @Wire("Workflow.SkipTo")
    record SkipTo<W extends Workflow<W, P>, P>(String step, String target) implements Request<W, WorkflowStatus> {}

    @Wire("Workflow.Undo")
    record Undo<W extends Workflow<W, P>, P>(String reason) implements Request<W, WorkflowStatus> {}

    /**
     * The reminder that wakes the workflow at the end of a pause, a retry backoff or a call timeout. {@code turn}
     * identifies the step that set it.
     */
    @Wire("Workflow.Due")
    record Due<W extends Workflow<W, P>, P>(int turn) implements Request<W, Void> {}

    /** The reminder that fires at a step's deadline. {@code turn} identifies the step that set it. */
    @Wire("Workflow.Late")
    record Late<W extends Workflow<W, P>, P>(int turn) implements Request<W, Void> {}

    /**
     * Reports that an attempt to call an external service has ended. A success or rejection is not part of this
     * request, but is passed through the node's {@code StepResults}. If there is neither a failure nor a result, the
     * request has come from a rate limit, and the step looks at its permit or asks for one.
     *
     * @param tag identifies the step or branch that made the call; empty if a rate limit wakes all that wait
     * @param before the step's failure count when the attempt began
     * @param failure the reason for the failure or rejection; empty after a success
     */
    @Wire("Workflow.Returned")
    record Returned<W extends Workflow<W, P>, P>(String tag, int before, String failure, boolean isRefused)
            implements Request<W, Void> {}

    @Wire("Workflow.Forget")
    record Forget<W extends Workflow<W, P>, P>() implements Request<W, Void> {}

    /**
     * Creates a workflow without steps. The subclass's constructor declares them with {@link #step} and
     * {@link #waitFor}.
     */
    @SuppressWarnings("unchecked") // The type parameters of the requests are those of this workflow.
    protected Workflow() {
        addHandler(Start.class, start -> runner.onStart(((Start<W, P>) start).plan()));
        addHandler(Run.class, run -> runner.onRun(((Run<W, P>) run).plan()));
        addHandler(GetStatus.class, request -> reply(runner.status()));
        addHandler(AwaitEnd.class, request -> runner.onAwaitEnd());
        addHandler(AwaitResult.class, request -> runner.onAwaitResult());
        addHandler(Describe.class, request -> reply(runner.details()));
        addHandler(PreviewRepairs.class, request -> reply(runner.previewRepairs()));
        addHandler(Retry.class, request -> runner.repairs().onRetry());
        addHandler(Skip.class, skip -> runner.repairs().onSkip(skip.step(), null));
        addHandler(SkipTo.class, skip -> runner.repairs().onSkip(skip.step(), skip.target()));
        addHandler(Undo.class, undo -> runner.repairs().onUndo(undo.reason()));
        addHandler(
                UndoAssumingNoEffect.class,
                undo -> runner.repairs().onUndoAssumingNoEffect(undo.step(), undo.reason()));
        addHandler(Due.class, due -> runner.onWakeup(due.turn()));
        addHandler(Late.class, late -> runner.inputs().onStepDeadline(late.turn()));
        addHandler(
                Returned.class,
                call -> runner.inputs().onCallCompleted(call.tag(), call.before(), call.failure(), call.isRefused()));
        addHandler(
                StartChild.class,
                start -> runner.onStartAsChild(
                        ((StartChild<W, P>) start).plan(), start.parentType(), start.parentId(), start.depth()));
        addHandler(Inherit.class, inherit -> runner.inputs().onOrigin(inherit.origin()));
        addHandler(
                ChildEnded.class,
                end -> runner.inputs()
                        .onChildEnded(
                                end.childId(),
                                end.isUndone(),
                                end.reason(),
                                Objects.requireNonNullElse(end.code(), ""),
                                end.textOffset()));
        addHandler(UndoChild.class, undo -> runner.repairs().onUndoByParent(undo.reason(), undo.mayComplete()));
        addHandler(ReleaseChild.class, request -> runner.onReleasedByParent());
        addHandler(Forget.class, request -> runner.onForget());
    }

    /** These messages keep a workflow going, and no application can send them. */
    @Override
    final boolean isSubjectToCheck(Object request) {
        return !(request instanceof Returned<?, ?>
                || request instanceof Inherit<?, ?>
                || request instanceof ChildEnded<?, ?>
                || request instanceof UndoChild<?, ?>
                || request instanceof ReleaseChild<?, ?>);
    }

    /**
     * Registers a handler like {@link #on}, which cannot be used here because it does not accept the class literal of a
     * generic record.
     */
    @SuppressWarnings("unchecked") // Handlers are selected by class, and every instance would keep a wrapper for each.
    private <Q> void addHandler(Class<Q> type, Function<Q, Effect<?>> handler) {
        runtime().addRequestHandler(type, (Function<Object, Effect<?>>) handler);
    }

    /**
     * Returns a request that starts a workflow. Its reply is the status once the start has been stored; use
     * {@link #run} instead to wait for the outcome.
     *
     * <p>Starting is idempotent: if the workflow was already started with an equal plan, the reply is its current
     * status. If it was started with a different plan, the request is rejected with the code {@code plan-mismatch}.
     *
     * @param plan the input that is passed to the step functions
     * @throws NullPointerException if {@code plan} is null
     */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> start(P plan) {
        return new Start<>(Objects.requireNonNull(plan, "the plan of a workflow must not be null"));
    }

    /**
     * Returns a request that starts a workflow and waits for its outcome. If the workflow ends {@code DONE}, the reply
     * is its final plan. If it ends {@code UNDONE}, the request fails with a {@link RequestRejected} whose outcome is
     * {@link RequestOutcome#APPLIED}, because steps may have run. If a step was rejected, it has that rejection's reason
     * and {@linkplain RequestRejected#code() code}. Otherwise it has a fixed text, and {@link #status} has the cause.
     * The default code is {@code workflow-undone}.
     *
     * <pre>{@code
     * CompletionStage<Transfer.Plan> done = node.entity(Transfer.class, "17").ask(Transfer.run(plan), timeout);
     * }</pre>
     *
     * <p>The ask's timeout ends only the wait, also for a workflow that is stuck, and is at most one hour. Send the request again to keep
     * waiting, with or without an idempotency key: if the workflow was started with an equal plan, the request joins
     * that run, whatever the steps have added to the plan since. A different plan is rejected with the code
     * {@code plan-mismatch}.
     *
     * <p>Once the workflow has been erased, the request starts it again. If this request has started a workflow or
     * waited for it, {@link #forgetAfter} therefore keeps it for at least one hour after its end.
     *
     * @param plan the input that is passed to the step functions
     * @throws NullPointerException if {@code plan} is null
     */
    public static <W extends Workflow<W, P>, P> Request<W, P> run(P plan) {
        return new Run<>(Objects.requireNonNull(plan, "the plan of a workflow must not be null"));
    }

    /** Returns a request that queries a workflow's current status. */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> status() {
        return new GetStatus<>();
    }

    /**
     * Returns a request that waits until a workflow has finished, and replies with its final status: {@code DONE} or
     * {@code UNDONE}. The ask's timeout applies, so pass a long enough one to {@link EntityRef#ask(Request, Duration)}.
     *
     * <p>The request also waits for the start. If the workflow has still not been started just before the timeout, or
     * has been erased, the request is rejected with the code {@code unknown-workflow}.
     */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> end() {
        return new AwaitEnd<>();
    }

    /** Like {@link #end}, but the reply also contains the final plan. */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowResult<P>> awaitResult() {
        return new AwaitResult<>();
    }

    /** Returns a request that queries what a workflow is waiting for, its branches and its recent history. */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowDetails> describeRun() {
        return new Describe<>();
    }

    /**
     * Returns a request that retries a failed step or compensation now, instead of after its backoff. The request is
     * rejected if there is nothing to retry.
     *
     * <p>If a call has succeeded, but its result was never stored and is no longer in memory, this repeats the call
     * with the same idempotency key.
     */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> retry() {
        return new Retry<>();
    }

    /**
     * Returns a request that makes a workflow treat its current step as completed or, during compensation, as
     * compensated. Nothing that was already sent is recalled, so check what the receiver has done before you skip a
     * step. A step that is known not to have run is not compensated later.
     *
     * <p>The request is rejected if the workflow is at another step, or if the step's message or call is in flight and
     * the workflow is not stuck. It is also rejected if more than one step could follow; use
     * {@link #skip(String, String)} then.
     *
     * @param step the name of the current step, which skips its stuck branches if it has several, or the path of one
     *     branch, such as {@code ship/17}
     */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> skip(String step) {
        return new Skip<>(step);
    }

    /**
     * Like {@link #skip(String)}, but names the step at which the workflow continues. Use this at a {@link #choose} or
     * {@link #waitForAny} step, and if a release has left the next step open. A signal that is stored for the skipped
     * step is dropped.
     *
     * @param step the name of the current step
     * @param target the name of a step, or {@link WorkflowStep#END}. The request is rejected if there is no such step,
     *     if the workflow has already passed it outside a loop, or if the workflow is being undone
     */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> skip(String step, String target) {
        return new SkipTo<>(
                Objects.requireNonNull(step, "the step must not be null"),
                Objects.requireNonNull(target, "the target must not be null"));
    }

    /**
     * Returns a request that aborts a workflow and compensates its completed steps, as soon as the outcome of the
     * current step is known. The request is rejected if the workflow has not started or has already completed all
     * steps. If the compensation cannot start yet, the reason in the reply says what it is waiting for.
     *
     * <p>A step that has succeeded, but is stuck because its result cannot be stored, is compensated too, with a plan
     * that lacks that result.
     *
     * @param reason reported by {@link WorkflowStatus#reason()}, which outside callers may see; truncated to 500 characters
     */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> undo(String reason) {
        return new Undo<>(sanitizeReason(reason));
    }

    /**
     * Like {@link #undo}, but also declares that a call with an unknown outcome had no effect, so that the compensation
     * of the earlier steps starts now. Check with the service first: if the call did take effect, nothing will reverse
     * it. In that case send {@link #undo} and then {@link #skip}, which compensates the step too.
     *
     * <p>An attempt that is in flight is abandoned. If it succeeds after all, the node logs a warning with its key.
     *
     * @param step the name of the current step or the path of a branch. The request is rejected unless it has a call
     *     with an unknown outcome
     * @param reason reported by {@link WorkflowStatus#reason()}, which outside callers may see; truncated to 500 characters
     */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> undoAssumingNoEffect(
            String step, String reason) {
        return new UndoAssumingNoEffect<>(
                Objects.requireNonNull(step, "the step must not be null"), sanitizeReason(reason));
    }

    /**
     * Returns a request that erases a finished workflow, after which its id can be reused. The request is rejected if
     * the workflow has not finished. See also {@link #forgetAfter}.
     *
     * <p>The idempotency keys of its requests stay refused for 24 hours, so a new run needs a new key.
     */
    public static <W extends Workflow<W, P>, P> Request<W, Void> forget() {
        return new Forget<>();
    }

    /**
     * Declares the next step. Call this in the constructor.
     *
     * @param name identifies the step in stored workflows, so later releases must keep it
     * @param action returns the step's action from {@link #ask}, {@link #call}, {@link #callBlocking}, {@link #pause},
     *     {@link #child}, {@link #nothing} or {@link #refuse}. It can run more than once, so it must have no side
     *     effects
     * @return the step, on which you can set a compensation, a deadline and other options
     * @throws IllegalStateException if the name is empty or already in use, or the constructor has returned
     */
    protected final <R> WorkflowStep<P, R> step(String name, Function<? super P, WorkflowAction<R>> action) {
        return registerStep(new WorkflowStep<>(definition, name, WorkflowGraph.Kind.ACTION, action), name);
    }

    /**
     * Declares a step that waits for a signal, such as an approval. The signal is an ordinary request to the workflow
     * with the reply type {@code Void}. Call this in the constructor.
     *
     * <pre>{@code
     * public record Approve(String by) implements Request<Purchase, Void> {}
     *
     * waitFor("approval", Approve.class)
     *         .keep((plan, approve) -> plan.approvedBy(approve.by()))
     *         .within(Duration.ofDays(7));
     * }</pre>
     *
     * <p>A signal that arrives before its step is stored, and {@link WorkflowStep#keep} receives it when the workflow
     * reaches the step. A second signal for the same step is rejected.
     *
     * @param name identifies the step in stored workflows, so later releases must keep it
     * @param signalType a request type that no other step or handler uses
     * @return the step, on which you can set a compensation, a deadline and other options
     * @throws IllegalStateException if the name is empty, the name or the signal type is already in use, or the
     *     constructor has returned
     */
    protected final <Q extends Request<W, Void>> WorkflowStep<P, Q> waitFor(String name, Class<Q> signalType) {
        return registerWait(name, List.of(new SignalCase<>(signalType, null, null)));
    }

    /**
     * Declares a step that waits for the first of several signals. Call this in the constructor.
     *
     * <pre>{@code
     * waitForAny("decision",
     *                 signal(Approve.class).keep(Plan::approvedBy).next("pay"),
     *                 signal(Decline.class).next("notify"))
     *         .within(Duration.ofDays(3))
     *         .onTimeout("escalate");
     * }</pre>
     *
     * <p>A signal that arrives early is stored as for {@link #waitFor}, and the step's other signals are rejected from
     * then on. Several {@code waitForAny} steps may wait for the same type; each signal ends only one wait.
     *
     * @param name identifies the step in stored workflows, so later releases must keep it
     * @param signals at least one, each with its own type
     * @return the step, on which you can set a deadline and other options
     * @throws IllegalStateException if the name is empty or in use, a {@code waitFor} step or a handler uses one of the
     *     types, or the constructor has returned
     */
    @SafeVarargs
    protected final WorkflowStep<P, Request<W, Void>> waitForAny(String name, WorkflowSignal<P, ?>... signals) {
        List<SignalCase<P>> cases = new ArrayList<>();
        for (WorkflowSignal<P, ?> signal : signals) {
            cases.add(signal.toCase());
        }
        if (cases.isEmpty() || cases.stream().map(SignalCase::type).distinct().count() < cases.size()) {
            throw new IllegalStateException(
                    "the step [" + name + "] must wait for at least one signal, and for each type only once");
        }
        return registerWait(name, cases);
    }

    /** Returns one of the signals for {@link #waitForAny}. Its type is a request to this workflow. */
    // Not final, like other methods that were added later, because an existing subclass may already declare it.
    protected <Q extends Request<W, Void>> WorkflowSignal<P, Q> signal(Class<Q> signalType) {
        return new WorkflowSignal<>(signalType);
    }

    private <R> WorkflowStep<P, R> registerWait(String name, List<SignalCase<P>> signals) {
        WorkflowStep<P, R> step = registerStep(
                new WorkflowStep<>(
                        definition,
                        name,
                        WorkflowGraph.Kind.WAIT,
                        plan -> new WorkflowAction<>(
                                Wiring.workflows().actions().awaitSignal())),
                name);
        for (SignalCase<P> signal : signals) {
            if (!runtime().hasRequestHandler(signal.type())) {
                addHandler(signal.type(), value -> runner.onSignal((Request<?, ?>) value));
            } else if (signal.keep() == null || !definition.isSharedSignal(signal.type())) {
                throw new IllegalStateException(
                        getClass().getSimpleName() + " has two uses for "
                                + signal.type().getSimpleName() + ", one of them at the step [" + name
                                + "]; give each waitFor(...) step its own request type, or use waitForAny(...) for all of them");
            }
        }
        step.definition().setSignals(signals);
        return step;
    }

    /**
     * Accepts signals for a workflow that has not been started, and keeps them for its steps. Call this in the
     * constructor. By default such a signal is rejected, which tells the sender that the id is unknown.
     *
     * @param retention how long after the latest signal the stored signals are erased if the workflow is not started
     * @throws IllegalArgumentException if {@code retention} is zero or negative
     * @throws IllegalStateException if the constructor has returned
     */
    protected void acceptSignalsBeforeStart(Duration retention) {
        runtime().requireInConstructor("acceptSignalsBeforeStart(...)");
        if (retention.isNegative() || retention.isZero()) {
            throw new IllegalArgumentException("the retention of early signals must be positive, was " + retention);
        }
        definition.setEarlySignalRetention(retention);
    }

    /**
     * Declares a step that only selects the next one. The choice is stored, so a later release never makes it again.
     * Call this in the constructor.
     *
     * <pre>{@code
     * choose("size", plan -> plan.cents() > 100_000 ? "review" : "pay", "review", "pay");
     * }</pre>
     *
     * @param name identifies the step in stored workflows, so later releases must keep it
     * @param choice returns one of the targets, and must have no side effects. If it throws or returns anything else,
     *     the workflow becomes stuck and tries again
     * @param targets the names of steps, or {@link WorkflowStep#END}; the node refuses to start if one does not exist
     * @throws IllegalStateException if the name is empty or in use, there is no target, or the constructor has returned
     */
    protected void choose(String name, Function<? super P, String> choice, String... targets) {
        List<String> declared = List.of(targets);
        if (declared.isEmpty()) {
            throw new IllegalStateException("the step [" + name + "] must list the steps that it can choose");
        }
        WorkflowStep<P, Void> step = new WorkflowStep<>(definition, name, WorkflowGraph.Kind.CHOICE, plan -> {
            String target = choice.apply(plan);
            if (target == null || !declared.contains(target)) {
                throw new IllegalStateException(
                        "the step [" + name + "] must choose one of " + declared + ", chose [" + target + "]");
            }
            return new WorkflowAction<>(Wiring.workflows().actions().choose(target));
        });
        registerStep(step, name).definition().setChoices(declared);
    }

    /**
     * Declares a step whose branches run at the same time. It completes when all of them have succeeded. Call this in
     * the constructor.
     *
     * <pre>{@code
     * parallel("prepare",
     *         branch("charge", plan -> call(key -> payments.charge(key, plan.cents())))
     *                 .undo(plan -> call(key -> payments.refund(key, plan.cents()))),
     *         branch("courier", plan -> child(CourierSearch.class, plan.search())).keep(Plan::withCourier));
     * }</pre>
     *
     * <p>When a branch fails, the others are stopped: their messages and calls are resolved, and their children are
     * undone. Those that have succeeded are compensated, and the step then fails like any other.
     *
     * @param name identifies the step in stored workflows, so later releases must keep it
     * @param branches 1 to 100 results of {@link #branch}, with different names
     * @return the step, on which you can set a condition, a deadline and transitions
     * @throws IllegalStateException if a name is empty or in use, an argument is not a new branch, or the constructor
     *     has returned
     */
    @SafeVarargs
    protected final WorkflowStep<P, Void> parallel(String name, WorkflowStep<P, ?>... branches) {
        Map<String, StepOptions<P, ?>> byName = new LinkedHashMap<>();
        for (WorkflowStep<P, ?> branch : branches) {
            StepOptions<P, ?> declared = branch.definition();
            if (!definition.claimBranch(declared) || byName.putIfAbsent(declared.name(), declared) != null) {
                throw new IllegalStateException("[" + declared.name() + "] in the step [" + name
                        + "] must be created with branch(...), used once, and have its own name");
            }
        }
        if (byName.isEmpty() || byName.size() > StepOptions.MAX_CONCURRENCY) {
            throw new IllegalStateException("the step [" + name + "] must have 1 to " + StepOptions.MAX_CONCURRENCY
                    + " branches, had " + byName.size());
        }
        WorkflowStep<P, Void> step = registerStep(
                new WorkflowStep<>(definition, name, WorkflowGraph.Kind.PARALLEL, plan -> nothing()), name);
        step.definition().setParallelBranches(byName.values());
        return step;
    }

    /**
     * Returns a branch for {@link #parallel}. A branch is like a step without a deadline or transitions. For a branch
     * of several steps, return a {@link #child}.
     *
     * @param name identifies the branch within its step, so later releases must keep it
     * @param action returns the branch's action, as for {@link #step}
     * @throws IllegalStateException if the name is empty, or the constructor has returned
     */
    protected <R> WorkflowStep<P, R> branch(String name, Function<? super P, WorkflowAction<R>> action) {
        runtime().requireInConstructor("the branch [" + name + "]");
        if (Unicode.requireWellFormed("the name of a branch", name).isEmpty()) {
            throw new IllegalStateException("the name of a branch must not be empty");
        }
        WorkflowStep<P, R> branch = new WorkflowStep<>(definition, name, WorkflowGraph.Kind.ACTION, action);
        definition.addBranch(branch.definition());
        return branch;
    }

    /**
     * Declares a step that runs an action for each item of a collection in the plan, with a limit on how many run at
     * once. Failures are handled as for {@link #parallel}, and no further item starts after one. Call this in the
     * constructor.
     *
     * <p>The step is refused if there are more than 1,000 items, or if a key is empty, longer than 200 characters or
     * used twice. It is also refused if it and the completed steps outside loops have more than 5,000 items in total.
     *
     * @param name identifies the step in stored workflows, so later releases must keep it
     * @param items returns the items, which the plan must keep for as long as they may be compensated
     * @param key returns the text that identifies an item in the stored workflow, in its status and in idempotency keys
     * @param action returns the action for one item, as for {@link #step}
     * @return the step, on which you can set the concurrency, a compensation and other options
     * @throws IllegalStateException if the name is empty or already in use, or the constructor has returned
     */
    protected <I, R> ForEachStep<P, I, R> forEach(
            String name,
            Function<? super P, ? extends Collection<? extends I>> items,
            Function<? super I, String> key,
            BiFunction<? super P, ? super I, WorkflowAction<R>> action) {
        WorkflowStep<P, Void> step = registerStep(
                new WorkflowStep<>(definition, name, WorkflowGraph.Kind.FOR_EACH, plan -> nothing()), name);
        ItemOptions<P, I, R> branches = step.definition()
                .setItemBranches(items, key, (plan, item) -> step.unwrap("forEach", action.apply(plan, item)));
        return new ForEachStep<>(step, branches);
    }

    private <R> WorkflowStep<P, R> registerStep(WorkflowStep<P, R> step, String name) {
        runtime().requireInConstructor("the step [" + name + "]");
        Unicode.requireWellFormed("the name of a step", name);
        if (name.isEmpty() || !definition.addStep(step.definition())) {
            throw new IllegalStateException(getClass().getSimpleName() + " must have only one step with the name ["
                    + name + "], and step names must not be empty");
        }
        return step;
    }

    private static String sanitizeReason(String reason) {
        return Unicode.truncate(Objects.requireNonNullElse(reason, ""), WorkflowRuntime.MAX_REASON_LENGTH);
    }

    /**
     * Erases each workflow of this type automatically some time after it has finished. Call this in the constructor. By
     * default, a finished workflow is kept until it receives {@link #forget}, so that a repeated {@link #start} cannot
     * run it again. For a {@linkplain #child child}, the time starts when its parent can no longer undo it.
     *
     * <p>A workflow for which {@link #run} has waited is kept for at least one hour, so that a retry gets its outcome.
     * One that has been watched is kept for at least five seconds, so that the watch sees its end.
     *
     * @param duration how long to keep a finished workflow; zero or less erases it immediately, and a duration that is
     *     too long to represent means never
     * @throws IllegalStateException if the constructor has returned
     */
    protected final void forgetAfter(Duration duration) {
        runtime().requireInConstructor("forgetAfter(...)");
        definition.setRetention(duration);
    }

    /**
     * Returns an action that sends a request to an entity through the workflow's outbox. The request takes effect
     * exactly once, and the step waits for its reply as long as necessary. If the entity rejects it, the workflow
     * compensates its completed steps.
     *
     * @throws IllegalArgumentException if the entity type stores nothing or is not registered, or the id is invalid
     * @throws UnserializableMessage if the request cannot be encoded
     */
    protected final <E extends Entity<E>, R> WorkflowAction<R> ask(Class<E> type, String id, Request<E, R> request) {
        return new WorkflowAction<>(Wiring.workflows().actions().ask(entity(type, id), request));
    }

    /**
     * Returns an action that calls an external service asynchronously.
     *
     * <pre>{@code
     * step("charge", plan -> call(key -> payments.chargeAsync(key, plan.cents())));
     * }</pre>
     *
     * <p>If the stage fails with {@link RequestRejected}, the step is rejected and the workflow compensates its
     * completed steps. Any other failure, anything that {@code service} throws, and a stage that takes longer than a
     * minute count as a failed attempt with an unknown outcome, which is {@linkplain WorkflowStep#retry retried}.
     *
     * @param service starts the call. It receives an idempotency key that is the same for every attempt at this call
     *     and different for every other call; forward it so that the service can detect duplicates. The function runs
     *     on the workflow's thread and must not block; see {@link #callBlocking}
     */
    protected final <R> WorkflowAction<R> call(Function<String, ? extends CompletionStage<R>> service) {
        return new WorkflowAction<>(Wiring.workflows().actions().call(service));
    }

    /**
     * Returns an action that calls an external service through a blocking client, such as JDBC or Spring's
     * {@code RestClient}.
     *
     * <pre>{@code
     * step("charge", plan -> callBlocking(key -> payments.charge(key, plan.cents())));
     * }</pre>
     *
     * <p>The call runs on another thread, as described at {@link #pipeBlocking(java.util.concurrent.Callable)}. If it
     * throws {@link RequestRejected}, the step is rejected and the workflow compensates its completed steps. Anything
     * else that it throws counts as a failed attempt with an unknown outcome, which is {@linkplain WorkflowStep#retry
     * retried}. So does a call that takes longer than a minute; its thread is interrupted when the workflow abandons
     * the attempt.
     */
    // Not final, because an existing subclass may already declare this method.
    protected <R> WorkflowAction<R> callBlocking(BlockingService<R> service) {
        Objects.requireNonNull(service, "the service of callBlocking must not be null");
        return new WorkflowAction<>(Wiring.workflows().actions().callBlocking(service));
    }

    /**
     * Returns an action that runs another workflow and waits for its end. The result is the child's final plan. If the
     * child is undone, the step is rejected.
     *
     * <p>Compensating the step undoes the child, even if it has completed, unless the step declares its own
     * {@link WorkflowStep#undo} or is part of a loop. Muster derives the child's id, and erases the child when the
     * parent can no longer undo it, or later if the child calls {@link #forgetAfter}. Children can be nested 16 deep.
     *
     * @throws IllegalArgumentException if the type is not registered
     */
    protected <C extends Workflow<C, Q>, Q> WorkflowAction<Q> child(Class<C> type, Q plan) {
        Objects.requireNonNull(plan, "the plan of a workflow must not be null");
        return new WorkflowAction<>(Wiring.workflows()
                .actions()
                .startChild(
                        entity(type, id()),
                        self(),
                        (ownType, depth) -> new StartChild<C, Q>(plan, ownType, id(), depth)));
    }

    /**
     * Returns an action that waits before the next step. The wait is stored as a reminder, so it survives passivation
     * and restarts. If the step has a {@link WorkflowStep#keep} function, it receives null when the wait is over.
     *
     * @param duration zero or less means no wait, and a duration that is too long to represent means forever
     */
    protected final WorkflowAction<Void> pause(Duration duration) {
        return new WorkflowAction<>(Wiring.workflows()
                .actions()
                .pause(Objects.requireNonNull(duration, "the time of a pause must not be null")));
    }

    /**
     * Returns an action that completes the step immediately. If the step has a {@link WorkflowStep#keep} function, it
     * receives null as the result. The step counts as completed, so its compensation runs; to retire a step, use
     * {@link WorkflowStep#when} instead.
     */
    protected final <R> WorkflowAction<R> nothing() {
        return new WorkflowAction<>(Wiring.workflows().actions().nothing());
    }

    /**
     * Returns an action that rejects the step, so that the workflow compensates its completed steps. If an earlier
     * attempt at this step made a call whose outcome is unknown, the workflow becomes stuck instead.
     *
     * @param reason reported by {@link WorkflowStatus#reason()}, which outside callers may see; truncated to 500 characters
     */
    protected final <R> WorkflowAction<R> refuse(String reason) {
        return new WorkflowAction<>(Wiring.workflows().actions().refuse("", sanitizeReason(reason)));
    }

    /**
     * Like {@link #refuse(String)}, with a code. If the workflow is undone for it, {@link #run} fails with that code.
     *
     * @param code the value of {@link RequestRejected#code()}; see {@link Entity#rejectWithCode(String, String)}
     * @throws IllegalArgumentException if the code is not valid
     */
    protected final <R> WorkflowAction<R> refuseWithCode(String code, String reason) {
        return new WorkflowAction<>(
                Wiring.workflows().actions().refuse(RejectionCodes.requireValid(code), sanitizeReason(reason)));
    }

    /**
     * Returns the current plan, including the results that {@link WorkflowStep#keep} has added to it. A step function
     * must use its own argument instead, which stays the same for all attempts at a call.
     *
     * @throws IllegalStateException if the workflow has not been started
     */
    protected final P plan() {
        return runner.plan();
    }

    final WorkflowSteps<P> definition() {
        return definition;
    }

    /** Resumes the work that was in progress when the workflow was passivated or its node failed. */
    @Override
    protected final void onActivate() {
        runner.resume();
    }

    /** Gives the {@link WorkflowRuntime} access to this workflow's protected and package-private members. */
    private final class RunnerHost implements WorkflowHost<W, P> {
        @Override
        public EntityRef<W> self() {
            return Workflow.this.self();
        }

        @Override
        public Instant now() {
            return Workflow.this.now();
        }

        @Override
        public <S> Persisted<S> prepareSave(S state) {
            runtime().markWriteStarted();
            return new Persisted<>(Workflow.this, state);
        }

        @Override
        public Persisted<?> prepareErase() {
            runtime().markWriteStarted();
            return new Persisted<>(Workflow.this);
        }

        @Override
        public Request<W, Void> createWakeupRequest(int turn) {
            return new Due<W, P>(turn);
        }

        @Override
        public Request<W, Void> createDeadlineRequest(int turn) {
            return new Late<W, P>(turn);
        }

        @Override
        public Request<W, Void> createCallCompletedRequest(
                String tag, int failuresBefore, String failure, boolean isRefused) {
            return new Returned<W, P>(tag, failuresBefore, failure, isRefused);
        }

        @Override
        public Class<?> runRequestClass() {
            return Run.class;
        }

        @Override
        public Request<W, ?> createStartRequest(P plan) {
            return new Start<W, P>(plan);
        }

        @Override
        public Request<W, ?> createResultRequest() {
            return new AwaitResult<W, P>();
        }

        @Override
        public Request<W, Void> createChildEndedRequest(
                String childId, boolean isUndone, String reason, String code, int textOffset) {
            return new ChildEnded<W, P>(childId, isUndone, reason, code, textOffset);
        }

        @Override
        public Request<W, Void> createUndoChildRequest(String reason, boolean mayComplete) {
            return new UndoChild<W, P>(reason, mayComplete);
        }

        @Override
        public Request<W, Void> createReleaseChildRequest() {
            return new ReleaseChild<W, P>();
        }
    }
}
