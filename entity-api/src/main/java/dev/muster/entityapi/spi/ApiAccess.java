package dev.muster.entityapi.spi;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Gives the other modules the package-private members of the API, which installs the only instance. */
public abstract class ApiAccess {
    private static volatile @Nullable ApiAccess instance;

    public static void install(ApiAccess access) {
        instance = access;
    }

    public static ApiAccess get() {
        return Objects.requireNonNull(instance, "no entity and no ProtocolTable has been created yet");
    }

    public abstract Protocols protocolsOf(ProtocolTable table);

    public abstract Entity<?> newEntity(EntityType<?> type);

    public abstract EntityRuntime<?> runtimeOf(Entity<?> entity);

    public abstract KitRuntime<?> runtimeOf(EntityKit<?> kit);

    public abstract WorkflowSteps<?> stepsOf(Workflow<?, ?> workflow);

    /** Returns the request with which a rate limit wakes a waiting workflow. */
    public abstract Request<?, ?> createLimitWakeup(String tag);

    /** Returns the request that passes a parent's origin on to a workflow. */
    public abstract Request<?, ?> createOriginRequest(WorkflowOrigin origin);

    public abstract Request<?, RepairPreview> createRepairPreview();
}
