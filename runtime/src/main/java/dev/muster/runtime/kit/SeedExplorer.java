package dev.muster.runtime.kit;

import dev.muster.runtime.node.NodeDeclarations;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.testkit.simulation.FaultInjector;
import dev.muster.sharding.testkit.simulation.Trace;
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
 *
 * <p>Injected faults cause the same warnings as real ones, so all these runs are {@linkplain QuietLog quiet}. The run
 * that is reported is then repeated once more with its log.
 */
public final class SeedExplorer {
    /** The most runs that are spent on shrinking one failure. */
    private static final int MAX_SHRINKING_RUNS = 300;

    /** How many of the first seeds run twice, to check that they repeat. */
    private static final int REPEATED_SEEDS = 2;

    /** Later seeds are repeated at this interval, because they reach code that the first ones do not. */
    private static final int REPEAT_INTERVAL = 50;

    /** With fewer seeds than this, a scenario may meet no fault by chance. */
    private static final int MIN_SEEDS_TO_EXPECT_FAULT = 20;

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
            boolean requestsFaults,
            boolean hasRunWithFaults,
            String unfinishedWork,
            @Nullable Throwable failure) {
        boolean repeats(Result other) {
            return trace.fingerprint() == other.trace.fingerprint()
                    && failureKind().equals(other.failureKind());
        }

        /**
         * Identifies a failure by its class and the start of its message, without the numbers that vary between runs.
         */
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
     * @throws AssertionError for the first seed that fails or does not repeat, or if many seeds requested faults and met none
     */
    public Map<InjectedFault, Long> explore(long firstSeed, int count) {
        Map<InjectedFault, Long> counts = new EnumMap<>(InjectedFault.class);
        Arrays.stream(InjectedFault.values()).forEach(kind -> counts.put(kind, 0L));
        Result first = null;
        boolean requestsFaults = false;
        boolean hasMetFault = false;
        for (int index = 0; index < count; index++) {
            long seed = firstSeed + index;
            Result result = runQuietly(seed, strike -> true);
            if (result.failure() != null || index < REPEATED_SEEDS || index % REPEAT_INTERVAL == 0) {
                requireRepeatable(seed, result);
            }
            if (first == null) {
                first = result;
            }
            if (result.failure() != null) {
                Result shortest = shrink(seed, result);
                printLog(seed, shortest);
                throw report(
                        seed,
                        shortest,
                        result.strikes().isEmpty()
                                ? "The run has no faults."
                                : "The run below needs " + shortest.strikes().size() + " of the seed's "
                                        + result.strikes().size() + " faults.");
            }
            requestsFaults |= result.requestsFaults();
            // Sending a request can lose or delay it even if the application never runs with faults.
            hasMetFault |= result.hasRunWithFaults() && !result.strikes().isEmpty();
            result.strikes().forEach(strike -> counts.merge(strike.kind(), 1L, Long::sum));
        }
        if (first != null && count > REPEATED_SEEDS) {
            requireRepeatable(firstSeed, first); // By now, even a clock that is read in whole seconds may differ.
        }
        if (requestsFaults && count >= MIN_SEEDS_TO_EXPECT_FAULT && !hasMetFault) {
            throw new AssertionError(
                    "The scenario calls injectFaults, but none of its " + count + " seeds injected a fault"
                            + " into the running application. settle() stops the faults before it runs anything, so call advance(...)"
                            + " between injectFaults(...) and settle(). Also check that the requested kinds can occur:"
                            + " NEXT_RELEASE needs nextRelease(...), and a rare kind may need more seeds");
        }
        return Collections.unmodifiableMap(counts);
    }

    private Result runQuietly(long seed, Predicate<FaultInjector.Strike> isAllowed) {
        return QuietLog.during(() -> run(seed, isAllowed));
    }

    private void printLog(long seed, Result result) {
        run(seed, new HashSet<>(result.strikes())::contains);
    }

    private Result run(long seed, Predicate<FaultInjector.Strike> isAllowed) {
        Trial trial = newTrial.get();
        SeedRun run = new SeedRun(trial.declarations(), seed, isAllowed);
        Throwable failure = null;
        String unfinishedWork = "";
        try (run) {
            try {
                trial.test().run(run);
            } catch (Throwable thrown) {
                unfinishedWork = run.describeUnfinishedWork();
                throw thrown;
            }
        } catch (OutOfMemoryError fatal) {
            throw fatal;
        } catch (Throwable thrown) { // A scenario may throw anything, and its seed must be reported.
            failure = thrown;
        }
        Result result = new Result(
                run.cluster().trace(),
                run.cluster().faults().injected(),
                run.cluster().faults().wasEnabled(),
                run.hasRunWithFaults(),
                unfinishedWork,
                failure);
        if (run.wasBlocked()) {
            throw report(seed, result, "The run was not repeated or shortened, because it blocks.");
        }
        return result;
    }

    private void requireRepeatable(long seed, Result result) {
        Result again = runQuietly(seed, strike -> true);
        if (!again.repeats(result)) {
            printLog(seed, result);
            throw report(
                    seed,
                    result.failure() == null && again.failure() != null ? again : result,
                    NOT_REPEATABLE + TraceFormat.firstDifference(result.trace(), again.trace()));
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
                Result attempt = runQuietly(seed, new HashSet<>(kept)::contains);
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
        String reason = failure == null ? "it is not repeatable" : SeedRun.reasonOf(failure);
        String work = reason.contains(result.unfinishedWork())
                ? ""
                : "Still under way at that time:\n" + result.unfinishedWork() + "\n\n";
        return new AssertionError(
                "Seed " + seed + " failed: " + reason + "\n\n" + work + explanation + "\n\n"
                        + TraceFormat.toReport(result.trace()),
                failure);
    }
}
