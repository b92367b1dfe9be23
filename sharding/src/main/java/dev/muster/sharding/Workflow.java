package dev.muster.sharding;

import dev.muster.membership.wire.Unicode;
import dev.muster.sharding.behavior.OutboxTarget;
import dev.muster.sharding.saga.Saga;
import dev.muster.sharding.saga.WorkflowState;
import dev.muster.sharding.workflow.StepAction;
import dev.muster.sharding.workflow.WorkflowHost;
import dev.muster.sharding.workflow.WorkflowRunner;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Steps that span several entities or outside services, and what undoes them when a later one is refused. Whatever dies in between, it goes on where it
 * was, for months if it must.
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
 * node.entity(Transfer.class, "17").ask(Transfer.start(new Plan("ann", "bob", 500)));
 * }</pre>
 *
 * <p>The steps run in the order of their declaration. A step function can run more than once, so it must have no side
 * effects and must not block: return an action and let Muster perform it. If the function throws anything or returns
 * null, the workflow is {@code STUCK} with that reason and tries again with back-off. It still answers {@link #status},
 * {@link #retry}, {@link #skip} and {@link #undo}.
 *
 * @param <W> the class itself
 * @param <P> what a workflow is started with: a record
 */
public abstract class Workflow<W extends Workflow<W, P>, P> extends Entity<W> {
    private final WorkflowRunner<W, P> runner = new WorkflowRunner<>(behavior(), new RunnerHost());

    @Wire("Workflow.Start")
    record Start<W extends Workflow<W, P>, P>(P plan) implements Request<W, WorkflowStatus> {}

    @Wire("Workflow.GetStatus")
    record GetStatus<W extends Workflow<W, P>, P>() implements Request<W, WorkflowStatus> {}

    @Wire("Workflow.AwaitEnd")
    record AwaitEnd<W extends Workflow<W, P>, P>() implements Request<W, WorkflowStatus> {}

    @Wire("Workflow.Retry")
    record Retry<W extends Workflow<W, P>, P>() implements Request<W, WorkflowStatus> {}

    @Wire("Workflow.Skip")
    record Skip<W extends Workflow<W, P>, P>(String step) implements Request<W, WorkflowStatus> {}

    @Wire("Workflow.Undo")
    record Undo<W extends Workflow<W, P>, P>(String reason) implements Request<W, WorkflowStatus> {}

    /** A time has come that a step waits for. */
    @Wire("Workflow.Due")
    record Due<W extends Workflow<W, P>, P>(int turn) implements Request<W, Void> {}

    /** The deadline of a step has passed. */
    @Wire("Workflow.Late")
    record Late<W extends Workflow<W, P>, P>(int turn) implements Request<W, Void> {}

    /** An attempt at a call has ended. A definite outcome is passed through the node's {@code StepResults}. */
    @Wire("Workflow.Returned")
    record Returned<W extends Workflow<W, P>, P>(int turn, int before, String failure, boolean isRefused)
            implements Request<W, Void> {}

    @Wire("Workflow.Forget")
    record Forget<W extends Workflow<W, P>, P>() implements Request<W, Void> {}

    /** Only subclasses make workflows. */
    @SuppressWarnings("unchecked") // the parameters of the requests are those of the workflow
    protected Workflow() {
        addHandler(Start.class, start -> runner.onStart(((Start<W, P>) start).plan()));
        addHandler(GetStatus.class, request -> reply(runner.status()));
        addHandler(AwaitEnd.class, request -> runner.onAwaitEnd());
        addHandler(Retry.class, request -> runner.onRetry());
        addHandler(Skip.class, skip -> runner.onSkip(skip.step()));
        addHandler(Undo.class, undo -> runner.onUndo(undo.reason()));
        addHandler(Due.class, due -> runner.onWakeup(due.turn()));
        addHandler(Late.class, late -> runner.onStepDeadline(late.turn()));
        addHandler(
                Returned.class,
                call -> runner.onCallCompleted(call.turn(), call.before(), call.failure(), call.isRefused()));
        addHandler(Forget.class, request -> runner.onForget());
        behavior().initDurableState(WorkflowState.notStarted());
        behavior().handlers().setTaggedReplyHandler(runner);
    }

    /** Like {@link #on}, which does not accept the class literal of a generic record. */
    @SuppressWarnings("unchecked") // the behavior calls it only with instances of the class it was declared for
    private <Q> void addHandler(Class<Q> type, Function<Q, Effect<?>> handler) {
        behavior().handlers().addRequestHandler(type, (Function<Object, Effect<?>>) (Function<?, ?>) handler);
    }

    /**
     * Starts a workflow. Whoever does so again, with the same plan, gets its status; another plan is refused.
     *
     * @param plan what its steps know; must not be null
     */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> start(P plan) {
        return new Start<>(Objects.requireNonNull(plan, "the plan of a workflow must not be null"));
    }

    /** Asks how far a workflow is. */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> status() {
        return new GetStatus<>();
    }

    /** Waits until a workflow is done or undone, for as long as the ask may take. */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> end() {
        return new AwaitEnd<>();
    }

    /**
     * Retries a failed step now. If a call has succeeded but its result was never stored and is no longer in memory,
     * this repeats the call with the same key.
     */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> retry() {
        return new Retry<>();
    }

    /**
     * Has a workflow take the step that it is at as done; if it undoes it, as undone.
     *
     * @param step its name; refused if the workflow is not there, or if the step's message or call is under way and the workflow is not stuck
     */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> skip(String step) {
        return new Skip<>(step);
    }

    /**
     * Compensates the completed steps, as soon as the outcome of the current step is known. A step that has succeeded
     * but is stuck because its result cannot be kept is compensated too, with a plan that lacks that result.
     */
    public static <W extends Workflow<W, P>, P> Request<W, WorkflowStatus> undo(String reason) {
        return new Undo<>(sanitizeReason(reason));
    }

    /** Erases a workflow that is over; then its id may be used again. Refused before the end. */
    public static <W extends Workflow<W, P>, P> Request<W, Void> forget() {
        return new Forget<>();
    }

    /**
     * Declares the next step; to be called in the constructor.
     *
     * @param name under which the step is stored: a later release must use the same
     * @param action says what the step does, by {@link #ask}, {@link #call}, {@link #callBlocking}, {@link #pause}, {@link #nothing} or {@link #refuse}
     * @throws IllegalStateException when there is a step with that name, or the workflow is constructed
     */
    protected final <R> WorkflowStep<P, R> step(String name, Function<? super P, WorkflowAction<R>> action) {
        return registerStep(new WorkflowStep<>(name, null, action), name);
    }

    /**
     * Declares a step that waits for a signal: a request of a type that no other step uses. A signal that arrives before
     * its step is stored, and {@code keep} receives it when the workflow reaches the step.
     *
     * <pre>{@code
     * public record Approve(String by) implements Request<Purchase, Void> {}
     *
     * waitFor("approval", Approve.class).keep((plan, approve) -> plan.approvedBy(approve.by())).within(Duration.ofDays(7));
     * }</pre>
     *
     * @throws IllegalStateException when another step waits for the same type
     */
    protected final <Q extends Request<W, Void>> WorkflowStep<P, Q> waitFor(String name, Class<Q> signalType) {
        WorkflowStep<P, Q> step = registerStep(
                new WorkflowStep<>(name, signalType, plan -> new WorkflowAction<>(new StepAction.AwaitSignal())), name);
        if (behavior().handledRequestTypes().contains(signalType)) {
            throw new IllegalStateException(getClass().getSimpleName() + " has two uses for "
                    + signalType.getSimpleName() + ", one of them at the step [" + name
                    + "]; give each waitFor(...) step its own request type");
        }
        on(signalType, value -> runner.onSignal(step.definition(), value));
        return step;
    }

    private <R> WorkflowStep<P, R> registerStep(WorkflowStep<P, R> step, String name) {
        behavior().handlers().requireInConstructor("the step [" + name + "]");
        Unicode.requireWellFormed("the name of a step", name);
        if (name.isEmpty() || !runner.addStep(step.definition())) {
            throw new IllegalStateException(getClass().getSimpleName() + " must have only one step with the name ["
                    + name + "], and step names must not be empty");
        }
        return step;
    }

    private static String sanitizeReason(String reason) {
        return Unicode.truncate(Objects.requireNonNullElse(reason, ""), Saga.MAX_REASON_LENGTH);
    }

    /**
     * Erases each workflow some time after it has ended; call this in the constructor. By default it stays until
     * {@link #forget}.
     *
     * @param duration zero or less means at once, and one that is too long to represent means never
     */
    protected final void forgetAfter(Duration duration) {
        behavior().handlers().requireInConstructor("forgetAfter(...)");
        runner.setRetention(duration);
    }

    /** Asks an entity: once in effect, and for as long as it takes. If it refuses, what was done is undone. */
    protected final <E extends Entity<E>, R> WorkflowAction<R> ask(Class<E> type, String id, Request<E, R> request) {
        OutboxTarget to = OutboxTarget.of(entity(type, id));
        return new WorkflowAction<>(new StepAction.Ask(to.entityName(), to.encodeRequest(request)));
    }

    /**
     * Calls an outside service. A stage that fails with {@link RequestRejected} is a refusal. Any other failure, anything
     * that {@code service} throws, and a stage that takes longer than a minute count as a failed attempt with an unknown
     * outcome: see {@link WorkflowStep#retry}.
     *
     * @param service gets a key for the service to know the call by: the same for each attempt, and no other call has it. It must not block: see
     *     {@link #callBlocking}
     */
    protected final <R> WorkflowAction<R> call(Function<String, ? extends CompletionStage<R>> service) {
        return new WorkflowAction<>(new StepAction.Call(attempt -> attempt.call(service)));
    }

    /**
     * Calls an outside service through a blocking client, such as JDBC or Spring's {@code RestClient}.
     *
     * <pre>{@code
     * step("charge", plan -> callBlocking(key -> payments.charge(key, plan.cents())));
     * }</pre>
     *
     * <p>The call runs on another thread, as described at {@link #pipeBlocking(java.util.concurrent.Callable)}. Throwing
     * {@link RequestRejected} is a refusal. Anything else that it throws counts as a failed attempt with an unknown outcome:
     * see {@link WorkflowStep#retry}. So does a call that takes longer than a minute, whose thread is interrupted when the
     * workflow gives up on the attempt.
     */
    protected <R> WorkflowAction<R> callBlocking(BlockingService<R> service) { // Not final: a subclass may have it.
        Objects.requireNonNull(service, "the service of callBlocking must not be null");
        return new WorkflowAction<>(new StepAction.Call(attempt -> attempt.callBlocking(service)));
    }

    /** Waits for a time. Zero or less means no wait, and a time that is too long to represent means forever. */
    protected final WorkflowAction<Void> pause(Duration duration) {
        return new WorkflowAction<>(
                new StepAction.Pause(Objects.requireNonNull(duration, "the time of a pause must not be null")));
    }

    /** Does nothing; what is kept of it is null. */
    protected final <R> WorkflowAction<R> nothing() {
        return new WorkflowAction<>(new StepAction.Nothing());
    }

    /**
     * Refuses to go on, so the completed steps are compensated. If an earlier attempt at this step made a call whose
     * outcome is unknown, the workflow is {@code STUCK} instead.
     */
    protected final <R> WorkflowAction<R> refuse(String reason) {
        return new WorkflowAction<>(new StepAction.Refuse(sanitizeReason(reason)));
    }

    /**
     * The plan, with what was kept of steps.
     *
     * @throws IllegalStateException before the start
     */
    protected final P plan() {
        return runner.plan();
    }

    /** The names of its steps, in their order. */
    final List<String> stepNames() {
        return runner.stepNames();
    }

    /** Resumes the work that was in progress when the workflow left memory. */
    @Override
    protected final void onActivate() {
        runner.resume();
    }

    private final class RunnerHost implements WorkflowHost<W, P> {
        @Override
        public Class<?> workflowClass() {
            return Workflow.this.getClass();
        }

        @Override
        public EntityRef<W> self() {
            return Workflow.this.self();
        }

        @Override
        public Instant now() {
            return Workflow.this.now();
        }

        @Override
        public Persisted<WorkflowState<P>> prepareSave(WorkflowState<P> state) {
            behavior().sideEffects().markWriteStarted();
            return new Persisted<>(Workflow.this, state);
        }

        @Override
        public Persisted<WorkflowState<P>> prepareErase() {
            behavior().sideEffects().markWriteStarted();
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
                int turn, int failuresBefore, String failure, boolean isRefused) {
            return new Returned<W, P>(turn, failuresBefore, failure, isRefused);
        }
    }
}
