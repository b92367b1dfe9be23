package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Accusation;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.nodelease.LeaseCodec;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.nodelease.LeasePolls;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.resolver.DowningOutput;
import dev.muster.membership.resolver.DowningStateMachine;
import dev.muster.membership.rules.PlantedFaults;
import dev.muster.membership.swim.Isolation;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongBiFunction;
import java.util.stream.Stream;

/**
 * Runs the production lease protocol on any number of nodes with drifting clocks, and counts what each one sends. Unlike
 * {@link DowningWorld}, it does not model gossip: a change of membership reaches every node within a second. Other protocols can
 * share its {@link Processor}s.
 */
public final class LeaseTrafficRun {
    static final long SECOND = 1_000 * DowningWorld.MILLISECOND;
    private static final int MAX_SIZE_OF_COLD_START = 100;
    private static final LeaseMessage BALLOT = new LeaseMessage.Ballot(1, false, 0, 0, List.of(), 0, 0);
    private static final LeaseCodec CODEC = new LeaseCodec("simulation");

    final NavigableMap<NodeId, Node> running = new TreeMap<>();

    /** Whether lease messages pass the others on a processor. */
    public boolean areLeasesUrgent = true;

    long latencyNanos = DowningWorld.MILLISECOND;
    BiPredicate<NodeId, NodeId> isCut = (from, to) -> false;
    ToLongBiFunction<NodeId, NodeId> extraLatencyNanos = (from, to) -> 0;

    /** The messages of all nodes, by type. */
    final SortedMap<String, Long> messagesByType = new TreeMap<>();

    /** The nodes that have sent a poll. */
    final SortedSet<NodeId> collectors = new TreeSet<>();

    private final SplittableRandom random;
    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::dueNanos).thenComparingLong(Event::sequence));
    private final NavigableMap<NodeId, Voter> members = new TreeMap<>();
    private final SortedSet<Accusation> accusations = new TreeSet<>();
    private ClusterRecord record;
    private Picture picture = Picture.EMPTY;
    private long nowNanos;
    private long sequence;
    private int nodeCount;

    private record Event(long dueNanos, long sequence, Runnable action) {}

    /** A member. */
    public final class Node {
        public final NodeId id = new NodeId("10.0." + nodeCount / 250 + "." + nodeCount % 250, 7355, random.nextLong());
        private final double clockRate = 1 + random.nextDouble(-0.05, 0.05);
        private final DowningStateMachine downing =
                new DowningStateMachine(id, DowningSettings.lan(), clockNanos(), PlantedFaults.NONE);
        public Processor processor = new Processor(0);
        public long messages;
        long probes;
        public boolean hasLostLease;
        private Picture seen = Picture.EMPTY;

        private long clockNanos() {
            return (long) (nowNanos * clockRate);
        }

        /** Returns the members that this node has heard of, and that are not down. */
        public SortedSet<NodeId> members() {
            return seen.census().present();
        }

        /** Sends a message of another protocol. {@code onArrival} runs once the receiver has handled it. */
        public void sendBulk(NodeId to, Runnable onArrival) {
            send(to, false, receiver -> onArrival.run());
        }

        private void send(NodeId to, boolean isUrgent, Consumer<Node> onArrival) {
            long sendingNanos = processor.charge(nowNanos, isUrgent);
            Node receiver = running.get(to);
            if (receiver == null || isCut.test(id, to)) {
                return;
            }
            Runnable handle = () -> {
                if (running.containsKey(to)) {
                    onArrival.accept(receiver);
                }
            };
            schedule(
                    sendingNanos + latencyNanos + random.nextLong(latencyNanos) + extraLatencyNanos.applyAsLong(id, to),
                    () -> {
                        long receivingNanos = receiver.processor.charge(nowNanos, isUrgent);
                        if (receivingNanos == 0) {
                            handle.run();
                        } else {
                            schedule(receivingNanos, handle);
                        }
                    });
        }

        public boolean hasLease() {
            return downing.hasLease(clockNanos());
        }

        private void after(long delayNanos, Function<Long, List<DowningOutput>> input) {
            schedule(delayNanos, () -> {
                if (running.containsKey(id)) {
                    input.apply(clockNanos()).forEach(this::perform);
                }
            });
        }

        private void tickAfter(long delayNanos) {
            after(delayNanos, now -> {
                tickAfter(SECOND / 10);
                return downing.tick(now);
            });
        }

        private List<DowningOutput> seeLatestView(long now) {
            boolean isChanged = !picture.equals(seen);
            seen = picture;
            return isChanged ? downing.onViewChanged(now, picture) : List.of();
        }

        private void perform(DowningOutput output) {
            if (output instanceof DowningOutput.Send send) {
                messages++;
                messagesByType.merge(send.message().getClass().getSimpleName(), 1L, Long::sum);
                if (send.message() instanceof LeaseMessage.Poll) {
                    collectors.add(id);
                }
                byte[] frame = CODEC.encode(new LeaseCodec.Packet(id, send.message()));
                send(
                        send.to(),
                        areLeasesUrgent,
                        receiver -> receiver.downing
                                .receive(
                                        receiver.clockNanos(),
                                        id,
                                        CODEC.decode(frame).message())
                                .forEach(receiver::perform));
            } else if (output instanceof DowningOutput.ProbePort probe) {
                probes++;
                PortStatus status = running.containsKey(probe.node()) ? PortStatus.OPEN : PortStatus.REFUSED;
                after(latencyNanos, now -> downing.onPortProbed(now, probe.node(), status));
            } else if (output instanceof DowningOutput.WriteRecord write) {
                record = write.next().revision() == record.revision() + 1 ? write.next() : record;
                readRecord();
            } else if (output instanceof DowningOutput.ReadRecord) {
                readRecord();
            } else if (output instanceof DowningOutput.LeaseLost) {
                hasLostLease = true;
            } else if (output instanceof DowningOutput.Down down) {
                down.decision().victims().forEach(LeaseTrafficRun.this::down);
            }
        }

        private void readRecord() {
            after(DowningWorld.MILLISECOND, now -> downing.onStoreReply(now, record));
        }
    }

    /** Starts a cluster of voters, and runs it until its traffic has settled. */
    public LeaseTrafficRun(long seed, int size) {
        random = new SplittableRandom(seed);
        for (int index = 0; index < size; index++) {
            Node node = addNode();
            members.put(node.id, Voter.of(node.id, Phase.UP, nodeCount));
        }
        record = new ClusterRecord(1, 1, new TreeSet<>(members.keySet()), List.of());
        publishView();
        if (size > MAX_SIZE_OF_COLD_START) {
            schedule(0, this::introduceCollector);
        }
        running.values().forEach(node -> node.after(SECOND, now -> node.downing.onStoreReply(now, record)));
        runFor(6 * SECOND);
        resetCounts();
    }

    /** Voters that have heard from nobody would each begin to poll. A real cluster grows, and so has a collector. */
    private void introduceCollector() {
        NodeId collector = Collections.min(running.keySet(), Comparator.comparingLong(LeasePolls::numberBase));
        for (Node node : running.values()) {
            if (!node.id.equals(collector)) {
                Census pair = Census.of(
                        Stream.of(collector, node.id).map(members::get).toList());
                node.downing.onViewChanged(node.clockNanos(), pictureOf(pair));
                node.downing.receive(node.clockNanos(), collector, BALLOT);
            }
            node.seeLatestView(node.clockNanos()).forEach(node::perform);
        }
    }

    private Picture pictureOf(Census census) {
        return new Picture(census, accusations, new TreeSet<>(), new TreeMap<>(), Isolation.CONNECTED);
    }

    private Node addNode() {
        Node node = new Node();
        nodeCount++;
        running.put(node.id, node);
        node.tickAfter(random.nextLong(SECOND / 10));
        return node;
    }

    /** Lets a node join, become up after two seconds, and finish its start after another two. */
    Node join() {
        Node node = addNode();
        update(Standing.STARTING.applyTo(Voter.of(node.id, Phase.JOINING, Voter.NOT_YET)));
        Voter up = Standing.STARTING.applyTo(Voter.of(node.id, Phase.UP, nodeCount));
        schedule(2 * SECOND, () -> update(up));
        node.after(SECOND, now -> node.downing.onStoreReply(now, record));
        node.after(4 * SECOND, node.downing::onStartFinished);
        return node;
    }

    /** Ends processes, which closes the liveness connections to them. */
    public void kill(Collection<NodeId> victims) {
        victims.forEach(running::remove);
        for (Node node : running.values()) {
            SortedSet<NodeId> watched = new TreeSet<>(node.downing.livenessConnectionTargets());
            watched.retainAll(victims);
            watched.forEach(victim -> node.after(latencyNanos, now -> node.downing.onConnectionClosed(now, victim)));
        }
    }

    /** Reports members as unreachable, as the failure detector of {@code observer} would. */
    void accuse(NodeId observer, Collection<NodeId> unreachable) {
        unreachable.forEach(node -> accusations.add(new Accusation(observer, node)));
        publishView();
    }

    private void down(NodeId victim) {
        Node node = running.remove(victim);
        if (node != null && node.hasLease()) {
            throw new AssertionError(victim + " was downed while it held a lease");
        }
        Voter member = members.get(victim);
        if (member != null && member.phase() != Phase.DOWN) {
            update(member.in(Phase.DOWN));
            schedule(2 * SECOND, () -> {
                members.remove(victim);
                accusations.removeIf(accusation -> accusation.accused().equals(victim));
                publishView();
            });
        }
    }

    private void update(Voter member) {
        members.put(member.node(), member);
        publishView();
    }

    /** The changes of one moment arrive together, as they do in one gossip message. */
    private void publishView() {
        schedule(0, () -> {
            Picture next = pictureOf(Census.of(members.values()));
            if (!next.equals(picture)) {
                picture = next;
                running.values().forEach(node -> node.after(random.nextLong(SECOND), node::seeLatestView));
            }
        });
    }

    /** Returns the running nodes in the order of their ids. */
    public List<Node> nodes() {
        return List.copyOf(running.values());
    }

    public long nowNanos() {
        return nowNanos;
    }

    public boolean hasOnlyRunningMembers() {
        return members.keySet().equals(running.keySet());
    }

    public void resetCounts() {
        messagesByType.clear();
        collectors.clear();
        for (Node node : running.values()) {
            node.messages = 0;
            node.probes = 0;
            node.hasLostLease = false;
        }
    }

    /** Returns the running nodes, beginning with the one that has sent the most messages. */
    List<Node> busiestFirst() {
        List<Node> nodes = new ArrayList<>(running.values());
        nodes.sort(Comparator.comparingLong(node -> -node.messages));
        return nodes;
    }

    double meanMessages() {
        return running.values().stream()
                .mapToLong(node -> node.messages)
                .average()
                .orElseThrow();
    }

    double meanProbes() {
        return running.values().stream()
                .mapToLong(node -> node.probes)
                .average()
                .orElseThrow();
    }

    public void schedule(long delayNanos, Runnable action) {
        events.add(new Event(nowNanos + delayNanos, sequence++, action));
    }

    public void runFor(long durationNanos) {
        long endNanos = nowNanos + durationNanos;
        while (events.element().dueNanos() <= endNanos) {
            Event event = events.remove();
            nowNanos = event.dueNanos();
            event.action().run();
        }
        nowNanos = endNanos;
    }

    /** Returns the seconds until the condition holds, and gives up after a minute. */
    double secondsUntil(BooleanSupplier condition) {
        int steps = 0;
        for (; steps < 600 && !condition.getAsBoolean(); steps++) {
            runFor(SECOND / 10);
        }
        return steps / 10.0;
    }
}
