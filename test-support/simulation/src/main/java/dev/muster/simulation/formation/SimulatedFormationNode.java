package dev.muster.simulation.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.formation.AdvertisedState;
import dev.muster.membership.formation.ContactSource;
import dev.muster.membership.formation.FormationCodec;
import dev.muster.membership.formation.FormationCodec.Packet;
import dev.muster.membership.formation.FormationContext;
import dev.muster.membership.formation.FormationMessage;
import dev.muster.membership.formation.FormationOutput;
import dev.muster.membership.formation.FormationProtocol;
import dev.muster.simulation.VirtualTimer;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * One simulated node from start to crash. It runs the production {@link FormationProtocol} state machine against
 * simplified substitutes for SWIM and Pekko's membership, and against unreliable discovery.
 */
final class SimulatedFormationNode implements FormationOutput.Handler {
    private static final FormationCodec CODEC = new FormationCodec("race");
    private static final long BASE_EPOCH_SECONDS = 1_700_000_000;
    private static final long MAX_WALL_CLOCK_SKEW_SECONDS = 600;
    private static final long HEARTBEAT_INTERVAL_NANOS = 300 * FormationScenario.MILLIS;
    private static final long HEARTBEAT_TIMEOUT_NANOS = 1_300 * FormationScenario.MILLIS;

    /** The longest time between two polls of a contact point in the local profile. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(2_200);

    private record LastHeartbeat(int startCount, int version, AdvertisedState advertisedState, long receivedAtNanos) {}

    private final FormationWorld world;
    private final FormationHost host;
    private final NodeId self;
    private final int startCount;
    private final SplittableRandom random;
    private final double clockRate;
    private final long clockOffsetNanos;
    private final FormationProtocol protocol;

    private final TreeSet<ContactPoint> knownAddresses = new TreeSet<>();
    private final TreeMap<NodeId, LastHeartbeat> peers = new TreeMap<>();
    private SortedMap<NodeId, AdvertisedState> reportedPeers = new TreeMap<>();
    private byte[] advertisedState = new byte[0];
    private int stateVersion;
    private long nextPollNanos;
    private SortedSet<ContactPoint> discoveredContacts = new TreeSet<>();

    private long clusterId;
    private TreeSet<NodeId> members = new TreeSet<>();
    private List<NodeId> joinNodes = List.of();
    private @Nullable VirtualTimer timer;
    private boolean isStopped;

    SimulatedFormationNode(
            FormationWorld world, FormationHost host, NodeId self, int startCount, SplittableRandom random) {
        this.world = world;
        this.host = host;
        this.self = self;
        this.startCount = startCount;
        this.random = random;
        this.clockRate = 0.97 + 0.06 * random.nextDouble();
        this.clockOffsetNanos = random.nextLong(1L << 40) - (1L << 39);
        long epochSeconds = BASE_EPOCH_SECONDS + random.nextLong(MAX_WALL_CLOCK_SKEW_SECONDS);
        this.protocol = new FormationProtocol(
                new FormationContext(
                        self,
                        localClockNanos(),
                        epochSeconds,
                        world.scenario().settings(),
                        POLL_INTERVAL.plus(world.scenario().settings().attemptTimeout()),
                        null,
                        0,
                        true,
                        world.plantedFaults()),
                random);
    }

    void start() {
        executeAndScheduleNextTick(protocol.tick(localClockNanos()));
        world.network().schedulePeriodicTimer(host.name(), HEARTBEAT_INTERVAL_NANOS, now -> sendHeartbeats());
        world.network()
                .schedulePeriodicTimer(host.name(), FormationScenario.SECONDS, now -> simulateContactDiscovery());
    }

    /** Stops the node, after which it executes no further outputs. */
    void stop() {
        isStopped = true;
    }

    NodeId self() {
        return self;
    }

    long clusterId() {
        return isStopped ? 0 : clusterId;
    }

    boolean isConfirmedMember() {
        return !isStopped && clusterId != 0 && protocol.advertisedState().isMember();
    }

    /** Returns the time on this node's own clock, which has a random offset and drifts by up to 3 percent. */
    private long localClockNanos() {
        return clockOffsetNanos + (long) (world.network().nowNanos() * clockRate);
    }

    // ---- simulated discovery of contact points, which is unreliable while faults are injected

    private void simulateContactDiscovery() {
        SortedSet<ContactPoint> actualContacts = world.scenario().actualContacts();
        if (!world.isFaultInjectionActive()) {
            discoveredContacts = actualContacts;
        } else if (world.scenario().settings().source() instanceof ContactSource.Listed) {
            discoveredContacts = random.nextBoolean() ? actualContacts : discoveredContacts;
        } else if (random.nextInt(4) == 0) {
            discoveredContacts = randomlyDropOrAddContacts(actualContacts);
        } else if (random.nextInt(3) == 0) {
            return;
        }
        knownAddresses.addAll(discoveredContacts);
        executeAndScheduleNextTick(protocol.onContactsDiscovered(localClockNanos(), discoveredContacts));
    }

    private SortedSet<ContactPoint> randomlyDropOrAddContacts(SortedSet<ContactPoint> actualContacts) {
        SortedSet<ContactPoint> corrupted = new TreeSet<>();
        int kind = random.nextInt(5);
        if (kind > 0) {
            actualContacts.forEach(contact -> {
                if (kind > 2 || random.nextBoolean()) {
                    corrupted.add(contact);
                }
            });
        }
        if (kind == 1 || kind == 3) {
            corrupted.add(new ContactPoint("10.9.9." + random.nextInt(1, 5), 7_000));
        }
        return corrupted;
    }

    // ---- heartbeats that replace SWIM in this simulation

    private void sendHeartbeats() {
        long nowNanos = world.network().nowNanos();
        List<ContactPoint> live = new ArrayList<>();
        SortedMap<NodeId, AdvertisedState> peerStates = new TreeMap<>();
        peers.values().removeIf(last -> nowNanos - last.receivedAtNanos() > HEARTBEAT_TIMEOUT_NANOS);
        peers.forEach((node, last) -> {
            live.add(node.contactPoint());
            peerStates.put(node, last.advertisedState());
        });
        FormationFrame frame =
                new FormationFrame.Heartbeat(self, startCount, stateVersion, ByteBuffer.wrap(advertisedState), live);
        // A single seed is polled as rarely as after a long absence.
        boolean isPollDue = !world.scenario().hasSingleSeed() || nowNanos >= nextPollNanos;
        nextPollNanos = isPollDue ? nowNanos + POLL_INTERVAL.toNanos() : nextPollNanos;
        knownAddresses.stream()
                .filter(contact -> isPollDue || live.contains(contact))
                .forEach(contact -> send(contact, frame));
        if (!peerStates.equals(reportedPeers)) {
            reportedPeers = peerStates;
            executeAndScheduleNextTick(protocol.onPeersChanged(localClockNanos(), peerStates));
        }
        gossipMembersOrRequestJoin();
    }

    private void onHeartbeat(FormationFrame.Heartbeat heartbeat) {
        knownAddresses.add(heartbeat.from().contactPoint());
        knownAddresses.addAll(heartbeat.knownAddresses());
        NodeId from = heartbeat.from();
        for (NodeId node : new ArrayList<>(peers.keySet())) {
            LastHeartbeat last = peers.get(node);
            if (last != null && node.contactPoint().equals(from.contactPoint())) {
                if (last.startCount() > heartbeat.startCount()
                        || (last.startCount() == heartbeat.startCount() && last.version() > heartbeat.stateVersion())) {
                    return;
                }
                peers.remove(node);
            }
        }
        AdvertisedState.parse(heartbeat.advertisedState().array())
                .ifPresent(parsed -> peers.put(
                        from,
                        new LastHeartbeat(
                                heartbeat.startCount(),
                                heartbeat.stateVersion(),
                                parsed,
                                world.network().nowNanos())));
    }

    // ---- simplified joining and gossip that replace Pekko's membership in this simulation

    private void gossipMembersOrRequestJoin() {
        if (clusterId != 0) {
            world.removeStoppedNodes(members);
            for (NodeId member : members) {
                send(
                        member.contactPoint(),
                        new FormationFrame.MemberGossip(self, member, clusterId, new TreeSet<>(members)));
            }
            onMembersChanged();
        } else {
            joinNodes.forEach(node -> send(node.contactPoint(), new FormationFrame.JoinRequest(self, node)));
        }
    }

    private void onJoinRequest(FormationFrame.JoinRequest request) {
        if (clusterId != 0 && request.to().equals(self)) {
            members.removeIf(
                    member -> member.contactPoint().equals(request.from().contactPoint()));
            members.add(request.from());
            send(
                    request.from().contactPoint(),
                    new FormationFrame.MemberGossip(self, request.from(), clusterId, new TreeSet<>(members)));
            world.recordStepAndTriggerCrash(host, FormationScenario.FormationStep.ADMIT);
            onMembersChanged();
        }
    }

    private void onMemberGossip(FormationFrame.MemberGossip gossip) {
        boolean isWelcome = clusterId == 0 && !joinNodes.isEmpty();
        if (!gossip.to().equals(self) || (!isWelcome && clusterId != gossip.clusterId())) {
            return;
        }
        boolean isNew = clusterId == 0;
        clusterId = gossip.clusterId();
        members.addAll(gossip.members());
        members.add(self);
        world.removeStoppedNodes(members);
        if (isNew) {
            world.recordStepAndTriggerCrash(host, FormationScenario.FormationStep.JOIN);
        }
        onMembersChanged();
    }

    private void onMembersChanged() {
        world.checkSingleCluster();
        executeAndScheduleNextTick(protocol.onMembersChanged(localClockNanos(), members));
        if (!isStopped
                && protocol.advertisedState().isMember()
                && protocol.advertisedState().clusterId() != clusterId) {
            world.recordViolation(self + " advertises the id of a cluster that it does not belong to");
        }
    }

    // Inputs and outputs of the state machine

    void receive(FormationFrame frame) {
        if (frame instanceof FormationFrame.Heartbeat heartbeat) {
            onHeartbeat(heartbeat);
        } else if (frame instanceof FormationFrame.JoinRequest request) {
            onJoinRequest(request);
        } else if (frame instanceof FormationFrame.MemberGossip gossip) {
            onMemberGossip(gossip);
        } else if (frame instanceof FormationFrame.FormationPacket encoded
                && CODEC.isFromSameCluster(encoded.bytes().array())) {
            world.countDelivery();
            Packet packet = CODEC.decode(encoded.bytes().array());
            executeAndScheduleNextTick(protocol.receive(localClockNanos(), packet.from(), packet.message()));
        }
    }

    private void executeAndScheduleNextTick(List<FormationOutput> outputs) {
        for (FormationOutput output : outputs) {
            if (!isStopped) {
                output.dispatchTo(this);
            }
        }
        if (!isStopped) {
            if (timer != null) {
                timer.cancel();
            }
            long waitNanos = (long) ((protocol.nextTickNanos() - localClockNanos()) / clockRate);
            timer = world.network()
                    .scheduleTimer(
                            host.name(),
                            Math.max(1, waitNanos),
                            () -> executeAndScheduleNextTick(protocol.tick(localClockNanos())));
        }
    }

    private void send(ContactPoint to, FormationFrame frame) {
        if (!to.equals(self.contactPoint())) {
            world.hostNameAt(to).ifPresent(name -> world.network().send(host.name(), name, frame));
        }
    }

    @Override
    public void send(FormationOutput.Send output) {
        FormationMessage message = output.message();
        send(
                output.to().contactPoint(),
                new FormationFrame.FormationPacket(ByteBuffer.wrap(CODEC.encode(new Packet(self, message)))));
        if (message instanceof FormationMessage.VoteRequest) {
            world.recordStepAndTriggerCrash(host, FormationScenario.FormationStep.REQUEST_VOTE);
        } else if (message instanceof FormationMessage.Vote) {
            world.recordStepAndTriggerCrash(host, FormationScenario.FormationStep.VOTE);
        } else if (message instanceof FormationMessage.Invite) {
            world.recordStepAndTriggerCrash(host, FormationScenario.FormationStep.INVITE);
        } else if (message instanceof FormationMessage.Confirm) {
            world.recordStepAndTriggerCrash(host, FormationScenario.FormationStep.CONFIRM);
        }
    }

    @Override
    public void formCluster(FormationOutput.Form output) {
        clusterId = output.clusterId();
        members = new TreeSet<>(List.of(self));
        world.onClusterFormed(host, clusterId);
        world.checkSingleCluster();
        world.recordStepAndTriggerCrash(host, FormationScenario.FormationStep.FORM);
        world.network().scheduleTimer(host.name(), FormationScenario.MILLIS, this::onMembersChanged);
    }

    @Override
    public void joinCluster(FormationOutput.Join output) {
        joinNodes = output.members();
    }

    @Override
    public void advertise(FormationOutput.Advertise output) {
        advertisedState = output.advertisedState().toBytes();
        stateVersion++;
    }

    @Override
    public void checkCluster(FormationOutput.CheckCluster output) {
        protocol.onClusterJoinable(output.clusterId());
    }

    @Override
    public void dissolve(FormationOutput.Dissolve output) {
        world.countClusterAbandonment();
        host.crashAndScheduleRestart(world.restartDelayNanos(random));
    }

    @Override
    public void readRecord(FormationOutput.ReadRecord output) {
        throw new AssertionError("there is no witness in this simulation");
    }

    @Override
    public void writeRecord(FormationOutput.WriteRecord output) {
        throw new AssertionError("there is no witness in this simulation");
    }

    @Override
    public void checkPredecessor(FormationOutput.CheckPredecessor output) {
        // No node has proof of an exit here, so a joiner waits until the members have removed its predecessor.
    }

    @Override
    public void reportExit(FormationOutput.ReportExit output) {
        throw new AssertionError("no node has proof of an exit in this simulation");
    }

    @Override
    public void reportStatus(FormationOutput.ReportStatus output) {
        // The status text is only for operators and does not affect the simulation.
    }

    @Override
    public String toString() {
        return (isStopped ? "stopped, " : "") + "cluster " + Long.toHexString(clusterId) + " of " + members.size()
                + ", " + protocol.advertisedState().kind() + ": " + protocol.statusText();
    }
}
