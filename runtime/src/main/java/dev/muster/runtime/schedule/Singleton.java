package dev.muster.runtime.schedule;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.sharding.Entity;
import java.util.Objects;

/** An entity that is kept active. */
public record Singleton<E extends Entity<E>>(Class<E> type, String id) {
    public Singleton {
        Objects.requireNonNull(type, "type");
        EntityName.requireValidId(id);
    }
}
