package dev.muster.runtime.generator.live;

import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.store.InMemoryStore;
import dev.muster.runtime.ApplicationKit;
import dev.muster.sharding.Entity;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.StoredData;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Everything that one entity has ever committed, copied from the store after each step. */
final class Commits {
    final Class<? extends Entity<?>> type;
    final String id;

    /** The successive states. For a workflow, each is the name of its step, or NEW or OVER. */
    final List<Object> states = new ArrayList<>();

    /** The stamps of the events by sequence number, including deleted and erased ones. */
    final NavigableMap<Long, Integer> events = new TreeMap<>();

    /** The sequence numbers at which the journal was erased. */
    final NavigableSet<Long> erasures = new TreeSet<>();

    /** The index of the newest state that a caller has seen acknowledged. */
    int acknowledged;

    private final ApplicationKit app;
    private final SimulatedCluster cluster;
    private final String persistenceId;
    private long changeCount = -1;
    private long highestSequenceNr;

    Commits(ApplicationKit app, SimulatedCluster cluster, Class<? extends Entity<?>> type, String id) {
        this.app = app;
        this.cluster = cluster;
        this.type = type;
        this.id = id;
        this.persistenceId = TypeStorage.persistenceIdOf(
                cluster.testNode().typeContextOf(type).typeName(), id);
        update();
    }

    /** Returns the entry of {@link #states} that corresponds to a stored state or a watched reply. */
    static Object stateOf(Object value) {
        if (value instanceof WorkflowStatus status) {
            return status.isOver() ? "OVER" : status.phase() == WorkflowStatus.Phase.NEW ? "NEW" : status.step();
        }
        if (value instanceof WorkflowState<?> workflow) {
            SagaProgress progress = workflow.progress();
            return progress.isFinished() ? "OVER" : progress.phase() == SagaPhase.NEW ? "NEW" : progress.step();
        }
        return value;
    }

    void update() {
        StoredData data = cluster.store().dataOf(persistenceId);
        if (data.changeCount() == changeCount) {
            return;
        }
        changeCount = data.changeCount();
        states.add(stateOf(app.state(type, id)));
        TypeProtocol protocol = cluster.testNode().typeContextOf(type).protocol();
        for (InMemoryStore.Row entry :
                data.journal().tailMap(highestSequenceNr, false).values()) {
            highestSequenceNr = entry.sequenceNr();
            if (entry.payload() instanceof StoredEvent stored) {
                events.put(
                        entry.sequenceNr(),
                        ((Ledger.Stamped) protocol.decodeEvent(stored.event()).valueEvenIfPartial()).stamp());
            }
        }
        if (data.highestSequenceNr() > highestSequenceNr) {
            highestSequenceNr = data.highestSequenceNr();
            erasures.add(highestSequenceNr);
        }
    }

    long highestSequenceNr() {
        return highestSequenceNr;
    }

    boolean isStillStored(long sequenceNr) {
        return cluster.store().dataOf(persistenceId).journal().containsKey(sequenceNr);
    }

    /** Returns the first index of a state from {@code start} on, or -1. */
    int indexOf(Object state, int start) {
        int index = states.subList(start, states.size()).indexOf(state);
        return index < 0 ? -1 : start + index;
    }

    @Override
    public String toString() {
        return type.getSimpleName() + " [" + id + "]";
    }
}
