package dev.muster.sharding;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Workflow.AwaitEnd;
import dev.muster.sharding.Workflow.Due;
import dev.muster.sharding.Workflow.Forget;
import dev.muster.sharding.Workflow.GetStatus;
import dev.muster.sharding.Workflow.Late;
import dev.muster.sharding.Workflow.Retry;
import dev.muster.sharding.Workflow.Returned;
import dev.muster.sharding.Workflow.Skip;
import dev.muster.sharding.Workflow.Start;
import dev.muster.sharding.Workflow.Undo;
import dev.muster.sharding.WorkflowAction.Ask;
import dev.muster.sharding.WorkflowAction.Call;
import dev.muster.sharding.WorkflowAction.Kind;
import dev.muster.sharding.WorkflowAction.Nothing;
import dev.muster.sharding.WorkflowAction.Receive;
import dev.muster.sharding.WorkflowAction.Refuse;
import dev.muster.sharding.WorkflowAction.Thrown;
import dev.muster.sharding.WorkflowCode.Kept;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.behavior.StepResults;
import dev.muster.sharding.behavior.StepResults.Result;
import dev.muster.sharding.behavior.StuckWorkflows;
import dev.muster.sharding.behavior.TaggedAnswers;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.Reminders;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.saga.Awaited;
import dev.muster.sharding.saga.Phase;
import dev.muster.sharding.saga.Progress;
import dev.muster.sharding.saga.Run;
import dev.muster.sharding.saga.Saga;
import dev.muster.sharding.saga.StepRule;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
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
 * <p>The workflow sends itself {@link Retry} when there is something to look at. Unlike {@link Due}, that request is
 * harmless if it arrives late or twice. Not thread safe: the workflow owns it.
 */
final class WorkflowRunner<W extends Workflow<W, P>, P> implements TaggedAnswers {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);

    /** How long a workflow whose step is missing stays listed after it was last active. */
    private static final Duration MISSING_STEP_LISTING = Duration.ofHours(2);

    private final Workflow<W, P> workflow;
    private final Map<String, WorkflowStep<P, ?>> steps;
    private final Waiting<WorkflowStatus> watchers = new Waiting<>();
    private @Nullable Duration kept;
    private @Nullable WorkflowCode code;
    private @Nullable WorkflowSignals signals;
    private @Nullable WorkflowAttempt attempt;

    WorkflowRunner(Workflow<W, P> workflow, Map<String, WorkflowStep<P, ?>> steps) {
        this.workflow = workflow;
        this.steps = steps;
    }

    /** Declares the handlers. */
    @SuppressWarnings("unchecked") // the parameters of the requests are those of the workflow
    void declare() {
        handle(Start.class, start -> start(((Start<W, P>) start).plan()));
        handle(GetStatus.class, asked -> workflow.reply(status()));
        handle(AwaitEnd.class, asked -> status().isOver() ? workflow.reply(status()) : workflow.replyLater(watchers));
        handle(Retry.class, asked -> retry());
        handle(Skip.class, skip -> skip(skip.step()));
        handle(Undo.class, undo -> undo(undo.reason()));
        handle(Due.class, due -> due(due.turn()));
        handle(Late.class, late -> late(late.turn()));
        handle(Returned.class, this::returned);
        handle(Forget.class, asked -> forget());
        workflow.behavior().keep(Run.none());
        workflow.behavior().handlers().addTagged(this);
    }

    @SuppressWarnings("unchecked") // the behavior calls it only with instances of the class it was declared for
    private <Q> void handle(Class<Q> type, Function<Q, Effect<?>> handler) {
        workflow.behavior().handlers().add(type, (Function<Object, Effect<?>>) (Function<?, ?>) handler);
    }

    void forgetAfter(Duration time) {
        kept = time;
    }

    P plan() {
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
    void resume() {
        Progress at = run().progress();
        WorkflowStep<P, ?> step = steps.get(at.step());
        if (isUnknown(at)) {
            LOG.warn("{} cannot go on: {}", self(), Saga.missing(at.step()));
            list(status(), MISSING_STEP_LISTING);
        } else if (at.isStuck()) {
            list(status(), listingTime(new Saga(rules(), at).pauseMillis()));
        }
        if (isWaitingInVain(at) || (at.awaited() == Awaited.CALL && pendingResult() != null)) {
            workflow.behavior().turn().request(new Output.Pipe(pipe -> pipe.accept(() -> new Retry<W, P>())));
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
        WorkflowStep<P, ?> step = steps.get(at.step());
        return step == null
                ? !at.isStuck()
                : step.signal() == null || at.isStuck() || signals().has(at.step());
    }

    private Effect<WorkflowStatus> start(P plan) {
        P before = run().plan();
        if (before == null) {
            Run<P> started = run().startedWith(plan, millis());
            code().requireStorable(started);
            return goOn(started, plan, saga -> saga.start(millis())).thenReply(this::statusOf);
        }
        return isSamePlan(before, plan)
                ? workflow.reply(status())
                : workflow.reject(self() + " was started with another plan");
    }

    private boolean isSamePlan(P stored, P plan) {
        try {
            return stored.equals(plan)
                    || encoded(new Start<W, P>(stored)).equals(encoded(new Start<W, P>(plan))); // for arrays
        } catch (UnserializableMessage unstorable) {
            return false;
        }
    }

    private Encoded encoded(Request<?, ?> request) {
        return Persisted.addressee(workflow.self()).encoded(request);
    }

    /** Handles the signal of a {@code waitFor} step, which may be the current step or a later one. */
    Effect<Void> received(WorkflowStep<P, ?> step, Request<?, ?> signal) {
        String name = step.name();
        Progress at = run().progress();
        boolean isCurrent = name.equals(at.step());
        boolean isStored = at.phase() == Phase.RUNNING
                && !at.done().contains(name)
                && signals().has(name);
        boolean isRedelivery = isStored && signals().isRedelivery(name, signal, millis());
        boolean isDuplicate = isStored && !isRedelivery && !(isCurrent && at.isStuck());
        if (!isRedelivery && (isDuplicate || !new Saga(rules(), at).takes(name))) {
            return workflow.reject(self() + " does not wait at the step [" + name + "]: " + status());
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
            return workflow.reject(self() + " cannot store the signal for [" + name + "]: " + unstorable.getMessage());
        }
        Persisted<Run<P>> write = goOn(run(), plan(), input);
        signals().store(write, name, signal, millis() - at.sinceMillis());
        return write.thenDone();
    }

    private Effect<WorkflowStatus> retry() {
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
                ? workflow.reply(status()) // the reply is about to be delivered again
                : workflow.reject(self() + " has nothing to try again: " + status());
    }

    private Effect<WorkflowStatus> skip(String step) {
        Progress at = run().progress();
        if (at.step().isEmpty() || !at.step().equals(step)) {
            return workflow.reject(self() + " is not at the step [" + step + "]: " + status());
        }
        if (!new Saga(rules(), at).maySkip() && status().phase() != WorkflowStatus.Phase.STUCK) {
            return workflow.reject(self() + " waits for the answer to the step [" + step
                    + "], which may still be a refusal; ask again when it has come or the workflow is stuck");
        }
        LOG.info("{} skips the step [{}]", self(), step);
        return goOn(run(), plan(), saga -> saga.worked(at.turn(), millis())).thenReply(this::statusOf);
    }

    private Effect<WorkflowStatus> undo(String reason) {
        Progress at = run().progress();
        Phase phase = at.phase();
        if (phase == Phase.NEW || phase == Phase.DONE) {
            return workflow.reject(self() + " cannot be undone: " + status());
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
                : workflow.reply(status());
    }

    /**
     * A stored signal for the current step has been acknowledged, so the step is compensated even if {@code keep} fails.
     * A step without a compensation does not count as done, because that could complete the workflow.
     */
    private boolean hasSignalToCompensate() {
        Progress at = run().progress();
        WorkflowStep<P, ?> step = steps.get(at.step());
        return at.phase() == Phase.RUNNING
                && at.awaited() == Awaited.RETRY
                && !at.isUnclear()
                && step != null
                && step.signal() != null
                && step.rule().hasUndo()
                && signals().has(at.step());
    }

    private Persisted<Run<P>> compensateSignal(String reason) {
        WorkflowStep<P, ?> step =
                Objects.requireNonNull(steps.get(run().progress().step()));
        P plan = keepStoredSignal(step, run(), plan()).plan();
        return goOn(run(), plan, saga -> saga.giveUpAfterSuccess(reason, millis()));
    }

    private Effect<Void> forget() {
        if (!status().isOver()) {
            return workflow.reject(self() + " is not over: " + status());
        }
        workflow.behavior().turn().persists();
        return new Persisted<Run<P>>(workflow).thenDone();
    }

    private Effect<Void> late(int turn) {
        Progress at = run().progress();
        String reason = "the step [" + at.step() + "] was not done in time";
        return turn == at.turn() && hasSignalToCompensate()
                ? compensateSignal(reason).thenDone()
                : advance(saga -> saga.late(turn, reason, millis()));
    }

    private Effect<Void> due(int turn) {
        Progress at = run().progress();
        if (turn != at.turn()) {
            return workflow.done();
        }
        Result result = pendingResult();
        if (result != null) {
            return accept(result).thenDone();
        }
        WorkflowStep<P, ?> step = steps.get(at.step());
        boolean needsSignalNow = at.phase() == Phase.RUNNING
                && at.awaited() == Awaited.TIME
                && step != null
                && step.signal() != null; // a release has replaced the pause
        return advance(needsSignalNow ? Saga::retry : saga -> saga.due(turn, millis()));
    }

    private Effect<Void> returned(Returned<?, ?> call) {
        if (call.turn() != run().progress().turn()) {
            return workflow.done();
        }
        Result result = pendingResult();
        if (result != null) {
            return accept(result).thenDone();
        }
        return call.isRefused() || call.failure().isEmpty()
                ? workflow.done() // of an earlier run with the same id
                : advance(saga -> saga.failed(call.turn(), call.before(), call.failure()));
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
            workflow.behavior().stuck().add(self(), status(), workflow.now(), MISSING_STEP_LISTING);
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
            return workflow::done;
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
                ? workflow.done()
                : goOn(run(), plan(), input).thenDone();
    }

    /** Gives the machine its input, runs the functions of steps until there is something to wait for, and stores all that. */
    private Persisted<Run<P>> goOn(Run<P> run, P plan, Consumer<Saga> input) {
        Saga saga = new Saga(rules(), run.progress());
        input.accept(saga);
        P latest = plan;
        Kind kind = new Nothing();
        while (saga.isToBegin()) {
            Progress at = saga.progress();
            WorkflowStep<P, ?> step = Objects.requireNonNull(steps.get(at.step()));
            kind = code().decide(step, at.phase(), latest);
            if (kind instanceof Nothing && at.phase() == Phase.UNDOING) {
                saga.worked(at.turn(), millis());
            } else if (kind instanceof Nothing) {
                latest = finishStep(saga, code().keep(step, run, latest, null));
            } else if (kind instanceof Receive && !at.isUnclear() && signals().has(at.step())) {
                latest = finishStep(saga, keepStoredSignal(step, run, latest));
            } else if (kind instanceof Refuse refusal) {
                saga.declined(refusal.reason(), millis());
            } else if (kind instanceof Thrown thrown) {
                saga.blocked(thrown.text());
            } else {
                saga.waitsFor(kind.awaited(), millis());
            }
        }
        return store(run, run.at(latest, saga.progress()), kind, saga.pauseMillis());
    }

    private Kept<P> keepStoredSignal(WorkflowStep<P, ?> step, Run<P> run, P plan) {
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

    private Persisted<Run<P>> store(Run<P> before, Run<P> after, Kind kind, long pauseMillis) {
        Progress previous = before.progress();
        Progress next = after.progress();
        workflow.behavior().turn().persists();
        Persisted<Run<P>> write = new Persisted<>(workflow, after);
        if (next.isStuck() && !previous.isStuck()) {
            afterCommit(() -> LOG.warn("{} is stuck at the step [{}]: [{}]", self(), next.step(), next.trouble()));
        }
        if (next.isStuck()) {
            list(statusOf(after), listingTime(pauseMillis));
        } else if (previous.isStuck() || isUnknown(previous)) {
            afterCommit(() -> workflow.behavior().stuck().remove(self()));
        }
        boolean hasLeftStep = next.turn() != previous.turn();
        if (hasLeftStep || next.awaited() != Awaited.CALL) {
            afterCommit(this::abandonAttempt);
        }
        if (hasLeftStep) {
            afterCommit(() -> results().remove(keyOf(before)));
            signals().deleteObsolete(write, next);
        }
        if (next.awaited() == Awaited.ANSWER && kind instanceof Ask ask) {
            write.send(ask.to(), ask.message(), Integer.toString(next.turn()));
        } else if (next.awaited() == Awaited.CALL && kind instanceof Call call) {
            begin(call, after);
        }
        WorkflowReminders reminders = new WorkflowReminders(write, previous, next);
        reminders.comeBack(kind, millis(), pauseMillis);
        reminders.limit(limitOf(previous), limitOf(next), kept);
        if (next.isOver()) {
            watchers.replyAll(statusOf(after));
        }
        return write;
    }

    private void list(WorkflowStatus status, Duration time) {
        StuckWorkflows stuck = workflow.behavior().stuck();
        afterCommit(() -> stuck.add(self(), status, workflow.now(), time));
    }

    /** Outlasts the next attempt, which renews the entry. */
    private static Duration listingTime(long pauseMillis) {
        return Duration.ofMillis(pauseMillis).multipliedBy(2).plusMinutes(2);
    }

    /** Runs an action once the handler's write has committed, or when the handler returns if it writes nothing. */
    private void afterCommit(Runnable action) {
        workflow.behavior().turn().request(new Output.Send(action));
    }

    private @Nullable Duration limitOf(Progress at) {
        WorkflowStep<P, ?> step = at.phase() == Phase.RUNNING ? steps.get(at.step()) : null;
        return step == null ? null : step.within();
    }

    /** Starts a call after the write that leads to it has committed. */
    private void begin(Call call, Run<P> run) {
        workflow.behavior().turn().request(new Output.Pipe(pipe -> {
            abandonAttempt();
            WorkflowAttempt next =
                    new WorkflowAttempt(keyOf(run), run.progress(), pipe, this::results, this::retrySoon);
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

    /** Sends {@link Retry} to the workflow, which may have been passivated. Thread safe. */
    private void retrySoon() {
        try {
            workflow.self().tell(new Retry<W, P>());
        } catch (EntityException unsent) { // the next reminder or redelivery has the same effect
            LOG.debug("Failed to wake up {}: [{}]", self(), unsent.toString());
        }
    }

    private String keyOf(Run<P> run) {
        return run.callKey(self().type(), workflow.id());
    }

    private StepResults results() {
        return workflow.behavior().stuck().results();
    }

    private WorkflowCode code() {
        return Objects.requireNonNull(code);
    }

    private WorkflowSignals signals() {
        return Objects.requireNonNull(signals);
    }

    private WorkflowStatus status() {
        return statusOf(run());
    }

    private EntityName self() {
        return new EntityName(WireNames.of(workflow.getClass()), workflow.id());
    }

    private WorkflowStatus statusOf(Run<P> run) {
        return WorkflowStatus.of(run.progress(), isUnknown(run.progress()));
    }

    /** Whether it is at a step that this release does not have. */
    private boolean isUnknown(Progress at) {
        return !at.step().isEmpty() && !steps.containsKey(at.step());
    }

    private List<StepRule> rules() {
        return steps.values().stream().map(WorkflowStep::rule).toList();
    }

    private long millis() {
        return workflow.now().toEpochMilli();
    }

    @SuppressWarnings("unchecked") // what is stored for a workflow is only made here
    private Run<P> run() {
        return (Run<P>) workflow.behavior().state();
    }
}
