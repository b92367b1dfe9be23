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
final class Requests {
    /** How many ended reads are remembered, so that late answers to them are still looked at. */
    private static final int MOST_ENDED = 256;

    private final Keyspace keyspace;
    private final Comparison comparison;
    private final long retransmitNanos;
    private final TreeMap<Long, Request> waiting = new TreeMap<>();
    private final Map<Long, Read> ended = new LinkedHashMap<>();

    Requests(Keyspace keyspace, Comparison comparison, long retransmitNanos) {
        this.keyspace = keyspace;
        this.comparison = comparison;
        this.retransmitNanos = retransmitNanos;
    }

    private abstract static class Request {
        final long number;
        final long deadlineNanos;
        final Level level;

        Request(long number, long deadlineNanos, Level level) {
            this.number = number;
            this.deadlineNanos = deadlineNanos;
            this.level = level;
        }

        abstract boolean hasTakenPart(Neighbour neighbour);

        /** How far it is. */
        Outcome now(Collection<Neighbour> neighbours) {
            int members = neighbours.size() + 1;
            int needed = level.needed(members);
            int reached = 1;
            for (Neighbour neighbour : neighbours) {
                reached += reached < needed && hasTakenPart(neighbour) ? 1 : 0;
            }
            return new Outcome(number, reached, needed, needed > members);
        }
    }

    private static final class Flush extends Request {
        /** By shard: what this node had written. */
        private final List<CausalContext> written;

        private long askAtNanos;

        Flush(long askAtNanos, long number, long deadlineNanos, Level level, List<CausalContext> written) {
            super(number, deadlineNanos, level);
            this.askAtNanos = askAtNanos;
            this.written = written;
        }

        /** Members that are no peers get the writes from others, and acknowledge nothing to this node. */
        void ask(Neighbour neighbour) {
            for (int shard = 0; !neighbour.isPeer && shard < written.size(); shard++) {
                if (!written.get(shard).leq(neighbour.seen(shard))) {
                    neighbour.questions.set(shard);
                }
            }
        }

        @Override
        boolean hasTakenPart(Neighbour neighbour) {
            for (int shard = 0; shard < written.size(); shard++) {
                if (!written.get(shard).leq(neighbour.seen(shard))) {
                    return false;
                }
            }
            return true;
        }
    }

    private final class Read extends Request {
        private final int shard;
        /** What this node had seen when it asked. */
        private final CausalContext had;
        /** What the members say they have seen. */
        private final TreeMap<NodeId, CausalContext> told = new TreeMap<>();

        private long askAtNanos;

        Read(long nowNanos, long number, long deadlineNanos, Level level, int shard) {
            super(number, deadlineNanos, level);
            this.askAtNanos = nowNanos;
            this.shard = shard;
            this.had = keyspace.shard(shard).context();
        }

        @Override
        boolean hasTakenPart(Neighbour neighbour) {
            CausalContext context = told.get(neighbour.node);
            return context != null && context.leq(keyspace.shard(shard).context());
        }

        /** Those that have not answered, and again those that had more than has arrived since. */
        void ask(Collection<Neighbour> neighbours, List<Send> sends) {
            for (Neighbour neighbour : neighbours) {
                if (!hasTakenPart(neighbour)) {
                    sends.add(new Send(neighbour.node, new Message.Ask(number, shard)));
                }
            }
        }
    }

    private final class CatchUp extends Request {
        CatchUp(long number, long deadlineNanos, Level level) {
            super(number, deadlineNanos, level);
        }

        /** All peers together stand for the other members, whose data comes through them. */
        @Override
        Outcome now(Collection<Neighbour> neighbours) {
            Outcome counted = super.now(neighbours);
            boolean hasAll = !counted.isHopeless()
                    && neighbours.stream().filter(neighbour -> neighbour.isPeer).allMatch(this::hasTakenPart);
            return hasAll ? new Outcome(number, counted.needed(), counted.needed(), false) : counted;
        }

        /** Neighbours say what they have whenever they are compared with. */
        @Override
        boolean hasTakenPart(Neighbour neighbour) {
            for (int shard = 0; shard < Key.SHARDS; shard++) {
                if (!neighbour.hasAnswered(
                        shard, CausalContext.EMPTY, keyspace.shard(shard).context())) {
                    return false;
                }
            }
            return true;
        }
    }

    void catchUp(long number, Level level, long deadlineNanos) {
        waiting.put(number, new CatchUp(number, deadlineNanos, level));
    }

    void flush(long nowNanos, long number, Level level, long deadlineNanos, List<CausalContext> written) {
        waiting.put(number, new Flush(nowNanos + retransmitNanos / 2, number, deadlineNanos, level, written));
    }

    void read(long nowNanos, long number, Level level, long deadlineNanos, int shard) {
        waiting.put(number, new Read(nowNanos, number, deadlineNanos, level, shard));
    }

    void tick(long nowNanos, Collection<Neighbour> neighbours, List<Send> sends) {
        for (Request request : waiting.values()) {
            if (request instanceof Read read
                    && nowNanos - read.askAtNanos >= 0
                    && !hasEnded(nowNanos, read.now(neighbours), read)) {
                read.askAtNanos = nowNanos + retransmitNanos;
                read.ask(neighbours, sends);
            } else if (request instanceof Flush flush && nowNanos - flush.askAtNanos >= 0) {
                flush.askAtNanos = nowNanos + retransmitNanos;
                neighbours.forEach(flush::ask);
            }
        }
    }

    /** Gets from the neighbour what it has and this node lacks, and gives it what it lacks. */
    void told(long nowNanos, Neighbour from, Message.Told told, List<Send> sends) {
        Read read = waiting.get(told.number()) instanceof Read found ? found : ended.get(told.number());
        if (read == null) {
            return;
        }
        read.told.putIfAbsent(from.node, told.context());
        from.hasSeen(read.shard, told.context());
        from.owe(read.shard, read.had.subtract(told.context()).subtract(from.flying(read.shard)));
        if (!told.context().leq(keyspace.shard(read.shard).context())) {
            comparison.ask(nowNanos, from, read.shard, 0, sends);
        }
    }

    /** The requests that have ended, which are forgotten. */
    List<Outcome> ended(long nowNanos, Collection<Neighbour> neighbours) {
        List<Outcome> outcomes = new ArrayList<>();
        for (Iterator<Request> requests = waiting.values().iterator(); requests.hasNext(); ) {
            Request request = requests.next();
            Outcome outcome = request.now(neighbours);
            if (hasEnded(nowNanos, outcome, request)) {
                requests.remove();
                outcomes.add(outcome);
                if (request instanceof Read read && outcome.needed() > 1 && read.told.size() < neighbours.size()) {
                    keep(read);
                }
            }
        }
        return outcomes;
    }

    private static boolean hasEnded(long nowNanos, Outcome outcome, Request request) {
        return outcome.reached() >= outcome.needed() || outcome.isHopeless() || nowNanos - request.deadlineNanos >= 0;
    }

    private void keep(Read read) {
        ended.put(read.number, read);
        if (ended.size() > MOST_ENDED) {
            ended.remove(ended.keySet().iterator().next());
        }
    }
}
