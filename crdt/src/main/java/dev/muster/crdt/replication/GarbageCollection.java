package dev.muster.crdt.replication;

import dev.muster.crdt.BoundedCounter;
import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.PNCounter;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Fingerprint;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.crdt.keyspace.Settled;
import dev.muster.membership.NodeId;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Removes what nobody needs any more: replacements that all neighbours have heard of, what departed replicas left
 * behind that only they could replace, and what this node wrote to counters for the sake of writes that may have been
 * under way.
 *
 * <p>A replica has departed when it is no member. Its last writes may still be on the way between survivors. Once all
 * members say that they know the same members, have seen the same of everyone who departed, and have the same left of
 * that, nobody can learn more, since nothing is accepted from a node that is no member. Then the first member, whom all
 * agree on, takes over what is left. If another becomes the first, because of who joined or left, it has to hear from
 * all members again, and so of all that was taken over before. Rights to bounded counters are taken over only from
 * replicas that have released them; see {@link BoundedCounter#retired}.
 *
 * <p>What others wrote before they knew the present members may still be on the way, such as the reset of a counter
 * that is taken over. So each member has to say what it has seen, and all of that must have arrived here.
 *
 * <p>Not thread safe: the replicator owns it.
 */
final class GarbageCollection {
    /** About what one replacement takes in memory. */
    private static final int REPLACEMENT_BYTES = 256;

    /** For at least so many intervals a replacement is kept for members that are no peers, and so acknowledge nothing. */
    private static final int KEPT_INTERVALS = 10;

    private final NodeId self;
    private final Keyspace keyspace;
    private final long intervalNanos;
    private final int mostReplacements;
    private final SortedSet<Long> members = new TreeSet<>();

    /** By shard: as it was when its part of {@link #departed} was last computed, and that part; null since the members changed. */
    private final @Nullable Shard[] hashed = new Shard[Key.SHARDS];

    private final long[] departedHashes = new long[Key.SHARDS];

    /** Counters to which this node has written more than a total. */
    private final SortedSet<Key> unsettled = new TreeSet<>();

    /** By shard: what was here when the last such time began, and when the one before did. */
    private List<CausalContext> recent = Collections.nCopies(Key.SHARDS, CausalContext.EMPTY);

    private List<CausalContext> old = recent;
    private long recentSinceNanos;

    private long membersHash;
    private boolean isFirst = true;
    private long nextNanos;
    /** Whether this node has heard who the members are; when that was long enough ago to believe that these are all. */
    private boolean isMember;

    private long steadyAtNanos;
    /** Whether all members were level about the departed when last looked at, and are still the same. */
    private boolean isClosed;
    /** What was said about the departed when {@link #settled} was made. */
    private long settledDeparted;

    private @Nullable Settled settled;

    GarbageCollection(NodeId self, Keyspace keyspace, CrdtSettings settings) {
        this.self = self;
        this.keyspace = keyspace;
        this.intervalNanos = settings.digestInterval().toNanos();
        this.mostReplacements = settings.bufferBytes() / REPLACEMENT_BYTES;
        members.add(self.uid());
    }

    void members(long nowNanos, SortedSet<NodeId> neighbours) {
        nextNanos = nowNanos;
        recentSinceNanos = isMember ? recentSinceNanos : nowNanos;
        isMember = true;
        steadyAtNanos = nowNanos + intervalNanos;
        isClosed = false;
        Arrays.fill(hashed, null);
        members.clear();
        members.add(self.uid());
        neighbours.forEach(node -> members.add(node.uid()));
        membersHash = members.stream().reduce(0L, Fingerprint::of);
        isFirst = neighbours.isEmpty() || self.compareTo(neighbours.first()) < 0;
    }

    /** This node has written these dots to a shard. */
    void written(int number, CausalContext dots) {
        keyspace.shard(number).forEachOwnedWrite(dots, write -> {
            if (write.key().type().isCounter() && PNCounter.isUnsettled(write.content())) {
                unsettled.add(write.key());
            }
        });
    }

    /** Returns the shards that this node wrote to. While it is held, what departed replicas left stays. */
    SortedSet<Integer> tick(long nowNanos, Collection<Neighbour> neighbours, boolean isHeld) {
        SortedSet<Integer> written = new TreeSet<>();
        if (nowNanos - nextNanos >= 0) {
            nextNanos = nowNanos + intervalNanos;
            forget(nowNanos, neighbours);
            long mine = departed();
            boolean areLevel = !isHeld && areLevel(neighbours);
            isClosed = areLevel && isSteady(nowNanos);
            if (isClosed && (settled == null || settledDeparted != mine)) {
                settle(mine);
            }
            if (areLevel) {
                settleCounters(neighbours, written);
                retire(neighbours, written);
            }
        }
        return written;
    }

    /** Whether all say the same of members and departed replicas as this node. */
    boolean areLevel(Collection<Neighbour> neighbours) {
        long mine = departed();
        return neighbours.stream().allMatch(neighbour -> neighbour.isLevel(mine));
    }

    /** Whether the members have been the same for long enough to believe that these are all. */
    boolean isSteady(long nowNanos) {
        return isMember && nowNanos - steadyAtNanos >= 0;
    }

    Set<Long> replicas() {
        return Collections.unmodifiableSet(members);
    }

    private void settle(long departed) {
        SortedSet<Long> replicas = new TreeSet<>();
        for (int number = 0; number < Key.SHARDS; number++) {
            replicas.addAll(departed(keyspace.shard(number)).replicas());
        }
        settledDeparted = departed;
        settled = new Settled(replicas);
        keyspace.settled(settled);
    }

    /** Null if this node was not yet level with all members. */
    @Nullable
    Settled settled() {
        return settled;
    }

    /** Whether no member can learn more of this replica than it has seen. */
    boolean isGone(long replica) {
        return isClosed && !members.contains(replica);
    }

    /** See {@link Message.Summary}. */
    long departed() {

        long sum = membersHash;
        for (int number = 0; number < Key.SHARDS; number++) {
            Shard shard = keyspace.shard(number);
            if (isOther(shard, hashed[number])) {
                hashed[number] = shard;
                departedHashes[number] = departedHash(number, shard);
            }
            sum += departedHashes[number];
        }
        return sum;
    }

    @SuppressWarnings("ReferenceEquality") // to compare what is in them costs more than the hash
    private static boolean isOther(Shard now, @Nullable Shard before) {
        return now != before;
    }

    private long departedHash(int number, Shard shard) {
        CausalContext departed = departed(shard);
        if (departed.isEmpty()) {
            return 0;
        }
        long[] left = {0};
        shard.forEachOwnedWrite(departed, write -> left[0] += write.hash());
        return Fingerprint.of(number, departed.fingerprint(membersHash), left[0]);
    }

    private CausalContext departed(Shard shard) {
        return shard.context().without(members);
    }

    private void forget(long nowNanos, Collection<Neighbour> neighbours) {
        if (nowNanos - recentSinceNanos >= KEPT_INTERVALS * intervalNanos) {
            recentSinceNanos = nowNanos;
            old = recent;
            recent = IntStream.range(0, Key.SHARDS)
                    .mapToObj(number -> keyspace.shard(number).context())
                    .toList();
        }
        List<Neighbour> peers =
                neighbours.stream().filter(neighbour -> neighbour.isPeer).toList();
        int kept = 0;
        for (int number = 0; number < Key.SHARDS; number++) {
            Shard shard = keyspace.shard(number);
            if (shard.replacementCount() > 0) {
                CausalContext common = shard.context();
                for (Neighbour peer : peers) {
                    common = common.intersect(peer.seen(number));
                }
                keyspace.forget(number, peers.size() < neighbours.size() ? common.intersect(old.get(number)) : common);
                // Beyond the buffer: first what is kept only for those who are no peers, then all.
                for (CausalContext more : List.of(common, shard.context())) {
                    if (kept + keyspace.shard(number).replacementCount() > mostReplacements) {
                        keyspace.forget(number, more);
                    }
                }
                kept += keyspace.shard(number).replacementCount();
            }
        }
    }

    private void settleCounters(Collection<Neighbour> neighbours, SortedSet<Integer> written) {
        for (Key key : List.copyOf(unsettled)) {
            keyspace.write(key.shard(), shard -> {
                PNCounter counter = PNCounter.in(shard, key);
                if (!haveAnswered(neighbours, key.shard(), counter.unsettled(self.uid()), shard)) {
                    return Delta.EMPTY;
                }
                unsettled.remove(key);
                written.add(key.shard());
                return counter.settled(self.uid());
            });
        }
    }

    private void retire(Collection<Neighbour> neighbours, SortedSet<Integer> written) {
        for (int number = 0; isFirst && number < Key.SHARDS; number++) {
            Shard now = keyspace.shard(number);
            CausalContext departed = departed(now);
            SortedSet<Key> keys = new TreeSet<>();
            now.forEachOwnedWrite(departed, write -> keys.add(write.key()));
            if (!keys.isEmpty() && haveAnswered(neighbours, number, departed, now)) {
                keys.forEach(key -> keyspace.write(key.shard(), shard -> retired(shard, key, departed)));
                written.add(number);
            }
        }
    }

    private static boolean haveAnswered(Collection<Neighbour> neighbours, int number, CausalContext dots, Shard shard) {
        neighbours.forEach(neighbour -> neighbour.askUnlessSaid(number, dots));
        return neighbours.stream().allMatch(neighbour -> neighbour.hasAnswered(number, dots, shard.context()));
    }

    private Delta retired(Shard shard, Key key, CausalContext departed) {
        return switch (key.type()) {
            case COUNTER, GROW_ONLY_COUNTER -> PNCounter.in(shard, key).retired(self.uid(), departed);
            case BOUNDED_COUNTER -> BoundedCounter.in(shard, key).retired(self.uid(), departed);
            case PRESENCE -> shard.removed(self.uid(), shard.key(key).dots().intersect(departed));
            case SET, GROW_ONLY_SET, REMOVE_WINS_SET, REGISTER, MULTI_REGISTER, FLAG, DISABLE_WINS_FLAG, MAP ->
                throw new AssertionError(key + " is not owned");
        };
    }
}
