package dev.muster.crdt.replication;

import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Level;
import dev.muster.crdt.SessionToken;
import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.durable.Commit;
import dev.muster.crdt.durable.LogTask;
import dev.muster.crdt.durable.StoredState;
import dev.muster.crdt.keyspace.Keyspace;
import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Pure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Keeps the shards of this node equal to those of its neighbours.
 *
 * <p>Each node sends what it wrote to its peers, until acknowledged. What is owed to one is remembered as a set of
 * dots; the data is taken from the shard when it is sent, so what was replaced meanwhile never travels. Where not all members
 * are peers (see {@link Overlay}), a node passes on what it receives, but not back (BP in Enes et al. 2019), nor what it knew
 * already (RR). A peer that missed something finds out by {@link Comparison}.
 *
 * <p>Not thread safe: an actor owns it.
 */
@Pure
public final class Replicator {
    /** A message exceeds this by one write with what it replaced at most, so it fits into a frame. */
    static final int MESSAGE_BYTES = 128 << 10;

    private static final int RUN_BYTES = 16;
    private static final int WINDOW_BYTES = 1 << 20;
    private static final int MOST_DOUBLINGS = 3;

    private final NodeId self;
    private final Keyspace keyspace;
    private final long bufferBytes;
    private final long retransmitNanos;
    private final Comparison comparison;
    private final GarbageCollection garbageCollection;
    private final Requests requests;
    private final Rights rights;
    private final Sessions sessions;
    private final Storing storing;
    private final TreeMap<NodeId, Neighbour> neighbours = new TreeMap<>();

    private List<Neighbour> peers = List.of();
    private SortedMap<NodeId, Abilities> lastMembers = Collections.emptySortedMap();
    /** By shard: the last of our own writes the neighbours have been told of, or are owed. */
    private final long[] announced = new long[Key.SHARDS];

    /** A replicator without neighbours. The replica it writes as is the uid of the node. */
    public Replicator(NodeId self, Keyspace keyspace, CrdtSettings settings, RandomGenerator random) {
        this.self = self;
        this.keyspace = keyspace;
        this.bufferBytes = settings.bufferBytes();
        this.retransmitNanos = settings.retransmitAfter().toNanos();
        this.garbageCollection = new GarbageCollection(self, keyspace, settings);
        this.rights = new Rights(self.uid(), keyspace, garbageCollection, retransmitNanos);
        this.comparison = new Comparison(keyspace, garbageCollection, settings, random);
        this.requests = new Requests(keyspace, comparison, retransmitNanos);
        this.sessions = new Sessions(keyspace, comparison, garbageCollection, retransmitNanos);
        this.storing = new Storing(self, keyspace, garbageCollection, neighbours, retransmitNanos);
    }

    /** The members to keep equal with from now on, and this node for as long as it is one. */
    public void members(long nowNanos, SortedMap<NodeId, Abilities> members) {
        if (members.equals(lastMembers)) {
            // One may be reachable again. To become level anew would cost messages to all.
            peers.forEach(peer -> peer.compareSoon(nowNanos));
            return;
        }
        lastMembers = new TreeMap<>(members);
        Set<NodeId> nodes = members.keySet();
        neighbours.keySet().retainAll(nodes);
        for (NodeId node : nodes) {
            if (!node.equals(self)) {
                neighbours.computeIfAbsent(node, added -> new Neighbour(added, nowNanos));
            }
        }
        Set<NodeId> chosen = Overlay.peers(self, members);
        neighbours.values().forEach(neighbour -> neighbour.isPeer = chosen.contains(neighbour.node));
        peers = neighbours.values().stream()
                .filter(neighbour -> neighbour.isPeer)
                .toList();
        garbageCollection.members(nowNanos, neighbours.navigableKeySet());
        neighbours.values().forEach(neighbour -> neighbour.membersChanged(nowNanos));
        storing.members(members);
    }

    /** This node wrote to a shard; the keyspace already holds it. Sent with the next tick. */
    public void written(int number) {
        long last = keyspace.shard(number).context().last(self.uid());
        if (last > announced[number]) {
            CausalContext written = CausalContext.of(self.uid(), announced[number] + 1, last);
            peers.forEach(peer -> peer.owe(number, written));
            garbageCollection.written(number, written);
            announced[number] = last;
        }
    }

    /** Sends what is owed, what was not acknowledged in time, and due summaries. Call every flush interval. */
    public List<Send> tick(long nowNanos) {
        List<Send> sends = new ArrayList<>();
        storing.tick(nowNanos, sends).forEach((number, restored) -> {
            peers.forEach(peer -> peer.owe(number, restored));
            written(number);
        });
        garbageCollection
                .tick(nowNanos, neighbours.values(), storing.holdsGarbage(nowNanos))
                .forEach(this::written);
        for (Neighbour neighbour : neighbours.values()) {
            if (neighbour.isFlying() && nowNanos - neighbour.retransmitAtNanos >= 0) {
                neighbour.silences++;
                neighbour.loseFlights();
            }
            flush(nowNanos, neighbour, sends);
            if (!storing.isRestoring()) {
                comparison.tick(nowNanos, neighbour, sends);
            }
        }
        requests.tick(nowNanos, neighbours.values(), sends);
        rights.tick(nowNanos, neighbours.values(), sends);
        sessions.tick(nowNanos, neighbours.values(), sends);
        storing.exchange(nowNanos, sends);
        Questions.tick(nowNanos, retransmitNanos, neighbours.values(), sends);
        return sends;
    }

    /** What is to be done with the log of durable keys. Call after each tick and message, and tell how it ends. */
    public Optional<LogTask> logTask(long nowNanos) {
        return Optional.ofNullable(storing.task(nowNanos));
    }

    /** The log is open, and has this. */
    public void logOpened(long nowNanos, StoredState found) {
        storing.opened(nowNanos, found);
    }

    /** The commit is in the log. Those who wait for it are told with the next tick. */
    public void logAppended(Commit commit) {
        storing.appended(commit);
    }

    /** The task has failed, or nobody knows. */
    public void logFailed(long nowNanos) {
        storing.failed(nowNanos);
    }

    /** Asks to be told in {@link #ended} when enough members have all that this node has written so far. */
    public void flush(long nowNanos, long number, Level level, Duration timeout) {
        if (level.equals(Level.STORED)) {
            storing.flushes().add(number, nowNanos + timeout.toNanos(), announced);
            return;
        }
        List<CausalContext> written = new ArrayList<>(Key.SHARDS);
        for (long last : announced) {
            written.add(last == 0 ? CausalContext.EMPTY : CausalContext.of(self.uid(), 1, last));
        }
        requests.flush(nowNanos, number, level, nowNanos + timeout.toNanos(), written);
    }

    /** Asks to be told in {@link #ended} when this node has all that enough members have seen of a shard. */
    public void read(long nowNanos, long number, Level level, Duration timeout, int shard) {
        requests.read(nowNanos, number, level, nowNanos + timeout.toNanos(), shard);
    }

    /** Asks to be told in {@link #ended} when this node has all that enough members have said they have. */
    public void catchUp(long nowNanos, long number, Level level, Duration timeout) {
        requests.catchUp(number, level, nowNanos + timeout.toNanos());
    }

    /** Asks to be told in {@link #ended} when this node has seen all that the token covers. */
    public void catchUp(long nowNanos, long number, SessionToken token, Duration timeout) {
        sessions.catchUp(number, token, nowNanos + timeout.toNanos());
    }

    /** Asks to be told in {@link #takings} when an amount was taken from a bounded counter, or could not be. */
    public void take(long nowNanos, long number, Key key, long amount, Duration timeout) {
        rights.take(nowNanos, number, key, amount, timeout);
    }

    /** The amounts that were taken, or could not be, since the last time. Call after each tick and message. */
    public List<Taking> takings(long nowNanos) {
        return rights.ended(nowNanos);
    }

    /** The requests that have ended since the last time. Call after each tick and message. */
    public List<Outcome> ended(long nowNanos) {
        List<Outcome> ended = requests.ended(nowNanos, neighbours.values());
        ended.addAll(sessions.ended());
        storing.flushes().drainEnded(ended);
        return ended;
    }

    /**
     * Gives the rights to bounded counters away, and sends each neighbour what it is owed, whatever it has still to
     * acknowledge: at most the buffer each. Keep on ticking and receiving afterwards, until {@link #hasHandedOver} or for as long as there is time.
     */
    public List<Send> close(long nowNanos) {
        rights.close().forEach(this::written);
        storing.close();
        List<Send> sends = new ArrayList<>();
        neighbours.values().forEach(neighbour -> flush(nowNanos, neighbour, bufferBytes, sends));
        return sends;
    }

    /** Whether every neighbour has acknowledged all it was owed, and the log has what this node was to store. */
    public boolean hasHandedOver() {
        return storing.hasHandedOver()
                && neighbours.values().stream()
                        .allMatch(neighbour -> neighbour.owed.isEmpty() && !neighbour.isFlying());
    }

    /** A message from a node. Nothing is taken from a node that is no neighbour: it is not yet, or no longer, a member. */
    public List<Send> receive(long nowNanos, NodeId from, Message message) {
        List<Send> sends = new ArrayList<>();
        Neighbour neighbour = neighbours.get(from);
        if (neighbour == null) {
            return sends;
        }
        if (message instanceof Message.Deltas deltas) {
            deltas(nowNanos, neighbour, deltas, sends);
        } else if (message instanceof Message.Ack ack) {
            ack(nowNanos, neighbour, ack);
        } else if (message instanceof Message.Want want) {
            rights.wanted(from, want);
        } else if (message instanceof Message.Ask ask) {
            CausalContext context = comparison.seen(ask.shard());
            sends.add(new Send(from, new Message.Told(ask.number(), context)));
        } else if (message instanceof Message.Told told) {
            requests.told(nowNanos, neighbour, told, sends);
            Questions.told(neighbour, told);
            storing.told(from, told);
        } else if (message instanceof Message.Persist persist) {
            storing.persist(from, persist);
            storing.exchange(nowNanos, sends);
        } else if (message instanceof Message.Persisted persisted) {
            storing.flushes().persisted(persisted.number());
            storing.exchange(nowNanos, sends);
        } else {
            comparison.receive(nowNanos, neighbour, message, sends);
        }
        flush(nowNanos, neighbour, sends);
        return sends;
    }

    /** Bytes sent that no neighbour has acknowledged yet. */
    public long unacknowledgedBytes() {
        return neighbours.values().stream().mapToLong(Neighbour::flightBytes).sum();
    }

    private void deltas(long nowNanos, Neighbour from, Message.Deltas deltas, List<Send> sends) {
        for (Message.Part part : deltas.parts()) {
            CausalContext before = keyspace.shard(part.shard()).context();
            CausalContext dots = part.delta().context();
            keyspace.join(part.shard(), part.delta());
            from.hasSeen(part.shard(), dots);
            if (peers.size() < neighbours.size()) {
                CausalContext news = dots.subtract(before);
                peers.forEach(peer -> peer.owe(part.shard(), news));
            }
            comparison.received(nowNanos, from, part.shard());
        }
        sends.add(new Send(from.node, new Message.Ack(deltas.number())));
    }

    private void ack(long nowNanos, Neighbour from, Message.Ack ack) {
        boolean isOldest = from.isOldest(ack.number());
        if (from.acknowledged(ack.number())) {
            if (from.silences > 0) {
                from.summaryAtNanos = nowNanos;
            }
            from.silences = 0;
            if (isOldest) {
                from.retransmitAtNanos = nowNanos + retransmitNanos;
            }
        }
    }

    private void flush(long nowNanos, Neighbour to, List<Send> sends) {
        flush(nowNanos, to, to.silences == 0 ? WINDOW_BYTES : 1, sends);
    }

    private void flush(long nowNanos, Neighbour to, long window, List<Send> sends) {
        while (!to.owed.isEmpty() && to.flightBytes() < window) {
            if (!to.isFlying()) {
                to.retransmitAtNanos = nowNanos + (retransmitNanos << Math.min(MOST_DOUBLINGS, to.silences));
            }
            List<Message.Part> parts = nextParts(to);
            if (parts.isEmpty()) {
                return;
            }
            sends.add(new Send(to.node, new Message.Deltas(to.sent(flightOf(to, parts)), parts)));
        }
    }

    private List<Message.Part> nextParts(Neighbour to) {
        List<Message.Part> parts = new ArrayList<>();
        long left = MESSAGE_BYTES;
        for (Map.Entry<Integer, CausalContext> owed : to.owed.entrySet()) {
            if (left <= 0) {
                break;
            }
            Delta delta = delta(to, owed.getKey(), owed.getValue(), (int) left);
            if (!delta.isEmpty()) {
                parts.add(new Message.Part(owed.getKey(), delta));
                left -= delta.sizeBytes();
            }
        }
        return parts;
    }

    /**
     * Dots of which nobody remembers what replaced them go last, when the neighbour has all that is in force: it must not take
     * them for seen and lack what came in their place.
     */
    private Delta delta(Neighbour to, int number, CausalContext owed, int bytes) {
        Shard shard = keyspace.shard(number);
        Delta delta = shard.delta(owed, bytes);
        return !delta.isEmpty() || !to.flying(number).isEmpty()
                ? delta
                : new Delta(List.of(), List.of(), owed.head(Math.max(1, bytes / RUN_BYTES)));
    }

    private static Neighbour.Flight flightOf(Neighbour to, List<Message.Part> parts) {
        Map<Integer, CausalContext> dots = new TreeMap<>();
        Map<Integer, CausalContext> contexts = new TreeMap<>();
        long bytes = 0;
        for (Message.Part part : parts) {
            CausalContext context = part.delta().context();
            CausalContext owed = to.owed.getOrDefault(part.shard(), CausalContext.EMPTY);
            dots.put(part.shard(), owed.intersect(context));
            contexts.put(part.shard(), context);
            to.noLongerOwe(part.shard(), context);
            bytes += part.delta().sizeBytes();
        }
        return new Neighbour.Flight(dots, contexts, bytes);
    }
}
