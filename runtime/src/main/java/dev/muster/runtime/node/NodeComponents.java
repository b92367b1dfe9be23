package dev.muster.runtime.node;

import dev.muster.crdt.Crdts;
import dev.muster.membership.Membership;
import dev.muster.membership.NodeLease;
import dev.muster.runtime.Node;
import dev.muster.runtime.NodeSettings;
import dev.muster.runtime.consumer.Consumers;
import dev.muster.runtime.coordination.Coordination;
import dev.muster.runtime.health.Readiness;
import dev.muster.runtime.shutdown.NodeShutdown;
import dev.muster.runtime.store.ErasureJobs;
import dev.muster.runtime.view.NodeViews;
import dev.muster.sharding.Sharding;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;

/**
 * The running components that a {@link Node} delegates to.
 *
 * @param coordination null unless the application has enabled coordination
 * @param startDuration completes with the time that start-up took, once the node is up
 */
public record NodeComponents(
        NodeSettings settings,
        ActorSystem<?> system,
        Membership membership,
        NodeLease lease,
        Crdts crdts,
        Sharding sharding,
        Consumers consumers,
        NodeViews views,
        ErasureJobs erasures,
        @Nullable Coordination coordination,
        TimelineRecorder recorder,
        Readiness readiness,
        NodePages pages,
        NodeApi api,
        NodeShutdown shutdown,
        CompletableFuture<Duration> startDuration) {}
