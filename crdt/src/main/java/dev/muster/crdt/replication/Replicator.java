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
import dev.muster.crdt.keyspace.ExpiringPrefixes;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.membership.retry.Backoff;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * The state machine that keeps this node's shards convergent with those of the other members.
 *
 * <p>Each node sends its writes to its peers until they are acknowledged. Pending changes are tracked per peer as a set
 * of dots, and the data is read from the shard at send time, so a write that has been replaced in the meantime is never
 * sent.
 *
 * <p>When not all members are peers (see {@link PeerOverlay}), a node also relays what it receives. It does not send a
 * delta back to its origin (BP in Enes et al. 2019), and does not relay what it already had (RR). A peer that missed
 * changes is repaired by {@link CrdtAntiEntropy}.
 *
 * <p>Not thread safe; {@link ReplicatorActor} drives it.
 */
@Pure
public final class Replicator {
    /** A message exceeds this size by at most one write and its replacement, so it always fits in a frame. */
    static final int TARGET_MESSAGE_BYTES = 128 << 10;

    private static final int RUN_BYTES = 16;
    private static final int WINDOW_BYTES = 1 << 20;
    private static final int MAX_BACKOFF_DOUBLINGS = 3;

    /** How long the counters of a departed replica stay as they are, in digest intervals. */
    private static final int TAKEOVER_DELAY_INTERVALS = 600;

    private final NodeId self;
    private final Keyspace keyspace;
    private final long bufferBytes;
    private final long retransmitNanos;
    private final Backoff retransmitBackoff;
    private final CrdtAntiEntropy antiEntropy;
    private final CrdtGarbageCollector garbageCollector;
    private final QuorumRequests quorumRequests;
    private final BoundedCounterRights rights;
    private final SessionCatchUps sessionCatchUps;
    private final DurableKeyWriter durableWriter;
    private final DataTransfers transfers;
    private final HandOverMerger handOvers;
    private final KeyExpiry expiry;
    private final List<WaitOutcome> finishedTransfers = new ArrayList<>();

    /** Whether this is the first of the members that can merge hand-overs and expire keys. */
    private boolean isCaretaker;

    /** From the start of a shutdown on, no write counts as acknowledged, because the others may be stopping too. */
    private boolean isStopping;

    private final TreeMap<NodeId, Neighbor> neighbors = new TreeMap<>();

    private List<Neighbor> peers = List.of();
    private SortedMap<NodeId, MemberCapabilities> lastMembers = Collections.emptySortedMap();
    /** For each shard, the sequence number of the last local write that has been queued for the peers. */
    private final long[] lastAnnouncedSequences = new long[Key.SHARDS];

    /** Creates a replicator without neighbors. It uses the node's uid as its replica ID. */
    public Replicator(NodeId self, Keyspace keyspace, CrdtSettings settings, RandomGenerator random) {
        this(self, keyspace, settings, random, settings.digestInterval().multipliedBy(TAKEOVER_DELAY_INTERVALS));
    }

    Replicator(NodeId self, Keyspace keyspace, CrdtSettings settings, RandomGenerator random, Duration takeoverDelay) {
        this.self = self;
        this.keyspace = keyspace;
        this.bufferBytes = settings.bufferBytes();
        this.retransmitNanos = settings.retransmitAfter().toNanos();
        this.retransmitBackoff = Backoff.doubling(retransmitNanos, MAX_BACKOFF_DOUBLINGS);
        this.garbageCollector = new CrdtGarbageCollector(self, keyspace, settings, takeoverDelay);
        this.transfers = new DataTransfers(keyspace);
        this.handOvers = new HandOverMerger(self.uid(), keyspace, garbageCollector);
        this.expiry = new KeyExpiry(self.uid(), keyspace);
        this.rights = new BoundedCounterRights(self.uid(), keyspace, garbageCollector, retransmitNanos);
        this.antiEntropy = new CrdtAntiEntropy(keyspace, garbageCollector, settings, random);
        this.quorumRequests = new QuorumRequests(keyspace, antiEntropy, retransmitNanos);
        this.sessionCatchUps = new SessionCatchUps(keyspace, antiEntropy, garbageCollector, retransmitNanos);
        this.durableWriter = new DurableKeyWriter(self, keyspace, garbageCollector, neighbors, retransmitNanos);
    }

    /** Sets the members with which to replicate. The map includes this node as long as it is a member. */
    public void onMembersChanged(long nowNanos, SortedMap<NodeId, MemberCapabilities> members) {
        if (members.equals(lastMembers)) {
            // The set of members is unchanged, but a peer may be reachable again. Compare with the peers only, because
            // a full resynchronization would message every member.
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
        isCaretaker = members.entrySet().stream()
                .filter(member -> member.getValue().isCaretaker())
                .findFirst()
                .filter(first -> first.getKey().equals(self))
                .isPresent();
        expiry.setPrefixes(members.values().stream()
                .map(MemberCapabilities::expiringPrefixes)
                .reduce(ExpiringPrefixes.NONE, ExpiringPrefixes::union));
    }

    /** Notes whether a member is reachable or leaving. Call it after {@link #onMembersChanged}. */
    public void onMembershipEvent(MembershipEvent event) {
        Neighbor neighbor = neighbors.get(event.node());
        if (neighbor == null) {
            return;
        }
        if (event instanceof MembershipEvent.Unreachable || event instanceof MembershipEvent.Reachable) {
            neighbor.isUnreachable = event instanceof MembershipEvent.Unreachable;
        }
        neighbor.isLeaving |= event instanceof MembershipEvent.Leaving;
    }

    /** Gives up this node's rights to all bounded counters. */
    public void releaseRights() {
        rights.releaseOwnRights().forEach(this::onLocalWrite);
    }

    /** Notes that this node has begun to shut down. */
    public void onStopping() {
        isStopping = true;
    }

    /** Queues this node's new writes to the shard, which are already in the keyspace, for sending on the next tick. */
    public void onLocalWrite(int shardNumber) {
        long last = keyspace.shard(shardNumber).context().last(self.uid());
        if (last > lastAnnouncedSequences[shardNumber]) {
            CausalContext written = CausalContext.of(self.uid(), lastAnnouncedSequences[shardNumber] + 1, last);
            peers.forEach(peer -> peer.addPending(shardNumber, written));
            garbageCollector.onLocalWrite(shardNumber, written);
            lastAnnouncedSequences[shardNumber] = last;
        }
    }

    /** Sends pending deltas, retransmissions and due summaries. Call it once per flush interval while there is work. */
    public List<AddressedMessage> tick(long nowNanos) {
        List<AddressedMessage> outgoing = new ArrayList<>();
        durableWriter.tick(nowNanos, outgoing).forEach(this::onMerged);
        if (!isStopping && lastMembers.containsKey(self) && garbageCollector.isMembershipStable(nowNanos)) {
            maintainData(nowNanos);
        }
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
        finishedTransfers.addAll(transfers.tick(nowNanos, peers));
        ContextQueries.sendDueQueries(nowNanos, retransmitNanos, neighbors.values(), outgoing);
        return outgoing;
    }

    /** Queues dots that came from the log or a hand-over, and any local writes that merging them took. */
    private void onMerged(int shardNumber, CausalContext dots) {
        peers.forEach(peer -> peer.addPending(shardNumber, dots));
        onLocalWrite(shardNumber);
    }

    private void maintainData(long nowNanos) {
        boolean areAllReachable = neighbors.values().stream().noneMatch(neighbor -> neighbor.isUnreachable);
        boolean isDue = garbageCollector.isDue(nowNanos);
        if (isDue && areAllReachable) {
            for (int shardNumber = 0; shardNumber < Key.SHARDS; shardNumber++) {
                int shard = shardNumber;
                keyspace.acknowledge(shard, dots -> selectAcknowledged(shard, dots));
            }
        }
        if (!isCaretaker || durableWriter.isRestoring()) {
            return;
        }
        if (isDue && garbageCollector.areAllInSync(neighbors.values())) {
            handOvers.mergePosted(nowNanos, this::onMerged);
        }
        // A key only looks unchanged to a node that does not hear from its writer.
        if (areAllReachable
                && garbageCollector.settledReplicas() != null
                && peers.stream().allMatch(peer -> peer.missedAcks == 0 || !peer.hasBatchesInFlight())) {
            expiry.tick(nowNanos).forEach(this::onLocalWrite);
        }
    }

    /** Members that are not peers acknowledge nothing, so they get the time to be found unreachable instead. */
    private CausalContext selectAcknowledged(int shard, CausalContext dots) {
        CausalContext held = durableWriter.withoutUnstored(shard, dots);
        for (Neighbor peer : peers) {
            held = held.intersect(peer.seenDots(shard));
        }
        return peers.size() < neighbors.size() ? garbageCollector.retainedLongEnough(shard, held) : held;
    }

    /** Starts waiting until data has moved. {@link #drainOutcomes} returns the outcome. */
    public void requestTransfer(long nowNanos, long requestId, DataTransfers.Goal goal, Duration timeout) {
        transfers.add(requestId, goal, nowNanos + timeout.toNanos());
    }

    /** Returns the outcomes of the hand-overs that were merged since the previous call. */
    public List<HandOverReport> drainHandOverReports() {
        return handOvers.drainReports();
    }

    /** Returns whether each member is leaving, has all of this node's writes, or is reachable through relays. */
    public boolean areOwnWritesDelivered() {
        List<CausalContext> written = ownWrites();
        return neighbors.values().stream()
                .allMatch(neighbor ->
                        neighbor.isLeaving || (neighbor.isPeer ? neighbor.holds(written) : !neighbor.isUnreachable));
    }

    /** Returns whether this node is the log writer and has stored all of its own writes. */
    public boolean areOwnWritesStored() {
        return durableWriter.hasStored(ownWrites());
    }

    private List<CausalContext> ownWrites() {
        return IntStream.range(0, Key.SHARDS)
                .mapToObj(shard -> keyspace.shard(shard).context().by(self.uid()))
                .toList();
    }

    /**
     * Returns the next operation to perform on the durable log, if any. Call it after each tick and message, and report
     * the result with one of the {@code onLog} methods.
     */
    public Optional<LogTask> nextLogTask(long nowNanos) {
        return Optional.ofNullable(durableWriter.nextLogTask(nowNanos));
    }

    /** Reports that the log was opened and replayed. */
    public void onLogOpened(long nowNanos, ReplayedLog replayed) {
        durableWriter.onLogOpened(nowNanos, replayed);
    }

    /** Reports that the commit was stored. Waiting flushes are notified on the next tick. */
    public void onLogAppended(LogCommit commit) {
        durableWriter.onLogAppended(commit);
    }

    /** Reports that a log operation failed or that its outcome is unknown. */
    public void onLogFailed(long nowNanos) {
        durableWriter.onLogFailed(nowNanos);
    }

    /**
     * Starts waiting until enough members have all of this node's writes so far. {@link #drainOutcomes} returns the
     * outcome.
     */
    public void requestFlush(long nowNanos, long requestId, Level level, Duration timeout) {
        if (level.equals(Level.STORED)) {
            durableWriter.pendingFlushes().add(requestId, nowNanos + timeout.toNanos(), lastAnnouncedSequences);
            return;
        }
        List<CausalContext> written = new ArrayList<>(Key.SHARDS);
        for (long last : lastAnnouncedSequences) {
            written.add(last == 0 ? CausalContext.EMPTY : CausalContext.of(self.uid(), 1, last));
        }
        quorumRequests.addFlush(nowNanos, requestId, level, nowNanos + timeout.toNanos(), written);
    }

    /**
     * Starts waiting until this node has all writes to the shard that enough members have observed.
     * {@link #drainOutcomes} returns the outcome.
     */
    public void requestRead(long nowNanos, long requestId, Level level, Duration timeout, int shard) {
        quorumRequests.addRead(nowNanos, requestId, level, nowNanos + timeout.toNanos(), shard);
    }

    /**
     * Starts waiting until this node has all writes that enough members have reported. {@link #drainOutcomes} returns
     * the outcome.
     */
    public void requestCatchUp(long nowNanos, long requestId, Level level, Duration timeout) {
        quorumRequests.addCatchUp(requestId, level, nowNanos + timeout.toNanos());
    }

    /**
     * Starts waiting until this node has all writes that the token covers. {@link #drainOutcomes} returns the
     * outcome.
     */
    public void requestCatchUp(long nowNanos, long requestId, SessionToken token, Duration timeout) {
        sessionCatchUps.addCatchUp(requestId, token, nowNanos + timeout.toNanos());
    }

    /** Starts taking an amount from a bounded counter. {@link #drainTakeResults} returns the result. */
    public void requestTake(long nowNanos, long requestId, Key key, long amount, Duration timeout) {
        rights.addTake(nowNanos, requestId, key, amount, timeout);
    }

    /**
     * Returns the results of the takes that have finished since the previous call. Call it after each tick and message.
     */
    public List<TakeResult> drainTakeResults(long nowNanos) {
        return rights.drainResults(nowNanos);
    }

    /**
     * Returns the outcomes of the requests that have finished since the previous call. Call it after each tick and
     * message.
     */
    public List<WaitOutcome> drainOutcomes(long nowNanos) {
        List<WaitOutcome> outcomes = quorumRequests.drainOutcomes(nowNanos, neighbors.values());
        outcomes.addAll(sessionCatchUps.drainOutcomes());
        outcomes.addAll(finishedTransfers);
        finishedTransfers.clear();
        durableWriter.pendingFlushes().drainOutcomesTo(outcomes);
        return outcomes;
    }

    /**
     * Begins a graceful shutdown: releases this node's rights to bounded counters and sends each neighbor its pending
     * deltas, up to the buffer size, without waiting for acknowledgments. Keep calling {@link #tick} and
     * {@link #receive} afterward, until {@link #isFullyDrained} returns true or time runs out.
     */
    public List<AddressedMessage> close(long nowNanos) {
        onStopping();
        releaseRights();
        durableWriter.beginFinalCommit();
        List<AddressedMessage> outgoing = new ArrayList<>();
        neighbors.values().forEach(neighbor -> sendPendingDeltas(nowNanos, neighbor, bufferBytes, outgoing));
        return outgoing;
    }

    /**
     * Returns whether every neighbor has acknowledged all pending deltas and this node has nothing left to store in the
     * log.
     */
    public boolean isFullyDrained() {
        return durableWriter.isFinalCommitStored()
                && neighbors.values().stream()
                        .allMatch(neighbor -> neighbor.pendingByShard.isEmpty() && !neighbor.hasBatchesInFlight());
    }

    /** Handles a message from another node. Messages from nodes that are not yet, or no longer, members are ignored. */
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
            durableWriter.pendingFlushes().onPersisted(persistAck.requestId());
            durableWriter.exchangePersistMessages(nowNanos, outgoing);
        } else {
            antiEntropy.receive(nowNanos, neighbor, message, outgoing);
        }
        sendPendingDeltas(nowNanos, neighbor, outgoing);
        return outgoing;
    }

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
                to.retransmitAtNanos = nowNanos + retransmitBackoff.delayNanos(to.missedAcks + 1);
            }
            List<ReplicationMessage.ShardDelta> parts = nextBatch(to);
            if (parts.isEmpty()) {
                return;
            }
            outgoing.add(new AddressedMessage(
                    to.node, new ReplicationMessage.Deltas(to.trackInFlight(takePendingAsBatch(to, parts)), parts)));
        }
    }

    /** Continues after the last shard of the previous batch, so that busy shards cannot starve the later ones. */
    private List<ReplicationMessage.ShardDelta> nextBatch(Neighbor to) {
        List<ReplicationMessage.ShardDelta> parts = new ArrayList<>();
        long remainingBytes = TARGET_MESSAGE_BYTES;
        for (int shard : to.pendingShardsInTurn()) {
            if (remainingBytes <= 0) {
                break;
            }
            CausalContext pending = to.pendingByShard.getOrDefault(shard, CausalContext.EMPTY);
            Delta delta = deltaForPendingDots(to, shard, pending, (int) remainingBytes);
            if (!delta.isEmpty()) {
                parts.add(new ReplicationMessage.ShardDelta(shard, delta));
                remainingBytes -= delta.sizeBytes();
                to.lastSentShard = shard;
            }
        }
        parts.sort(Comparator.comparingInt(ReplicationMessage.ShardDelta::shard));
        return parts;
    }

    /**
     * Builds the next delta for a neighbor. Dots whose replacement record was discarded are sent last, as dead dots,
     * together with all live writes that are not acknowledged yet. Otherwise the neighbor could drop a write before it
     * has the one that replaced it.
     */
    private Delta deltaForPendingDots(Neighbor to, int shardNumber, CausalContext pending, int maxBytes) {
        Shard shard = keyspace.shard(shardNumber);
        Delta delta = shard.delta(pending, maxBytes);
        // A delta of less than half the limit has not been cut short.
        int completeBelowBytes = maxBytes / 2;
        if (delta.sizeBytes() >= completeBelowBytes || pending.leq(delta.context())) {
            return delta;
        }
        Delta live = shard.delta(pending.union(to.inFlightDots(shardNumber)), maxBytes);
        return live.sizeBytes() >= completeBelowBytes
                ? delta
                : new Delta(
                        live.writes(),
                        live.replacements(),
                        pending.subtract(live.context()).head(Math.max(1, completeBelowBytes / RUN_BYTES)));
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
