package dev.muster.runtime.schedule;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Stores how far the schedule with its id has come, and sends the request in the same write. It has no reminder: the
 * nodes that declare the schedule call it, so a release that drops the schedule leaves no work behind.
 */
@Wire("muster-schedule")
public final class ScheduleEntity extends DurableEntity<ScheduleEntity, ScheduleEntity.Progress> {
    /** A changed schedule still sends an occurrence that was missed while the new release took over. */
    private static final Duration CHANGE_LOOKBACK = Duration.ofMinutes(1);

    private final Map<String, Schedule<?>> schedules;

    /** The occurrences up to {@code untilMillis} are done. The recurrence is empty until the schedule has started. */
    public record Progress(String recurrence, long untilMillis) {}

    /** Sends the request if it is due, and replies with the time of the next occurrence. */
    public record Advance(String recurrence) implements Request<ScheduleEntity, Long> {}

    ScheduleEntity(Map<String, Schedule<?>> schedules) {
        super(new Progress("", 0));
        this.schedules = schedules;
        on(Advance.class, this::advance);
    }

    private Effect<Long> advance(Advance call) {
        Schedule<?> schedule = schedules.get(id());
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

    /** An entity that stores nothing cannot recognize a repeated message, so it gets a tell. */
    private <E extends Entity<E>> Persisted<Progress> send(Schedule<E> schedule, Persisted<Progress> write) {
        EntityRef<E> receiver = entity(schedule.type(), schedule.id());
        if (Stream.of(DurableEntity.class, EventSourcedEntity.class, Workflow.class)
                .anyMatch(stored -> stored.isAssignableFrom(schedule.type()))) {
            return write.thenSend(receiver, schedule.request());
        }
        receiver.tell(schedule.request());
        return write;
    }
}
