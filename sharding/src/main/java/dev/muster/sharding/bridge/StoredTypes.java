package dev.muster.sharding.bridge;

import dev.muster.sharding.codec.PerSystem;
import dev.muster.sharding.entity.Hosting;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/** The {@link StoredType} of each entity type that an actor system hosts. Thread safe. */
public final class StoredTypes implements Extension {
    private static final PerSystem<StoredTypes> ID = new PerSystem<>(system -> new StoredTypes());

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
}
