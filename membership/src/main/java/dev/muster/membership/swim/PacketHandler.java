package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.SwimMessage.Packet;
import java.util.List;
import java.util.Optional;

/**
 * Applies the gossip of each incoming packet and dispatches its message.
 *
 * <p>This class also limits how far a sender is trusted. A sender with a tombstone is only sent that tombstone. A
 * sender that is not in the member table cannot request indirect probes, witness probes or exchanges. Not thread safe.
 */
final class PacketHandler {
    private final SwimState state;
    private final MemberStateUpdater updater;
    private final Prober prober;
    private final AntiEntropyExchanger antiEntropy;
    private final PeerLocator locator;

    PacketHandler(
            SwimState state,
            MemberStateUpdater updater,
            Prober prober,
            AntiEntropyExchanger antiEntropy,
            PeerLocator locator) {
        this.state = state;
        this.updater = updater;
        this.prober = prober;
        this.antiEntropy = antiEntropy;
        this.locator = locator;
    }

    void receive(long nowNanos, Packet packet) {
        NodeId from = packet.from();
        MemberState tombstone = state.table.findTombstone(from);
        if (tombstone != null) {
            state.increment(SwimCounter.STALE_FACTS);
            updater.echoState(nowNanos, from, tombstone);
        } else if (!from.equals(state.self.node())) {
            handlePacket(nowNanos, screen(nowNanos, packet));
        }
    }

    /**
     * Counts a packet as a sign that this node is connected, unless it is from a stranger. Of a stranger's gossip,
     * keeps only its own state, which shows that it has taken over its address.
     */
    private Packet screen(long nowNanos, Packet packet) {
        for (MemberState update : packet.gossip()) {
            if (update.node().equals(packet.from()) && updater.isStranger(update)) {
                return new Packet(packet.from(), packet.incarnation(), packet.message(), List.of(update));
            }
        }
        state.clock.recordPacket(nowNanos);
        return packet;
    }

    private void handlePacket(long nowNanos, Packet packet) {
        NodeId from = packet.from();
        applyGossip(nowNanos, packet);
        updater.recordSenderAlive(nowNanos, packet);
        SwimMessage message = packet.message();
        if (message instanceof SwimMessage.Ping ping) {
            onPing(from, ping);
        } else if (message instanceof SwimMessage.Ack ack) {
            onAck(nowNanos, packet, ack);
        } else if (message instanceof SwimMessage.IndirectPing ping) {
            ifSenderIsMember(from, () -> prober.indirectProber.start(nowNanos, from, ping));
        } else if (message instanceof SwimMessage.Nack nack) {
            prober.onNack(from, nack.sequence());
        } else if (message instanceof SwimMessage.NodeReplaced replaced) {
            onNodeReplaced(nowNanos, packet, replaced);
        } else if (message instanceof SwimMessage.WitnessRequest request) {
            ifSenderIsMember(from, () -> onWitnessRequest(nowNanos, request));
        } else if (message instanceof SwimMessage.BucketChecksums checksums) {
            ifSenderIsMember(from, () -> antiEntropy.onBucketChecksums(nowNanos, from, checksums.checksums()));
        } else if (message instanceof SwimMessage.BucketStates bucketStates) {
            ifSenderIsMember(from, () -> onBucketStates(nowNanos, from, bucketStates));
        } else if (!(message instanceof SwimMessage.Gossip)) {
            throw new AssertionError("unhandled " + message);
        }
    }

    /**
     * Applies the piggybacked updates. An unknown sender, which may have just joined, can report only its own state and
     * that other nodes are alive.
     */
    private void applyGossip(long nowNanos, Packet packet) {
        NodeId from = packet.from();
        for (MemberState update : packet.gossip()) {
            boolean isAllowedFromUnknownSender =
                    update.status() == Status.ALIVE || update.node().equals(from);
            if (isAllowedFromUnknownSender || state.table.find(from) != null) {
                updater.applyUpdate(nowNanos, update, MemberStateUpdater.Origin.GOSSIP);
            }
        }
    }

    private void onPing(NodeId from, SwimMessage.Ping ping) {
        NodeId target = ping.target();
        boolean isForThisNode = target.uid() == NodeId.ANY_RUN
                || target.equals(state.self.node())
                || (!state.isEnabled(SwimRule.DISTINGUISH_UIDS)
                        && MemberTable.isSameAddress(target, state.self.node()));
        if (isForThisNode) {
            boolean includesOwnState = target.uid() == NodeId.ANY_RUN || state.table.find(from) == null;
            List<MemberState> priorityGossip = includesOwnState ? List.of(state.self) : List.of();
            state.send(from, state.createAck(ping.sequence(), state.self.node(), from), priorityGossip);
        } else {
            state.sendWithoutQueuedGossip(
                    from, new SwimMessage.NodeReplaced(ping.sequence(), target), List.of(state.self));
        }
    }

    private void onAck(long nowNanos, Packet packet, SwimMessage.Ack ack) {
        NodeId from = packet.from();
        prober.onAck(nowNanos, from, ack);
        Optional<PeerLocator.PendingPing> pendingPing = locator.completePing(from, ack.sequence());
        if (ack.recipientStatus().isPresent()) {
            updater.localMember.onRecipientStatus(
                    nowNanos, ack.recipientStatus().get());
        } else {
            state.sendWithoutQueuedGossip(from, new SwimMessage.Gossip(), List.of(state.self));
        }
        if (pendingPing.isPresent()) {
            onNodeLocated(nowNanos, packet, pendingPing.get());
        } else {
            antiEntropy.onDigestReceived(nowNanos, from, ack.digest());
        }
    }

    /**
     * Handles the ack for a ping sent by {@link PeerLocator}.
     *
     * <p>Only one process can listen at an address, and the sender did so after the ping was sent. Any other node that
     * was known or reported at that address before the ping has therefore terminated. A node that was added after the
     * ping may be newer than the sender, so in that case the address is pinged again.
     */
    private void onNodeLocated(long nowNanos, Packet packet, PeerLocator.PendingPing pendingPing) {
        NodeId from = packet.from();
        NodeId expected = pendingPing.expected();
        Optional<NodeId> current = state.findNodeAt(from.contactPoint()).filter(node -> !node.equals(from));
        if (current.isPresent() && !current.get().equals(pendingPing.knownAtSendTime())) {
            locator.verifyAddress(nowNanos, from);
            return;
        }
        current.ifPresent(node -> updater.removeReplacedNode(nowNanos, node));
        if (expected.uid() != NodeId.ANY_RUN && !expected.equals(from)) {
            updater.removeReplacedNode(nowNanos, expected);
        }
        packet.gossip().forEach(update -> updater.applyUpdate(nowNanos, update, MemberStateUpdater.Origin.GOSSIP));
        if (expected.uid() == NodeId.ANY_RUN || expected.equals(from)) {
            antiEntropy.startExchange(from);
        }
    }

    /**
     * Removes the replaced node and adds the sender, provided that the message answers a ping from this node and comes
     * from the same address.
     */
    private void onNodeReplaced(long nowNanos, Packet packet, SwimMessage.NodeReplaced replaced) {
        boolean matchesPendingPing = prober.cancelProbe(replaced.sequence(), replaced.replacedNode())
                || locator.completePing(packet.from(), replaced.sequence()).isPresent();
        boolean isOtherNode = !replaced.replacedNode().equals(state.self.node());
        if (matchesPendingPing && isOtherNode && MemberTable.isSameAddress(packet.from(), replaced.replacedNode())) {
            locator.remove(replaced.replacedNode());
            updater.removeReplacedNode(nowNanos, replaced.replacedNode());
            packet.gossip().forEach(update -> updater.applyUpdate(nowNanos, update, MemberStateUpdater.Origin.GOSSIP));
        }
    }

    private void onWitnessRequest(long nowNanos, SwimMessage.WitnessRequest request) {
        MemberState suspect = state.table.find(request.target());
        if (suspect != null
                && suspect.incarnation() == request.incarnation()
                && suspect.status() == Status.SUSPECT
                && !suspect.suspectingNodes().contains(state.self.node().uid())) {
            prober.startWitnessProbe(nowNanos, suspect);
        }
    }

    private void onBucketStates(long nowNanos, NodeId from, SwimMessage.BucketStates bucketStates) {
        bucketStates.states().forEach(update -> updater.applyUpdate(nowNanos, update, exchangeOrigin(nowNanos)));
        // The states may have removed their sender, for example as a stranger.
        ifSenderIsMember(from, () -> antiEntropy.sendRequestedBuckets(nowNanos, from, bucketStates.requestedBuckets()));
    }

    /**
     * During the first five protocol periods, an exchange only brings this node up to date with what the other members
     * already have.
     */
    private MemberStateUpdater.Origin exchangeOrigin(long nowNanos) {
        boolean hasJustStarted = nowNanos - state.startedNanos < 5 * state.protocolPeriodNanos;
        return hasJustStarted ? MemberStateUpdater.Origin.INITIAL_EXCHANGE : MemberStateUpdater.Origin.EXCHANGE;
    }

    private void ifSenderIsMember(NodeId from, Runnable action) {
        if (state.table.find(from) != null) {
            action.run();
        }
    }
}
