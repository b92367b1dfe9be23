package dev.muster.sharding.explore;

import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.membership.NodeId;
import dev.muster.sharding.cluster.handoff.HeldOrder;
import dev.muster.sharding.cluster.handoff.OwnershipEpoch;
import dev.muster.sharding.cluster.handoff.OwnershipOutput;
import dev.muster.sharding.cluster.handoff.OwnershipOutput.Drain;
import dev.muster.sharding.cluster.handoff.OwnershipOutput.Located;
import dev.muster.sharding.cluster.handoff.OwnershipOutput.Quiesced;
import dev.muster.sharding.cluster.handoff.OwnershipOutput.Released;
import dev.muster.sharding.cluster.handoff.OwnershipOutput.Reopen;
import dev.muster.sharding.cluster.handoff.ShardStop;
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
            host.stop = new ShardStop(HandOffDeadlines.DEFAULT);
            perform(host, host.stop.onStopRequested(0));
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

    void perform(ModelNode host, List<ShardStop.Output> outputs) {
        for (ShardStop.Output output : outputs) {
            switch (output) {
                case QUIESCE -> quiesce(host);
                case DETACH -> detach(host);
                case PASSIVATE -> new Activations(world).leave(host);
                case HAND_BACK, RELEASE_SIBLINGS -> {} // Each activation sees the phase in a step of its own.
                case ANNOUNCE -> sendMarkers(host);
                case CONFIRM -> stopAwaiting(host, host.index);
                case STOP -> stopped(host);
            }
        }
    }

    /** Returns a queued message to its sender's node. */
    void handBack(ModelNode host, Item message) {
        int sender = world.scenario.senders().get(message.b());
        if (sender == host.index) {
            takeBack(host, message);
        } else if (!host.sawRemoved.contains(sender)) {
            host.unconfirmedSenders |= 1 << sender;
            host.streams.get(sender).add(message.as(Kind.HANDED_BACK));
        }
    }

    void takeBack(ModelNode host, Item message) {
        if (host.target != ModelThread.HELD || host.draining != null) {
            throw new Violation(message + " returned to node " + host.index + " after its route had opened again");
        }
        host.held.add(
                message,
                world.fault == Fault.HOLDS_RETURNED_MESSAGES_LAST
                        ? HeldOrder.Phase.UNSENT
                        : HeldOrder.Phase.HANDED_BACK);
        host.route.onMessageHeld().forEach(output -> output.dispatchTo(new RouteOutputs(world, host, this)));
    }

    private void sendMarkers(ModelNode host) {
        for (ModelNode sender : world.hosts) {
            if ((host.unconfirmedSenders & (1 << sender.index)) != 0) {
                host.streams.get(sender.index).add(Item.of(Kind.HAND_BACK_MARKER, 0, 0));
            }
        }
        perform(host, host.stop.onNextOwnersWaiting(0));
    }

    /** Ends the wait for a sender that has its messages back or has been removed. */
    void stopAwaiting(ModelNode host, int sender) {
        host.unconfirmedSenders &= ~(1 << sender);
        if (host.stop != null && (host.unconfirmedSenders == 0 || world.fault == Fault.STOPS_WITHOUT_CONFIRMATIONS)) {
            perform(host, host.stop.onSendersConfirmed());
        }
    }

    private void quiesce(ModelNode host) {
        if (host.ownership == null || world.fault == Fault.STOPS_BEFORE_IT_IS_AT_REST) {
            perform(host, host.stop.onQuiesced());
            return;
        }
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
    private void detach(ModelNode host) {
        OwnershipEpoch ownership = host.ownership;
        if (ownership == null) {
            perform(host, host.stop.onDetached(0));
            return;
        }
        ownership.markStopping();
        host.hosting = false;
        host.route
                .onShardReleased(world.id(host.index), ownership.epoch())
                .forEach(output -> output.dispatchTo(new RouteOutputs(world, host, this)));
        world.graces.add(GracePeriod.ofStop(host.index, RouteOutputs.inside(world, host)));
    }

    /** Completes the stop once all entities have been passivated. */
    private void stopped(ModelNode host) {
        host.stop = null;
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
            if (host.stop != null) {
                perform(host, host.stop.onQuiesced());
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
