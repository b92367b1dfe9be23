package dev.muster.workflows.runner;

import dev.muster.entities.behavior.BehaviorOutput;
import dev.muster.entities.behavior.DeferredReplyQueue;
import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.behavior.OutboxTarget;
import dev.muster.entities.delivery.DeliveryState;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.spi.WorkflowHost;
import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.workflows.limit.RateLimits;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The services and the in-memory state of one workflow instance, which its handlers and transitions share. */
final class WorkflowContext<P> {
    /** How long after its last activity a workflow whose step is missing from this release stays listed as stuck. */
    private static final Duration MISSING_STEP_ENTRY_TTL = Duration.ofHours(2);

    private final EntityBehavior behavior;
    private final WorkflowHost<?, P> host;
    private final WorkflowDefinition<P> definition;
    private final EntityName name;
    private final StepInvoker invoker;
    private final WorkflowSignals signals;
    private final ServiceCalls calls = new ServiceCalls(this);
    private final DeferredReplyQueue endWaiters = new DeferredReplyQueue(this::explainWait);
    private final DeferredReplyQueue resultWaiters = new DeferredReplyQueue(this::explainWait);
    private final DeferredReplyQueue runWaiters = new DeferredReplyQueue(this::explainIfStuck);

    /** The origin that has arrived from a parent, which the next write stores. */
    private @Nullable WorkflowOrigin receivedOrigin;

    private final Supplier<@Nullable DeliveryTracker> tracker;
    private RequestContext inputContext = RequestContext.empty();

    WorkflowContext(
            EntityBehavior behavior,
            WorkflowHost<?, P> host,
            WorkflowDefinition<P> definition,
            TypeProtocol protocol,
            Supplier<@Nullable DeliveryTracker> tracker) {
        this.behavior = behavior;
        this.host = host;
        this.tracker = tracker;
        this.definition = definition;
        this.name = new EntityName(protocol.name(), behavior.id());
        this.invoker = new StepInvoker(name, protocol);
        this.signals = new WorkflowSignals(protocol, tracker);
    }

    EntityBehavior behavior() {
        return behavior;
    }

    WorkflowHost<?, P> host() {
        return host;
    }

    WorkflowDefinition<P> definition() {
        return definition;
    }

    EntityName name() {
        return name;
    }

    StepInvoker invoker() {
        return invoker;
    }

    WorkflowSignals signals() {
        return signals;
    }

    ServiceCalls calls() {
        return calls;
    }

    DeferredReplyQueue endWaiters() {
        return endWaiters;
    }

    DeferredReplyQueue resultWaiters() {
        return resultWaiters;
    }

    DeferredReplyQueue runWaiters() {
        return runWaiters;
    }

    private @Nullable EncodedReply explainWait() {
        return storedState().plan() == null ? WorkflowRejections.unknown(name) : explainIfStuck();
    }

    private @Nullable EncodedReply explainIfStuck() {
        WorkflowStatus status = status();
        return status.phase() == WorkflowStatus.Phase.STUCK
                ? FailureCodec.timeoutCause("the workflow is stuck at step [" + status.step() + "]: " + status.detail())
                : null;
    }

    /** Lets the callers that were waiting before the workflow got stuck learn of that before they time out. */
    void onStuck() {
        List.of(endWaiters, resultWaiters, runWaiters).forEach(DeferredReplyQueue::checkDeadlines);
    }

    void onInput(RequestContext ofInput) {
        inputContext = ofInput;
    }

    /** Returns the context of the request that is being handled, such as that of a signal's sender. */
    RequestContext inputContext() {
        return inputContext;
    }

    /** Returns the context of the request that has started the workflow, or is about to. */
    RequestContext ownContext() {
        if (storedState().plan() == null) {
            return inputContext;
        }
        DeliveryTracker current = tracker.get();
        DeliveryState stored = current == null ? null : current.state();
        return stored == null ? RequestContext.empty() : stored.processContext();
    }

    WorkflowEnvironment environment() {
        return WorkflowEnvironment.of(behavior);
    }

    StepResults stepResults() {
        return environment().stuckWorkflows().stepResults();
    }

    long nowMillis() {
        return host.now().toEpochMilli();
    }

    @SuppressWarnings("unchecked") // Only this package creates the state of a workflow, so it always has this type.
    WorkflowState<P> storedState() {
        return (WorkflowState<P>) behavior.state();
    }

    @Nullable
    WorkflowOrigin inheritedOrigin() {
        return receivedOrigin == null ? storedState().origin() : receivedOrigin;
    }

    void onOriginReceived(WorkflowOrigin origin) {
        receivedOrigin = origin;
    }

    /** Sends the child of a branch its origin, after the commit. */
    void passOnOrigin(BranchRun<P> branch) {
        RateLimits limits = environment().rateLimits();
        if (limits != null && limits.isInUse()) {
            EntityName child = branch.child();
            WorkflowOrigin origin = branch.origin();
            runAfterCommit(() -> limits.sendOrigin(child.type(), child.id(), origin));
        }
    }

    WorkflowStatus statusOf(WorkflowState<P> state) {
        return WorkflowStatuses.statusOf(state, step -> definition.find(step) != null);
    }

    WorkflowStatus status() {
        return statusOf(storedState());
    }

    /** Returns whether the workflow is at a step that this release does not declare. */
    boolean isStepMissing(SagaProgress progress) {
        return !progress.step().isEmpty() && definition.find(progress.step()) == null;
    }

    /** Encodes one of Muster's own workflow requests. One without a plan is the same for every workflow type. */
    EncodedValue encodeOwnRequest(Request<?, ?> request) {
        return OutboxTarget.of(host.self()).encodeRequest(request);
    }

    /** Runs an action once the handler's write has committed, or when the handler returns if it writes nothing. */
    void runAfterCommit(Runnable action) {
        behavior.sideEffects().addOutput(new BehaviorOutput.Send(action));
    }

    /** Lists the workflow as stuck at once, because this release lacks the step of the given state. */
    void registerMissingStep(WorkflowState<P> state) {
        environment().stuckWorkflows().add(name, statusOf(state), host.now(), MISSING_STEP_ENTRY_TTL);
    }

    /** Lists the workflow as stuck for long enough to outlast its next attempt, which renews the entry. */
    void registerAsStuck(WorkflowStatus status, long backoffMillis) {
        StuckWorkflows stuckWorkflows = environment().stuckWorkflows();
        Duration timeToLive = Duration.ofMillis(backoffMillis).multipliedBy(2).plusMinutes(2);
        runAfterCommit(() -> stuckWorkflows.add(name, status, host.now(), timeToLive));
    }
}
