package dev.muster.runtime.admin;

import dev.muster.membership.Member;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.runtime.feature.NodeServices;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;

/**
 * Carries out {@code muster ctl drain} on this node: the node hands off its shards, leaves the cluster and stops, as it
 * does on SIGTERM. Thread safe.
 */
public final class NodeDrain implements Extension {
    private static final Logger LOG = OneLineLogger.of(NodeDrain.class);
    private static final PerSystemExtensionId<NodeDrain> ID = new PerSystemExtensionId<>(system -> new NodeDrain());

    /** After this time the node is closed, even if the coordinated shutdown has not finished. */
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(60);

    private final AtomicBoolean isRequested = new AtomicBoolean();
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    /** The reply to a drain command, with the uid of the node that is leaving. */
    record DrainStarted(String uid) {}

    private NodeDrain() {}

    public static NodeDrain of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Returns whether an operator has requested a drain. */
    public boolean isRequested() {
        return isRequested.get();
    }

    /** Blocks until the drain has closed the node. Call this only if {@link #isRequested} is true. */
    public void awaitClosed() {
        closed.join();
    }

    /** Returns why draining {@code target} now would harm the cluster, or empty if it is safe. */
    static Optional<String> findReasonNotToDrain(Member target, List<Member> members, Set<NodeId> hostingNothing) {
        Optional<Member> unreachable =
                members.stream().filter(member -> !member.isReachable()).findFirst();
        if (unreachable.isPresent()) {
            return Optional.of(unreachable.get().node().address()
                    + " is unreachable, and no member can leave gracefully until it is reachable again or removed");
        }
        boolean isLast = members.stream()
                .noneMatch(other -> !other.node().equals(target.node())
                        && other.status() == Member.Status.UP
                        && (hostingNothing.contains(target.node()) || !hostingNothing.contains(other.node())));
        return isLast ? Optional.of("no other member is up to take its entities") : Optional.empty();
    }

    /** Starts the drain on a new thread and returns immediately. Idempotent. */
    DrainStarted start(NodeServices node, Runnable closeNode) {
        DrainStarted started = new DrainStarted(AdminViews.formatUid(node.self().node()));
        if (isRequested.compareAndSet(false, true)) {
            LOG.info("Draining this node at an operator's request: handing off its entities, leaving the "
                    + "cluster and stopping");
            node.timeline().record("member", "an operator requested a drain of this node");
            Thread thread = NodeThreads.of(node.system()).newThread("muster-drain", () -> shutDown(node, closeNode));
            thread.setDaemon(false); // It outlives the actor system, and the JVM must wait for it.
            thread.start();
        }
        return started;
    }

    /**
     * Runs the same coordinated shutdown as SIGTERM before closing the node. That keeps the web server running until
     * the end, so that it can report that the node is not ready, and list the members.
     */
    private void shutDown(NodeServices node, Runnable closeNode) {
        try {
            CompletableFuture<Done> stopped = CoordinatedShutdown.get(node.system())
                    .runAll(CoordinatedShutdown.jvmExitReason())
                    .toCompletableFuture()
                    .exceptionally(failure -> Done.done());
            NodeThreads.of(node.system())
                    .completeOnTimeout(stopped, Done.done(), SHUTDOWN_TIMEOUT)
                    .join();
            closeNode.run();
        } finally {
            closed.complete(true);
        }
    }
}
