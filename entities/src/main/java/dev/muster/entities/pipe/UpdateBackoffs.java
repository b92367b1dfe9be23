package dev.muster.entities.pipe;

import dev.muster.entities.entity.EntityMailbox;
import dev.muster.entities.entity.FailureStreak;
import dev.muster.membership.marker.GuardedBy;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Delays the updates of a shard's entities that keep failing on one. The restart backoff is not enough, because each new
 * instance may succeed with other updates before it gets the failing one again. Thread safe.
 */
final class UpdateBackoffs {
    private static final int MAX_ENTITIES = 256;

    /** By entity id, with the oldest failure first. */
    @GuardedBy("this")
    private final Map<String, FailureStreak> streaks = new LinkedHashMap<>();

    synchronized void recordFailure(EntityMailbox entity) {
        FailureStreak before = streaks.remove(entity.entityId());
        streaks.put(
                entity.entityId(),
                (before == null ? FailureStreak.NONE : before)
                        .withFailure(
                                entity.entities().typeContext().settings().restartBackoff(),
                                entity.platform().nanoTime()));
        if (streaks.size() > MAX_ENTITIES) {
            streaks.remove(streaks.keySet().iterator().next());
        }
    }

    /** Returns the time from which an entity may get updates. */
    synchronized long resumeAtNanos(EntityMailbox entity) {
        FailureStreak streak = streaks.get(entity.entityId());
        return streak == null ? entity.platform().nanoTime() : streak.restartAtNanos();
    }
}
