package dev.muster.sharding.testkit.simulation;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.delivery.DeliveryState;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.storage.ErasureEntries;
import dev.muster.entities.storage.StoredDeliveryState;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.StoredState;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.sharding.EventWithContext;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;

/**
 * What one entity has committed to a {@link SimulatedStore}, read without activating the entity or affecting the
 * simulation.
 */
public final class StoredEntity {
    private final EntityTypeContext typeContext;
    private final String id;
    private final StoredData data;

    public StoredEntity(SimulatedStore store, EntityTypeContext typeContext, String id) {
        this.typeContext = typeContext;
        this.id = EntityName.requireValidId(id);
        this.data = store.dataOf(TypeStorage.persistenceIdOf(typeContext.typeName(), id));
    }

    /** Returns the sorted ids of the entities of a type that have stored anything since they were last erased. */
    public static List<String> listIds(SimulatedStore store, EntityTypeContext typeContext) {
        TypeStorage.requirePersistent(typeContext.protocol());
        int prefixLength =
                TypeStorage.persistenceIdOf(typeContext.typeName(), "").length();
        return store.dataOfType(typeContext.typeName()).entrySet().stream()
                .filter(entry -> entry.getValue().stateRecord().isPresent()
                        || !entry.getValue().history().isEmpty())
                .map(entry -> entry.getKey().substring(prefixLength))
                .toList();
    }

    /**
     * Returns a source of the current {@link #listIds}.
     *
     * @throws IllegalArgumentException if the type is not registered or stores nothing
     */
    public static Supplier<List<String>> idsOf(SimulatedNode node, Class<?> type) {
        EntityTypeContext typeContext = node.typeContextOf(type);
        TypeStorage.requirePersistent(typeContext.protocol());
        return () -> listIds(node.cluster().store(), typeContext);
    }

    /** Returns all events since the last erasure, including those that were deleted after a snapshot. */
    public List<Object> events() {
        return eventsWithContexts().stream().map(EventWithContext::event).toList();
    }

    public List<EventWithContext<Object>> eventsWithContexts() {
        List<EventWithContext<Object>> events = new ArrayList<>();
        for (Object payload : data.history()) {
            for (StoredEvent stored : ErasureEntries.eventsIn(payload)) {
                events.add(new EventWithContext<>(
                        typeContext.protocol().decodeEvent(stored.event()).valueEvenIfPartial(), stored.context()));
            }
        }
        return Collections.unmodifiableList(events);
    }

    /** Returns the state that results from the committed writes, which is the initial state if there are none. */
    public Object state() {
        if (data.state().orElse(null) instanceof StoredState stored) {
            return typeContext.protocol().decodeState(stored.state()).valueEvenIfPartial();
        }
        EntityBehavior behavior = typeContext.createBehavior(id);
        events().forEach(behavior::replayEvent);
        return behavior.state();
    }

    DeliveryState deliveryState() {
        DeliveryState state = new DeliveryState(typeContext.retention(), 1);
        if (data.state().orElse(null) instanceof StoredState stored) {
            state.apply(stored.deliveryState());
        } else if (data.history().isEmpty()) {
            data.tombstone().ifPresent(state::apply);
        }
        for (Object payload : data.history()) {
            if (payload instanceof StoredDeliveryState stored) {
                state.apply(stored.part());
            }
        }
        return state;
    }

    /** Describes a workflow's call for the trace. The state that is stored now shows whether it is a compensation. */
    Supplier<String> describeCall(String step) {
        Object current = data.stateRecord().orElse(null);
        return () -> {
            boolean isCompensation = current instanceof StoredState stored
                    && typeContext.protocol().decodeState(stored.state()).valueEvenIfPartial()
                            instanceof WorkflowState<?> workflow
                    && workflow.progress().phase() == SagaPhase.UNDOING
                    && workflow.progress().step().equals(step);
            return "calls a service " + (isCompensation ? "to compensate" : "at") + " the step [" + step + "]";
        };
    }

    /** Describes the saving of a durable state for the trace. */
    static String describeState(Object state) {
        if (!(state instanceof WorkflowState<?> workflow)) {
            return "saves " + state;
        }
        SagaProgress progress = workflow.progress();
        return "is " + (progress.isStuck() ? "STUCK" : progress.phase().name())
                + (progress.step().isEmpty() ? "" : " at the step [" + progress.step() + "]")
                + (progress.trouble().isEmpty() ? "" : " after a failure: " + progress.trouble())
                + (progress.undoBecause().isEmpty() ? "" : " (reason for undoing: " + progress.undoBecause() + ")");
    }
}
