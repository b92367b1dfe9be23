package dev.muster.benchmarks.startup;

import dev.muster.benchmarks.activation.ActivationNode;
import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.NodeEndpoint;
import dev.muster.benchmarks.load.SubjectKind;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.ChildJvm;
import dev.muster.harness.WorkDirectory;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * The {@code startup} case. Launches all JVMs of a new cluster at once and waits until every member is Up and an entity
 * has replied. It records the elapsed time, and the total CPU time and resident memory of the JVMs at that point.
 */
public final class StartupBenchmark {
    /** Ends the label of a subject that starts from a class data sharing archive. */
    private static final String ARCHIVE_SUFFIX = "-archive";

    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);
    private static final int SHARDS = 256;

    private StartupBenchmark() {}

    private record Launch(String kind, String classPath, List<String> jvmFlags) {}

    private record StartupCost(double seconds, double cpuSeconds, double mebibytes) {}

    /**
     * Measures a new cluster for each subject, size and round. One unmeasured start per subject first loads the JAR
     * files into the page cache.
     */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<String> allowed = SubjectKind.clusteredLabels().stream()
                .flatMap(kind -> Stream.of(kind, kind + ARCHIVE_SUFFIX))
                .toList();
        List<String> labels = options.choices("subjects", Defaults.always("muster,muster-archive,typed"), allowed);
        List<Integer> sizes = options.intValues("nodes", new Defaults("1,3", "3"), 9);
        int rounds = options.intValue("rounds", new Defaults("8", "1"), 1000);
        BenchCluster.describeMachine(sheet, List.of());
        sheet.setColumnOrder(labels);
        try (WorkDirectory work = WorkDirectory.createTemporary("muster-bench")) {
            String classPath = packClassPath(work.path());
            List<Launch> launches = new ArrayList<>();
            for (String label : labels) {
                launches.add(prepare(label, classPath, work.path()));
            }
            for (int size : sizes) {
                String cell = size + (size == 1 ? " node" : " nodes");
                for (int round = 0; round < rounds; round++) {
                    for (String label : RoundOrder.forRound(labels, round)) {
                        sheet.reportProgress(cell + ", round " + (round + 1) + ", " + label);
                        StartupCost startupCost = measure(launches.get(labels.indexOf(label)), size);
                        sheet.add(cell, "wall seconds", label, startupCost.seconds());
                        sheet.add(cell, "CPU seconds", label, startupCost.cpuSeconds());
                        sheet.add(cell, "resident MiB", label, startupCost.mebibytes());
                    }
                }
            }
        }
    }

    /** Returns this JVM's class path with each directory packed into a jar, because only jars can be archived. */
    private static String packClassPath(Path directory) throws IOException {
        String[] entries = System.getProperty("java.class.path").split(File.pathSeparator, -1);
        ToolProvider jarTool = ToolProvider.findFirst("jar").orElseThrow();
        for (int index = 0; index < entries.length; index++) {
            if (Files.isDirectory(Path.of(entries[index]))) {
                String jar = directory.resolve(index + ".jar").toString();
                if (jarTool.run(System.out, System.err, "cf", jar, "-C", entries[index], ".") != 0) {
                    throw new IOException("Failed to pack [" + entries[index] + "] into a jar");
                }
                entries[index] = jar;
            }
        }
        return String.join(File.pathSeparator, entries);
    }

    /** Runs the unmeasured start, and archives the classes that it loaded if the subject uses an archive. */
    private static Launch prepare(String label, String classPath, Path directory)
            throws IOException, InterruptedException {
        String kind = label.replace(ARCHIVE_SUFFIX, "");
        Path classList = directory.resolve(label + ".classlist");
        measure(new Launch(kind, classPath, List.of("-XX:DumpLoadedClassList=" + classList)), 1);
        if (!label.endsWith(ARCHIVE_SUFFIX)) {
            return new Launch(kind, classPath, List.of());
        }
        String archiveFlag = "-XX:SharedArchiveFile=" + directory.resolve(label + ".jsa");
        List<String> dumpFlags = List.of("-Xshare:dump", "-XX:SharedClassListFile=" + classList, archiveFlag);
        Process dump = ChildJvm.processBuilder(dumpFlags, classPath, ActivationNode.class.getName(), List.of())
                .redirectErrorStream(true)
                .start();
        byte[] output = dump.getInputStream().readAllBytes();
        if (dump.waitFor() != 0) {
            System.err.writeBytes(output);
            throw new IOException("Failed to create the class archive of [" + label + "]");
        }
        // With -Xshare:on, a JVM that cannot use the archive exits instead of being measured without it.
        return new Launch(kind, classPath, List.of(archiveFlag, "-XX:+VerifySharedSpaces", "-Xshare:on"));
    }

    /** Launches the JVMs directly, because {@link BenchCluster} would set their heap and collector. */
    private static StartupCost measure(Launch launch, int size) throws IOException, InterruptedException {
        BenchProcess.Program program = new BenchProcess.Program(launch.classPath(), ActivationNode.class);
        List<NodeEndpoint> endpoints =
                Stream.generate(NodeEndpoint::freeLoopback).limit(size).toList();
        List<BenchProcess> children = new ArrayList<>();
        Path directory = Files.createTempDirectory("muster-bench");
        try {
            long startNanos = System.nanoTime();
            for (int index = 0; index < size; index++) {
                BenchNodeConfig config = new BenchNodeConfig(
                        endpoints.get(index),
                        endpoints.get(0),
                        SHARDS,
                        BenchNodeConfig.NO_PASSIVATION,
                        directory.resolve("n" + index));
                NamedValues params =
                        config.toParams().with("kind", launch.kind()).with("folder", directory);
                children.add(BenchProcess.start(
                        launch.kind() + " " + index, program, launch.jvmFlags(), params, OptionalInt.empty()));
            }
            for (BenchProcess child : children) {
                child.awaitReady();
            }
            children.get(0)
                    .ask("fresh", NamedValues.empty().with("prefix", "first").with("entities", 1), COMMAND_TIMEOUT);
            double seconds = (System.nanoTime() - startNanos) / 1e9;
            double cpuSeconds = 0;
            double mebibytes = 0;
            for (BenchProcess child : children) {
                cpuSeconds +=
                        child.ask("cost", NamedValues.empty(), COMMAND_TIMEOUT).getDouble("cpu") / 1e9;
                mebibytes += residentMebibytes(child.pid());
            }
            return new StartupCost(seconds, cpuSeconds, mebibytes);
        } finally {
            children.forEach(BenchProcess::close);
            WorkDirectory.deleteRecursively(directory);
        }
    }

    private static double residentMebibytes(long pid) throws IOException {
        Path status = Path.of("/proc", Long.toString(pid), "status");
        return Files.readAllLines(status).stream()
                .filter(line -> line.startsWith("VmRSS:"))
                .mapToDouble(line -> Double.parseDouble(line.replaceAll("[^0-9]", "")) / 1024)
                .findFirst()
                .orElseThrow();
    }
}
