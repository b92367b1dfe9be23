package dev.muster.runtime.view;

import dev.muster.persistence.view.ViewStore;
import dev.muster.runtime.ViewQuery;
import dev.muster.sharding.bridge.CommittedStates;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The views of an {@code EntityKit}. Queries and watches run the production code, but the test writes the rows, because
 * the kit lacks the entities from which a worker would compute them. Not thread safe.
 */
public final class StubbedViews {
    private final SimulatedNode node;
    private final SimulatedViewStore.Database database = new SimulatedViewStore.Database();
    private final Map<TableName, LocalView<?>> views = new HashMap<>();
    private long lastVersion;

    private StubbedViews(SimulatedNode node) {
        this.node = node;
    }

    public static StubbedViews of(SimulatedNode node) {
        return node.cluster().service(StubbedViews.class, () -> new StubbedViews(node));
    }

    @SuppressWarnings("unchecked") // The name of a table depends on the schema of its rows.
    public <R> ViewQuery<R> query(ViewDefinition<R> view) {
        return IndexedQuery.all((LocalView<R>) views.computeIfAbsent(tableOf(view), table -> {
            database.writeReady(table.text(), List.of());
            ViewHost host = new SimulatedViewHost(
                    node, view.name(), database, new SimulatedChangeLog(node.cluster()), () -> {});
            return new LocalView<>(view, table, host, null);
        }));
    }

    /** Sets the row of an entity, or with null removes it. */
    public <R> void setRow(ViewDefinition<R> view, String entityId, @Nullable R value) {
        String id = CommittedStates.requireValidId(entityId);
        ViewStore.Row row = value == null
                ? RowCodec.encodeAbsence(id, ++lastVersion)
                : RowCodec.encodeRow(view, id, ++lastVersion, value);
        database.writeReady(tableOf(view).text(), List.of(row));
    }

    private static TableName tableOf(ViewDefinition<?> view) {
        return new TableName(
                view.name(), view.fingerprint(""), view.entityClass().getSimpleName(), TableName.OWN_STORE);
    }
}
