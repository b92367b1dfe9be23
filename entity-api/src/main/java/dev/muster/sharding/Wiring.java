package dev.muster.sharding;

import dev.muster.entityapi.spi.ApiAccess;
import dev.muster.entityapi.spi.EntityEngine;
import dev.muster.entityapi.spi.EntityRuntime;
import dev.muster.entityapi.spi.HostEngine;
import dev.muster.entityapi.spi.KitRuntime;
import dev.muster.entityapi.spi.Protocols;
import dev.muster.entityapi.spi.RepairPreview;
import dev.muster.entityapi.spi.WorkflowEngine;
import dev.muster.entityapi.spi.WorkflowOrigin;
import dev.muster.entityapi.spi.WorkflowSteps;
import org.jspecify.annotations.Nullable;

/**
 * Finds the implementations of the interfaces in {@code spi}, which are in the modules above this one. Users create
 * entities and workflows with {@code new}, so no host can pass them in. Each engine is loaded on first use, because the
 * Java client has none of them. A fixed class name, unlike a service file, survives the merging of jars.
 */
final class Wiring {
    private static @Nullable EntityEngine entities;
    private static @Nullable WorkflowEngine workflows;

    static {
        ApiAccess.install(new ApiAccess() {
            @Override
            public Protocols protocolsOf(ProtocolTable table) {
                return table.types();
            }

            @Override
            public Entity<?> newEntity(EntityType<?> type) {
                return type.newEntity();
            }

            @Override
            public EntityRuntime<?> runtimeOf(Entity<?> entity) {
                return entity.runtime();
            }

            @Override
            public KitRuntime<?> runtimeOf(EntityKit<?> kit) {
                return kit.runtime();
            }

            @Override
            public WorkflowSteps<?> stepsOf(Workflow<?, ?> workflow) {
                return workflow.definition();
            }

            @Override
            public Request<?, ?> createLimitWakeup(String tag) {
                return new Workflow.Returned<>(tag, 0, "", false);
            }

            @Override
            public Request<?, RepairPreview> createRepairPreview() {
                return new Workflow.PreviewRepairs<>();
            }

            @Override
            public Request<?, ?> createOriginRequest(WorkflowOrigin origin) {
                return new Workflow.Inherit<>(origin);
            }
        });
    }

    private Wiring() {}

    static EntityEngine entities() {
        EntityEngine loaded = entities;
        if (loaded == null) {
            loaded = load("dev.muster.entities.behavior.BehaviorEngine", EntityEngine.class);
            entities = loaded;
        }
        return loaded;
    }

    static WorkflowEngine workflows() {
        WorkflowEngine loaded = workflows;
        if (loaded == null) {
            loaded = load("dev.muster.workflows.runner.RunnerEngine", WorkflowEngine.class);
            workflows = loaded;
        }
        return loaded;
    }

    static HostEngine hosts() {
        return load("dev.muster.sharding.assembly.ShardingEngine", HostEngine.class);
    }

    /** Engines have no state, so it does no harm if two threads each create one. */
    private static <T> T load(String name, Class<T> engine) {
        try {
            return Class.forName(name).asSubclass(engine).getConstructor().newInstance();
        } catch (ClassNotFoundException missing) {
            throw new IllegalStateException(
                    "entities and workflows cannot be created, because " + name + " is not on the class path;"
                            + " muster-entity-api and muster-client only declare them, so add muster-runtime or"
                            + " muster-sharding",
                    missing);
        } catch (ReflectiveOperationException broken) {
            throw new LinkageError("failed to create " + name, broken);
        }
    }
}
