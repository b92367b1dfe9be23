package dev.muster.crdt.replication;

import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.Fingerprint;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Finds out what a neighbour has and this node lacks, and the other way round, when nobody remembers: the steps of {@link
 * Message}. A difference that is gone at the second look was a write under way. What is missing is asked of one neighbour at a
 * time, so a new node gets everything once, not once from everybody.
 *
 * <p>Only peers compare their data. Other members exchange summaries just until they are level about departed replicas.
 *
 * <p>Not thread safe: the replicator owns it.
 */
final class Comparison {
    private static final int MOST_RUNS = 8192;
    private static final int MOST_DOUBTS_OF_EACH = 32;
    private static final int SALTS = 1 << 14;
    private static final int MOST_DOUBLINGS = 2;

    /** After so many summaries without a difference the next come half as often, after twice as many a quarter. */
    private static final int CALM = 4;

    private final Keyspace keyspace;
    private final GarbageCollection garbageCollection;
    private final RandomGenerator random;
    private final long summaryNanos;
    private final long patienceNanos;

    /** By shard: who was asked last for what is missing there, and until when nobody else is. */
    private final @Nullable NodeId[] asked = new NodeId[Key.SHARDS];

    private final long[] askedUntilNanos = new long[Key.SHARDS];

    Comparison(Keyspace keyspace, GarbageCollection garbageCollection, CrdtSettings settings, RandomGenerator random) {
        this.keyspace = keyspace;
        this.garbageCollection = garbageCollection;
        this.random = random;
        this.summaryNanos = settings.digestInterval().toNanos();
        this.patienceNanos = 2 * settings.retransmitAfter().toNanos();
    }

    void tick(long nowNanos, Neighbour neighbour, List<Send> sends) {
        if (nowNanos - neighbour.summaryAtNanos >= 0) {
            long departed = garbageCollection.departed();
            boolean isLevel = neighbour.isLevel(departed);
            if (!isLevel) {
                neighbour.calm = 0;
            }
            postpone(nowNanos, neighbour);
            if (neighbour.isPeer) {
                long salt = random.nextInt(SALTS);
                sends.add(new Send(neighbour.node, new Message.Summary(salt, hash(salt), departed, isLevel)));
            } else if (!isLevel || neighbour.awaitsSummary) {
                neighbour.awaitsSummary = false;
                sends.add(new Send(neighbour.node, new Message.Summary(0, 0, departed, isLevel)));
            }
        }
    }

    void receive(long nowNanos, Neighbour from, Message message, List<Send> sends) {
        if (message instanceof Message.Summary summary) {
            summary(nowNanos, from, summary, sends);
        } else if (message instanceof Message.Hashes hashes) {
            hashes(nowNanos, from, hashes, sends);
        } else if (message instanceof Message.Seen seen) {
            seen(nowNanos, from, seen, sends);
        } else if (message instanceof Message.Branches branches) {
            branches(from, branches, sends);
        } else if (message instanceof Message.Narrow narrow) {
            sendSums(from, narrow.shard(), narrow.branches(), sends);
        } else if (message instanceof Message.Doubts doubts) {
            doubts(from, doubts, sends);
        } else {
            throw new AssertionError("unhandled " + message);
        }
    }

    /** Data of a shard arrived; while it does, no other is asked. */
    void received(long nowNanos, Neighbour from, int shard) {
        if (from.node.equals(asked[shard])) {
            askedUntilNanos[shard] = nowNanos + patienceNanos;
        }
    }

    private void postpone(long nowNanos, Neighbour neighbour) {
        long interval = summaryNanos << Math.min(MOST_DOUBLINGS, neighbour.calm++ / CALM);
        neighbour.summaryAtNanos = nowNanos + interval + random.nextLong(summaryNanos / 4 + 1);
    }

    private long hash(long salt) {
        long sum = 0;
        for (int number = 0; number < Key.SHARDS; number++) {
            sum += Fingerprint.of(number, keyspace.shard(number).hash(salt));
        }
        return sum;
    }

    private void summary(long nowNanos, Neighbour from, Message.Summary summary, List<Send> sends) {
        from.saysOfDeparted(summary.departed());
        if (!from.isPeer) {
            if (!summary.isLevel() && summary.departed() == garbageCollection.departed()) {
                from.awaitsSummary = true;
                from.summaryAtNanos = nowNanos;
            }
        } else if (hash(summary.salt()) == summary.hash()) {
            for (int number = 0; number < Key.SHARDS; number++) {
                from.says(number, keyspace.shard(number).context());
            }
            from.isSuspect = false;
            from.comparisons = 0;
            if (summary.isLevel() || summary.departed() != garbageCollection.departed()) {
                postpone(nowNanos, from);
            } else {
                // It waits for ours, which was lost or has yet to be sent.
                from.summaryAtNanos = nowNanos;
            }
        } else if (!from.isSuspect) {
            from.suspect();
            from.summaryAtNanos = nowNanos + patienceNanos / 4;
        } else if (nowNanos - from.hashesAtNanos >= 0) {
            from.hashesAtNanos = nowNanos + (summaryNanos << Math.min(MOST_DOUBLINGS, from.comparisons++)) / 2;
            sends.add(new Send(from.node, hashes(summary.salt())));
        }
    }

    private Message.Hashes hashes(long salt) {
        List<Long> hashes = new ArrayList<>(Key.SHARDS);
        for (int number = 0; number < Key.SHARDS; number++) {
            hashes.add(keyspace.shard(number).hash(salt));
        }
        return new Message.Hashes(salt, hashes);
    }

    private void hashes(long nowNanos, Neighbour from, Message.Hashes theirs, List<Send> sends) {
        from.suspect();
        for (int number = 0; number < Key.SHARDS; number++) {
            boolean differs = keyspace.shard(number).hash(theirs.salt())
                    != theirs.hashes().get(number);
            if (!differs) {
                from.says(number, keyspace.shard(number).context());
            } else if (!isAsking(nowNanos, number) || from.node.equals(asked[number])) {
                ask(nowNanos, from, number, theirs.salt(), sends);
            }
        }
    }

    private boolean isAsking(long nowNanos, int shard) {
        return asked[shard] != null && nowNanos - askedUntilNanos[shard] < 0;
    }

    /** What this node has seen of a shard, or a part of it if there are too many gaps to tell. */
    CausalContext seen(int number) {
        return keyspace.shard(number).context().head(MOST_RUNS);
    }

    /** Asks a neighbour for what is missing in a shard. */
    void ask(long nowNanos, Neighbour neighbour, int number, long salt, List<Send> sends) {
        asked[number] = neighbour.node;
        askedUntilNanos[number] = nowNanos + patienceNanos;
        long hash = keyspace.shard(number).hash(salt);
        sends.add(new Send(neighbour.node, new Message.Seen(number, salt, hash, seen(number))));
    }

    private void seen(long nowNanos, Neighbour from, Message.Seen theirs, List<Send> sends) {
        Shard shard = keyspace.shard(theirs.shard());
        from.says(theirs.shard(), theirs.context());
        from.owe(theirs.shard(), shard.context().subtract(from.flying(theirs.shard())));
        if (!theirs.context().leq(shard.context())) {
            if (!isAsking(nowNanos, theirs.shard())) {
                ask(nowNanos, from, theirs.shard(), theirs.salt(), sends);
            }
        } else if (shard.context().equals(theirs.context()) && shard.hash(theirs.salt()) != theirs.hash()) {
            // Whoever has seen less would drop what was replaced before it gets what came in its place.
            sendSums(from, theirs.shard(), List.of(Branch.ROOT), sends);
        }
    }

    private void sendSums(Neighbour to, int number, List<Branch> branches, List<Send> sends) {
        List<List<Long>> sums = Branch.sums(keyspace.shard(number), branches);
        for (int at = 0; at < branches.size(); at++) {
            sends.add(new Send(to.node, new Message.Branches(number, branches.get(at), sums.get(at))));
        }
    }

    private void branches(Neighbour from, Message.Branches theirs, List<Send> sends) {
        Shard shard = keyspace.shard(theirs.shard());
        List<Branch> differing = differing(shard, theirs);
        List<List<Dot>> dotsOfEach = Branch.dots(shard, differing, MOST_DOUBTS_OF_EACH + 1);
        List<Branch> large = new ArrayList<>();
        CausalContext.Builder doubts = new CausalContext.Builder();
        for (int at = 0; at < differing.size(); at++) {
            if (dotsOfEach.get(at).size() > MOST_DOUBTS_OF_EACH
                    && !differing.get(at).isDeepest()) {
                large.add(differing.get(at));
            } else {
                dotsOfEach.get(at).forEach(doubts::add);
            }
        }
        if (!large.isEmpty()) {
            sends.add(new Send(from.node, new Message.Narrow(theirs.shard(), large)));
        }
        CausalContext dots = doubts.build();
        if (!dots.isEmpty()) {
            sends.add(new Send(from.node, new Message.Doubts(theirs.shard(), dots)));
        }
    }

    private static List<Branch> differing(Shard shard, Message.Branches theirs) {
        List<Long> sums = Branch.sums(shard, List.of(theirs.branch())).get(0);
        List<Branch> differing = new ArrayList<>();
        for (int digit = 0; digit < Branch.CHILDREN; digit++) {
            if (!sums.get(digit).equals(theirs.sums().get(digit))) {
                differing.add(theirs.branch().child(digit));
            }
        }
        return differing;
    }

    private void doubts(Neighbour from, Message.Doubts theirs, List<Send> sends) {
        Shard shard = keyspace.shard(theirs.shard());
        CausalContext.Builder inForce = new CausalContext.Builder();
        shard.forEachWrite(theirs.dots(), write -> {
            inForce.add(write.dot());
            return true;
        });
        CausalContext dead = theirs.dots().intersect(shard.context()).subtract(inForce.build());
        if (!dead.isEmpty()) {
            Delta delta = new Delta(List.of(), List.of(), dead);
            sends.add(new Send(from.node, new Message.Deltas(0, List.of(new Message.Part(theirs.shard(), delta)))));
        }
    }
}
