package dev.muster.testkit;

import dev.muster.faults.link.FaultyNetwork;
import dev.muster.harness.LogTail;
import dev.muster.testkit.history.History;
import dev.muster.testkit.network.NetworkChoice;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.opentest4j.TestAbortedException;

/**
 * Writes the report files of a failed test to its directory and prints a summary. If one file cannot be produced, the
 * reason is printed and the other files are still written.
 */
final class FailureReport {
    private static final int TAIL_LINES = 20;
    private static final String PLAN_FILE_NAME = "plan.txt";

    private final TestRunSpec spec;
    private final Cluster cluster;
    private final History history;
    private final Path directory;

    FailureReport(TestRunSpec spec, Cluster cluster, History history) {
        this.spec = spec;
        this.cluster = cluster;
        this.history = history;
        this.directory = spec.settings().directory();
    }

    /** Writes the report. The cluster must still be running. */
    void write(Throwable failure) {
        String views = cluster.beliefs();
        writeFile("beliefs.txt", () -> views + "\n" + cluster.faults().describe() + "\n");
        cluster.nodes().forEach(this::writeThreadDump);
        writeFile("timeline.txt", () -> cluster.recorder().timeline().text());
        writeFile("history.txt", () -> history.transcript().text());
        FaultyNetwork network = cluster.resources().network();
        if (network != null) {
            writeFile("network.txt", () -> NetworkChoice.describe(network.mode()) + "\n" + network.describe() + "\n");
        }
        String command = rerunCommand(spec, Optional.ofNullable(network));
        writeFile("reproduce.txt", () -> command + "\n");
        print(System.err, failure, views, command);
    }

    static String rerunCommand(TestRunSpec spec, Optional<FaultyNetwork> network) {
        Optional<String> plan =
                Optional.ofNullable(spec.plan()).map(kept -> TestDirectories.relativeToModule(planFile(spec)));
        return spec.rerun()
                .format(spec.settings().seed(), plan, network.map(used -> NetworkChoice.optionValue(used.mode())));
    }

    /**
     * Returns the file to which a property run saves its plan. It is written when the run starts, because the run may
     * have been started from that same file.
     */
    static Path planFile(TestRunSpec spec) {
        return spec.settings().directory().resolve(PLAN_FILE_NAME);
    }

    private void writeThreadDump(ClusterNode node) {
        if (!node.isAlive()) {
            return;
        }
        writeFile(
                node.name() + ".threads.txt",
                () -> node.isPaused()
                        ? node + ": its threads cannot be dumped while it is paused\n"
                        : node.threadDump(ClusterDiagnostics.QUERY_TIMEOUT));
    }

    private void writeFile(String name, Callable<String> content) {
        try {
            Files.writeString(directory.resolve(name), content.call());
        } catch (Exception failure) {
            System.err.println(
                    "Failed to write " + name + " for " + spec.settings().title() + ": " + failure);
        }
    }

    private void print(PrintStream out, Throwable failure, String views, String command) {
        if (failure instanceof TestAbortedException) {
            out.println(spec.settings().title() + " was aborted; reports are in " + directory);
            return;
        }
        out.println("==== " + spec.settings().title() + " failed: "
                + String.valueOf(failure).lines().findFirst().orElse(""));
        out.println(views);
        for (ClusterNode node : cluster.nodes()) {
            out.println("---- " + node + ", end of " + node.log());
            out.println(LogTail.readLastLines(node.log(), TAIL_LINES));
        }
        out.println("---- run it again: " + command);
        out.println("---- reports, timeline and logs: " + directory);
        out.flush();
    }
}
