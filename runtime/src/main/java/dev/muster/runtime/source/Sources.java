package dev.muster.runtime.source;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.feature.NodeFeature;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Remember;
import dev.muster.sharding.cluster.release.ApplicationStart;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Runs the sources of one node. Thread safe. */
public final class Sources implements NodeFeature {
    private static final int MAX_THREADS_PER_SOURCE = 256;
    private static final Duration LAG_REFRESH_INTERVAL = Duration.ofSeconds(10);

    private final List<SourceDefinition> definitions;
    private final Map<String, AttachedSource> attached = new ConcurrentSkipListMap<>();

    /** What has happened to a source on this node since the node started. */
    record Counts(long records, long failures, long deadLetters, long skips) {}

    public Sources(List<SourceDefinition> definitions) {
        this.definitions = List.copyOf(definitions);
    }

    @Override
    public List<EntityType<?>> entityTypes() {
        EntitySettings remembered = EntitySettings.defaults().withRemember(Remember.ENTITIES);
        return definitions.isEmpty()
                ? List.of()
                : List.of(
                        EntityType.of(SourceEntity.class, SourceEntity::new),
                        new EntityType<>(SourcePartition.class, () -> new SourcePartition(this), remembered));
    }

    @Override
    public void open(NodeServices node, NodeHooks hooks) {
        NodeThreads threads = NodeThreads.of(node.system());
        new SourceEndpoints(this, threads).addTo(hooks);
        AttachedSource.Host host = new AttachedSource.Host(
                node.settings().clusterName(),
                node.sharding()::entity,
                Platform.of(node.system()),
                (delay, task) -> threads.delayedUnlessClosed(delay).execute(task));
        for (SourceDefinition definition : definitions) {
            ExecutorService pool = threads.newElasticPool(
                    threads.numbered("muster-source-" + definition.name()), MAX_THREADS_PER_SOURCE);
            AttachedSource source = attach(definition, host, pool::submit);
            Future<?> refresh = threads.repeat(
                    LAG_REFRESH_INTERVAL, () -> source.localPartitions().forEach(SourcePartition::refreshLag));
            hooks.closeLast().accept(source);
            hooks.closeLast().accept(() -> refresh.cancel(false));
            hooks.whenJoined().add(() -> {
                Object unused =
                        ApplicationStart.of(node.system()).whenComplete().thenRun(source::discover);
            });
        }
    }

    AttachedSource attach(
            SourceDefinition definition, AttachedSource.Host host, Function<Runnable, Future<?>> threads) {
        AttachedSource source = new AttachedSource(definition, host, threads);
        attached.put(definition.name(), source);
        return source;
    }

    Collection<AttachedSource> all() {
        return attached.values();
    }

    @Nullable
    AttachedSource find(String name) {
        return attached.get(name);
    }

    private AttachedSource require(String name) {
        AttachedSource source = attached.get(name);
        if (source == null) {
            throw new IllegalArgumentException("this node has no source [" + name + "], only " + names()
                    + "; register it with Node.Builder.source");
        }
        return source;
    }

    /**
     * Returns the handle of a source.
     *
     * @throws IllegalArgumentException if the node was started without that source
     */
    public Source getSource(String name) {
        return new Source(require(name));
    }

    List<String> names() {
        return List.copyOf(attached.keySet());
    }

    /** Returns the partitions of a source that run on this node, without any call. */
    List<PartitionStatus> localPartitions(String name) {
        return require(name).localPartitions().stream()
                .map(SourcePartition::status)
                .filter(status -> !status.position().isEmpty())
                .toList();
    }

    /** Returns why this node cannot list the partitions of a source or resolve its start. */
    Optional<String> localFailure(String name) {
        return require(name).discoveryFailure();
    }

    Counts counts(String name) {
        AttachedSource source = require(name);
        return new Counts(
                source.records.sum(), source.failures.sum(), source.deadLetterCount.sum(), source.skips.sum());
    }
}
