package dev.muster.sharding.explore;

import dev.muster.sharding.cluster.handoff.ShardStop;
import dev.muster.sharding.explore.ModelThread.Phase;
import dev.muster.sharding.explore.Step.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Computes the steps that are enabled in a world. */
final class EnabledSteps {
    private final DataPlaneModel world;
    private final List<Step> steps = new ArrayList<>();

    private EnabledSteps(DataPlaneModel world) {
        this.world = world;
    }

    static List<Step> of(DataPlaneModel world) {
        EnabledSteps steps = new EnabledSteps(world);
        steps.addAgents();
        world.hosts.forEach(steps::addHost);
        world.activations.values().forEach(steps::addActivation);
        for (int i = 0; i < world.graces.size(); i++) {
            steps.add(world.graces.get(i).inside() == 0, Kind.GRACE, i, 0);
        }
        steps.add(world.quiet && !world.moving, Kind.BEGIN, 0, 0);
        ModelNode home = world.hosts.get(world.home);
        steps.add(!home.alive, Kind.REHOME, world.home, 0);
        boolean stuck = steps.steps.isEmpty();
        world.hosts.forEach(host -> steps.addChoices(host, stuck));
        return steps.steps;
    }

    private void add(boolean enabled, Kind kind, int a, int b) {
        if (enabled) {
            steps.add(new Step(kind, a, b));
        }
    }

    private void addAgents() {
        int senders = world.scenario.senders().size();
        for (int i = 0; i < senders; i++) {
            ModelThread sender = world.agents.get(i);
            ModelNode host = world.hosts.get(sender.node);
            boolean hasMore = world.begun[i][world.scenario.entities() - 1] < world.scenario.messages();
            boolean goesOn = sender.phase == Phase.OUTSIDE ? hasMore : isFree(sender, host);
            add(host.alive && goesOn, Kind.SEND, i, 0);
        }
    }

    /** Returns whether the sender can proceed. A sender that saw a holding route needs the route's lock. */
    private static boolean isFree(ModelThread sender, ModelNode host) {
        return sender.phase != Phase.SAW_ROUTE || sender.seenTarget != ModelThread.HELD || host.draining == null;
    }

    private void addHost(ModelNode host) {
        if (!host.alive) {
            return;
        }
        for (ModelNode other : world.hosts) {
            boolean midway = world.agents.get(world.streamEnd(other.index, host.index)).phase != Phase.OUTSIDE;
            boolean arriving = other.alive && !other.streams.get(host.index).isEmpty();
            add(midway || arriving, Kind.STREAM, other.index, host.index);
            boolean heard = !host.told.get(other.index).isEmpty() && host.draining == null;
            add(heard, Kind.TOLD, host.index, other.index);
            boolean unseen = !other.alive && !host.sawRemoved.contains(other.index) && host.draining == null;
            add(unseen, Kind.REMOVED, host.index, other.index);
        }
        add(host.draining != null, Kind.DRAIN, host.index, 0);
        add(!host.leased, Kind.LEASED, host.index, 0);
        add(!host.region.isEmpty() && host.home != ModelNode.UNKNOWN, Kind.REGION, host.index, 0);
        boolean needsTheLock = !host.shard.isEmpty() && host.shard.get(0).kind() == Item.Kind.HAND_OFF;
        add(!host.shard.isEmpty() && !(needsTheLock && host.draining != null), Kind.SHARD, host.index, 0);
        add(host.isPassivating() && isEmpty(host), Kind.STOPPED, host.index, 0);
    }

    private boolean isEmpty(ModelNode host) {
        boolean isEmpty =
                Arrays.stream(host.activations).allMatch(activation -> activation == ModelThread.NO_ACTIVATION);
        return isEmpty || world.fault == Fault.STOPS_WITH_ENTITIES_IN_MEMORY;
    }

    private boolean hasQueuedMessages(ModelNode host) {
        return world.activations.values().stream()
                .filter(activation -> activation.node == host.index)
                .anyMatch(activation -> activation.mailbox.stream().anyMatch(item -> item.kind() == Item.Kind.MESSAGE));
    }

    private void addActivation(ModelMailbox activation) {
        add(!activation.closed && !activation.mailbox.isEmpty(), Kind.ENTITY, activation.run, 0);
        boolean isIdle = activation.mailbox.isEmpty() || world.fault == Fault.CLOSES_WITHOUT_A_LOOK;
        add(
                activation.hasRun && !activation.closed && !activation.isInMemory() && isIdle,
                Kind.CLOSE,
                activation.run,
                0);
    }

    /**
     * Adds the optional steps that the limits allow, and a clock tick if messages are held and no other step is
     * enabled.
     */
    private void addChoices(ModelNode host, boolean stuck) {
        if (!host.alive) {
            return;
        }
        Scenario.Limits limits = world.scenario.limits();
        if (world.passivations < limits.passivations()) {
            for (int run : host.activations) {
                add(run != ModelThread.NO_ACTIVATION && world.activation(run).isInMemory(), Kind.PASSIVATE, run, 0);
            }
        }
        boolean hosts = host.ownership != null && !world.moving;
        boolean mayHandOff = hosts && !world.quiet && world.handOffs < limits.handOffs();
        boolean departs = limits.change() == Scenario.Change.LEAVING;
        add(mayHandOff && !departs, Kind.PREPARE, host.index, 0);
        add(mayHandOff && departs && host.index == 0, Kind.DEPART, host.index, 0);
        boolean mayTakeLong = host.ownership != null && (!world.moving || world.isLeaving(host));
        add(mayTakeLong && world.handOffs > 0 && world.surrenders < limits.surrenders(), Kind.SURRENDER, host.index, 0);
        boolean mayCrash = limits.change() == Scenario.Change.CRASHING && world.crashes == 0;
        add(host.index == 0 && mayCrash, Kind.CRASH, host.index, 0);
        add(
                world.scenario.handsBack()
                        && host.stopPhase() == ShardStop.Phase.PASSIVATING
                        && hasQueuedMessages(host),
                Kind.HAND_BACK,
                host.index,
                0);
        boolean waits = host.held.size() > 0 && host.draining == null;
        add(waits && (stuck || world.retries < limits.retries()), Kind.TICK, host.index, stuck ? 1 : 0);
    }
}
