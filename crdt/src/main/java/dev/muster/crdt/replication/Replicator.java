package dev.muster.crdt.replication;

import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Level;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.durable.LogCommit;
import dev.muster.crdt.durable.LogTask;
import dev.muster.crdt.durable.ReplayedLog;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Keeps the shards of this node equal to those of its neighbors.
 *
 * <p>Each node sends what it wrote to its peers, until acknowledged. What is owed to one is remembered as a set of
 * dots; the data is taken from the shard when it is sent, so what was replaced meanwhile never travels. Where not all members
 * are peers (see {@link PeerOverlay}), a node passes on what it receives, but not back (BP in Enes et al. 2019), nor what it knew
 * already (RR). A peer that missed something finds out by {@link CrdtAntiEntropy}.
 *
 * <p>Not thread safe: an actor owns it.
 */
@Pure
public final class Replicator {
    /** A message exceeds this by one write with what it replaced at most, so it fits into a frame. */
    static final int TARGET_MESSAGE_BYTES = 128 << 10;

    private static final int RUN_BYTES = 16;
    private static final int WINDOW_BYTES = 1 << 20;
    private static final int MAX_BACKOFF_DOUBLINGS = 3;

    private final NodeId self;
    private final Keyspace keyspace;
    private final long bufferBytes;
    private final long retransmitNanos;
    private final CrdtAntiEntropy antiEntropy;
    private final CrdtGarbageCollector garbageCollector;
    private final QuorumRequests quorumRequests;
    private final BoundedCounterRights rights;
    private final SessionCatchUps sessionCatchUps;
    private final DurableKeyWriter durableWriter;
    private final TreeMap<NodeId, Neighbor> neighbors = new TreeMap<>();

    private List<Neighbor> peers = List.of();
    private SortedMap<NodeId, MemberCapabilities> lastMembers = Collections.emptySortedMap();
    /** By shard: the last of our own writes the neighbors have been told of, or are owed. */
    private final long[] lastAnnouncedSequences = new long[Key.SHARDS];

    /** A replicator without neighbors. The replica it writes as is the uid of the node. */
    public Replicator(NodeId self, Keyspace keyspace, CrdtSettings settings, RandomGenerator random) {
        this.self = self;
        this.keyspace = keyspace;
        this.bufferBytes = settings.bufferBytes();
        this.retransmitNanos = settings.retransmitAfter().toNanos();
        this.garbageCollector = new CrdtGarbageCollector(self, keyspace, settings);
        this.rights = new BoundedCounterRights(self.uid(), keyspace, garbageCollector, retransmitNanos);
        this.antiEntropy = new CrdtAntiEntropy(keyspace, garbageCollector, settings, random);
        this.quorumRequests = new QuorumRequests(keyspace, antiEntropy, retransmitNanos);
        this.sessionCatchUps = new SessionCatchUps(keyspace, antiEntropy, garbageCollector, retransmitNanos);
        this.durableWriter = new DurableKeyWriter(self, keyspace, garbageCollector, neighbors, retransmitNanos);
    }

    /** The members to keep equal with from now on, and this node for as long as it is one. */
    public void onMembersChanged(long nowNanos, SortedMap<NodeId, MemberCapabilities> members) {
        if (members.equals(lastMembers)) {
            // One may be reachable again. To become level anew would cost messages to all.
            peers.forEach(peer -> peer.scheduleSummaryNow(nowNanos));
            return;
        }
        lastMembers = new TreeMap<>(members);
        Set<NodeId> nodes = members.keySet();
        neighbors.keySet().retainAll(nodes);
        for (NodeId node : nodes) {
            if (!node.equals(self)) {
                neighbors.computeIfAbsent(node, added -> new Neighbor(added, nowNanos));
            }
        }
        Set<NodeId> peerIds = PeerOverlay.selectPeers(self, members);
        neighbors.values().forEach(neighbor -> neighbor.isPeer = peerIds.contains(neighbor.node));
        peers = neighbors.values().stream().filter(neighbor -> neighbor.isPeer).toList();
        garbageCollector.onMembersChanged(nowNanos, neighbors.navigableKeySet());
        neighbors.values().forEach(neighbor -> neighbor.onMembersChanged(nowNanos));
        durableWriter.onMembersChanged(members);
    }

    /** This node wrote to a shard; the keyspace already holds it. Sent with the next tick. */
    public void onLocalWrite(int shardNumber) {
        long last = keyspace.shard(shardNumber).context().last(self.uid());
        if (last > lastAnnouncedSequences[shardNumber]) {
            CausalContext written = CausalContext.of(self.uid(), lastAnnouncedSequences[shardNumber] + 1, last);
            peers.forEach(peer -> peer.addPending(shardNumber, written));
            garbageCollector.onLocalWrite(shardNumber, written);
            lastAnnouncedSequences[shardNumber] = last;
        }
    }

    /** Sends what is owed, what was not acknowledged in time, and due summaries. Call every flush interval. */
    public List<AddressedMessage> tick(long nowNanos) {
        List<AddressedMessage> outgoing = new ArrayList<>();
        durableWriter.tick(nowNanos, outgoing).forEach((shardNumber, restored) -> {
            peers.forEach(peer -> peer.addPending(shardNumber, restored));
            onLocalWrite(shardNumber);
        });
        garbageCollector
                .tick(nowNanos, neighbors.values(), durableWriter.blocksReplicaRetirement(nowNanos))
                .forEach(this::onLocalWrite);
        for (Neighbor neighbor : neighbors.values()) {
            if (neighbor.hasBatchesInFlight() && nowNanos - neighbor.retransmitAtNanos >= 0) {
                neighbor.missedAcks++;
                neighbor.requeueInFlight();
            }
            sendPendingDeltas(nowNanos, neighbor, outgoing);
            if (!durableWriter.isRestoring()) {
                antiEntropy.tick(nowNanos, neighbor, outgoing);
            }
        }
        quorumRequests.tick(nowNanos, neighbors.values(), outgoing);
        rights.tick(nowNanos, neighbors.values(), outgoing);
        sessionCatchUps.tick(nowNanos, neighbors.values(), outgoing);
        durableWriter.exchangePersistMessages(nowNanos, outgoing);
        ContextQueries.sendDueQueries(nowNanos, retransmitNanos, neighbors.values(), outgoing);
        return outgoing;
    }

    /** What is to be done with the log of durable keys. Call after each tick and message, and tell how it ends. */
    public Optional<LogTask> nextLogTask(long nowNanos) {
        return Optional.ofNullable(durableWriter.nextLogTask(nowNanos));
    }

    /** The log is open, and has this. */
    public void onLogOpened(long nowNanos, ReplayedLog replayed) {
        durableWriter.onLogOpened(nowNanos, replayed);
    }

    /** The commit is in the log. Those who wait for it are told with the next tick. */
    public void onLogAppended(LogCommit commit) {
        durableWriter.onLogAppended(commit);
    }

    /** The task has failed, or nobody knows. */
    public void onLogFailed(long nowNanos) {
        durableWriter.onLogFailed(nowNanos);
    }

    /** Asks to be told in {@link #drainOutcomes} when enough members have all that this node has written so far. */
    public void requestFlush(long nowNanos, long requestId, Level level, Duration timeout) {
        if (level.equals(Level.STORED)) {
            durableWriter.flushes().add(requestId, nowNanos + timeout.toNanos(), lastAnnouncedSequences);
            return;
        }
        List<CausalContext> written = new ArrayList<>(Key.SHARDS);
        for (long last : lastAnnouncedSequences) {
            written.add(last == 0 ? CausalContext.EMPTY : CausalContext.of(self.uid(), 1, last));
        }
        quorumRequests.addFlush(nowNanos, requestId, level, nowNanos + timeout.toNanos(), written);
    }

    /** Asks to be told in {@link #drainOutcomes} when this node has all that enough members have seen of a shard. */
    public void requestRead(long nowNanos, long requestId, Level level, Duration timeout, int shard) {
        quorumRequests.addRead(nowNanos, requestId, level, nowNanos + timeout.toNanos(), shard);
    }

    /** Asks to be told in {@link #drainOutcomes} when this node has all that enough members have said they have. */
    public void requestCatchUp(long nowNanos, long requestId, Level level, Duration timeout) {
        quorumRequests.addCatchUp(requestId, level, nowNanos + timeout.toNanos());
    }

    /** Asks to be told in {@link #drainOutcomes} when this node has seen all that the token covers. */
    public void requestCatchUp(long nowNanos, long requestId, SessionToken token, Duration timeout) {
        sessionCatchUps.addCatchUp(requestId, token, nowNanos + timeout.toNanos());
    }

    /** Asks to be told in {@link #drainTakeResults} when an amount was taken from a bounded counter, or could not be. */
    public void requestTake(long nowNanos, long requestId, Key key, long amount, Duration timeout) {
        rights.addTake(nowNanos, requestId, key, amount, timeout);
    }

    /** The amounts that were taken, or could not be, since the last time. Call after each tick and message. */
    public List<TakeResult> drainTakeResults(long nowNanos) {
        return rights.drainResults(nowNanos);
    }

    /** The requests that have ended since the last time. Call after each tick and message. */
    public List<WaitOutcome> drainOutcomes(long nowNanos) {
        List<WaitOutcome> outcomes = quorumRequests.drainOutcomes(nowNanos, neighbors.values());
        outcomes.addAll(sessionCatchUps.drainOutcomes());
        durableWriter.flushes().drainOutcomesTo(outcomes);
        return outcomes;
    }

    /**
     * Gives the rights to bounded counters away, and sends each neighbor what it is owed, whatever it has still to
     * acknowledge: at most the buffer each. Keep on ticking and receiving afterwards, until {@link #isFullyDrained} or for as long as there is time.
     */
    public List<AddressedMessage> close(long nowNanos) {
        rights.releaseOwnRights().forEach(this::onLocalWrite);
        durableWriter.beginFinalCommit();
        List<AddressedMessage> outgoing = new ArrayList<>();
        neighbors.values().forEach(neighbor -> sendPendingDeltas(nowNanos, neighbor, bufferBytes, outgoing));
        return outgoing;
    }

    /** Whether every neighbor has acknowledged all it was owed, and the log has what this node was to store. */
    public boolean isFullyDrained() {
        return durableWriter.isFinalCommitStored()
                && neighbors.values().stream()
                        .allMatch(neighbor -> neighbor.pendingByShard.isEmpty() && !neighbor.hasBatchesInFlight());
    }

    /** A message from a node. Nothing is taken from a node that is no neighbor: it is not yet, or no longer, a member. */
    public List<AddressedMessage> receive(long nowNanos, NodeId from, ReplicationMessage message) {
        List<AddressedMessage> outgoing = new ArrayList<>();
        Neighbor neighbor = neighbors.get(from);
        if (neighbor == null) {
            return outgoing;
        }
        if (message instanceof ReplicationMessage.Deltas deltas) {
            onDeltas(nowNanos, neighbor, deltas, outgoing);
        } else if (message instanceof ReplicationMessage.Ack ack) {
            onAck(nowNanos, neighbor, ack);
        } else if (message instanceof ReplicationMessage.RightsRequest rightsRequest) {
            rights.onRightsRequest(from, rightsRequest);
        } else if (message instanceof ReplicationMessage.ContextQuery query) {
            CausalContext context = antiEntropy.truncatedContext(query.shard());
            outgoing.add(new AddressedMessage(from, new ReplicationMessage.ContextReply(query.queryId(), context)));
        } else if (message instanceof ReplicationMessage.ContextReply reply) {
            quorumRequests.onContextReply(nowNanos, neighbor, reply, outgoing);
            ContextQueries.onContextReply(neighbor, reply);
            durableWriter.onContextReply(from, reply);
        } else if (message instanceof ReplicationMessage.PersistRequest persistRequest) {
            durableWriter.onPersistRequest(from, persistRequest);
            durableWriter.exchangePersistMessages(nowNanos, outgoing);
        } else if (message instanceof ReplicationMessage.PersistAck persistAck) {
            durableWriter.flushes().onPersisted(persistAck.requestId());
            durableWriter.exchangePersistMessages(nowNanos, outgoing);
        } else {
            antiEntropy.receive(nowNanos, neighbor, message, outgoing);
        }
        sendPendingDeltas(nowNanos, neighbor, outgoing);
        return outgoing;
    }

    /** Bytes sent that no neighbor has acknowledged yet. */
    public long unacknowledgedBytes() {
        return neighbors.values().stream().mapToLong(Neighbor::inFlightBytes).sum();
    }

    private void onDeltas(
            long nowNanos, Neighbor from, ReplicationMessage.Deltas deltas, List<AddressedMessage> outgoing) {
        for (ReplicationMessage.ShardDelta shardDelta : deltas.parts()) {
            CausalContext before = keyspace.shard(shardDelta.shard()).context();
            CausalContext dots = shardDelta.delta().context();
            keyspace.join(shardDelta.shard(), shardDelta.delta());
            from.markSeen(shardDelta.shard(), dots);
            if (peers.size() < neighbors.size()) {
                CausalContext newDots = dots.subtract(before);
                peers.forEach(peer -> peer.addPending(shardDelta.shard(), newDots));
            }
            antiEntropy.onDeltaReceived(nowNanos, from, shardDelta.shard());
        }
        outgoing.add(new AddressedMessage(from.node, new ReplicationMessage.Ack(deltas.batchId())));
    }

    private void onAck(long nowNanos, Neighbor from, ReplicationMessage.Ack ack) {
        boolean isOldest = from.isOldestInFlight(ack.batchId());
        if (from.acknowledge(ack.batchId())) {
            if (from.missedAcks > 0) {
                from.nextSummaryNanos = nowNanos;
            }
            from.missedAcks = 0;
            if (isOldest) {
                from.retransmitAtNanos = nowNanos + retransmitNanos;
            }
        }
    }

    private void sendPendingDeltas(long nowNanos, Neighbor to, List<AddressedMessage> outgoing) {
        sendPendingDeltas(nowNanos, to, to.missedAcks == 0 ? WINDOW_BYTES : 1, outgoing);
    }

    private void sendPendingDeltas(long nowNanos, Neighbor to, long windowBytes, List<AddressedMessage> outgoing) {
        while (!to.pendingByShard.isEmpty() && to.inFlightBytes() < windowBytes) {
            if (!to.hasBatchesInFlight()) {
                to.retransmitAtNanos = nowNanos + (retransmitNanos << Math.min(MAX_BACKOFF_DOUBLINGS, to.missedAcks));
            }
            List<ReplicationMessage.ShardDelta> parts = nextBatch(to);
            if (parts.isEmpty()) {
                return;
            }
            outgoing.add(new AddressedMessage(
                    to.node, new ReplicationMessage.Deltas(to.trackInFlight(takePendingAsBatch(to, parts)), parts)));
        }
    }

    private List<ReplicationMessage.ShardDelta> nextBatch(Neighbor to) {
        List<ReplicationMessage.ShardDelta> parts = new ArrayList<>();
        long remainingBytes = TARGET_MESSAGE_BYTES;
        for (Map.Entry<Integer, CausalContext> pending : to.pendingByShard.entrySet()) {
            if (remainingBytes <= 0) {
                break;
            }
            Delta delta = deltaForPendingDots(to, pending.getKey(), pending.getValue(), (int) remainingBytes);
            if (!delta.isEmpty()) {
                parts.add(new ReplicationMessage.ShardDelta(pending.getKey(), delta));
                remainingBytes -= delta.sizeBytes();
            }
        }
        return parts;
    }

    /**
     * Dots of which nobody remembers what replaced them go last, when the neighbor has all that is in force: it must not take
     * them for seen and lack what came in their place.
     */
    private Delta deltaForPendingDots(Neighbor to, int shardNumber, CausalContext pending, int maxBytes) {
        Shard shard = keyspace.shard(shardNumber);
        Delta delta = shard.delta(pending, maxBytes);
        return !delta.isEmpty() || !to.inFlightDots(shardNumber).isEmpty()
                ? delta
                : new Delta(List.of(), List.of(), pending.head(Math.max(1, maxBytes / RUN_BYTES)));
    }

    private static Neighbor.InFlightBatch takePendingAsBatch(Neighbor to, List<ReplicationMessage.ShardDelta> parts) {
        Map<Integer, CausalContext> dots = new TreeMap<>();
        Map<Integer, CausalContext> contexts = new TreeMap<>();
        long bytes = 0;
        for (ReplicationMessage.ShardDelta shardDelta : parts) {
            CausalContext context = shardDelta.delta().context();
            CausalContext pending = to.pendingByShard.getOrDefault(shardDelta.shard(), CausalContext.EMPTY);
            dots.put(shardDelta.shard(), pending.intersect(context));
            contexts.put(shardDelta.shard(), context);
            to.removePending(shardDelta.shard(), context);
            bytes += shardDelta.delta().sizeBytes();
        }
        return new Neighbor.InFlightBatch(dots, contexts, bytes);
    }
}
