package dev.muster.sharding.explore;

import dev.muster.sharding.routing.OwnershipEpoch;
import dev.muster.sharding.routing.ShardRoute;
import dev.muster.simulation.StateDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** One node: its route, its streams, its region, and the shard if it has it. */
@SuppressWarnings("EnumOrdinal") // a digest lasts no longer than the run
final class Host {
    static final int UNKNOWN = -1;

    final int index;
    boolean alive = true;
    int generation;
    ShardRoute route = new ShardRoute(World.RETRY);
    int target = Agent.HELD;
    int targetEpoch;
    long clock;
    final List<Item> held = new ArrayList<>();
    /** What is being delivered of what was held, while the route's lock is taken; null when it is free. */
    @Nullable
    List<Item> draining;

    int drainTarget = Agent.HELD;
    int drainEpoch;
    final TreeSet<Integer> sawRemoved = new TreeSet<>();
    /** Per other node, what is on the stream to it, and what its owner actor has told this node. */
    final List<List<Item>> streams = new ArrayList<>();

    final List<List<Item>> told = new ArrayList<>();
    int home = 0;
    final List<Item> region = new ArrayList<>();

    final List<Item> shard = new ArrayList<>();
    /** For each entity the number of its activation in the present ownership epoch. */
    final int[] activations;

    @Nullable
    OwnershipEpoch ownership;
    /** Whether messages get to the entities: the ownership epoch was not told to stop. */
    boolean hosting;
    /** Whether it may act for entities. */
    boolean leased = true;

    /** Pekko takes the shard away, which stops once it is at rest. */
    boolean goes;
    /** The entities were told to leave. */
    boolean leaving;
    /** The round of the last close. */
    long round;

    Host(int index, int nodes, int entities) {
        this.index = index;
        activations = new int[entities];
        Arrays.fill(activations, Agent.NO_ACTIVATION);
        for (int i = 0; i < nodes; i++) {
            streams.add(new ArrayList<>());
            told.add(new ArrayList<>());
        }
    }

    Host copy() {
        Host copy = new Host(index, streams.size(), activations.length);
        copy.alive = alive;
        copy.generation = generation;
        copy.route = Machines.copy(route);
        copy.target = target;
        copy.targetEpoch = targetEpoch;
        copy.clock = clock;
        copy.held.addAll(held);
        copy.draining = draining == null ? null : new ArrayList<>(draining);
        copy.drainTarget = drainTarget;
        copy.drainEpoch = drainEpoch;
        copy.sawRemoved.addAll(sawRemoved);
        for (int i = 0; i < streams.size(); i++) {
            copy.streams.get(i).addAll(streams.get(i));
            copy.told.get(i).addAll(told.get(i));
        }
        copy.home = home;
        copy.region.addAll(region);
        copyShard(copy);
        return copy;
    }

    private void copyShard(Host copy) {
        copy.shard.addAll(shard);
        System.arraycopy(activations, 0, copy.activations, 0, activations.length);
        copy.ownership = ownership == null ? null : Machines.copy(ownership);
        copy.hosting = hosting;
        copy.leased = leased;
        copy.goes = goes;
        copy.leaving = leaving;
        copy.round = round;
    }

    void digest(StateDigest digest) {
        digest.add((alive ? 1 : 0)
                + 2 * (hosting ? 1 : 0)
                + 4 * (leaving ? 1 : 0)
                + (round << 32)
                + 64L * (home + 1)
                + (leased ? 8 : 0)
                + (goes ? 1 << 17 : 0));
        digest.add(generation);
        Machines.digest(route, digest);
        digest.add(target + 8L * targetEpoch + 4096L * (drainTarget + 2) + (1L << 20) * drainEpoch);
        digest.add(clock);
        Item.digest(held, digest);
        Item.digest(draining == null ? List.of() : draining, digest);
        digest.add(draining == null ? 0 : 1);
        sawRemoved.forEach(digest::add);
        streams.forEach(items -> Item.digest(items, digest));
        told.forEach(items -> Item.digest(items, digest));
        Item.digest(region, digest);
        Item.digest(shard, digest);
        for (int activation : activations) {
            digest.add(activation);
        }
        digest.add(ownership == null ? 0 : 1);
        if (ownership != null) {
            Machines.digest(ownership, digest);
        }
    }

    /** The process is gone with all it had; what its owner actor had told others is under way. */
    void crash() {
        alive = false;
        held.clear();
        draining = null;
        streams.forEach(List::clear);
        region.clear();
        shard.clear();
        ownership = null;
        hosting = false;
        goes = false;
        leaving = false;
        target = Agent.HELD;
        Arrays.fill(activations, Agent.NO_ACTIVATION);
    }
}
