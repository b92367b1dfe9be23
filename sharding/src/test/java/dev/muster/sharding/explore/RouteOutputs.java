package dev.muster.sharding.explore;

import dev.muster.sharding.cluster.handoff.RouteOutput;
import dev.muster.sharding.cluster.handoff.RouteOutput.Close;
import dev.muster.sharding.cluster.handoff.RouteOutput.Flush;
import dev.muster.sharding.cluster.handoff.RouteOutput.Locate;
import dev.muster.sharding.cluster.handoff.RouteOutput.Open;
import dev.muster.sharding.explore.Item.Kind;
import java.util.ArrayList;

/** Performs the outputs of a node's route in the model. */
final class RouteOutputs implements RouteOutput.Handler {
    private final DataPlaneModel world;
    private final ModelNode host;
    private final OwnershipModel owners;

    RouteOutputs(DataPlaneModel world, ModelNode host, OwnershipModel owners) {
        this.world = world;
        this.host = host;
        this.owners = owners;
    }

    @Override
    public void sendLocateRequest(Locate output) {
        host.region.add(Item.of(Kind.LOCATE_SHARD, host.index, output.attempt()));
        if (world.fault == Fault.OPENS_ON_A_GUESS && host.home != ModelNode.UNKNOWN) {
            host.route
                    .onShardLocated(output.attempt(), world.id(host.home), world.epochs)
                    .forEach(guessed -> guessed.dispatchTo(this));
        }
    }

    @Override
    public void openRoute(Open output) {
        host.draining = new ArrayList<>();
        host.held.removeIf((message, phase) -> host.draining.add(message));
        host.drainTarget = DataPlaneModel.indexOf(output.owner());
        host.drainEpoch = (int) output.epoch();
    }

    @Override
    public void closeRoute(Close output) {
        host.target = ModelThread.HELD;
        host.targetEpoch = 0;
        world.graces.add(GracePeriod.ofRoute(host.index, inside(world, host), (int) output.gracePeriodId()));
    }

    @Override
    public void flushStreams(Flush output) {
        Item flushed = Item.of(Kind.FLUSHED, output.epoch(), output.round());
        int owner = DataPlaneModel.indexOf(output.owner());
        if (owner == host.index) {
            owners.flushed(host, owner, flushed);
        } else {
            host.streams.get(owner).add(flushed);
        }
    }

    /**
     * Returns a bit set of the threads inside a node's gate. The thread that delivers held messages is excluded,
     * because the route's lock blocks everything else while it runs.
     */
    static long inside(DataPlaneModel world, ModelNode host) {
        long inside = 0;
        for (int i = 0; i < world.agents.size(); i++) {
            ModelThread agent = world.agents.get(i);
            if (agent.node == host.index
                    && agent.phase != ModelThread.Phase.OUTSIDE
                    && i != world.drainer(host.index)) {
                inside |= 1L << i;
            }
        }
        return world.fault == Fault.NO_IN_FLIGHT_COUNT ? 0 : inside;
    }
}
