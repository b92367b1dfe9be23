package dev.muster.crdt.replication;

import dev.muster.crdt.Level;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks requests that wait for a number of members: a flush waits until enough members have this node's writes, and a
 * read or catch-up waits until this node has the writes that enough members have, for one shard or for all.
 *
 * <p>A member that replies to a read without all the writes that this node had at the start of the read is stale, and
 * is sent the rest immediately (read repair). Writes that this node received later are not repaired, because they may
 * still be in flight to that member.
 *
 * <p>Not thread safe; only the replicator uses it.
 */
final class QuorumRequests {
    /** The number of finished reads that are kept, so that late replies still trigger read repair. */
    private static final int MAX_FINISHED_READS = 256;

    private final Keyspace keyspace;
    private final ShardFetches fetches;
    private final long retransmitNanos;
    private final TreeMap<Long, Request> waiting = new TreeMap<>();
    private final Map<Long, Read> finishedReads = new LinkedHashMap<>();

    QuorumRequests(Keyspace keyspace, ShardFetches fetches, long retransmitNanos) {
        this.keyspace = keyspace;
        this.fetches = fetches;
        this.retransmitNanos = retransmitNanos;
    }

    private abstract static class Request {
        final long requestId;
        final long deadlineNanos;
        final Level level;

        Request(long requestId, long deadlineNanos, Level level) {
            this.requestId = requestId;
            this.deadlineNanos = deadlineNanos;
            this.level = level;
        }

        abstract boolean isSatisfiedBy(Neighbor neighbor);

        /** Returns how many members currently satisfy the request, and how many are needed. */
        WaitOutcome progress(Collection<Neighbor> neighbors) {
            int members = neighbors.size() + 1;
            int needed = level.needed(members);
            int reached = 1;
            for (Neighbor neighbor : neighbors) {
                reached += reached < needed && isSatisfiedBy(neighbor) ? 1 : 0;
            }
            return new WaitOutcome(requestId, reached, needed, needed > members);
        }
    }

    private static final class Flush extends Request {
        /** This node's writes at the time of the request, by shard. */
        private final List<CausalContext> localWrites;

        private long nextQueryNanos;

        Flush(long nextQueryNanos, long requestId, long deadlineNanos, Level level, List<CausalContext> localWrites) {
            super(requestId, deadlineNanos, level);
            this.nextQueryNanos = nextQueryNanos;
            this.localWrites = localWrites;
        }

        /**
         * Schedules context queries to a neighbor that has not acknowledged the writes in time. It may have received
         * them from another member, as a new node does, and any in a large cluster.
         */
        void scheduleQueries(Neighbor neighbor) {
            for (int shard = 0; shard < localWrites.size(); shard++) {
                neighbor.ensureDelivery(shard, localWrites.get(shard));
            }
        }

        @Override
        boolean isSatisfiedBy(Neighbor neighbor) {
            return neighbor.queue.holds(localWrites);
        }
    }

    private final class Read extends Request {
        private final int shard;
        /** This node's context for the shard when the read started. */
        private final CausalContext contextAtStart;
        /** The context that each member reported. */
        private final TreeMap<NodeId, CausalContext> replies = new TreeMap<>();

        private long nextQueryNanos;

        Read(long nowNanos, long requestId, long deadlineNanos, Level level, int shard) {
            super(requestId, deadlineNanos, level);
            this.nextQueryNanos = nowNanos;
            this.shard = shard;
            this.contextAtStart = keyspace.shard(shard).context();
        }

        @Override
        boolean isSatisfiedBy(Neighbor neighbor) {
            CausalContext context = replies.get(neighbor.node);
            return context != null && context.leq(keyspace.shard(shard).context());
        }

        /** Queries the neighbors that have not replied, and those whose reported writes have not all arrived yet. */
        void sendQueries(Collection<Neighbor> neighbors, List<AddressedMessage> outgoing) {
            for (Neighbor neighbor : neighbors) {
                if (!isSatisfiedBy(neighbor)) {
                    outgoing.add(
                            new AddressedMessage(neighbor.node, new ReplicationMessage.ContextQuery(requestId, shard)));
                }
            }
        }
    }

    private static final class CatchUp extends Request {
        /** For each neighbor, the round from which its reports count. */
        private final TreeMap<NodeId, Long> rounds = new TreeMap<>();

        CatchUp(long requestId, long deadlineNanos, Level level) {
            super(requestId, deadlineNanos, level);
        }

        @Override
        boolean isSatisfiedBy(Neighbor neighbor) {
            return neighbor.reports.countUnconfirmedShards(
                            rounds.computeIfAbsent(neighbor.node, first -> neighbor.reports.startRound()))
                    == 0;
        }
    }

    void addCatchUp(long requestId, Level level, long deadlineNanos) {
        waiting.put(requestId, new CatchUp(requestId, deadlineNanos, level));
    }

    void addFlush(
            long nowNanos,
            long requestId,
            Level level,
            long deadlineNanos,
            List<CausalContext> written,
            Collection<Neighbor> neighbors) {
        Flush flush = new Flush(nowNanos + retransmitNanos / 2, requestId, deadlineNanos, level, written);
        waiting.put(requestId, flush);
        // A neighbor that is not a link acknowledges only what has been sent to it directly.
        neighbors.stream().filter(neighbor -> !neighbor.isLink).forEach(flush::scheduleQueries);
    }

    boolean isWaiting() {
        return !waiting.isEmpty();
    }

    void addRead(long nowNanos, long requestId, Level level, long deadlineNanos, int shard) {
        waiting.put(requestId, new Read(nowNanos, requestId, deadlineNanos, level, shard));
    }

    void tick(long nowNanos, Collection<Neighbor> neighbors, List<AddressedMessage> outgoing) {
        for (Request request : waiting.values()) {
            if (request instanceof Read read
                    && nowNanos - read.nextQueryNanos >= 0
                    && !isFinished(nowNanos, read.progress(neighbors), read)) {
                read.nextQueryNanos = nowNanos + retransmitNanos;
                read.sendQueries(neighbors, outgoing);
            } else if (request instanceof Flush flush && nowNanos - flush.nextQueryNanos >= 0) {
                flush.nextQueryNanos = nowNanos + retransmitNanos;
                neighbors.forEach(flush::scheduleQueries);
            }
        }
    }

    /** Handles a reply to a read: fetches the writes that this node lacks, and queues those that the neighbor lacks. */
    void onContextReply(
            long nowNanos, Neighbor from, ReplicationMessage.ContextReply reply, List<AddressedMessage> outgoing) {
        Read read = waiting.get(reply.queryId()) instanceof Read found ? found : finishedReads.get(reply.queryId());
        if (read == null) {
            return;
        }
        read.replies.putIfAbsent(from.node, reply.context());
        from.onContextReported(nowNanos, read.shard, ContextReports.NO_ROUND, reply.context());
        from.queue.addUnlessInFlight(read.shard, read.contextAtStart);
        if (!reply.context().leq(keyspace.shard(read.shard).context())) {
            fetches.askUnlessDelivering(nowNanos, from, read.shard, outgoing);
        }
    }

    /** Reports the oldest request only, because the others usually wait for the same members. */
    void reportWaits(Collection<Neighbor> neighbors, SlowWaits waits) {
        waiting.values().stream().findFirst().ifPresent(request -> {
            List<NodeId> awaited = neighbors.stream()
                    .filter(neighbor -> !request.isSatisfiedBy(neighbor))
                    .map(neighbor -> neighbor.node)
                    .toList();
            String what = request instanceof Flush ? " to acknowledge a flush" : " to send data for a read";
            waits.add(request.requestId, "the members " + awaited + what + " at level " + request.level);
        });
    }

    /** Removes the finished requests and returns their outcomes. */
    List<WaitOutcome> drainOutcomes(long nowNanos, Collection<Neighbor> neighbors) {
        List<WaitOutcome> outcomes = new ArrayList<>();
        for (Iterator<Request> requests = waiting.values().iterator(); requests.hasNext(); ) {
            Request request = requests.next();
            WaitOutcome outcome = request.progress(neighbors);
            if (isFinished(nowNanos, outcome, request)) {
                requests.remove();
                outcomes.add(outcome);
                if (request instanceof Read read && outcome.needed() > 1 && read.replies.size() < neighbors.size()) {
                    rememberForLateReplies(read);
                }
            }
        }
        return outcomes;
    }

    private static boolean isFinished(long nowNanos, WaitOutcome outcome, Request request) {
        return outcome.reached() >= outcome.needed()
                || outcome.isUnsatisfiable()
                || nowNanos - request.deadlineNanos >= 0;
    }

    private void rememberForLateReplies(Read read) {
        finishedReads.put(read.requestId, read);
        if (finishedReads.size() > MAX_FINISHED_READS) {
            finishedReads.remove(finishedReads.keySet().iterator().next());
        }
    }
}
