package dev.muster.workflows.runner;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.workflows.limit.RateLimits;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The services that workflows need from their host, in addition to those of every entity. */
public interface WorkflowEnvironment extends RateLimits.Host {
    /** Returns the environment of a workflow. Every host that can run workflows implements this interface. */
    static WorkflowEnvironment of(EntityBehavior workflow) {
        return (WorkflowEnvironment) workflow.environment();
    }

    /** Returns the node's registry of stuck workflows. */
    StuckWorkflows stuckWorkflows();

    UndoneWorkflows undoneWorkflows();

    /**
     * Passes the outcome of a workflow's call to an external service on to {@code receiver}. A simulation may delay it,
     * or replace a success with a failure, as when a response is lost.
     *
     * @param step the name of the step that made the call
     */
    default void deliverCallOutcome(
            EntityName workflow,
            String step,
            @Nullable Object value,
            @Nullable Throwable failure,
            BiConsumer<@Nullable Object, @Nullable Throwable> receiver) {
        receiver.accept(value, failure);
    }

    @Override
    default void onStateUnreadable(TypeProtocol protocol, EntityName entity, Cbor state, String reason) {
        UnreadableWorkflows.findStatus(protocol, state, reason)
                .ifPresent(status -> stuckWorkflows().add(entity, status, now(), UnreadableWorkflows.STUCK_ENTRY_TTL));
    }

    @Override
    default void onReadableAgain(EntityName entity) {
        stuckWorkflows().remove(entity);
    }

    /** Only the next owner learns of a repair, so an entry that stayed here would outlast it. */
    @Override
    default void onShardStopped(Predicate<EntityName> isInShard) {
        stuckWorkflows().removeIf(isInShard);
    }
}
