package dev.muster.sharding.delivery;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.delivery.DeliveryEntry.Generation;
import dev.muster.sharding.delivery.DeliveryEntry.MessageSettled;
import dev.muster.sharding.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.delivery.RetryState.FailedMessage;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.OutboxMessageKey;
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
import org.jspecify.annotations.Nullable;

/**
 * The messages that one entity has stored for others. Each is sent again until it is answered, and the next to the same receiver only then, so that
 * they arrive in their order:
 *
 * <pre>
 *   stored: WAITING --take--&gt; UNDER WAY --answered--&gt; ANSWERED --stored: {@link MessageSettled}--&gt; gone
 *              ^                  |
 *              +-- failed, after a while --+
 * </pre>
 *
 * <p>Not thread safe: a {@link DeliveryState} owns it.
 */
@Pure
public final class Outbox {
    /** So many messages an entity may have that are not answered. */
    public static final int MAX_MESSAGES = 10_000;

    /** About so many bytes they may have, unless there is only one write's. */
    static final int MAX_BYTES = 8 << 20;

    /** So many are under way at a time. */
    private static final int MAX_IN_FLIGHT = 256;

    /** Work that is exempt from the limit is throttled once the outbox is this many times over it. */
    private static final int OVERFLOW_FACTOR = 4;

    private static final long OVERFLOW_INTERVAL_MILLIS = 1000;

    private static final long MIN_BACKOFF_NANOS = 100_000_000;
    private static final long MAX_BACKOFF_NANOS = 60_000_000_000L;
    private static final int MAX_DOUBLINGS = 10;

    private final int messageLimit;
    private Generation generation = new Generation(0, 0);
    private final SortedMap<Long, OutgoingMessage> unsettled = new TreeMap<>();
    private final Map<EntityName, ReceiverQueue> queuesByReceiver = new HashMap<>();
    /** Those whose next message may go. */
    private final Deque<ReceiverQueue> readyQueues = new ArrayDeque<>();
    /** Those that have failed, the next one first. */
    private final PriorityQueue<ReceiverQueue> backingOffQueues =
            new PriorityQueue<>((left, right) -> Long.signum(left.retryAtNanos - right.retryAtNanos));

    private int inFlightCount;
    private long totalBytes;
    /** When the next write may exceed the overflow limit. Every reply resets this. */
    private long nextOverflowMillis;
    /** Answered, which is not stored yet. */
    private final Set<Long> repliedNumbers = new TreeSet<>();

    /** The messages to one receiver: ready, paused or under way. An empty one is gone. */
    private static final class ReceiverQueue {
        private final Deque<OutgoingMessage> messages = new ArrayDeque<>();
        private boolean isInFlight;
        private int failures;
        private long retryAtNanos;
        private long challengeToken;
        /** The {@link ErasureDeadlockProbes} probes in the last failure. */
        private List<Long> probes = List.of();
    }

    /** An empty one, for so many messages. */
    Outbox(int messageLimit) {
        this.messageLimit = messageLimit;
    }

    /** Takes what is stored. */
    void apply(DeliveryEntry entry) {
        if (entry instanceof Generation newGeneration) {
            generation = newGeneration;
        } else if (entry instanceof OutgoingMessage message) {
            generation = new Generation(generation.id(), Math.max(generation.lastMessageNumber(), message.number()));
            unsettled.put(message.number(), message);
            totalBytes += estimatedBytesOf(message);
            enqueue(message);
        } else if (entry instanceof MessageSettled settled) {
            repliedNumbers.remove(settled.number());
            OutgoingMessage message = unsettled.remove(settled.number());
            if (message != null) {
                totalBytes -= estimatedBytesOf(message);
                dequeue(message);
            }
        }
    }

    private static long estimatedBytesOf(OutgoingMessage message) {
        return 100L + message.message().cbor().size();
    }

    /** Returns whether a caller's request may add these messages. An empty outbox accepts messages of any size. */
    public boolean hasRoomFor(List<OutgoingMessage> newMessages) {
        return fitsWithinLimit(newMessages, 1);
    }

    /**
     * Returns whether a stored message, reminder, timer or pipe may add these messages. Such work can be what empties
     * another outbox, so it is never stopped. Far beyond the limit it is throttled to one write per reply received, or
     * one per second.
     */
    public boolean acceptsOverflow(List<OutgoingMessage> newMessages, long nowMillis) {
        return fitsWithinLimit(newMessages, OVERFLOW_FACTOR) || nowMillis >= nextOverflowMillis;
    }

    /** Records a write that {@link #acceptsOverflow} has allowed. */
    public void recordOverflow(long nowMillis) {
        nextOverflowMillis = nowMillis + OVERFLOW_INTERVAL_MILLIS;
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
        ReceiverQueue queue = queuesByReceiver.get(message.to());
        if (queue == null) {
            queue = new ReceiverQueue();
            queuesByReceiver.put(message.to(), queue);
            readyQueues.add(queue);
        }
        queue.messages.add(message);
    }

    /** Its receiver has no more to do with a message. */
    private void dequeue(OutgoingMessage message) {
        ReceiverQueue queue = queuesByReceiver.get(message.to());
        if (queue == null || !queue.messages.remove(message)) {
            return;
        }
        unscheduleQueue(queue);
        queue.failures = 0;
        queue.challengeToken = 0;
        queue.probes = List.of();
        nextOverflowMillis = 0;
        if (queue.messages.isEmpty()) {
            queuesByReceiver.remove(message.to());
        } else {
            readyQueues.add(queue);
        }
    }

    /** Takes a line from where it is. */
    private void unscheduleQueue(ReceiverQueue queue) {
        if (queue.isInFlight) {
            queue.isInFlight = false;
            inFlightCount--;
        } else if (!backingOffQueues.remove(queue)) {
            readyQueues.remove(queue);
        }
    }

    /** The next message to each receiver that is not busy. They are under way from now on. */
    public List<OutgoingMessage> takeMessagesToSend(long nowNanos) {
        while (!backingOffQueues.isEmpty() && nowNanos - backingOffQueues.element().retryAtNanos >= 0) {
            readyQueues.add(backingOffQueues.remove());
        }
        List<OutgoingMessage> taken = new ArrayList<>();
        while (!readyQueues.isEmpty() && inFlightCount < MAX_IN_FLIGHT) {
            ReceiverQueue queue = readyQueues.remove();
            queue.isInFlight = true;
            inFlightCount++;
            taken.add(queue.messages.getFirst());
        }
        return taken;
    }

    /** By what the receiver is to know a message. */
    public OutboxMessageKey deduplicationKeyOf(OutgoingMessage message, EntityName sender) {
        ReceiverQueue queue = queuesByReceiver.get(message.to());
        return new OutboxMessageKey(
                new OutboxMessageKey.Origin(sender, generation.id()),
                message.number(),
                queue == null ? 0 : queue.challengeToken);
    }

    /** Whether a message is under way. */
    public boolean hasMessagesInFlight() {
        return inFlightCount > 0;
    }

    /** The message with that number, if it is under way. */
    public @Nullable OutgoingMessage findInFlight(long number) {
        OutgoingMessage message = unsettled.get(number);
        ReceiverQueue queue = message == null ? null : queuesByReceiver.get(message.to());
        return queue != null && queue.isInFlight && queue.messages.getFirst().equals(message) ? message : null;
    }

    /** A message that is under way was handled. The next to its receiver may go. */
    public void onReply(OutgoingMessage message) {
        repliedNumbers.add(message.number());
        dequeue(message);
    }

    /** The receiver of a message that is under way wants to hear that it is still to be handled. */
    public void onChallenge(OutgoingMessage message, long challengeToken) {
        ReceiverQueue queue = queuesByReceiver.get(message.to());
        if (queue != null) {
            unscheduleQueue(queue);
            queue.challengeToken = challengeToken;
            readyQueues.add(queue);
        }
    }

    /**
     * A message that is under way was not handled, or nobody knows.
     *
     * @param jitter from 0 to 1, so that those who failed together do not come back together
     * @return how often it has failed
     */
    public int onSendFailed(OutgoingMessage message, long nowNanos, double jitter) {
        return onSendFailed(message, nowNanos, jitter, List.of());
    }

    /** As {@link #onSendFailed(OutgoingMessage, long, double)}, for a failure that may carry {@link ErasureDeadlockProbes} probes. */
    public int onSendFailed(OutgoingMessage message, long nowNanos, double jitter, List<Long> probes) {
        ReceiverQueue queue = queuesByReceiver.get(message.to());
        if (queue == null) {
            return 0;
        }
        unscheduleQueue(queue);
        long backoffNanos = Math.min(MAX_BACKOFF_NANOS, MIN_BACKOFF_NANOS << Math.min(queue.failures, MAX_DOUBLINGS));
        queue.failures++;
        queue.probes = probes;
        queue.retryAtNanos = nowNanos + (long) (backoffNanos * (0.75 + jitter / 2));
        backingOffQueues.add(queue);
        return queue.failures;
    }

    /** In how many nanoseconds the next message is to go that has failed; {@link Long#MAX_VALUE} if there is none. */
    public long nanosUntilNextRetry(long nowNanos) {
        return backingOffQueues.isEmpty()
                ? Long.MAX_VALUE
                : Math.max(0, backingOffQueues.element().retryAtNanos - nowNanos);
    }

    /**
     * Returns whether a message is waiting for an erasure that waits for this entity.
     *
     * @param handledNumber the entity's message to itself that asks for the erasure, or 0
     */
    public boolean isInErasureCycle(long handledNumber) {
        return queuesByReceiver.values().stream()
                .anyMatch(queue -> queue.messages.getFirst().number() == handledNumber
                        ? queue.messages.size() > 1
                        : queue.probes.contains(generation.id()));
    }

    /** Returns the {@link ErasureDeadlockProbes} probes to append when this outbox delays an erasure. */
    public String erasureProbes() {
        return ErasureDeadlockProbes.formatProbeSuffix(
                generation.id(), queuesByReceiver.values().stream().flatMap(queue -> queue.probes.stream()));
    }

    List<Long> repliedMessageNumbers() {
        return List.copyOf(repliedNumbers);
    }

    List<FailedMessage> failedMessages() {
        return queuesByReceiver.values().stream()
                .filter(queue -> queue.failures > 0)
                .map(queue -> new FailedMessage(queue.messages.getFirst().number(), queue.failures, queue.retryAtNanos))
                .sorted(Comparator.comparingLong(FailedMessage::number))
                .toList();
    }

    /** Continues where the previous instance of the entity stopped. Call this before the first {@link #takeMessagesToSend}. */
    void restoreRetryState(RetryState previous) {
        for (long number : previous.repliedNumbers()) {
            OutgoingMessage message = unsettled.get(number);
            if (message != null) {
                onReply(message);
            }
        }
        for (FailedMessage failed : previous.failedMessages()) {
            OutgoingMessage message = unsettled.get(failed.number());
            ReceiverQueue queue = message == null ? null : queuesByReceiver.get(message.to());
            if (queue != null) {
                unscheduleQueue(queue);
                queue.failures = failed.failures();
                queue.retryAtNanos = failed.retryAtNanos();
                backingOffQueues.add(queue);
            }
        }
    }

    /** What is to be stored of the answers. */
    List<MessageSettled> unstoredSettlements() {
        return repliedNumbers.stream().map(MessageSettled::new).toList();
    }

    /** Whether some message was answered, and that is not stored. */
    public boolean hasUnstoredSettlements() {
        return !repliedNumbers.isEmpty();
    }

    /** Whether a message will never be sent again, as that is stored. */
    boolean isSettled(long generationId, long number) {
        return generationId != generation.id() || !unsettled.containsKey(number);
    }

    /** The life that its messages have; 0 if it has had none. */
    public long generationId() {
        return generation.id();
    }

    /** The highest number that a message of this life has had; 0 if there was none. */
    long lastMessageNumber() {
        return generation.lastMessageNumber();
    }

    /** The number of the first that is not settled; 0 if there is none. */
    public long oldestUnsettledNumber() {
        return unsettled.isEmpty() ? 0 : unsettled.firstKey();
    }

    /** How many have no answer yet. */
    public int unansweredCount() {
        return unsettled.size() - repliedNumbers.size();
    }

    /** Returns the number of unanswered messages, not counting the one with this number. */
    int unansweredCountExcept(long number) {
        return unansweredCount() - (unsettled.containsKey(number) && !repliedNumbers.contains(number) ? 1 : 0);
    }

    /** How many are not settled. */
    public int size() {
        return unsettled.size();
    }

    /** All that is to be stored with the state. */
    List<DeliveryEntry> allEntries() {
        List<DeliveryEntry> entries = new ArrayList<>();
        if (generation.id() != 0) {
            entries.add(generation);
        }
        entries.addAll(unsettled.values());
        return entries;
    }
}
