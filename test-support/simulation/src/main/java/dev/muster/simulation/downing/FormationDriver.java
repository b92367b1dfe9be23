package dev.muster.simulation.downing;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.formation.AdvertisedState;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.FormationCodec;
import dev.muster.membership.formation.FormationCodec.Packet;
import dev.muster.membership.formation.FormationContext;
import dev.muster.membership.formation.FormationOutput;
import dev.muster.membership.formation.FormationProtocol;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.VoterEvidence;
import dev.muster.membership.rules.PlantedFaults;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production formation protocol for one simulated node. SWIM spreads the nodes' advertised states. In runs
 * with a cheaper failure detector, periodic broadcasts stand in for it.
 */
final class FormationDriver implements FormationOutput.Handler {
    private static final Duration LISTENING_PERIOD = Duration.ofSeconds(3);
    static final FormationCodec CODEC = new FormationCodec("simulation");
    static final long STORE_ID = 1;
    private static final int MEAN_TICKS_PER_DNS_ANSWER = 60;
    private static final long BASE_EPOCH_SECONDS = 1_700_000_000;
    private static final long PEER_TIMEOUT_NANOS = 1_300 * DowningWorld.MILLISECOND;

    private record LastAdvertisement(AdvertisedState advertisedState, long atNanos) {}

    private final DowningWorld world;
    private final SimulatedDowningNode node;
    private final FormationSetup formationSetup;
    private final FormationProtocol protocol;
    private final @Nullable SwimDetector swim;
    private final SplittableRandom dnsRandom;
    private final SortedMap<NodeId, LastAdvertisement> peers = new TreeMap<>();
    private SortedMap<NodeId, AdvertisedState> reportedPeers = new TreeMap<>();
    private SortedSet<NodeId> members = new TreeSet<>();
    private byte[] advertisedState = new byte[0];
    private List<NodeId> joinNodes = List.of();
    private SortedSet<ContactPoint> dnsAnswer;
    private SortedSet<ContactPoint> searchedAddresses = new TreeSet<>();
    private boolean hadLease = true;
    private ClusterRecord lastRecord = ClusterRecord.NONE;

    FormationDriver(
            DowningWorld world, SimulatedDowningNode node, FormationSetup formationSetup, @Nullable SwimDetector swim) {
        this.swim = swim;
        this.world = world;
        this.node = node;
        this.formationSetup = formationSetup;
        long epochSeconds = BASE_EPOCH_SECONDS + world.network.nowNanos() / (1_000 * DowningWorld.MILLISECOND);
        DowningSettings downing = world.plan.settings();
        FormationContext context = new FormationContext(
                world.nodeTable.nodeId(node.nodeIndex),
                node.localClockNanos(),
                epochSeconds,
                formationSetup.settings(),
                LISTENING_PERIOD,
                formationSetup.hasStore() ? downing.lease().plus(downing.guard()) : null,
                formationSetup.hasStore() ? STORE_ID : 0,
                downing.isLeaseEnforced(),
                new PlantedFaults(formationSetup.disabledRules()));
        this.protocol = new FormationProtocol(context, world.network.newRandomStream("entry " + node.nodeIndex));
        this.dnsRandom = world.network.newRandomStream("dns " + node.nodeIndex);
        this.dnsAnswer = formationSetup.contacts();
    }

    /**
     * Runs periodically. It passes the current contact points, peers, members and lease status to the cluster formation
     * protocol, broadcasts this node's state, and retries any pending join.
     */
    void tick() {
        if (formationSetup.settings().source() instanceof ContactSource.Store) {
            dnsAnswer =
                    new TreeSet<>(List.of(world.nodeTable.nodeId(node.nodeIndex).contactPoint()));
        } else if (!world.isDnsWrong()) {
            dnsAnswer = formationSetup.contacts();
        } else if (dnsRandom.nextInt(MEAN_TICKS_PER_DNS_ANSWER) == 0) {
            dnsAnswer = AddressFaults.drawWrongAnswer(formationSetup.contacts(), dnsRandom);
        }
        execute(protocol.onContactsDiscovered(node.localClockNanos(), dnsAnswer));
        if (swim == null) {
            broadcastState();
        } else {
            searchThrough(swim);
        }
        if (node.hasClusterRecord()) {
            protocol.onClusterRecorded();
        }
        SortedSet<NodeId> current = new TreeSet<>();
        BitMasks.forEach(
                node.daemon.isMember() ? node.daemon.gossip().members() : 0,
                nodeIndex -> current.add(world.nodeTable.nodeId(nodeIndex)));
        if (!current.equals(members)) {
            members = current;
            execute(protocol.onMembersChanged(node.localClockNanos(), current));
        }
        if (swim == null || node.hasLease() != hadLease) {
            hadLease = node.hasLease();
            execute(protocol.onLeaseStatus(node.localClockNanos(), hadLease));
        }
        if (!node.daemon.isMember()) {
            joinNodes.forEach(member -> node.sendJoinRequest(world.nodeTable.indexOf(member)));
        }
    }

    private void searchThrough(SwimDetector detector) {
        SortedSet<ContactPoint> addresses = new TreeSet<>(dnsAnswer);
        lastRecord.voters().forEach(voter -> addresses.add(voter.contactPoint()));
        if (!addresses.equals(searchedAddresses)) {
            searchedAddresses = addresses;
            detector.setContactPoints(addresses);
        }
        reportPeers(detector.livePeers());
    }

    private void broadcastState() {
        for (int address = 0; address < world.nodeTable.addressCount; address++) {
            send(address, new SimulatedFrame.Advertisement(node.nodeIndex, ByteBuffer.wrap(advertisedState)));
        }
        long nowNanos = node.localClockNanos();
        peers.values().removeIf(advertisement -> nowNanos - advertisement.atNanos() > PEER_TIMEOUT_NANOS);
        SortedMap<NodeId, AdvertisedState> peerStates = new TreeMap<>();
        peers.forEach((other, advertisement) -> peerStates.put(other, advertisement.advertisedState()));
        reportPeers(peerStates);
    }

    private void reportPeers(SortedMap<NodeId, AdvertisedState> peerStates) {
        if (!peerStates.equals(reportedPeers)) {
            reportedPeers = new TreeMap<>(peerStates);
            node.setLeaselessPeers(AdvertisedState.findLeaseless(peerStates));
            execute(protocol.onPeersChanged(node.localClockNanos(), reportedPeers));
        }
    }

    void receive(SimulatedFrame frame) {
        if (frame instanceof SimulatedFrame.Advertisement advertisement) {
            NodeId from = world.nodeTable.nodeId(advertisement.from());
            peers.keySet()
                    .removeIf(other -> other.contactPoint().equals(from.contactPoint()) && other.uid() < from.uid());
            AdvertisedState.parse(advertisement.advertisedState().array())
                    .ifPresent(parsed -> peers.put(from, new LastAdvertisement(parsed, node.localClockNanos())));
        } else if (frame instanceof SimulatedFrame.FormationPacket formationPacket) {
            Packet packet = CODEC.decode(formationPacket.bytes().array());
            execute(protocol.receive(node.localClockNanos(), packet.from(), packet.message()));
        }
    }

    private void execute(List<FormationOutput> outputs) {
        for (FormationOutput output : outputs) {
            if (!node.isTerminated()) {
                output.dispatchTo(this);
            }
        }
    }

    private void send(int address, SimulatedFrame frame) {
        if (address != world.nodeTable.addressOf(node.nodeIndex)) {
            world.network.send(node.name, NodeTable.hostName(address), frame);
        }
    }

    @Override
    public void send(FormationOutput.Send output) {
        byte[] bytes = CODEC.encode(new Packet(world.nodeTable.nodeId(node.nodeIndex), output.message()));
        SimulatedFrame frame = new SimulatedFrame.FormationPacket(ByteBuffer.wrap(bytes));
        if (SimulatedStranger.isStranger(output.to())) {
            world.network.send(node.name, output.to().host(), frame);
        } else {
            send(world.nodeTable.addressOf(world.nodeTable.indexOf(output.to())), frame);
        }
    }

    @Override
    public void formCluster(FormationOutput.Form output) {
        node.formCluster();
    }

    @Override
    public void joinCluster(FormationOutput.Join output) {
        if (SimulatedStranger.isStranger(output.members().get(0))) {
            // The join handshake finds another store.
            world.network.scheduleTimer(
                    node.name,
                    DowningWorld.MILLISECOND,
                    () -> execute(protocol.onStrangersFound(node.localClockNanos(), output.members())));
            return;
        }
        joinNodes = output.members();
        node.onJoinAllowed();
    }

    @Override
    public void advertise(FormationOutput.Advertise output) {
        advertisedState = output.advertisedState().toBytes();
        if (swim != null) {
            swim.advertise(output.advertisedState());
        }
        if (output.advertisedState().clusterId() != 0) {
            node.onClusterAssigned(output.advertisedState().clusterId(), lastRecord);
        }
    }

    @Override
    public void checkCluster(FormationOutput.CheckCluster output) {
        protocol.onClusterJoinable(output.clusterId());
    }

    @Override
    public void dissolve(FormationOutput.Dissolve output) {
        if (world.exitChecker != null) {
            world.exitChecker.checkExit(node, output.reason());
        }
        node.shutDownAfterExpulsion();
    }

    @Override
    public void reportStatus(FormationOutput.ReportStatus output) {
        // The formation status is a diagnostic for operators, so the simulation ignores it.
    }

    @Override
    public void readRecord(FormationOutput.ReadRecord output) {
        world.recordStore.read(node, this::onStoreReply, this::onStoreFailure);
    }

    @Override
    public void writeRecord(FormationOutput.WriteRecord output) {
        world.recordStore.compareAndSet(node, output.next(), this::onStoreReply, this::onStoreFailure);
    }

    @Override
    public void checkPredecessor(FormationOutput.CheckPredecessor output) {
        if (world.isLockReleased(node, world.nodeTable.indexOf(output.node()))) {
            world.network.scheduleTimer(
                    node.name,
                    DowningWorld.MILLISECOND,
                    () -> execute(protocol.onPredecessorExited(node.localClockNanos(), output.node())));
        }
    }

    @Override
    public void reportExit(FormationOutput.ReportExit output) {
        node.onExitReported(output.node());
    }

    private void onStoreReply(ClusterRecord current) {
        lastRecord = current;
        SortedSet<NodeId> exited = new TreeSet<>(current.voters().isEmpty() ? current.out() : current.voters());
        exited.removeIf(other -> !world.isLockReleased(node, world.nodeTable.indexOf(other)));
        execute(protocol.onRecordReceived(node.localClockNanos(), current, VoterEvidence.ofExited(exited)));
    }

    private void onStoreFailure() {
        execute(protocol.onRecordFailure(node.localClockNanos(), "no reply from the store"));
    }

    /**
     * Returns the id of the cluster that this node has formed or joined, even if formation is not yet complete, or 0 if
     * there is none.
     */
    long clusterId() {
        return protocol.advertisedState().clusterId();
    }

    @Override
    public String toString() {
        return protocol.advertisedState() + " " + protocol.statusText();
    }
}
