package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.Generation;
import dev.muster.entities.delivery.DeliveryEntry.MessageSettled;
import dev.muster.entities.delivery.DeliveryEntry.MessagesOrphaned;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.RetryState.FailedMessage;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.membership.retry.Backoff;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The transactional outbox of one entity: the messages that it has stored for other entities. Each message is resent
 * until the receiver replies. Only one message per receiver is in flight at a time, which preserves their order. A
 * message is <em>settled</em> once a later write has recorded its reply; after that it is never sent again.
 *
 * <p>A call to a service is a message with a queue of its own.
 *
 * <pre>
 *   stored: WAITING --send--&gt; IN FLIGHT --reply--&gt; REPLIED --{@link MessageSettled} is stored--&gt; removed
 *              ^                  |
 *              +-- failure, after a backoff
 * </pre>
 *
 * <p>The messages outlast an erasure of their sender. They are <em>orphaned</em> then, which means that no handler gets
 * their replies.
 *
 * <p>Not thread safe; a {@link DeliveryState} owns it.
 */
@Pure
public final class Outbox {
    /** The highest possible limit on the number of unanswered messages per entity. */
    public static final int MAX_MESSAGES = 10_000;

    /**
     * The approximate size limit of an outbox whose message limit is {@link #MAX_MESSAGES}; smaller outboxes scale it
     * down. A write to an empty outbox may exceed it.
     */
    static final int MAX_BYTES = 8 << 20;

    /** The maximum number of messages that one entity has in flight at the same time, and also of its calls. */
    private static final int MAX_IN_FLIGHT = 256;

    /** Work that is exempt from the limit is throttled once the outbox is this many times over it. */
    private static final int OVERFLOW_FACTOR = 4;

    private static final long OVERFLOW_INTERVAL_MILLIS = 1000;

    private static final Backoff BACKOFF = Backoff.between(Duration.ofMillis(100), Duration.ofMinutes(1));

    private final int messageLimit;
    private Generation generation = new Generation(0, 0);
    private final SortedMap<Long, OutgoingMessage> unsettled = new TreeMap<>();
    private final Map<Object, ReceiverQueue> queuesByReceiver = new HashMap<>();
    /** Separate, so that a service that hangs does not hold up the messages to other entities. */
    private final Lane messageLane = new Lane();

    private final Lane callLane = new Lane();
    /** The queues that are backing off after a failure, ordered by their retry time. */
    private final PriorityQueue<ReceiverQueue> backingOffQueues =
            new PriorityQueue<>((left, right) -> Long.signum(left.retryAtNanos - right.retryAtNanos));

    private long totalBytes;

    /** The part of {@link #totalBytes} that belongs to the {@link #repliedNumbers}. */
    private long repliedBytes;
    /** The earliest time at which another write may exceed the overflow limit. Every reply resets it. */
    private long nextOverflowMillis;
    /** The numbers of the messages whose replies have arrived but are not stored yet. */
    private final Set<Long> repliedNumbers = new TreeSet<>();

    private long lastOrphanedNumber;

    private static final class Lane {
        /** The queues whose first message can be sent now. */
        private final Deque<ReceiverQueue> ready = new ArrayDeque<>(2);

        private int inFlightCount;

        void takeReady(List<OutgoingMessage> taken) {
            while (!ready.isEmpty() && inFlightCount < MAX_IN_FLIGHT) {
                ReceiverQueue queue = ready.remove();
                queue.isInFlight = true;
                inFlightCount++;
                taken.add(queue.messages.getFirst());
            }
        }

        int size() {
            return ready.size() + inFlightCount;
        }
    }

    /**
     * The messages for one receiver. A queue is always ready, backing off or in flight, and is removed when it becomes
     * empty.
     */
    private static final class ReceiverQueue {
        private final Lane lane;
        private final Deque<OutgoingMessage> messages = new ArrayDeque<>();
        private boolean isInFlight;
        private int failures;
        private long retryAtNanos;
        private long challengeToken;

        ReceiverQueue(Lane lane) {
            this.lane = lane;
        }

        void makeReady() {
            lane.ready.add(this);
        }
    }

    Outbox(int messageLimit) {
        this.messageLimit = messageLimit;
    }

    /** Applies a stored entry. */
    void apply(DeliveryEntry entry) {
        if (entry instanceof Generation newGeneration) {
            generation = newGeneration;
        } else if (entry instanceof OutgoingMessage message) {
            generation = new Generation(generation.id(), Math.max(generation.lastMessageNumber(), message.number()));
            unsettled.put(message.number(), message);
            totalBytes += estimatedBytesOf(message);
            enqueue(message);
        } else if (entry instanceof MessagesOrphaned orphans) {
            lastOrphanedNumber = orphans.lastNumber();
        } else if (entry instanceof MessageSettled settled) {

            boolean wasReplied = repliedNumbers.remove(settled.number());
            OutgoingMessage message = unsettled.remove(settled.number());
            if (message != null) {
                totalBytes -= estimatedBytesOf(message);
                repliedBytes -= wasReplied ? estimatedBytesOf(message) : 0;
                dequeue(message);
            }
        }
        assert isConsistent();
    }

    /** Each queue is in exactly one state, and only an unsettled message can have a reply. */
    private boolean isConsistent() {
        return messageLane.size() + callLane.size() + backingOffQueues.size() == queuesByReceiver.size()
                && unansweredCount() >= queuesByReceiver.size();
    }

    private static long estimatedBytesOf(OutgoingMessage message) {
        return 100L + message.message().cbor().size() + message.tag().length();
    }

    /** Returns whether these messages fit. An empty outbox accepts messages of any size. */
    public boolean hasRoomFor(List<OutgoingMessage> newMessages) {
        return fitsWithinLimit(newMessages, 1);
    }

    /**
     * Returns whether the handler of an incoming outbox message, a reminder, a timer or a pipe may add messages.
     * Such work may be needed to drain another outbox, so it is never blocked completely. Far beyond the limit, it is
     * throttled to one write per reply received, or one per second.
     */
    public boolean acceptsOverflow(long nowMillis) {
        return fitsWithinLimit(List.of(), OVERFLOW_FACTOR) || nowMillis >= nextOverflowMillis;
    }

    /** Records a write that {@link #acceptsOverflow} has allowed. */
    public void recordOverflow(long nowMillis) {
        nextOverflowMillis = nowMillis + OVERFLOW_INTERVAL_MILLIS;
    }

    /** Returns whether a message is waiting for a receiver that meets the condition. */
    public boolean hasReceiver(Predicate<EntityName> condition) {
        return queuesByReceiver.keySet().stream()
                .anyMatch(id -> id instanceof EntityName receiver && condition.test(receiver));
    }

    private boolean fitsWithinLimit(List<OutgoingMessage> newMessages, int limitFactor) {
        long maxMessages = (long) messageLimit * limitFactor;
        return unansweredCount() == 0
                || (unansweredCount() + newMessages.size() <= maxMessages
                        && totalBytes
                                        + newMessages.stream()
                                                .mapToLong(Outbox::estimatedBytesOf)
                                                .sum()
                                <= MAX_BYTES * maxMessages / MAX_MESSAGES);
    }

    private void enqueue(OutgoingMessage message) {
        ReceiverQueue queue = queuesByReceiver.get(message.queueId());
        if (queue == null) {
            queue = new ReceiverQueue(message.isCall() ? callLane : messageLane);
            queuesByReceiver.put(message.queueId(), queue);
            queue.makeReady();
        }
        queue.messages.add(message);
    }

    /** Removes a delivered message from its receiver's queue and makes the next message ready to send. */
    private void dequeue(OutgoingMessage message) {
        ReceiverQueue queue = queuesByReceiver.get(message.queueId());
        if (queue == null || !queue.messages.remove(message)) {
            return;
        }
        unscheduleQueue(queue);
        queue.failures = 0;
        queue.challengeToken = 0;

        nextOverflowMillis = 0;
        if (queue.messages.isEmpty()) {
            queuesByReceiver.remove(message.queueId());
        } else {
            queue.makeReady();
        }
    }

    /** Takes a queue out of its current state, whether that is in flight, backing off or ready. */
    private void unscheduleQueue(ReceiverQueue queue) {
        if (queue.isInFlight) {
            queue.isInFlight = false;
            queue.lane.inFlightCount--;
        } else if (!backingOffQueues.remove(queue)) {
            queue.lane.ready.remove(queue);
        }
    }

    /**
     * Returns the first message of each queue that is ready or whose backoff has ended, and marks those messages as in
     * flight.
     */
    public List<OutgoingMessage> takeMessagesToSend(long nowNanos) {
        while (!backingOffQueues.isEmpty() && nowNanos - backingOffQueues.element().retryAtNanos >= 0) {
            backingOffQueues.remove().makeReady();
        }
        List<OutgoingMessage> taken = new ArrayList<>();
        messageLane.takeReady(taken);
        callLane.takeReady(taken);
        assert isConsistent();
        return taken;
    }

    /** Returns the key by which the receiver deduplicates a message. */
    public OutboxMessageKey deduplicationKeyOf(OutgoingMessage message, EntityName sender) {
        ReceiverQueue queue = queuesByReceiver.get(message.queueId());
        return new OutboxMessageKey(
                new OutboxMessageKey.Origin(sender, generation.id()),
                message.number(),
                queue == null ? 0 : queue.challengeToken);
    }

    public boolean hasMessagesInFlight() {
        return messageLane.inFlightCount > 0 || hasCallsInFlight();
    }

    /** Any thread may call this; the result may be stale. */
    public boolean hasCallsInFlight() {
        return callLane.inFlightCount > 0;
    }

    /** Returns the message with the given number if it is in flight, and otherwise null. */
    public @Nullable OutgoingMessage findInFlight(long number) {
        OutgoingMessage message = unsettled.get(number);
        ReceiverQueue queue = message == null ? null : queuesByReceiver.get(message.queueId());
        return queue != null && queue.isInFlight && queue.messages.getFirst().equals(message) ? message : null;
    }

    /** Returns the message with the given number if it is the next one for its receiver, and otherwise null. */
    public @Nullable OutgoingMessage findFirstInQueue(long number) {
        OutgoingMessage message = unsettled.get(number);
        ReceiverQueue queue = message == null ? null : queuesByReceiver.get(message.queueId());
        return queue != null && queue.messages.getFirst().number() == number ? message : null;
    }

    /** Returns the number of messages that wait behind the first one for a message's receiver. */
    public int queuedBehindFirst(OutgoingMessage message) {
        ReceiverQueue queue = queuesByReceiver.get(message.queueId());
        return queue == null ? 0 : queue.messages.size() - 1;
    }

    /** Makes the first message for a receiver ready to send. Returns false if it was not backing off. */
    public boolean endBackoff(OutgoingMessage message) {
        ReceiverQueue queue = queuesByReceiver.get(message.queueId());
        if (queue == null || !backingOffQueues.remove(queue)) {
            return false;
        }
        queue.makeReady();
        return true;
    }

    /**
     * Records that the receiver has handled an in-flight message, so that the next message to that receiver can be
     * sent.
     */
    public void onReply(OutgoingMessage message) {
        repliedBytes += repliedNumbers.add(message.number()) ? estimatedBytesOf(message) : 0;
        dequeue(message);
    }

    /**
     * Makes an in-flight message ready to resend with a token, because the receiver's {@link Inbox} could not rule out
     * a duplicate.
     */
    public void onChallenge(OutgoingMessage message, long challengeToken) {
        ReceiverQueue queue = queuesByReceiver.get(message.queueId());
        if (queue != null) {
            unscheduleQueue(queue);
            queue.challengeToken = challengeToken;
            queue.makeReady();
        }
    }

    /**
     * Schedules a retry for an in-flight message that was not handled or whose outcome is unknown.
     *
     * @param jitter a random value from 0 to 1, which spreads out the retries of messages that failed together
     * @return the number of consecutive failures of this message
     */
    public int onSendFailed(OutgoingMessage message, long nowNanos, double jitter, boolean isCausedByStore) {
        ReceiverQueue queue = queuesByReceiver.get(message.queueId());
        if (queue == null) {
            return 0;
        }
        unscheduleQueue(queue);
        Backoff backoff = isCausedByStore ? BACKOFF.forStore() : BACKOFF;
        queue.failures = isCausedByStore ? backoff.countFailure(queue.failures) : queue.failures + 1;

        queue.retryAtNanos = nowNanos + backoff.jitteredNanos(queue.failures, jitter);
        backingOffQueues.add(queue);
        return queue.failures;
    }

    /** Makes a call wait at least until a time. That counts as no failure, and frees its place among those in flight. */
    public void postpone(OutgoingMessage call, long untilNanos) {
        ReceiverQueue queue = queuesByReceiver.get(call.queueId());
        if (queue != null && (queue.isInFlight || untilNanos - queue.retryAtNanos > 0)) {
            unscheduleQueue(queue);
            queue.retryAtNanos = untilNanos;
            backingOffQueues.add(queue);
        }
    }

    /** Returns the time until the earliest backoff ends, or {@link Long#MAX_VALUE} if no message is backing off. */
    public long nanosUntilNextRetry(long nowNanos) {
        return backingOffQueues.isEmpty()
                ? Long.MAX_VALUE
                : Math.max(0, backingOffQueues.element().retryAtNanos - nowNanos);
    }

    List<Long> repliedMessageNumbers() {
        return List.copyOf(repliedNumbers);
    }

    List<FailedMessage> failedMessages() {
        return Stream.concat(
                        backingOffQueues.stream(),
                        queuesByReceiver.values().stream().filter(queue -> queue.failures > 0))
                .distinct()
                .map(queue -> new FailedMessage(queue.messages.getFirst().number(), queue.failures, queue.retryAtNanos))
                .sorted(Comparator.comparingLong(FailedMessage::number))
                .toList();
    }

    /**
     * Restores the delivery progress and backoffs of the entity's previous instance. Call this before the first
     * {@link #takeMessagesToSend}.
     */
    void restoreRetryState(RetryState previous) {
        for (long number : previous.repliedNumbers()) {
            OutgoingMessage message = unsettled.get(number);
            if (message != null) {
                onReply(message);
            }
        }
        for (FailedMessage failed : previous.failedMessages()) {
            OutgoingMessage message = unsettled.get(failed.number());
            ReceiverQueue queue = message == null ? null : queuesByReceiver.get(message.queueId());
            if (queue != null) {
                unscheduleQueue(queue);
                queue.failures = failed.failures();
                queue.retryAtNanos = failed.retryAtNanos();

                backingOffQueues.add(queue);
            }
        }
    }

    /** Returns the entries that the next write must store to settle the messages whose replies have arrived. */
    List<MessageSettled> unstoredSettlements() {
        return repliedNumbers.stream().map(MessageSettled::new).toList();
    }

    /** Returns whether any reply has arrived that is not stored yet. */
    public boolean hasUnstoredSettlements() {
        return !repliedNumbers.isEmpty();
    }

    /**
     * Returns whether a message will never be sent again, because its settlement is stored or it belongs to an erased
     * generation.
     */
    boolean isSettled(long generationId, long number) {
        return generationId != generation.id() || !unsettled.containsKey(number);
    }

    /** Returns the id of the entity's current generation, or 0 if it has never sent a message. */
    public long generationId() {
        return generation.id();
    }

    /** Returns the highest message number in the current generation, or 0 if there has been no message. */
    long lastMessageNumber() {
        return generation.lastMessageNumber();
    }

    /** Returns the number of the oldest unsettled message, or 0 if there is none. */
    public long oldestUnsettledNumber() {
        return unsettled.isEmpty() ? 0 : unsettled.firstKey();
    }

    /** Returns the number of messages whose reply has not arrived yet. */
    public int unansweredCount() {
        return unsettled.size() - repliedNumbers.size();
    }

    /** Returns the approximate size of the messages whose reply has not arrived yet. */
    public long unansweredBytes() {
        return totalBytes - repliedBytes;
    }

    /** Returns whether the sender of a message has been erased since. */
    public boolean isOrphaned(OutgoingMessage message) {
        return message.number() <= lastOrphanedNumber;
    }

    /** Returns the entries that outlast an erasure, which are none unless a message is unsettled. */
    List<DeliveryEntry> entriesAfterErasure() {
        List<DeliveryEntry> entries = new ArrayList<>();
        if (!unsettled.isEmpty()) {
            entries.add(generation);
            entries.addAll(unsettled.values());
            entries.add(new MessagesOrphaned(unsettled.lastKey()));
        }
        return entries;
    }

    /** Returns the messages that may still be resent, oldest first. */
    public List<OutgoingMessage> unsettledMessages() {
        return List.copyOf(unsettled.values());
    }

    /** Returns the number of unsettled messages, including those whose reply has arrived but is not stored yet. */
    public int size() {
        return unsettled.size();
    }

    /** Returns the entries that represent the whole outbox, for a snapshot or a durable state. */
    List<DeliveryEntry> allEntries() {
        List<DeliveryEntry> entries = new ArrayList<>();
        if (generation.id() != 0) {
            entries.add(generation);
        }
        entries.addAll(unsettled.values());
        if (!unsettled.isEmpty() && unsettled.firstKey() <= lastOrphanedNumber) {
            entries.add(new MessagesOrphaned(lastOrphanedNumber));
        }
        return entries;
    }
}
