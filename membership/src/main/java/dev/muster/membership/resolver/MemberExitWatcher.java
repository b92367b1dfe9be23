package dev.muster.membership.resolver;

import dev.muster.membership.NodeId;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.exit.LivenessConnection;
import dev.muster.membership.exit.NodeFileLocks;
import dev.muster.membership.exit.PortProber;
import dev.muster.membership.resolver.DowningActor.Command;
import dev.muster.membership.resolver.DowningActor.Input;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * Detects the exit of other members' processes through the operating system, using file locks, port probes and liveness
 * connections, and sends the results to {@link DowningActor}. Not thread safe; that actor owns it.
 */
final class MemberExitWatcher {
    private final org.apache.pekko.actor.typed.ActorRef<Command> owner;
    private final DowningAssistant assistant;
    private final Executor blockingExecutor;
    private final NodeFileLocks fileLocks;
    private Set<NodeId> knownMembers = Set.of();
    private Set<NodeId> livenessTargets = Set.of();

    /** Confined to the assistant, whose children these actors are. */
    private final Map<NodeId, ActorRef> livenessConnections = new HashMap<>();

    MemberExitWatcher(
            org.apache.pekko.actor.typed.ActorRef<Command> owner,
            DowningAssistant assistant,
            NodeFileLocks fileLocks,
            Executor blockingExecutor) {
        this.owner = owner;
        this.assistant = assistant;
        this.fileLocks = fileLocks;
        this.blockingExecutor = blockingExecutor;
    }

    /** Checks whether each new member holds a file lock on this machine, and forgets removed members. */
    void onMembersChanged(Set<NodeId> members) {
        knownMembers.stream().filter(node -> !members.contains(node)).forEach(fileLocks::forget);
        List<NodeId> added =
                members.stream().filter(node -> !knownMembers.contains(node)).toList();
        knownMembers = members;
        if (!added.isEmpty()) {
            runBlocking(() -> added.forEach(fileLocks::check));
        }
    }

    /** The pool may have to start a thread, so even submitting the task is left to the assistant. */
    private void runBlocking(Runnable task) {
        assistant.execute(() -> blockingExecutor.execute(task));
    }

    /** Keeps a liveness connection to each of {@code targets} and closes all others. */
    void updateLivenessConnections(Set<NodeId> targets) {
        if (!targets.equals(livenessTargets)) {
            livenessTargets = targets;
            assistant.runWithContext(context -> connect(context, targets));
        }
    }

    private void connect(ActorContext<?> context, Set<NodeId> targets) {
        livenessConnections.entrySet().removeIf(connection -> {
            boolean isObsolete = !targets.contains(connection.getKey());
            if (isObsolete) {
                Adapter.stop(context, connection.getValue());
            }
            return isObsolete;
        });
        for (NodeId node : targets) {
            livenessConnections.computeIfAbsent(node, target -> {
                Input onClosed = (downing, nowNanos) -> downing.onConnectionClosed(nowNanos, target);
                return Adapter.actorOf(context, LivenessConnection.props(target, () -> owner.tell(onClosed)));
            });
        }
    }

    /**
     * Checks asynchronously whether {@code node} has exited. A refused connection counts as proof only if
     * {@code isDirect}, and never while the node holds its file lock.
     */
    void startProbe(NodeId node, boolean isDirect) {
        runBlocking(() -> {
            Input result = probed(node, PortStatus.INCONCLUSIVE);
            try {
                result = checkLockThenPort(node, isDirect);
            } finally {
                owner.tell(result);
            }
        });
    }

    /** Blocks, so it must not run on the actor's thread. */
    private Input checkLockThenPort(NodeId node, boolean isDirect) {
        NodeFileLocks.ProcessState state = fileLocks.check(node);
        if (state == NodeFileLocks.ProcessState.EXITED) {
            return (downing, nowNanos) -> downing.onProcessExitReported(nowNanos, node);
        }
        PortStatus portStatus = PortProber.probe(node, PortProber.TIMEOUT_MILLIS);
        boolean isProof = portStatus == PortStatus.REFUSED && isDirect && state != NodeFileLocks.ProcessState.RUNNING;
        return probed(node, isProof ? PortStatus.REFUSED_DIRECTLY : portStatus);
    }

    private static Input probed(NodeId node, PortStatus status) {
        return (downing, nowNanos) -> downing.onPortProbed(nowNanos, node, status);
    }
}
