package dev.muster.sharding.bridge;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.core.behavior.EntityEnvironment;
import dev.muster.sharding.foundation.protocol.TypeProtocol;
import dev.muster.sharding.spi.RepairPreview;
import dev.muster.sharding.spi.WorkflowOrigin;
import dev.muster.sharding.workflow.WorkflowDefinition;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Gives the hosts of entities the package-private parts of the API. The API package installs the implementation before
 * it creates a {@link ProtocolTable}, so it is available to all code that has a table.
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

    public abstract EntityBehavior behaviorOf(Entity<?> entity);

    /** Returns the {@link EntityEnvironment#host} of a kit's entity. */
    public abstract Object hostOf(EntityKit<?> kit);

    public abstract WorkflowDefinition<?> definitionOf(Workflow<?, ?> workflow);

    /** Creates the request that makes a step or branch of any workflow ask its rate limit again. */
    public abstract Request<?, ?> createLimitWakeup(String tag);

    /** Creates the request that gives any child workflow its origin. */
    public abstract Request<?, ?> createOriginRequest(WorkflowOrigin origin);

    /** Creates the request that asks any workflow what its repairs would do. */
    public abstract Request<?, RepairPreview> createRepairPreview();
}
