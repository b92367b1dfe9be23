package dev.muster.sharding.testkit;

import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Sent;
import dev.muster.sharding.behavior.LedgerKeeper;
import dev.muster.sharding.behavior.Output;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.RoundTrip;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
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
 * Sends the requests of the entity in an {@link EntityKit}, and the messages that it has stored, to the test, which answers in place of their receivers; and
 * gives the entity its reminders in virtual time. What the test has answered stays answered, as a receiver handles a message once. Not thread safe.
 */
final class KitRelay {
    private static final Object REMINDERS = new Object();

    private final TypeProtocol protocol;
    private final KitTime time;
    private final LedgerKeeper keeper;
    private final KitHost<?> host;
    private final Map<EntityName, Class<?>> receivers = new HashMap<>();
    private final Map<Encoded, Object> requests = new HashMap<>();
    /** By the number of the message. */
    private final Map<Long, KitMessage> sent = new HashMap<>();

    KitRelay(TypeProtocol protocol, KitTime time, LedgerKeeper keeper, KitHost<?> host) {
        this.protocol = protocol;
        this.time = time;
        this.keeper = keeper;
        this.host = host;
    }

    /** A request as an entity would receive it. */
    Object received(Class<?> type, String id, Object request) {
        return host.isItself(type, id) ? RoundTrip.request(protocol, request) : RoundTrip.request(type, request);
    }

    /** Lets a request go that is not stored. */
    void send(KitMessage request, Duration timeout) {
        host.deliver(request);
        if (request.kind() == Sent.Kind.ASK) {
            time.after(request, timeout, () -> {
                request.expire(timeout);
                host.drain();
            });
        }
    }

    /** A request to an entity, as it is stored. */
    Encoded encoded(Class<?> type, String id, Object request) {
        Object received = received(type, id, request);
        Encoded encoded = host.isItself(type, id) ? protocol.request(request) : RoundTrip.encoded(type, request);
        receivers.put(new EntityName(WireNames.of(type), id), type);
        requests.put(encoded, received);
        return encoded;
    }

    /** The entity has written, or has come into memory: sends what may go, and looks when the next reminder is due. */
    void goOn() {
        Outbox outbox = keeper.outbox();
        if (outbox != null) {
            outbox.take(nanos()).forEach(this::sendStored);
        }
        Reminders reminders = keeper.reminders();
        if (reminders == null || reminders.size() == 0) {
            time.cancel(REMINDERS);
        } else {
            Duration wait = Duration.between(time.now(), Instant.ofEpochMilli(reminders.nextMillis()));
            time.after(REMINDERS, wait.isNegative() ? Duration.ZERO : wait, this::remind);
        }
    }

    private void remind() {
        Reminders reminders = keeper.reminders();
        Reminder due = reminders == null ? null : reminders.firstDue(time.now().toEpochMilli());
        if (due != null) {
            remind(due);
        }
        goOn();
    }

    /** Postpones a reminder whose handler throws, so that the others still fire. */
    private void remind(Reminder due) {
        Object request = protocol.request(due.request());
        keeper.takes(due);
        try {
            host.act(behavior -> behavior.receiveAlone(request));
        } catch (EntityException failed) {
            Reminders left = keeper.reminders();
            if (left != null) {
                left.retryAt(due, time.now().plus(Reminders.FAILED_PAUSE).toEpochMilli());
                goOn();
            }
            throw failed;
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the answer comes home by itself
    private void sendStored(Outgoing message) {
        KitMessage known = sent.get(message.number());
        if (known == null) {
            Class<?> type = known(receivers, message.to());
            known = new KitMessage(type, message.to().id(), known(requests, message.message()), Sent.Kind.ASK);
            sent.put(message.number(), known);
            host.deliver(known);
        }
        known.answer().whenComplete((reply, failure) -> host.later(() -> answered(message.number(), reply, failure)));
    }

    private long nanos() {
        return TimeUnit.MILLISECONDS.toNanos(time.now().toEpochMilli());
    }

    private static <K, V> V known(Map<K, V> all, K key) {
        V value = all.get(key);
        if (value == null) {
            throw new AssertionError("nobody has sent " + key);
        }
        return value;
    }

    private void answered(long number, @Nullable Object reply, @Nullable Throwable failure) {
        Outbox outbox = keeper.outbox();
        Outgoing message = outbox == null ? null : outbox.underWay(number);
        if (outbox == null || message == null) {
            return;
        }
        if (failure != null && !(failure instanceof RequestRejected)) {
            sent.remove(number); // it comes again
            failed(outbox, message);
            return;
        }
        try {
            react(outbox, message, reply, failure);
        } catch (NotYet unknown) { // the receiver gives the same answer again
            failed(outbox, message);
            return;
        } catch (EntityException handlerFailed) { // The entity has restarted with a new outbox.
            Outbox restored = keeper.outbox();
            if (restored != null && restored.underWay(number) != null) {
                failed(restored, message);
            }
            throw handlerFailed;
        }
        goOn();
    }

    private void failed(Outbox outbox, Outgoing message) {
        outbox.failed(message, nanos(), 0);
        time.after(message, Duration.ofNanos(outbox.nextInNanos(nanos())), this::goOn);
    }

    private void react(Outbox outbox, Outgoing message, @Nullable Object reply, @Nullable Throwable failure) {
        Object request = known(requests, message.message());
        boolean[] reacts = {false};
        host.act(behavior -> {
            List<Output> outputs = failure == null
                    ? behavior.receiveReply(message.tag(), request, reply)
                    : behavior.receiveRejection(message.tag(), request, String.valueOf(failure.getMessage()));
            reacts[0] = outputs != null;
            if (outputs != null) {
                keeper.takes(message);
            }
            return outputs == null ? List.of() : outputs;
        });
        if (!reacts[0]) {
            outbox.answered(message);
        }
    }
}
