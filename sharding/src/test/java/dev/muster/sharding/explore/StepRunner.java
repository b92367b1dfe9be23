package dev.muster.sharding.explore;

import dev.muster.membership.NodeId;
import dev.muster.sharding.cluster.handoff.HeldOrder;
import dev.muster.sharding.cluster.handoff.RouteOutput;
import dev.muster.sharding.cluster.handoff.ShardRoute;
import dev.muster.sharding.explore.ModelThread.Phase;
import java.util.List;

/**
 * Executes one step. Threads and streams are modeled here, and the state machines are driven through
 * {@link OwnershipModel}, {@link RouteOutputs} and {@link Activations}.
 */
final class StepRunner {
    private final DataPlaneModel world;
    private final OwnershipModel owners;
    private final Activations entities;

    private StepRunner(DataPlaneModel world) {
        this.world = world;
        entities = new Activations(world);
        owners = new OwnershipModel(world);
    }

    static void run(DataPlaneModel world, Step step) {
        new StepRunner(world).run(step);
    }

    private void run(Step step) {
        ModelNode host = world.hosts.get(Math.min(step.a(), world.hosts.size() - 1));
        switch (step.kind()) {
            case SEND -> send(step.a());
            case STREAM -> arrive(step.a(), world.hosts.get(step.b()));
            case DRAIN -> drain(host);
            case REGION -> owners.region(host);
            case SHARD -> owners.shard(host);
            case ENTITY -> entities.run(world.activation(step.a()));
            case CLOSE -> entities.close(world.activation(step.a()));
            case GRACE -> endGrace(world.graces.remove(step.a()));
            case TOLD -> told(host, step.b());
            case BEGIN -> owners.begin();
            case STOPPED -> owners.perform(host, host.stop.onEntitiesStopped());
            case HAND_BACK ->
                owners.perform(host, host.stop.tick(host.stop.deadlineNanos().orElseThrow()));
            case REHOME -> owners.rehome();
            case REMOVED -> removed(host, step.b());
            case LEASED -> owners.leased(host);
            case PASSIVATE -> entities.passivate(world.activation(step.a()));
            case PREPARE -> owners.prepare(host);
            case DEPART -> owners.depart();
            case SURRENDER -> owners.surrender(host);
            case CRASH -> crash(host);
            case TICK -> tick(host, step.b());
        }
    }

    private void send(int index) {
        ModelThread sender = world.agents.get(index);
        ModelNode host = world.hosts.get(sender.node);
        switch (sender.phase) {
            case OUTSIDE -> enter(index, sender, host);
            case SAW_ROUTE -> follow(index, sender, host);
            case SAW_ACTIVATION -> deliver(index, sender);
        }
    }

    private static int nextInTurn(int[] begun) {
        int entity = 0;
        while (entity < begun.length - 1 && begun[entity] > begun[entity + 1]) {
            entity++;
        }
        return entity;
    }

    private void enter(int index, ModelThread sender, ModelNode host) {
        int[] begun = world.begun[index];
        int entity = world.chance == null ? nextInTurn(begun) : world.chance.nextInt(begun.length);
        begun[entity]++;
        sender.item = Item.message(entity, index, begun[entity]);
        sender.phase = Phase.SAW_ROUTE;
        sender.seenTarget = host.target;
        sender.seenEpoch = host.targetEpoch;
    }

    private void follow(int index, ModelThread sender, ModelNode host) {
        Item message = sender.carried();
        if (sender.seenTarget == ModelThread.HELD && host.target == ModelThread.HELD) {
            host.held.add(message, HeldOrder.Phase.UNSENT);
            route(host, host.route.onMessageHeld());
            leave(index, sender);
        } else if (sender.seenTarget == ModelThread.HELD) {
            sender.seenTarget = host.target;
            sender.seenEpoch = host.targetEpoch;
        } else if (sender.seenTarget != host.index) {
            host.streams.get(sender.seenTarget).add(message.under(sender.seenEpoch));
            leave(index, sender);
        } else if (host.hosting) {
            lookUp(sender, host);
        } else if (host.target == host.index) {
            throw new Violation("the route of node " + host.index + " is open to itself, which has no shard");
        } else {
            sender.seenTarget = ModelThread.HELD;
        }
    }

    /** Finds or creates the entity's activation in the node's current ownership epoch. */
    private void lookUp(ModelThread agent, ModelNode host) {
        agent.phase = Phase.SAW_ACTIVATION;
        agent.seenOwnership = epochOf(host);
        agent.seenActivation = entities.find(host, agent.carried().a());
    }

    /**
     * Enqueues the message, or repeats the lookup if the activation has closed. A message for an ownership epoch that
     * has ended is lost.
     */
    private void deliver(int index, ModelThread agent) {
        ModelNode host = world.hosts.get(agent.node);
        ModelMailbox activation = world.activation(agent.seenActivation);
        if (!activation.closed || world.fault == Fault.PUTS_INTO_CLOSED_MAILBOXES) {
            activation.mailbox.add(agent.carried());
            leave(index, agent);
        } else if (agent.seenOwnership == epochOf(host)) {
            lookUp(agent, host);
        } else {
            leave(index, agent);
        }
    }

    private static int epochOf(ModelNode host) {
        return host.ownership == null ? 0 : (int) host.ownership.epoch();
    }

    private void leave(int index, ModelThread agent) {
        agent.leave();
        world.graces.replaceAll(grace -> grace.without(index));
    }

    private void arrive(int from, ModelNode host) {
        int index = world.streamEnd(from, host.index);
        ModelThread end = world.agents.get(index);
        if (end.phase == Phase.SAW_ACTIVATION) {
            deliver(index, end);
            return;
        }
        Item item = world.hosts.get(from).streams.get(host.index).remove(0);
        if (item.kind() == Item.Kind.FLUSHED) {
            owners.flushed(host, from, item);
        } else if (item.kind() == Item.Kind.HANDED_BACK) {
            owners.takeBack(host, item.as(Item.Kind.MESSAGE));
        } else if (item.kind() == Item.Kind.HAND_BACK_MARKER) {
            host.streams.get(from).add(item.as(Item.Kind.HAND_BACK_CONFIRMED));
        } else if (item.kind() == Item.Kind.HAND_BACK_CONFIRMED) {
            owners.stopAwaiting(host, from);
        } else if (host.hosting && epochOf(host) == item.epoch()) {
            end.item = item.under(0);
            lookUp(end, host);
        }
    }

    /** Delivers held messages one at a time, holding the route's lock throughout. */
    private void drain(ModelNode host) {
        List<Item> left = host.draining;
        int index = world.drainer(host.index);
        ModelThread drainer = world.agents.get(index);
        if (left == null) {
            throw new AssertionError("nothing to deliver at " + host.index);
        }
        if (drainer.phase == Phase.SAW_ACTIVATION) {
            deliver(index, drainer);
        } else if (left.isEmpty()) {
            letSendersThrough(host);
        } else if (host.drainTarget == host.index) {
            drainer.item = left.remove(0);
            lookUp(drainer, host);
        } else {
            left.forEach(item -> host.streams.get(host.drainTarget).add(item.under(host.drainEpoch)));
            letSendersThrough(host);
        }
    }

    private static void letSendersThrough(ModelNode host) {
        host.target = host.drainTarget;
        host.targetEpoch = host.drainEpoch;
        host.draining = null;
        host.drainTarget = ModelThread.HELD;
        host.drainEpoch = 0;
    }

    private void endGrace(GracePeriod grace) {
        ModelNode host = world.hosts.get(grace.node());
        if (grace.isOfStop()) {
            owners.perform(host, host.stop.onDetached(0));
        } else {
            route(host, host.route.onGracePeriodElapsed(grace.turn(), host.clock));
        }
    }

    private void told(ModelNode host, int from) {
        Item item = host.told.get(from).remove(0);
        switch (item.kind()) {
            case SHARD_LOCATED -> owned(host, from, item);
            case DRAIN_SHARD -> route(host, host.route.onDrainRequest(world.id(from), item.a(), item.b()));
            case SHARD_RELEASED -> route(host, host.route.onShardReleased(world.id(from), item.a()));
            default -> throw new AssertionError("an owner actor does not say " + item);
        }
    }

    /**
     * Applies a locate reply. A reply from the node's own owner actor is ignored if that actor has since been asked to
     * stop.
     */
    private void owned(ModelNode host, int from, Item item) {
        boolean isVoid = from == host.index && !(host.hosting && epochOf(host) == item.b());
        if (!isVoid) {
            route(host, host.route.onShardLocated(item.a(), world.id(from), item.b()));
        }
    }

    private void removed(ModelNode host, int node) {
        host.sawRemoved.add(node);
        host.streams.get(node).clear();
        owners.stopAwaiting(host, node);
        for (int i = 0; i < world.forgiven.length; i++) {
            if (world.scenario.senders().get(i) == host.index) {
                world.forgiven[i] = world.begun[i][0];
            }
        }
        if (host.ownership != null) {
            owners.carryOut(host, host.ownership.onMemberRemoved(world.id(node), 0));
        }
        if (world.fault != Fault.KEEPS_ROUTES_TO_REMOVED_MEMBERS) {
            route(host, host.route.onMemberRemoved(world.id(node)));
        }
    }

    /** Restarts a node that owns no shard and has nothing in flight as a new incarnation. */
    static void restart(DataPlaneModel world, ModelNode host) {
        NodeId left = world.id(host.index);
        host.generation++;
        host.route = new ShardRoute(DataPlaneModel.RETRY);
        host.target = ModelThread.HELD;
        StepRunner runner = new StepRunner(world);
        for (ModelNode other : world.hosts) {
            if (other != host) {
                runner.route(other, other.route.onMemberRemoved(left));
                if (other.ownership != null) {
                    runner.owners.carryOut(other, other.ownership.onMemberRemoved(left, 0));
                }
            }
        }
    }

    private void crash(ModelNode host) {
        world.crashes++;
        host.crash();
        world.activations.values().removeIf(activation -> activation.node == host.index);
        for (int i = 0; i < world.agents.size(); i++) {
            if (world.agents.get(i).node == host.index) {
                leave(i, world.agents.get(i));
            }
        }
        world.graces.removeIf(grace -> grace.node() == host.index);
        world.quiet = world.quiet && world.home != host.index;
        world.moving = world.moving && world.home != host.index;
    }

    private void tick(ModelNode host, int forced) {
        world.retries += 1 - forced;
        world.forcedRetries += forced;
        if (world.forcedRetries > 6) {
            throw new Violation("what node " + host.index + " holds is never delivered");
        }
        host.clock += DataPlaneModel.RETRY;
        List<RouteOutput> outputs = host.route.tick(host.clock);
        route(host, outputs.isEmpty() ? host.route.repeatLocate() : outputs);
    }

    private void route(ModelNode host, List<RouteOutput> outputs) {
        RouteOutputs handler = new RouteOutputs(world, host, owners);
        outputs.forEach(output -> output.dispatchTo(handler));
    }
}
