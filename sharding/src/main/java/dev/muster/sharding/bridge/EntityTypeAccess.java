package dev.muster.sharding.bridge;

import dev.muster.entities.behavior.BehaviorRuntime;
import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.spi.ApiAccess;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.cluster.release.ReleaseRoles;
import dev.muster.workflows.runner.WorkflowDefinition;
import java.util.Optional;

/** Returns the implementations behind the API's objects. */
public final class EntityTypeAccess {
    private EntityTypeAccess() {}

    /** Throws {@link IllegalArgumentException} if the table has no type of this name. */
    public static TypeProtocol protocolOf(ProtocolTable table, String typeName) {
        return ((TypeProtocols) ApiAccess.get().protocolsOf(table)).get(typeName);
    }

    /** Returns the role that identifies the code of a table's event-sourced types; empty if it has none. */
    public static Optional<String> applyCodeRoleOf(ProtocolTable table) {
        return ((TypeProtocols) ApiAccess.get().protocolsOf(table))
                .applyCodeHash()
                .map(ReleaseRoles::applyCodeRole);
    }

    /** Creates an instance of the entity, and returns its behavior. */
    public static EntityBehavior newBehavior(EntityType<?> type) {
        return behaviorOf(ApiAccess.get().newEntity(type));
    }

    public static EntityBehavior behaviorOf(Entity<?> entity) {
        return BehaviorRuntime.behaviorOf(ApiAccess.get().runtimeOf(entity));
    }

    public static WorkflowDefinition<?> definitionOf(Workflow<?, ?> workflow) {
        return (WorkflowDefinition<?>) ApiAccess.get().stepsOf(workflow);
    }
}
