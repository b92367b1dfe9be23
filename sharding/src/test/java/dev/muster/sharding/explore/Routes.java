package dev.muster.sharding.explore;

import dev.muster.sharding.explore.Item.Kind;
import dev.muster.sharding.routing.RouteOutput;
import dev.muster.sharding.routing.RouteOutput.Close;
import dev.muster.sharding.routing.RouteOutput.Flush;
import dev.muster.sharding.routing.RouteOutput.Locate;
import dev.muster.sharding.routing.RouteOutput.Open;
import java.util.ArrayList;

/** Carries out what a node's route wants. */
final class Routes implements RouteOutput.Handler {
    private final World world;
    private final Host host;
    private final Owners owners;

    Routes(World world, Host host, Owners owners) {
        this.world = world;
        this.host = host;
        this.owners = owners;
    }

    @Override
    public void sendLocateRequest(Locate output) {
        host.region.add(Item.of(Kind.LOCATE_SHARD, host.index, output.attempt()));
        if (world.fault == Fault.OPENS_ON_A_GUESS && host.home != Host.UNKNOWN) {
            host.route
                    .onShardLocated(output.attempt(), world.id(host.home), world.epochs)
                    .forEach(guessed -> guessed.dispatchTo(this));
        }
    }

    @Override
    public void openRoute(Open output) {
        host.draining = new ArrayList<>(host.held);
        host.held.clear();
        host.drainTarget = World.indexOf(output.owner());
        host.drainEpoch = (int) output.epoch();
    }

    @Override
    public void closeRoute(Close output) {
        host.target = Agent.HELD;
        host.targetEpoch = 0;
        world.graces.add(Grace.ofRoute(host.index, inside(world, host), (int) output.gracePeriodId()));
    }

    @Override
    public void flushStreams(Flush output) {
        Item flushed = Item.of(Kind.FLUSHED, output.epoch(), output.round());
        int owner = World.indexOf(output.owner());
        if (owner == host.index) {
            owners.flushed(host, owner, flushed);
        } else {
            host.streams.get(owner).add(flushed);
        }
    }

    /** Who is inside a node's gate now. Who delivers what was held need not be: the route's lock keeps everything else waiting. */
    static long inside(World world, Host host) {
        long inside = 0;
        for (int i = 0; i < world.agents.size(); i++) {
            Agent agent = world.agents.get(i);
            if (agent.node == host.index && agent.phase != Agent.Phase.OUTSIDE && i != world.drainer(host.index)) {
                inside |= 1L << i;
            }
        }
        return world.fault == Fault.NO_IN_FLIGHT_COUNT ? 0 : inside;
    }
}
