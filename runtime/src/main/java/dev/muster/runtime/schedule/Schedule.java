package dev.muster.runtime.schedule;

import dev.muster.entities.delivery.Recurrence;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestContext;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A request that is sent to an entity at each occurrence of a cron expression.
 *
 * @param jobs returns the job of an occurrence. It runs user code, unless the job is fixed
 * @param fixedJob the job of all occurrences, or null if each has its own
 */
public record Schedule<E extends Entity<E>>(
        String name,
        Recurrence recurrence,
        Class<E> type,
        Function<Instant, Job<E>> jobs,
        @Nullable Job<E> fixedJob,
        boolean allowsBacklog,
        RequestContext context) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_.-]{1,100}");

    /** The request of an occurrence, and its receiver. */
    public record Job<E extends Entity<E>>(Class<E> type, String id, Request<E, ?> request) {
        public Job {
            EntityName.requireValidId(Objects.requireNonNull(id, "the entity id must not be null"));
            Objects.requireNonNull(request, "the request must not be null");
        }
    }

    /** Throws {@link IllegalArgumentException} if the name is not valid. */
    public Schedule {
        Objects.requireNonNull(type, "type");
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "the name of a schedule must have 1 to 100 letters, digits, '_', '.' or '-', was [" + name + "]");
        }
    }

    public static <E extends Entity<E>> Schedule<E> fixed(
            String name, String cron, ZoneId zone, Class<E> type, String id, Request<E, ?> request) {
        Job<E> job = new Job<>(type, id, request);
        return new Schedule<>(name, parse(cron, zone), type, occurrence -> job, job, true, RequestContext.empty());
    }

    public static <E extends Entity<E>> Schedule<E> computed(
            String name,
            String cron,
            ZoneId zone,
            Class<E> type,
            Function<? super ZonedDateTime, String> id,
            Function<? super ZonedDateTime, ? extends Request<E, ?>> request) {
        Objects.requireNonNull(id, "id");
        Objects.requireNonNull(request, "request");
        Function<Instant, Job<E>> jobs = occurrence ->
                new Job<E>(type, id.apply(occurrence.atZone(zone)), request.apply(occurrence.atZone(zone)));
        return new Schedule<>(name, parse(cron, zone), type, jobs, null, true, RequestContext.empty());
    }

    private static Recurrence parse(String cron, ZoneId zone) {
        return Recurrence.fromCron(cron, Objects.requireNonNull(zone, "zone"), Instant.EPOCH);
    }

    public Schedule<E> withoutBacklog() {
        return new Schedule<>(name, recurrence, type, jobs, fixedJob, false, context);
    }

    public Schedule<E> withContext(RequestContext newContext) {
        return new Schedule<>(
                name, recurrence, type, jobs, fixedJob, allowsBacklog, Objects.requireNonNull(newContext, "context"));
    }
}
