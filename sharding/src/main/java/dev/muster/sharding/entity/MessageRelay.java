package dev.muster.sharding.entity;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestForgotten;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnansweredMessages;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.behavior.MustWait;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.delivery.DeferredReaction;
import dev.muster.sharding.delivery.ErasureWaits;
import dev.muster.sharding.delivery.Inbox;
import dev.muster.sharding.delivery.LedgerEntry.Incoming;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.delivery.Outbox;
import dev.muster.sharding.delivery.Reminders;
import dev.muster.sharding.observation.Step.Result;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.Verdict;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Sends the stored messages of one entity instance until each is answered, runs their reply handlers, and asks other
 * entities whether their messages can be removed from the inbox. A message whose delivery or reply handler fails pauses
 * only the messages to the same receiver. Not thread safe: the instance owns it.
 */
final class MessageRelay {
    private static final Logger LOG = OneLineLogger.of(MessageRelay.class);
    /** What was answered is stored with the next write, or after this time. */
    private static final Duration SETTLES_AFTER = Duration.ofSeconds(1);
    /** How often a blocked reminder checks whether its wait is over. */
    private static final Duration BLOCKED_POLL_INTERVAL = Duration.ofMillis(200);
    /** An erasure that has not been tried for this long was abandoned. Longer than the longest back-off of a message. */
    private static final long ERASURE_TIMEOUT_NANOS = Duration.ofMinutes(2).toNanos();
    /** The type of the entities that send for consumers. */
    private static final String FORWARDER = "muster-forwarder";
    /** After so many failures in a row people want to know. */
    private static final int FAILURES_TO_LOG = 8;

    private final EntityInstance instance;
    private final Activation activation;
    private final Hosting hosting;
    private final LedgerKeeper keeper;
    private final ReminderRunner reminders;
    private final EntityName self;
    /** Whether it will look again by itself, and when at the latest. */
    private boolean isPlanned;

    private long plannedNanos;
    private long lastErasureAttemptNanos;
    /** Recovery is complete, so the ledger reflects what is stored. */
    private boolean isRecovered;

    /** The answer to a message: a reply, or a failure. */
    record Reaction(
            long number, @Nullable Object reply, @Nullable Throwable failure) {}

    /** The answer to a question about a message of another entity. */
    record Assurance(Incoming about, boolean isSettled) {}

    /** Time has passed. */
    record Look(MessageRelay by) {}

    MessageRelay(EntityInstance instance, Activation activation, Hosting hosting) {
        this.instance = instance;
        this.activation = activation;
        this.hosting = hosting;
        this.keeper = new LedgerKeeper(
                hosting.protocol(),
                hosting.retention(),
                ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE / 2));
        this.reminders = new ReminderRunner(instance, activation, hosting, keeper);
        this.self = new EntityName(hosting.typeName(), activation.entityId());
        this.isRecovered = activation.isPresent();
    }

    /** What the entity remembers beside its state. */
    LedgerKeeper keeper() {
        return keeper;
    }

    ReminderRunner reminders() {
        return reminders;
    }

    /** Continues where the previous instance stopped, and makes sure that the entity will be woken for its work. */
    void recovered() {
        isRecovered = true;
        keeper.resume(activation.deliveryProgress().takeRetries(self.id()));
        publishUnanswered();
        reminders.restoreWakeup();
    }

    /** Returns whether there is a message to send or to settle, or a reminder to fire. */
    boolean hasWorkNow() {
        Outbox outbox = keeper.outbox();
        return (outbox != null && outbox.size() > 0) || reminders.isAnyDue();
    }

    /** Takes what has come for it. The entity's node has a lease. */
    void handle(Object next) {
        if (next instanceof Reaction reaction) {
            takes(reaction);
        } else if (next instanceof Assurance assurance) {
            takes(assurance);
        } else if (next instanceof Look look && looks(look) && !settles()) {
            send();
        }
    }

    /** Sends the pending messages and fires a due reminder. Requires a node lease. */
    void wake() {
        send();
        reminders.fireNext();
    }

    /** Backs off from the reply or the reminder whose handler or write has failed. Ignores any other input. */
    void backOff(@Nullable Object input, Throwable cause) {
        Outbox outbox = keeper.outbox();
        if (input instanceof Reminder reminder) {
            reminders.postpone(reminder, Reminders.FAILED_PAUSE);
        } else if (input instanceof Reaction reaction && outbox != null) {
            Outgoing message = outbox.underWay(reaction.number());
            if (message != null) {
                failed(outbox, message, cause);
            }
        }
    }

    /** Returns a reply in the form in which it is stored while its handler has to wait. */
    DeferredReaction defer(Reaction reaction) {
        Outgoing message =
                Objects.requireNonNull(Objects.requireNonNull(keeper.outbox()).underWay(reaction.number()));
        Throwable rejection = reaction.failure();
        return new DeferredReaction(
                message,
                rejection == null
                        ? Answer.success(hosting.courier().encodeReply(message, reaction.reply()))
                        : Answer.of(Verdict.REJECTED, String.valueOf(rejection.getMessage())));
    }

    /** Starts the queries and deliveries that can end a wait. */
    void workToward(MustWait wait) {
        if (wait.isErasure()) {
            lastErasureAttemptNanos = System.nanoTime();
        }
        send();
    }

    /** Hands the delivery progress to the next instance. */
    void close() {
        if (isRecovered) {
            activation.deliveryProgress().saveRetries(self.id(), keeper.retryState());
        }
    }

    private void publishUnanswered() {
        Outbox outbox = keeper.outbox();
        UnansweredMessages unanswered = null;
        if (outbox != null && outbox.unanswered() > 0) {
            Instant oldest = Instant.ofEpochMilli(TimeUnit.MICROSECONDS.toMillis(outbox.oldest()));
            unanswered = new UnansweredMessages(self.id(), outbox.unanswered(), oldest);
        }
        activation.deliveryProgress().setUnanswered(self.id(), unanswered);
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
            publishUnanswered();
        }
        if (reminders.resumeBlocked()) {
            lookAgainIn(BLOCKED_POLL_INTERVAL.toNanos());
        }
        Inbox inbox = keeper.inbox();
        if (inbox != null) {
            ask(inbox);
        }
    }

    private void ask(Inbox inbox) {
        if (inbox.isDraining() && System.nanoTime() - lastErasureAttemptNanos > ERASURE_TIMEOUT_NANOS) {
            inbox.stopDraining();
        }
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
        if (pauseNanos != Long.MAX_VALUE) {
            lookAgainIn(pauseNanos);
        }
    }

    private void lookAgainIn(long pauseNanos) {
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
            boolean isIgnored = !assurance.isSettled()
                    && inbox.isDraining()
                    && !hosting.courier()
                            .isHosted(assurance.about().origin().sender().type());
            if (isIgnored) {
                inbox.ignoreForErasure(assurance.about().origin());
            }
            if (assurance.isSettled() || isIgnored) { // else it would ask for ever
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
        } catch (EntityFailure failure) {
            throw failure;
        } catch (Throwable unreadable) { // Another release has stored the message, or its constructor has thrown.
            instance.unwatch(Result.REFUSED, null);
            failed(outbox, message, unreadable);
        }
        if (!activation.isWriting()) {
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
                message,
                System.nanoTime(),
                ThreadLocalRandom.current().nextDouble(),
                ErasureWaits.parse(failure instanceof Overloaded ? failure.getMessage() : null));
        if (failures == FAILURES_TO_LOG) {
            LOG.warn(
                    "Failed to deliver [{}] from {} to {}, or to handle the reply; retrying with back-off: [{}]",
                    message.message().name(),
                    self,
                    message.to(),
                    Admission.text(failure));
        }
    }
}
