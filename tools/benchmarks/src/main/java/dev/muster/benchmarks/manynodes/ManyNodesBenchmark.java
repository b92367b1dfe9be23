package dev.muster.benchmarks.manynodes;

import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** The {@code many-nodes} case. Runs each chosen scenario on a new cluster, and continues after a collapse. */
public final class ManyNodesBenchmark {
    private static final List<String> SUBJECTS = List.of("muster", "pekko");
    private static final List<String> MODES = List.of("form", "idle", "kill", "scale", "starve");
    private static final int MIN_NODES = 4;
    private static final int MAX_NODES = 256;

    private final BenchOptions options;
    private final ResultSheet sheet;
    private final RunSettings settings;
    private final List<String> failures = new ArrayList<>();

    @FunctionalInterface
    private interface Scenario {
        void run(HostedCluster cluster, ClusterReport report) throws IOException, InterruptedException;
    }

    @FunctionalInterface
    private interface Change {
        void run(ChangeScenarios scenarios, int size) throws IOException, InterruptedException;
    }

    private ManyNodesBenchmark(BenchOptions options, ResultSheet sheet) {
        this.options = options;
        this.sheet = sheet;
        this.settings = RunSettings.fromOptions(options);
    }

    /** Runs the chosen modes, and then fails if a ledger was wrong or a change did not finish. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        if (!Files.exists(Path.of("/proc/net/dev"))) {
            throw new IllegalStateException("This case needs Linux, because it reads CPU time and packets from /proc");
        }
        new ManyNodesBenchmark(options, sheet).runModes();
    }

    private void runModes() throws IOException, InterruptedException {
        List<String> modes = options.choices("modes", Defaults.always(String.join(",", MODES)), MODES);
        List<BuildVariant> variants =
                BuildVariant.fromOptions(options, Defaults.always(String.join(",", SUBJECTS)), SUBJECTS);
        sheet.setColumnOrder(variants.stream().map(BuildVariant::label).toList());
        sheet.addNote("nodes share a JVM with " + String.join(" ", HostedCluster.jvmFlags(settings))
                + "; CPU time excludes the JIT compilers");
        if (modes.contains("idle") && !Boolean.getBoolean("muster.bench.own-network")) {
            sheet.addNote("the run has no network namespace of its own, so packets include all loopback traffic");
        }

        if (modes.contains("form") || modes.contains("idle")) {
            List<Integer> sizes = sizes(new Defaults("8,16,32,48,64,80,100", "4,6"));
            for (BuildVariant variant : variants) {
                runOnNewCluster(
                        "form",
                        variant,
                        (cluster, report) ->
                                new GrowthScenario(cluster, report, settings).run(sizes, modes.contains("idle")));
            }
        }
        for (String mode : modes) {
            switch (mode) {
                case "kill" -> runChange(mode, variants, "36", ChangeScenarios::kill);
                case "scale" -> runChange(mode, variants, "36", ChangeScenarios::scale);
                case "starve" -> runChange(mode, variants, "16", ChangeScenarios::starve);
                default -> {} // The growth above has covered form and idle.
            }
        }
        if (!failures.isEmpty()) {
            throw new IllegalStateException(String.join("; ", failures));
        }
    }

    private void runChange(String mode, List<BuildVariant> variants, String defaultSize, Change change)
            throws IOException, InterruptedException {
        int size = Collections.max(sizes(new Defaults(defaultSize, Integer.toString(MIN_NODES))));
        for (BuildVariant variant : variants) {
            if (variant.subject().equals("muster")) {
                runOnNewCluster(
                        mode,
                        variant,
                        (cluster, report) -> change.run(new ChangeScenarios(cluster, report, settings), size));
            }
        }
    }

    private void runOnNewCluster(String mode, BuildVariant variant, Scenario scenario)
            throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory("muster-bench");
        ClusterReport report = new ClusterReport(sheet, variant.label());
        report.progress(mode + " begins, with logs in " + directory);
        try (HostedCluster cluster = new HostedCluster(variant, settings, directory)) {
            cluster.launchJvm();
            scenario.run(cluster, report);
        } catch (IllegalStateException collapse) {
            report.addCollapse(mode, collapse);
            failures.add(variant.label() + " did not finish " + mode);
        }
        if (!report.isLedgerExact()) {
            failures.add(variant.label() + " has a wrong ledger in " + mode);
        }
        if (report.isHealthy() && report.isLedgerExact()) {
            WorkDirectory.deleteRecursively(directory);
        } else {
            report.progress("kept the logs and the store in " + directory);
        }
    }

    private List<Integer> sizes(Defaults defaults) {
        List<Integer> sizes = options.intValues("nodes", defaults, MAX_NODES).stream()
                .distinct()
                .sorted()
                .toList();
        if (sizes.get(0) < MIN_NODES) {
            throw new IllegalArgumentException("--nodes must be at least " + MIN_NODES + ", was " + sizes.get(0));
        }
        return sizes;
    }
}
