package dev.muster.sharding.cluster.release;

import dev.muster.sharding.bridge.startup.StoreView;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.StoredData;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;

/** The scanner reads on several threads, which the simulated store does not expect. */
final class SimulatedStoreView implements StoreView {
    private final SimulatedCluster cluster;

    SimulatedStoreView(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    private StoredData dataOf(String persistenceId) {
        synchronized (cluster) {
            return cluster.store().dataOf(persistenceId);
        }
    }

    private StateIdPage idsOf(String type, Predicate<StoredData> condition) {
        synchronized (cluster) {
            return new StateIdPage(
                    cluster.store().dataOfType(type).entrySet().stream()
                            .filter(entry -> condition.test(entry.getValue()))
                            .map(Map.Entry::getKey)
                            .toList(),
                    Optional.empty());
        }
    }

    @Override
    public Optional<Object> readState(String persistenceId) {
        return dataOf(persistenceId).stateRecord();
    }

    @Override
    public StateIdPage readStateIds(String entityType, Optional<String> after) {
        return idsOf(entityType, data -> data.stateRecord().isPresent());
    }

    @Override
    public StateIdPage readJournalIds(String entityType, Optional<String> after) {
        return idsOf(entityType, data -> data.highestSequenceNr() > 0);
    }

    @Override
    public Optional<SelectedSnapshot> readLatestSnapshot(String persistenceId) {
        return dataOf(persistenceId).latestSnapshot(Long.MAX_VALUE);
    }

    @Override
    public long readHighestSequenceNr(String persistenceId) {
        return dataOf(persistenceId).highestSequenceNr();
    }

    @Override
    public void replay(String persistenceId, long fromSequenceNr, long toSequenceNr, Consumer<PersistentRepr> into) {
        dataOf(persistenceId)
                .journal()
                .subMap(fromSequenceNr, true, toSequenceNr, true)
                .forEach((number, row) -> into.accept(
                        PersistentRepr.apply(row.entry().payload(), number, persistenceId, "", false, null, "")));
    }

    @Override
    public void close() {}
}
