package dev.muster.runtime.admin;

import dev.muster.membership.Member;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.Node;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.Done;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;

/** An operator's wish that this node hands over all it has and stops, as on SIGTERM. Thread safe. */
public final class NodeDrain implements Extension {
    private static final Logger LOG = OneLineLogger.of(NodeDrain.class);
    private static final Id ID = new Id();

    /** Then the node is closed, however far it has come. */
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(60);

    private final AtomicBoolean isRequested = new AtomicBoolean();
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    /** The run that leaves. */
    record DrainStarted(String uid) {}

    private NodeDrain() {}

    /** That of the node that runs an actor system. */
    public static NodeDrain of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Whether an operator has asked for it. */
    public boolean isRequested() {
        return isRequested.get();
    }

    /** Waits until the node is closed, once that {@linkplain #isRequested is asked for}. */
    public void awaitClosed() {
        closed.join();
    }

    /** Why the cluster would suffer if one of its members left now. */
    static Optional<String> findReasonNotToDrain(Member target, List<Member> members) {
        Optional<Member> unreachable =
                members.stream().filter(member -> !member.isReachable()).findFirst();
        if (unreachable.isPresent()) {
            return Optional.of(unreachable.get().node().address()
                    + " is unreachable, and no member can leave gracefully until it is reachable again or removed");
        }
        boolean isLast = members.stream()
                .noneMatch(other -> !other.node().equals(target.node()) && other.status() == Member.Status.UP);
        return isLast ? Optional.of("no other member is up to take its entities") : Optional.empty();
    }

    /** Returns at once; a second call changes nothing. */
    DrainStarted start(Node node) {
        DrainStarted started = new DrainStarted(AdminViews.formatUid(node.self().node()));
        if (isRequested.compareAndSet(false, true)) {
            LOG.info("Draining this node at an operator's request: handing off its entities, leaving the "
                    + "cluster and stopping");
            node.timeline().record("member", "an operator requested a drain of this node");
            Thread thread = new Thread(() -> shutDown(node), "muster-drain");
            thread.setDaemon(false);
            thread.start();
        }
        return started;
    }

    /** Goes the way of SIGTERM first, on which the pages say until the end that the node is not ready, and who the members are. */
    private void shutDown(Node node) {
        try {
            CoordinatedShutdown.get(node.system())
                    .runAll(CoordinatedShutdown.jvmExitReason())
                    .toCompletableFuture()
                    .exceptionally(failure -> Done.done())
                    .completeOnTimeout(Done.done(), SHUTDOWN_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .join();
            node.close();
        } finally {
            closed.complete(true);
        }
    }

    private static final class Id extends AbstractExtensionId<NodeDrain> {
        @Override
        public NodeDrain createExtension(ExtendedActorSystem system) {
            return new NodeDrain();
        }
    }
}
