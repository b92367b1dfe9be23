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

/** A JVM that a benchmark has started: takes commands, and ends when it is closed or the parent dies. */
public final class BenchProcess implements AutoCloseable {
    private static final String END_OF_OUTPUT = "@end";
    private static final Duration START_TIMEOUT = Duration.ofSeconds(90);

    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final ChildJvm jvm;

    /** What a child runs: the class of that name on a class path. */
    public record Program(String classPath, Class<?> main) {}

    private BenchProcess(String name, ProcessBuilder command) throws IOException {
        jvm = ChildJvm.start(name, command, JvmOutputReader.unlogged(lines::add, () -> lines.add(END_OF_OUTPUT)));
    }

    /** Starts a child whose {@code main} gets {@code params} and serves {@link ChildCommandServer}; {@link #awaitReady} says when it does. */
    public static BenchProcess start(String name, Class<?> main, List<String> jvmFlags, NamedValues params)
            throws IOException {
        return start(
                name, new Program(System.getProperty("java.class.path"), main), jvmFlags, params, OptionalInt.empty());
    }

    /** The same with any classes, bound to one processor if {@code core} names one. */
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

    /** Starts a child and waits until it is ready. */
    public static BenchProcess startAndAwaitReady(String name, Class<?> main, List<String> jvmFlags, NamedValues params)
            throws IOException, InterruptedException {
        BenchProcess child = start(name, main, jvmFlags, params);
        child.awaitReady();
        return child;
    }

    /** Waits until the child is ready. */
    public void awaitReady() throws InterruptedException {
        awaitLine(ChildCommandServer.READY, START_TIMEOUT);
    }

    /** Has the child do something and returns what it found. */
    public NamedValues ask(String command, NamedValues arguments, Duration timeout)
            throws IOException, InterruptedException {
        sendCommand(command, arguments);
        return awaitReply(timeout);
    }

    /** Begins a command; {@link #awaitReply} waits for its end. Meanwhile other children may be asked. */
    public void sendCommand(String command, NamedValues arguments) throws IOException {
        jvm.sendLine(command + " " + arguments);
    }

    /** The answer to the command that was said last. */
    public NamedValues awaitReply(Duration timeout) throws InterruptedException {
        return NamedValues.parse(awaitLine(ChildCommandServer.DONE, timeout));
    }

    /** Has all of them do the same at the same time, and returns what each found. */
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

    /** The process id. */
    public long pid() {
        return jvm.process().pid();
    }

    /** Ends it at once, as {@code kill -9} does. */
    public void kill() {
        jvm.killWithoutWaiting();
    }

    /** Holds all its threads still, as a long garbage collection does; it can still be killed. */
    public void pause() throws IOException, InterruptedException {
        jvm.pauser().pause();
    }

    /** Closes the child's input, which ends it, and kills it if it has not ended soon. */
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
