package dev.muster.runtime.kit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import dev.muster.entities.foundation.request.SuspendedSenders;
import dev.muster.runtime.ReadyNode;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.api.ApiDefinition;
import dev.muster.runtime.consumer.SimulatedConsumers;
import dev.muster.runtime.coordination.SimulatedCoordination;
import dev.muster.runtime.node.NodeDeclarations;
import dev.muster.runtime.schedule.ScheduleFeature;
import dev.muster.runtime.source.SimulatedSources;
import dev.muster.runtime.source.Source;
import dev.muster.runtime.view.SimulatedViews;
import dev.muster.runtime.view.TableName;
import dev.muster.runtime.view.ViewDefinition;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.bridge.RateLimitSetup;
import dev.muster.sharding.bridge.startup.StoreChecks;
import dev.muster.sharding.testkit.simulation.CurrentSimulation;
import dev.muster.sharding.testkit.simulation.SimulatedApplication;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The application that a {@code Node.Builder} declares, as one simulation runs it. Not thread safe. */
public final class DeclaredApplication implements SimulatedApplication {
    private final NodeDeclarations declarations;
    private final List<EntityType<?>> declaredTypes;
    private final Config config;
    private final Map<String, Set<String>> queriesByType;
    private final SimulatedConsumers consumers;
    private final SimulatedSources sources;
    private final ScheduleFeature schedules;
    private final Map<ViewDefinition<?>, TableName> viewTables;
    private final Map<SimulatedNode, SimulatedCoordination> coordinationByNode = new LinkedHashMap<>();

    /** Null until a node of this release has started. */
    private @Nullable SimulatedViews views;

    private @Nullable SimulatedCluster cluster;

    /** Null unless an {@code onReady} callback is running. */
    private @Nullable List<Runnable> afterReadyCallback;

    /**
     * Reads the application's settings.
     *
     * @throws StartFailure if a setting is unknown or malformed, or a type is call-only
     */
    public DeclaredApplication(NodeDeclarations declarations) {
        if (!declarations.callOnlyTypes().isEmpty()) {
            throw new StartFailure(
                    declarations.callOnlyTypes().get(0).name()
                            + " is registered with calls(...), but the kit simulates the whole cluster from one builder, so no node would host it; register it with entity(...)");
        }
        this.declarations = declarations;
        this.declaredTypes = new ArrayList<>(RateLimitSetup.withLimiter(declarations.entityTypes()));
        this.schedules = new ScheduleFeature(declarations.schedules());
        declaredTypes.addAll(schedules.entityTypes());
        this.queriesByType = ApiDefinition.findQueries(declarations.apis());
        this.consumers = new SimulatedConsumers(declarations.consumers());
        this.sources = new SimulatedSources(
                declarations.sources(), String.valueOf(declarations.settings().get("muster.cluster-name")));
        try {
            this.config = KitSettings.read(declarations.settings());
            StoreChecks.validateConfig(config, declarations.entityTypes());
            if (!declarations.schedules().isEmpty()) {
                schedules.configure(config, declaredTypes, ProtocolTable.of(declaredTypes));
            }
            this.viewTables = declarations.views().definitions().isEmpty()
                    ? Map.of()
                    : declarations
                            .views()
                            .tables(declarations.entityTypes(), ProtocolTable.of(declarations.entityTypes()));
        } catch (IllegalArgumentException | ConfigException e) {
            throw new StartFailure(String.valueOf(e.getMessage()), e);
        }
    }

    @Override
    public Config config() {
        return config;
    }

    @Override
    public List<EntityType<?>> entityTypes(SimulatedNode node) {
        List<EntityType<?>> types = new ArrayList<>(declaredTypes);
        types.addAll(consumers.entityTypes(node));
        types.addAll(sources.entityTypes(node));
        if (declarations.hasCoordination()) {
            SimulatedCoordination coordination = new SimulatedCoordination(node);
            coordinationByNode.put(node, coordination);
            types.addAll(coordination.entityTypes());
        }
        return types;
    }

    /**
     * Returns the locks and cells of a node.
     *
     * @throws IllegalStateException if the node's release does not enable them
     */
    public static SimulatedCoordination coordinationOf(SimulatedNode node) {
        SimulatedCoordination coordination = ((DeclaredApplication) node.application()).coordinationByNode.get(node);
        if (coordination == null) {
            throw new IllegalStateException("locks and cells need coordination() on the application's builder");
        }
        return coordination;
    }

    /** Returns the handle of a source of a node's release. */
    public static Source sourceOf(SimulatedNode node, String name) {
        return ((DeclaredApplication) node.application())
                .sources
                .sourcesOf(node)
                .getSource(name);
    }

    /** Returns the query of a view of a node's release. */
    public static <R> ViewQuery<R> queryOf(SimulatedNode node, ViewDefinition<R> view) {
        return SimulatedViews.of(node.cluster())
                .query(node, view, ((DeclaredApplication) node.application()).viewTables);
    }

    @Override
    public void onNodeRemoved(SimulatedNode node) {
        SimulatedReplication.ifUsed(node.cluster()).ifPresent(data -> data.onNodeRemoved(node));
        SimulatedViews.of(node.cluster()).onNodeRemoved(node);
        coordinationByNode
                .values()
                .forEach(coordination -> coordination.onNodeRemoved(node.id().uid()));
    }

    @Override
    public void onNodeStarted(SimulatedNode node) {
        CurrentSimulation.set(node.cluster());
        cluster = node.cluster();
        consumers.onNodeStarted(node);
        views = SimulatedViews.of(node.cluster());
        views.onNodeStarted(node, viewTables);
        SimulatedReplication.ifUsed(node.cluster()).ifPresent(data -> data.onNodeStarted(node));
        schedules.start(node);
        sources.onNodeStarted(node);
        declarations.readyCallbacks().forEach(callback -> startReadyCallback(node, callback));
    }

    /**
     * Runs one callback at a time. The simulation has one thread, so a second callback would run inside the first one's
     * wait. If it then waited for a lock that the first one holds, both would deadlock.
     */
    private void startReadyCallback(SimulatedNode node, Consumer<ReadyNode> callback) {
        node.executor().execute(() -> {
            if (afterReadyCallback != null) {
                afterReadyCallback.add(() -> startReadyCallback(node, callback));
                return;
            }
            List<Runnable> postponed = new ArrayList<>();
            afterReadyCallback = postponed;
            node.runApplicationCode(
                    NodeDeclarations.READY_CALLBACK, () -> callback.accept(new SimulatedReadyNode(node)));
            afterReadyCallback = null;
            postponed.forEach(Runnable::run);
        });
    }

    @Override
    public void onNodeStopped(SimulatedNode node) {
        sources.onNodeStopped(node);
        SimulatedReplication.ifUsed(node.cluster()).ifPresent(data -> data.onNodeStopped(node));
    }

    @Override
    public List<String> describeUnfinishedWork() {
        List<String> work = new ArrayList<>(consumers.describeUnfinishedWork());
        work.addAll(sources.describeUnfinishedWork());
        if (views != null) {
            work.addAll(views.describeUnfinishedWork());
        }
        if (cluster != null) {
            SimulatedReplication.ifUsed(cluster).ifPresent(data -> work.addAll(data.describeUnfinishedWork()));
        }
        return work;
    }

    @Override
    public SuspendedSenders suspendedSenders() {
        return schedules;
    }

    @Override
    public Set<String> queriesOf(String typeName) {
        return queriesByType.getOrDefault(typeName, Set.of());
    }

    @Override
    public boolean isAlwaysWaiting(String typeName) {
        return SimulatedConsumers.isShareType(typeName) || SimulatedSources.isPartitionType(typeName);
    }
}
