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
 * <p>A hand-off is given up when it takes longer than {@link Timeouts} allows, or when the coordinator that asked for it is gone: the shard stays and
 * serves. The epoch stays too, for it is on frames that are under way; the round tells a late {@code Flushed} of the first try from one of the
 * second. When the node leaves the cluster, nothing is given up, as the shard is taken away in any case, and what was sent to it meanwhile would be
 * lost. Not thread safe: the shard's owner actor owns it.
 */
@Pure
public final class OwnershipEpoch {
    private enum State {
        SERVING,
        DRAINING,
        QUIESCED,
        STOPPED
    }

    /**
     * How long a hand-off may take.
     *
     * @param prepareNanos until the shard is at rest; its senders wait all the time
     * @param stopNanos from then until it has stopped; long, as a shard that serves again too soon may lose what Pekko drops
     */
    public record Timeouts(long prepareNanos, long stopNanos) {
        /** Checks that both are positive. */
        public Timeouts {
            if (prepareNanos <= 0 || stopNanos <= 0) {
                throw new IllegalArgumentException(
                        "timeouts must be positive, were " + prepareNanos + " and " + stopNanos + " ns");
            }
        }
    }

    private final NodeId self;
    private final long epoch;
    private final int streamCount;
    private final Timeouts timeouts;
    private final Set<NodeId> senders = new TreeSet<>();
    /** Who asked before the first lease, and the attempt. */
    private final SortedMap<NodeId, Long> locatesBeforeLease = new TreeMap<>();

    private final SortedMap<NodeId, Integer> unflushedStreams = new TreeMap<>();
    private State state = State.SERVING;
    /** Who wants the hand-off that is under way. */
    private @Nullable NodeId coordinator;

    private boolean hasLease;
    private boolean isLeaving;
    private long round;
    private long deadlineNanos;

    /**
     * An ownership epoch that serves once the node has a lease.
     *
     * @param self this node, whose own messages use no stream
     * @param epoch a number that no other ownership epoch of this shard has on this node
     * @param streamCount the number of streams from each other node, 1 to 31
     * @param timeouts how long to prepare a hand-off, and then how long to wait for the stop
     */
    public OwnershipEpoch(NodeId self, long epoch, int streamCount, Timeouts timeouts) {
        if (streamCount < 1 || streamCount >= Integer.SIZE) {
            throw new IllegalArgumentException("streams must be between 1 and 31, was " + streamCount);
        }
        this.self = self;
        this.epoch = epoch;
        this.streamCount = streamCount;
        this.timeouts = timeouts;
    }

    /** The number that frames under this ownership epoch carry. */
    public long epoch() {
        return epoch;
    }

    /** This node has a lease, and may have had it before the shard started. */
    public List<OwnershipOutput> onLeaseGranted() {
        hasLease = true;
        List<OwnershipOutput> outputs = new ArrayList<>();
        locatesBeforeLease.forEach((node, attempt) -> outputs.addAll(onLocateRequest(node, attempt)));
        locatesBeforeLease.clear();
        return outputs;
    }

    /** The shard will be taken away in any case: no question is answered any more, and no hand-off given up. */
    public void markLeaving() {
        isLeaving = true;
    }

    /** A node asks who owns the shard. While it closes there is no answer; the node asks again. */
    public List<OwnershipOutput> onLocateRequest(NodeId from, long attempt) {
        if (!hasLease) {
            locatesBeforeLease.put(from, attempt);
            return List.of();
        }
        if (state != State.SERVING || isLeaving) {
            return List.of();
        }
        senders.add(from);
        return List.of(new OwnershipOutput.Located(from, attempt, epoch));
    }

    /**
     * Begins to prepare a hand-off, unless that is under way; says again that it is prepared when it is.
     *
     * @param requester who asks for it, without whom it is given up
     * @param members every node of the membership's view, whatever its status; another cannot answer and is not waited for
     */
    public List<OwnershipOutput> prepareHandOff(NodeId requester, Collection<NodeId> members, long nowNanos) {
        coordinator = requester;
        if (state != State.SERVING) {
            return state == State.QUIESCED ? List.of(new OwnershipOutput.Quiesced()) : List.of();
        }
        state = State.DRAINING;
        round++;
        deadlineNanos = nowNanos + timeouts.prepareNanos();
        senders.retainAll(members);
        List<OwnershipOutput> outputs = new ArrayList<>();
        for (NodeId node : senders) {
            unflushedStreams.put(node, (1 << streamCount) - 1);
            outputs.add(new OwnershipOutput.Drain(node, epoch, round));
        }
        quiesceIfFlushed(nowNanos, outputs);
        return outputs;
    }

    /** A node's {@code Flushed} has arrived at the end of a stream, behind all that it had sent on it. */
    public List<OwnershipOutput> onFlushed(NodeId from, int stream, long flushedRound, long nowNanos) {
        if (stream < 0 || stream >= streamCount) {
            throw new IllegalArgumentException("stream must be between 0 and " + (streamCount - 1) + ", was " + stream);
        }
        if (state != State.DRAINING || flushedRound != round) {
            return List.of();
        }
        unflushedStreams.computeIfPresent(from, (node, streamMask) -> clearStreamBit(stream, node, streamMask));
        List<OwnershipOutput> outputs = new ArrayList<>();
        quiesceIfFlushed(nowNanos, outputs);
        return outputs;
    }

    /** A member was removed: what it has on its streams does not arrive. */
    public List<OwnershipOutput> onMemberRemoved(NodeId node, long nowNanos) {
        senders.remove(node);
        locatesBeforeLease.remove(node);
        unflushedStreams.remove(node);
        if (node.equals(coordinator)) {
            return abandonHandOff();
        }
        List<OwnershipOutput> outputs = new ArrayList<>();
        quiesceIfFlushed(nowNanos, outputs);
        return outputs;
    }

    /** Time has passed. */
    public List<OwnershipOutput> tick(long nowNanos) {
        return nowNanos - deadlineNanos < 0 ? List.of() : abandonHandOff();
    }

    private List<OwnershipOutput> abandonHandOff() {
        boolean handingOff = state == State.DRAINING || state == State.QUIESCED;
        if (!handingOff || isLeaving) {
            return List.of();
        }
        List<NodeId> unfinished = unflushedSenders();
        unflushedStreams.clear();
        state = State.SERVING;
        return List.of(new OwnershipOutput.Reopen(unfinished));
    }

    /** The nodes whose messages may still be on their way, in order; none while no hand-off closes. */
    public List<NodeId> unflushedSenders() {
        return List.copyOf(unflushedStreams.keySet());
    }

    /** The shard is to stop here, prepared or not: no question is answered any more. */
    public void markStopping() {
        state = State.STOPPED;
        unflushedStreams.clear();
    }

    /** The shard has stopped here, whether {@link #markStopping} was called before or not. */
    public List<OwnershipOutput> onStopped() {
        markStopping();
        List<OwnershipOutput> outputs = new ArrayList<>();
        senders.forEach(node -> outputs.add(new OwnershipOutput.Released(node, epoch)));
        senders.clear();
        return outputs;
    }

    private void quiesceIfFlushed(long nowNanos, List<OwnershipOutput> outputs) {
        if (state == State.DRAINING && unflushedStreams.isEmpty()) {
            state = State.QUIESCED;
            deadlineNanos = nowNanos + timeouts.stopNanos();
            outputs.add(new OwnershipOutput.Quiesced());
        }
    }

    /** The streams still open, or null when there are none: the entry goes. */
    @SuppressWarnings("NullAway") // computeIfPresent removes the entry for null
    private Integer clearStreamBit(int stream, NodeId node, int streamMask) {
        int remainingMask = node.equals(self) ? 0 : streamMask & ~(1 << stream);
        return remainingMask == 0 ? null : remainingMask;
    }
}
