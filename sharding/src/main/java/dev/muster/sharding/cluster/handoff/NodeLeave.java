package dev.muster.sharding.cluster.handoff;

import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import dev.muster.sharding.cluster.handoff.LeaveStatus.Stage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides the steps in which a node passes on or finishes all the work that it has accepted, before it leaves the
 * cluster. The {@link Phase}s follow each other in their order, and share one budget.
 *
 * <p>The node <em>hands off</em> each entity type that has a staying host, and <em>keeps</em> the others. It chooses
 * only after the hosts have confirmed its announcement. So of two nodes that leave together, at least one knows of the
 * other, and no two hand their shards to each other. A node that keeps a type serves it until all leavers are idle.
 *
 * <p>Passivating an entity can send a tell that activates another, on any of those nodes. The end is therefore detected
 * in two waves (Mattern, "Algorithms for Distributed Termination Detection", 1987): all leavers have reported that they
 * are idle, and when asked again, none has had work in between.
 *
 * <p>A step without progress lets the next one begin, but only the end of the budget abandons a tell. A lasting
 * loss of the node lease abandons other work. Not thread safe.
 */
@Pure
public final class NodeLeave {
    /** The steps of a leave. */
    public enum Phase {
        STAYING(Stage.ANNOUNCED),
        /** The node serves as usual, while the application closes its sources of requests. */
        ANNOUNCED(Stage.ANNOUNCED),
        /** Waits until the hosts have confirmed the announcement. */
        CHOOSING(Stage.ANNOUNCED),
        /** Waits until the hosts know which types are handed off. */
        PREPARING(Stage.HANDING_OFF),
        /** The coordinators move the shards that have entities. The rest of a type is then released at once. */
        HANDING_OFF(Stage.HANDING_OFF),
        /** The application's new work is refused, and the kept types serve until their queues are empty. */
        DRAINING(Stage.FINISHING),
        /** Entities passivate while their shards keep serving. Shards then stop, and start again only for leavers. */
        FINISHING(Stage.FINISHING),
        /** No shard starts anymore. The last replies and handed-back requests are delivered. */
        CLOSING(Stage.CLOSED),
        LEFT(Stage.CLOSED);

        private final Stage stage;

        Phase(Stage stage) {
            this.stage = stage;
        }
    }

    /** The state of the node at the time of a {@link #tick}. */
    public interface Conditions {
        NodeId self();

        /** Returns false if the node has been downed, or has never joined. */
        boolean isMember();

        boolean hasLease();

        /** Returns the other members that are reachable and have not exited, in a stable order. */
        Collection<NodeId> peers();

        /** Returns whether a peer hosts any type that this node hosts or calls. */
        boolean isHost(NodeId peer);

        /** Returns the types that this node hosts, in a stable order. */
        Collection<String> hostedTypes();

        /** Returns the other hosts of a type that are up and reachable. */
        Collection<NodeId> availableHosts(String typeName);

        /** Returns the shards of a type that have entities on this node. */
        List<Integer> shardsInUse(String typeName);

        /** Returns whether a shard of the type is serving or stopping on this node. */
        boolean hasShards(String typeName);

        /** Returns whether a shard is serving, and no {@link Output.StopShards} has covered it. */
        boolean hasOpenShards();

        /** Returns a count that grows whenever a shard stops on this node. */
        long stoppedShardCount();

        /** Returns a count that grows whenever a shard starts on this node, or a request is handed back to it. */
        long newWorkCount();

        /** Returns the number of pipes, and of requests that are held, queued or being handled on this node. */
        long backlog();

        /**
         * Returns whether a tell, an entity's ask or the outcome of a pipe has not reached its owner yet, although its type
         * has a host.
         */
        boolean hasUndeliveredWork();

        /** Returns whether tells wait at their entities on this node, for any reason. */
        boolean hasWaitingTells();

        /** Returns whether tells wait at their entities on this node for outbox messages to be delivered. */
        boolean hasTellsAwaitingOutbox();

        /** Returns whether an ask of the application, or a reply, is still on its way. */
        boolean hasUnfinishedCalls();
    }

    /** What the node has to do. */
    public sealed interface Output {
        /** Sends a status. If it needs a confirmation, {@link #onConfirmed} follows once the member has received it. */
        record Report(NodeId to, LeaveStatus status, boolean needsConfirmation) implements Output {}

        /** Asks the type's coordinator to move this node's shards. It is repeated until the type is released. */
        record RequestHandOff(String typeName) implements Output {}

        /** Reports that new work is refused now. Threads that were already sending count as undelivered work. */
        record RefuseNewWork() implements Output {}

        /** Passivates the entities of the open shards, which keep serving. */
        record PassivateEntities() implements Output {}

        /** Makes the members that stay hold their requests for the next host, or their load could prevent the stop. */
        record ShutOutStayers() implements Output {}

        record StopShards(String typeName) implements Output {}

        /** Gives up all shards of a type in one step. Any entity that is left is terminated. */
        record ReleaseType(String typeName) implements Output {}
    }

    private final HandOffDeadlines deadlines;
    private final long budgetNanos;
    private final Map<NodeId, LeaveStatus> leavers = new TreeMap<>();
    private final Map<NodeId, LeaveStatus> reported = new TreeMap<>();
    private final Map<NodeId, Stage> confirmed = new TreeMap<>();
    private final Map<String, List<Integer>> handedOff = new TreeMap<>();
    private final Set<String> requested = new TreeSet<>();
    private final Set<String> closed = new TreeSet<>();
    private final Set<String> released = new TreeSet<>();
    private Phase phase = Phase.STAYING;
    private long startNanos;
    private long phaseStartNanos;
    private long nextRoundNanos;
    private boolean isCuttingOff;
    private long leaseSeenNanos;
    private long requestedNanos;

    /** The least remaining work that the current step has seen, and when. */
    private long leastRemaining;

    private long progressNanos;

    /** The idle versions of the first wave, which the answers to {@link #question} have to repeat. */
    private @Nullable Wave firstWave;

    private long question;

    private record Wave(long ownVersion, Map<NodeId, Long> versions) {}

    /**
     * Creates the state machine of a node that stays.
     *
     * @param budget the time from {@link #announce} to {@link Phase#LEFT}
     */
    public NodeLeave(HandOffDeadlines deadlines, Duration budget) {
        this.deadlines = deadlines;
        this.budgetNanos = budget.toNanos();
    }

    /** Returns the current view. It must be published before the outputs of the last call are performed. */
    public LeaveView view() {
        return new LeaveView(
                phase, Set.copyOf(handedOff.keySet()), Set.copyOf(closed), Map.copyOf(leavers), isCuttingOff);
    }

    /** Records another member's status. A large one is sent in chunks, so one of a later stage can overtake it. */
    public void onStatus(NodeId from, LeaveStatus status) {
        leavers.merge(from, status, (known, next) -> next.stage().compareTo(known.stage()) < 0 ? known : next);
    }

    public void onConfirmed(NodeId from, Stage stage) {
        confirmed.put(from, stage);
    }

    public void onMemberRemoved(NodeId removed) {
        leavers.remove(removed);
    }

    /** Starts the budget. From now on, {@link #tick} must be called often. */
    public void announce(long nowNanos) {
        startNanos = nowNanos;
        leaseSeenNanos = nowNanos;
        enter(Phase.ANNOUNCED, nowNanos);
    }

    /** Is called when the application has closed its sources of requests. */
    public void begin(long nowNanos) {
        assert phase == Phase.ANNOUNCED : phase;
        enter(Phase.CHOOSING, nowNanos);
    }

    public List<Output> tick(long nowNanos, Conditions node) {
        assert phase != Phase.STAYING && phase != Phase.LEFT : phase;
        List<Output> outputs = new ArrayList<>();
        if (!node.isMember()) { // Its shards may already run elsewhere, so they are terminated without a hand-off.
            if (phase != Phase.ANNOUNCED) {
                enter(Phase.LEFT, nowNanos);
            }
            return outputs;
        }
        leaseSeenNanos = node.hasLease() || hasTellsToSave(node) ? nowNanos : leaseSeenNanos;
        // A shard can start until the view of a closed type has been published, so the release comes a tick later.
        closed.stream().filter(type -> !node.hasShards(type)).forEach(type -> release(type, outputs));
        long idleVersion = phase == Phase.FINISHING ? idleVersion(node) : LeaveStatus.BUSY;
        advance(nowNanos, node, idleVersion, outputs);
        repeatHandOffRequests(nowNanos, outputs);
        node.peers().forEach(peer -> report(peer, idleVersion, outputs));
        assert closed.containsAll(released) && handedOff.keySet().containsAll(requested) : view();
        return outputs;
    }

    private void advance(long nowNanos, Conditions node, long idleVersion, List<Output> outputs) {
        if (phase != Phase.ANNOUNCED && phase != Phase.CLOSING && mustClose(nowNanos, node)) {
            close(nowNanos, node, outputs);
            return;
        }
        switch (phase) {
            case STAYING, ANNOUNCED, LEFT -> {}
            case CHOOSING -> {
                if ((isConfirmed(node) && hasTurn(nowNanos, node, peer -> true))
                        || isStalled(nowNanos, deadlines.stall())) {
                    chooseTypes(nowNanos, node);
                }
            }
            case PREPARING -> {
                if ((isConfirmed(node) || isStalled(nowNanos, deadlines.step()))
                        && hasTurn(nowNanos, node, peer -> peer.compareTo(node.self()) < 0)) {
                    enter(Phase.HANDING_OFF, nowNanos);
                    handOff(nowNanos, node, outputs);
                }
            }
            case HANDING_OFF -> handOff(nowNanos, node, outputs);
            case DRAINING -> {
                if (!keepsAnyType(node) || (!isAnyPeerHandingOff(node) && hasDrained(nowNanos, node))) {
                    enter(Phase.FINISHING, nowNanos);
                    startRound(nowNanos, node, outputs);
                }
            }
            case FINISHING -> finish(nowNanos, node, idleVersion, outputs);
            case CLOSING -> {
                if (remainingNanos(nowNanos) <= 0 || hasClosed(nowNanos, node)) {
                    closed.forEach(type -> release(type, outputs));
                    enter(Phase.LEFT, nowNanos);
                }
            }
        }
    }

    /**
     * A shard that is stopping does not answer other nodes, so two leavers could wait in vain for each other's replies. A
     * node therefore waits for those that have begun their hand-offs. Of nodes that began together, the lowest goes first.
     */
    private boolean hasTurn(long nowNanos, Conditions node, Predicate<NodeId> goesFirst) {
        return nowNanos - startNanos >= Math.min(deadlines.stall().toNanos(), budgetNanos / 5)
                || activeLeavers(node).entrySet().stream()
                        .noneMatch(leaver ->
                                leaver.getValue().stage() == Stage.HANDING_OFF && goesFirst.test(leaver.getKey()))
                || !hasEntities(node);
    }

    /** The wait for a lease ends early only if that loses no tell. */
    private static boolean hasTellsToSave(Conditions node) {
        return node.hasWaitingTells() || node.hasUndeliveredWork();
    }

    private boolean mustClose(long nowNanos, Conditions node) {
        return remainingNanos(nowNanos) <= reserveNanos() || hasNothingToSave(node);
    }

    /** Without a lease, nothing can move. Waiting for the lease is useful only if there is work to lose. That
     * includes the tells of reachable members, which wait in the inbound streams until the lease returns. */
    private static boolean hasNothingToSave(Conditions node) {
        return !node.hasLease() && node.peers().isEmpty() && !hasEntities(node) && !node.hasUndeliveredWork();
    }

    private long remainingNanos(long nowNanos) {
        return Math.min(
                budgetNanos - (nowNanos - startNanos),
                deadlines.stall().toNanos() + reserveNanos() - (nowNanos - leaseSeenNanos));
    }

    private long reserveNanos() {
        return Math.min(deadlines.reserve().toNanos(), budgetNanos / 2);
    }

    private void chooseTypes(long nowNanos, Conditions node) {
        LeaveView view = view();
        for (String type : node.hostedTypes()) {
            if (view.hasStayingHost(node.availableHosts(type))) {
                handedOff.put(type, node.shardsInUse(type));
            }
        }
        enter(Phase.PREPARING, nowNanos);
    }

    /** If the coordinators move nothing, this node stops the shards itself, which also hands their queues back. */
    private void handOff(long nowNanos, Conditions node, List<Output> outputs) {
        recordRemaining(nowNanos, -node.stoppedShardCount());
        boolean isStalled = isStalled(nowNanos, deadlines.stall());
        for (String type : handedOff.keySet()) {
            if (isStalled || node.shardsInUse(type).isEmpty()) {
                closeType(type, outputs);
            } else if (requested.add(type)) {
                outputs.add(new Output.RequestHandOff(type));
                requestedNanos = nowNanos;
            }
        }
        if (isStalled || released.containsAll(handedOff.keySet())) {
            enter(Phase.DRAINING, nowNanos);
            outputs.add(new Output.RefuseNewWork());
        }
    }

    /** The region repeats a lost request itself, but stops by force unless the request is renewed. */
    private void repeatHandOffRequests(long nowNanos, List<Output> outputs) {
        if (nowNanos - requestedNanos >= deadlines.step().toNanos()) {
            requestedNanos = nowNanos;
            requested.stream()
                    .filter(type -> !released.contains(type))
                    .forEach(type -> outputs.add(new Output.RequestHandOff(type)));
        }
    }

    /** A backlog that does not shrink is fed by timers, a loop or other nodes, so waiting would not empty it. */
    private boolean hasDrained(long nowNanos, Conditions node) {
        long backlog = node.backlog();
        recordRemaining(nowNanos, backlog);
        return backlog == 0 || isStalled(nowNanos, deadlines.step());
    }

    private void finish(long nowNanos, Conditions node, long idleVersion, List<Output> outputs) {
        isCuttingOff = nowNanos - phaseStartNanos >= deadlines.siblings().toNanos() && !node.hasTellsAwaitingOutbox();
        if (idleVersion != LeaveStatus.BUSY && (!keepsAnyType(node) || areAllLeaversDone(idleVersion, node))) {
            close(nowNanos, node, outputs);
        } else if (node.hasOpenShards() && nowNanos - nextRoundNanos >= 0 && hasDrained(nowNanos, node)) {
            startRound(nowNanos, node, outputs);
        }
    }

    /**
     * A shard that is stopping is unreachable, so shards stop only when all entities have passivated.
     * The rounds slow down, or another leaver's long queue would cost an activation for each tell.
     */
    private void startRound(long nowNanos, Conditions node, List<Output> outputs) {
        long elapsedNanos = nowNanos - phaseStartNanos;
        nextRoundNanos =
                nowNanos + Math.min(elapsedNanos / 4, deadlines.repeat().toNanos());
        leastRemaining = Long.MAX_VALUE;
        if (!hasEntities(node)) {
            node.hostedTypes().forEach(type -> outputs.add(new Output.StopShards(type)));
            return;
        }
        if (isCuttingOff && !leavers.keySet().containsAll(node.peers())) {
            outputs.add(new Output.ShutOutStayers());
        }
        outputs.add(new Output.PassivateEntities());
    }

    private static boolean hasEntities(Conditions node) {
        return node.hostedTypes().stream()
                .anyMatch(type -> !node.shardsInUse(type).isEmpty());
    }

    /** Looks at the places in the order in which a request passes them, so that it cannot slip by. */
    private static long idleVersion(Conditions node) {
        long newWork = node.newWorkCount();
        boolean isBusy = node.hostedTypes().stream().anyMatch(node::hasShards)
                || node.hasUndeliveredWork()
                || node.newWorkCount() != newWork;
        return isBusy ? LeaveStatus.BUSY : newWork + 1;
    }

    /** Starts the second wave when all leavers have reported that they are idle, and returns whether it has ended. */
    private boolean areAllLeaversDone(long ownVersion, Conditions node) {
        Map<NodeId, LeaveStatus> active = activeLeavers(node);
        Map<NodeId, Long> versions = new TreeMap<>();
        active.forEach((peer, status) -> versions.put(peer, status.idleVersion()));
        if (versions.containsValue(LeaveStatus.BUSY)) {
            return false;
        }
        Wave wave = new Wave(ownVersion, versions);
        if (!wave.equals(firstWave)) {
            firstWave = wave;
            question++;
        }
        return active.values().stream().allMatch(status -> status.answer() == question);
    }

    private Map<NodeId, LeaveStatus> activeLeavers(Conditions node) {
        Map<NodeId, LeaveStatus> active = new TreeMap<>(leavers);
        active.keySet().retainAll(node.peers());
        active.values().removeIf(status -> status.stage() == Stage.CLOSED);
        return active;
    }

    private boolean isAnyPeerHandingOff(Conditions node) {
        return activeLeavers(node).values().stream().anyMatch(status -> status.stage() != Stage.FINISHING);
    }

    private boolean keepsAnyType(Conditions node) {
        return !handedOff.keySet().containsAll(node.hostedTypes());
    }

    private void close(long nowNanos, Conditions node, List<Output> outputs) {
        if (phase.compareTo(Phase.DRAINING) < 0) {
            outputs.add(new Output.RefuseNewWork());
        }
        node.hostedTypes().forEach(type -> closeType(type, outputs));
        enter(Phase.CLOSING, nowNanos);
    }

    /** The confirmations come first, because a host hands tells back until it has learned that this node is closed. */
    private boolean hasClosed(long nowNanos, Conditions node) {
        boolean arePeersServed =
                (isConfirmed(node) && !node.hasUnfinishedCalls()) || isStalled(nowNanos, deadlines.stall());
        return (arePeersServed && released.containsAll(closed) && !node.hasUndeliveredWork()) || hasNothingToSave(node);
    }

    private void closeType(String type, List<Output> outputs) {
        if (closed.add(type)) {
            outputs.add(new Output.StopShards(type));
        }
    }

    private void release(String type, List<Output> outputs) {
        if (released.add(type)) {
            outputs.add(new Output.ReleaseType(type));
        }
    }

    /** Members that stay get only one status for each stage. */
    private void report(NodeId peer, long idleVersion, List<Output> outputs) {
        Map<String, List<Integer>> types = new TreeMap<>(handedOff);
        if (phase.stage != Stage.HANDING_OFF) {
            types.replaceAll((type, shards) -> List.of());
        }
        LeaveStatus other = leavers.get(peer);
        LeaveStatus status = phase == Phase.FINISHING && other != null && other.takesWork()
                ? new LeaveStatus(phase.stage, types, idleVersion, question, other.question())
                : new LeaveStatus(phase.stage, types, LeaveStatus.BUSY, 0, 0);
        LeaveStatus previous = reported.put(peer, status);
        if (!status.equals(previous)) {
            boolean isNewStage = previous == null || previous.stage() != status.stage();
            // No step waits for a confirmation that this node is finishing.
            outputs.add(new Output.Report(peer, status, isNewStage && status.stage() != Stage.FINISHING));
        }
    }

    private boolean isConfirmed(Conditions node) {
        LeaveView view = view();
        return node.peers().stream()
                .filter(peer -> node.isHost(peer) && !view.hasClosed(peer))
                .allMatch(host -> confirmed.get(host) == phase.stage);
    }

    private void recordRemaining(long nowNanos, long remaining) {
        if (remaining < leastRemaining) {
            leastRemaining = remaining;
            progressNanos = nowNanos;
        }
    }

    private boolean isStalled(long nowNanos, Duration limit) {
        return nowNanos - progressNanos >= limit.toNanos();
    }

    private void enter(Phase next, long nowNanos) {
        assert next.compareTo(phase) > 0 : phase + " to " + next;
        phase = next;
        phaseStartNanos = nowNanos;
        leastRemaining = Long.MAX_VALUE;
        progressNanos = nowNanos;
    }
}
