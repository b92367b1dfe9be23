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
public final class Drain implements Extension {
    private static final Logger log = OneLineLogger.of(Drain.class);
    private static final Id ID = new Id();

    /** Then the node is closed, however far it has come. */
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final AtomicBoolean isAsked = new AtomicBoolean();
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    /** The run that leaves. */
    record Begun(String uid) {}

    private Drain() {}

    /** That of the node that runs an actor system. */
    public static Drain of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Whether an operator has asked for it. */
    public boolean isAsked() {
        return isAsked.get();
    }

    /** Waits until the node is closed, once that {@linkplain #isAsked is asked for}. */
    public void awaitEnd() {
        ended.join();
    }

    /** Why the cluster would suffer if one of its members left now. */
    static Optional<String> obstacle(Member leaver, List<Member> members) {
        Optional<Member> unreachable =
                members.stream().filter(member -> !member.isReachable()).findFirst();
        if (unreachable.isPresent()) {
            return Optional.of(unreachable.get().node().address()
                    + " is unreachable, and no member can leave in good order until that one is back or removed");
        }
        boolean isLast = members.stream()
                .noneMatch(other -> !other.node().equals(leaver.node()) && other.status() == Member.Status.UP);
        return isLast ? Optional.of("no other member is up to take its entities") : Optional.empty();
    }

    /** Returns at once; a second call changes nothing. */
    Begun begin(Node node) {
        Begun begun = new Begun(Views.uidOf(node.self().node()));
        if (isAsked.compareAndSet(false, true)) {
            log.info("an operator drains this node: it hands over its entities, leaves the cluster and stops");
            node.timeline().record("member", "an operator drains this node");
            Thread thread = new Thread(() -> close(node), "muster-drain");
            thread.setDaemon(false);
            thread.start();
        }
        return begun;
    }

    /** Goes the way of SIGTERM first, on which the pages say until the end that the node is not ready, and who the members are. */
    private void close(Node node) {
        try {
            CoordinatedShutdown.get(node.system())
                    .runAll(CoordinatedShutdown.jvmExitReason())
                    .toCompletableFuture()
                    .exceptionally(failure -> Done.done())
                    .completeOnTimeout(Done.done(), LIMIT.toSeconds(), TimeUnit.SECONDS)
                    .join();
            node.close();
        } finally {
            ended.complete(true);
        }
    }

    private static final class Id extends AbstractExtensionId<Drain> {
        @Override
        public Drain createExtension(ExtendedActorSystem system) {
            return new Drain();
        }
    }
}
