package dev.muster.simulation.downing;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.formation.AdvertisedState;
import dev.muster.membership.formation.FormationCodec;
import dev.muster.membership.formation.FormationMessage;
import dev.muster.membership.swim.Swim;
import dev.muster.membership.swim.SwimOutput;
import dev.muster.membership.swim.SwimSettings;
import dev.muster.simulation.VirtualNetwork;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;

/**
 * A member of an older cluster with the same name. It runs the production SWIM, searches for nodes at the addresses of
 * the simulated cluster, and invites every node that asks to join.
 */
final class SimulatedStranger {
    private static final long FIRST_UID = 1_000;
    private static final long CLUSTER_ID = 7;
    private static final long TICK_NANOS = 100 * DowningWorld.MILLISECOND;

    /** What the stranger's advertised state gives away. */
    enum Kind {
        OTHER_STORE(FormationDriver.STORE_ID + 1),
        COPY_OF_STORE(FormationDriver.STORE_ID),
        NO_STORE(0);

        private final long storeId;

        Kind(long storeId) {
            this.storeId = storeId;
        }
    }

    private final VirtualNetwork<SimulatedFrame> network;
    private final NodeId self;
    private final Swim swim;

    private SimulatedStranger(VirtualNetwork<SimulatedFrame> network, NodeId self) {
        this.network = network;
        this.self = self;
        this.swim =
                new Swim(self, 0, SwimSettings.lan(), network.newRandomStream("stranger " + self), network.nowNanos());
    }

    static boolean isStranger(NodeId node) {
        return node.uid() >= FIRST_UID;
    }

    static void start(
            VirtualNetwork<SimulatedFrame> network,
            ContactPoint address,
            Kind kind,
            Collection<ContactPoint> contacts) {
        NodeId self = new NodeId(
                address.host(),
                address.port(),
                FIRST_UID + Math.abs((long) address.host().hashCode()));
        SimulatedStranger stranger = new SimulatedStranger(network, self);
        AdvertisedState state = new AdvertisedState(
                AdvertisedState.Kind.MEMBER,
                CLUSTER_ID,
                AdvertisedState.LeaseStatus.VALID,
                kind.storeId,
                kind.storeId != 0);
        network.start(self.host(), (from, frame) -> stranger.receive(frame));
        stranger.send(stranger.swim.ignoreStrangers(network.nowNanos(), peer -> SwimDetector.isStranger(state, peer)));
        stranger.send(stranger.swim.setMetadata(network.nowNanos(), state.toBytes()));
        stranger.send(stranger.swim.setContactPoints(network.nowNanos(), contacts));
        network.schedulePeriodicTimer(self.host(), TICK_NANOS, nowNanos -> stranger.send(stranger.swim.tick(nowNanos)));
    }

    private void receive(SimulatedFrame frame) {
        if (frame instanceof SimulatedFrame.SwimPacket packet) {
            send(swim.receive(
                    network.nowNanos(), SwimDetector.CODEC.decode(packet.bytes().array())));
        } else if (frame instanceof SimulatedFrame.FormationPacket encoded) {
            FormationCodec.Packet packet =
                    FormationDriver.CODEC.decode(encoded.bytes().array());
            if (packet.message() instanceof FormationMessage.AddressQuery query) {
                byte[] reply = FormationDriver.CODEC.encode(new FormationCodec.Packet(
                        self, new FormationMessage.AddressReply(CLUSTER_ID, packet.from(), 1, query.sentNanos())));
                network.send(
                        self.host(), packet.from().host(), new SimulatedFrame.FormationPacket(ByteBuffer.wrap(reply)));
            }
        }
    }

    private void send(List<SwimOutput> outputs) {
        for (SwimOutput output : outputs) {
            if (output instanceof SwimOutput.Send send) {
                ByteBuffer bytes = ByteBuffer.wrap(SwimDetector.CODEC.encode(send.packet()));
                network.send(self.host(), send.to().host(), new SimulatedFrame.SwimPacket(bytes));
            }
        }
    }
}
