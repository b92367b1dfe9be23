package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.durable.DurableKeyPrefixes;
import dev.muster.crdt.durable.LogCommit;
import dev.muster.crdt.durable.LogCommitPlanner;
import dev.muster.crdt.durable.LogTask;
import dev.muster.crdt.durable.ReplayedLog;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.NodeId;
import dev.muster.membership.retry.Backoff;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the durable keys in the store. One member, the <em>log writer</em>, writes for the whole cluster: the first in
 * node order among the members that have durable keys (ADR 27).
 *
 * <pre>
 * CLOSED --becomes the writer--&gt; OPENING --has the fence--&gt; MERGING --all replied and are in sync--&gt; WRITING
 *    ^------------------------- the log fails, or another member becomes the writer ---------------------'
 * </pre>
 *
 * <p>The log can contain writes of departed replicas that no member has. Their counters must not be taken over, nor
 * resets discarded, before those writes are merged. A new writer's summaries therefore match nothing until then,
 * which keeps the members from being in sync; see {@link #isRestoring}.
 *
 * <p>A member hands over only its own writes, so it must keep track of them until the log has them. The other members with
 * durable keys therefore ask the writer once a second how far it has got, as long as they have such writes.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class DurableKeyWriter {
    /** How long changes are batched when no flush is waiting for them. */
    private static final long WRITE_BEHIND_NANOS = Duration.ofMillis(100).toNanos();

    private static final long STORED_QUERY_NANOS = Duration.ofSeconds(1).toNanos();
    private static final int MAX_BACKOFF_DOUBLINGS = 4;

    private final NodeId self;
    private final Keyspace keyspace;
    private final MemberAgreement agreement;
    private final SortedMap<NodeId, Neighbor> neighbors;
    private final long retransmitNanos;
    private final DurableFlushes flushes;

    private final TreeSet<NodeId> durableMembers = new TreeSet<>();

    private DurableKeyPrefixes prefixes = DurableKeyPrefixes.NONE;
    /** The latest unacknowledged persist request of each member that has durable keys. */
    private final SortedMap<NodeId, PendingPersist> persistRequests = new TreeMap<>();

    private State state = Idle.CLOSED;
    /** Whether this node has merged the log since it became the writer. */
    private boolean hasMerged;
    /** Whether a log task is in progress. It may have been started in an earlier state. */
    private boolean isLogTaskRunning;

    private int consecutiveFailures;
    private long reopenAtNanos;
    /** Challenge IDs count down from here, so that they do not collide with the IDs of {@link ContextQueries}. */
    private long lastChallengeId = ContextQueries.MIN_QUERY_ID;

    private Map<Integer, CausalContext> contextsAtClose = Map.of();

    /** For each shard, the sequence number up to which another log writer has covered this node's writes. */
    private final long[] lastStoredSequences = new long[Key.SHARDS];

    private OptionalLong lastStoredQueryNanos = OptionalLong.empty();

    private record PendingPersist(long requestId, Map<Integer, CausalContext> dots) {}

    private sealed interface State {}

    private enum Idle implements State {
        CLOSED,
        OPENING
    }

    /**
     * The state in which every neighbor must reply to a challenge sent after the fence was acquired. This stops a node
     * that was removed without noticing, because members ignore its messages.
     */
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

    /** Creates a writer that shares the replicator's live map of neighbors. */
    DurableKeyWriter(
            NodeId self,
            Keyspace keyspace,
            MemberAgreement agreement,
            SortedMap<NodeId, Neighbor> neighbors,
            long retransmitNanos) {
        this.self = self;
        this.keyspace = keyspace;
        this.agreement = agreement;
        this.neighbors = neighbors;
        this.retransmitNanos = retransmitNanos;
        this.flushes = new DurableFlushes(retransmitNanos);
    }

    DurableFlushes pendingFlushes() {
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
        assert isConsistent() : describeState();
    }

    boolean isDurable(Key key) {
        return prefixes.matches(key);
    }

    private boolean isLogWriter() {
        return !durableMembers.isEmpty() && durableMembers.first().equals(self);
    }

    /**
     * Returns whether this node is the writer but has not merged the log yet. No member may be in sync with it
     * then, because
     * the log may have more writes of departed replicas.
     */
    boolean isRestoring() {
        return isLogWriter() && !hasMerged;
    }

    /** Returns whether this node is the writer, and cannot use the log before all members are in sync with it. */
    boolean awaitsAgreement() {
        return isLogWriter() && !(state instanceof Writing);
    }

    /**
     * Returns whether departed replicas must not be retired now. That also holds for a writer while the membership is
     * changing, because a stopping node may see all other members disappear.
     */
    boolean blocksReplicaRetirement(long nowNanos) {
        return isRestoring() || (isLogWriter() && !agreement.isMembershipStable(nowNanos));
    }

    /** Merges the log into the keyspace once that is safe, and returns the restored dots by shard. */
    SortedMap<Integer, CausalContext> tick(long nowNanos, List<AddressedMessage> outgoing) {
        flushes.expireOverdue(nowNanos);
        sendStoredQuery(nowNanos, outgoing);
        if (state instanceof Merging merging) {
            sendMembershipChallenges(nowNanos, merging, outgoing);
            if (merging.respondents.containsAll(neighbors.keySet())
                    && agreement.isMembershipStable(nowNanos)
                    && agreement.areAllInSync(nowNanos)
                    && merging.replayed.isAheadOnlyForDepartedReplicas(keyspace, agreement.memberUids())) {
                state = new Writing(nowNanos, new LogCommitPlanner(keyspace, merging.replayed));
                hasMerged = true;
                assert isConsistent() : describeState();
                neighbors.values().forEach(neighbor -> neighbor.scheduleSummaryNow(nowNanos));
                return merging.replayed.mergeInto(keyspace, self.uid());
            }
        }
        return Collections.emptySortedMap();
    }

    private void sendStoredQuery(long nowNanos, List<AddressedMessage> outgoing) {
        if ((lastStoredQueryNanos.isEmpty() || nowNanos - lastStoredQueryNanos.getAsLong() >= STORED_QUERY_NANOS)
                && awaitsRemoteWriter()) {
            lastStoredQueryNanos = OptionalLong.of(nowNanos);
            outgoing.add(new AddressedMessage(durableMembers.first(), new ReplicationMessage.StoredQuery()));
        }
    }

    private boolean awaitsRemoteWriter() {
        return durableMembers.contains(self)
                && !isLogWriter()
                && IntStream.range(0, Key.SHARDS)
                        .anyMatch(
                                shard -> keyspace.shard(shard).context().last(self.uid()) > lastStoredSequences[shard]);
    }

    void onStoredQuery(NodeId from, List<AddressedMessage> outgoing) {
        if (state instanceof Writing writing && writing.planner.coversPrefixes(prefixes)) {
            List<Long> lastSequences = IntStream.range(0, Key.SHARDS)
                    .mapToObj(shard ->
                            writing.planner.coveredContext(shard).by(from.uid()).head(1))
                    .map(run -> run.contains(new Dot(from.uid(), 1)) ? run.last(from.uid()) : 0)
                    .toList();
            outgoing.add(new AddressedMessage(from, new ReplicationMessage.StoredReply(lastSequences)));
        }
    }

    void onStoredReply(ReplicationMessage.StoredReply reply) {
        Arrays.setAll(
                lastStoredSequences,
                shard -> Math.max(
                        lastStoredSequences[shard], reply.lastSequences().get(shard)));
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

    /** Returns the log writer, unless it is this node or there is none. */
    Optional<Neighbor> findRemoteWriter() {
        return durableMembers.isEmpty() ? Optional.empty() : Optional.ofNullable(neighbors.get(durableMembers.first()));
    }

    /**
     * Acknowledges the persist requests whose writes are stored, and sends this node's own request to the log writer.
     */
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

    /** Returns the next operation to perform on the log, or null if there is none. */
    @Nullable
    LogTask nextLogTask(long nowNanos) {
        if (isLogTaskRunning || !isLogWriter()) {
            return null;
        }
        LogTask task = null;
        if (state instanceof Writing writing) {
            task = nextAppendTask(nowNanos, writing);
        } else if (state == Idle.CLOSED
                && agreement.isMembershipStable(nowNanos)
                && (consecutiveFailures == 0 || nowNanos - reopenAtNanos >= 0)) {
            state = Idle.OPENING;
            task = new LogTask.Open();
        }
        isLogTaskRunning = task != null;
        assert isConsistent() : describeState();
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

    /** Returns the shards with awaited dots that have arrived on this node but are not in the log yet. */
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

    /**
     * Returns whether all members without durable keys have received the commit's changes, and schedules context
     * queries to those that may not have. The log must never be ahead of such members: they could be the only
     * survivors, and would take over counters without reading the log.
     */
    private boolean confirmSeenByNonDurableMembers(LogCommit commit) {
        boolean isSeenByAll = true;
        for (Neighbor neighbor : neighbors.values()) {
            if (!durableMembers.contains(neighbor.node)) {
                for (Map.Entry<Integer, CausalContext> part : commit.contexts().entrySet()) {
                    if (!part.getValue().leq(neighbor.queue.heldDots(part.getKey()))) {
                        neighbor.reports.shardsToQuery.set(part.getKey());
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
        assert isConsistent() : describeState();
    }

    void onLogAppended(LogCommit commit) {
        isLogTaskRunning = false;
        consecutiveFailures = 0;
        if (state instanceof Writing writing) {
            writing.planner.onCommitted(commit);
            writing.pendingCommit = null;
        }
        assert isConsistent() : describeState();
    }

    /** Closes the log and schedules reopening it with backoff, because its contents are unknown after a failure. */
    void onLogFailed(long nowNanos) {
        isLogTaskRunning = false;
        state = Idle.CLOSED;
        reopenAtNanos = nowNanos
                + Backoff.doubling(retransmitNanos, MAX_BACKOFF_DOUBLINGS)
                        .forStore()
                        .delayNanos(++consecutiveFailures);
        assert isConsistent() : describeState();
    }

    /** Only the log writer uses the log, and it appends only after it has merged what the log contained. */
    private boolean isConsistent() {
        return (isLogWriter() || (state == Idle.CLOSED && !hasMerged))
                && (state != Idle.OPENING || isLogTaskRunning)
                && (!(state instanceof Writing) || hasMerged);
    }

    private String describeState() {
        return self + " of " + durableMembers + " is " + state + ", hasMerged=" + hasMerged + ", isLogTaskRunning="
                + isLogTaskRunning;
    }

    void reportWaits(SlowWaits waits) {
        if (state instanceof Merging merging) {
            List<NodeId> awaited = neighbors.values().stream()
                    .filter(neighbor -> !merging.respondents.contains(neighbor.node)
                            || !agreement.isInSync(neighbor)
                            || !neighbor.reports.awaitedShards().isEmpty())
                    .map(neighbor -> neighbor.node)
                    .toList();
            waits.add(this, "the members " + awaited + " before it can store the durable keys");
        } else if (isRestoring()) {
            waits.add(this, "the store to return the log of the durable keys");
        }
        if (!durableMembers.isEmpty()) {
            flushes.oldestRequestId()
                    .ifPresent(id -> waits.add(id, "the member [" + durableMembers.first() + "] to store its writes"));
        }
    }

    /** Requests that everything currently in the keyspace is stored without the write-behind delay. */
    void beginFinalCommit() {
        contextsAtClose = new TreeMap<>();
        for (int shard = 0; shard < Key.SHARDS; shard++) {
            contextsAtClose.put(shard, keyspace.shard(shard).context());
        }
    }

    boolean isFinalCommitStored() {
        return !(state instanceof Writing) || contextsAtClose.isEmpty() || isStored(contextsAtClose);
    }

    /** Returns the dots without those that the log may lack. Only the log writer can judge the dots of other replicas. */
    CausalContext withoutUnstored(int shard, CausalContext dots) {
        if (!durableMembers.contains(self)) {
            return dots;
        } else if (!isLogWriter()) {
            long last = dots.last(self.uid());
            return last <= lastStoredSequences[shard]
                    ? dots
                    : dots.subtract(CausalContext.of(self.uid(), lastStoredSequences[shard] + 1, last));
        }
        return state instanceof Writing writing
                ? dots.intersect(writing.planner.coveredContext(shard))
                : CausalContext.EMPTY;
    }

    /** Returns whether the log may lack these writes to a durable key. */
    boolean hasYetToStore(Key key, CausalContext dots) {
        return isDurable(key) && !dots.leq(withoutUnstored(key.shard(), dots));
    }

    /** Returns whether this node has nothing to do with the log until the data or the membership changes. */
    boolean isIdle() {
        return (!isLogWriter() && !awaitsRemoteWriter())
                || (state instanceof Writing writing
                        && writing.pendingCommit == null
                        && persistRequests.isEmpty()
                        && IntStream.range(0, Key.SHARDS)
                                .allMatch(shard ->
                                        keyspace.shard(shard).context().leq(writing.planner.coveredContext(shard))));
    }

    /** Returns whether this node is the log writer, and has stored these dots of each shard. */
    boolean hasStored(List<CausalContext> dots) {
        return isLogWriter()
                && IntStream.range(0, Key.SHARDS)
                        .allMatch(shard -> dots.get(shard).equals(withoutUnstored(shard, dots.get(shard))));
    }
}
