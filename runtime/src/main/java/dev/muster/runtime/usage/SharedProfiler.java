package dev.muster.runtime.usage;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.bridge.WorkProfile;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.jspecify.annotations.Nullable;

/** Records one profile at a time, for all who ask meanwhile. Thread safe. */
final class SharedProfiler {
    /** Leaves most of an admin query's timeout for a busy node to respond. */
    private static final Duration DURATION = Duration.ofSeconds(1);

    private final ClassicActorSystemProvider system;

    @GuardedBy("this")
    private @Nullable CompletableFuture<WorkProfile> latest;

    SharedProfiler(ClassicActorSystemProvider system) {
        this.system = system;
    }

    synchronized CompletableFuture<WorkProfile> profile() {
        if (latest == null || latest.isDone()) {
            latest = CompletableFuture.supplyAsync(
                    this::record,
                    task -> NodeThreads.of(system)
                            .newThread("muster-profiler", task)
                            .start());
        }
        return latest;
    }

    private WorkProfile record() {
        try {
            return WorkProfile.record(system, DURATION);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("the node is stopping", stopping);
        }
    }
}
