package dev.muster.runtime.schedule;

import dev.muster.sharding.EntityType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The singletons and schedules that an application declares.
 *
 * @param types the application's types that the node hosts or calls
 */
public record Schedules(List<Singleton<?>> singletons, List<Schedule<?>> schedules, List<EntityType<?>> types) {
    public Schedules {
        types = List.copyOf(types);
        singletons = List.copyOf(singletons);
        schedules = List.copyOf(schedules);
    }

    public boolean isEmpty() {
        return singletons.isEmpty() && schedules.isEmpty();
    }

    @Nullable
    Schedule<?> find(String name) {
        return schedules.stream()
                .filter(schedule -> schedule.name().equals(name))
                .findFirst()
                .orElse(null);
    }
}
