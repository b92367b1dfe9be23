package dev.muster.sharding.explore;

import dev.muster.membership.NodeId;
import dev.muster.sharding.cluster.handoff.OwnershipEpoch;
import dev.muster.sharding.cluster.handoff.OwnershipOutput;
import dev.muster.sharding.cluster.handoff.OwnershipOutput.Drain;
import dev.muster.sharding.cluster.handoff.OwnershipOutput.Located;
import dev.muster.sharding.cluster.handoff.OwnershipOutput.Quiesced;
import dev.muster.sharding.cluster.handoff.OwnershipOutput.Released;
import dev.muster.sharding.cluster.handoff.OwnershipOutput.Reopen;
import dev.muster.sharding.explore.Item.Kind;
import java.util.List;

/**
 * Models the relevant parts of Pekko's region, shard and coordinator, and the owner actor with its ownership epoch. A
 * region without a shard home buffers its items in order. A hand-off drops the items in the old owner's region.
 */
final class OwnershipModel {
    /** The coordinator is not a node of the model, so it never fails. */
    private static final NodeId COORDINATOR = new NodeId("c", 1, 1 << 20);

    private final DataPlaneModel world;

    OwnershipModel(DataPlaneModel world) {
        this.world = world;
    }

    void region(ModelNode host) {
        Item item = host.region.remove(0);
        ModelNode home = world.hosts.get(host.home);
        if (home == host) {
            host.shard.add(item);
        } else if (home.alive) {
            home.region.add(item);
        }
    }

    void shard(ModelNode host) {
        Item item = host.shard.remove(0);
        if (item.kind() == Kind.HAND_OFF) {
            stopAtRest(host);
        } else {
            locate(host, item);
        }
    }

    private void locate(ModelNode host, Item question) {
        OwnershipEpoch ownership = host.ownership;
        if (ownership == null) {
            world.epochs++;
            ownership = new OwnershipEpoch(
                    world.id(host.index),
                    world.epochs,
                    1,
                    new OwnershipEpoch.Timeouts(DataPlaneModel.PATIENCE, DataPlaneModel.PATIENCE));
            host.ownership = ownership;
            host.hosting = true;
            if (host.leased || world.fault == Fault.ANSWERS_WITHOUT_A_LEASE) {
                carryOut(host, ownership.onLeaseGranted());
            }
        }
        carryOut(host, ownership.onLocateRequest(world.id(question.a()), question.b()));
    }

    void leased(ModelNode host) {
        host.leased = true;
        if (host.ownership != null) {
            carryOut(host, host.ownership.onLeaseGranted());
        }
    }

    void flushed(ModelNode host, int from, Item item) {
        OwnershipEpoch ownership = host.ownership;
        if (ownership == null || ownership.epoch() != item.a()) {
            return;
        }
        long round = world.fault == Fault.IGNORES_ROUNDS ? host.round : item.b();
        carryOut(host, ownership.onFlushed(world.id(from), 0, round, 0));
    }

    void prepare(ModelNode host) {
        world.handOffs++;
        if (host.ownership != null) {
            carryOut(host, host.ownership.prepareHandOff(COORDINATOR, members(), 0));
        }
    }

    /** Starts the hand-off that Pekko performs for a leaving node, without any preparation. */
    void depart() {
        world.handOffs++;
        begin();
    }

    private void stopAtRest(ModelNode host) {
        if (host.ownership == null || world.fault == Fault.STOPS_BEFORE_IT_IS_AT_REST) {
            stop(host);
            return;
        }
        host.goes = true;
        if (world.fault != Fault.FORGETS_THAT_IT_LEAVES) {
            host.ownership.markLeaving();
        }
        carryOut(host, host.ownership.prepareHandOff(world.id(host.index), members(), 0));
    }

    private List<NodeId> members() {
        return world.hosts.stream()
                .filter(each -> each.alive)
                .map(each -> world.id(each.index))
                .toList();
    }

    void surrender(ModelNode host) {
        world.surrenders++;
        if (host.ownership != null) {
            carryOut(host, host.ownership.tick(DataPlaneModel.PATIENCE));
        }
    }

    /** Starts a hand-off. All regions discard the shard's home before the owner is asked to stop. */
    void begin() {
        world.moving = true;
        world.hosts.forEach(host -> host.home = ModelNode.UNKNOWN);
        ModelNode owner = world.hosts.get(world.home);
        owner.region.clear();
        owner.shard.add(Item.of(Kind.HAND_OFF, 0, 0));
    }

    /**
     * Stops the owner actor, which first closes its own node's route and then waits for the senders that are still
     * using it.
     */
    private void stop(ModelNode host) {
        OwnershipEpoch ownership = host.ownership;
        if (ownership == null) {
            host.leaving = true;
            return;
        }
        ownership.markStopping();
        host.hosting = false;
        host.route
                .onShardReleased(world.id(host.index), ownership.epoch(), host.clock)
                .forEach(output -> output.dispatchTo(new RouteOutputs(world, host, this)));
        world.graces.add(GracePeriod.ofStop(host.index, RouteOutputs.inside(world, host)));
    }

    /** Completes the stop once all entities have been passivated. */
    void stopped(ModelNode host) {
        host.leaving = false;
        host.shard.clear();
        if (host.ownership != null) {
            carryOut(host, host.ownership.onStopped());
            host.ownership = null;
        }
        moveTo((host.index + 1) % world.hosts.size());
    }

    void rehome() {
        int next = world.home;
        while (!world.hosts.get(next).alive) {
            next = (next + 1) % world.hosts.size();
        }
        moveTo(next);
    }

    private void moveTo(int node) {
        world.home = node;
        world.moving = false;
        world.quiet = false;
        world.hosts.forEach(host -> host.home = node);
    }

    void carryOut(ModelNode host, List<OwnershipOutput> outputs) {
        OwnerActor ownerActor = new OwnerActor(host);
        outputs.forEach(output -> output.dispatchTo(ownerActor));
    }

    private final class OwnerActor implements OwnershipOutput.Handler {
        private final ModelNode host;

        OwnerActor(ModelNode host) {
            this.host = host;
        }

        @Override
        public void onLocated(Located output) {
            tell(DataPlaneModel.indexOf(output.to()), Item.of(Kind.SHARD_LOCATED, output.attempt(), output.epoch()));
        }

        @Override
        public void onDrain(Drain output) {
            host.round = output.round();
            tell(DataPlaneModel.indexOf(output.to()), Item.of(Kind.DRAIN_SHARD, output.epoch(), output.round()));
        }

        @Override
        public void onReleased(Released output) {
            tell(DataPlaneModel.indexOf(output.to()), Item.of(Kind.SHARD_RELEASED, output.epoch(), 0));
        }

        @Override
        public void onQuiesced(Quiesced output) {
            if (host.goes) {
                host.goes = false;
                stop(host);
            } else {
                world.quiet = true;
            }
        }

        @Override
        public void onReopen(Reopen output) {
            world.quiet = false;
        }

        private void tell(int node, Item item) {
            if (world.hosts.get(node).alive) {
                world.hosts.get(node).told.get(host.index).add(item);
            }
        }
    }
}
