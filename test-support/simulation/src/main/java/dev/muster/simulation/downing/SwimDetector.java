package dev.muster.simulation.downing;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.formation.AdvertisedState;
import dev.muster.membership.formation.Strangers;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.MemberState;
import dev.muster.membership.swim.PacketCodec;
import dev.muster.membership.swim.Status;
import dev.muster.membership.swim.Swim;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimOutput;
import dev.muster.membership.swim.SwimSettings;
import dev.muster.simulation.VirtualTimer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The failure detection of a real node: SWIM, which monitors all nodes, combined with Pekko's heartbeats, with which
 * each member monitors the next members in the ring.
 */
final class SwimDetector implements SimulatedFailureDetector, SwimOutput.Handler {
    static final PacketCodec CODEC = new PacketCodec("simulation");
    private static final int MONITORED_MEMBERS = 9;
    private static final long UNSEEN = Long.MIN_VALUE;

    private final DowningWorld world;
    private final SimulatedDowningNode node;
    private final Swim swim;
    private final HeartbeatMonitor monitor;
    private final SortedMap<NodeId, Status> statuses = new TreeMap<>();
    private final SortedMap<NodeId, AdvertisedState> livePeers = new TreeMap<>();
    private final long[] firstHeartbeatSentNanos;
    private long knownMembers;
    private long unreachableMembers;
    private long lastHeartbeatNanos;
    private long version;
    private Isolation isolation = Isolation.CONNECTED;
    private @Nullable VirtualTimer timer;

    SwimDetector(DowningWorld world, SimulatedDowningNode node) {
        this(world, node, SwimSettings.lan(), new HeartbeatMonitor(node::localClockNanos));
    }

    SwimDetector(DowningWorld world, SimulatedDowningNode node, SwimSettings settings, HeartbeatMonitor monitor) {
        this.world = world;
        this.node = node;
        this.monitor = monitor;
        this.firstHeartbeatSentNanos = new long[world.nodeTable.nodeCount];
        Arrays.fill(firstHeartbeatSentNanos, UNSEEN);
        this.swim = new Swim(
                world.nodeTable.nodeId(node.nodeIndex),
                world.network.nowNanos() / DowningWorld.MILLISECOND + node.nodeIndex,
                settings,
                world.network.newRandomStream("swim " + node.nodeIndex),
                node.localClockNanos());
    }

    // ---- SWIM

    @Override
    public void recordSenderIfTracked(int nodeIndex, long heardBySender) {
        // Nothing to do: SWIM detects failures with its own probes and ignores other traffic.
    }

    @Override
    public long recentSendersMaskOrZeroIfUntracked() {
        return 0;
    }

    @Override
    public void receive(SimulatedFrame frame) {
        if (frame instanceof SimulatedFrame.SwimPacket swimPacket) {
            Packet packet = CODEC.decode(swimPacket.bytes().array());
            if (SimulatedStranger.isStranger(packet.from())
                    || !node.daemon.gossip().isRemoved(world.nodeTable.indexOf(packet.from()))) {
                executeAndScheduleNextTick(swim.receive(node.localClockNanos(), packet));
            }
        } else if (frame instanceof SimulatedFrame.Heartbeat heartbeat && heartbeat.to() == node.nodeIndex) {
            if (heartbeat.isReply()) {
                monitor.recordHeartbeat(world.nodeTable.nodeId(heartbeat.from()));
            } else {
                sendHeartbeat(heartbeat.from(), true);
            }
        }
    }

    void setContactPoints(Collection<ContactPoint> contacts) {
        executeAndScheduleNextTick(swim.setContactPoints(node.localClockNanos(), contacts));
    }

    void advertise(AdvertisedState state) {
        executeAndScheduleNextTick(swim.ignoreStrangers(node.localClockNanos(), peer -> isStranger(state, peer)));
        executeAndScheduleNextTick(swim.setMetadata(node.localClockNanos(), state.toBytes()));
    }

    static boolean isStranger(AdvertisedState own, MemberState peer) {
        return AdvertisedState.parse(peer.metadata().bytes())
                .flatMap(state -> Strangers.recognize(own, state))
                .isPresent();
    }

    /** Returns the alive and suspect nodes that run formation, or none while this node is isolated. */
    SortedMap<NodeId, AdvertisedState> livePeers() {
        return isolation == Isolation.ISOLATED ? new TreeMap<>() : livePeers;
    }

    private void executeAndScheduleNextTick(List<SwimOutput> outputs) {
        outputs.forEach(output -> output.dispatchTo(this));
        VirtualTimer pendingTimer = timer;
        if (pendingTimer != null) {
            pendingTimer.cancel();
        }
        long waitNanos = Math.max(DowningWorld.MILLISECOND, swim.nextTickNanos() - node.localClockNanos());
        timer = world.network.scheduleTimer(
                node.name, waitNanos, () -> executeAndScheduleNextTick(swim.tick(node.localClockNanos())));
    }

    @Override
    public void onSend(SwimOutput.Send output) {
        ByteBuffer bytes = ByteBuffer.wrap(CODEC.encode(output.packet()));
        world.network.send(node.name, output.to().host(), new SimulatedFrame.SwimPacket(bytes));
    }

    @Override
    public void onMemberChanged(SwimOutput.MemberChanged output) {
        NodeId subject = output.after().node();
        Status status = output.after().status();
        if (status.isFinal() ? statuses.remove(subject) != null : statuses.put(subject, status) != status) {
            version++;
        }
        livePeers.remove(subject);
        if (status == Status.ALIVE || status == Status.SUSPECT) {
            AdvertisedState.parse(output.after().metadata().bytes()).ifPresent(state -> livePeers.put(subject, state));
        }
        monitor.onMemberChanged(swim, output);
    }

    @Override
    public void onLinkChanged(SwimOutput.LinkChanged output) {
        monitor.onLinkChanged(output.peer(), output.link());
    }

    @Override
    public void onIsolationChanged(SwimOutput.IsolationChanged output) {
        isolation = output.isolation();
        version++;
        monitor.onIsolationChanged(isolation);
    }

    @Override
    public void onExpelled(SwimOutput.Expelled localNodeExpulsion) {
        node.shutDownAfterExpulsion();
    }

    @Override
    public SortedMap<NodeId, Status> statuses() {
        return statuses;
    }

    @Override
    public long statusChangeToken() {
        return version;
    }

    @Override
    public Isolation localIsolationStatus() {
        return isolation;
    }

    // ---- Pekko's heartbeats and reachability checks

    @Override
    public long findUnreachable(long members) {
        BitMasks.forEach(
                members & ~knownMembers,
                nodeIndex -> executeAndScheduleNextTick(
                        swim.addClusterMember(node.localClockNanos(), world.nodeTable.nodeId(nodeIndex))));
        BitMasks.forEach(
                knownMembers & ~members,
                nodeIndex -> executeAndScheduleNextTick(
                        swim.remove(node.localClockNanos(), world.nodeTable.nodeId(nodeIndex))));
        knownMembers = members;
        long receivers = nextMembersInRing(members) | (unreachableMembers & members);
        if (node.localClockNanos() - lastHeartbeatNanos
                >= monitor.heartbeatInterval().toNanos()) {
            lastHeartbeatNanos = node.localClockNanos();
            BitMasks.forEach(receivers, this::monitorAndSendHeartbeat);
        }
        List<NodeId> monitored = new ArrayList<>();
        BitMasks.forEach(receivers, nodeIndex -> monitored.add(world.nodeTable.nodeId(nodeIndex)));
        monitor.retainMembers(monitored);
        unreachableMembers = 0;
        BitMasks.forEach(
                receivers,
                nodeIndex -> unreachableMembers |=
                        monitor.isAvailable(world.nodeTable.nodeId(nodeIndex)) ? 0 : BitMasks.of(nodeIndex));
        return unreachableMembers;
    }

    /**
     * Sends a heartbeat to a member. Failure detection for a member normally starts with its first reply; if none has
     * arrived a second after the first heartbeat, it starts anyway.
     */
    private void monitorAndSendHeartbeat(int nodeIndex) {
        firstHeartbeatSentNanos[nodeIndex] = firstHeartbeatSentNanos[nodeIndex] == UNSEEN
                ? node.localClockNanos()
                : firstHeartbeatSentNanos[nodeIndex];
        NodeId member = world.nodeTable.nodeId(nodeIndex);
        if (!monitor.isMonitored(member)
                && node.localClockNanos() - firstHeartbeatSentNanos[nodeIndex] >= 1_000 * DowningWorld.MILLISECOND) {
            monitor.recordHeartbeat(member);
        }
        sendHeartbeat(nodeIndex, false);
    }

    private void sendHeartbeat(int nodeIndex, boolean isReply) {
        String hostName = NodeTable.hostName(world.nodeTable.addressOf(nodeIndex));
        world.network.send(node.name, hostName, new SimulatedFrame.Heartbeat(node.nodeIndex, nodeIndex, isReply));
    }

    /** Returns the members that follow this node in address order, which are the ones that it monitors. */
    private long nextMembersInRing(long members) {
        long next = 0;
        for (int step = 1; step < world.nodeTable.addressCount && Long.bitCount(next) < MONITORED_MEMBERS; step++) {
            int address = (world.nodeTable.addressOf(node.nodeIndex) + step) % world.nodeTable.addressCount;
            next |= members & world.nodeTable.nodesAtSameAddress(address);
        }
        return next;
    }
}
