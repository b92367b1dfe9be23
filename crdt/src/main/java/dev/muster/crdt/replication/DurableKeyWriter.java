package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.durable.DurableKeyPrefixes;
import dev.muster.crdt.durable.LogCommit;
import dev.muster.crdt.durable.LogCommitPlanner;
import dev.muster.crdt.durable.LogTask;
import dev.muster.crdt.durable.ReplayedLog;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the durable keys in the store. One member writes for all: the first of those that have durable keys (ADR 27).
 *
 * <pre>
 *   CLOSED --is the writer--&gt; OPENING --has the fence--&gt; MERGING --all have answered, and are level--&gt; WRITING
 *      ^------------------------ the log fails, or another member becomes the writer ---------------------'
 * </pre>
 *
 * <p>The log may have writes of departed replicas that no member has. Nobody may take over their counters or forget a reset before these
 * are merged, so a new writer is not level with anybody until then; see {@link #isRestoring}.
 *
 * <p>Not thread safe: the replicator owns it.
 */
final class DurableKeyWriter {
    /** How long changes are collected while nobody waits for them. */
    private static final long WRITE_BEHIND_NANOS = Duration.ofMillis(100).toNanos();

    private static final int MAX_BACKOFF_DOUBLINGS = 4;

    private final NodeId self;
    private final Keyspace keyspace;
    private final CrdtGarbageCollector garbageCollector;
    private final SortedMap<NodeId, Neighbor> neighbors;
    private final long retransmitNanos;
    private final DurableFlushes flushes;

    /** The members that have durable keys. */
    private final TreeSet<NodeId> durableMembers = new TreeSet<>();

    private DurableKeyPrefixes prefixes = DurableKeyPrefixes.NONE;
    /** The latest question of each of them, until it is answered. */
    private final SortedMap<NodeId, PendingPersist> persistRequests = new TreeMap<>();

    private State state = Idle.CLOSED;
    /** Whether this node has merged the log since it became the writer. */
    private boolean hasMerged;
    /** Whether the log is at work, perhaps for an earlier state. */
    private boolean isLogTaskRunning;

    private int consecutiveFailures;
    private long reopenAtNanos;
    /** Below the numbers of {@link ContextQueries}. */
    private long lastChallengeId = -Key.SHARDS;

    private Map<Integer, CausalContext> contextsAtClose = Map.of();

    private record PendingPersist(long requestId, Map<Integer, CausalContext> dots) {}

    private sealed interface State {}

    private enum Idle implements State {
        CLOSED,
        OPENING
    }

    /** Each neighbor has to answer a question put after the fence was taken. Nobody answers a node that was removed unawares. */
    private static final class Merging implements State {
        final ReplayedLog replayed;
        final SortedSet<NodeId> respondents = new TreeSet<>();
        long nextChallengeNanos;

        Merging(long nowNanos, ReplayedLog replayed) {
            this.replayed = replayed;
            this.nextChallengeNanos = nowNanos;
        }
    }

    private static final class Writing implements State {
        final LogCommitPlanner planner;

        @Nullable
        LogCommit pendingCommit;

        long nextCommitNanos;

        Writing(long nowNanos, LogCommitPlanner planner) {
            this.planner = planner;
            this.nextCommitNanos = nowNanos;
        }
    }

    /** Follows the neighbors as the replicator changes them. */
    DurableKeyWriter(
            NodeId self,
            Keyspace keyspace,
            CrdtGarbageCollector garbageCollector,
            SortedMap<NodeId, Neighbor> neighbors,
            long retransmitNanos) {
        this.self = self;
        this.keyspace = keyspace;
        this.garbageCollector = garbageCollector;
        this.neighbors = neighbors;
        this.retransmitNanos = retransmitNanos;
        this.flushes = new DurableFlushes(retransmitNanos);
    }

    DurableFlushes flushes() {
        return flushes;
    }

    void onMembersChanged(SortedMap<NodeId, MemberCapabilities> members) {
        durableMembers.clear();
        prefixes = DurableKeyPrefixes.NONE;
        members.forEach((node, capabilities) -> {
            if (!capabilities.durablePrefixes().isEmpty()) {
                durableMembers.add(node);
                prefixes = prefixes.union(capabilities.durablePrefixes());
            }
        });
        persistRequests.keySet().retainAll(durableMembers);
        if (!isLogWriter()) {
            state = Idle.CLOSED;
            hasMerged = false;
        }
    }

    private boolean isLogWriter() {
        return !durableMembers.isEmpty() && durableMembers.first().equals(self);
    }

    /** Whether this node must not tell what it has of departed replicas, as the log may have more. */
    boolean isRestoring() {
        return isLogWriter() && !hasMerged;
    }

    /** Nor does a writer take anything over while the members change: a node that ends may see all others go. */
    boolean blocksReplicaRetirement(long nowNanos) {
        return isRestoring() || (isLogWriter() && !garbageCollector.isMembershipStable(nowNanos));
    }

    /** Merges the log if it is time to. Returns the dots that it has brought, by shard. */
    SortedMap<Integer, CausalContext> tick(long nowNanos, List<AddressedMessage> outgoing) {
        flushes.expireOverdue(nowNanos);
        if (state instanceof Merging merging) {
            sendMembershipChallenges(nowNanos, merging, outgoing);
            if (merging.respondents.containsAll(neighbors.keySet())
                    && garbageCollector.isMembershipStable(nowNanos)
                    && garbageCollector.areAllInSync(neighbors.values())
                    && merging.replayed.isAheadOnlyForDepartedReplicas(keyspace, garbageCollector.memberUids())) {
                state = new Writing(nowNanos, new LogCommitPlanner(keyspace, merging.replayed));
                hasMerged = true;
                return merging.replayed.mergeInto(keyspace, self.uid());
            }
        }
        return Collections.emptySortedMap();
    }

    private void sendMembershipChallenges(long nowNanos, Merging merging, List<AddressedMessage> outgoing) {
        if (nowNanos - merging.nextChallengeNanos >= 0) {
            merging.nextChallengeNanos = nowNanos + retransmitNanos;
            neighbors.keySet().stream()
                    .filter(node -> !merging.respondents.contains(node))
                    .forEach(node -> outgoing.add(
                            new AddressedMessage(node, new ReplicationMessage.ContextQuery(lastChallengeId, 0))));
        }
    }

    void onContextReply(NodeId from, ReplicationMessage.ContextReply reply) {
        if (state instanceof Merging merging && reply.queryId() == lastChallengeId) {
            merging.respondents.add(from);
        }
    }

    void onPersistRequest(NodeId from, ReplicationMessage.PersistRequest request) {
        if (durableMembers.contains(from)) {
            Map<Integer, CausalContext> dots = new TreeMap<>();
            for (int shard = 0; shard < Key.SHARDS; shard++) {
                long last = request.lastSequences().get(shard);
                if (last > 0) {
                    dots.put(shard, CausalContext.of(from.uid(), 1, last));
                }
            }
            persistRequests.merge(
                    from,
                    new PendingPersist(request.requestId(), dots),
                    (pendingRequest, other) -> pendingRequest.requestId > other.requestId ? pendingRequest : other);
        }
    }

    /** Answers those whose writes are stored, and asks the writer about this node's. */
    void exchangePersistMessages(long nowNanos, List<AddressedMessage> outgoing) {
        acknowledgeStoredRequests(outgoing);
        ReplicationMessage.PersistRequest request =
                durableMembers.isEmpty() ? null : flushes.nextPersistRequest(nowNanos);
        if (request != null && isLogWriter()) {
            onPersistRequest(self, request);
            acknowledgeStoredRequests(outgoing);
        } else if (request != null) {
            outgoing.add(new AddressedMessage(durableMembers.first(), request));
        }
    }

    private void acknowledgeStoredRequests(List<AddressedMessage> outgoing) {
        persistRequests.entrySet().removeIf(entry -> {
            if (!isStored(entry.getValue().dots)) {
                return false;
            }
            if (entry.getKey().equals(self)) {
                flushes.onPersisted(entry.getValue().requestId);
            } else {
                outgoing.add(new AddressedMessage(
                        entry.getKey(), new ReplicationMessage.PersistAck(entry.getValue().requestId)));
            }
            return true;
        });
    }

    private boolean isStored(Map<Integer, CausalContext> dots) {
        return state instanceof Writing writing
                && writing.planner.coversPrefixes(prefixes)
                && dots.entrySet().stream()
                        .allMatch(part -> part.getValue().leq(writing.planner.storedContext(part.getKey())));
    }

    /** What the log is to do now; null if nothing. */
    @Nullable
    LogTask nextLogTask(long nowNanos) {
        if (isLogTaskRunning || !isLogWriter()) {
            return null;
        }
        LogTask task = null;
        if (state instanceof Writing writing) {
            task = nextAppendTask(nowNanos, writing);
        } else if (state == Idle.CLOSED
                && garbageCollector.isMembershipStable(nowNanos)
                && (consecutiveFailures == 0 || nowNanos - reopenAtNanos >= 0)) {
            state = Idle.OPENING;
            task = new LogTask.Open();
        }
        isLogTaskRunning = task != null;
        return task;
    }

    private @Nullable LogTask nextAppendTask(long nowNanos, Writing writing) {
        if (writing.pendingCommit == null) {
            Set<Integer> awaitedShards = findAwaitedShards(writing.planner);
            if (!awaitedShards.isEmpty() || nowNanos - writing.nextCommitNanos >= 0) {
                writing.nextCommitNanos = nowNanos + WRITE_BEHIND_NANOS;
                writing.pendingCommit = writing.planner.nextCommit(prefixes, awaitedShards);
            }
        }
        LogCommit commit = writing.pendingCommit;
        return commit != null && confirmSeenByNonDurableMembers(commit) ? new LogTask.Append(commit) : null;
    }

    /** The shards with dots that somebody waits for, and that are here but not in the log. */
    private Set<Integer> findAwaitedShards(LogCommitPlanner planner) {
        Set<Integer> awaitedShards = new TreeSet<>();
        BiConsumer<Integer, CausalContext> check = (shard, dots) -> {
            if (!dots.leq(planner.storedContext(shard))
                    && dots.leq(keyspace.shard(shard).context())) {
                awaitedShards.add(shard);
            }
        };
        persistRequests.values().forEach(pendingRequest -> pendingRequest.dots.forEach(check));
        contextsAtClose.forEach(check);
        return awaitedShards;
    }

    /** Such members may be the only ones left, and take counters over without a look at the log. So it is never ahead of them. */
    private boolean confirmSeenByNonDurableMembers(LogCommit commit) {
        boolean isSeenByAll = true;
        for (Neighbor neighbor : neighbors.values()) {
            if (!durableMembers.contains(neighbor.node)) {
                for (Map.Entry<Integer, CausalContext> part : commit.contexts().entrySet()) {
                    if (!part.getValue().leq(neighbor.seenDots(part.getKey()))) {
                        neighbor.shardsToQuery.set(part.getKey());
                        isSeenByAll = false;
                    }
                }
            }
        }
        return isSeenByAll;
    }

    void onLogOpened(long nowNanos, ReplayedLog replayed) {
        isLogTaskRunning = false;
        if (state == Idle.OPENING) {
            lastChallengeId--;
            state = new Merging(nowNanos, replayed);
        }
    }

    void onLogAppended(LogCommit commit) {
        isLogTaskRunning = false;
        consecutiveFailures = 0;
        if (state instanceof Writing writing) {
            writing.planner.onCommitted(commit);
            writing.pendingCommit = null;
        }
    }

    /** Nobody knows what the log has now, so it is read again. */
    void onLogFailed(long nowNanos) {
        isLogTaskRunning = false;
        state = Idle.CLOSED;
        reopenAtNanos = nowNanos + (retransmitNanos << Math.min(MAX_BACKOFF_DOUBLINGS, consecutiveFailures++));
    }

    /** All that is here now is to be stored at once. */
    void beginFinalCommit() {
        contextsAtClose = new TreeMap<>();
        for (int shard = 0; shard < Key.SHARDS; shard++) {
            contextsAtClose.put(shard, keyspace.shard(shard).context());
        }
    }

    boolean isFinalCommitStored() {
        return !(state instanceof Writing) || contextsAtClose.isEmpty() || isStored(contextsAtClose);
    }
}
