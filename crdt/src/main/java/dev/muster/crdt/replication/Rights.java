package dev.muster.crdt.replication;

import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Takes amounts from bounded counters to which this node has to get the rights first: it asks the member that has most of them,
 * then the next (Balegas et al., SRDS 2015, section 5.2). The member that is asked gives half of what it has, or more
 * if more is needed, so that nobody has to ask for each amount.
 *
 * <p>Not thread safe: the replicator owns it.
 */
final class Rights {
    private final long self;
    private final Keyspace keyspace;
    private final GarbageCollection garbageCollection;
    private final long patienceNanos;
    private final TreeMap<Long, Wish> wishes = new TreeMap<>();

    Rights(long self, Keyspace keyspace, GarbageCollection garbageCollection, long patienceNanos) {
        this.self = self;
        this.keyspace = keyspace;
        this.garbageCollection = garbageCollection;
        this.patienceNanos = patienceNanos;
    }

    private static final class Wish {
        private final Key key;
        private final long amount;
        private final long deadlineNanos;
        private final SortedSet<NodeId> asked = new TreeSet<>();
        private long askAtNanos;

        Wish(long nowNanos, Key key, long amount, Duration timeout) {
            this.key = key;
            this.amount = amount;
            this.deadlineNanos = nowNanos + timeout.toNanos();
            this.askAtNanos = nowNanos;
        }
    }

    void take(long nowNanos, long number, Key key, long amount, Duration timeout) {
        wishes.put(number, new Wish(nowNanos, key, amount, timeout));
    }

    void tick(long nowNanos, Collection<Neighbour> neighbours, List<Send> sends) {
        for (Wish wish : wishes.values()) {
            BoundedCounter counter = counter(wish.key);
            long missing = wish.amount - counter.rights(self);
            if (missing > 0 && nowNanos - wish.askAtNanos >= 0) {
                if (counter.hasAccount(self)) {
                    wish.askAtNanos = nowNanos + patienceNanos;
                    richest(wish, counter, neighbours).ifPresent(neighbour -> {
                        wish.asked.add(neighbour.node);
                        sends.add(new Send(neighbour.node, new Message.Want(wish.key.name(), missing)));
                    });
                } else {
                    // Goes out before the next tick, and so before the question.
                    keyspace.write(
                            wish.key.shard(),
                            shard -> BoundedCounter.in(shard, wish.key).opened(self));
                }
            }
        }
    }

    /** Of those that were not asked yet; of all if everybody was. */
    private static Optional<Neighbour> richest(Wish wish, BoundedCounter counter, Collection<Neighbour> neighbours) {
        if (neighbours.stream()
                .allMatch(neighbour -> wish.asked.contains(neighbour.node) || !isRich(counter, neighbour))) {
            wish.asked.clear();
        }
        return neighbours.stream()
                .filter(neighbour -> !wish.asked.contains(neighbour.node) && isRich(counter, neighbour))
                .max(Comparator.comparingLong(neighbour -> counter.rights(neighbour.node.uid())));
    }

    private static boolean isRich(BoundedCounter counter, Neighbour neighbour) {
        return counter.rights(neighbour.node.uid()) > 0;
    }

    /** A neighbour asks for rights. */
    void wanted(NodeId from, Message.Want want) {
        Key key = new Key(want.name(), Key.Type.BOUNDED_COUNTER);
        keyspace.write(key.shard(), shard -> {
            BoundedCounter counter = BoundedCounter.in(shard, key);
            long rights = counter.rights(self);
            long share = Math.min(rights, Math.max(want.amount(), rights / 2));
            return share < 1 ? Delta.EMPTY : counter.given(self, from.uid(), share);
        });
    }

    /** The wishes that have ended, which are forgotten. */
    List<Taking> ended(long nowNanos) {
        List<Taking> takings = new ArrayList<>();
        wishes.entrySet().removeIf(entry -> {
            Wish wish = entry.getValue();
            BoundedCounter counter = counter(wish.key);
            Taking.End end = end(nowNanos, wish, counter);
            if (end != null) {
                takings.add(new Taking(entry.getKey(), end, counter.rights(self)));
            }
            return end != null;
        });
        return takings;
    }

    /** Null if the wish has not ended. */
    private Taking.@Nullable End end(long nowNanos, Wish wish, BoundedCounter counter) {
        if (counter.rights(self) >= wish.amount && isTaken(wish)) {
            return Taking.End.TAKEN;
        }
        // A node that was never level with the others does not know what there is.
        if (garbageCollection.settled() != null && counter.value() < wish.amount) {
            return Taking.End.TOO_LITTLE_LEFT;
        }
        return nowNanos - wish.deadlineNanos >= 0 ? Taking.End.RIGHTS_NOT_RECEIVED : null;
    }

    /** From now on this node takes nothing. Returns the shards that it wrote to for others to know. */
    SortedSet<Integer> close() {
        SortedSet<Integer> written = new TreeSet<>();
        for (int number = 0; number < Key.SHARDS; number++) {
            Shard now = keyspace.shard(number);
            SortedSet<Key> keys = new TreeSet<>();
            now.forEachOwnedWrite(now.context().by(self), write -> keys.add(write.key()));
            keys.removeIf(key -> key.type() != Key.Type.BOUNDED_COUNTER);
            keys.forEach(key -> keyspace.write(
                    key.shard(), shard -> BoundedCounter.in(shard, key).released(self, List.of(self))));
            if (!keys.isEmpty()) {
                written.add(number);
            }
        }
        return written;
    }

    private BoundedCounter counter(Key key) {
        return BoundedCounter.in(keyspace.shard(key.shard()), key);
    }

    private boolean isTaken(Wish wish) {
        boolean[] isTaken = {false};
        keyspace.write(wish.key.shard(), shard -> {
            Delta delta = BoundedCounter.in(shard, wish.key).removed(self, wish.amount);
            isTaken[0] = !delta.isEmpty();
            return delta;
        });
        return isTaken[0];
    }
}
