package dev.muster.samples.demo;

import dev.muster.harness.ChildJvm;
import dev.muster.harness.JvmOutputReader;
import dev.muster.harness.LogTail;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One node in a process of its own. The process ends when this one does, however that happens. Thread safe. */
final class DemoNodeProcess {
    private final Path logFile;
    private final CompletableFuture<StartupInfo> startupInfo = new CompletableFuture<>();
    private final long startNanos = System.nanoTime();
    private final ChildJvm jvm;
    private volatile boolean wasStopRequested;

    /**
     * Where a node was reached when it came up.
     *
     * @param cluster for members, as {@code host:port}
     * @param page for people
     * @param id the node as others know it, which tells this run from others at that address
     * @param startupDuration from the start of the process until the node was up
     */
    record StartupInfo(String cluster, URI page, String id, Duration startupDuration) {}

    /**
     * Starts a process; does not wait for the node.
     *
     * @param flags of its JVM, beside the usual ones
     * @param arguments what {@link DemoNode} is told, beside the name
     * @param logDirectory where its log goes, behind what an earlier process of that name has written
     */
    DemoNodeProcess(String name, List<String> flags, List<String> arguments, Path logDirectory) throws IOException {
        logFile = Files.createDirectories(logDirectory).resolve(name + ".log");
        List<String> allFlags = new ArrayList<>(ChildJvm.smallNodeFlags());
        allFlags.addAll(flags);
        ProcessBuilder command = ChildJvm.processBuilder(
                allFlags,
                System.getProperty("java.class.path"),
                DemoNode.class.getName(),
                List.of("--with-parent", "--name", name));
        command.command().addAll(arguments);
        command.redirectError(ProcessBuilder.Redirect.appendTo(logFile.toFile()));
        jvm = ChildJvm.start(name, command, JvmOutputReader.unlogged(this::onOutputLine, () -> onOutputClosed(name)));
    }

    String name() {
        return jvm.name();
    }

    long pid() {
        return jvm.process().pid();
    }

    boolean isAlive() {
        return jvm.process().isAlive();
    }

    /** Whether the process has ended, and nobody had told it to. */
    boolean hasExitedOnItsOwn() {
        return !isAlive() && !wasStopRequested;
    }

    /** Runs {@code action}, in some thread, when the process has ended without being told to. */
    void onUnrequestedExit(Runnable action) {
        jvm.onExit(() -> {
            if (!wasStopRequested) {
                action.run();
            }
        });
    }

    /** Runs {@code action}, in some thread, when the process has ended, however that happened. */
    void onExit(Runnable action) {
        jvm.onExit(action);
    }

    /** Tells the node that the process of another one has ended. */
    void notifyPeerExited(StartupInfo peer) {
        try {
            jvm.sendLine(DemoNode.ENDED + " " + peer.id());
        } catch (IOException e) {
            // It is gone, too.
        }
    }

    Path logFile() {
        return logFile;
    }

    /** The addresses, once the node is up; fails with a sentence if it does not come up. */
    CompletableFuture<StartupInfo> startupFuture() {
        return startupInfo;
    }

    /** Ends the process as {@code kill -9} does, and waits until it is gone. */
    void kill() {
        wasStopRequested = true;
        jvm.kill();
    }

    /** Asks the process to leave and end; see {@link #awaitExitOrKill}. */
    void requestStop() {
        wasStopRequested = true;
        jvm.requestStop();
    }

    /** Waits for the process to end, and ends it by force if it takes too long. */
    void awaitExitOrKill(Duration timeout) {
        jvm.awaitExitOrKill(timeout);
    }

    private void onOutputLine(String line) {
        String[] words = line.split(" ", -1);
        if (words.length == 4 && words[0].equals(DemoNode.READY)) {
            Duration startupDuration = Duration.ofNanos(System.nanoTime() - startNanos);
            startupInfo.complete(new StartupInfo(words[1], URI.create(words[2]), words[3], startupDuration));
        }
    }

    private void onOutputClosed(String name) {
        if (!startupInfo.isDone()) {
            String lastLogLine = LogTail.readLastLines(logFile, 1);
            String detail = lastLogLine.isEmpty() ? "its log is empty" : lastLogLine + " (full log: " + logFile + ")";
            startupInfo.completeExceptionally(new IllegalStateException(name + " exited during startup: " + detail));
        }
    }
}
