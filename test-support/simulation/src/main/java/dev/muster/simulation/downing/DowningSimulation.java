package dev.muster.simulation.downing;

import dev.muster.membership.lease.Rule;
import dev.muster.simulation.Marks;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Random runs of downing, leases and ownership, for the command line and for tests. */
public final class DowningSimulation {
    /** The rare things that are counted. */
    public static final List<String> NAMES = List.of(World.MARKS);

    private static final int SECONDS = 20;

    private DowningSimulation() {}

    /**
     * What came of a seed.
     *
     * @param seed replays it
     * @param marks which rare things happened
     * @param broken what was broken and under which faults; empty when nothing was
     */
    public record Run(long seed, Marks marks, Optional<String> broken) {}

    /** A cluster of two to nine nodes under the faults that {@code seed} draws, and its recovery. */
    public static Run run(long seed) {
        return run(seed, EnumSet.noneOf(Rule.class));
    }

    /** The same with some rules switched off. */
    static Run run(long seed, Set<Rule> off) {
        RandomRun.Result result = RandomRun.run(seed, 0, SECONDS, Optional.empty(), off);
        return new Run(
                seed,
                result.marks(),
                result.violation().map(what -> what + "\n" + result.faults().print()));
    }

    /**
     * What came of a cluster with one sick node.
     *
     * @param seed replays it
     * @param healthyRemoved how many of the others were removed, which nobody should be
     * @param isRemoved whether the sick one was removed, and not as well as before
     * @param broken what was broken; empty when nothing was
     */
    public record Sickness(long seed, int healthyRemoved, boolean isRemoved, Optional<String> broken) {}

    /** A cluster of {@code nodes}, one of which is sick for so long. Its failure detection is the real one. */
    public static Sickness sick(long seed, int nodes, Duration sickness) {
        return SickRun.run(seed, nodes, sickness);
    }

    /** Nothing has happened yet. */
    public static Marks marks() {
        return Marks.of(World.MARKS);
    }
}
