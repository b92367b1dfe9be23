package dev.muster.benchmarks.process;

import dev.muster.harness.ChildJvm;
import dev.muster.harness.JvmOutputReader;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * The parent's handle to a JVM that a benchmark has started. The child executes commands, and exits when this handle is
 * closed or the parent dies.
 */
public final class BenchProcess implements AutoCloseable {
    private static final String END_OF_OUTPUT = "@end";
    private static final Duration START_TIMEOUT = Duration.ofSeconds(90);

    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final ChildJvm jvm;

    /**
     * The class path and main class of a child. The main class is loaded by name, so it must also exist on that class
     * path.
     */
    public record Program(String classPath, Class<?> main) {}

    private BenchProcess(String name, ProcessBuilder command) throws IOException {
        jvm = ChildJvm.start(name, command, JvmOutputReader.unlogged(lines::add, () -> lines.add(END_OF_OUTPUT)));
    }

    /**
     * Starts a child on the current class path without waiting for it; see {@link #awaitReady}. Its main class receives
     * the parameters as its only argument and must serve {@link ChildCommandServer}.
     */
    public static BenchProcess start(String name, Class<?> main, List<String> jvmFlags, NamedValues params)
            throws IOException {
        return start(
                name, new Program(System.getProperty("java.class.path"), main), jvmFlags, params, OptionalInt.empty());
    }

    /** Starts a child on the program's class path, pinned to one processor if {@code core} is present. */
    public static BenchProcess start(
            String name, Program program, List<String> jvmFlags, NamedValues params, OptionalInt core)
            throws IOException {
        List<String> allFlags = new ArrayList<>(jvmFlags);
        allFlags.add("-Dlogback.configurationFile=quiet.xml");
        ProcessBuilder command = ChildJvm.processBuilder(
                allFlags, program.classPath(), program.main().getName(), List.of(params.toString()));
        core.ifPresent(number -> command.command().addAll(0, List.of("taskset", "-c", Integer.toString(number))));
        return new BenchProcess(name, command);
    }

    /** Starts a child and waits until it accepts commands. */
    public static BenchProcess startAndAwaitReady(String name, Class<?> main, List<String> jvmFlags, NamedValues params)
            throws IOException, InterruptedException {
        BenchProcess child = start(name, main, jvmFlags, params);
        child.awaitReady();
        return child;
    }

    /** Waits until the child accepts commands. */
    public void awaitReady() throws InterruptedException {
        awaitLine(ChildCommandServer.READY, START_TIMEOUT);
    }

    /** Runs a command in the child and returns its result. */
    public NamedValues ask(String command, NamedValues arguments, Duration timeout)
            throws IOException, InterruptedException {
        sendCommand(command, arguments);
        return awaitReply(timeout);
    }

    /**
     * Sends a command without waiting, so that several children can work concurrently. {@link #awaitReply} waits for
     * the result.
     */
    public void sendCommand(String command, NamedValues arguments) throws IOException {
        jvm.sendLine(command + " " + arguments);
    }

    /** Waits for the result of the command that was sent last. */
    public NamedValues awaitReply(Duration timeout) throws InterruptedException {
        return NamedValues.parse(awaitLine(ChildCommandServer.DONE, timeout));
    }

    /** Runs a command in all children concurrently and returns their results in the same order. */
    public static List<NamedValues> askAll(
            List<BenchProcess> children, String command, NamedValues arguments, Duration timeout)
            throws IOException, InterruptedException {
        for (BenchProcess child : children) {
            child.sendCommand(command, arguments);
        }
        List<NamedValues> replies = new ArrayList<>();
        for (BenchProcess child : children) {
            replies.add(child.awaitReply(timeout));
        }
        return replies;
    }

    public long pid() {
        return jvm.process().pid();
    }

    /** Kills the child with SIGKILL. */
    public void kill() {
        jvm.killWithoutWaiting();
    }

    /** Suspends all threads of the child, like a long garbage collection pause. It can still be killed. */
    public void pause() throws IOException, InterruptedException {
        jvm.pauser().pause();
    }

    /**
     * Closes the child's standard input, which makes it exit, and kills it if it is still running after ten seconds.
     */
    @Override
    public void close() {
        jvm.requestStop();
        jvm.awaitExitOrKill(Duration.ofSeconds(10));
    }

    private String awaitLine(String prefix, Duration timeout) throws InterruptedException {
        String name = jvm.name();
        long deadline = System.nanoTime() + timeout.toNanos();
        while (true) {
            String line = lines.poll(Math.max(1, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
            if (line == null) {
                throw new IllegalStateException("[" + name + "] did not respond within " + timeout.toSeconds() + " s");
            }
            if (line.equals(END_OF_OUTPUT)) {
                lines.add(END_OF_OUTPUT);
                throw new IllegalStateException("[" + name + "] exited before it responded");
            }
            if (line.startsWith(ChildCommandServer.FAILED)) {
                throw new IllegalStateException(
                        "[" + name + "] failed:" + line.substring(ChildCommandServer.FAILED.length()));
            }
            if (line.startsWith(prefix)) {
                return line.substring(prefix.length());
            }
        }
    }
}
