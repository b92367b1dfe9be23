package dev.muster.sharding.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.agenda.Agenda;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.ShardingTallies;
import dev.muster.sharding.delivery.Answer;
import dev.muster.sharding.delivery.EntityName;
import dev.muster.sharding.delivery.Verdict;
import dev.muster.sharding.ledger.Inbox;
import dev.muster.sharding.ledger.LedgerEntry.Incoming;
import dev.muster.sharding.ledger.LedgerEntry.Outgoing;
import dev.muster.sharding.ledger.LedgerEntry.Reminder;
import dev.muster.sharding.ledger.Outbox;
import dev.muster.sharding.ledger.Reminders;
import dev.muster.sharding.observation.Step.Result;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Sees to what one instance of an entity remembers beside its state: sends the messages that it has stored, until each is answered; asks others whether it
 * may forget theirs; and gives it its reminders. Not thread safe: the instance owns it.
 */
final class MessageRelay {
    private static final Logger LOG = OneLineLogger.of(MessageRelay.class);
    /** What was answered is stored with the next write, or after this time. */
    private static final Duration SETTLES_AFTER = Duration.ofSeconds(1);
    /** How long a reminder waits that this release cannot read. */
    private static final Duration UNREADABLE_PAUSE = Duration.ofMinutes(1);
    /** The type of the entities that send for consumers. */
    private static final String FORWARDER = "muster-forwarder";
    /** After so many failures in a row people want to know. */
    private static final int FAILURES_TO_LOG = 8;

    private final EntityInstance instance;
    private final Activation activation;
    private final Hosting hosting;
    private final ShardingTallies tallies;
    private final LedgerKeeper keeper;
    private final EntityName self;
    /** When the shard's agenda has the entity come, as far as this instance knows. */
    private long listedMillis = Agenda.NEVER;
    /** Whether it will look again by itself, and when at the latest. */
    private boolean isPlanned;

    private long plannedNanos;
    /** What others may know of messages that are not answered. */
    private volatile Unanswered unanswered = Unanswered.NONE;

    /**
     * Messages that are not answered yet.
     *
     * @param oldestMicros when the first of them was stored
     */
    private record Unanswered(int count, long oldestMicros) {
        static final Unanswered NONE = new Unanswered(0, 0);
    }

    /** The answer to a message: a reply, or a failure. */
    record Reaction(
            long number, @Nullable Object reply, @Nullable Throwable failure) {}

    /** The answer to a question about a message of another entity. */
    record Assurance(Incoming about, boolean isSettled) {}

    /** Time has passed. */
    record Look(MessageRelay by) {}

    /** The handler of a reminder has thrown, which was the end of the instance that says so. */
    private record Thrown(Reminder by, long againMillis) {}

    MessageRelay(EntityInstance instance, Activation activation, LocalEntities entities) {
        this.instance = instance;
        this.activation = activation;
        this.hosting = entities.hosting();
        this.tallies = entities.tallies();
        this.keeper = new LedgerKeeper(
                hosting.protocol(),
                hosting.retention(),
                ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE / 2));
        this.self = new EntityName(hosting.typeName(), activation.entityId());
    }

    /** What the entity remembers beside its state. */
    LedgerKeeper keeper() {
        return keeper;
    }

    /** Has the entity put on the agenda first, if what is to be written makes that necessary: then it is not forgotten should it leave memory. */
    void write(Runnable write) {
        long wakeMillis = keeper.wakeMillis(System.currentTimeMillis());
        if (wakeMillis < listedMillis) {
            activation.enter(wakeMillis, () -> {
                listedMillis = wakeMillis;
                write.run();
            });
        } else {
            write.run();
        }
    }

    /** Takes what has come for it. The entity's node has a lease. */
    void handle(Object next) {
        if (next instanceof Reaction reaction) {
            takes(reaction);
        } else if (next instanceof Assurance assurance) {
            takes(assurance);
        } else if (next instanceof Thrown thrown) {
            postpone(thrown);
        } else if (next instanceof Look look && looks(look) && !settles()) {
            send();
        }
    }

    /** It is time: sends what waits, and gives the entity one reminder that is due, or says when the next one is. The entity's node has a lease. */
    void wake() {
        send();
        long nowMillis = System.currentTimeMillis();
        Reminders reminders = keeper.reminders();
        long atMostMillis = Agenda.NEVER;
        for (Reminder due : reminders == null ? List.<Reminder>of() : reminders.due(nowMillis)) {
            try {
                remind(due, hosting.protocol().request(due.request()), nowMillis);
                return;
            } catch (NotYet | UnserializableMessage unreadable) {
                LOG.warn("{} cannot read its reminder [{}] yet: [{}]", self, due.name(), unreadable.getMessage());
                atMostMillis = nowMillis + UNREADABLE_PAUSE.toMillis();
            }
        }
        rest(atMostMillis, nowMillis);
    }

    private void remind(Reminder due, Object request, long nowMillis) {
        keeper.takes(due);
        try {
            instance.react(
                    due,
                    instance.decide(
                            request.getClass(),
                            due.trace(),
                            () -> instance.behavior().receiveAlone(request)));
        } catch (EntityFailure failure) {
            if (instance.mayAct()) { // else it is the lease that has failed
                Thrown thrown = new Thrown(due, System.currentTimeMillis() + Reminders.FAILED_PAUSE.toMillis());
                activation.tell(thrown);
                // Once more, as an entity that is down after failures drops it.
                activation.later(Reminders.FAILED_PAUSE.dividedBy(2), thrown);
            }
            throw failure;
        }
        if (activation.isWriting()) {
            activation.wake(); // for the next one, in turn with others
        } else {
            rest(nowMillis + Admission.LONG_PAUSE.toMillis(), nowMillis);
        }
    }

    /** Stores a later time for a reminder, so that those behind it have their turn, wherever the entity is by then. */
    private void postpone(Thrown thrown) {
        Reminders reminders = keeper.reminders();
        if (reminders != null && reminders.has(thrown.by())) {
            keeper.postpones(thrown.by(), thrown.againMillis());
            instance.react(thrown, instance.behavior().remember());
            if (activation.isWriting()) {
                activation.wake();
            }
        }
    }

    /** The entity leaves memory: if the agenda would have it come for what is done, it says when there will be something. */
    void rests() {
        if (listedMillis != Agenda.NEVER && instance.mayAct()) {
            rest(Agenda.NEVER, Long.MIN_VALUE);
        }
    }

    /** Nothing is left to do now: says when there will be. Reminders that were due at {@code triedMillis} wait until {@code atMostMillis}. */
    private void rest(long atMostMillis, long triedMillis) {
        listedMillis = Math.min(atMostMillis, keeper.nextWakeMillis(System.currentTimeMillis(), triedMillis));
        activation.next(listedMillis);
    }

    /** Null if there are none. For any thread. */
    @Nullable
    UnansweredMessages unanswered() {
        Unanswered now = unanswered;
        Instant oldest = Instant.ofEpochMilli(TimeUnit.MICROSECONDS.toMillis(now.oldestMicros()));
        return now.count() == 0 ? null : new UnansweredMessages(self.id(), now.count(), oldest);
    }

    private void count(Unanswered now) {
        tallies.unansweredMessages.add(now.count() - unanswered.count());
        unanswered = now;
    }

    /** The instance ends. */
    void close() {
        count(Unanswered.NONE);
    }

    /** Sends what may go now. The entity's node has a lease. */
    void send() {
        Outbox outbox = keeper.outbox();
        if (outbox != null) {
            for (Outgoing message : outbox.take(System.nanoTime())) {
                hosting.courier()
                        .send(message, outbox.keyOf(message, self))
                        .whenComplete(
                                (reply, failure) -> activation.tell(new Reaction(message.number(), reply, failure)));
            }
            plan(outbox);
            count(outbox.unanswered() == 0 ? Unanswered.NONE : new Unanswered(outbox.unanswered(), outbox.oldest()));
        }
        Inbox inbox = keeper.inbox();
        if (inbox != null) {
            ask(inbox);
        }
    }

    private void ask(Inbox inbox) {
        for (Incoming incoming : inbox.toAsk()) {
            hosting.courier()
                    .isSettled(incoming)
                    .whenComplete((isSettled, failure) ->
                            activation.tell(new Assurance(incoming, failure == null && isSettled)));
        }
    }

    private void plan(Outbox outbox) {
        long pauseNanos = outbox.nextInNanos(System.nanoTime());
        if (outbox.hasAnswered()) {
            pauseNanos = Math.min(pauseNanos, SETTLES_AFTER.toNanos());
        }
        if (pauseNanos == Long.MAX_VALUE) {
            return;
        }
        long atNanos = System.nanoTime() + pauseNanos;
        if (!isPlanned || atNanos - plannedNanos < 0) {
            isPlanned = true;
            plannedNanos = atNanos;
            activation.later(Duration.ofNanos(Math.max(1, pauseNanos)), new Look(this));
        }
    }

    /** Whether a message is under way. For any thread. */
    boolean isSending() {
        Outbox outbox = keeper.outbox();
        return outbox != null && outbox.isSending();
    }

    /** Time has passed. False if it is not that for which it has waited. */
    private boolean looks(Look look) {
        boolean isAwaited = look.by() == this && isPlanned;
        isPlanned &= !isAwaited;
        return isAwaited;
    }

    /** Stores that some message was answered, or some sender forgotten. False if there is nothing to store, or it cannot be stored now. */
    boolean settles() {
        Outbox outbox = keeper.outbox();
        Inbox inbox = keeper.inbox();
        boolean hasNews = (outbox != null && outbox.hasAnswered()) || (inbox != null && inbox.hasForgotten());
        if (!hasNews || !instance.mayAct() || !hosting.abilities().includeMessages()) {
            return false;
        }
        instance.react(this, instance.behavior().remember());
        return activation.isWriting();
    }

    /** Somebody has said whether a message of theirs will come again. */
    private void takes(Assurance assurance) {
        Inbox inbox = keeper.inbox();
        if (inbox != null) {
            inbox.told(assurance.about(), assurance.isSettled());
            if (assurance.isSettled()) { // else it would ask for ever
                ask(inbox);
            }
        }
    }

    /** A message has its answer, or none. */
    private void takes(Reaction reaction) {
        Outbox outbox = keeper.outbox();
        Outgoing message = outbox == null ? null : outbox.underWay(reaction.number());
        if (outbox == null || message == null) {
            return;
        }
        try {
            take(outbox, message, reaction);
        } catch (NotYet | UnserializableMessage unreadable) { // the message, which another release has sent
            instance.unwatch(Result.REFUSED, null);
            failed(outbox, message, unreadable);
        }
        if (!keeper.isInHand()) {
            send();
        }
    }

    private void take(Outbox outbox, Outgoing message, Reaction reaction) {
        Throwable failure = reaction.failure();
        if (failure == null) {
            handled(outbox, reaction, message);
        } else if (failure instanceof RequestRejected) {
            rejected(outbox, reaction, message, String.valueOf(failure.getMessage()));
        } else if (failure instanceof RequestForgotten && !Verdict.HANDLED.equals(failure.getMessage())) {
            outbox.doubted(message, Long.parseLong(String.valueOf(failure.getMessage())));
        } else if (failure instanceof RequestForgotten) {
            outbox.answered(message);
        } else {
            failed(outbox, message, failure);
        }
    }

    private void handled(Outbox outbox, Reaction reaction, Outgoing message) {
        if (!reacts(
                reaction, message, sent -> instance.behavior().receiveReply(message.tag(), sent, reaction.reply()))) {
            outbox.answered(message);
        }
    }

    private void rejected(Outbox outbox, Reaction reaction, Outgoing message, String reason) {
        if (!reacts(reaction, message, sent -> instance.behavior().receiveRejection(message.tag(), sent, reason))) {
            LOG.warn(
                    "{} has refused [{}] of {}: [{}]; {}",
                    message.to(),
                    message.message().name(),
                    self,
                    reason,
                    self.type().equals(FORWARDER)
                            ? "the consumer goes on without it"
                            : "say by onRejected(...) what is to happen then");
            outbox.answered(message);
        }
    }

    /** The next message to the receiver goes only when it is stored what this one has led to. */
    private boolean reacts(Reaction reaction, Outgoing message, Function<Object, @Nullable List<Output>> behavior) {
        if (!instance.behavior().handlers().react()) {
            return false;
        }
        Object sent = hosting.courier().read(message);
        List<Output> outputs = instance.decide(Answer.class, message.trace(), () -> behavior.apply(sent));
        if (outputs == null) {
            instance.unwatch(Result.SUCCESS, null);
            return false;
        }
        keeper.takes(message);
        instance.react(reaction, outputs);
        return true;
    }

    private void failed(Outbox outbox, Outgoing message, Throwable failure) {
        int failures = outbox.failed(
                message, System.nanoTime(), ThreadLocalRandom.current().nextDouble());
        if (failures == FAILURES_TO_LOG) {
            LOG.warn(
                    "[{}] of {} has not reached {} yet, and is sent again until it does: [{}]",
                    message.message().name(),
                    self,
                    message.to(),
                    failure.toString());
        }
    }
}
