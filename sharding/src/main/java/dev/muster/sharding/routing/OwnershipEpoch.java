package dev.muster.sharding.routing;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The owner's side of one hosted shard, from when it starts on this node until it has stopped here.
 *
 * <pre>
 *              handOff                 all flushed             stops, stopped
 *   SERVING --------------&gt; CLOSING -----------------&gt; QUIET ----------------&gt; STOPPED
 *    ^  asked: Located Drain to each       Quiet        |       Released to each
 *    |                        |                         |
 *    +------------------------+- tick, gone: Reopen            (stops() and stopped() are heeded in every state)
 * </pre>
 *
 * <p>Inputs are above the arrows, and the {@link OwnershipOutput} of each is below. What each wait is for:
 *
 * <ul>
 *   <li><b>The first lease</b>: a node that joins may get shards before it may act for their entities. It would refuse what it was sent until then,
 *       so questions are answered once it has its lease.
 *   <li><b>CLOSING</b>: a node that got {@code ShardLocated} may have messages on its streams. A {@code Flushed} behind them on each stream shows
 *       that they are in the mailboxes of their entities. The node itself has no stream: its messages are there when its grace period is over, so one
 *       {@code Flushed} stands for all.
 *   <li><b>QUIET</b>: Pekko's coordinator begins when it sees fit. Until it has stopped the shard, no question is answered.
 * </ul>
 *
 * <p>A hand-off is given up when it takes longer than {@link Patience} allows, or when the coordinator that asked for it is gone: the shard stays and
 * serves. The epoch stays too, for it is on frames that are under way; the round tells a late {@code Flushed} of the first try from one of the
 * second. When the node leaves the cluster, nothing is given up, as the shard is taken away in any case, and what was sent to it meanwhile would be
 * lost. Not thread safe: the shard's owner actor owns it.
 */
@Pure
public final class OwnershipEpoch {
    private enum State {
        SERVING,
        CLOSING,
        QUIET,
        STOPPED
    }

    /**
     * How long a hand-off may take.
     *
     * @param prepareNanos until the shard is at rest; its senders wait all the time
     * @param stopNanos from then until it has stopped; long, as a shard that serves again too soon may lose what Pekko drops
     */
    public record Patience(long prepareNanos, long stopNanos) {
        /** Checks that both are positive. */
        public Patience {
            if (prepareNanos <= 0 || stopNanos <= 0) {
                throw new IllegalArgumentException(
                        "patience must be positive, was " + prepareNanos + " and " + stopNanos + " ns");
            }
        }
    }

    private final NodeId self;
    private final long epoch;
    private final int streams;
    private final Patience patience;
    private final Set<NodeId> told = new TreeSet<>();
    /** Who asked before the first lease, and the attempt. */
    private final SortedMap<NodeId, Long> early = new TreeMap<>();

    private final SortedMap<NodeId, Integer> unflushed = new TreeMap<>();
    private State state = State.SERVING;
    /** Who wants the hand-off that is under way. */
    private @Nullable NodeId coordinator;

    private boolean isLeased;
    private boolean isLeaving;
    private long round;
    private long deadlineNanos;

    /**
     * An ownership epoch that serves once the node has a lease.
     *
     * @param self this node, whose own messages use no stream
     * @param epoch a number that no other ownership epoch of this shard has on this node
     * @param streams the number of streams from each other node, 1 to 31
     * @param patience how long to prepare a hand-off, and then how long to wait for the stop
     */
    public OwnershipEpoch(NodeId self, long epoch, int streams, Patience patience) {
        if (streams < 1 || streams >= Integer.SIZE) {
            throw new IllegalArgumentException("streams must be between 1 and 31, was " + streams);
        }
        this.self = self;
        this.epoch = epoch;
        this.streams = streams;
        this.patience = patience;
    }

    /** The number that frames under this ownership epoch carry. */
    public long epoch() {
        return epoch;
    }

    /** This node has a lease, and may have had it before the shard started. */
    public List<OwnershipOutput> leased() {
        isLeased = true;
        List<OwnershipOutput> outputs = new ArrayList<>();
        early.forEach((node, attempt) -> outputs.addAll(asked(node, attempt)));
        early.clear();
        return outputs;
    }

    /** The shard will be taken away in any case: no question is answered any more, and no hand-off given up. */
    public void leaves() {
        isLeaving = true;
    }

    /** A node asks who owns the shard. While it closes there is no answer; the node asks again. */
    public List<OwnershipOutput> asked(NodeId from, long attempt) {
        if (!isLeased) {
            early.put(from, attempt);
            return List.of();
        }
        if (state != State.SERVING || isLeaving) {
            return List.of();
        }
        told.add(from);
        return List.of(new OwnershipOutput.Located(from, attempt, epoch));
    }

    /**
     * Begins to prepare a hand-off, unless that is under way; says again that it is prepared when it is.
     *
     * @param by who asks for it, without whom it is given up
     * @param members every node of the membership's view, whatever its status; another cannot answer and is not waited for
     */
    public List<OwnershipOutput> handOff(NodeId by, Collection<NodeId> members, long nowNanos) {
        coordinator = by;
        if (state != State.SERVING) {
            return state == State.QUIET ? List.of(new OwnershipOutput.Quiet()) : List.of();
        }
        state = State.CLOSING;
        round++;
        deadlineNanos = nowNanos + patience.prepareNanos();
        told.retainAll(members);
        List<OwnershipOutput> outputs = new ArrayList<>();
        for (NodeId node : told) {
            unflushed.put(node, (1 << streams) - 1);
            outputs.add(new OwnershipOutput.Drain(node, epoch, round));
        }
        restIfFlushed(nowNanos, outputs);
        return outputs;
    }

    /** A node's {@code Flushed} has arrived at the end of a stream, behind all that it had sent on it. */
    public List<OwnershipOutput> flushed(NodeId from, int stream, long flushedRound, long nowNanos) {
        if (stream < 0 || stream >= streams) {
            throw new IllegalArgumentException("stream must be between 0 and " + (streams - 1) + ", was " + stream);
        }
        if (state != State.CLOSING || flushedRound != round) {
            return List.of();
        }
        unflushed.computeIfPresent(from, (node, open) -> without(stream, node, open));
        List<OwnershipOutput> outputs = new ArrayList<>();
        restIfFlushed(nowNanos, outputs);
        return outputs;
    }

    /** A member was removed: what it has on its streams does not arrive. */
    public List<OwnershipOutput> gone(NodeId node, long nowNanos) {
        told.remove(node);
        early.remove(node);
        unflushed.remove(node);
        if (node.equals(coordinator)) {
            return giveUp();
        }
        List<OwnershipOutput> outputs = new ArrayList<>();
        restIfFlushed(nowNanos, outputs);
        return outputs;
    }

    /** Time has passed. */
    public List<OwnershipOutput> tick(long nowNanos) {
        return nowNanos - deadlineNanos < 0 ? List.of() : giveUp();
    }

    private List<OwnershipOutput> giveUp() {
        boolean handingOff = state == State.CLOSING || state == State.QUIET;
        if (!handingOff || isLeaving) {
            return List.of();
        }
        List<NodeId> unfinished = awaited();
        unflushed.clear();
        state = State.SERVING;
        return List.of(new OwnershipOutput.Reopen(unfinished));
    }

    /** The nodes whose messages may still be on their way, in order; none while no hand-off closes. */
    public List<NodeId> awaited() {
        return List.copyOf(unflushed.keySet());
    }

    /** The shard is to stop here, prepared or not: no question is answered any more. */
    public void stops() {
        state = State.STOPPED;
        unflushed.clear();
    }

    /** The shard has stopped here, whether {@link #stops} was called before or not. */
    public List<OwnershipOutput> stopped() {
        stops();
        List<OwnershipOutput> outputs = new ArrayList<>();
        told.forEach(node -> outputs.add(new OwnershipOutput.Released(node, epoch)));
        told.clear();
        return outputs;
    }

    private void restIfFlushed(long nowNanos, List<OwnershipOutput> outputs) {
        if (state == State.CLOSING && unflushed.isEmpty()) {
            state = State.QUIET;
            deadlineNanos = nowNanos + patience.stopNanos();
            outputs.add(new OwnershipOutput.Quiet());
        }
    }

    /** The streams still open, or null when there are none: the entry goes. */
    @SuppressWarnings("NullAway") // computeIfPresent removes the entry for null
    private Integer without(int stream, NodeId node, int open) {
        int left = node.equals(self) ? 0 : open & ~(1 << stream);
        return left == 0 ? null : left;
    }
}
