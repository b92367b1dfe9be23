package dev.muster.sharding.bridge;

import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * A Pekko extension that holds the {@link StoredEntityInspector} of each entity type that the node hosts. Thread safe.
 */
public final class StoredEntityInspectors implements Extension {
    private static final PerSystemExtensionId<StoredEntityInspectors> ID =
            new PerSystemExtensionId<>(system -> new StoredEntityInspectors());

    private final Map<String, StoredEntityInspector> inspectorsByType = new ConcurrentHashMap<>();

    private StoredEntityInspectors() {}

    public static StoredEntityInspectors of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    public void register(EntityTypeContext typeContext) {
        inspectorsByType.put(typeContext.typeName(), new StoredEntityInspector(typeContext));
    }

    /** Returns the inspector for an entity type, which this node must host. */
    public StoredEntityInspector forType(String typeName) {
        return Objects.requireNonNull(inspectorsByType.get(typeName), typeName);
    }
}
