package dev.muster.simulation.membership;

import com.sun.management.OperatingSystemMXBean;
import dev.muster.faults.FaultPlan;
import dev.muster.faults.plan.Shrinking;
import dev.muster.simulation.CoverageCounters;
import dev.muster.simulation.FaultPlanExecutor;
import dev.muster.simulation.downing.DowningSimulation;
import dev.muster.simulation.formation.FormationSimulation;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * The {@code muster sim} command, which runs random simulations and experiments. It prints one measurement per line, as
 * a name and a number.
 *
 * <p>It exits with code 1 if an invariant is violated or an experiment misses its target. After a violation, it prints
 * the command that replays the run. It exits with code 2 if an option is invalid.
 */
public final class Sim {
    private static final PrintStream OUT = System.out;
    private static final int MAX_SHRINK_ATTEMPTS = 200;
    private static final int DEFAULT_MINUTES = 2;
    private static final int DEFAULT_SEEDS = 100;

    private Sim() {}

    /** Runs the simulation selected by {@code args} and exits the JVM with the resulting code. */
    public static void main(String[] args) {
        System.exit(run(args));
    }

    private static int run(String[] args) {
        SimOptions options;
        try {
            options = SimOptions.parse(args);
            validateFaultPlan(options);
        } catch (IllegalArgumentException invalid) {
            System.err.println("muster sim: " + invalid.getMessage());
            System.err.print(SimOptions.USAGE);
            return 2;
        }
        int exitCode;
        try {
            exitCode = run(options);
        } catch (InvariantViolationException violation) {
            OUT.println("BROKEN " + violation.getMessage() + "\nreplay with: ./muster sim " + String.join(" ", args));
            exitCode = 1;
        }
        OUT.printf(Locale.ROOT, "cpu-seconds %.1f%n", cpuSeconds());
        return exitCode;
    }

    /**
     * Checks, before anything runs, that the given fault plan can be simulated and that every node it names exists in
     * each run. The number of nodes can differ between random seeds.
     */
    static void validateFaultPlan(SimOptions options) {
        if (options.faultPlan().isEmpty()) {
            return;
        }
        FaultPlan plan = FaultPlanExecutor.requireSupported(options.faultPlan().get());
        boolean isFormation = options.simulationName().equals("formation");
        long end =
                options.firstSeed() + options.seedsOr(isFormation ? FormationExperiment.DEFAULT_SEEDS : DEFAULT_SEEDS);
        for (long seed = options.firstSeed(); seed < end; seed++) {
            try {
                plan.requireNames(
                        isFormation
                                ? FormationSimulation.nodeNames(seed, options.nodeCount())
                                : RandomSwimRun.nodeNames(seed, options.nodeCount()));
            } catch (IllegalArgumentException unknownNode) {
                throw new IllegalArgumentException(
                        "seed " + seed + " cannot run " + unknownNode.getMessage()
                                + "; set the number of nodes with --nodes N",
                        unknownNode);
            }
        }
    }

    /** Returns the CPU time that this process has used on all cores. */
    private static double cpuSeconds() {
        return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime() / 1e9;
    }

    private static int run(SimOptions options) {
        if (options.experiment().isPresent()) {
            return printFailuresAndGetExitCode(options.experiment().get().run(options));
        }
        return switch (options.simulationName()) {
            case "formation" -> printFailuresAndGetExitCode(FormationExperiment.run(options, options.faultPlan()));
            case "downing" -> runDowning(options);
            default -> runMembership(options, options.faultPlan());
        };
    }

    private static int runDowning(SimOptions options) {
        ExperimentReport report = new ExperimentReport();
        CoverageCounters coverage = DowningSimulation.newCoverageCounters();
        int seeds = options.seedsOr(DEFAULT_SEEDS);
        LongStream.range(0, seeds)
                .parallel()
                .mapToObj(offset -> DowningSimulation.run(options.firstSeed() + offset))
                .forEachOrdered(run -> {
                    coverage.addAll(run.coverage());
                    run.violation()
                            .ifPresent(violation -> report.recordFailureUnless(
                                    false,
                                    "seed " + run.seed() + ": " + violation
                                            + "\nreplay with: ./muster sim downing --seeds 1 --seed " + run.seed()));
                });
        report.print("downing.runs", seeds);
        report.print("downing.runs-broken", report.failures().size());
        for (String eventName : DowningSimulation.COVERAGE_EVENTS) {
            report.print("downing." + eventName, (double) coverage.count(eventName));
        }
        return printFailuresAndGetExitCode(report);
    }

    private static int runMembership(SimOptions options, Optional<FaultPlan> plan) {
        int minutes = options.faultPeriodMinutes() == 0 ? DEFAULT_MINUTES : options.faultPeriodMinutes();
        CoverageCounters coverage = CoverageCounters.of(SwimCluster.COVERAGE_EVENTS);
        List<RandomSwimRun.Result> results = LongStream.range(0, options.seedsOr(DEFAULT_SEEDS))
                .parallel()
                .mapToObj(offset -> RandomSwimRun.run(options.firstSeed() + offset, options.nodeCount(), minutes, plan))
                .toList();
        ExperimentReport report = new ExperimentReport();
        Percentiles converged = new Percentiles();
        Percentiles detected = new Percentiles();
        for (RandomSwimRun.Result result : results) {
            coverage.addAll(result.coverage());
            if (result.convergenceNanos() > 0) {
                converged.add(result.convergenceNanos());
            }
            if (result.detectionNanos() > 0) {
                detected.add(result.detectionNanos());
            }
            result.violation().ifPresent(violation -> reportViolation(options, result, violation, report));
        }
        report.print("membership.runs", results.size());
        double nodeHours =
                results.stream().mapToDouble(RandomSwimRun.Result::nodeHours).sum();
        report.print("membership.node-hours", nodeHours);
        report.print("membership.node-hours-per-cpu-minute", nodeHours / cpuSeconds() * 60);
        report.print("membership.events", (double)
                results.stream().mapToLong(RandomSwimRun.Result::events).sum());
        report.print("membership.converged-seconds.runs-that-had-to", converged.count());
        report.print("membership.converged-seconds.median", converged.percentileSeconds(50));
        report.print("membership.converged-seconds.p99", converged.percentileSeconds(99));
        report.print("membership.detected-seconds.median", detected.percentileSeconds(50));
        report.print("membership.detected-seconds.p99", detected.percentileSeconds(99));
        for (String eventName : SwimCluster.COVERAGE_EVENTS) {
            report.print("membership.runs-with." + eventName, (double) coverage.count(eventName));
        }
        return printFailuresAndGetExitCode(report);
    }

    private static void reportViolation(
            SimOptions options, RandomSwimRun.Result result, String violation, ExperimentReport report) {
        Shrinking.Result smallest = RandomSwimRun.minimizeFailingFaultPlan(result, MAX_SHRINK_ATTEMPTS);
        report.recordFailureUnless(
                false,
                "seed " + result.seed() + ": " + violation + "\nreplay with: ./muster sim membership --seeds 1 --seed "
                        + result.seed() + options.replayArguments()
                        + "\nor save this reduced plan to a file and pass it with --plan FILE:\n"
                        + smallest.plan().print());
    }

    private static int printFailuresAndGetExitCode(ExperimentReport report) {
        report.failures().forEach(failure -> OUT.println("BROKEN " + failure));
        return report.failures().isEmpty() ? 0 : 1;
    }
}
