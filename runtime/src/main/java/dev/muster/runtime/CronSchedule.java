package dev.muster.runtime;

import dev.muster.runtime.schedule.Schedule;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.function.Function;

/**
 * A job whose entity id and request are computed for each occurrence of a cron expression. Declare it with
 * {@link Node.Builder#schedule(CronSchedule)}. This one starts a workflow of its own each night:
 *
 * <pre>{@code
 * CronSchedule.of("nightly", "0 3 * * *", ZoneId.of("Europe/Paris"), Report.class,
 *         night -> "report-" + night.toLocalDate(),
 *         night -> Report.start(new Report.Plan(night.toLocalDate())));
 * }</pre>
 *
 * <p>The functions receive the scheduled time of the occurrence in the schedule's zone, however late it is delivered. If
 * one request stands for several missed occurrences, that is the latest of them. They run on Muster's own threads, on any
 * node that declares the schedule and any number of times, so they must depend only on their argument. If one throws,
 * returns null or takes more than a minute, the node logs and counts that, and sends nothing for that occurrence.
 *
 * <p>Immutable.
 */
public final class CronSchedule {
    private final Schedule<?> definition;

    private CronSchedule(Schedule<?> definition) {
        this.definition = definition;
    }

    /**
     * Creates a schedule.
     *
     * @param name the key under which the progress is stored: 1 to 100 letters, digits, '_', '.' or '-'
     * @param cron as for a recurring reminder
     * @param type an entity type that the node hosts or calls
     * @param id returns the id of the entity that receives an occurrence
     * @param request returns the request for an occurrence
     * @throws IllegalArgumentException if the name or the cron expression is invalid
     */
    public static <E extends Entity<E>> CronSchedule of(
            String name,
            String cron,
            ZoneId zone,
            Class<E> type,
            Function<? super ZonedDateTime, String> id,
            Function<? super ZonedDateTime, ? extends Request<E, ?>> request) {
        return new CronSchedule(Schedule.computed(name, cron, zone, type, id, request));
    }

    /**
     * Returns a schedule that sends no request while the previous one is unanswered, or its workflow has not ended. Only
     * the latest occurrence waits, and is sent a few seconds after that. By default, every occurrence is sent. A
     * node refuses this for an entity type that stores nothing.
     */
    public CronSchedule withoutBacklog() {
        return new CronSchedule(definition.withoutBacklog());
    }

    /** Returns a schedule whose requests carry a context, such as a tenant. By default, they have none. */
    public CronSchedule withContext(RequestContext context) {
        return new CronSchedule(definition.withContext(context));
    }

    Schedule<?> definition() {
        return definition;
    }

    @Override
    public String toString() {
        return "CronSchedule[" + definition.name() + "]";
    }
}
