package dev.muster.harness;

import dev.muster.faults.machine.JvmDeathHook;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A JVM that this process has started. The harness adds no flags or threads to it. Thread safe.
 *
 * <p>The child is expected to exit when its standard input ({@link #readParentLines}) or another connection to this JVM
 * closes. The kernel closes these when this JVM dies, so no process is left behind. A paused child cannot notice that,
 * so a {@link JvmDeathHook} kills it instead.
 */
public final class ChildJvm {
    private static final int FIRST_JAVA_WITH_NATIVE_ACCESS_WARNING = 24;
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(20);

    private final String name;
    private final Process process;
    private final JvmOutputReader output;
    private final ProcessPauser pauser;

    private ChildJvm(String name, Process process, JvmOutputReader output) {
        this.name = name;
        this.process = process;
        this.output = output;
        this.pauser = new ProcessPauser(process.pid());
    }

    /**
     * Returns a builder that runs a main class with the same Java installation as this JVM. The child inherits standard
     * error unless the caller redirects it.
     */
    public static ProcessBuilder processBuilder(
            List<String> flags, String classPath, String mainClass, List<String> arguments) {
        List<String> line = new ArrayList<>();
        line.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        line.addAll(flags);
        line.addAll(List.of("-cp", classPath, mainClass));
        line.addAll(arguments);
        return new ProcessBuilder(line).redirectError(ProcessBuilder.Redirect.INHERIT);
    }

    /**
     * Returns the JVM flags for a node that shares its machine with others. They favor a fast start over peak
     * throughput.
     */
    public static List<String> smallNodeFlags() {
        List<String> flags = new ArrayList<>(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m"));
        if (Runtime.version().feature() >= FIRST_JAVA_WITH_NATIVE_ACCESS_WARNING) {
            flags.addAll(List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
        }
        return flags;
    }

    /**
     * Starts the child. It takes ownership of {@code output}, and closes it if the start fails.
     *
     * @param name the name to use in messages and thread names
     */
    public static ChildJvm start(String name, ProcessBuilder command, JvmOutputReader output) throws IOException {
        try {
            ChildJvm jvm = new ChildJvm(name, command.start(), output);
            output.start(name, jvm.process.getInputStream());
            jvm.onExit(jvm.pauser::clearPausedState);
            return jvm;
        } catch (IOException startFailure) {
            output.onEndOfOutput();
            throw startFailure;
        }
    }

    /**
     * Called in the child. Passes each line from {@link #sendLine} to the handler, and returns when the parent requests
     * a stop or dies.
     */
    public static void readParentLines(Consumer<String> lineHandler) {
        try (BufferedReader parent = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            parent.lines().forEach(lineHandler);
        } catch (IOException | UncheckedIOException broken) {
            // A broken pipe is equivalent to the end of the input.
        }
    }

    public String name() {
        return name;
    }

    /** Returns the process, for reading its id, state and exit code. Use the methods of this class to stop it. */
    public Process process() {
        return process;
    }

    /** Runs {@code action} on an unspecified thread when the child exits, or immediately if it already has. */
    public void onExit(Runnable action) {
        CompletableFuture<Void> unused = process.onExit().thenRun(action);
    }

    /** Writes a line to the child's standard input. Fails if the child has exited or a stop was requested. */
    public void sendLine(String line) throws IOException {
        process.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
    }

    /**
     * Returns the object that pauses and resumes the child, to simulate a long garbage collection. A paused child can
     * still be killed.
     */
    public ProcessPauser pauser() {
        return pauser;
    }

    /**
     * Arranges for the child to be killed when this JVM dies, which is needed if a debugger may suspend it. If that
     * cannot be arranged, it kills the child immediately and throws.
     */
    public void killOnParentDeath() throws IOException {
        try {
            onExit(ProcessPauser.killOnJvmDeath(process.pid())::close);
        } catch (IOException noShell) {
            killWithoutWaiting();
            throw noShell;
        }
    }

    /** Asks the child to exit by closing its standard input, without waiting; see {@link #awaitExitOrKill}. */
    public void requestStop() {
        try {
            process.getOutputStream().close();
        } catch (IOException alreadyExited) {
            // The child has already exited.
        }
    }

    /**
     * Waits for the child to exit, and kills it if the timeout expires or this thread is interrupted.
     *
     * @return whether the child exited without being killed
     */
    public boolean awaitExitOrKill(Duration timeout) {
        try {
            return process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            kill();
        }
    }

    /**
     * Sends SIGKILL and returns immediately. Unlike {@link Process#destroyForcibly}, it leaves the output open, so the
     * remaining lines are still read.
     */
    public void killWithoutWaiting() {
        process.toHandle().destroyForcibly();
    }

    /**
     * Kills the child, like {@code kill -9}, and waits until it has exited and its output has been read. It waits even
     * if this thread was already interrupted.
     */
    public void kill() {
        boolean wasInterrupted = Thread.interrupted();
        killWithoutWaiting();
        try {
            if (!process.waitFor(EXIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException(this + " did not exit within " + EXIT_TIMEOUT + " after SIGKILL");
            }
            output.awaitEnd(name);
            pauser.clearPausedState();
        } catch (InterruptedException interruptedAgain) {
            wasInterrupted = true; // The signal has been sent, so only the wait is cut short.
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public String toString() {
        return name + " (pid " + process.pid() + ")";
    }
}
