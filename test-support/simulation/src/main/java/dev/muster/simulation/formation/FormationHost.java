package dev.muster.simulation.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** One address, at which one run after the other lives. */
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
        SplittableRandom random = world.network().random(address + " life " + startCount);
        NodeId self = new NodeId(address.host(), address.port(), random.nextLong() | 1);
        SimulatedFormationNode started = new SimulatedFormationNode(world, this, self, startCount, random);
        node = started;
        world.network().start(name(), (from, frame) -> started.receive(frame));
        started.start();
    }

    /** The network has ended the run by itself. */
    void onCrashedByNetwork() {
        SimulatedFormationNode stopped = node;
        if (stopped != null) {
            node = null;
            stopped.stop();
            world.onNodeStopped(stopped.self());
        }
    }

    /** Ends the run; another starts after {@code downtimeNanos}. */
    void crash(long downtimeNanos) {
        SimulatedFormationNode stopped = node;
        if (stopped != null) {
            node = null;
            stopped.stop();
            world.network().crash(name());
            world.onNodeStopped(stopped.self());
            world.network().scheduleAt(world.network().nowNanos() + downtimeNanos, this::start);
        }
    }

    String name() {
        return nameOf(index);
    }

    /** The first is n1. */
    static String nameOf(int index) {
        return "n" + (index + 1);
    }

    int index() {
        return index;
    }

    /** Of which cluster the run is; 0 if of none or if nothing runs. */
    long clusterId() {
        return node == null ? 0 : node.clusterId();
    }

    /** The same, if the run knows that the cluster is confirmed. */
    long confirmedClusterId() {
        return node != null && node.isMember() ? node.clusterId() : 0;
    }

    @Override
    public String toString() {
        return "\n  " + name() + " at " + address + (node == null ? " is down" : " " + node);
    }
}
