package dev.muster.runtime.schedule;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.core.delivery.Recurrence;
import dev.muster.sharding.foundation.codec.Cbor;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.codec.TypeProtocol;
import dev.muster.sharding.foundation.request.OutsideTarget;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores how far the schedule with its id has come, and sends the request in the same write. It has no reminder: the
 * nodes that declare the schedule call it, so a release that drops the schedule leaves no work behind.
 */
@Wire("muster-schedule")
public final class ScheduleEntity extends DurableEntity<ScheduleEntity, ScheduleEntity.Progress> {
    /** A changed schedule still sends an occurrence that was missed while the new release took over. */
    private static final Duration CHANGE_LOOKBACK = Duration.ofMinutes(1);

    private final Map<String, Schedule<?>> schedules;
    private final List<EntityType<?>> types;

    /** The occurrences up to {@code untilMillis} are done. The recurrence is empty until the schedule has started. */
    public record Progress(String recurrence, long untilMillis) {}

    /**
     * Sends the request if it is due, and replies with the time of the next occurrence. It carries the caller's
     * declaration, because this entity may be on a node that has none.
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Advance(String recurrence, String type, String id, String requestName, byte[] request)
            implements Request<ScheduleEntity, Long> {
        static Advance of(Schedule<?> schedule, String typeName, EntityRef<?> receiver) {
            EncodedValue encoded = protocolOf(receiver).encodeRequest(schedule.request());
            return new Advance(
                    schedule.recurrence().toStoredText(),
                    typeName,
                    schedule.id(),
                    encoded.name(),
                    encoded.cbor().bytes());
        }

        /** Leaves out the bytes, whose default text differs between runs. */
        @Override
        public String toString() {
            return "Advance[" + recurrence + "]";
        }
    }

    ScheduleEntity(Map<String, Schedule<?>> schedules, List<EntityType<?>> types) {
        super(new Progress("", 0));
        this.schedules = schedules;
        this.types = types;
        on(Advance.class, this::advance);
    }

    private Effect<Long> advance(Advance call) {
        Schedule<?> schedule = schedules.containsKey(id()) ? schedules.get(id()) : decode(call);
        if (schedule == null || !schedule.recurrence().toStoredText().equals(call.recurrence())) {
            return reject("the schedule runs on a node of another release");
        }
        Instant now = now();
        Instant since = Instant.ofEpochMilli(state().untilMillis());
        boolean isChanged = !state().recurrence().equals(call.recurrence());
        if (isChanged) {
            since = Collections.max(List.of(since, state().recurrence().isEmpty() ? now : now.minus(CHANGE_LOOKBACK)));
        }
        Instant due = schedule.recurrence().nextAfter(since);
        if (due.isAfter(now)) {
            return isChanged
                    ? save(new Progress(call.recurrence(), since.toEpochMilli()))
                            .thenReply(saved -> due.toEpochMilli())
                    : reply(due.toEpochMilli());
        }
        long nextMillis = schedule.recurrence().nextAfter(now).toEpochMilli();
        return send(schedule, save(new Progress(call.recurrence(), now.toEpochMilli())))
                .thenReply(saved -> nextMillis);
    }

    /** Returns the caller's schedule, or null if this node's release lacks its entity type or request. */
    private @Nullable Schedule<?> decode(Advance call) {
        for (EntityType<?> type : types) {
            if (type.name().equals(call.type())) {
                return decodeAs(call, type);
            }
        }
        return null;
    }

    @SuppressWarnings("unchecked") // The protocol of a type has only its requests.
    private <E extends Entity<E>> @Nullable Schedule<E> decodeAs(Advance call, EntityType<E> type) {
        try {
            Object request = protocolOf(entity(type.type(), call.id()))
                    .decodeRequest(new EncodedValue(call.requestName(), new Cbor(call.request())));
            return new Schedule<>(
                    id(), Recurrence.fromStoredText(call.recurrence()), type.type(), call.id(), (Request<E, ?>)
                            request);
        } catch (RuntimeException unreadable) { // Decoding runs the user's constructors.
            return null;
        }
    }

    private static TypeProtocol protocolOf(EntityRef<?> receiver) {
        return ((OutsideTarget<?>) receiver).protocol();
    }

    /** An entity that stores nothing cannot recognize a repeated message, so it gets a tell. */
    private <E extends Entity<E>> Persisted<Progress> send(Schedule<E> schedule, Persisted<Progress> write) {
        EntityRef<E> receiver = entity(schedule.type(), schedule.id());
        if (Stream.<Class<?>>of(DurableEntity.class, EventSourcedEntity.class, Workflow.class)
                .anyMatch(stored -> stored.isAssignableFrom(schedule.type()))) {
            return write.thenSend(receiver, schedule.request());
        }
        receiver.tell(schedule.request());
        return write;
    }
}
