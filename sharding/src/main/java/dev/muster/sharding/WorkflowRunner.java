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
import dev.muster.sharding.WorkflowAction.Refuse;
import dev.muster.sharding.WorkflowAction.Thrown;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.behavior.StuckWorkflows;
import dev.muster.sharding.behavior.TaggedAnswers;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.EntityName;
import dev.muster.sharding.ledger.Reminders;
import dev.muster.sharding.workflow.Awaited;
import dev.muster.sharding.workflow.Phase;
import dev.muster.sharding.workflow.Progress;
import dev.muster.sharding.workflow.Run;
import dev.muster.sharding.workflow.Saga;
import dev.muster.sharding.workflow.StepRule;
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
 * Runs the steps of a {@link Workflow}: tells the {@link Saga} what has happened, and stores together where that leads and what it takes, which is a
 * message, a reminder or a call. Not thread safe: the workflow owns it.
 */
final class WorkflowRunner<W extends Workflow<W, P>, P> implements TaggedAnswers {
    private static final Logger LOG = OneLineLogger.of(Workflow.class);

    /** One whose step is missing is listed for so long after it has come into memory. */
    private static final Duration MISSES = Duration.ofHours(2);

    /** One whose answer cannot be kept is listed for so long after it has come. It comes again sooner. */
    private static final Duration UNKEPT = Duration.ofMinutes(2);

    private final Workflow<W, P> workflow;
    private final Map<String, WorkflowStep<P, ?>> steps;
    private final Waiting<WorkflowStatus> watchers = new Waiting<>();
    private @Nullable Duration kept;
    /** What the call has returned whose {@link Returned} is being handled. */
    private @Nullable Object returned;

    /** The user's code has not put into the plan what has come of a step. */
    private static final class Unkept extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final RuntimeException why;

        Unkept(RuntimeException why) {
            super(why);
            this.why = why;
        }
    }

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
        handle(Due.class, due -> advance(saga -> saga.due(due.turn(), millis())));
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

    /** Calls again who was called when the workflow left memory. */
    void resume() {
        Progress at = run().progress();
        WorkflowStep<P, ?> step = steps.get(at.step());
        if (isUnknown(at)) {
            LOG.warn("{} cannot go on: {}", self(), Saga.missing(at.step()));
            list(status(), true, MISSES);
        } else if (step != null && at.awaited() == Awaited.CALL && decide(step, at, plan()) instanceof Call call) {
            begin(call, run());
        }
    }

    private Effect<WorkflowStatus> start(P plan) {
        P before = run().plan();
        if (before == null) {
            return goOn(run().startedWith(plan, millis()), plan, saga -> saga.start(millis()))
                    .thenReply(this::statusOf);
        }
        return before.equals(plan) || encoded(before).equals(encoded(plan)) // arrays are equal then, too
                ? workflow.reply(status())
                : workflow.reject(self() + " was started with another plan");
    }

    private Encoded encoded(P plan) {
        return Persisted.addressee(workflow.self()).encoded(new Start<W, P>(plan));
    }

    /** Somebody has sent what a step waits for. */
    Effect<Void> received(String name, WorkflowStep<P, ?> step, Object value) {
        return new Saga(rules(), run().progress()).takes(name)
                ? goOn(run(), step.kept(plan(), value), saga -> saga.received(name, millis()))
                        .thenDone()
                : workflow.reject(self() + " does not wait at the step [" + name + "]: " + status());
    }

    private Effect<WorkflowStatus> retry() {
        return run().progress().awaited() == Awaited.RETRY
                ? goOn(run(), plan(), Saga::retry).thenReply(this::statusOf)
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
        Phase phase = run().progress().phase();
        if (phase == Phase.NEW || phase == Phase.DONE) {
            return workflow.reject(self() + " cannot be undone: " + status());
        }
        return phase == Phase.RUNNING
                ? goOn(run(), plan(), saga -> saga.giveUp(reason, millis())).thenReply(this::statusOf)
                : workflow.reply(status());
    }

    private Effect<Void> forget() {
        if (!status().isOver()) {
            return workflow.reject(self() + " is not over: " + status());
        }
        workflow.behavior().turn().persists();
        return new Persisted<Run<P>>(workflow).thenDone();
    }

    private Effect<Void> late(int turn) {
        String reason = "the step [" + run().progress().step() + "] was not done in time";
        return advance(saga -> saga.late(turn, reason, millis()));
    }

    private Effect<Void> returned(Returned<?, ?> call) {
        Object value = returned;
        returned = null;
        if (call.isRefused()) {
            return advance(saga -> saga.refused(call.turn(), call.failure(), millis()));
        }
        if (!call.failure().isEmpty()) {
            return advance(saga -> saga.failed(call.turn(), call.before(), call.failure()));
        }
        try {
            return worked(call.turn(), value);
        } catch (Unkept thrown) {
            return advance(saga -> saga.unkept(call.turn(), thrown.why.toString()));
        }
    }

    private Effect<Void> worked(int turn, @Nullable Object value) {
        Progress at = run().progress();
        WorkflowStep<P, ?> step = steps.get(at.step());
        if (turn != at.turn() || step == null) {
            return workflow.done();
        }
        P next = at.phase() == Phase.RUNNING ? kept(step, at, plan(), value) : plan();
        return goOn(run(), next, saga -> saga.worked(turn, millis())).thenDone();
    }

    /** Stored messages are known by their turn. */
    @Override
    public void requireKnown(String turn) {
        Progress at = run().progress();
        if (Integer.parseInt(turn) == at.turn() && isUnknown(at)) {
            throw new NotYet(Saga.missing(at.step()));
        }
    }

    /** An answer that cannot be kept comes again, until another release does better. */
    @Override
    public Supplier<Effect<?>> replied(String turn, @Nullable Object reply) {
        return () -> keepReply(turn, reply);
    }

    @Override
    public void attach(TypeProtocol protocol, Supplier<@Nullable Reminders> reminders) {}

    private Effect<Void> keepReply(String turn, @Nullable Object reply) {
        try {
            return worked(Integer.parseInt(turn), reply);
        } catch (Unkept thrown) {
            WorkflowStatus now = statusOf(run());
            WorkflowStatus stuck =
                    new WorkflowStatus(WorkflowStatus.Phase.STUCK, now.step(), now.since(), thrown.why.toString());
            workflow.behavior().stuck().add(self(), stuck, workflow.now(), UNKEPT);
            throw thrown.why;
        }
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
            kind = decide(step, at, latest);
            if (kind instanceof Nothing) {
                latest = afterNothing(saga, step, latest);
            } else if (kind instanceof Refuse refusal) {
                saga.refused(at.turn(), refusal.reason(), millis());
            } else if (kind instanceof Thrown thrown) {
                saga.blocked(thrown.text());
            } else {
                saga.waitsFor(kind.awaited(), millis());
            }
        }
        return store(run, run.at(latest, saga.progress()), kind, saga.pauseMillis());
    }

    private P afterNothing(Saga saga, WorkflowStep<P, ?> step, P plan) {
        Progress at = saga.progress();
        try {
            P next = at.phase() == Phase.UNDOING ? plan : kept(step, at, plan, null);
            saga.worked(at.turn(), millis());
            return next;
        } catch (Unkept thrown) {
            saga.blocked(thrown.why.toString());
            return plan;
        }
    }

    /** Has the user's code put what has come of a step into the plan. */
    private P kept(WorkflowStep<P, ?> step, Progress at, P plan, @Nullable Object value) {
        try {
            return step.kept(plan, value);
        } catch (RuntimeException thrown) { // another release may do better
            LOG.warn("keep(...) for the step [{}] of {} has thrown", at.step(), self(), thrown);
            throw new Unkept(thrown);
        }
    }

    /** Asks the user's code what is to be done at a step. */
    private Kind decide(WorkflowStep<P, ?> step, Progress at, P plan) {
        try {
            return at.phase() == Phase.UNDOING ? step.undo(plan) : step.act(plan);
        } catch (RuntimeException thrown) { // another release may do better
            LOG.warn("the step [{}] of {} has thrown", at.step(), self(), thrown);
            return new Thrown(thrown.toString());
        }
    }

    private Persisted<Run<P>> store(Run<P> before, Run<P> after, Kind kind, long pauseMillis) {
        Progress next = after.progress();
        if (next.isStuck() && !before.progress().isStuck()) {
            LOG.warn("{} is stuck at the step [{}]: [{}]", self(), next.step(), next.trouble());
        }
        workflow.behavior().turn().persists();
        Persisted<Run<P>> write = new Persisted<>(workflow, after);
        if (next.isStuck() || before.progress().isStuck()) {
            list(
                    statusOf(after),
                    next.isStuck(),
                    Duration.ofMillis(2 * pauseMillis).plusMinutes(1));
        }
        if (next.awaited() == Awaited.ANSWER && kind instanceof Ask ask) {
            write.send(ask.to(), ask.message(), Integer.toString(next.turn()));
        } else if (next.awaited() == Awaited.CALL && kind instanceof Call call) {
            begin(call, after);
        }
        WorkflowReminders reminders = new WorkflowReminders(write, before.progress(), next);
        reminders.comeBack(kind, workflow.now(), pauseMillis);
        reminders.limit(limitOf(before.progress()), limitOf(next), kept);
        if (next.isOver()) {
            watchers.replyAll(statusOf(after));
        }
        return write;
    }

    /** Lists it as stuck, or not any more, once that is stored. */
    private void list(WorkflowStatus status, boolean isStuck, Duration within) {
        EntityName self = self();
        StuckWorkflows stuck = workflow.behavior().stuck();
        workflow.behavior().holds(() -> {
            if (isStuck) {
                stuck.add(self, status, workflow.now(), within);
            } else {
                stuck.remove(self);
            }
        });
    }

    private @Nullable Duration limitOf(Progress at) {
        WorkflowStep<P, ?> step = at.phase() == Phase.RUNNING ? steps.get(at.step()) : null;
        return step == null ? null : step.within();
    }

    /** Calls a service when what leads to that is stored. The value stays here: it has no form in which it could be sent. */
    private void begin(Call call, Run<P> run) {
        Progress at = run.progress();
        String key = run.callKey(self().type(), workflow.id());
        workflow.behavior()
                .turn()
                .request(new Output.Pipe(mailbox -> call.start(key, at.step())
                        .whenComplete((value, failure) -> mailbox.accept(() -> {
                            returned = value;
                            return Returned.<W, P>of(at, failure == null ? null : Entity.causeOf(failure));
                        }))));
    }

    private WorkflowStatus status() {
        WorkflowStatus stored = statusOf(run());
        WorkflowStatus listed = run().progress().awaited() == Awaited.ANSWER
                ? workflow.behavior().stuck().of(self(), workflow.now())
                : null;
        return listed != null && listed.isAtStepOf(stored) ? listed : stored;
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
