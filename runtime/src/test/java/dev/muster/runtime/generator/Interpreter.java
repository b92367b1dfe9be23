package dev.muster.runtime.generator;

import dev.muster.runtime.generator.Action.Outcome;
import dev.muster.runtime.generator.Action.Site;
import dev.muster.runtime.generator.Flow.Plan;
import dev.muster.runtime.generator.Input.Channel;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** The handlers of one instance of a generated entity. They perform actions and report each attempt to the model. */
final class Interpreter {

    static final String REJECTION_PREFIX = "rejected by attempt ";
    static final byte[] NO_PADDING = {};

    private static final byte[] BULKY_PADDING = new byte[430_000];
    private static final int REMINDER_REPETITIONS = 3;

    private final Model model;
    private final WorkflowModel workflows;
    private final Host host;

    /** The event of a generated entity. */
    public record Mark(int attempt) {}

    /** The state of a generated entity: all of its marks. */
    public record Ledger(List<Integer> attempts) {

        Ledger with(Mark mark, boolean isInPlace) {
            List<Integer> extended = isInPlace ? attempts : new ArrayList<>(attempts);
            extended.add(mark.attempt());
            return new Ledger(extended);
        }
    }

    /** A request that stands for an {@link Input}. */
    interface InputRequest {
        int input();
    }

    /** Gives access to the protected methods of an entity. */
    interface Host {
        Address address();

        Ledger ledger();

        Persisted<Ledger> write(Mark mark, int events);

        Persisted<Ledger> erase();

        <R> Effect<R> answer(R value);

        <R> Effect<R> refuse(String reason);

        Effect<Integer> defer(Waiting<Integer> waiting);

        <E extends Entity<E>> EntityRef<E> reference(Class<E> type, String id);

        Request<?, ?> requestFor(Input input);

        void startTimer(Input input, Duration delay);

        void startPipe(CompletionStage<Input> result);
    }

    Interpreter(Model model, WorkflowModel workflows, Host host) {
        this.model = model;
        this.workflows = workflows;
        this.host = host;
    }

    Effect<Integer> onRequest(InputRequest request) {
        Attempt attempt = begin(model.input(request.input()));
        return attempt.outcome == Outcome.DEFER ? defer(attempt) : perform(attempt, attempt.number);
    }

    private Effect<Integer> defer(Attempt attempt) {
        FollowUp.Completion work =
                (FollowUp.Completion) attempt.input.action.followUps().get(0);
        Waiting<Integer> waiting = new Waiting<>();
        Input completion = work.isPiped()
                ? startPipe(attempt, work.delay(), work.action())
                : startTimer(attempt, work.delay(), work.action());
        attempt.isAwaitingPipe = work.isPiped();
        completion.repliesAfterCommit = work.repliesAfterCommit();
        completion.deferredReply = () -> {
            attempt.isAnswered = true;
            waiting.replyAll(attempt.number);
        };
        attempt.isDeferred = attempt.input.channel.storesReply() || attempt.input.channel == Channel.ASK;
        endHandler(attempt);
        return host.defer(waiting);
    }

    Effect<Void> onReply(InputRequest request, int reply) {
        Input message = model.input(request.input());
        model.onReply(message, reply);
        return perform(begin(Objects.requireNonNull(message.response)), null);
    }

    Effect<Void> onRejected(InputRequest request, String reason) {
        Input message = model.input(request.input());
        model.count(RarePath.MESSAGE_REJECTED);
        model.onRejection(message, reason);
        return perform(begin(Objects.requireNonNull(message.response)), null);
    }

    Ledger apply(Ledger ledger, Mark mark) {
        Attempt attempt = model.attempt(mark.attempt());
        if (attempt.isCommitted) {
            model.failRecoveryIfPlanned();
        } else {
            failIfPlanned(attempt, Site.APPLY, RarePath.APPLY_THREW);
        }
        return ledger.with(mark, model.has(Feature.MUTABLE_STATE));
    }

    void onActivate() {
        model.onActivate(host.address(), host.ledger());
        if (model.takeActivationPipe()) {
            startPipe(null, Duration.ofSeconds(4), Action.WRITE);
        }
    }

    private Attempt begin(Input input) {
        return model.beginAttempt(host.address(), input, host.ledger(), this);
    }

    private <R> Effect<R> perform(Attempt attempt, R reply) {
        if (attempt.input.deferredReply != null && !attempt.input.repliesAfterCommit) {
            attempt.input.deferredReply.run();
        }
        Effect<R> effect = switch (attempt.outcome) {
            case REJECT -> host.refuse(REJECTION_PREFIX + attempt.number);
            case DEFER -> host.answer(reply);
            case READ -> {
                attempt.input.action.followUps().forEach(followUp -> requestUnstored(attempt, followUp));
                yield host.answer(reply);
            }
            case WRITE -> finish(attempt, write(attempt), reply);
            case ERASE -> finish(attempt, host.erase(), reply);
        };
        endHandler(attempt);
        return effect;
    }

    /** Blocks and throws as planned. Throwing last checks that everything the handler has requested is discarded. */
    private void endHandler(Attempt attempt) {
        model.blockIfPlanned(attempt);
        failIfPlanned(attempt, Site.HANDLER, RarePath.HANDLER_THREW);
    }

    private Persisted<Ledger> write(Attempt attempt) {
        Input input = attempt.input;
        int events = Math.max(input.action.events(), attempt.failingSite == Site.APPLY ? 1 : 0);
        Persisted<Ledger> write = host.write(new Mark(attempt.number), events);
        for (FollowUp followUp : input.action.followUps()) {
            write = attach(attempt, write, followUp);
        }
        if (input.repliesAfterCommit) {
            write = write.thenRun(state -> input.deferredReply.run());
        }
        return input.isRepeating && input.commits + 1 >= REMINDER_REPETITIONS
                ? attach(attempt, write, new FollowUp.CancelReminder(input.reminderName))
                : write;
    }

    private <R> Effect<R> finish(Attempt attempt, Persisted<Ledger> write, R reply) {
        attempt.hasThenRun = attempt.failingSite == Site.THEN_RUN || attempt.number % 3 == 0;
        Persisted<Ledger> complete = !attempt.hasThenRun
                ? write
                : write.thenRun(state -> {
                    model.onThenRun(attempt);
                    model.requireContextOf(attempt.input);
                    failIfPlanned(attempt, Site.THEN_RUN, RarePath.THEN_RUN_THREW);
                });
        return complete.thenReply(state -> {
            model.requireContextOf(attempt.input);
            failIfPlanned(attempt, Site.REPLY_FUNCTION, RarePath.REPLY_FUNCTION_THREW);
            return reply;
        });
    }

    private Persisted<Ledger> attach(Attempt attempt, Persisted<Ledger> write, FollowUp followUp) {
        if (followUp instanceof FollowUp.Send send) {
            return send(write, model.newMessage(attempt, send), send.isBulky() ? BULKY_PADDING : NO_PADDING);
        } else if (followUp instanceof FollowUp.StartWorkflow start) {
            Plan plan = workflows.newPlan(start.id(), attempt);
            return write.thenSend(host.reference(Flow.class, start.id()), Flow.start(plan));
        } else if (followUp instanceof FollowUp.Remind remind) {
            Request<?, ?> request = host.requestFor(model.newReminder(attempt, remind));
            return remind.delay() == null
                    ? write.remindEvery(remind.name(), "* * * * *", ZoneOffset.UTC, request)
                    : write.remind(remind.name(), remind.delay(), request);
        } else if (followUp instanceof FollowUp.CancelReminder cancel) {
            model.cancelReminder(attempt, cancel.name());
            return write.cancelReminder(cancel.name());
        } else if (followUp instanceof FollowUp.ThenRun thenRun) {
            return write.thenRun(state -> requestUnstored(attempt, thenRun.followUp()));
        }
        requestUnstored(attempt, followUp);
        return write;
    }

    private Persisted<Ledger> send(Persisted<Ledger> write, Input message, byte[] padding) {
        int number = message.number;
        String id = message.target.id();
        if (message.target.isEventSourced()) {
            return write.thenSend(
                    host.reference(Journaled.class, id),
                    message.response == null
                            ? new Journaled.Run(number, padding)
                            : new Journaled.Call(number, padding));
        }
        return write.thenSend(
                host.reference(Stateful.class, id),
                message.response == null ? new Stateful.Run(number, padding) : new Stateful.Call(number, padding));
    }

    private void requestUnstored(Attempt attempt, FollowUp followUp) {
        if (followUp instanceof FollowUp.Tell tell) {
            Input input = model.newInput(Channel.TELL, tell.to(), tell.action(), attempt);
            if (tell.to().isEventSourced()) {
                host.reference(Journaled.class, tell.to().id()).tell(Journaled.run(input));
            } else {
                host.reference(Stateful.class, tell.to().id()).tell(Stateful.run(input));
            }
        } else if (followUp instanceof FollowUp.Timer timer) {
            startTimer(attempt, timer.delay(), timer.action());
        } else if (followUp instanceof FollowUp.Pipe pipe) {
            startPipe(attempt, pipe.delay(), pipe.action());
        } else {
            throw new AssertionError("unhandled " + followUp);
        }
    }

    private Input startTimer(Attempt cause, Duration delay, Action action) {
        Input input = model.newInput(Channel.TIMER, host.address(), action, cause);
        input.due = cause.time.plus(delay);
        input.startedBy = this;
        host.startTimer(input, delay);
        return input;
    }

    private Input startPipe(@Nullable Attempt cause, Duration delay, Action action) {
        Input input = model.newInput(Channel.PIPE, host.address(), action, cause);
        input.startedBy = this;
        host.startPipe(model.completeAfter(delay, input));
        return input;
    }

    private void failIfPlanned(Attempt attempt, Site site, RarePath path) {
        if (attempt.failingSite == site) {
            model.count(path);
            model.entity(attempt.input.target).lastFailure = model.now();
            model.throwPlannedFailure();
        }
    }
}
