package dev.muster.simulation.membership;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState;
import dev.muster.membership.swim.Status;
import dev.muster.membership.swim.Swim;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimOutput;
import dev.muster.simulation.VirtualTimer;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One node of a {@link SwimCluster}. It executes the outputs of its state machine, as the actor does in a real node.
 */
final class SwimNode implements SwimOutput.Handler {
    final String name;
    final int startNumber;
    final NodeId id;
    final Swim swim;
    boolean isRunning = true;
    long packetsSent;
    long exchangePacketsSent;
    long bytesSent;
    long exchangeBytesSent;
    private final SwimCluster cluster;
    private @Nullable VirtualTimer timer;
    private long timerNanos;

    SwimNode(SwimCluster cluster, String name, int startNumber, NodeId id, Swim swim) {
        this.cluster = cluster;
        this.name = name;
        this.startNumber = startNumber;
        this.id = id;
        this.swim = swim;
    }

    void receive(Packet packet) {
        cluster.invariants.notifyCheckerOfReceivedPacket(this);
        executeAndScheduleNextTick(swim.receive(cluster.network.nowNanos(), packet));
    }

    void executeAndScheduleNextTick(List<SwimOutput> outputs) {
        outputs.forEach(output -> output.dispatchTo(this));
        cluster.invariants.checkResourceBounds(this);
        scheduleNextTick();
    }

    /**
     * Sets this node's timer to the time at which its SWIM state machine next needs to run, unless the timer is already
     * set to that time.
     */
    void scheduleNextTick() {
        long next = swim.nextTickNanos();
        VirtualTimer pendingTimer = timer;
        if (pendingTimer != null && pendingTimer.isPending()) {
            if (timerNanos == next) {
                return;
            }
            pendingTimer.cancel();
        }
        timerNanos = next;
        timer = cluster.network.scheduleTimer(name, Math.max(1, next - cluster.network.nowNanos()), this::tick);
    }

    private void tick() {
        timer = null;
        executeAndScheduleNextTick(swim.tick(cluster.network.nowNanos()));
    }

    /** Returns the sorted nodes that this node sees as alive, including itself. */
    List<NodeId> aliveMembers() {
        return swim.memberStates().stream()
                .filter(state -> state.status() == Status.ALIVE)
                .map(MemberState::node)
                .toList();
    }

    Optional<Status> statusOf(NodeId node) {
        return swim.find(node).map(MemberState::status);
    }

    @Override
    public void onSend(SwimOutput.Send output) {
        cluster.send(this, output.to(), output.packet());
    }

    @Override
    public void onMemberChanged(SwimOutput.MemberChanged output) {
        cluster.onMemberChanged(this, output.before(), output.after());
    }

    @Override
    public void onLinkChanged(SwimOutput.LinkChanged output) {
        cluster.invariants.recordIfLinkDown(this, output);
    }

    @Override
    public void onIsolationChanged(SwimOutput.IsolationChanged output) {
        cluster.invariants.countIsolationChange();
    }

    @Override
    public void onExpelled(SwimOutput.Expelled localNodeExpulsion) {
        cluster.invariants.checkAndReportExpulsion(this, localNodeExpulsion.memberState());
    }

    @Override
    public String toString() {
        return name + " (start " + startNumber + ")";
    }
}
