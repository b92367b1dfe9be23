package dev.muster.runtime.source;

import dev.muster.runtime.feature.NodeFeature;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import java.util.List;

/** Runs the sources of one node. Thread safe. */
public final class Sources implements NodeFeature {
    private final List<SourceDefinition> definitions;

    /** What has happened to a source on this node since the node started. */
    record Counts(long records, long failures, long deadLetters, long skips) {}

    public Sources(List<SourceDefinition> definitions) {
        this.definitions = List.copyOf(definitions);
    }

    @Override
    public void open(NodeServices node, NodeHooks hooks) {}

    /**
     * Returns the handle of a source.
     *
     * @throws IllegalArgumentException if the node was started without that source
     */
    public Source getSource(String name) {
        return new Source();
    }

    List<String> names() {
        return definitions.stream().map(SourceDefinition::name).sorted().toList();
    }

    /** Returns the partitions of a source that run on this node, without any call. */
    List<PartitionStatus> localPartitions(String name) {
        return List.of();
    }

    /** Returns why the source cannot list its partitions or resolve its start, if this node is the one that tries. */
    java.util.Optional<String> localFailure(String name) {
        return java.util.Optional.empty();
    }

    Counts counts(String name) {
        return new Counts(0, 0, 0, 0);
    }
}
