package dev.muster.samples.demo;

import dev.muster.harness.ChildJvm;
import dev.muster.harness.JvmOutputReader;
import dev.muster.harness.LogTail;
import dev.muster.harness.ProcessPauser;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A demo node that runs in a child JVM. The child exits when this process does, even if this process is killed. Thread
 * safe.
 */
final class DemoNodeProcess {
    private final Path logFile;
    private final CompletableFuture<StartupInfo> startupInfo = new CompletableFuture<>();
    private final long startNanos = System.nanoTime();
    private final ChildJvm jvm;
    private volatile boolean wasStopRequested;
    private volatile boolean wasKilled;
    private volatile String startupFailure = "";

    /** The state of the process, as its parent sees it. */
    enum State {
        STARTING,
        RUNNING,
        PAUSED,
        STOPPING,
        STOPPED,
        KILLED,
        /** The process has exited by itself. */
        EXITED
    }

    /**
     * The addresses that a node reported when it came up.
     *
     * @param cluster its cluster address, as {@code host:port}
     * @param page the address of its web page
     * @param id its node id, which distinguishes this run from others at the same address
     * @param startupDuration the time from the start of the process until the node was up
     */
    record StartupInfo(String cluster, URI page, String id, Duration startupDuration) {}

    /**
     * Starts the process without waiting for the node to come up.
     *
     * @param flags additional JVM flags
     * @param environment additional environment variables
     * @param arguments the arguments for {@link DemoNode}, in addition to the name
     * @param logDirectory the directory of the log file; a restarted node appends to its previous log
     */
    DemoNodeProcess(
            String name, List<String> flags, Map<String, String> environment, List<String> arguments, Path logDirectory)
            throws IOException {
        logFile = Files.createDirectories(logDirectory).resolve(name + ".log");
        List<String> allFlags = new ArrayList<>(ChildJvm.smallNodeFlags());
        allFlags.addAll(flags);
        ProcessBuilder command = ChildJvm.processBuilder(
                allFlags,
                System.getProperty("java.class.path"),
                DemoNode.class.getName(),
                List.of("--with-parent", "--name", name));
        command.command().addAll(arguments);
        command.environment().putAll(environment);
        command.redirectError(ProcessBuilder.Redirect.appendTo(logFile.toFile()));
        jvm = ChildJvm.start(name, command, JvmOutputReader.unlogged(this::onOutputLine, () -> onOutputClosed(name)));
    }

    String name() {
        return jvm.name();
    }

    long pid() {
        return jvm.process().pid();
    }

    /** Returns the processor time that the process has used, if the operating system reports it. */
    Optional<Duration> cpuTime() {
        return jvm.process().info().totalCpuDuration();
    }

    boolean isAlive() {
        return jvm.process().isAlive();
    }

    State state() {
        if (!isAlive()) {
            return wasKilled ? State.KILLED : wasStopRequested ? State.STOPPED : State.EXITED;
        } else if (jvm.pauser().isPaused()) {
            return State.PAUSED;
        }
        return wasStopRequested ? State.STOPPING : addresses().isPresent() ? State.RUNNING : State.STARTING;
    }

    /** Returns what the node reported when it came up, or empty if it has not come up. */
    Optional<StartupInfo> addresses() {
        return startupInfo.isDone() && !startupInfo.isCompletedExceptionally()
                ? Optional.of(startupInfo.join())
                : Optional.empty();
    }

    /** Returns why the process exited before the node came up, or an empty string. */
    String startupFailure() {
        return startupFailure;
    }

    /** Returns one line about a node that has come up. */
    String describe() {
        StartupInfo info = startupInfo.join();
        return String.format(
                Locale.ROOT,
                "%s  pid %-7d  cluster %s  page %s  up in %.1f s",
                name(),
                pid(),
                info.cluster(),
                info.page(),
                info.startupDuration().toMillis() / 1000.0);
    }

    ProcessPauser pauser() {
        return jvm.pauser();
    }

    /** Runs {@code action} on an unspecified thread when the process exits for any reason. */
    void onExit(Runnable action) {
        jvm.onExit(action);
    }

    /** Notifies this node that the process of another node has exited. */
    void notifyPeerExited(StartupInfo peer) {
        sendLine(DemoNode.ENDED + " " + peer.id());
    }

    void notifyLauncherAddress(URI address) {
        sendLine(DemoNode.LAUNCHER + " " + address);
    }

    private void sendLine(String line) {
        try {
            jvm.sendLine(line);
        } catch (IOException e) {
            // This process has exited, so it does not need the notification.
        }
    }

    Path logFile() {
        return logFile;
    }

    /** Returns a future that completes when the node is up, or fails if the process exits first. */
    CompletableFuture<StartupInfo> startupFuture() {
        return startupInfo;
    }

    /** Kills the process, like {@code kill -9}, and waits until it has exited. */
    void kill() {
        wasStopRequested = true;
        wasKilled = true;
        jvm.kill();
    }

    /** Asks the node to leave the cluster and exit, without waiting; see {@link #awaitExitOrKill}. */
    void requestStop() {
        wasStopRequested = true;
        jvm.requestStop();
    }

    /** Waits for the process to exit, and kills it after the timeout. */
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
            startupFailure = name + " exited during startup: " + detail;
            startupInfo.completeExceptionally(new IllegalStateException(startupFailure));
        }
    }
}
