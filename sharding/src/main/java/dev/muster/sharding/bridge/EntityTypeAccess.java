package dev.muster.sharding.bridge;

import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.foundation.codec.TypeProtocol;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Gives the simulation the package-private parts of the API that a host of entities needs. {@link ProtocolTable}
 * installs the implementation when it is loaded, so it is available to all code that has a table.
 */
public abstract class EntityTypeAccess {
    private static volatile @Nullable EntityTypeAccess instance;

    public static void install(EntityTypeAccess access) {
        instance = access;
    }

    public static EntityTypeAccess get() {
        return Objects.requireNonNull(instance, "no ProtocolTable has been created yet");
    }

    public abstract TypeProtocol protocolOf(ProtocolTable table, String typeName);

    public abstract EntityBehavior newBehavior(EntityType<?> type);
}
