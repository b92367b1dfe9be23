package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Sent;
import dev.muster.sharding.behavior.BehaviorOutput;
import dev.muster.sharding.behavior.DeliveryTracker;
import dev.muster.sharding.codec.CodecRoundTrip;
import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.ReleaseMismatchException;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.sharding.delivery.DeliveryEntry.Reminder;
import dev.muster.sharding.delivery.Outbox;
import dev.muster.sharding.delivery.Reminders;
import dev.muster.sharding.request.EntityName;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the asks, tells and outbox messages of the entity in an {@link EntityKit} to the test, which responds on
 * behalf of the receivers. It also fires the entity's reminders in virtual time.
 *
 * <p>A real receiver handles an outbox message only once. Likewise, when the entity resends a message that the test has
 * already replied to or rejected, it gets the same response and the test does not see the message again. Not thread
 * safe.
 */
final class KitMessageRelay {
    private static final Object REMINDER_TIMER_KEY = new Object();

    private final TypeProtocol protocol;
    private final KitScheduler scheduler;
    private final DeliveryTracker deliveryTracker;
    private final KitHost<?> host;
    private final Map<EntityName, Class<?>> receiverTypes = new HashMap<>();
    private final Map<EncodedValue, Object> decodedRequests = new HashMap<>();
    /** The outbox messages that the test has seen, keyed by their sequence number. */
    private final Map<Long, KitMessage> sentMessages = new HashMap<>();

    KitMessageRelay(TypeProtocol protocol, KitScheduler scheduler, DeliveryTracker deliveryTracker, KitHost<?> host) {
        this.protocol = protocol;
        this.scheduler = scheduler;
        this.deliveryTracker = deliveryTracker;
        this.host = host;
    }

    /** Passes a request through the real encoding, and returns it as the receiver would get it. */
    Object encodeAndDecode(Class<?> type, String id, Object request) {
        return host.isEntityUnderTest(type, id)
                ? CodecRoundTrip.roundTripRequest(protocol, request)
                : CodecRoundTrip.roundTripRequest(type, request);
    }

    /** Sends an ask or a tell, and schedules the timeout of an ask. */
    void send(KitMessage request, Duration timeout) {
        host.deliver(request);
        if (request.kind() == Sent.Kind.ASK) {
            scheduler.scheduleOnce(request, timeout, () -> {
                request.failWithTimeout(timeout);
                host.runPendingTasks();
            });
        }
    }

    /**
     * Encodes an outbox message or a reminder, and keeps the receiver's class and the decoded request for its later
     * delivery.
     */
    EncodedValue encodeForStorage(Class<?> type, String id, Object request) {
        Object decoded = encodeAndDecode(type, id, request);
        EncodedValue encoded = host.isEntityUnderTest(type, id)
                ? protocol.encodeRequest(request)
                : CodecRoundTrip.encodeRequest(type, request);
        receiverTypes.put(new EntityName(WireNames.nameOf(type), id), type);
        decodedRequests.put(encoded, decoded);
        return encoded;
    }

    /**
     * Sends the outbox messages that are ready and schedules the next reminder. Called after each write and each
     * activation.
     */
    void sendOutboxAndScheduleReminder() {
        Outbox outbox = deliveryTracker.outbox();
        if (outbox != null) {
            outbox.takeMessagesToSend(nowNanos()).forEach(this::sendOutboxMessage);
        }
        Reminders reminders = deliveryTracker.reminders();
        if (reminders == null || reminders.size() == 0) {
            scheduler.cancel(REMINDER_TIMER_KEY);
        } else {
            Duration wait = Duration.between(scheduler.now(), Instant.ofEpochMilli(reminders.nextAttemptMillis()));
            scheduler.scheduleOnce(
                    REMINDER_TIMER_KEY, wait.isNegative() ? Duration.ZERO : wait, this::fireNextDueReminder);
        }
    }

    private void fireNextDueReminder() {
        Reminders reminders = deliveryTracker.reminders();
        Reminder reminder =
                reminders == null ? null : reminders.firstDue(scheduler.now().toEpochMilli());
        if (reminder != null) {
            fireReminder(reminder);
        }
        sendOutboxAndScheduleReminder();
    }

    /** Fires a reminder. If its handler throws, the reminder is postponed so that the others still fire. */
    private void fireReminder(Reminder reminder) {
        Object request = protocol.decodeRequest(reminder.request());
        deliveryTracker.beginReminder(reminder);
        try {
            host.activateAndRun(behavior -> behavior.receiveWithoutCaller(request));
        } catch (EntityException failed) {
            Reminders remaining = deliveryTracker.reminders();
            if (remaining != null) {
                remaining.postponeUntil(
                        reminder, scheduler.now().plus(Reminders.RETRY_DELAY).toEpochMilli());
                sendOutboxAndScheduleReminder();
            }
            throw failed;
        }
    }

    // The callback queues the response as a task, so the returned future is not needed.
    @SuppressWarnings("FutureReturnValueIgnored")
    private void sendOutboxMessage(OutgoingMessage message) {
        KitMessage sentMessage = sentMessages.get(message.number());
        if (sentMessage == null) {
            Class<?> type = getRequired(receiverTypes, message.to());
            sentMessage = new KitMessage(
                    type, message.to().id(), getRequired(decodedRequests, message.message()), Sent.Kind.ASK);
            sentMessages.put(message.number(), sentMessage);
            host.deliver(sentMessage);
        }
        sentMessage
                .replyFuture()
                .whenComplete(
                        (reply, failure) -> host.enqueueTask(() -> onOutboxResponse(message.number(), reply, failure)));
    }

    private long nowNanos() {
        return TimeUnit.MILLISECONDS.toNanos(scheduler.now().toEpochMilli());
    }

    private static <K, V> V getRequired(Map<K, V> map, K key) {
        V value = map.get(key);
        if (value == null) {
            throw new AssertionError("no outbox message was recorded for " + key);
        }
        return value;
    }

    private void onOutboxResponse(long messageNumber, @Nullable Object reply, @Nullable Throwable failure) {
        Outbox outbox = deliveryTracker.outbox();
        OutgoingMessage message = outbox == null ? null : outbox.findInFlight(messageNumber);
        if (outbox == null || message == null) {
            return;
        }
        if (failure != null && !(failure instanceof RequestRejected)) {
            sentMessages.remove(messageNumber); // The test sees the resent message as a new one.
            scheduleResend(outbox, message);
            return;
        }
        try {
            runReplyHandler(outbox, message, reply, failure);
        } catch (
                ReleaseMismatchException
                        notYet) { // The entity cannot accept the reply yet. The resent message gets the same reply.
            scheduleResend(outbox, message);
            return;
        } catch (EntityException handlerFailed) { // The entity has restarted, so its outbox is a new instance.
            Outbox restored = deliveryTracker.outbox();
            if (restored != null && restored.findInFlight(messageNumber) != null) {
                scheduleResend(restored, message);
            }
            throw handlerFailed;
        }
        sendOutboxAndScheduleReminder();
    }

    private void scheduleResend(Outbox outbox, OutgoingMessage message) {
        outbox.onSendFailed(message, nowNanos(), 0);
        scheduler.scheduleOnce(
                message, Duration.ofNanos(outbox.nanosUntilNextRetry(nowNanos())), this::sendOutboxAndScheduleReminder);
    }

    private void runReplyHandler(
            Outbox outbox, OutgoingMessage message, @Nullable Object reply, @Nullable Throwable failure) {
        Object request = getRequired(decodedRequests, message.message());
        boolean[] hasHandler = {false};
        host.activateAndRun(behavior -> {
            List<BehaviorOutput> outputs = failure == null
                    ? behavior.receiveReply(message.tag(), request, reply)
                    : behavior.receiveRejection(message.tag(), request, String.valueOf(failure.getMessage()));
            hasHandler[0] = outputs != null;
            if (outputs != null) {
                deliveryTracker.beginReply(message);
            }
            return outputs == null ? List.of() : outputs;
        });
        if (!hasHandler[0]) {
            outbox.onReply(message);
        }
    }
}
