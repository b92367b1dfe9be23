package dev.muster.crdt.replication;

import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Level;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.durable.LogCommit;
import dev.muster.crdt.durable.LogTask;
import dev.muster.crdt.durable.ReplayedLog;
import dev.muster.crdt.keyspace.ExpiringPrefixes;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * The state machine that keeps this node's shards convergent with those of the other members.
 *
 * <p>Each node sends its writes to its links until they are acknowledged; see {@link DeltaRouter} and {@link SendQueue}.
 *
 * <p>In a large cluster, a node also relays what it receives. It does not send a delta back to its origin (BP in Enes
 * et al. 2019), and does not relay what it already had (RR). A member that missed changes is repaired by
 * {@link CrdtAntiEntropy}.
 *
 * <p>Writes never pause, so every wait fixes its target when it begins, and only its own progress extends it (ADR 12).
 *
 * <p>Not thread safe; {@link ReplicatorActor} drives it.
 */
@Pure
public final class Replicator {
    private final NodeId self;
    private final Keyspace keyspace;
    private final CrdtSettings settings;
    private final long retransmitNanos;
    private final ReplicationLimits limits;
    private final JoinTracker join;
    private final MemberAgreement agreement;
    private final ContextQueries queries;
    private final ShardFetches fetches;
    private final DigestChecks digests;
    private final ReplacementCollector replacements;
    private final DeltaRouter router;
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
    private final List<String> warnings = new ArrayList<>();
    private final SlowWaits slowWaits = new SlowWaits(warnings::add);

    /** From the start of a shutdown on, no write counts as acknowledged, because the others may be stopping too. */
    private boolean isStopping;

    /** A closed node sends without gaps, because its queues must become empty while writes keep arriving. */
    private boolean isClosed;

    private final TreeMap<NodeId, Neighbor> neighbors = new TreeMap<>();

    private List<Neighbor> peers = List.of();
    private SortedMap<NodeId, MemberCapabilities> lastMembers = Collections.emptySortedMap();
    /** For each shard, the sequence number of the last local write that has been queued for the peers. */
    private final long[] lastAnnouncedSequences = new long[Key.SHARDS];

    /** Creates a replicator without neighbors. It uses the node's uid as its replica ID. */
    public Replicator(NodeId self, Keyspace keyspace, CrdtSettings settings, RandomGenerator random) {
        this(self, keyspace, settings, random, ReplicationLimits.of(settings));
    }

    Replicator(
            NodeId self, Keyspace keyspace, CrdtSettings settings, RandomGenerator random, ReplicationLimits limits) {
        Duration interval = settings.digestInterval();
        this.self = self;
        this.keyspace = keyspace;
        this.limits = limits;
        this.settings = settings;
        this.retransmitNanos = settings.retransmitAfter().toNanos();
        this.join = new JoinTracker(keyspace);
        this.agreement = new MemberAgreement(self, keyspace, neighbors, join, interval.toNanos());
        this.replacements = new ReplacementCollector(self.uid(), keyspace, limits, interval.toNanos());
        this.router = new DeltaRouter(self, keyspace, neighbors, replacements, settings);
        this.durableWriter = new DurableKeyWriter(self, keyspace, agreement, neighbors, retransmitNanos);
        this.garbageCollector =
                new CrdtGarbageCollector(self, keyspace, agreement, durableWriter, interval, limits.takeoverDelay());
        this.transfers = new DataTransfers(keyspace, join, warnings::add);
        this.handOvers = new HandOverMerger(self.uid(), keyspace, agreement, garbageCollector);
        this.expiry = new KeyExpiry(self.uid(), keyspace);
        this.rights = new BoundedCounterRights(self.uid(), keyspace, garbageCollector, retransmitNanos);
        this.queries = new ContextQueries(keyspace, join, limits, retransmitNanos);
        this.fetches = new ShardFetches(keyspace, neighbors, limits, retransmitNanos);
        this.digests = new DigestChecks(keyspace, agreement, limits, retransmitNanos);
        this.antiEntropy =
                new CrdtAntiEntropy(keyspace, agreement, join, garbageCollector, fetches, digests, settings, random);
        this.quorumRequests = new QuorumRequests(keyspace, fetches, retransmitNanos);
        this.sessionCatchUps = new SessionCatchUps(keyspace, fetches, garbageCollector, retransmitNanos);
    }

    /** Sets the members with which to replicate. The map includes this node as long as it is a member. */
    public void onMembersChanged(long nowNanos, SortedMap<NodeId, MemberCapabilities> members) {
        if (members.equals(lastMembers)) {
            // The set of members is unchanged, but a peer may be reachable again. Compare with the peers only, because
            // a full resynchronization would message every member. Among many, onMembershipEvent picks the one peer.
            if (CrdtAntiEntropy.isFewEnough(neighbors.size())) {
                peers.forEach(peer -> peer.scheduleSummaryNow(nowNanos));
            }
            return;
        }
        lastMembers = new TreeMap<>(members);
        Set<NodeId> nodes = members.keySet();
        neighbors.keySet().retainAll(nodes);
        for (NodeId node : nodes) {
            if (!node.equals(self)) {
                neighbors.computeIfAbsent(
                        node,
                        added -> new Neighbor(
                                added,
                                nowNanos,
                                new SendQueue(keyspace, limits, retransmitNanos, durableWriter::isDurable, nowNanos),
                                new ContextReports(keyspace)));
            }
        }
        Set<NodeId> peerIds = PeerOverlay.selectPeers(self, members);
        neighbors.values().forEach(neighbor -> neighbor.isPeer = peerIds.contains(neighbor.node));
        peers = neighbors.values().stream().filter(neighbor -> neighbor.isPeer).toList();
        router.updateLinks();
        garbageCollector.onMembersChanged(nowNanos, agreement.onMembersChanged(nowNanos));
        antiEntropy.onMembersChanged(nowNanos, neighbors.values());
        join.onMembersChanged(nodes);
        durableWriter.onMembersChanged(members);
        expiry.setPrefixes(members.values().stream()
                .map(MemberCapabilities::expiringPrefixes)
                .reduce(ExpiringPrefixes.NONE, ExpiringPrefixes::union));
        assert !neighbors.containsKey(self) && neighbors.size() == nodes.size() - (nodes.contains(self) ? 1 : 0)
                : self + " has the neighbors " + neighbors.keySet() + " among the members " + nodes;
    }

    /** Notes whether a member is suspected, reachable or leaving. Call it after {@link #onMembersChanged}. */
    public void onMembershipEvent(long nowNanos, MembershipEvent event) {
        Neighbor neighbor = neighbors.get(event.node());
        if (neighbor != null) {
            updateState(nowNanos, neighbor, event);
        } else if (event instanceof MembershipEvent.Leaving && event.node().equals(self)) {
            router.onSelfLeaving();
        }
        router.updateLinks();
    }

    private static void updateState(long nowNanos, Neighbor neighbor, MembershipEvent event) {
        if (event instanceof MembershipEvent.Suspected
                || event instanceof MembershipEvent.Trusted
                || event instanceof MembershipEvent.Unreachable) {
            neighbor.isSuspected = event instanceof MembershipEvent.Suspected;
        }
        if (event instanceof MembershipEvent.Unreachable || event instanceof MembershipEvent.Reachable) {
            neighbor.isUnreachable = event instanceof MembershipEvent.Unreachable;
        }
        if (event instanceof MembershipEvent.Reachable && neighbor.isPeer) {
            neighbor.scheduleSummaryNow(nowNanos);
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
        assert last >= lastAnnouncedSequences[shardNumber]
                : "shard " + shardNumber + " ends at " + last + " after announcing "
                        + lastAnnouncedSequences[shardNumber];
        if (last > lastAnnouncedSequences[shardNumber]) {
            CausalContext written = CausalContext.of(self.uid(), lastAnnouncedSequences[shardNumber] + 1, last);
            router.route(shardNumber, written);
            if (isStopping) {
                for (Neighbor peer : peers) {
                    peer.queue.addPending(shardNumber, written);
                    peer.queue.skipGap();
                }
            }
            garbageCollector.onLocalWrite(shardNumber, written);
            lastAnnouncedSequences[shardNumber] = last;
        }
    }

    /** Sends pending deltas, retransmissions and due summaries. Call it once per flush interval while there is work. */
    public List<AddressedMessage> tick(long nowNanos) {
        List<AddressedMessage> outgoing = new ArrayList<>();
        boolean hadJoined = join.hasJoined();
        join.tick(neighbors.values(), agreement.isMembershipStable(nowNanos));
        if (!hadJoined && join.hasJoined()) {
            router.onJoined();
        }
        durableWriter.tick(nowNanos, outgoing).forEach(this::onMerged);
        if (!isStopping && lastMembers.containsKey(self) && agreement.isMembershipStable(nowNanos)) {
            maintainData(nowNanos);
        }
        boolean isCollectionDue = garbageCollector.isDue(nowNanos);
        garbageCollector.tick(nowNanos, neighbors.values()).forEach(this::onLocalWrite);
        antiEntropy.beginTick(
                nowNanos, neighbors.values(), durableWriter.awaitsAgreement() || sessionCatchUps.isWaiting());
        for (Neighbor neighbor : neighbors.values()) {
            neighbor.queue.checkTimeout(nowNanos);
            sendDueBatches(nowNanos, neighbor, outgoing);
            antiEntropy.tick(nowNanos, neighbor, durableWriter.isRestoring(), outgoing);
        }
        if (isCollectionDue) {
            replacements.collect(nowNanos, neighbors.values());
        }
        replacements.shortenOwnRecords(neighbors.values());
        boolean isDataAwaited = !join.hasJoined() || quorumRequests.isWaiting() || transfers.isWaiting();
        fetches.tick(nowNanos, router.isRelaying() && !isDataAwaited, outgoing);
        digests.tick(nowNanos, neighbors.values(), outgoing);
        quorumRequests.tick(nowNanos, neighbors.values(), outgoing);
        rights.tick(
                nowNanos,
                neighbors.values(),
                (donor, shard) -> {
                    router.sendDirectly(donor, shard);
                    sendDueBatches(nowNanos, donor, outgoing);
                },
                outgoing);
        sessionCatchUps.tick(nowNanos, neighbors.values(), outgoing);
        durableWriter.exchangePersistMessages(nowNanos, outgoing);
        finishedTransfers.addAll(transfers.tick(nowNanos, peers, neighbors.keySet()));
        slowWaits.tick(nowNanos, this::reportWaits);
        queries.tick(nowNanos, neighbors.values(), outgoing);
        return outgoing;
    }

    /**
     * Returns for how long ticks would do nothing but send summaries, unless a write, a request, a message or a
     * membership event arrives: zero if there is work, and {@link Long#MAX_VALUE} if there never will be. Call it after
     * a tick, while no request is pending. A simulation that can see that all replicas are equal skips those ticks.
     */
    public long idleNanos(long nowNanos) {
        if (!neighbors.values().stream().allMatch(Neighbor::isIdle) || !digests.isIdle() || !durableWriter.isIdle()) {
            return 0;
        }
        long collectorNanos = garbageCollector.idleNanos(nowNanos);
        return agreement.isFirstMember() ? Math.min(collectorNanos, expiry.idleNanos(nowNanos)) : collectorNanos;
    }

    private void reportWaits(SlowWaits waits) {
        join.reportWaits(neighbors.values(), waits);
        transfers.reportWaits(waits);
        quorumRequests.reportWaits(neighbors.values(), waits);
        durableWriter.reportWaits(waits);
        if (antiEntropy.needsAgreement()) {
            agreement.reportWaits(waits);
        }
    }

    /** Returns the warnings about slow waits and lost data that have arisen since the previous call. */
    public List<String> drainWarnings() {
        List<String> drained = List.copyOf(warnings);
        warnings.clear();
        return drained;
    }

    /** Queues dots that came from the log or a hand-over, and any local writes that merging them took. */
    private void onMerged(int shardNumber, CausalContext dots) {
        router.route(shardNumber, dots);
        garbageCollector.onDataChanged();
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
        if (!agreement.isFirstMember() || durableWriter.isRestoring()) {
            return;
        }
        if (isDue && agreement.areAllInSync(nowNanos)) {
            handOvers.mergePosted(nowNanos, this::onMerged);
        }
        // A key only looks unchanged to a node that does not hear from its writer.
        if (areAllReachable
                && garbageCollector.settledReplicas() != null
                && peers.stream().noneMatch(peer -> peer.queue.isStalled())) {
            expiry.tick(nowNanos).forEach(this::onLocalWrite);
        }
    }

    /** Members that are not peers report nothing, so they get the time to be found unreachable instead. */
    private CausalContext selectAcknowledged(int shard, CausalContext dots) {
        CausalContext held = durableWriter.withoutUnstored(shard, dots);
        for (Neighbor peer : peers) {
            held = held.intersect(peer.queue.heldDots(shard));
        }
        return peers.size() < neighbors.size() ? replacements.retainedLongEnough(shard, held) : held;
    }

    /** Starts waiting until data has moved. {@link #drainOutcomes} returns the outcome. */
    public void requestTransfer(long nowNanos, long requestId, DataTransfers.Goal goal, Duration timeout) {
        transfers.add(nowNanos, requestId, goal, timeout);
    }

    /** Returns the outcomes of the hand-overs that were merged since the previous call. */
    public List<HandOverReport> drainHandOverReports() {
        return handOvers.drainReports();
    }

    /** Returns whether each member is leaving, has all of this node's writes, or is reachable through relays. */
    public boolean areOwnWritesDelivered() {
        List<CausalContext> written = ownWrites();
        return neighbors.values().stream()
                .allMatch(neighbor -> neighbor.isLeaving
                        || (neighbor.isPeer ? neighbor.queue.holds(written) : !neighbor.isUnreachable));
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
            durableWriter.findRemoteWriter().ifPresent(router::sendDirectly);
            return;
        }
        List<CausalContext> written = new ArrayList<>(Key.SHARDS);
        for (long last : lastAnnouncedSequences) {
            written.add(last == 0 ? CausalContext.EMPTY : CausalContext.of(self.uid(), 1, last));
        }
        if (level.needed(neighbors.size() + 1) > 1) {
            neighbors.values().forEach(router::sendDirectly);
        }
        quorumRequests.addFlush(nowNanos, requestId, level, nowNanos + timeout.toNanos(), written, neighbors.values());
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
        isClosed = true;
        releaseRights();
        peers.forEach(router::sendDirectly);
        durableWriter.beginFinalCommit();
        List<AddressedMessage> outgoing = new ArrayList<>();
        neighbors
                .values()
                .forEach(neighbor ->
                        send(neighbor, neighbor.queue.takeBatches(nowNanos, settings.bufferBytes()), outgoing));
        return outgoing;
    }

    /**
     * Returns whether every neighbor has acknowledged all pending deltas and this node has nothing left to store in the
     * log.
     */
    public boolean isFullyDrained() {
        return durableWriter.isFinalCommitStored()
                && neighbors.values().stream().allMatch(neighbor -> neighbor.queue.isEmpty());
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
            if (neighbor.queue.onAck(nowNanos, ack.batchId())) {
                neighbor.nextSummaryNanos = nowNanos;
            }
        } else if (message instanceof ReplicationMessage.RightsRequest rightsRequest) {
            onRightsRequest(neighbor, rightsRequest);
        } else if (message instanceof ReplicationMessage.ContextQuery query) {
            queries.onQuery(neighbor, query, outgoing);
        } else if (message instanceof ReplicationMessage.BatchQuery query) {
            queries.onBatchQuery(neighbor, query, outgoing);
        } else if (message instanceof ReplicationMessage.BatchReply batch) {
            queries.onBatchReply(nowNanos, neighbor, batch);
        } else if (message instanceof ReplicationMessage.ContextReply reply) {
            quorumRequests.onContextReply(nowNanos, neighbor, reply, outgoing);
            durableWriter.onContextReply(from, reply);
        } else if (message instanceof ReplicationMessage.PersistRequest persistRequest) {
            durableWriter.onPersistRequest(from, persistRequest);
            durableWriter.exchangePersistMessages(nowNanos, outgoing);
        } else if (message instanceof ReplicationMessage.PersistAck persistAck) {
            durableWriter.pendingFlushes().onPersisted(persistAck.requestId());
            durableWriter.exchangePersistMessages(nowNanos, outgoing);
        } else if (message instanceof ReplicationMessage.StoredQuery) {
            durableWriter.onStoredQuery(from, outgoing);
        } else if (message instanceof ReplicationMessage.StoredReply stored) {
            durableWriter.onStoredReply(stored);
            garbageCollector.onDataChanged();
        } else {
            onRepairMessage(nowNanos, neighbor, message, outgoing);
        }
        sendDueBatches(nowNanos, neighbor, outgoing);
        if (router.isRelaying()) {
            router.links().forEach(link -> sendDueBatches(nowNanos, link, outgoing));
        }
        return outgoing;
    }

    /** Returns the time until a tick would send changes that wait for the end of a gap, if there are any. */
    public OptionalLong nanosUntilHeldChanges(long nowNanos) {
        return router.links().stream()
                .mapToLong(link -> link.queue.heldNanos(nowNanos))
                .filter(nanos -> nanos > 0)
                .min();
    }

    /** The rights bypass the tree, because the neighbor would otherwise repeat its request and get more each time. */
    private void onRightsRequest(Neighbor from, ReplicationMessage.RightsRequest request) {
        int shard = rights.onRightsRequest(from.node, request);
        if (router.isRelaying()) {
            onLocalWrite(shard);
            router.sendDirectly(from, shard);
        }
    }

    private void sendDueBatches(long nowNanos, Neighbor to, List<AddressedMessage> outgoing) {
        if (isClosed || to.queue.heldNanos(nowNanos) == 0) {
            send(to, to.queue.takeBatches(nowNanos), outgoing);
        }
    }

    private void onRepairMessage(
            long nowNanos, Neighbor from, ReplicationMessage message, List<AddressedMessage> outgoing) {
        if (message instanceof ReplicationMessage.Summary summary) {
            antiEntropy.onSummary(nowNanos, from, summary, durableWriter.isRestoring(), outgoing);
        } else if (message instanceof ReplicationMessage.ShardHashes hashes) {
            antiEntropy.onShardHashes(nowNanos, from, hashes, outgoing);
        } else if (message instanceof ReplicationMessage.FetchMissing fetch) {
            fetches.onFetchMissing(nowNanos, from, fetch);
        } else if (message instanceof ReplicationMessage.CancelFetch cancel && !isStopping) {
            // A stopping node goes on, because it may be gone before it is asked again.
            from.queue.cancelTransfer(cancel.shard());
        } else if (message instanceof ReplicationMessage.DigestQuery query) {
            digests.onQuery(from, query, outgoing);
        } else if (message instanceof ReplicationMessage.DigestReply reply) {
            digests.onReply(nowNanos, from, reply, outgoing);
        } else if (message instanceof ReplicationMessage.DigestMismatch mismatch) {
            from.queue.addSweep(mismatch.shard());
        }
    }

    public long unacknowledgedBytes() {
        return neighbors.values().stream()
                .mapToLong(neighbor -> neighbor.queue.inFlightBytes())
                .sum();
    }

    private void onDeltas(
            long nowNanos, Neighbor from, ReplicationMessage.Deltas deltas, List<AddressedMessage> outgoing) {
        for (ReplicationMessage.ShardDelta shardDelta : deltas.parts()) {
            CausalContext notToRelay = router.isRelaying() ? findOldDots(shardDelta.shard()) : CausalContext.EMPTY;
            CausalContext dots = shardDelta.delta().context();
            fetches.onDelta(nowNanos, from, shardDelta.shard(), shardDelta.delta());
            keyspace.join(shardDelta.shard(), shardDelta.delta());
            assert dots.leq(keyspace.shard(shardDelta.shard()).context())
                    : "acknowledging " + dots + " with only "
                            + keyspace.shard(shardDelta.shard()).context();
            from.queue.markSeen(shardDelta.shard(), dots);
            if (router.isRelaying()) {
                router.route(shardDelta.shard(), dots.subtract(notToRelay));
            }
        }
        garbageCollector.onDataChanged();
        outgoing.add(new AddressedMessage(from.node, new ReplicationMessage.Ack(deltas.batchId())));
    }

    /** Returns the dots that this node has. While it joins, those that it is fetching are old to the others too. */
    private CausalContext findOldDots(int shard) {
        CausalContext dots = keyspace.shard(shard).context();
        for (Neighbor peer : join.hasJoined() ? List.<Neighbor>of() : peers) {
            ContextReports.Report awaited = peer.reports.awaited(shard);
            dots = awaited == null ? dots : dots.union(awaited.context().filled());
        }
        return dots;
    }

    private static void send(Neighbor to, List<ReplicationMessage.Deltas> batches, List<AddressedMessage> outgoing) {
        batches.forEach(batch -> outgoing.add(new AddressedMessage(to.node, batch)));
    }
}
