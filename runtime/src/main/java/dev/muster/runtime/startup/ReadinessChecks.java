package dev.muster.runtime.startup;

import dev.muster.entities.foundation.threads.EntityThreads;
import dev.muster.membership.Member;
import dev.muster.membership.Membership;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.health.StoreHealth;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.health.Readiness;
import dev.muster.runtime.join.ClusterJoiner;
import dev.muster.runtime.shutdown.NodeShutdown;
import dev.muster.runtime.store.NodeStore;
import dev.muster.sharding.cluster.placement.StoreAccess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorSystem;

/** The built-in conditions that must hold for a node to be ready. */
final class ReadinessChecks {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private ReadinessChecks() {}

    /**
     * Adds the checks to the node's {@link Readiness}.
     *
     * @param caughtUp completes when the node has the replicated data of the other members
     */
    static void register(
            NodeServices node, NodeShutdown shutdown, ClusterJoiner joiner, CompletableFuture<Void> caughtUp) {
        Readiness readiness = node.readiness();
        ActorSystem<?> system = node.system();
        readiness.requireInline("member-up", () -> checkMemberUp(system, node.membership()));
        readiness.requireInline(
                "lease",
                () -> node.lease().isValid()
                        ? Optional.empty()
                        : Optional.of(
                                caughtUp.isDone()
                                        ? "this node has no lease, because too few members can reach it in time"
                                        : "this node has no lease, because it is still starting"));
        readiness.requireInline(
                "entities",
                () -> node.sharding().isReady()
                        ? Optional.empty()
                        : Optional.of("this node has not been registered as a host of entities yet"));
        readiness.requireInline("entity-threads", EntityThreads.of(system)::saturationReason);
        readiness.requireInline(
                "replicated-data",
                () -> caughtUp.isDone()
                        ? Optional.empty()
                        : Optional.of("this node has not yet received all replicated data from the other members"));
        if (node.hasStore()) {
            readiness.requireInline("journal-writable", () -> checkJournalWritable(system));
        }
        readiness.requireInline("cluster-clock", joiner.watchClock(node.membership()));

        readiness.requireInline(
                "staying", () -> shutdown.hasBegun() ? Optional.of("this node is shutting down") : Optional.empty());
        // Placement already follows the conditions above. Those of views and of the application are added later.
        readiness.onCheckAdded(passes -> {
            CompletableFuture<Void> passed = new CompletableFuture<>();
            StoreAccess.of(system).declineShardsUntil(passed);
            pollUntilPassed(passes, passed, NodeThreads.of(system).delayedUnlessClosed(POLL_INTERVAL));
        });
    }

    private static void pollUntilPassed(BooleanSupplier passes, CompletableFuture<Void> passed, Executor later) {
        later.execute(() -> {
            try {
                if (passes.getAsBoolean()) {
                    passed.complete(null);
                }
            } finally {
                if (!passed.isDone()) {
                    pollUntilPassed(passes, passed, later);
                }
            }
        });
    }

    private static Optional<String> checkMemberUp(ActorSystem<?> system, Membership membership) {
        if (system.whenTerminated().isCompleted()) {
            return Optional.of("the actor system has stopped");
        }
        Member.Status status = membership.self().status();
        return status == Member.Status.UP ? Optional.empty() : Optional.of("this member is " + status);
    }

    private static Optional<String> checkJournalWritable(ActorSystem<?> system) {
        Path journal = NodeStore.of(system).description().file();
        return StoreHealth.of(system).faults().stream()
                .findFirst()
                .map(StoreFault::sentence)
                .or(() -> journal != null && !Files.isWritable(journal)
                        ? Optional.of("cannot write to " + journal)
                        : Optional.empty());
    }
}
