package dev.muster.runtime.kit;

import dev.muster.runtime.node.NodeDeclarations;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.simulation.FaultInjector;
import dev.muster.sharding.simulation.Trace;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a scenario with many seeds. When one fails, it leaves out as many of the injected faults as it can while the run
 * still fails in the same way, and reports that shorter run. The method is that of A. Zeller and R. Hildebrandt,
 * "Simplifying and Isolating Failure-Inducing Input" (IEEE TSE, 2002), using only complements.
 */
public final class SeedExplorer {
    /** The most runs that are spent on shrinking one failure. */
    private static final int MAX_SHRINKING_RUNS = 300;

    /** How many of the first seeds run twice, to check that they repeat. */
    private static final int REPEATED_SEEDS = 2;

    private static final String NOT_REPEATABLE =
            "Running the seed again gave a different result, so the application or the"
                    + " test depends on something that the kit does not control: the wall clock (use now() in an entity), random"
                    + " numbers or UUIDs (use ApplicationKit.random()), another thread, or state that is shared between runs";

    private final Supplier<Trial> newTrial;

    /** A fresh application and the test to run on it. */
    public record Trial(NodeDeclarations declarations, Test test) {}

    /** The test of a trial. */
    @FunctionalInterface
    public interface Test {
        void run(SeedRun run) throws Exception;
    }

    private record Result(
            Trace trace,
            List<FaultInjector.Strike> strikes,
            @Nullable Throwable failure) {
        boolean repeats(Result other) {
            return trace.fingerprint() == other.trace.fingerprint()
                    && failureKind().equals(other.failureKind());
        }

        /** Identifies a failure by its class and the start of its message, without the numbers that vary between runs. */
        String failureKind() {
            if (failure == null) {
                return "";
            }
            String firstLine = String.valueOf(failure.getMessage())
                    .strip()
                    .lines()
                    .findFirst()
                    .orElse("");
            return failure.getClass().getName()
                    + firstLine.replaceAll("-?\\d+", "").split(":", 2)[0];
        }
    }

    public SeedExplorer(Supplier<Trial> newTrial) {
        this.newTrial = newTrial;
    }

    /**
     * Runs {@code count} consecutive seeds, and returns how often each kind of fault was injected.
     *
     * @throws AssertionError for the first seed that fails or does not repeat
     */
    public Map<InjectedFault, Long> explore(long firstSeed, int count) {
        Map<InjectedFault, Long> counts = new EnumMap<>(InjectedFault.class);
        Arrays.stream(InjectedFault.values()).forEach(kind -> counts.put(kind, 0L));
        for (int index = 0; index < count; index++) {
            long seed = firstSeed + index;
            Result result = run(seed, strike -> true);
            if (result.failure() != null || index < REPEATED_SEEDS) {
                Result again = run(seed, strike -> true);
                if (!again.repeats(result)) {
                    throw report(
                            seed, result, NOT_REPEATABLE + TraceFormat.firstDifference(result.trace(), again.trace()));
                }
            }
            if (result.failure() != null) {
                Result shortest = shrink(seed, result);
                throw report(
                        seed,
                        shortest,
                        "The run below needs " + shortest.strikes().size() + " of the seed's "
                                + result.strikes().size() + " faults.");
            }
            result.strikes().forEach(strike -> counts.merge(strike.kind(), 1L, Long::sum));
        }
        return Collections.unmodifiableMap(counts);
    }

    private Result run(long seed, Predicate<FaultInjector.Strike> isAllowed) {
        Trial trial = newTrial.get();
        try (SeedRun run = new SeedRun(trial.declarations(), seed, isAllowed)) {
            Throwable failure = null;
            try {
                trial.test().run(run);
            } catch (Exception | AssertionError thrown) {
                failure = thrown;
            }
            return new Result(run.cluster().trace(), run.cluster().faults().injected(), failure);
        }
    }

    private Result shrink(long seed, Result failing) {
        Result shortest = failing;
        int runs = 0;
        for (int chunk = failing.strikes().size(); chunk > 0; chunk /= 2) {
            int from = 0;
            while (from < shortest.strikes().size() && runs++ < MAX_SHRINKING_RUNS) {
                List<FaultInjector.Strike> kept = new ArrayList<>(shortest.strikes());
                kept.subList(from, Math.min(from + chunk, kept.size())).clear();
                Result attempt = run(seed, new HashSet<>(kept)::contains);
                if (attempt.failureKind().equals(failing.failureKind())) {
                    shortest = attempt;
                } else {
                    from += chunk;
                }
            }
        }
        return shortest;
    }

    private static AssertionError report(long seed, Result result, String explanation) {
        Throwable failure = result.failure();
        String reason = failure == null
                ? "it is not repeatable"
                : failure instanceof AssertionError
                        ? String.valueOf(failure.getMessage()).strip()
                        : failure.toString();
        return new AssertionError(
                "Seed " + seed + " failed: " + reason + "\n\n" + explanation + "\n\n"
                        + TraceFormat.toText(result.trace()) + "\n" + TraceFormat.toMermaid(result.trace()),
                failure);
    }
}
