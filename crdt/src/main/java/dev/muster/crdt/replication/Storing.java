package dev.muster.crdt.replication;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.durable.Commit;
import dev.muster.crdt.durable.LogTask;
import dev.muster.crdt.durable.LogWriter;
import dev.muster.crdt.durable.Prefixes;
import dev.muster.crdt.durable.StoredState;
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
final class Storing {
    /** How long changes are collected while nobody waits for them. */
    private static final long WRITE_BEHIND_NANOS = Duration.ofMillis(100).toNanos();

    private static final int MOST_DOUBLINGS = 4;

    private final NodeId self;
    private final Keyspace keyspace;
    private final GarbageCollection garbageCollection;
    private final SortedMap<NodeId, Neighbour> neighbours;
    private final long retransmitNanos;
    private final StoredFlushes flushes;

    /** The members that have durable keys. */
    private final TreeSet<NodeId> durable = new TreeSet<>();

    private Prefixes prefixes = Prefixes.NONE;
    /** The latest question of each of them, until it is answered. */
    private final SortedMap<NodeId, Awaited> awaited = new TreeMap<>();

    private State state = Idle.CLOSED;
    /** Whether this node has merged the log since it became the writer. */
    private boolean hasMerged;
    /** Whether the log is at work, perhaps for an earlier state. */
    private boolean isBusy;

    private int failures;
    private long openAtNanos;
    /** Below the numbers of {@link Questions}. */
    private long lastChallenge = -Key.SHARDS;

    private Map<Integer, CausalContext> beforeClosing = Map.of();

    private record Awaited(long number, Map<Integer, CausalContext> dots) {}

    private sealed interface State {}

    private enum Idle implements State {
        CLOSED,
        OPENING
    }

    /** Each neighbour has to answer a question put after the fence was taken. Nobody answers a node that was removed unawares. */
    private static final class Merging implements State {
        final StoredState found;
        final SortedSet<NodeId> answered = new TreeSet<>();
        long askAtNanos;

        Merging(long nowNanos, StoredState found) {
            this.found = found;
            this.askAtNanos = nowNanos;
        }
    }

    private static final class Writing implements State {
        final LogWriter log;

        @Nullable
        Commit pending;

        long commitAtNanos;

        Writing(long nowNanos, LogWriter log) {
            this.log = log;
            this.commitAtNanos = nowNanos;
        }
    }

    /** Follows the neighbours as the replicator changes them. */
    Storing(
            NodeId self,
            Keyspace keyspace,
            GarbageCollection garbageCollection,
            SortedMap<NodeId, Neighbour> neighbours,
            long retransmitNanos) {
        this.self = self;
        this.keyspace = keyspace;
        this.garbageCollection = garbageCollection;
        this.neighbours = neighbours;
        this.retransmitNanos = retransmitNanos;
        this.flushes = new StoredFlushes(retransmitNanos);
    }

    StoredFlushes flushes() {
        return flushes;
    }

    void members(SortedMap<NodeId, Abilities> members) {
        durable.clear();
        prefixes = Prefixes.NONE;
        members.forEach((node, abilities) -> {
            if (!abilities.durable().isEmpty()) {
                durable.add(node);
                prefixes = prefixes.and(abilities.durable());
            }
        });
        awaited.keySet().retainAll(durable);
        if (!isWriter()) {
            state = Idle.CLOSED;
            hasMerged = false;
        }
    }

    private boolean isWriter() {
        return !durable.isEmpty() && durable.first().equals(self);
    }

    /** Whether this node must not tell what it has of departed replicas, as the log may have more. */
    boolean isRestoring() {
        return isWriter() && !hasMerged;
    }

    /** Nor does a writer take anything over while the members change: a node that ends may see all others go. */
    boolean holdsGarbage(long nowNanos) {
        return isRestoring() || (isWriter() && !garbageCollection.isSteady(nowNanos));
    }

    /** Merges the log if it is time to. Returns the dots that it has brought, by shard. */
    SortedMap<Integer, CausalContext> tick(long nowNanos, List<Send> sends) {
        flushes.tick(nowNanos);
        if (state instanceof Merging merging) {
            challenge(nowNanos, merging, sends);
            if (merging.answered.containsAll(neighbours.keySet())
                    && garbageCollection.isSteady(nowNanos)
                    && garbageCollection.areLevel(neighbours.values())
                    && merging.found.isAheadOnlyOfDeparted(keyspace, garbageCollection.replicas())) {
                state = new Writing(nowNanos, new LogWriter(keyspace, merging.found));
                hasMerged = true;
                return merging.found.mergeInto(keyspace, self.uid());
            }
        }
        return Collections.emptySortedMap();
    }

    private void challenge(long nowNanos, Merging merging, List<Send> sends) {
        if (nowNanos - merging.askAtNanos >= 0) {
            merging.askAtNanos = nowNanos + retransmitNanos;
            neighbours.keySet().stream()
                    .filter(node -> !merging.answered.contains(node))
                    .forEach(node -> sends.add(new Send(node, new Message.Ask(lastChallenge, 0))));
        }
    }

    void told(NodeId from, Message.Told told) {
        if (state instanceof Merging merging && told.number() == lastChallenge) {
            merging.answered.add(from);
        }
    }

    void persist(NodeId from, Message.Persist persist) {
        if (durable.contains(from)) {
            Map<Integer, CausalContext> dots = new TreeMap<>();
            for (int shard = 0; shard < Key.SHARDS; shard++) {
                long last = persist.lasts().get(shard);
                if (last > 0) {
                    dots.put(shard, CausalContext.of(from.uid(), 1, last));
                }
            }
            awaited.merge(
                    from, new Awaited(persist.number(), dots), (one, other) -> one.number > other.number ? one : other);
        }
    }

    /** Answers those whose writes are stored, and asks the writer about this node's. */
    void exchange(long nowNanos, List<Send> sends) {
        answer(sends);
        Message.Persist question = durable.isEmpty() ? null : flushes.question(nowNanos);
        if (question != null && isWriter()) {
            persist(self, question);
            answer(sends);
        } else if (question != null) {
            sends.add(new Send(durable.first(), question));
        }
    }

    private void answer(List<Send> sends) {
        awaited.entrySet().removeIf(asker -> {
            if (!isStored(asker.getValue().dots)) {
                return false;
            }
            if (asker.getKey().equals(self)) {
                flushes.persisted(asker.getValue().number);
            } else {
                sends.add(new Send(asker.getKey(), new Message.Persisted(asker.getValue().number)));
            }
            return true;
        });
    }

    private boolean isStored(Map<Integer, CausalContext> dots) {
        return state instanceof Writing writing
                && writing.log.keeps(prefixes)
                && dots.entrySet().stream().allMatch(part -> part.getValue().leq(writing.log.stored(part.getKey())));
    }

    /** What the log is to do now; null if nothing. */
    @Nullable
    LogTask task(long nowNanos) {
        if (isBusy || !isWriter()) {
            return null;
        }
        LogTask task = null;
        if (state instanceof Writing writing) {
            task = write(nowNanos, writing);
        } else if (state == Idle.CLOSED
                && garbageCollection.isSteady(nowNanos)
                && (failures == 0 || nowNanos - openAtNanos >= 0)) {
            state = Idle.OPENING;
            task = new LogTask.Open();
        }
        isBusy = task != null;
        return task;
    }

    private @Nullable LogTask write(long nowNanos, Writing writing) {
        if (writing.pending == null) {
            Set<Integer> urgent = urgent(writing.log);
            if (!urgent.isEmpty() || nowNanos - writing.commitAtNanos >= 0) {
                writing.commitAtNanos = nowNanos + WRITE_BEHIND_NANOS;
                writing.pending = writing.log.next(prefixes, urgent);
            }
        }
        Commit commit = writing.pending;
        return commit != null && isWithMembersThatDoNotStore(commit) ? new LogTask.Append(commit) : null;
    }

    /** The shards with dots that somebody waits for, and that are here but not in the log. */
    private Set<Integer> urgent(LogWriter log) {
        Set<Integer> urgent = new TreeSet<>();
        BiConsumer<Integer, CausalContext> check = (shard, dots) -> {
            if (!dots.leq(log.stored(shard)) && dots.leq(keyspace.shard(shard).context())) {
                urgent.add(shard);
            }
        };
        awaited.values().forEach(one -> one.dots.forEach(check));
        beforeClosing.forEach(check);
        return urgent;
    }

    /** Such members may be the only ones left, and take counters over without a look at the log. So it is never ahead of them. */
    private boolean isWithMembersThatDoNotStore(Commit commit) {
        boolean isWithAll = true;
        for (Neighbour neighbour : neighbours.values()) {
            if (!durable.contains(neighbour.node)) {
                for (Map.Entry<Integer, CausalContext> part : commit.contexts().entrySet()) {
                    if (!part.getValue().leq(neighbour.seen(part.getKey()))) {
                        neighbour.questions.set(part.getKey());
                        isWithAll = false;
                    }
                }
            }
        }
        return isWithAll;
    }

    void opened(long nowNanos, StoredState found) {
        isBusy = false;
        if (state == Idle.OPENING) {
            lastChallenge--;
            state = new Merging(nowNanos, found);
        }
    }

    void appended(Commit commit) {
        isBusy = false;
        failures = 0;
        if (state instanceof Writing writing) {
            writing.log.committed(commit);
            writing.pending = null;
        }
    }

    /** Nobody knows what the log has now, so it is read again. */
    void failed(long nowNanos) {
        isBusy = false;
        state = Idle.CLOSED;
        openAtNanos = nowNanos + (retransmitNanos << Math.min(MOST_DOUBLINGS, failures++));
    }

    /** All that is here now is to be stored at once. */
    void close() {
        beforeClosing = new TreeMap<>();
        for (int shard = 0; shard < Key.SHARDS; shard++) {
            beforeClosing.put(shard, keyspace.shard(shard).context());
        }
    }

    boolean hasHandedOver() {
        return !(state instanceof Writing) || beforeClosing.isEmpty() || isStored(beforeClosing);
    }
}
