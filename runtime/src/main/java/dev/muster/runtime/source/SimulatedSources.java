package dev.muster.runtime.source;

import dev.muster.sharding.EntityType;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import dev.muster.sharding.testkit.simulation.StoredEntity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The sources of one release in a simulation, where each node runs the production {@link Sources}. Not thread safe. */
public final class SimulatedSources {
    private final List<SourceDefinition> definitions;
    private final String clusterName;
    private final Map<SimulatedNode, Sources> sourcesByNode = new LinkedHashMap<>();
    private @Nullable SimulatedCluster cluster;

    public SimulatedSources(List<SourceDefinition> definitions, String clusterName) {
        this.definitions = definitions;
        this.clusterName = clusterName;
    }

    /** Returns whether the type is that of the partitions, which always wait for their next record. */
    public static boolean isPartitionType(String typeName) {
        return typeName.equals(SourcePartition.TYPE_NAME);
    }

    public List<EntityType<?>> entityTypes(SimulatedNode node) {
        return sourcesByNode
                .computeIfAbsent(node, any -> new Sources(definitions))
                .entityTypes();
    }

    /** Returns the sources of a node, and opens their logs on first use. */
    public Sources sourcesOf(SimulatedNode node) {
        Sources sources = sourcesByNode.computeIfAbsent(node, any -> new Sources(definitions));
        if (sources.all().isEmpty()) {
            AttachedSource.Host host = new AttachedSource.Host(
                    clusterName,
                    node::entity,
                    node.cluster().scheduler(),
                    (delay, task) -> node.cluster()
                            .scheduler()
                            .runAfter(delay.toNanos(), () -> node.executor().execute(task)));
            definitions.forEach(definition ->
                    sources.attach(definition, host, task -> CompletableFuture.runAsync(task, node.executor())));
        }
        return sources;
    }

    public void onNodeStarted(SimulatedNode node) {
        cluster = node.cluster();
        sourcesOf(node).all().forEach(source -> source.host().timer().accept(Duration.ZERO, source::discover));
    }

    public void onNodeStopped(SimulatedNode node) {
        Sources stopped = sourcesByNode.remove(node);
        if (stopped != null) {
            stopped.all().forEach(AttachedSource::close);
        }
    }

    /** Describes each partition whose stored position is not the end of its log, unless the source is paused. */
    public List<String> describeUnfinishedWork() {
        List<String> descriptions = new ArrayList<>();
        if (cluster == null) {
            return descriptions;
        }
        SimulatedNode test = cluster.testNode();
        for (AttachedSource source : sourcesOf(test).all()) {
            String name = source.definition().name();
            if (((SourceEntity.State) storedState(test, SourceEntity.class, name)).isPaused()) {
                continue;
            }
            Optional<List<String>> partitions = resultOf(source.partitions());
            if (partitions.isEmpty()) {
                descriptions.add("the source [" + name + "] cannot list its partitions");
            }
            for (String partition : partitions.orElse(List.of())) {
                String position = ((SourcePartition.State)
                                storedState(test, SourcePartition.class, SourcePartition.idOf(name, partition)))
                        .position();
                if (position.isEmpty()
                        || resultOf(source.lag(partition, position)).orElse(1L) != 0) {
                    descriptions.add("the source [" + name + "] has not read partition " + partition + " from ["
                            + position + "]" + describeStall(name, partition));
                }
            }
        }
        return descriptions;
    }

    private String describeStall(String name, String partition) {
        return sourcesByNode.values().stream()
                .filter(sources -> sources.find(name) != null)
                .flatMap(sources -> Stream.concat(
                        sources.localPartitions(name).stream()
                                .filter(status -> status.partition().equals(partition))
                                .flatMap(status -> status.stall().stream()),
                        sources.localFailure(name).stream()))
                .findFirst()
                .map(reason -> ": " + reason)
                .orElse("");
    }

    private static Object storedState(SimulatedNode test, Class<?> type, String id) {
        return new StoredEntity(test.cluster().store(), test.typeContextOf(type), id).state();
    }

    private static <T> Optional<T> resultOf(CompletionStage<T> stage) {
        return stage.thenApply(Optional::of)
                .exceptionally(failure -> Optional.empty())
                .toCompletableFuture()
                .getNow(Optional.empty());
    }
}
