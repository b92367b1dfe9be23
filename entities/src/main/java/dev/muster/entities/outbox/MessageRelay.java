package dev.muster.entities.outbox;

import dev.muster.entities.behavior.DeliveryTracker;
import dev.muster.entities.behavior.MessageForwarder;
import dev.muster.entities.behavior.OutboxController;
import dev.muster.entities.behavior.OutboxObserver;
import dev.muster.entities.behavior.ProcessState;
import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.Inbox;
import dev.muster.entities.delivery.LegacyErasures;
import dev.muster.entities.delivery.Outbox;
import dev.muster.entities.entity.EntityFeature;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.entity.FeatureInput;
import dev.muster.entities.entity.StoredWork;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.FailureCodec;
import dev.muster.entities.foundation.request.InboxNotice;
import dev.muster.entities.foundation.request.InboxNotice.Challenge;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.SettlementQueryKey;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.RetryAfter;
import dev.muster.sharding.UnansweredMessages;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Sends the outbox messages and makes the stored calls of one entity instance until each is answered.
 * It also sends settlement queries, which ask
 * the sender of a handled message whether it can be removed from the inbox. Replies arrive through the mailbox, and
 * a {@link ReplyTurn} runs their handlers. A message whose delivery or reply handler fails delays only the messages to
 * the same receiver. Not thread safe: the instance owns it.
 */
public final class MessageRelay implements EntityFeature {
    private static final Logger LOG = OneLineLogger.of(MessageRelay.class);
    /**
     * The fact that a message was answered is stored with the entity's next write, or by a separate write if there is
     * none within this delay. It is shorter than the time until the sender's wake-up, which then finds nothing to do.
     */
    private static final Duration PROGRESS_FLUSH_DELAY = Duration.ofSeconds(5);
    /** The same for a consumer's forwarder, whose stored outbox shows others whether the consumer has caught up. */
    private static final Duration FORWARDER_FLUSH_DELAY = Duration.ofSeconds(1);
    /** A warning is logged when a message has failed this many times in a row. */
    private static final int FAILURES_BEFORE_WARNING = 8;

    private final EntityInstance instance;
    private final EntityMailbox mailbox;
    private final DeliveryProgress progress;
    private final EntityTypeContext typeContext;
    private final DeliveryTracker tracker;
    private final ReminderSchedule reminders;
    /**
     * The results of settlement queries that have not been applied. They are also taken after each write, because in the
     * mailbox they would wait behind the very messages that grow the inbox. Created with the first query.
     */
    private @Nullable Queue<SettlementResult> arrivedResults;
    /** Whether a {@link Tick} is scheduled. If so, the next field holds the time of the earliest one. */
    private boolean isTickScheduled;

    private long nextTickNanos;
    /** Whether a reply is waiting to be stored. If so, the next field holds the time of its separate write. */
    private boolean isProgressFlushScheduled;

    private long progressFlushNanos;

    private @Nullable Rejections queuedRejections;

    /** An input that waits for a node lease, and needs the relay of the current instance. */
    private interface RelayInput extends FeatureInput {
        void handle(MessageRelay relay);

        @Override
        default void handle(EntityInstance instance) {
            MessageRelay relay = instance.mailbox().findFeature(MessageRelay.class);
            if (relay != null && instance.mailbox().hasLease()) {
                handle(relay);
            } else if (relay != null) {
                instance.mailbox().tellAfter(NO_LEASE_DELAY, this);
            }
        }
    }

    /** The outcome of sending the outbox message with the given number: a reply or a failure. */
    record SendOutcome(
            long number, @Nullable Object reply, @Nullable Throwable failure) implements RelayInput {
        @Override
        public void handle(MessageRelay relay) {
            relay.onOutcome(this);
        }

        /** Returns whether the receiver has replied to the message or rejected it. */
        boolean isAnswer() {
            return failure == null || failure instanceof RequestRejected;
        }
    }

    /** Collects the rejections of an observer's messages that are ahead of it in the mailbox. */
    record Rejections(Map<Long, SendOutcome> byNumber) implements RelayInput {
        @Override
        public void handle(MessageRelay relay) {
            relay.onRejections(this);
        }
    }

    /** A sender's answer to whether a message in this entity's inbox is settled, that is, will never be sent again. */
    record SettlementResult(HandledMessage message, boolean isSettled) implements RelayInput {
        @Override
        public void handle(MessageRelay relay) {
            relay.onSettlementResult();
        }
    }

    /** A timer message that makes the relay retry its sends and store its progress. */
    record Tick(MessageRelay origin, long dueNanos) implements RelayInput {
        @Override
        public void handle(MessageRelay relay) {
            if (relay.acceptTick(this) && !(relay.takeDueProgressFlush() && relay.instance.storeDeliveryProgress())) {
                relay.sendPending();
            }
        }
    }

    private MessageRelay(EntityInstance instance, DeliveryProgress progress) {
        this.instance = instance;
        this.mailbox = instance.mailbox();
        this.progress = progress;
        this.typeContext = instance.typeContext();
        this.tracker = instance.getOrCreateTracker();
        this.reminders = new ReminderSchedule(instance, progress.failedAttempts());
    }

    /** Returns this feature's type for the shard that {@code progress} belongs to. */
    public static Type type(DeliveryProgress progress) {
        return new Type(
                work -> work instanceof StoredWork || work instanceof SettlementQueryKey,
                instance -> new MessageRelay(instance, progress),
                progress::remove);
    }

    DeliveryProgress progress() {
        return progress;
    }

    DeliveryTracker tracker() {
        return tracker;
    }

    EntityName self() {
        return new EntityName(typeContext.typeName(), mailbox.entityId());
    }

    @Override
    public void receive(Object work) {
        if (work == StoredWork.RECOVERED) {
            tracker.restoreRetryState(progress.takeRetryState(mailbox.entityId()));
            publishUnanswered();
            removeResolvedFailures();
            return;
        }

        if (work instanceof SettlementQueryKey wakeup) {
            progress.callAttempts().wake(mailbox.entityId(), wakeup.number(), tracker.outbox());
        }
        sendPending();
        if (work == StoredWork.DUE) {
            reminders.fireNext();
        } else if (work == StoredWork.COMMITTED
                && instance.behavior().state() instanceof ProcessState process
                && process.isFinished()) {
            instance.wakeup().update(); // This withdraws the wake-up for its last step.
        }
    }

    private void onOutcome(SendOutcome outcome) {
        Outbox outbox = tracker.outbox();
        OutgoingMessage message = outbox == null ? null : outbox.findInFlight(outcome.number());
        if (outbox != null && message != null && outcome.failure() instanceof CallAttempts.NoPermit) {
            Duration sleep = progress.callAttempts().beginWait(mailbox.entityId(), message.number());
            outbox.postpone(message, mailbox.platform().nanoTime() + sleep.toNanos());
            sendPending();
        } else if (message != null
                && outcome.failure() instanceof RequestRejected
                && instance.behavior().observesRejection(message)) {
            if (queuedRejections == null) {
                queuedRejections = new Rejections(new LinkedHashMap<>());
                mailbox.tell(queuedRejections);
            }
            queuedRejections.byNumber().put(outcome.number(), outcome);
        } else if (outbox != null && message != null) {
            new ReplyTurn(instance, this, outbox, message, withoutErasedReply(outcome, message)).handle();
            if (!mailbox.isWriting()) {
                sendPending();
            }
        }
    }

    private void onRejections(Rejections rejections) {
        queuedRejections = null;
        Outbox outbox = tracker.outbox();
        if (outbox != null) {
            new RejectionsTurn(instance, this, outbox, rejections.byNumber().values()).handle();
            if (!mailbox.isWriting()) {
                sendPending();
            }
        }
    }

    /** Ends a message that has erased its receiver under an earlier release, which has kept no reply. */
    private SendOutcome withoutErasedReply(SendOutcome outcome, OutgoingMessage message) {
        LegacyErasures legacy = Objects.requireNonNull(tracker.state()).legacyErasures();
        if (legacy == null
                || !legacy.isConfirmed(message.number())
                || !(InboxNotice.of(outcome.failure()) instanceof Challenge)) {
            return outcome;
        }
        Throwable failure = typeContext.outboxSender().hasVoidReply(message)
                ? null
                : FailureCodec.decode(FailureCodec.lostToErasure()).toException();
        return new SendOutcome(outcome.number(), null, failure);
    }

    @Override
    public void onCommitted(List<Envelope> journalEntries) {
        if (instance.isErased()) { // A tombstone drops its outbox when that is empty.
            publishUnanswered();
        }
        removeResolvedFailures();
    }

    /** Forgets the attempts at the messages, calls and reminders that are no longer pending, and reports the rest. */
    private void removeResolvedFailures() {
        progress.failedAttempts().removeResolved(mailbox.entityId(), tracker);
        Outbox outbox = tracker.outbox();
        progress.callAttempts().removeSettled(mailbox.entityId(), outbox);
        if (outbox != null && instance.behavior().entity() instanceof OutboxObserver observer) {
            observer.onOutboxChanged(
                    outbox.unansweredCount(),
                    outbox.unansweredBytes(),
                    () -> progress.failedAttempts().describeOldestFailing(mailbox.entityId()));
        }
    }

    /** Hands the delivery progress to the next instance. */
    @Override
    public boolean close() {
        progress.saveRetryState(mailbox.entityId(), tracker.retryState());
        return false;
    }

    private void publishUnanswered() {
        Outbox outbox = tracker.outbox();
        UnansweredMessages unanswered = null;
        if (outbox != null && outbox.unansweredCount() > 0) {
            Instant oldest = Instant.ofEpochMilli(TimeUnit.MICROSECONDS.toMillis(outbox.oldestUnsettledNumber()));
            unanswered = new UnansweredMessages(mailbox.entityId(), outbox.unansweredCount(), oldest);
        }
        progress.setUnanswered(mailbox.entityId(), unanswered);
    }

    /**
     * Sends the outbox messages that are due, and settlement queries. Requires a
     * node lease.
     */
    void sendPending() {
        Outbox outbox = tracker.outbox();
        if (outbox != null) {
            for (OutgoingMessage message :
                    outbox.takeMessagesToSend(mailbox.platform().nanoTime())) {
                OutboxMessageKey key = outbox.deduplicationKeyOf(message, self());
                send(message, key)
                        .whenComplete(
                                (reply, failure) -> report(message, new SendOutcome(message.number(), reply, failure)));
            }
            scheduleNextAttempt(outbox);
            publishUnanswered();
            removeResolvedFailures();
        }

        Inbox inbox = tracker.inbox();
        if (inbox != null) {
            // An eviction that is stored after a write in progress would remove a newer message of the same sender.
            if (tracker.pendingChanges().isEmpty()) {
                applyArrivedResults(inbox);
            }
            sendSettlementQueries(inbox);
        }
    }

    /** Thread safe. A service responds on a thread of its own, like the work of a pipe. */
    private void report(OutgoingMessage message, SendOutcome outcome) {
        if (!message.isCall() || !typeContext.environment().tryRedirectPipeResult(outcome)) {
            mailbox.tell(outcome);
        }
    }

    private CompletionStage<@Nullable Object> send(OutgoingMessage message, OutboxMessageKey key) {
        if (message.isCall()) {
            return progress.callAttempts().attempt(instance, message, key);
        }
        OutboxController controller = instance.behavior().outboxController();
        String suspension = controller == null ? null : controller.checkSuspension();
        return suspension == null
                ? typeContext.outboxSender().send(message, key)
                : CompletableFuture.failedFuture(new NotOwner(suspension));
    }

    private void sendSettlementQueries(Inbox inbox) {

        for (HandledMessage handled : inbox.takeSendersToQuery(instance.isErased())) {
            Queue<SettlementResult> results = arrivedResults == null ? new ConcurrentLinkedQueue<>() : arrivedResults;
            arrivedResults = results;
            typeContext.outboxSender().queryIsSettled(handled).whenComplete((isSettled, failure) -> {
                SettlementResult result = new SettlementResult(handled, failure == null && isSettled);
                results.add(result);
                mailbox.tell(result);
            });
        }
    }

    private void scheduleNextAttempt(Outbox outbox) {
        long nowNanos = mailbox.platform().nanoTime();
        long delayNanos = outbox.nanosUntilNextRetry(nowNanos);
        if (outbox.hasUnstoredSettlements()) {
            if (!isProgressFlushScheduled) {
                progressFlushNanos =
                        nowNanos + (isForwarder() ? FORWARDER_FLUSH_DELAY : PROGRESS_FLUSH_DELAY).toNanos();
            }
            delayNanos = Math.min(delayNanos, Math.max(0, progressFlushNanos - nowNanos));
        }
        isProgressFlushScheduled = outbox.hasUnstoredSettlements();
        if (delayNanos != Long.MAX_VALUE) {
            scheduleTick(delayNanos);
        }
    }

    private void scheduleTick(long delayNanos) {
        long atNanos = mailbox.platform().nanoTime() + delayNanos;
        if (!isTickScheduled || atNanos - nextTickNanos < 0) {
            isTickScheduled = true;
            nextTickNanos = atNanos;
            mailbox.tellAfter(Duration.ofNanos(Math.max(1, delayNanos)), new Tick(this, atNanos));
        }
    }

    /** Passivation would lose the replies to the messages and settlement queries in flight. */
    @Override
    public boolean needs(Need need) {
        Outbox outbox = tracker.outbox();
        if (need == Need.HAND_OFF_DELAY) {
            return outbox != null && outbox.hasCallsInFlight() && mayAwaitCalls();
        }
        Inbox inbox = tracker.inbox();
        return need == Need.RESIDENCE
                && ((outbox != null && outbox.hasMessagesInFlight()) || (inbox != null && inbox.hasQueriesInFlight()));
    }

    /** The next owner would repeat a running call. A move waits only briefly, because that holds up the whole shard. */
    private boolean mayAwaitCalls() {
        long limitNanos = mailbox.shard().servesOnlyRequests()
                ? typeContext.settings().stopDeadline().toNanos()
                : mailbox.shard().graceNanos();
        return mailbox.shard().isStopping() && mailbox.shard().stoppingForNanos() < limitNanos;
    }

    /**
     * Consumes a tick. Returns false if it is stale, because it belongs to an earlier instance or an earlier tick has
     * replaced it. Accepting a replaced tick would double the ticks in each round, because a round can schedule two.
     */
    private boolean acceptTick(Tick tick) {
        boolean isExpected = tick.origin() == this && isTickScheduled && tick.dueNanos() == nextTickNanos;
        isTickScheduled &= !isExpected;
        return isExpected;
    }

    /**
     * Returns whether a reply has waited long enough for another write to store it. If so, its wait starts again, in
     * case it cannot be stored now.
     */
    private boolean takeDueProgressFlush() {
        boolean isDue = isProgressFlushScheduled && mailbox.platform().nanoTime() - progressFlushNanos >= 0;
        isProgressFlushScheduled &= !isDue;
        return isDue;
    }

    boolean isForwarder() {
        return MessageForwarder.class.isAssignableFrom(typeContext.protocol().entityClass());
    }

    /** Applies the answers to settlement queries that no write has taken yet. */
    private void onSettlementResult() {
        Inbox inbox = tracker.inbox();
        // Continue only after progress, or the same query would repeat forever.
        if (inbox != null && applyArrivedResults(inbox)) {
            sendSettlementQueries(inbox);
        }
        if (inbox != null && !inbox.hasQueriesInFlight()) {
            instance.tidyTombstone();
        }
    }

    /** Returns whether a sender was evicted. A tombstone does not wait for a sender whose type no member hosts. */
    private boolean applyArrivedResults(Inbox inbox) {
        if (arrivedResults == null) {
            return false;
        }
        boolean hasProgressed = false;
        for (SettlementResult result = arrivedResults.poll(); result != null; result = arrivedResults.poll()) {
            String senderType = result.message().origin().sender().type();
            boolean isEvicted = result.isSettled()
                    || (instance.isErased() && !typeContext.outboxSender().isHosted(senderType));
            inbox.onSettlementQueryResult(result.message(), isEvicted);
            hasProgressed |= isEvicted;
        }
        return hasProgressed;
    }

    /** Delays the next attempt of a message whose delivery or reply handler has failed. */
    void onDeliveryFailed(Outbox outbox, OutgoingMessage message, SendOutcome outcome, Throwable failure) {
        String callKey =
                message.isCall() ? CallAttempts.idempotencyKeyOf(outbox.deduplicationKeyOf(message, self())) : null;
        progress.failedAttempts()
                .recordMessage(
                        self(), message, callKey, outbox.queuedBehindFirst(message), outcome.isAnswer(), failure);
        boolean isCausedByStore = mailbox.isStoreFailure(failure);
        int failures = outbox.onSendFailed(
                message,
                mailbox.platform().nanoTime(),
                mailbox.platform().random().nextDouble(),
                isCausedByStore);
        if (outcome.failure() instanceof RetryAfter retryAfter && message.isCall()) {
            outbox.postpone(
                    message, mailbox.platform().nanoTime() + retryAfter.delay().toNanos());
        }
        if (failures == FAILURES_BEFORE_WARNING && !isCausedByStore) {
            mailbox.logFailureBriefly(
                    LOG,
                    "has failed to deliver [" + message.message().name() + "] to " + message.describeReceiver()
                            + ", or to handle the reply; retrying with backoff",
                    failure);
        }
    }
}
