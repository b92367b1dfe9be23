package dev.muster.entities.entity;

import dev.muster.entities.behavior.EntityEnvironment;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.storage.UnreadableData;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists the entities of one shard that cannot start because their stored data is unreadable. They can report neither
 * their overdue work nor that they are stuck, so each is an {@link OverdueItem} itself until it recovers. An entry is
 * changed only by the entity's activation, and can be read by any thread.
 */
public final class UnreadableEntities {
    private static final int MAX_ENTRIES = 100;

    private final EntityTypeContext typeContext;
    private final Map<String, OverdueItem> items = new ConcurrentHashMap<>();

    UnreadableEntities(EntityTypeContext typeContext) {
        this.typeContext = typeContext;
    }

    /** Records a failed start, unless {@code data} is null because it had another cause. */
    void onStartFailed(String entityId, @Nullable UnreadableData data) {
        OverdueItem previous = items.get(entityId);
        if (data == null || (previous == null && items.size() >= MAX_ENTRIES)) {
            return;
        }
        EntityName entity = new EntityName(typeContext.typeName(), entityId);
        EntityEnvironment environment = typeContext.environment();
        long sinceMillis = previous == null ? environment.now().toEpochMilli() : previous.sinceMillis();
        int attempts = previous == null ? 1 : previous.attempts() + 1;
        items.put(entityId, new OverdueItem(entity, null, null, sinceMillis, "", attempts, 0, false, data.reason()));
        if (data.state() != null) {
            environment.onStateUnreadable(typeContext.protocol(), entity, data.state(), data.reason());
        }
    }

    void onRecovered(String entityId) {
        OverdueItem item = items.remove(entityId);
        if (item != null) {
            typeContext.environment().onReadableAgain(item.entity());
        }
    }

    @Nullable
    public OverdueItem find(String entityId) {
        return items.get(entityId);
    }

    public Stream<OverdueItem> stream() {
        return items.values().stream();
    }
}
