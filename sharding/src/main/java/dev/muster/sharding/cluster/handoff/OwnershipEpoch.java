package dev.muster.sharding.cluster.handoff;

import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The owner's state machine for one shard, from the time the shard starts on this node until it stops here.
 *
 * <pre>
 *           prepareHandOff            all flushed            markStopping, onStopped
 * SERVING ----------------&gt; DRAINING ------------&gt; QUIESCED -----------------------&gt; STOPPED
 *    ^    Drain to senders     |       Quiesced       |       Released to senders
 *    |                         |                      |
 *    +-------------------------+----------------------+  timeout, coordinator removed: Reopen
 * </pre>
 *
 * <p>Inputs are above the arrows and {@link OwnershipOutput}s below them. {@link #markStopping} and {@link #onStopped}
 * apply in every state. Locate requests are answered only while serving. There are three waits:
 *
 * <ul>
 *   <li><b>The first lease</b>: a joining node may be allocated shards before it may act for their entities. It would
 *       reject their requests, so it answers locate requests only once it holds its node lease.
 *   <li><b>DRAINING</b>: a node that received {@code ShardLocated} may have messages in flight. A flush marker behind
 *       them on each stream proves that they have reached the entities' mailboxes. Local messages use no stream and
 *       have arrived when the grace period ends, so one flush covers them all.
 *   <li><b>QUIESCED</b>: the shard waits for Pekko's coordinator to stop it.
 * </ul>
 *
 * <p>A hand-off is abandoned when it exceeds its {@link Timeouts} or when the coordinator that requested it is removed,
 * and the shard resumes serving. The epoch stays the same, because frames in flight carry it; the round number
 * distinguishes a late flush of an earlier attempt. A node that is leaving the cluster never abandons a hand-off,
 * because the shard will stop in any case and messages sent to it in the meantime would be lost.
 *
 * <p>Not thread safe; it is confined to the shard's owner actor.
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
     * The timeouts of a hand-off.
     *
     * @param prepareNanos the time allowed for quiescing the shard, during which its senders hold their messages
     * @param stopNanos the time allowed from then until the shard stops. It is long, because a shard that resumes too
     *     early may lose messages that Pekko drops
     */
    public record Timeouts(long prepareNanos, long stopNanos) {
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
    /** The nodes that sent a locate request before the first lease, each with its attempt number. */
    private final SortedMap<NodeId, Long> locatesBeforeLease = new TreeMap<>();

    private final SortedMap<NodeId, Integer> unflushedStreams = new TreeMap<>();
    private State state = State.SERVING;
    /** The node that requested the current hand-off. */
    private @Nullable NodeId coordinator;

    private boolean hasLease;
    private boolean isLeaving;
    private long round;
    private long deadlineNanos;

    /**
     * Creates an ownership epoch that starts serving once the node holds a lease.
     *
     * @param self this node, whose own messages use no stream
     * @param epoch a number that is unique among the ownership epochs of this shard on this node
     * @param streamCount the number of streams from each other node, from 1 to 31
     * @param timeouts how long to prepare a hand-off, and how long to wait for the stop afterward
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

    /** Returns the number that identifies this ownership epoch in frames. */
    public long epoch() {
        return epoch;
    }

    /** Answers the deferred locate requests. The lease may have been granted before the shard started. */
    public List<OwnershipOutput> onLeaseGranted() {
        hasLease = true;
        List<OwnershipOutput> outputs = new ArrayList<>();
        locatesBeforeLease.forEach((node, attempt) -> outputs.addAll(onLocateRequest(node, attempt)));
        locatesBeforeLease.clear();
        return outputs;
    }

    /**
     * Records that the shard will stop in any case. From now on, locate requests are ignored and hand-offs are never
     * abandoned.
     */
    public void markLeaving() {
        isLeaving = true;
    }

    /** Handles a request for the shard's owner. During a hand-off there is no reply, and the requester repeats it. */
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
     * Starts draining the senders, unless a hand-off is already in progress. If the shard is already quiesced, reports
     * that again.
     *
     * @param requester the coordinator's node; the hand-off is abandoned if it is removed
     * @param members all members, whatever their status; other nodes cannot reply and are not waited for
     */
    public List<OwnershipOutput> prepareHandOff(NodeId requester, Collection<NodeId> members, long nowNanos) {
        coordinator = requester;
        if (state != State.SERVING) {
            return state == State.QUIESCED ? List.of(new OwnershipOutput.Quiesced()) : List.of();
        }
        moveTo(State.DRAINING);
        round++;
        deadlineNanos = nowNanos + timeouts.prepareNanos();
        senders.retainAll(members);
        senders.forEach(node -> unflushedStreams.put(node, (1 << streamCount) - 1));
        List<OwnershipOutput> outputs = new ArrayList<>();
        senders.forEach(node -> outputs.add(new OwnershipOutput.Drain(node, epoch, round)));
        quiesceIfFlushed(nowNanos, outputs);
        return outputs;
    }

    /**
     * Makes some senders close their routes while the shard keeps serving. Nothing waits for their flushes, so they
     * remain senders for the next hand-off. The caller must ignore their locate requests.
     */
    public List<OwnershipOutput> shutOut(Predicate<NodeId> isShutOut) {
        return state != State.SERVING
                ? List.of()
                : senders.stream()
                        .filter(isShutOut)
                        .<OwnershipOutput>map(node -> new OwnershipOutput.Drain(node, epoch, round))
                        .toList();
    }

    /** Repeats the drain request to a sender that has not flushed, because the request may have been lost. */
    public List<OwnershipOutput> repeatDrain(NodeId sender) {
        return unflushedStreams.containsKey(sender)
                ? List.of(new OwnershipOutput.Drain(sender, epoch, round))
                : List.of();
    }

    /** Handles a flush marker, which arrives behind all messages that the node sent to the shard on that stream. */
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

    /** Stops waiting for a removed member, whose in-flight messages will never arrive. */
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
        moveTo(State.SERVING);
        return List.of(new OwnershipOutput.Reopen(unfinished));
    }

    /**
     * Returns the nodes whose messages may still be in flight, sorted. The list is empty unless the shard is draining.
     */
    public List<NodeId> unflushedSenders() {
        return List.copyOf(unflushedStreams.keySet());
    }

    /**
     * Records that the shard is stopping, with or without a prepared hand-off. Locate requests are ignored from now on.
     */
    public void markStopping() {
        unflushedStreams.clear();
        moveTo(State.STOPPED);
    }

    /** Notifies the senders that the shard has stopped. {@link #markStopping} need not have been called. */
    public List<OwnershipOutput> onStopped() {
        markStopping();
        List<OwnershipOutput> outputs = new ArrayList<>();
        senders.forEach(node -> outputs.add(new OwnershipOutput.Released(node, epoch)));
        senders.clear();
        return outputs;
    }

    private void quiesceIfFlushed(long nowNanos, List<OwnershipOutput> outputs) {
        if (state == State.DRAINING && unflushedStreams.isEmpty()) {
            moveTo(State.QUIESCED);
            deadlineNanos = nowNanos + timeouts.stopNanos();
            outputs.add(new OwnershipOutput.Quiesced());
        }
    }

    /** Returns the bit mask of the streams that remain unflushed, or null to remove the map entry if there are none. */
    @SuppressWarnings("NullAway") // computeIfPresent removes the entry for null
    private Integer clearStreamBit(int stream, NodeId node, int streamMask) {
        int remainingMask = node.equals(self) ? 0 : streamMask & ~(1 << stream);
        return remainingMask == 0 ? null : remainingMask;
    }

    private void moveTo(State next) {
        state = next;
        assert unflushedStreams.isEmpty() && (coordinator != null || state == State.STOPPED) : state;
    }
}
