package dev.muster.runtime.schedule;

import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.core.delivery.Recurrence;
import dev.muster.sharding.foundation.request.EntityName;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Objects;
import java.util.regex.Pattern;

/** A request that is sent to one entity at each occurrence of a cron expression. */
public record Schedule<E extends Entity<E>>(
        String name, Recurrence recurrence, Class<E> type, String id, Request<E, ?> request) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_.-]{1,100}");

    /** Throws {@link IllegalArgumentException} if the name, the cron expression or the id is not valid. */
    public static <E extends Entity<E>> Schedule<E> of(
            String name, String cron, ZoneId zone, Class<E> type, String id, Request<E, ?> request) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "the name of a schedule must have 1 to 100 letters, digits, '_', '.' or '-', was [" + name + "]");
        }
        return new Schedule<>(
                name,
                Recurrence.fromCron(cron, Objects.requireNonNull(zone, "zone"), Instant.EPOCH),
                Objects.requireNonNull(type, "type"),
                EntityName.requireValidId(id),
                Objects.requireNonNull(request, "request"));
    }
}
