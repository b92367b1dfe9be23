package dev.muster.simulation.downing;

import dev.muster.membership.ContactPoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.SplittableRandom;

/**
 * The platform on which a cluster runs: it scales the cluster within a pool of addresses, gives a free address to a
 * stranger, and maintains the DNS answer, which keeps that address.
 */
final class SimulatedPlatform {
    private static final long GRACE_PERIOD_NANOS = Duration.ofSeconds(30).toNanos();

    private final DowningWorld world;
    private final SortedSet<ContactPoint> dnsAnswer;
    private final SplittableRandom random;
    private long wantedAddresses;
    private long strangerAddresses;
    private boolean isPaused;

    SimulatedPlatform(DowningWorld world, SortedSet<ContactPoint> dnsAnswer) {
        this.world = world;
        this.dnsAnswer = dnsAnswer;
        this.random = world.network.newRandomStream("platform");
        world.runningNodes().forEach(node -> wantedAddresses |= BitMasks.of(world.nodeTable.addressOf(node.nodeIndex)));
        reconcile();
    }

    int size() {
        return Long.bitCount(wantedAddresses);
    }

    /** Starts nodes at random free addresses, or stops random nodes gracefully. */
    void scaleTo(int size) {
        BitMasks.forEach(wantedAddresses, address -> {
            if (!world.hasStartsLeft(address) && world.findNodeAt(address).isEmpty()) {
                wantedAddresses &= ~BitMasks.of(address);
            }
        });
        List<Integer> wanted = new ArrayList<>();
        BitMasks.forEach(wantedAddresses, wanted::add);
        while (size() > size) {
            int address = wanted.remove(random.nextInt(wanted.size()));
            wantedAddresses &= ~BitMasks.of(address);
            world.findNodeAt(address).ifPresent(this::stop);
        }
        List<Integer> free = freeAddresses();
        while (size() < size && !free.isEmpty()) {
            wantedAddresses |= BitMasks.of(free.remove(random.nextInt(free.size())));
        }
        reconcile();
    }

    private void stop(SimulatedDowningNode node) {
        world.network.scheduleTimer(node.name, 0, () -> {
            if (node.daemon.isMember()) {
                node.leave();
                world.network.scheduleTimer(node.name, GRACE_PERIOD_NANOS, () -> world.crash(node));
            } else {
                world.crash(node);
            }
        });
    }

    private List<Integer> freeAddresses() {
        List<Integer> free = new ArrayList<>();
        for (int address = 0; address < world.nodeTable.addressCount; address++) {
            if (!BitMasks.contains(wantedAddresses | strangerAddresses, address) && world.hasStartsLeft(address)) {
                free.add(address);
            }
        }
        return free;
    }

    /** Kills a node, gives its address to a stranger, and replaces it at another address. */
    void reuseAddress(SimulatedStranger.Kind kind) {
        List<SimulatedDowningNode> running = world.runningNodes();
        if (running.isEmpty() || freeAddresses().isEmpty()) {
            return;
        }
        SimulatedDowningNode victim = running.get(random.nextInt(running.size()));
        int address = world.nodeTable.addressOf(victim.nodeIndex);
        int size = size();
        world.crash(victim);
        wantedAddresses &= ~BitMasks.of(address);
        strangerAddresses |= BitMasks.of(address);
        ContactPoint reused = contactPointOf(address);
        ContactPoint elsewhere = new ContactPoint("s0", reused.port());
        List<ContactPoint> formerContacts = new ArrayList<>(List.of(elsewhere));
        for (int each = 0; each < world.nodeTable.addressCount; each++) {
            formerContacts.add(contactPointOf(each));
        }
        SimulatedStranger.start(world.network, reused, kind, formerContacts);
        SimulatedStranger.start(world.network, elsewhere, kind, formerContacts);
        scaleTo(size);
    }

    /** Keeps nodes from starting while the whole platform is paused. */
    void setPaused(boolean isNowPaused) {
        isPaused = isNowPaused;
        reconcile();
    }

    /** Starts the missing nodes and updates the DNS answer. */
    void reconcile() {
        world.closedAddresses = isPaused ? -1 : ~wantedAddresses;
        world.startNodesAtFreeAddresses();
        dnsAnswer.clear();
        BitMasks.forEach(wantedAddresses | strangerAddresses, address -> dnsAnswer.add(contactPointOf(address)));
    }

    private ContactPoint contactPointOf(int address) {
        return world.nodeTable.nodeId(address).contactPoint();
    }
}
