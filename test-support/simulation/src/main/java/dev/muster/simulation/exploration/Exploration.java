package dev.muster.simulation.exploration;

import dev.muster.simulation.Digest;
import dev.muster.simulation.Explorer;
import dev.muster.simulation.downing.Scenario;
import dev.muster.simulation.downing.Scenario.Disturbance;
import dev.muster.simulation.downing.Scenario.Disturbance.Kind;
import dev.muster.simulation.downing.Scenario.Links;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Runs every schedule of a scenario: at each time, every disturbance that is left, and none. Each state once. */
public final class Exploration implements Explorer.State<Exploration.Step> {
    /** What is explored, by name. */
    public static final Map<String, Scenario> SCENARIOS = scenarios();

    /** How long the beginning may take until all are up and have leases. */
    private static final int FIRST_ROUNDS = 24;

    /** A disturbance, or without one a round. */
    public record Step(@Nullable Disturbance disturbance, String text) {
        private static final Step ROUND = new Step(null, "round");

        @Override
        public String toString() {
            return text;
        }
    }

    private final SmallWorld world;
    private int left;

    private static Map<String, Scenario> scenarios() {
        Map<String, Scenario> scenarios = new LinkedHashMap<>();
        scenarios.put("partitions-of-3", Scenario.of(3, 2, Links.BOTH_WAYS, Kind.LINKS));
        scenarios.put(
                "partitions-of-3-seen-late",
                Scenario.of(3, 2, Links.BOTH_WAYS, Kind.LINKS).doubtingAfter(1));
        scenarios.put("one-way-cuts-of-3", Scenario.of(3, 2, Links.ONE_WAY, Kind.LINKS));
        scenarios.put("late-messages-of-3", Scenario.of(3, 2, Links.BOTH_WAYS, Kind.LINKS, Kind.DELAY));
        scenarios.put("crashes-of-3", Scenario.of(3, 3, Links.HALVES, Kind.LINKS, Kind.CRASH));
        scenarios.put("pauses-and-leaves-of-3", Scenario.of(3, 3, Links.HALVES, Kind.LINKS, Kind.PAUSE, Kind.LEAVE));
        scenarios.put(
                "joins-and-leaves-of-3-and-1",
                Scenario.of(3, 3, Links.HALVES, Kind.LINKS, Kind.JOIN, Kind.LEAVE)
                        .joinedBy(1));
        scenarios.put("partitions-of-5", Scenario.of(5, 2, Links.HALVES, Kind.LINKS));
        return scenarios;
    }

    private Exploration(SmallWorld world, int left) {
        this.world = world;
        this.left = left;
    }

    /** From the time when all are up, and no more than so many states. */
    public static Explorer.Result<Step> explore(Scenario scenario, int mostStates) {
        SmallWorld world = new SmallWorld(scenario);
        for (int round = 0; round < FIRST_ROUNDS; round++) {
            world.step();
        }
        return Explorer.explore(new Exploration(world, scenario.disturbances()), mostStates);
    }

    @Override
    public List<Step> steps() {
        List<Step> steps = new ArrayList<>();
        if (left > 0) {
            world.disturbances().forEach(disturbance -> steps.add(new Step(disturbance, disturbance + "" + world)));
        }
        steps.add(Step.ROUND);
        return steps;
    }

    @Override
    public void take(Step step) {
        Disturbance disturbance = step.disturbance();
        if (disturbance == null) {
            world.step();
        } else {
            world.disturb(disturbance);
            left--;
        }
    }

    @Override
    public Exploration copy() {
        return new Exploration(world.copy(), left);
    }

    @Override
    public Digest.Value digest() {
        return world.digest();
    }

    @Override
    public int budget() {
        return left;
    }
}
