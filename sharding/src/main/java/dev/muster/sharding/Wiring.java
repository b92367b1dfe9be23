package dev.muster.sharding;

import dev.muster.sharding.bridge.EntityTypeAccess;
import dev.muster.sharding.bridge.TypeProtocols;
import dev.muster.sharding.core.behavior.BehaviorRuntime;
import dev.muster.sharding.core.behavior.DeferredReplyQueue;
import dev.muster.sharding.core.behavior.EntityBehavior;
import dev.muster.sharding.foundation.codec.WireNames;
import dev.muster.sharding.foundation.protocol.TypeProtocol;
import dev.muster.sharding.spi.ActionFactory;
import dev.muster.sharding.spi.EntityRuntime;
import dev.muster.sharding.spi.RepairPreview;
import dev.muster.sharding.spi.WaitingReplies;
import dev.muster.sharding.spi.WorkflowHost;
import dev.muster.sharding.spi.WorkflowOrigin;
import dev.muster.sharding.spi.WorkflowRuntime;
import dev.muster.sharding.spi.WorkflowSteps;
import dev.muster.sharding.workflow.StepActions;
import dev.muster.sharding.workflow.WorkflowDefinition;
import dev.muster.sharding.workflow.WorkflowRunner;
import java.util.List;

/**
 * Chooses the implementations of the interfaces in {@code spi}. Users create entities and workflows with {@code new},
 * so no host can pass them in. The Java client loads this class, so loading it must not need Pekko.
 */
final class Wiring {
    static {
        EntityTypeAccess.install(new EntityTypeAccess() {
            @Override
            public TypeProtocol protocolOf(ProtocolTable table, String typeName) {
                return table.types().get(typeName);
            }

            @Override
            public EntityBehavior newBehavior(EntityType<?> type) {
                return BehaviorRuntime.behaviorOf(type.newEntity().runtime());
            }

            @Override
            public EntityBehavior behaviorOf(Entity<?> entity) {
                return BehaviorRuntime.behaviorOf(entity.runtime());
            }

            @Override
            public Object hostOf(EntityKit<?> kit) {
                return kit.lastingNode();
            }

            @Override
            public WorkflowDefinition<?> definitionOf(Workflow<?, ?> workflow) {
                return (WorkflowDefinition<?>) workflow.definition();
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

    static <E extends Entity<E>> EntityRuntime<E> newEntityRuntime(
            Entity<E> entity, Runnable onActivate, Runnable onPassivate) {
        return new BehaviorRuntime<>(entity, onActivate, onPassivate);
    }

    static <P> WorkflowSteps<P> newWorkflowSteps(Class<?> workflowClass) {
        return new WorkflowDefinition<>(workflowClass);
    }

    static <P> WorkflowRuntime<P> newWorkflowRuntime(
            EntityRuntime<?> entity, WorkflowHost<?, P> host, WorkflowSteps<P> steps) {
        return WorkflowRunner.install(BehaviorRuntime.behaviorOf(entity), host, (WorkflowDefinition<P>) steps);
    }

    static ActionFactory actions() {
        return StepActions.INSTANCE;
    }

    static WaitingReplies newWaitingReplies() {
        return new DeferredReplyQueue();
    }

    static TypeProtocols describe(List<EntityType<?>> types) {
        return new TypeProtocols(types);
    }

    static String wireNameOf(Class<?> type) {
        return WireNames.nameOf(type);
    }
}
