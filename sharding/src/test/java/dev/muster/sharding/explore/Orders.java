package dev.muster.sharding.explore;

import dev.muster.simulation.Explorer;
import dev.muster.simulation.StateDigest;
import java.util.List;

/** A world as the explorer sees it. Where nothing has to happen any more, it checks that all has ended well. */
record Orders(World world) implements Explorer.State<Step> {
    /** Runs every interleaving of a scenario. */
    static Explorer.Result<Step> explore(Scenario scenario, Fault fault) {
        return Explorer.explore(new Orders(new World(scenario, fault)), Integer.MAX_VALUE);
    }

    @Override
    public List<Step> enabledSteps() {
        List<Step> steps = Steps.of(world);
        if (steps.stream().allMatch(step -> step.isOptional() && !(step.kind() == Step.Kind.TICK && step.b() == 1))) {
            world.checkEnd();
        }
        return steps;
    }

    @Override
    public void apply(Step step) {
        Runner.run(world, step);
    }

    @Override
    public Orders copy() {
        return new Orders(world.copy());
    }

    @Override
    public StateDigest.Value digest() {
        return world.digest();
    }
}
