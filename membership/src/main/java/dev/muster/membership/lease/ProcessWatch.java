package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.DowningActor.Command;
import dev.muster.membership.lease.DowningActor.Ended;
import dev.muster.membership.lease.DowningActor.Parted;
import dev.muster.membership.lease.DowningActor.Tried;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * Tells {@link DowningActor} what the operating system knows of other members' processes: by their locks, their ports, and
 * connections that end. Not thread safe: that actor owns it.
 */
final class ProcessWatch {
    private final ActorContext<Command> context;
    private final Executor blocking;
    private final Map<NodeId, ActorRef> lifelines = new HashMap<>();
    private final RunLocks runs = new RunLocks();
    private final Set<NodeId> met = new HashSet<>();

    ProcessWatch(ActorContext<Command> context, Executor blocking) {
        this.context = context;
        this.blocking = blocking;
    }

    /** These are the members now. */
    void meet(Set<NodeId> members) {
        met.retainAll(members);
        runs.retain(members);
        for (NodeId node : members) {
            if (met.add(node)) {
                blocking.execute(() -> runs.meet(node));
            }
        }
    }

    /** Holds a connection to each of {@code companions}, and to nobody else. */
    void hold(Set<NodeId> companions) {
        lifelines.entrySet().removeIf(held -> {
            boolean isOver = !companions.contains(held.getKey());
            if (isOver) {
                Adapter.stop(context, held.getValue());
            }
            return isOver;
        });
        for (NodeId node : companions) {
            lifelines.computeIfAbsent(node, there -> {
                ActorRef self = Adapter.toClassic(context.getSelf());
                return Adapter.actorOf(
                        context, Lifeline.props(there, () -> self.tell(new Parted(there), ActorRef.noSender())));
            });
        }
    }

    /** Only where {@code isDirect} does a refusal come from the member's own host. */
    void tryPort(NodeId node, boolean isDirect) {
        context.pipeToSelf(
                CompletableFuture.supplyAsync(() -> look(node, isDirect), blocking),
                (found, failure) -> failure == null ? found : new Tried(node, Port.SILENT));
    }

    /** Blocks. */
    private Command look(NodeId node, boolean isDirect) {
        if (runs.hasEnded(node)) {
            return new Ended(node);
        }
        Port port = Ports.attempt(node, Ports.TIMEOUT_MILLIS);
        return new Tried(node, port == Port.REFUSED && !isDirect ? Port.SILENT : port);
    }
}
