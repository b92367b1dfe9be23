package dev.muster.sharding.explore;

import dev.muster.simulation.Explorer;
import dev.muster.simulation.StateDigest;
import java.util.List;

/** Adapts a world to the explorer. In states where no further step is required, it checks the final invariants. */
record ExplorableWorld(DataPlaneModel world) implements Explorer.State<Step> {
    /** Runs every interleaving of a scenario. */
    static Explorer.Result<Step> explore(Scenario scenario, Fault fault) {
        return Explorer.explore(new ExplorableWorld(new DataPlaneModel(scenario, fault)), Integer.MAX_VALUE);
    }

    @Override
    public List<Step> enabledSteps() {
        List<Step> steps = EnabledSteps.of(world);
        if (steps.stream().allMatch(step -> step.isOptional() && !(step.kind() == Step.Kind.TICK && step.b() == 1))) {
            world.checkEnd();
        }
        return steps;
    }

    @Override
    public void apply(Step step) {
        StepRunner.run(world, step);
    }

    @Override
    public ExplorableWorld copy() {
        return new ExplorableWorld(world.copy());
    }

    @Override
    public StateDigest.Value digest() {
        return world.digest();
    }
}
