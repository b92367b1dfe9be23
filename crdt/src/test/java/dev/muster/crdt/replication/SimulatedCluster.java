package dev.muster.crdt.replication;

import dev.muster.crdt.CrdtSettings;
import dev.muster.crdt.Crdts;
import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.presence.PresenceTopics;
import dev.muster.faults.link.LinkFaults;
import dev.muster.membership.MembershipEvent;
import dev.muster.membership.NodeId;
import dev.muster.membership.threads.SteadyClock;
import dev.muster.simulation.VirtualNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/** Runs several nodes with all production code except the actor, over a virtual network that carries real frames. */
public final class SimulatedCluster {
    public static final long MILLI = 1_000_000;
    public static final long SECOND = 1000 * MILLI;
    private static final long WALL_MILLIS = 1_700_000_000_000L;

    private final CrdtSettings settings;
    private final VirtualNetwork<byte[]> network;
    private final TreeMap<String, Node> nodes = new TreeMap<>();
    private long lastUid;

    /** Transforms a message at a node, to inject faults. */
    interface Tampering {
        ReplicationMessage tampered(Node at, ReplicationMessage message);
    }

    /** Applied before a message is sent. */
    Tampering sending = (from, message) -> message;

    /** Applied when a message has arrived. */
    Tampering receiving = (at, message) -> message;

    /** Whether a restarted node reuses its previous replica id even though it has lost its state. */
    boolean reusesReplicas;

    /** The capabilities of nodes that start from now on. */
    MemberCapabilities capabilities = MemberCapabilities.fromRoles(Crdts.roles(List.of()));

    /**
     * The limits of nodes that start from now on. By default, they take over the counters of departed replicas at once.
     */
    ReplicationLimits limits;

    final SimulatedLog log;
    private final Map<Long, NodeId> ids = new HashMap<>();
    private final Map<NodeId, MemberCapabilities> abilitiesOf = new HashMap<>();

    long sentBytes;
    long sentFrames;

    public SimulatedCluster(long seed, CrdtSettings settings, int count) {
        this.network = new VirtualNetwork<>(seed, frame -> frame.length);
        this.settings = settings;
        this.limits = ReplicationLimits.of(settings).withTakeoverDelay(Duration.ZERO);
        this.log = new SimulatedLog(network, new Random(seed));
        for (int number = 0; number < count; number++) {
            start(number);
        }
    }

    public VirtualNetwork<byte[]> network() {
        return network;
    }

    /** Starts a new incarnation at the address with this number. All members see it join immediately. */
    public Node start(int number) {
        return start(number, reusesReplicas ? number + 1 : ++lastUid);
    }

    public Node start(int number, long uid) {
        Node node = new Node(new NodeId("host", 1000 + number, uid));
        nodes.values().forEach(other -> node.hears(new MembershipEvent.Up(other.id)));
        nodes.put(node.id.address(), node);
        nodes.values().forEach(other -> other.hears(new MembershipEvent.Up(node.id)));
        run(node);
        return node;
    }

    /** Starts many initial nodes, which all see each other immediately and do not track presence. */
    void startTogether(int count) {
        SortedSet<NodeId> all = new TreeSet<>();
        for (int number = 0; number < count; number++) {
            Node node = new Node(new NodeId("host", 1000 + number, ++lastUid));
            nodes.put(node.id.address(), node);
            all.add(node.id);
        }
        for (Node node : nodes.values()) {
            node.known = new KnownMembers(all, Set.of());
            node.hears(new MembershipEvent.Up(node.id));
            run(node);
        }
    }

    private void run(Node node) {
        network.start(node.id.address(), node::receive);
        network.schedulePeriodicTimer(
                node.id.address(), settings.flushInterval().toNanos(), node::tick);
    }

    /** Crashes a node. The other nodes see its removal one after another. */
    public void crash(int number) {
        network.crash(node(number).id.address());
        remove(number);
    }

    /** Removes a node from the membership of the others without notifying the node itself. */
    void remove(int number) {
        Node dead = node(number);
        nodes.remove(dead.id.address());
        long delay = SECOND;
        for (Node other : nodes.values()) {
            network.scheduleTimer(other.id.address(), delay, () -> other.hears(new MembershipEvent.Removed(dead.id)));
            delay += Math.min(30 * MILLI, SECOND / nodes.size());
        }
    }

    /** Cuts one node off from all others. */
    public void isolate(int number) {
        String alone = node(number).id.address();
        List<String> others = new ArrayList<>(nodes.keySet());
        others.remove(alone);
        network.partition(List.of(alone), others);
    }

    public void faults(LinkFaults faults) {
        network.setFaults(faults);
    }

    public void runFor(long nanos) {
        network.runFor(nanos);
    }

    public Node node(int number) {
        return Objects.requireNonNull(nodes.get("host:" + (1000 + number)));
    }

    public List<Node> all() {
        return new ArrayList<>(nodes.values());
    }

    /** Runs the simulation until one of the node's requests completes, and returns its outcome. */
    WaitOutcome end(Node node) {
        for (int step = 0; step < 30_000; step++) {
            List<WaitOutcome> ended = node.replicator.drainOutcomes(network.nowNanos());
            if (!ended.isEmpty()) {
                return ended.get(0);
            }
            runFor(MILLI);
        }
        throw new AssertionError("the request must end");
    }

    public boolean areEqual() {
        CrdtStore first = all().get(0).store;
        for (int number = 0; number < Key.SHARDS; number++) {
            for (Node node : nodes.values()) {
                if (!node.store.shard(number).equals(first.shard(number))) {
                    return false;
                }
            }
        }
        return true;
    }

    /** One incarnation of a node. */
    public final class Node {
        public final NodeId id;
        public final CrdtStore store;
        final PresenceTopics topics;
        public final Replicator replicator;
        long ownSentBytes;
        /** The sender of the message that is being received. */
        NodeId sender;

        long clockJumpMillis;

        private KnownMembers known = KnownMembers.EMPTY;

        Node(NodeId id) {
            this.id = id;
            ids.put(id.uid(), id);
            abilitiesOf.put(id, capabilities);
            LongSupplier wallMillis = () -> WALL_MILLIS + network.nowNanos() / MILLI + clockJumpMillis;
            this.store = new CrdtStore(
                    id.uid(), new HybridClock(60_000), wallMillis, new SteadyClock(wallMillis, network::nowNanos));
            this.topics = new PresenceTopics(
                    id, store, Handles.handleContext(Runnable::run), settings.hideAfter(), network::nowNanos);
            this.replicator = new Replicator(id, store, settings, new SplittableRandom(id.uid()), limits);
        }

        void hears(MembershipEvent event) {
            known = known.updatedWith(event);
            SortedMap<NodeId, MemberCapabilities> members = new TreeMap<>();
            known.current().forEach(node -> members.put(node, abilitiesOf.get(node)));
            replicator.onMembersChanged(network.nowNanos(), members);
            replicator.onMembershipEvent(network.nowNanos(), event);
            topics.onMembershipEvent(network.nowNanos(), event);
        }

        void tick(long nowNanos) {
            topics.tick(nowNanos);
            store.drainDirtyShards(replicator::onLocalWrite);
            replicator.tick(nowNanos).forEach(this::send);
            replicator.nextLogTask(nowNanos).ifPresent(task -> task.dispatchTo(log.at(this)));
        }

        /** Performs the last tick and starts the final hand-over. The node keeps responding to messages. */
        public void close() {
            tick(network.nowNanos());
            replicator.close(network.nowNanos()).forEach(this::send);
        }

        private void receive(String from, byte[] frame) {
            Envelope envelope = ReplicationCodec.decode(frame);
            if (envelope.to() == id.uid()) {
                sender = ids.get(envelope.from());
                replicator
                        .receive(network.nowNanos(), sender, receiving.tampered(this, envelope.message()))
                        .forEach(this::send);
            }
        }

        private void send(AddressedMessage outgoing) {
            byte[] frame = ReplicationCodec.encode(
                    new Envelope(id.uid(), outgoing.to().uid(), sending.tampered(this, outgoing.message())));
            sentFrames++;
            ownSentBytes += frame.length;
            sentBytes += frame.length;
            if (frame.length > ReplicationCodec.MAX_FRAME_BYTES) {
                throw new AssertionError("a frame must fit, had " + frame.length + " bytes");
            }
            network.send(id.address(), outgoing.to().address(), frame);
        }
    }
}
