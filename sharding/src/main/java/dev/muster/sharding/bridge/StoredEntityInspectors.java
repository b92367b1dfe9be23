package dev.muster.sharding.bridge;

import dev.muster.sharding.codec.PerSystemExtensionId;
import dev.muster.sharding.entity.EntityTypeContext;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/** The {@link StoredEntityInspector} of each entity type that an actor system hosts. Thread safe. */
public final class StoredEntityInspectors implements Extension {
    private static final PerSystemExtensionId<StoredEntityInspectors> ID =
            new PerSystemExtensionId<>(system -> new StoredEntityInspectors());

    private final Map<String, StoredEntityInspector> inspectorsByType = new ConcurrentHashMap<>();

    private StoredEntityInspectors() {}

    /** Those of an actor system, classic or typed. */
    public static StoredEntityInspectors of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** A type is hosted from now on. */
    public void register(EntityTypeContext typeContext) {
        inspectorsByType.put(typeContext.typeName(), new StoredEntityInspector(typeContext));
    }

    /** The type with a name, which must be hosted. */
    public StoredEntityInspector forType(String typeName) {
        return Objects.requireNonNull(inspectorsByType.get(typeName), typeName);
    }
}
