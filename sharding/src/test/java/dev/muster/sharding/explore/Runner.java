package dev.muster.sharding.explore;

import dev.muster.membership.NodeId;
import dev.muster.sharding.explore.Agent.Phase;
import dev.muster.sharding.routing.RouteOutput;
import dev.muster.sharding.routing.ShardRoute;
import java.util.List;

/** Carries out one step: threads and streams here, the state machines through {@link Owners}, {@link Routes} and {@link Activations}. */
final class Runner {
    private final World world;
    private final Owners owners;
    private final Activations entities;

    private Runner(World world) {
        this.world = world;
        entities = new Activations(world);
        owners = new Owners(world);
    }

    static void run(World world, Step step) {
        new Runner(world).run(step);
    }

    private void run(Step step) {
        Host host = world.hosts.get(Math.min(step.a(), world.hosts.size() - 1));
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
            case STOPPED -> owners.stopped(host);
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
        Agent sender = world.agents.get(index);
        Host host = world.hosts.get(sender.node);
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

    private void enter(int index, Agent sender, Host host) {
        int[] begun = world.begun[index];
        int entity = world.chance == null ? nextInTurn(begun) : world.chance.nextInt(begun.length);
        begun[entity]++;
        sender.item = Item.message(entity, index, begun[entity]);
        sender.phase = Phase.SAW_ROUTE;
        sender.seenTarget = host.target;
        sender.seenEpoch = host.targetEpoch;
    }

    private void follow(int index, Agent sender, Host host) {
        Item message = sender.carried();
        if (sender.seenTarget == Agent.HELD && host.target == Agent.HELD) {
            host.held.add(message);
            route(host, host.route.onMessageHeld(host.clock));
            leave(index, sender);
        } else if (sender.seenTarget == Agent.HELD) {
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
            sender.seenTarget = Agent.HELD;
        }
    }

    /** Who has found the host of an ownership epoch finds its activations, or makes one. */
    private void lookUp(Agent agent, Host host) {
        agent.phase = Phase.SAW_ACTIVATION;
        agent.seenOwnership = epochOf(host);
        agent.seenActivation = entities.find(host, agent.carried().a());
    }

    /** A closed activation takes nothing: the next is looked up. What is for an ownership epoch that is over is lost. */
    private void deliver(int index, Agent agent) {
        Host host = world.hosts.get(agent.node);
        Activation activation = world.activation(agent.seenActivation);
        if (!activation.closed || world.fault == Fault.PUTS_INTO_CLOSED_MAILBOXES) {
            activation.mailbox.add(agent.carried());
            leave(index, agent);
        } else if (agent.seenOwnership == epochOf(host)) {
            lookUp(agent, host);
        } else {
            leave(index, agent);
        }
    }

    private static int epochOf(Host host) {
        return host.ownership == null ? 0 : (int) host.ownership.epoch();
    }

    private void leave(int index, Agent agent) {
        agent.leave();
        world.graces.replaceAll(grace -> grace.without(index));
    }

    private void arrive(int from, Host host) {
        int index = world.streamEnd(from, host.index);
        Agent end = world.agents.get(index);
        if (end.phase == Phase.SAW_ACTIVATION) {
            deliver(index, end);
            return;
        }
        Item item = world.hosts.get(from).streams.get(host.index).remove(0);
        if (item.kind() == Item.Kind.FLUSHED) {
            owners.flushed(host, from, item);
        } else if (host.hosting && epochOf(host) == item.epoch()) {
            end.item = item.under(0);
            lookUp(end, host);
        }
    }

    /** One message at a time; the route's lock is held throughout. */
    private void drain(Host host) {
        List<Item> left = host.draining;
        int index = world.drainer(host.index);
        Agent drainer = world.agents.get(index);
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

    private static void letSendersThrough(Host host) {
        host.target = host.drainTarget;
        host.targetEpoch = host.drainEpoch;
        host.draining = null;
        host.drainTarget = Agent.HELD;
        host.drainEpoch = 0;
    }

    private void endGrace(Grace grace) {
        Host host = world.hosts.get(grace.node());
        if (grace.isOfStop()) {
            entities.leave(host);
        } else {
            route(host, host.route.onGracePeriodElapsed(grace.turn(), host.clock));
        }
    }

    private void told(Host host, int from) {
        Item item = host.told.get(from).remove(0);
        switch (item.kind()) {
            case SHARD_LOCATED -> owned(host, from, item);
            case DRAIN_SHARD -> route(host, host.route.onDrainRequest(world.id(from), item.a(), item.b()));
            case SHARD_RELEASED -> route(host, host.route.onShardReleased(world.id(from), item.a(), host.clock));
            default -> throw new AssertionError("an owner actor does not say " + item);
        }
    }

    /** What a node's own owner actor has said is void when it has been told to stop since. */
    private void owned(Host host, int from, Item item) {
        boolean isVoid = from == host.index && !(host.hosting && epochOf(host) == item.b());
        if (!isVoid) {
            route(host, host.route.onShardLocated(item.a(), world.id(from), item.b()));
        }
    }

    private void removed(Host host, int node) {
        host.sawRemoved.add(node);
        host.streams.get(node).clear();
        for (int i = 0; i < world.forgiven.length; i++) {
            if (world.scenario.senders().get(i) == host.index) {
                world.forgiven[i] = world.begun[i][0];
            }
        }
        if (host.ownership != null) {
            owners.carryOut(host, host.ownership.onMemberRemoved(world.id(node), 0));
        }
        if (world.fault != Fault.KEEPS_ROUTES_TO_REMOVED_MEMBERS) {
            route(host, host.route.onMemberRemoved(world.id(node), host.clock));
        }
    }

    /** A node that owns nothing and has nothing under way leaves, and comes back as another run. */
    static void restart(World world, Host host) {
        NodeId left = world.id(host.index);
        host.generation++;
        host.route = new ShardRoute(World.RETRY);
        host.target = Agent.HELD;
        Runner runner = new Runner(world);
        for (Host other : world.hosts) {
            if (other != host) {
                runner.route(other, other.route.onMemberRemoved(left, other.clock));
                if (other.ownership != null) {
                    runner.owners.carryOut(other, other.ownership.onMemberRemoved(left, 0));
                }
            }
        }
    }

    private void crash(Host host) {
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

    private void tick(Host host, int forced) {
        world.retries += 1 - forced;
        world.forcedRetries += forced;
        if (world.forcedRetries > 6) {
            throw new Violation("what node " + host.index + " holds is never delivered");
        }
        host.clock += World.RETRY;
        route(host, host.route.tick(host.clock));
    }

    private void route(Host host, List<RouteOutput> outputs) {
        Routes handler = new Routes(world, host, owners);
        outputs.forEach(output -> output.dispatchTo(handler));
    }
}
