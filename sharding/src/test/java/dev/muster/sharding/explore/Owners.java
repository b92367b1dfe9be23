package dev.muster.sharding.explore;

import dev.muster.membership.NodeId;
import dev.muster.sharding.explore.Item.Kind;
import dev.muster.sharding.routing.OwnershipEpoch;
import dev.muster.sharding.routing.OwnershipOutput;
import dev.muster.sharding.routing.OwnershipOutput.Drain;
import dev.muster.sharding.routing.OwnershipOutput.Located;
import dev.muster.sharding.routing.OwnershipOutput.Quiesced;
import dev.muster.sharding.routing.OwnershipOutput.Released;
import dev.muster.sharding.routing.OwnershipOutput.Reopen;
import java.util.List;

/**
 * Pekko's region, shard and coordinator as far as they matter, and the owner actor with its ownership epoch. A region that knows no home keeps its
 * items in order. A hand-off drops what is in the old owner's region.
 */
final class Owners {
    /** It is no node of the model, so it is never lost. */
    private static final NodeId COORDINATOR = new NodeId("c", 1, 1 << 20);

    private final World world;

    Owners(World world) {
        this.world = world;
    }

    void region(Host host) {
        Item item = host.region.remove(0);
        Host home = world.hosts.get(host.home);
        if (home == host) {
            host.shard.add(item);
        } else if (home.alive) {
            home.region.add(item);
        }
    }

    void shard(Host host) {
        Item item = host.shard.remove(0);
        if (item.kind() == Kind.HAND_OFF) {
            stopAtRest(host);
        } else {
            locate(host, item);
        }
    }

    private void locate(Host host, Item question) {
        OwnershipEpoch ownership = host.ownership;
        if (ownership == null) {
            world.epochs++;
            ownership = new OwnershipEpoch(
                    world.id(host.index), world.epochs, 1, new OwnershipEpoch.Timeouts(World.PATIENCE, World.PATIENCE));
            host.ownership = ownership;
            host.hosting = true;
            if (host.leased || world.fault == Fault.ANSWERS_WITHOUT_A_LEASE) {
                carryOut(host, ownership.onLeaseGranted());
            }
        }
        carryOut(host, ownership.onLocateRequest(world.id(question.a()), question.b()));
    }

    void leased(Host host) {
        host.leased = true;
        if (host.ownership != null) {
            carryOut(host, host.ownership.onLeaseGranted());
        }
    }

    void flushed(Host host, int from, Item item) {
        OwnershipEpoch ownership = host.ownership;
        if (ownership == null || ownership.epoch() != item.a()) {
            return;
        }
        long round = world.fault == Fault.IGNORES_ROUNDS ? host.round : item.b();
        carryOut(host, ownership.onFlushed(world.id(from), 0, round, 0));
    }

    void prepare(Host host) {
        world.handOffs++;
        if (host.ownership != null) {
            carryOut(host, host.ownership.prepareHandOff(COORDINATOR, members(), 0));
        }
    }

    /** Pekko takes the shard away from a node that leaves, without any preparation. */
    void depart() {
        world.handOffs++;
        begin();
    }

    private void stopAtRest(Host host) {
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

    void surrender(Host host) {
        world.surrenders++;
        if (host.ownership != null) {
            carryOut(host, host.ownership.tick(World.PATIENCE));
        }
    }

    /** All regions have forgotten the home before the owner is told to stop. */
    void begin() {
        world.moving = true;
        world.hosts.forEach(host -> host.home = Host.UNKNOWN);
        Host owner = world.hosts.get(world.home);
        owner.region.clear();
        owner.shard.add(Item.of(Kind.HAND_OFF, 0, 0));
    }

    /** The owner actor is told to stop: first its own node's route is shut, then it waits for the senders that are still on it. */
    private void stop(Host host) {
        OwnershipEpoch ownership = host.ownership;
        if (ownership == null) {
            host.leaving = true;
            return;
        }
        ownership.markStopping();
        host.hosting = false;
        host.route
                .onShardReleased(world.id(host.index), ownership.epoch(), host.clock)
                .forEach(output -> output.dispatchTo(new Routes(world, host, this)));
        world.graces.add(Grace.ofStop(host.index, Routes.inside(world, host)));
    }

    /** No entity is in memory any more. */
    void stopped(Host host) {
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

    void carryOut(Host host, List<OwnershipOutput> outputs) {
        OwnerActor ownerActor = new OwnerActor(host);
        outputs.forEach(output -> output.dispatchTo(ownerActor));
    }

    private final class OwnerActor implements OwnershipOutput.Handler {
        private final Host host;

        OwnerActor(Host host) {
            this.host = host;
        }

        @Override
        public void onLocated(Located output) {
            tell(World.indexOf(output.to()), Item.of(Kind.SHARD_LOCATED, output.attempt(), output.epoch()));
        }

        @Override
        public void onDrain(Drain output) {
            host.round = output.round();
            tell(World.indexOf(output.to()), Item.of(Kind.DRAIN_SHARD, output.epoch(), output.round()));
        }

        @Override
        public void onReleased(Released output) {
            tell(World.indexOf(output.to()), Item.of(Kind.SHARD_RELEASED, output.epoch(), 0));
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
