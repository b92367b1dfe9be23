package dev.muster.simulation.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** A simulated host with a fixed address. It runs at most one node at a time, and every restart creates a new node. */
final class FormationHost {
    private final FormationWorld world;
    private final ContactPoint address;
    private final int index;
    private @Nullable SimulatedFormationNode node;
    private int startCount;

    FormationHost(FormationWorld world, ContactPoint address, int index) {
        this.world = world;
        this.address = address;
        this.index = index;
    }

    void start() {
        if (node != null) {
            return;
        }
        startCount++;
        SplittableRandom random = world.network().newRandomStream(address + " life " + startCount);
        NodeId self = new NodeId(address.host(), address.port(), random.nextLong() | 1);
        SimulatedFormationNode started = new SimulatedFormationNode(world, this, self, startCount, random);
        node = started;
        world.network().start(name(), (from, frame) -> started.receive(frame));
        started.start();
    }

    /** Cleans up after the virtual network has crashed this host's node as part of a fault plan. */
    void cleanUpAfterInjectedCrash() {
        SimulatedFormationNode stopped = node;
        if (stopped != null) {
            node = null;
            stopped.stop();
            world.recordNodeStopTime(stopped.self());
        }
    }

    /** Crashes the running node, if there is one, and schedules a restart after the given downtime. */
    void crashAndScheduleRestart(long downtimeNanos) {
        SimulatedFormationNode stopped = node;
        if (stopped != null) {
            node = null;
            stopped.stop();
            world.network().crash(name());
            world.recordNodeStopTime(stopped.self());
            world.network().scheduleAt(world.network().nowNanos() + downtimeNanos, this::start);
        }
    }

    String name() {
        return nameOf(index);
    }

    /** Returns the name of the host with the given zero-based index: n1, n2 and so on. */
    static String nameOf(int index) {
        return "n" + (index + 1);
    }

    int index() {
        return index;
    }

    /** Returns the id of the running node's cluster, or 0 if it has none or no node is running. */
    long clusterId() {
        return node == null ? 0 : node.clusterId();
    }

    /**
     * Returns the id of the running node's cluster if cluster formation has completed on that node, and 0 otherwise.
     */
    long confirmedClusterId() {
        return node != null && node.isConfirmedMember() ? node.clusterId() : 0;
    }

    @Override
    public String toString() {
        return "\n  " + name() + " at " + address + (node == null ? " is down" : " " + node);
    }
}
