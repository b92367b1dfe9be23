package dev.muster.sharding.explore;

import dev.muster.sharding.cluster.handoff.HeldOrder;
import dev.muster.sharding.cluster.handoff.OwnershipEpoch;
import dev.muster.sharding.cluster.handoff.ShardRoute;
import dev.muster.sharding.cluster.handoff.ShardStop;
import dev.muster.simulation.StateDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** One node of the model, with its route, streams and region, and the shard if the node owns it. */
@SuppressWarnings("EnumOrdinal") // digests are never persisted
final class ModelNode {
    static final int UNKNOWN = -1;

    private static final List<HeldOrder.Phase> HELD_PHASES =
            List.of(HeldOrder.Phase.HANDED_BACK, HeldOrder.Phase.UNSENT);

    final int index;
    boolean alive = true;
    int generation;
    ShardRoute route = new ShardRoute(DataPlaneModel.RETRY);
    int target = ModelThread.HELD;
    int targetEpoch;
    long clock;
    HeldOrder<Item> held = new HeldOrder<>();
    /** The held messages that are being delivered under the route's lock, or null while the lock is free. */
    @Nullable
    List<Item> draining;

    int drainTarget = ModelThread.HELD;
    int drainEpoch;
    final TreeSet<Integer> sawRemoved = new TreeSet<>();
    /**
     * The outbound stream to each other node. The list below holds the messages from each node's owner actor to this
     * node.
     */
    final List<List<Item>> streams = new ArrayList<>();

    final List<List<Item>> told = new ArrayList<>();
    int home = 0;
    final List<Item> region = new ArrayList<>();

    final List<Item> shard = new ArrayList<>();
    /** The id of each entity's activation in the current ownership epoch. */
    final int[] activations;

    @Nullable
    OwnershipEpoch ownership;
    /** Whether messages reach the entities, which is the case until the ownership epoch starts stopping. */
    boolean hosting;
    /** Whether the node holds the lease that allows it to run entities. */
    boolean leased = true;

    /** Null until Pekko asks for the shard to be stopped. */
    @Nullable
    ShardStop stop;
    /** One bit for each node that has not confirmed the messages that were handed back to it. */
    int unconfirmedSenders;
    /** The round of the latest drain request. */
    long round;

    ModelNode(int index, int nodes, int entities) {
        this.index = index;
        activations = new int[entities];
        Arrays.fill(activations, ModelThread.NO_ACTIVATION);
        for (int i = 0; i < nodes; i++) {
            streams.add(new ArrayList<>());
            told.add(new ArrayList<>());
        }
    }

    ShardStop.Phase stopPhase() {
        return stop == null ? ShardStop.Phase.SERVING : stop.phase();
    }

    boolean isPassivating() {
        return stopPhase() == ShardStop.Phase.PASSIVATING || stopPhase() == ShardStop.Phase.HANDING_BACK;
    }

    ModelNode copy() {
        ModelNode copy = new ModelNode(index, streams.size(), activations.length);
        copy.alive = alive;
        copy.generation = generation;
        copy.route = StateMachineReflection.copy(route);
        copy.target = target;
        copy.targetEpoch = targetEpoch;
        copy.clock = clock;
        if (held.size() > 0) {
            HELD_PHASES.forEach(phase -> held.stream(phase).forEach(item -> copy.held.add(item, phase)));
        }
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

    private void copyShard(ModelNode copy) {
        copy.shard.addAll(shard);
        System.arraycopy(activations, 0, copy.activations, 0, activations.length);
        copy.ownership = ownership == null ? null : StateMachineReflection.copy(ownership);
        copy.hosting = hosting;
        copy.leased = leased;
        copy.stop = stop == null ? null : StateMachineReflection.copy(stop);
        copy.unconfirmedSenders = unconfirmedSenders;
        copy.round = round;
    }

    void digest(StateDigest digest) {
        digest.add((alive ? 1 : 0)
                + 2 * (hosting ? 1 : 0)
                + ((long) unconfirmedSenders << 20)
                + (round << 32)
                + 64L * (home + 1)
                + (leased ? 8 : 0)
                + (stopPhase().ordinal() << 16)); // Its clock stands still, so the phase is its whole state.
        digest.add(generation);
        StateMachineReflection.digest(route, digest);
        digest.add(target + 8L * targetEpoch + 4096L * (drainTarget + 2) + (1L << 20) * drainEpoch);
        digest.add(clock);
        digest.add(held.size());
        if (held.size() > 0) {
            HELD_PHASES.forEach(phase -> Item.digest(held.stream(phase).toList(), digest));
        }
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
            StateMachineReflection.digest(ownership, digest);
        }
    }

    /** Discards all state of the process. Messages that its owner actor has already sent remain in flight. */
    void crash() {
        alive = false;
        held = new HeldOrder<>();
        draining = null;
        streams.forEach(List::clear);
        region.clear();
        shard.clear();
        ownership = null;
        hosting = false;
        stop = null;
        unconfirmedSenders = 0;
        target = ModelThread.HELD;
        Arrays.fill(activations, ModelThread.NO_ACTIVATION);
    }
}
