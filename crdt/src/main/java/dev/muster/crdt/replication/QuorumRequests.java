package dev.muster.crdt.replication;

import dev.muster.crdt.Level;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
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
 * Requests that wait until enough members have seen what this node wrote, or until this node has seen what enough members have, of one
 * shard or of all.
 *
 * <p>A member that answers a read without having all that this node had when it asked is stale, and gets the rest at once (read
 * repair). What this node learned later may just be on its way there, too.
 *
 * <p>Not thread safe: the replicator owns it.
 */
final class QuorumRequests {
    /** How many ended reads are remembered, so that late answers to them are still looked at. */
    private static final int MAX_FINISHED_READS = 256;

    private final Keyspace keyspace;
    private final CrdtAntiEntropy antiEntropy;
    private final long retransmitNanos;
    private final TreeMap<Long, Request> waiting = new TreeMap<>();
    private final Map<Long, Read> finishedReads = new LinkedHashMap<>();

    QuorumRequests(Keyspace keyspace, CrdtAntiEntropy antiEntropy, long retransmitNanos) {
        this.keyspace = keyspace;
        this.antiEntropy = antiEntropy;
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

        /** How far it is. */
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
        /** By shard: what this node had written. */
        private final List<CausalContext> localWrites;

        private long nextQueryNanos;

        Flush(long nextQueryNanos, long requestId, long deadlineNanos, Level level, List<CausalContext> localWrites) {
            super(requestId, deadlineNanos, level);
            this.nextQueryNanos = nextQueryNanos;
            this.localWrites = localWrites;
        }

        /** Members that are no peers get the writes from others, and acknowledge nothing to this node. */
        void scheduleQueries(Neighbor neighbor) {
            for (int shard = 0; !neighbor.isPeer && shard < localWrites.size(); shard++) {
                if (!localWrites.get(shard).leq(neighbor.seenDots(shard))) {
                    neighbor.shardsToQuery.set(shard);
                }
            }
        }

        @Override
        boolean isSatisfiedBy(Neighbor neighbor) {
            for (int shard = 0; shard < localWrites.size(); shard++) {
                if (!localWrites.get(shard).leq(neighbor.seenDots(shard))) {
                    return false;
                }
            }
            return true;
        }
    }

    private final class Read extends Request {
        private final int shard;
        /** What this node had seen when it asked. */
        private final CausalContext contextAtStart;
        /** What the members say they have seen. */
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

        /** Those that have not answered, and again those that had more than has arrived since. */
        void sendQueries(Collection<Neighbor> neighbors, List<AddressedMessage> outgoing) {
            for (Neighbor neighbor : neighbors) {
                if (!isSatisfiedBy(neighbor)) {
                    outgoing.add(
                            new AddressedMessage(neighbor.node, new ReplicationMessage.ContextQuery(requestId, shard)));
                }
            }
        }
    }

    private final class CatchUp extends Request {
        CatchUp(long requestId, long deadlineNanos, Level level) {
            super(requestId, deadlineNanos, level);
        }

        /** All peers together stand for the other members, whose data comes through them. */
        @Override
        WaitOutcome progress(Collection<Neighbor> neighbors) {
            WaitOutcome counted = super.progress(neighbors);
            boolean hasAll = !counted.isUnsatisfiable()
                    && neighbors.stream().filter(neighbor -> neighbor.isPeer).allMatch(this::isSatisfiedBy);
            return hasAll ? new WaitOutcome(requestId, counted.needed(), counted.needed(), false) : counted;
        }

        /** Neighbors say what they have whenever they are compared with. */
        @Override
        boolean isSatisfiedBy(Neighbor neighbor) {
            for (int shard = 0; shard < Key.SHARDS; shard++) {
                if (!neighbor.hasConfirmed(
                        shard, CausalContext.EMPTY, keyspace.shard(shard).context())) {
                    return false;
                }
            }
            return true;
        }
    }

    void addCatchUp(long requestId, Level level, long deadlineNanos) {
        waiting.put(requestId, new CatchUp(requestId, deadlineNanos, level));
    }

    void addFlush(long nowNanos, long requestId, Level level, long deadlineNanos, List<CausalContext> written) {
        waiting.put(requestId, new Flush(nowNanos + retransmitNanos / 2, requestId, deadlineNanos, level, written));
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

    /** Gets from the neighbor what it has and this node lacks, and gives it what it lacks. */
    void onContextReply(
            long nowNanos, Neighbor from, ReplicationMessage.ContextReply reply, List<AddressedMessage> outgoing) {
        Read read = waiting.get(reply.queryId()) instanceof Read found ? found : finishedReads.get(reply.queryId());
        if (read == null) {
            return;
        }
        read.replies.putIfAbsent(from.node, reply.context());
        from.markSeen(read.shard, reply.context());
        from.addPending(
                read.shard, read.contextAtStart.subtract(reply.context()).subtract(from.inFlightDots(read.shard)));
        if (!reply.context().leq(keyspace.shard(read.shard).context())) {
            antiEntropy.fetchMissing(nowNanos, from, read.shard, 0, outgoing);
        }
    }

    /** The requests that have ended, which are forgotten. */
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
