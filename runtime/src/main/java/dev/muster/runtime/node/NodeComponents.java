package dev.muster.runtime.node;

import dev.muster.runtime.feature.NodeFeature;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.shutdown.NodeShutdown;
import dev.muster.runtime.store.ErasureJobs;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The running components that a {@code Node} delegates to.
 *
 * @param startDuration completes with the time that start-up took, once the node is up
 */
public record NodeComponents(
        NodeServices services,
        List<NodeFeature> features,
        NodeHooks hooks,
        ErasureJobs erasures,
        TimelineRecorder recorder,
        NodePages pages,
        NodeShutdown shutdown,
        CompletableFuture<Duration> startDuration) {
    public <F extends NodeFeature> F feature(Class<F> type) {
        return features.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findFirst()
                .orElseThrow();
    }
}
