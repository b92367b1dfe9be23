package dev.muster.runtime.view;

import dev.muster.persistence.view.ViewStore.Table;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.ViewStatus;
import dev.muster.sharding.testkit.simulation.SimulatedApplication;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The views of all releases in one simulation, which share their rows. Each simulated node runs the production code.
 * A view's worker runs on the oldest member that declares it. A node that the cluster has replaced keeps its workers
 * until it stops, so two of them can overlap as on real nodes. Not thread safe.
 */
public final class SimulatedViews {
    private final SimulatedCluster cluster;
    private final SimulatedViewStore.Database database = new SimulatedViewStore.Database();
    private final SimulatedChangeLog changes;
    private final Map<SimulatedNode, DeclaredViews> members = new LinkedHashMap<>();

    /** The test keeps its queries and watches when the release changes, so the nodes of all releases stay here. */
    private final Map<SimulatedNode, DeclaredViews> testNodes = new LinkedHashMap<>();

    private final IdentityHashMap<SimulatedApplication, String> codeByRelease = new IdentityHashMap<>();
    private final Map<SimulatedNode, Integer> uids = new HashMap<>();
    private int lateWrites;

    private SimulatedViews(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.changes = new SimulatedChangeLog(cluster);
    }

    public static SimulatedViews of(SimulatedCluster cluster) {
        return cluster.service(SimulatedViews.class, () -> new SimulatedViews(cluster));
    }

    public void onNodeStarted(SimulatedNode node, Map<ViewDefinition<?>, TableName> tables) {
        testNodes.computeIfAbsent(cluster.testNode(), testNode -> declare(testNode, tables));
        members.put(node, declare(node, tables));
        assignWorkers();
    }

    public void onNodeRemoved(SimulatedNode node) {
        members.remove(node);
        assignWorkers();
    }

    /**
     * Returns the query of all rows of a view, on a member or on the test's node.
     *
     * @throws IllegalArgumentException if the node's release does not declare it
     */
    public <R> ViewQuery<R> query(
            SimulatedNode node, ViewDefinition<R> definition, Map<ViewDefinition<?>, TableName> tables) {
        DeclaredViews views = node.equals(cluster.testNode())
                ? testNodes.computeIfAbsent(node, testNode -> declare(testNode, tables))
                : members.get(node);
        return (views == null ? declare(node, tables) : views).query(definition); // A removed node may still run.
    }

    /** Describes each view of the current release that has not caught up, or has failed for an entity. */
    public List<String> describeUnfinishedWork() {
        List<String> descriptions = new ArrayList<>();
        DeclaredViews current = testNodes.get(cluster.testNode());
        for (LocalView<?> view : current == null ? List.<LocalView<?>>of() : current.all()) {
            String label = "view [" + view.tableName().view() + "]";
            Optional<Table> table = database.find(view.tableName().text());
            if (table.isEmpty() || !hasCaughtUp(view.tableName())) {
                descriptions.add(label + " has not caught up");
                continue;
            }
            if (!Stream.concat(
                            testNodes.values().stream(),
                            cluster.runningNodes().stream().map(members::get).filter(Objects::nonNull))
                    .flatMap(views -> views.all().stream())
                    .filter(other -> other.tableName().equals(view.tableName()))
                    .allMatch(other -> other.watches().isCurrentAt(table.get()))) {
                descriptions.add("the subscribers of the " + label + " have not caught up");
            }
            for (ViewStatus.Failure failure : database.problemsOf(table.get()).stream()
                    .map(RowCodec::decodeFailure)
                    .toList()) {
                descriptions.add(label + " has no current row for "
                        + view.tableName().entityType() + " [" + failure.entityId() + "]. " + failure.reason());
            }
        }
        return descriptions;
    }

    private boolean hasCaughtUp(TableName table) {
        for (Map.Entry<SimulatedNode, DeclaredViews> member : members.entrySet()) {
            for (LocalView<?> view : member.getValue().all()) {
                Optional<TableFiller> filler = member.getValue().workerOf(view).flatMap(ViewWorker::filler);
                if (member.getKey().isRunning() && view.tableName().equals(table) && filler.isPresent()) {
                    return filler.get().isIdle()
                            && ((SimulatedViewHost) view.host())
                                    .hasSeenAllChanges(
                                            table.entityType(), filler.get().polledIds());
                }
            }
        }
        return false;
    }

    private DeclaredViews declare(SimulatedNode node, Map<ViewDefinition<?>, TableName> tables) {
        return new DeclaredViews(
                tables,
                table -> new SimulatedViewHost(node, table.view(), database, changes, () -> onIncluded(node, table)));
    }

    private void onIncluded(SimulatedNode writer, TableName table) {
        if (!findCodes(table).contains(codeOf(writer))) {
            lateWrites++;
            assignWorkers();
        }
    }

    /** A write by a replaced release changes the result, which makes the worker recompute the rows. */
    private Set<String> findCodes(TableName table) {
        Set<String> codes = new HashSet<>(Set.of("late " + lateWrites));
        boolean isOldest = true;
        for (Map.Entry<SimulatedNode, DeclaredViews> member : members.entrySet()) {
            for (LocalView<?> view : member.getValue().all()) {
                if (view.tableName().equals(table)) {
                    codes.add(codeOf(member.getKey()));
                    if (isOldest && !view.definition().dependsOnCodeAlone()) {
                        codes.add(CodeRoles.settingsOf(uids.computeIfAbsent(member.getKey(), first -> uids.size())));
                    }
                    isOldest = false;
                }
            }
        }
        return codes;
    }

    /** The releases of a test share their class files, so each counts as other code. */
    private String codeOf(SimulatedNode node) {
        return codeByRelease.computeIfAbsent(node.application(), first -> "release " + codeByRelease.size());
    }

    private void assignWorkers() {
        List<TableName> assigned = new ArrayList<>();
        for (DeclaredViews views : members.values()) {
            for (LocalView<?> view : views.all()) {
                views.setMemberCodes(view, findCodes(view.tableName()));
                views.setAssigned(view, !assigned.contains(view.tableName()));
                assigned.add(view.tableName());
            }
        }
    }
}
