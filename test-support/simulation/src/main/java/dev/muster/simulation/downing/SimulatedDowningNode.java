package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.nodelease.LeaseCodec;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.resolver.DowningOutput;
import dev.muster.membership.resolver.DowningStateMachine;
import dev.muster.membership.rules.PlantedFaults;
import dev.muster.simulation.downing.SimulatedFrame.PekkoMessage;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * One simulated node. It connects the production downing state machine to models of Pekko Cluster, sharding and failure
 * detection, and executes its outputs as the actors do in a real node.
 */
final class SimulatedDowningNode implements SimulatedDowningHandler {
    private static final LeaseCodec CODEC = new LeaseCodec("simulation");
    private static final int FANOUT_WITHOUT_CONVERGENCE = 3;

    final int nodeIndex;
    final String name;
    final ClusterDaemonModel daemon;
    private final DowningStateMachine downing;
    private final DowningWorld world;
    private final SimulatedFailureDetector detector;
    private final ShardRegionModel region;
    private final @Nullable FormationDriver formationDriver;
    private final SplittableRandom random;
    private final double clockRate;
    private long lastSentSequence;
    private final long[] lastReceivedSequences;
    private GossipModel reportedGossip;
    private long fencedNodes;
    /** The removed members whose work this node may take over once {@link #unfencedLeaseExpiryNanos} has passed. */
    private long pendingRemovals;

    private long unfencedLeaseExpiryNanos;
    private long exitDeadlineNanos;
    private long reportedDetectorVersion;
    private long clusterId;
    private boolean isTerminated;
    private boolean hasAskedToLeave;
    private boolean hasRequestedJoin;
    private boolean hasJoinRival;
    private @Nullable Long startEndNanos;
    private boolean hasFinishedStarting;

    SimulatedDowningNode(DowningWorld world, int nodeIndex) {
        this.world = world;
        this.nodeIndex = nodeIndex;
        this.name = NodeTable.hostName(world.nodeTable.addressOf(nodeIndex));
        this.random = world.network.newRandomStream("run " + nodeIndex);
        this.clockRate = 1 + world.plan.maxClockDrift() * (2 * random.nextDouble() - 1);
        this.daemon = new ClusterDaemonModel(world.nodeTable, nodeIndex, world.plan.weaklyUpTicks());
        this.downing = new DowningStateMachine(
                world.nodeTable.nodeId(nodeIndex),
                world.plan.settings(),
                localClockNanos(),
                new PlantedFaults(world.disabledRules));
        this.detector = world.createDetector(this);
        this.region = new ShardRegionModel(world.shards, nodeIndex, (message, to) -> sendPekkoMessage(to, message));
        this.lastReceivedSequences = new long[world.nodeTable.nodeCount];
        this.reportedGossip = daemon.gossip();
        this.unfencedLeaseExpiryNanos = localClockNanos();
        this.formationDriver = world.formationSetup == null
                ? null
                : new FormationDriver(
                        world, this, world.formationSetup, detector instanceof SwimDetector swim ? swim : null);
    }

    /** Returns the time on this node's clock, which drifts relative to the other nodes. */
    long localClockNanos() {
        return (long) (world.network.nowNanos() * clockRate);
    }

    void start() {
        world.network.start(name, (from, frame) -> receive(frame));
        world.network.schedulePeriodicTimer(name, world.plan.tickNanos(), now -> tick());
    }

    /**
     * Marks this node as terminated, so that it executes no more commands from its downing state machine and hosts no
     * shards.
     */
    void terminate() {
        isTerminated = true;
        region.releaseAllShards();
    }

    boolean isTerminated() {
        return isTerminated;
    }

    boolean hasLease() {
        return !isTerminated && downing.hasLease(localClockNanos());
    }

    boolean mayHoldLocks() {
        return !isTerminated && downing.mayHoldLocks(localClockNanos());
    }

    boolean hasClusterRecord() {
        return downing.hasClusterRecord();
    }

    boolean hasFinishedStarting() {
        return hasFinishedStarting;
    }

    boolean hasAskedToLeave() {
        return hasAskedToLeave;
    }

    long hostedShardsMask() {
        return isTerminated ? 0 : region.hostedShardsMask();
    }

    // ---- inputs

    private void tick() {
        if (daemon.isMember()) {
            execute(downing.tick(localClockNanos()));
            finishStartIfDue();
            runPeriodicMembershipAndShardingTasks();
        } else if (formationDriver == null) {
            if (world.shouldFormCluster(this)) {
                formCluster();
            } else {
                sendToRandomAddress(new PekkoMessage.Join());
            }
        }
        if (formationDriver != null && !isTerminated) {
            formationDriver.tick();
        }
        if (!isTerminated) {
            sendToRandomAddress(new PekkoMessage.Alive(detector.recentSendersMaskOrZeroIfUntracked()));
            world.simulateEntityMessageAndCheckOwnership(this);
        }
    }

    private void finishStartIfDue() {
        if (hasFinishedStarting
                || !BitMasks.contains(world.slowStarters & daemon.gossip().memberMaskIn(Phase.UP), nodeIndex)) {
            return;
        }
        if (startEndNanos == null) {
            startEndNanos = localClockNanos() + random.nextLong(world.maxStartNanos);
        }
        if (localClockNanos() - startEndNanos >= 0) {
            hasFinishedStarting = true;
            execute(downing.onStartFinished(localClockNanos()));
        }
    }

    /** Returns the id of this node's cluster, or 0 if it has none or formation is not simulated. */
    long clusterId() {
        return clusterId;
    }

    /**
     * Records the id of the cluster that this node belongs to. If the nodes share a database, the first call also
     * passes the cluster's database record to the downing state machine, which keeps that record up to date from then
     * on.
     */
    void onClusterAssigned(long cluster, ClusterRecord lastRecord) {
        boolean isFirstAssignment = clusterId == 0;
        clusterId = cluster;
        if (isFirstAssignment && world.formationSetup != null && world.formationSetup.hasStore()) {
            if (lastRecord.clusterId() == cluster) {
                onStoreReply(lastRecord);
            } else {
                onReadRecord(new DowningOutput.ReadRecord());
            }
        }
    }

    void formCluster() {
        world.checker.onEntered(nodeIndex, nodeIndex);
        daemon.formCluster();
        notifyDowningIfGossipChanged();
    }

    /**
     * Returns whether Pekko may drop this node from its gossip without a decision: it is leaving, or another node asked
     * to join with the same address while neither had a lease. Such a removal takes effect only after a lease period,
     * and is checked then. Any other removal is checked at once.
     */
    private boolean isRemovableByPekko() {
        return hasAskedToLeave || hasJoinRival;
    }

    /** Notes that formation has let this node request to join. */
    void onJoinAllowed() {
        if (hasRequestedJoin) {
            return;
        }
        hasRequestedJoin = true;
        long others = world.nodeTable.nodesAtSameAddress(nodeIndex) & ~BitMasks.of(nodeIndex);
        BitMasks.forEach(
                others,
                index -> world.findRunningNode(index)
                        .filter(other -> other.hasRequestedJoin && !other.hasLease())
                        .ifPresent(rival -> {
                            rival.hasJoinRival = true;
                            hasJoinRival = true;
                        }));
    }

    void sendJoinRequest(int member) {
        sendPekkoMessage(member, new PekkoMessage.Join());
    }

    private void runPeriodicMembershipAndShardingTasks() {
        fencedNodes &= daemon.gossip().members();
        daemon.updateReachability(detector.findUnreachable(daemon.gossip().members()) | fencedNodes);
        notifyDowningIfGossipChanged();
        notifyDowningIfDetectorChanged();
        daemon.runLeaderActions();
        notifyDowningIfGossipChanged();
        if (localClockNanos() - unfencedLeaseExpiryNanos >= 0) {
            world.checker.onRemoved(this, pendingRemovals);
            pendingRemovals = 0;
        }
        if (daemon.isExiting()) {
            exitIfHandOffDone();
        } else if (region.isCoordinator(daemon.gossip()) && world.isMemberInMajorityOfViews(this)) {
            region.allocateShards(daemon.gossip(), localClockNanos() - unfencedLeaseExpiryNanos >= 0);
        }
        if (daemon.isTerminated()) {
            world.terminateAndRestart(this);
            return;
        }
        int fanout = daemon.isConverged() ? 1 : FANOUT_WITHOUT_CONVERGENCE;
        for (int each = 0; each < fanout; each++) {
            gossipToRandomPeer();
        }
    }

    private void exitIfHandOffDone() {
        exitDeadlineNanos = exitDeadlineNanos == 0 ? localClockNanos() + world.plan.maxExitNanos() : exitDeadlineNanos;
        if (!daemon.isTerminated() && (region.hostedShardsMask() == 0 || localClockNanos() - exitDeadlineNanos >= 0)) {
            BitMasks.forEach(
                    daemon.terminateAndGetLeadersToNotify(),
                    leader -> sendPekkoMessage(leader, new PekkoMessage.ExitingConfirmed()));
        }
    }

    private void gossipToRandomPeer() {
        long peers = daemon.gossipTargetsMask();
        if (peers != 0) {
            for (int skipped = random.nextInt(Long.bitCount(peers)); skipped > 0; skipped--) {
                peers &= peers - 1;
            }
            sendPekkoMessage(Long.numberOfTrailingZeros(peers), createGossipUpdate());
        }
    }

    private PekkoMessage createGossipUpdate() {
        return new PekkoMessage.GossipUpdate(daemon.gossip());
    }

    /**
     * Notifies the downing state machine that the connection to node {@code other} was closed, if that is one of the
     * connections it watches to detect crashes.
     */
    void onConnectionClosed(int other) {
        if (downing.livenessConnectionTargets().contains(world.nodeTable.nodeId(other))) {
            execute(downing.onConnectionClosed(localClockNanos(), world.nodeTable.nodeId(other)));
        }
    }

    void setLeaselessPeers(Set<NodeId> peers) {
        downing.setLeaselessPeers(peers);
    }

    void onExitReported(NodeId node) {
        execute(downing.onProcessExitReported(localClockNanos(), node));
    }

    void leave() {
        hasAskedToLeave = true;
        daemon.markLeaving(nodeIndex);
        notifyDowningIfGossipChanged();
    }

    /** Shuts this node down because the other nodes have removed it or its cluster is being dissolved. */
    void shutDownAfterExpulsion() {
        if (daemon.isMember()) {
            daemon.markDown(nodeIndex);
            notifyDowningIfGossipChanged();
        } else {
            world.terminateAndRestart(this);
        }
    }

    private void receive(SimulatedFrame frame) {
        if (frame instanceof SimulatedFrame.DowningPacket downingPacket) {
            LeaseCodec.Packet packet = CODEC.decode(downingPacket.bytes().array());
            detector.recordSenderIfTracked(world.nodeTable.indexOf(packet.from()), 0);
            execute(downing.receive(localClockNanos(), packet.from(), packet.message()));
        } else if (frame instanceof SimulatedFrame.PekkoEnvelope envelope) {
            if (envelope.to() == nodeIndex && envelope.sequence() > lastReceivedSequences[envelope.from()]) {
                lastReceivedSequences[envelope.from()] = envelope.sequence();
                receive(envelope.from(), envelope.message());
            }
        } else if (formationDriver != null
                && (frame instanceof SimulatedFrame.FormationPacket || frame instanceof SimulatedFrame.Advertisement)) {
            formationDriver.receive(frame);
        } else {
            detector.receive(frame);
        }
        if (!isTerminated) {
            world.checker.check(this);
        }
    }

    private void receive(int from, PekkoMessage message) {
        if (message instanceof PekkoMessage.Quarantined) {
            if (daemon.isMember()) {
                execute(downing.onQuarantined(localClockNanos(), world.nodeTable.nodeId(from)));
            } else {
                world.terminateAndRestart(this);
            }
        } else if (daemon.gossip().isRemoved(from)) {
            sendPekkoMessage(from, new PekkoMessage.Quarantined());
        } else {
            detector.recordSenderIfTracked(from, message instanceof PekkoMessage.Alive alive ? alive.heardNodes() : 0);
            handlePekkoMessage(from, message);
        }
    }

    private void handlePekkoMessage(int from, PekkoMessage message) {
        if (message instanceof PekkoMessage.GossipUpdate gossipUpdate) {
            if (daemon.mergeGossipAndCheckReplyNeeded(from, gossipUpdate.gossip())) {
                sendPekkoMessage(from, createGossipUpdate());
            }
            notifyDowningIfGossipChanged();
        } else if (message instanceof PekkoMessage.Join) {
            if (daemon.tryAdmitJoiner(from)) {
                sendPekkoMessage(from, new PekkoMessage.Welcome(daemon.gossip()));
            }
            notifyDowningIfGossipChanged();
        } else if (message instanceof PekkoMessage.Welcome welcome) {
            if (!daemon.isMember()) {
                world.checker.onEntered(nodeIndex, world.checker.founderOf(from));
            }
            daemon.onWelcome(welcome.gossip());
            notifyDowningIfGossipChanged();
        } else if (message instanceof PekkoMessage.ExitingConfirmed) {
            daemon.onExitingConfirmed(from);
        } else if (message instanceof PekkoMessage.HostShard command) {
            if (daemon.isMember()) {
                region.onHostShard(command);
            }
        } else if (message instanceof PekkoMessage.HandOffShard command) {
            region.onHandOffShard(from, command);
        } else if (message instanceof PekkoMessage.ShardStopped shardStopped) {
            region.onShardStopped(from, shardStopped, daemon.gossip());
        } else if (!(message instanceof PekkoMessage.Alive)) {
            throw new AssertionError("unhandled " + message);
        }
    }

    /** Passes a new cluster view to the downing state machine if the gossip has changed. */
    private void notifyDowningIfGossipChanged() {
        GossipModel next = daemon.gossip();
        if (!isTerminated && daemon.isMember() && !next.equalsIgnoringVersions(reportedGossip)) {
            world.checkNotSelfRemoved(this, reportedGossip.members() & ~next.members());
            long removed = reportedGossip.members() & ~next.members();
            pendingRemovals |= removed;
            BitMasks.forEach(
                    removed,
                    node -> world.findRunningNode(node)
                            .filter(running -> !running.isRemovableByPekko())
                            .ifPresent(running -> world.checker.onRemoved(this, BitMasks.of(node))));
            reportedGossip = next;
            if (world.exitChecker != null) {
                world.exitChecker.onGossip(this);
            }
            reportView();
        }
    }

    /** Passes a new cluster view to the downing state machine if the failure detector's statuses have changed. */
    private void notifyDowningIfDetectorChanged() {
        if (detector.statusChangeToken() != reportedDetectorVersion) {
            reportedDetectorVersion = detector.statusChangeToken();
            reportView();
        }
    }

    private void reportView() {
        long starting = BitMasks.contains(world.slowStarters, nodeIndex) ? world.slowStarters : 0;
        execute(downing.onViewChanged(
                localClockNanos(),
                ClusterViews.fromGossip(
                        world.nodeTable,
                        reportedGossip,
                        starting,
                        detector.statuses(),
                        detector.localIsolationStatus())));
    }

    // ---- outputs

    private void sendPekkoMessage(int to, PekkoMessage message) {
        if (daemon.gossip().isRemoved(to) && !(message instanceof PekkoMessage.Quarantined)) {
            return;
        }
        lastSentSequence++;
        world.network.send(
                name,
                NodeTable.hostName(world.nodeTable.addressOf(to)),
                new SimulatedFrame.PekkoEnvelope(nodeIndex, to, lastSentSequence, message));
    }

    /**
     * Sends a message to the node that currently runs at a random address. If that node restarts before the message
     * arrives, the new process does not receive it.
     */
    private void sendToRandomAddress(PekkoMessage message) {
        world.findNodeAt(random.nextInt(world.nodeTable.addressCount))
                .ifPresent(recipient -> sendPekkoMessage(recipient.nodeIndex, message));
    }

    private void execute(List<DowningOutput> outputs) {
        for (DowningOutput output : outputs) {
            if (!isTerminated) {
                output.dispatchTo(this);
            }
        }
    }

    @Override
    public void onSend(DowningOutput.Send output) {
        byte[] bytes = CODEC.encode(new LeaseCodec.Packet(world.nodeTable.nodeId(nodeIndex), output.message()));
        world.network.send(
                name,
                NodeTable.hostName(world.nodeTable.addressOf(world.nodeTable.indexOf(output.to()))),
                new SimulatedFrame.DowningPacket(ByteBuffer.wrap(bytes)));
    }

    @Override
    public void onProbePort(DowningOutput.ProbePort output) {
        if (world.isLockReleased(this, world.nodeTable.indexOf(output.node()))) {
            world.network.scheduleTimer(name, DowningWorld.MILLISECOND, () -> onExitReported(output.node()));
            return;
        }
        PortStatus portStatus = world.probePort(this, world.nodeTable.indexOf(output.node()));
        long waitNanos = portStatus == PortStatus.INCONCLUSIVE ? world.plan.tickNanos() : DowningWorld.MILLISECOND;
        world.network.scheduleTimer(
                name, waitNanos, () -> execute(downing.onPortProbed(localClockNanos(), output.node(), portStatus)));
    }

    @Override
    public void onRemovedUnfenced(DowningOutput.RemovedUnfenced output) {
        world.coverage.increment("unfenced");
        unfencedLeaseExpiryNanos = Math.max(unfencedLeaseExpiryNanos, output.expiryNanos());
    }

    @Override
    public void onFenced(DowningOutput.Fenced output) {
        int victim = world.nodeTable.indexOf(output.node());
        fencedNodes |= BitMasks.of(victim);
        world.checker.onFenced(this, victim);
    }

    @Override
    public void onDown(DowningOutput.Down output) {
        world.countDecisionAndCheckVictimOrder(this, output.decision());
        output.decision().victims().forEach(victim -> daemon.markDown(world.nodeTable.indexOf(victim)));
        notifyDowningIfGossipChanged();
    }

    @Override
    public void onReadRecord(DowningOutput.ReadRecord output) {
        world.recordStore.read(this, this::onStoreReply, () -> execute(downing.onStoreFailure(localClockNanos())));
    }

    @Override
    public void onWriteRecord(DowningOutput.WriteRecord output) {
        ClusterRecord next = output.next();
        world.recordStore.compareAndSet(
                this,
                next.withClusterId(next.clusterId() == 0 ? clusterId : next.clusterId()),
                this::onStoreReply,
                () -> execute(downing.onStoreFailure(localClockNanos())));
    }

    private void onStoreReply(ClusterRecord current) {
        execute(downing.onStoreReply(localClockNanos(), current));
    }

    @Override
    public String toString() {
        return "\n    " + nodeIndex + (isTerminated ? " terminated" : hasLease() ? " leased" : "") + " hosts "
                + Long.toBinaryString(hostedShardsMask()) + ": " + daemon.gossip()
                + (BitMasks.contains(daemon.gossip().memberMaskIn(Phase.UP), nodeIndex) ? "" : " not up")
                + (formationDriver == null ? "" : " " + formationDriver);
    }
}
