package dev.muster.sharding.explore;

import dev.muster.sharding.cluster.handoff.ShardStop;
import dev.muster.sharding.explore.Item.Kind;

/**
 * Models entity activations and their mailboxes on the owning node. Enqueuing a message and closing a mailbox are each
 * one atomic step.
 */
final class Activations {
    private final DataPlaneModel world;

    Activations(DataPlaneModel world) {
        this.world = world;
    }

    /** Returns the entity's current activation, creating one if there is none. */
    int find(ModelNode host, int entity) {
        if (host.activations[entity] == ModelThread.NO_ACTIVATION) {
            world.runs++;
            world.activations.put(world.runs, new ModelMailbox(world.runs, host.index, entity));
            host.activations[entity] = world.runs;
        }
        return host.activations[entity];
    }

    /** Processes the next item in the activation's mailbox. */
    void run(ModelMailbox activation) {
        Item item = activation.mailbox.remove(0);
        activation.hasRun = true;
        ModelNode host = world.hosts.get(activation.node);
        if (item.kind() == Kind.MESSAGE && host.stopPhase() == ShardStop.Phase.HANDING_BACK) {
            new OwnershipModel(world).handBack(host, item);
        } else {
            new LifecycleOutputs(world, activation, item).receive();
        }
    }

    /** Closes an activation whose mailbox is empty and whose entity is not in memory. */
    void close(ModelMailbox activation) {
        activation.closed = true;
        ModelNode host = world.hosts.get(activation.node);
        if (host.activations[activation.entity] == activation.run) {
            host.activations[activation.entity] = ModelThread.NO_ACTIVATION;
        }
        forgetUnused();
    }

    void passivate(ModelMailbox activation) {
        world.passivations++;
        activation.mailbox.add(Item.of(Kind.LEAVE, 0, 0));
    }

    /** Passivates all entities of a node once no sender can still reach them. */
    void leave(ModelNode host) {
        for (int run : host.activations) {
            if (run != ModelThread.NO_ACTIVATION) {
                world.activation(run).mailbox.add(Item.of(Kind.LEAVE, 0, 0));
            }
        }
    }

    /** Removes activations that no agent can reach, so that equivalent states have the same digest. */
    private void forgetUnused() {
        world.activations
                .values()
                .removeIf(activation -> activation.closed
                        && world.agents.stream().noneMatch(agent -> agent.seenActivation == activation.run));
    }
}
