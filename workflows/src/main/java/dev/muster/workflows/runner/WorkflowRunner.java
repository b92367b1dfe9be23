package dev.muster.workflows.runner;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeferredReplyQueue;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.TaggedReplyHandler;
import dev.muster.entities.delivery.DeliveryEntry;
import dev.muster.entities.foundation.threads.Drainable;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.spi.RepairPreview;
import dev.muster.entityapi.spi.WorkflowHost;
import dev.muster.entityapi.spi.WorkflowRuntime;
import dev.muster.entityapi.spi.WorkflowStart;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowDetails;
import dev.muster.sharding.WorkflowResult;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.workflows.saga.ParentLink;
import dev.muster.workflows.saga.Saga;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.WorkflowState;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements the request handlers of a {@link Workflow}. This class handles the start, the end and queries, and hands
 * other requests to {@link StepInputs}, {@link SignalHandler} and {@link WorkflowRepairs}. Every handler that changes
 * the workflow does so through one {@link Transition}.
 *
 * <p>Not thread safe; confined to the workflow's entity.
 */
public final class WorkflowRunner<P> implements WorkflowRuntime<P>, TaggedReplyHandler, Drainable {
    /** How long a workflow that has not been started keeps the replies that it has stored. */
    private static final Duration UNSTARTED_RETENTION = Duration.ofHours(1);

    /** Marks the wake-up that ends this time. No step has this turn, so a started workflow ignores it. */
    private static final int EXPIRY_TURN = -1;

    private final WorkflowState<P> initialState = WorkflowState.notStarted();
    private final EntityBehavior behavior;
    private final WorkflowHost<?, P> host;
    private final WorkflowDefinition<P> definition;

    /** Null until the entity's host has attached the instance. */
    private @Nullable WorkflowContext<P> context;

    /** The first-attempt time of the {@code run} whose handler is about to be called, or 0 if it has no key. */
    private long admittedRunMillis;

    private WorkflowRunner(EntityBehavior behavior, WorkflowHost<?, P> host, WorkflowDefinition<P> definition) {
        this.behavior = behavior;
        this.host = host;
        this.definition = definition;
    }

    /** Creates the runner of a workflow whose constructor is still running, and connects it to the behavior. */
    public static <P> WorkflowRunner<P> install(
            EntityBehavior behavior, WorkflowHost<?, P> host, WorkflowDefinition<P> definition) {
        WorkflowRunner<P> runner = new WorkflowRunner<>(behavior, host, definition);
        behavior.initDurableState(runner.initialState);
        behavior.handlers().setTaggedReplyHandler(runner);
        behavior.setDrainable(runner);
        return runner;
    }

    @Override
    public void attach(TypeProtocol protocol, Supplier<@Nullable DeliveryTracker> tracker) {
        context = new WorkflowContext<>(behavior, host, definition, protocol, tracker);
    }

    private WorkflowContext<P> context() {
        if (context == null) {
            throw new IllegalStateException("a workflow has no plan or status in its constructor");
        }
        return context;
    }

    @Override
    public StepInputs<P> inputs() {
        return new StepInputs<>(context());
    }

    @Override
    public WorkflowRepairs<P> repairs() {
        return new WorkflowRepairs<>(context());
    }

    @Override
    public P plan() {
        P plan = context().storedState().currentPlan();
        if (plan == null) {
            throw new IllegalStateException(context().name() + " has no plan because it has not been started");
        }
        return plan;
    }

    @Override
    public WorkflowStatus status() {
        return context().status();
    }

    @Override
    public WorkflowDetails details() {
        return WorkflowStatuses.detailsOf(new Transition<>(context(), context().storedState()));
    }

    @Override
    public RepairPreview previewRepairs() {
        return WorkflowRepairs.preview(context());
    }

    @Override
    public void resume() {
        if (!context().storedState().progress().step().isEmpty()) {
            inputs().resume();
        }
    }

    @Override
    public boolean drain() {
        return context == null || context.calls().drain();
    }

    @Override
    public void onStopped() {
        if (context != null) {
            context.calls().onStopped();
        }
    }

    @Override
    public Effect<WorkflowStatus> onStart(P plan) {
        P initialPlan = context().storedState().plan();
        if (initialPlan == null) {
            return start(initialStateOf(plan), null).thenReply(context()::statusOf);
        }
        return isSamePlan(initialPlan, plan)
                ? new Effect.Reply<>(status())
                : WorkflowRejections.planMismatch(context().name());
    }

    /** A pipe or a reply already has the context of the turn that has caused it. */
    @Override
    public RequestContext chooseContext(@Nullable Class<?> request, RequestContext ofInput) {
        context().onInput(ofInput);
        RequestContext own = context().ownContext();
        boolean isSame = own.equals(ofInput);
        return !isSame
                        && (request == null
                                || request.getNestHost() == Workflow.class
                                || !definition.stepsWaitingFor(request).isEmpty())
                ? own
                : ofInput;
    }

    @Override
    public boolean admitKeyedRequest(Object request, long firstTriedMillis) {
        if (!(request instanceof WorkflowStart<?> start && start.waitsForEnd())) {
            return true;
        }
        WorkflowState<P> state = context().storedState();
        // The releases up to bd94942b2 have stored an erased workflow as a state with only this time.
        if (state.plan() == null && state.keyedRunMillis() != 0 && firstTriedMillis <= state.keyedRunMillis()) {
            return false;
        }
        admittedRunMillis = firstTriedMillis;
        return true;
    }

    @Override
    public Effect<P> onRun(P plan) {
        long firstTriedMillis = admittedRunMillis;
        admittedRunMillis = 0;
        WorkflowState<P> state = context().storedState();
        P initialPlan = state.plan();
        if (initialPlan == null) {
            return thenAwaitOutcome(start(initialStateOf(plan).keptForRetries(firstTriedMillis), null));
        } else if (!isSamePlan(initialPlan, plan)) {
            return WorkflowRejections.planMismatch(context().name());
        }
        boolean isRecorded = firstTriedMillis <= state.keyedRunMillis();
        if (isRecorded && state.isFinished()) {
            return replyWith(outcomeOf(state));
        } else if (isRecorded && state.isKeptForRetries()) {
            return replyLater(context().runWaiters());
        }
        return thenAwaitOutcome(host.prepareSave(state.keptForRetries(firstTriedMillis)));
    }

    @SuppressWarnings("unchecked") // The behavior does not send an output as the reply, but performs it.
    private Effect<P> thenAwaitOutcome(Persisted<WorkflowState<P>> write) {
        Effect<?> effect = write.thenReply(this::outcomeOf);
        return (Effect<P>) effect;
    }

    @SuppressWarnings("unchecked") // As above.
    private Effect<P> replyWith(BehaviorOutput outcome) {
        Effect<?> effect = new Effect.Reply<>(outcome);
        return (Effect<P>) effect;
    }

    @Override
    public @Nullable Outcome findOutcome() {
        WorkflowState<P> state = context().storedState();
        return state.isFinished() ? new Outcome(host.runRequestClass(), outcomeOf(state)) : null;
    }

    private BehaviorOutput outcomeOf(WorkflowState<P> state) {
        if (!state.isFinished()) {
            return new BehaviorOutput.DeferReply(context().runWaiters());
        }
        return state.progress().phase() == SagaPhase.DONE
                ? new BehaviorOutput.Reply(state.currentPlan())
                : WorkflowRejections.undone(state);
    }

    @Override
    public Effect<Void> onStartAsChild(P plan, String parentType, String parentId, int depth) {
        ParentLink parent = new ParentLink(parentType, parentId, depth, false, false);
        if (context().storedState().plan() != null) {
            return new Effect.Reject<>(context().name() + " was started before its parent could start it");
        }
        try {
            return start(initialStateOf(plan), parent).thenDone();
        } catch (UnserializableMessage unstorable) { // It is thrown before a write is prepared.
            return new Effect.Reject<>(
                    context().name() + WorkflowMarker.UNSTORABLE_PLAN.afterName() + " " + unstorable.getMessage());
        }
    }

    private WorkflowState<P> initialStateOf(P plan) {
        return context()
                .storedState()
                .withInitialPlan(plan, context().nowMillis())
                .withPlan(plan);
    }

    private Persisted<WorkflowState<P>> start(WorkflowState<P> started, @Nullable ParentLink parent) {
        context().invoker().requireStorable(started);
        Transition<P> transition = new Transition<>(context(), started);
        Saga saga = transition.main().saga();
        if (parent != null) {
            saga.setFlow(saga.flow().withParent(parent));
        }
        saga.start(context().nowMillis());
        return transition.toWrite();
    }

    @SuppressWarnings("unchecked") // The request was decoded for this type of workflow.
    @Override
    public boolean isRepeatedStart(Object request) {
        P stored = context().storedState().plan();
        return stored != null && request instanceof WorkflowStart<?> start && isSamePlan(stored, (P) start.plan());
    }

    private boolean isSamePlan(P stored, P plan) {
        Request<?, ?> request = host.createStartRequest(plan);
        Request<?, ?> start = host.createStartRequest(stored);
        try {
            return start.equals(request)
                    // Compare the encodings too, because a record's equals method compares arrays by identity.
                    || context().encodeOwnRequest(start).equals(context().encodeOwnRequest(request));
        } catch (UnserializableMessage unstorable) {
            return false;
        }
    }

    @Override
    public Effect<WorkflowStatus> onAwaitEnd() {
        return status().isOver()
                ? new Effect.Reply<>(status())
                : replyLater(context().endWaiters());
    }

    @Override
    public Effect<WorkflowResult<P>> onAwaitResult() {
        return status().isOver()
                ? new Effect.Reply<>(new WorkflowResult<>(status(), plan()))
                : replyLater(context().resultWaiters());
    }

    private <R> Effect<R> replyLater(DeferredReplyQueue waiters) {
        behavior.sideEffects().deferReplyTo(waiters);
        return new Effect.Later<>();
    }

    @Override
    public Effect<Void> onSignal(Request<?, ?> signal) {
        return new SignalHandler<>(context(), signal).handle();
    }

    /** Records that the parent can no longer undo this child, which releases its own children in turn. */
    @Override
    public Effect<Void> onReleasedByParent() {
        Transition<P> transition = new Transition<>(context(), context().storedState());
        Saga saga = transition.main().saga();
        ParentLink parent = saga.flow().parent();
        if (parent == null) {
            return new Effect.Done();
        }
        saga.setFlow(saga.flow().withParent(parent.released()));
        return transition.toWrite().thenDone();
    }

    /** A late message to an erased workflow stores it again, and nothing else would erase it. */
    @Override
    public List<DeliveryEntry> entriesForStoredReply() {
        if (!hasOnlyReplies()) {
            return List.of();
        }
        long dueMillis = behavior.now().plus(UNSTARTED_RETENTION).toEpochMilli();
        return List.of(new DeliveryEntry.Reminder(
                WorkflowReminders.ERASURE_REMINDER,
                dueMillis,
                context().encodeOwnRequest(host.createWakeupRequest(EXPIRY_TURN)),
                ""));
    }

    private boolean hasOnlyReplies() {
        WorkflowState<P> state = context().storedState();
        return state.plan() == null && state.flow() == null;
    }

    @Override
    public Effect<Void> onWakeup(int turn) {
        return turn == EXPIRY_TURN && hasOnlyReplies() ? host.prepareErase().thenDone() : inputs().onWakeup(turn);
    }

    @SuppressWarnings("ReferenceEquality") // Any other instance has come from the store.
    @Override
    public Effect<Void> onForget() {
        WorkflowState<P> state = context().storedState();
        boolean isStored = state != initialState || context().signals().contains(WorkflowReminders.ERASURE_REMINDER);
        if (WorkflowReminders.isErasable(state) || (isStored && state.plan() == null)) {
            return host.prepareErase().thenDone();
        }
        return new Effect.Reject<>(WorkflowMarker.withStatus(
                context().name() + (status().isOver() ? " may still be undone by its parent" : " has not finished yet"),
                status()));
    }

    @Override
    public void requireKnownTag(String tag) {
        if (context().isStepMissing(context().storedState().progress())) {
            inputs().requireKnownTag(tag);
        }
    }

    @Override
    public @Nullable Supplier<Effect<?>> handlerForReply(String tag, @Nullable Object reply) {
        return inputs().handlerForReply(tag, reply);
    }

    @Override
    public Effect<Void> onRejected(String tag, @Nullable String code, String reason) {
        return inputs().onRejected(tag, code == null ? "" : code, reason);
    }

    /** A workflow sends itself a retry in case it has missed the result of a call. */
    @Override
    public boolean isRejectionHarmless(Class<?> request) {
        return request.isInstance(Workflow.retry());
    }
}
