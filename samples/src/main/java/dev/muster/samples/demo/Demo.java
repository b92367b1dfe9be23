package dev.muster.samples.demo;

import dev.muster.faults.machine.CommandLineParser;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The entry point of {@code ./muster demo}. It starts the node processes and then either serves the page and handles
 * key presses, or runs the {@link ScriptedCheck}.
 */
public final class Demo {
    private static final PrintStream OUT = System.out;

    private final DemoCluster cluster;
    private final DemoControls controls;

    private Demo(DemoCluster cluster) {
        this.cluster = cluster;
        this.controls = new DemoControls(cluster, OUT);
    }

    /**
     * Runs the demo. The exit code is 0 on success, 1 if a check failed or a node did not start, and 2 if the arguments
     * are invalid or another demo is using the same directory.
     *
     * @param arguments {@code --script} runs the scripted check instead of reading keys, {@code --fresh} deletes the
     *     data of earlier runs, {@code --network MODE} selects how partitions are made, and {@code --store postgresql}
     *     or {@code --store cassandra} uses a private server instead of SQLite
     * @throws Exception if an unexpected error occurs, such as an I/O failure
     */
    public static void main(String[] arguments) throws Exception {
        long startNanos = System.nanoTime();
        DemoOptions options = CommandLineParser.parseOrExit(new DemoOptions(), arguments);
        Path directory = Path.of(System.getProperty("muster.demo.folder", "samples/target/demo"))
                .toAbsolutePath();
        try (FileChannel lock = openLockFile(directory)) {
            if (!tryLock(lock)) {
                System.err.println("muster demo: another demo is using " + directory
                        + "; stop it first, because both would write to the same journal");
                System.exit(2);
            }
            if (options.isFresh) {
                WorkDirectory.deleteRecursively(directory);
            }
            System.exit(run(directory, options, startNanos));
        }
    }

    private static int run(Path directory, DemoOptions options, long startNanos) throws Exception {
        DemoClassArchive archive = new DemoClassArchive(directory.resolveSibling(directory.getFileName() + "-archive"));
        DemoStore store;
        try {
            store = DemoStore.open(options.store, directory, OUT);
        } catch (IllegalStateException e) {
            System.err.println("muster demo: " + e.getMessage());
            return 1;
        }
        List<String> timingFlags = options.isScript ? List.of() : DemoControls.NODE_FLAGS;
        Supplier<List<String>> jvmFlags = () -> Stream.concat(timingFlags.stream(), archive.nextNodeFlags().stream())
                .toList();
        DemoCluster cluster = new DemoCluster(directory, DemoNetwork.open(options.network), store, jvmFlags);
        Runtime.getRuntime().addShutdownHook(new Thread(cluster::close, "demo-end"));
        if (options.isScript) {
            timeout(ScriptedCheck.TOTAL_TIMEOUT);
        }
        try {
            OUT.println("  starting three nodes");
            cluster.startInitialNodes().forEach(node -> OUT.println("  " + node.describe()));
            archive.createInBackground();
            return options.isScript ? runScriptedCheck(cluster, startNanos) : new Demo(cluster).runInteractively();
        } catch (IllegalStateException e) {
            System.err.println("muster demo: " + e.getMessage());
            return 1;
        } finally {
            cluster.close();
        }
    }

    private static int runScriptedCheck(DemoCluster cluster, long startNanos) throws Exception {
        List<String> failures = new ScriptedCheck(cluster, OUT).run();
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        OUT.printf("  %s, after %.1f s%n", failures.isEmpty() ? "all checks passed" : "FAILED", seconds);
        return failures.isEmpty() ? 0 : 1;
    }

    private int runInteractively() throws IOException, InterruptedException {
        SimulatedVisitors visitors = new SimulatedVisitors(cluster);
        visitors.start();
        OUT.println();
        OUT.println("  open " + ControlServer.start(controls, visitors).address());
        OUT.println("  the token for the nodes' consoles is in " + cluster.tokenFile());
        OUT.println("  keys: k kill -9 the owner of visits, s start a node, p partition, h heal, q quit");

        for (int key = System.in.read(); key != 'q'; key = System.in.read()) {
            if (key < 0) {
                OUT.println("  standard input is closed; stop the demo with Ctrl-C or a signal");
                awaitSignal();
            }
            onKey(key);
        }
        visitors.close();
        OUT.println("  stopping all nodes");
        return 0;
    }

    private void onKey(int key) throws IOException, InterruptedException {
        try {
            switch (key) {
                case 'k' -> controls.tour().takeOver(() -> controls.kill(findVisitsOwner()));
                case 's' -> controls.tour().takeOver(controls::addNode);
                case 'p' -> controls.tour().takeOver(() -> controls.cutOff(findVisitsOwner()));
                case 'h' -> controls.tour().takeOver(controls::heal);
                default -> {}
            }
        } catch (IllegalStateException e) {
            OUT.println("  " + e.getMessage());
        }
    }

    private String findVisitsOwner() throws InterruptedException {
        if (cluster.liveNodes().size() <= 1) {
            throw new IllegalStateException("That takes two nodes; press s to start another one, or q to quit");
        }
        return cluster.findVisitsOwner()
                .orElseThrow(
                        () -> new IllegalStateException("Visits has no owner at the moment; try again in a second"))
                .name();
    }

    private static void awaitSignal() throws InterruptedException {
        Thread.currentThread().join();
    }

    /** Exits the process, which also stops the nodes, if the scripted check hangs despite its own timeouts. */
    private static void timeout(Duration timeout) {
        Thread thread = new Thread(
                () -> {
                    try {
                        TimeUnit.MILLISECONDS.sleep(timeout.toMillis());
                        System.err.println(
                                "muster demo: the scripted check timed out after " + timeout.toSeconds() + " s");
                        System.exit(1);
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                },
                "demo-limit");
        thread.setDaemon(true);
        thread.start();
    }

    private static FileChannel openLockFile(Path directory) throws IOException {
        Files.createDirectories(directory);
        Path file = directory.resolveSibling(directory.getFileName() + ".lock");
        return FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    private static boolean tryLock(FileChannel channel) throws IOException {
        try {
            @Nullable FileLock lock = channel.tryLock();
            return lock != null;
        } catch (OverlappingFileLockException e) {
            return false;
        }
    }
}
