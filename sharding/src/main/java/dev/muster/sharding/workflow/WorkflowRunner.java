package dev.muster.sharding.workflow;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Effect;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.behavior.Addressee;
import dev.muster.sharding.behavior.EntityBehavior;
import dev.muster.sharding.behavior.LateReplies;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.behavior.StepResults;
import dev.muster.sharding.behavior.StepResults.Result;
import dev.muster.sharding.behavior.StuckWorkflows;
import dev.muster.sharding.behavior.TaggedAnswers;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.Reminders;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.saga.Awaited;
import dev.muster.sharding.saga.Phase;
import dev.muster.sharding.saga.Progress;
import dev.muster.sharding.saga.Run;
import dev.muster.sharding.saga.Saga;
import dev.muster.sharding.saga.StepRule;
import dev.muster.sharding.workflow.StepAction.Ask;
import dev.muster.sharding.workflow.StepAction.Call;
import dev.muster.sharding.workflow.StepAction.Nothing;
import dev.muster.sharding.workflow.StepAction.Receive;
import dev.muster.sharding.workflow.StepAction.Refuse;
import dev.muster.sharding.workflow.StepAction.Thrown;
import dev.muster.sharding.workflow.WorkflowCode.Kept;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Runs the steps of a {@link Workflow}. Each input goes to the {@link Saga}, and the new progress is stored in one write
 * with the message or reminder that it needs. A call starts after that write has committed.
 *
 * <p>No handler fails because of user code: {@link WorkflowCode} turns its failures into progress that can be stored.
 * When a step has succeeded but its result cannot be kept, the result stays where it is and is offered again after each
 * pause. A signal stays in {@link WorkflowSignals}, a reply with the entity that gave it, and the value of a call in the
 * node's {@link StepResults}.
 *
 * <p>The workflow sends itself {@link Workflow#retry} when there is something to look at. Unlike {@code Due}, that request is
 * harmless if it arrives late or twice. Not thread safe: the workflow owns it.
 */
public final class WorkflowRunner<W extends Workflow<W, P>, P> implements TaggedAnswers {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);

    /** How long a workflow whose step is missing stays listed after it was last active. */
    private static final Duration MISSING_STEP_LISTING = Duration.ofHours(2);

    private final EntityBehavior behavior;
    private final WorkflowHost<W, P> host;
    private final Map<String, StepDefinition<P, ?>> steps = new LinkedHashMap<>();
    private final LateReplies watchers = new LateReplies();
    private @Nullable Duration kept;
    private @Nullable WorkflowCode code;
    private @Nullable WorkflowSignals signals;
    private @Nullable WorkflowAttempt attempt;

    public WorkflowRunner(EntityBehavior behavior, WorkflowHost<W, P> host) {
        this.behavior = behavior;
        this.host = host;
    }

    /** Appends a step, and returns false if its name is already taken. */
    public boolean addStep(StepDefinition<P, ?> step) {
        return steps.putIfAbsent(step.name(), step) == null;
    }

    public List<String> stepNames() {
        return List.copyOf(steps.keySet());
    }

    public void forgetAfter(Duration time) {
        kept = time;
    }

    public P plan() {
        P plan = run().latest();
        if (plan == null) {
            throw new IllegalStateException(self() + " has no plan: nobody has started it");
        }
        return plan;
    }

    @Override
    public void attach(TypeProtocol protocol, Supplier<@Nullable Reminders> reminders) {
        code = new WorkflowCode(self(), protocol);
        signals = new WorkflowSignals(protocol, reminders);
    }

    /** Continues after activation with whatever no reminder or stored message will trigger soon. */
    public void resume() {
        Progress at = run().progress();
        StepDefinition<P, ?> step = steps.get(at.step());
        if (isUnknown(at)) {
            LOG.warn("{} cannot go on: {}", self(), Saga.missing(at.step()));
            list(status(), MISSING_STEP_LISTING);
        } else if (at.isStuck()) {
            list(status(), listingTime(new Saga(rules(), at).pauseMillis()));
        }
        if (isWaitingInVain(at) || (at.awaited() == Awaited.CALL && pendingResult() != null)) {
            behavior.turn().request(new Output.Pipe(pipe -> pipe.accept(() -> Workflow.<W, P>retry())));
        } else if (step != null
                && at.awaited() == Awaited.CALL
                && code().decide(step, at.phase(), plan()) instanceof Call call) {
            begin(call, run());
        }
    }

    /** Returns whether the workflow is stored as waiting for a signal, and that no longer matches the code. */
    private boolean isWaitingInVain(Progress at) {
        if (at.awaited() != Awaited.VALUE) {
            return false;
        }
        StepDefinition<P, ?> step = steps.get(at.step());
        return step == null
                ? !at.isStuck()
                : step.signal() == null || at.isStuck() || signals().has(at.step());
    }

    public Effect<WorkflowStatus> start(P plan) {
        P before = run().plan();
        if (before == null) {
            Run<P> started = run().startedWith(plan, millis());
            code().requireStorable(started);
            return goOn(started, plan, saga -> saga.start(millis())).thenReply(this::statusOf);
        }
        return isSamePlan(before, plan)
                ? new Effect.Reply<>(status())
                : new Effect.Reject<>(self() + " was started with another plan");
    }

    public Effect<WorkflowStatus> awaitEnd() {
        if (status().isOver()) {
            return new Effect.Reply<>(status());
        }
        behavior.turn().replyLater(watchers);
        return new Effect.Later<>();
    }

    private boolean isSamePlan(P stored, P plan) {
        try {
            return stored.equals(plan)
                    || encoded(Workflow.<W, P>start(stored)).equals(encoded(Workflow.<W, P>start(plan))); // for arrays
        } catch (UnserializableMessage unstorable) {
            return false;
        }
    }

    private Encoded encoded(Request<?, ?> request) {
        return Addressee.of(host.self()).encoded(request);
    }

    /** Handles the signal of a {@code waitFor} step, which may be the current step or a later one. */
    public Effect<Void> received(StepDefinition<P, ?> step, Request<?, ?> signal) {
        String name = step.name();
        Progress at = run().progress();
        boolean isCurrent = name.equals(at.step());
        boolean isStored = at.phase() == Phase.RUNNING
                && !at.done().contains(name)
                && signals().has(name);
        boolean isRedelivery = isStored && signals().isRedelivery(name, signal, millis());
        boolean isDuplicate = isStored && !isRedelivery && !(isCurrent && at.isStuck());
        if (!isRedelivery && (isDuplicate || !new Saga(rules(), at).takes(name))) {
            return new Effect.Reject<>(self() + " does not wait at the step [" + name + "]: " + status());
        }
        if (!isStored && !step.keeps()) {
            return advance(saga -> saga.received(name, millis()));
        }
        Consumer<Saga> input = saga -> {};
        if (isCurrent && !isRedelivery) {
            Kept<P> kept = code().keep(step, run(), plan(), signal);
            String failure = kept.failure();
            if (failure == null) {
                return goOn(run(), kept.plan(), saga -> saga.received(name, millis()))
                        .thenDone();
            }
            input = saga -> saga.blocked(failure);
        }
        try {
            encoded(signal);
        } catch (UnserializableMessage unstorable) { // a sender on this node has not had to encode it
            return new Effect.Reject<>(
                    self() + " cannot store the signal for [" + name + "]: " + unstorable.getMessage());
        }
        Persisted<Run<P>> write = goOn(run(), plan(), input);
        signals().store(write, name, signal, millis() - at.sinceMillis());
        return write.thenDone();
    }

    public Effect<WorkflowStatus> retry() {
        Progress at = run().progress();
        Result result = pendingResult();
        if (result != null) {
            return accept(result).thenReply(this::statusOf);
        }
        if (isWaitingInVain(at)) {
            return goOn(run(), plan(), saga -> saga.due(at.turn(), millis())).thenReply(this::statusOf);
        }
        if (at.awaited() == Awaited.RETRY || (at.awaited() == Awaited.NONE && at.hasUnkeptResult())) {
            return goOn(run(), plan(), Saga::retry).thenReply(this::statusOf);
        }
        return at.awaited() == Awaited.ANSWER && at.hasUnkeptResult()
                ? new Effect.Reply<>(status()) // the reply is about to be delivered again
                : new Effect.Reject<>(self() + " has nothing to try again: " + status());
    }

    public Effect<WorkflowStatus> skip(String step) {
        Progress at = run().progress();
        if (at.step().isEmpty() || !at.step().equals(step)) {
            return new Effect.Reject<>(self() + " is not at the step [" + step + "]: " + status());
        }
        if (!new Saga(rules(), at).maySkip() && status().phase() != WorkflowStatus.Phase.STUCK) {
            return new Effect.Reject<>(self() + " waits for the answer to the step [" + step
                    + "], which may still be a refusal; ask again when it has come or the workflow is stuck");
        }
        LOG.info("{} skips the step [{}]", self(), step);
        return goOn(run(), plan(), saga -> saga.worked(at.turn(), millis())).thenReply(this::statusOf);
    }

    public Effect<WorkflowStatus> undo(String reason) {
        Progress at = run().progress();
        Phase phase = at.phase();
        if (phase == Phase.NEW || phase == Phase.DONE) {
            return new Effect.Reject<>(self() + " cannot be undone: " + status());
        }
        if (at.hasUnkeptResult()) {
            Result result = pendingResult();
            P plan = result == null || result.refusal() != null
                    ? plan()
                    : keep(result.value()).plan();
            return goOn(run(), plan, saga -> saga.giveUpAfterSuccess(reason, millis()))
                    .thenReply(this::statusOf);
        }
        if (hasSignalToCompensate()) {
            return compensateSignal(reason).thenReply(this::statusOf);
        }
        return phase == Phase.RUNNING
                ? goOn(run(), plan(), saga -> saga.giveUp(reason, millis())).thenReply(this::statusOf)
                : new Effect.Reply<>(status());
    }

    /**
     * A stored signal for the current step has been acknowledged, so the step is compensated even if {@code keep} fails.
     * A step without a compensation does not count as done, because that could complete the workflow.
     */
    private boolean hasSignalToCompensate() {
        Progress at = run().progress();
        StepDefinition<P, ?> step = steps.get(at.step());
        return at.phase() == Phase.RUNNING
                && at.awaited() == Awaited.RETRY
                && !at.isUnclear()
                && step != null
                && step.signal() != null
                && step.rule().hasUndo()
                && signals().has(at.step());
    }

    private Persisted<Run<P>> compensateSignal(String reason) {
        StepDefinition<P, ?> step =
                Objects.requireNonNull(steps.get(run().progress().step()));
        P plan = keepStoredSignal(step, run(), plan()).plan();
        return goOn(run(), plan, saga -> saga.giveUpAfterSuccess(reason, millis()));
    }

    public Effect<Void> forget() {
        if (!status().isOver()) {
            return new Effect.Reject<>(self() + " is not over: " + status());
        }
        return host.erase().thenDone();
    }

    public Effect<Void> late(int turn) {
        Progress at = run().progress();
        String reason = "the step [" + at.step() + "] was not done in time";
        return turn == at.turn() && hasSignalToCompensate()
                ? compensateSignal(reason).thenDone()
                : advance(saga -> saga.late(turn, reason, millis()));
    }

    public Effect<Void> due(int turn) {
        Progress at = run().progress();
        if (turn != at.turn()) {
            return new Effect.Done();
        }
        Result result = pendingResult();
        if (result != null) {
            return accept(result).thenDone();
        }
        StepDefinition<P, ?> step = steps.get(at.step());
        boolean needsSignalNow = at.phase() == Phase.RUNNING
                && at.awaited() == Awaited.TIME
                && step != null
                && step.signal() != null; // a release has replaced the pause
        return advance(needsSignalNow ? Saga::retry : saga -> saga.due(turn, millis()));
    }

    public Effect<Void> returned(int turn, int failuresBefore, String failure, boolean isRefused) {
        if (turn != run().progress().turn()) {
            return new Effect.Done();
        }
        Result result = pendingResult();
        if (result != null) {
            return accept(result).thenDone();
        }
        return isRefused || failure.isEmpty()
                ? new Effect.Done() // of an earlier run with the same id
                : advance(saga -> saga.failed(turn, failuresBefore, failure));
    }

    /** Returns the outcome of the current step if it has arrived on this node and is not stored yet. */
    private @Nullable Result pendingResult() {
        return steps.containsKey(run().progress().step()) ? results().get(keyOf(run())) : null;
    }

    private Persisted<Run<P>> accept(Result result) {
        Progress at = run().progress();
        String key = keyOf(run());
        String refusal = result.refusal();
        if (refusal != null) {
            Persisted<Run<P>> write = goOn(run(), plan(), saga -> saga.refused(at.turn(), refusal, millis()));
            afterCommit(() -> results().remove(key));
            return write;
        }
        afterCommit(result::confirmWrite);
        if (at.phase() == Phase.RUNNING && result.isUnwritable()) {
            return goOn(run(), plan(), saga -> saga.unkept(unwritable(at), true));
        }
        result.beginWrite();
        Kept<P> kept = keep(result.value());
        String failure = kept.failure();
        if (failure == null) {
            return goOn(run(), kept.plan(), saga -> saga.worked(at.turn(), millis()));
        }
        if (kept.isUnstorable()) {
            results().holdSoftly(key);
        }
        return goOn(run(), plan(), saga -> saga.unkept(failure, !kept.isUnstorable()));
    }

    /** Puts a result of the current step into the plan. The results of compensations are ignored. */
    private Kept<P> keep(@Nullable Object value) {
        Progress at = run().progress();
        return at.phase() == Phase.RUNNING
                ? code().keep(Objects.requireNonNull(steps.get(at.step())), run(), plan(), value)
                : new Kept<>(plan(), null, false);
    }

    /** The tag of a stored message is the turn that sent it. */
    @Override
    public void requireKnown(String turn) {
        Progress at = run().progress();
        if (Integer.parseInt(turn) == at.turn() && isUnknown(at)) {
            behavior.stuck().add(self(), status(), host.now(), MISSING_STEP_LISTING);
            throw new NotYet(Saga.missing(at.step()));
        }
    }

    /**
     * A reply that cannot be kept leaves the message unanswered, so the receiver retains the reply. A write here would
     * settle the message, so the failure is stored by a separate request.
     */
    @Override
    public Supplier<Effect<?>> replied(String turn, @Nullable Object reply) {
        Progress at = run().progress();
        if (Integer.parseInt(turn) != at.turn()) {
            return Effect.Done::new;
        }
        Result result = results().add(keyOf(run()), Result.success(reply));
        Kept<P> kept = keep(reply);
        String failure = at.phase() == Phase.RUNNING && result.isUnwritable() ? unwritable(at) : kept.failure();
        if (failure == null) {
            result.beginWrite();
            return () -> goOn(run(), kept.plan(), saga -> saga.worked(at.turn(), millis()))
                    .thenDone();
        }
        if (!at.hasUnkeptResult()) {
            retrySoon();
        }
        throw new NotYet(failure);
    }

    private static String unwritable(Progress at) {
        return "the result of [" + at.step() + "] has not been written in several attempts; either the store fails"
                + " the write, or another release that is still running cannot read the new plan";
    }

    @Override
    public Effect<Void> rejected(String turn, String reason) {
        if (Integer.parseInt(turn) != run().progress().turn()) {
            LOG.warn("{} has skipped a step whose request was then refused: [{}]", self(), reason);
        }
        return advance(saga -> saga.refused(Integer.parseInt(turn), reason, millis()));
    }

    private Effect<Void> advance(Consumer<Saga> input) {
        return run().plan() == null
                ? new Effect.Done()
                : goOn(run(), plan(), input).thenDone();
    }

    /** Gives the machine its input, runs the functions of steps until there is something to wait for, and stores all that. */
    private Persisted<Run<P>> goOn(Run<P> run, P plan, Consumer<Saga> input) {
        Saga saga = new Saga(rules(), run.progress());
        input.accept(saga);
        P latest = plan;
        StepAction action = new Nothing();
        while (saga.isToBegin()) {
            Progress at = saga.progress();
            StepDefinition<P, ?> step = Objects.requireNonNull(steps.get(at.step()));
            action = code().decide(step, at.phase(), latest);
            if (action instanceof Nothing && at.phase() == Phase.UNDOING) {
                saga.worked(at.turn(), millis());
            } else if (action instanceof Nothing) {
                latest = finishStep(saga, code().keep(step, run, latest, null));
            } else if (action instanceof Receive && !at.isUnclear() && signals().has(at.step())) {
                latest = finishStep(saga, keepStoredSignal(step, run, latest));
            } else if (action instanceof Refuse refusal) {
                saga.declined(refusal.reason(), millis());
            } else if (action instanceof Thrown thrown) {
                saga.blocked(thrown.text());
            } else {
                saga.waitsFor(action.awaited(), millis());
            }
        }
        return store(run, run.at(latest, saga.progress()), action, saga.pauseMillis());
    }

    private Kept<P> keepStoredSignal(StepDefinition<P, ?> step, Run<P> run, P plan) {
        Object signal;
        try {
            signal = Objects.requireNonNull(step.signal()).cast(signals().read(step.name()));
        } catch (Throwable unreadable) { // decoding runs the signal's constructor
            String reason = "this release cannot read the signal that was stored for [" + step.name() + "]: ";
            return new Kept<>(plan, reason + WorkflowCode.describe(unreadable), false);
        }
        return code().keep(step, run, plan, signal);
    }

    private P finishStep(Saga saga, Kept<P> kept) {
        String failure = kept.failure();
        if (failure == null) {
            saga.worked(saga.progress().turn(), millis());
        } else {
            saga.blocked(failure);
        }
        return kept.plan();
    }

    private Persisted<Run<P>> store(Run<P> before, Run<P> after, StepAction action, long pauseMillis) {
        Progress previous = before.progress();
        Progress next = after.progress();
        Persisted<Run<P>> write = host.save(after);
        if (next.isStuck() && !previous.isStuck()) {
            afterCommit(() -> LOG.warn("{} is stuck at the step [{}]: [{}]", self(), next.step(), next.trouble()));
        }
        if (next.isStuck()) {
            list(statusOf(after), listingTime(pauseMillis));
        } else if (previous.isStuck() || isUnknown(previous)) {
            afterCommit(() -> behavior.stuck().remove(self()));
        }
        boolean hasLeftStep = next.turn() != previous.turn();
        if (hasLeftStep || next.awaited() != Awaited.CALL) {
            afterCommit(this::abandonAttempt);
        }
        if (hasLeftStep) {
            afterCommit(() -> results().remove(keyOf(before)));
            signals().deleteObsolete(write, next);
        }
        if (next.awaited() == Awaited.ANSWER && action instanceof Ask ask) {
            behavior.turn().wants(new Outgoing(0, ask.to(), ask.message(), Integer.toString(next.turn())), after);
        } else if (next.awaited() == Awaited.CALL && action instanceof Call call) {
            begin(call, after);
        }
        WorkflowReminders reminders = new WorkflowReminders(host, write, previous, next);
        reminders.comeBack(action, millis(), pauseMillis);
        reminders.limit(limitOf(previous), limitOf(next), kept);
        if (next.isOver()) {
            watchers.replyAll(statusOf(after));
        }
        return write;
    }

    private void list(WorkflowStatus status, Duration time) {
        StuckWorkflows stuck = behavior.stuck();
        afterCommit(() -> stuck.add(self(), status, host.now(), time));
    }

    /** Outlasts the next attempt, which renews the entry. */
    private static Duration listingTime(long pauseMillis) {
        return Duration.ofMillis(pauseMillis).multipliedBy(2).plusMinutes(2);
    }

    /** Runs an action once the handler's write has committed, or when the handler returns if it writes nothing. */
    private void afterCommit(Runnable action) {
        behavior.turn().request(new Output.Send(action));
    }

    private @Nullable Duration limitOf(Progress at) {
        StepDefinition<P, ?> step = at.phase() == Phase.RUNNING ? steps.get(at.step()) : null;
        return step == null ? null : step.within();
    }

    /** Starts a call after the write that leads to it has committed. */
    private void begin(Call call, Run<P> run) {
        behavior.turn().request(new Output.Pipe(pipe -> {
            abandonAttempt();
            WorkflowAttempt next =
                    new WorkflowAttempt(host, keyOf(run), run.progress(), pipe, this::results, this::retrySoon);
            attempt = next;
            call.start().accept(next);
        }));
    }

    private void abandonAttempt() {
        if (attempt != null) {
            attempt.abandon();
            attempt = null;
        }
    }

    /** Sends {@link Workflow#retry} to the workflow, which may have been passivated. Thread safe. */
    private void retrySoon() {
        try {
            host.self().tell(Workflow.<W, P>retry());
        } catch (EntityException unsent) { // the next reminder or redelivery has the same effect
            LOG.debug("Failed to wake up {}: [{}]", self(), unsent.toString());
        }
    }

    private String keyOf(Run<P> run) {
        return run.callKey(self().type(), behavior.id());
    }

    private StepResults results() {
        return behavior.stuck().results();
    }

    private WorkflowCode code() {
        return Objects.requireNonNull(code);
    }

    private WorkflowSignals signals() {
        return Objects.requireNonNull(signals);
    }

    public WorkflowStatus status() {
        return statusOf(run());
    }

    private EntityName self() {
        return new EntityName(WireNames.of(host.type()), behavior.id());
    }

    private WorkflowStatus statusOf(Run<P> run) {
        Progress at = run.progress();
        boolean isUnknown = isUnknown(at);
        String reason = isUnknown ? Saga.missing(at.step()) : at.trouble().isEmpty() ? at.undoBecause() : at.trouble();
        WorkflowStatus.Phase phase = isUnknown || at.isStuck()
                ? WorkflowStatus.Phase.STUCK
                : WorkflowStatus.Phase.valueOf(at.phase().name());
        if (phase == WorkflowStatus.Phase.RUNNING && !at.undoBecause().isEmpty()) {
            phase = WorkflowStatus.Phase.UNDOING;
        } else if (phase == WorkflowStatus.Phase.RUNNING
                && (at.awaited() == Awaited.TIME || at.awaited() == Awaited.VALUE)) {
            phase = WorkflowStatus.Phase.WAITING;
        }
        return new WorkflowStatus(phase, at.step(), Instant.ofEpochMilli(at.sinceMillis()), reason);
    }

    /** Whether it is at a step that this release does not have. */
    private boolean isUnknown(Progress at) {
        return !at.step().isEmpty() && !steps.containsKey(at.step());
    }

    private List<StepRule> rules() {
        return steps.values().stream().map(StepDefinition::rule).toList();
    }

    private long millis() {
        return host.now().toEpochMilli();
    }

    @SuppressWarnings("unchecked") // what is stored for a workflow is only made here
    private Run<P> run() {
        return (Run<P>) behavior.state();
    }
}
