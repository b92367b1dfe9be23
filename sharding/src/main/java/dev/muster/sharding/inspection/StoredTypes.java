package dev.muster.sharding.inspection;

import dev.muster.sharding.entity.Hosting;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/** The {@link StoredType} of each entity type that an actor system hosts. Thread safe. */
public final class StoredTypes implements Extension {
    private static final Id ID = new Id();

    private final Map<String, StoredType> types = new ConcurrentHashMap<>();

    private StoredTypes() {}

    /** Those of an actor system, classic or typed. */
    public static StoredTypes of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** A type is hosted from now on. */
    public void add(Hosting hosting) {
        types.put(hosting.typeName(), new StoredType(hosting));
    }

    /** The type with a name, which must be hosted. */
    public StoredType named(String name) {
        return Objects.requireNonNull(types.get(name), name);
    }

    private static final class Id extends AbstractExtensionId<StoredTypes> {
        @Override
        public StoredTypes createExtension(ExtendedActorSystem system) {
            return new StoredTypes();
        }
    }
}
