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
 * A JVM that this one has forked. Nothing is added to it: no flag, no thread. Thread safe.
 *
 * <p>It is to end when its input does ({@link #readParentLines}), or another line to this JVM. The kernel closes these when this
 * JVM dies, so nothing is left behind. One that stands still cannot notice that, and is killed by a {@link JvmDeathHook}.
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

    /** The command line for the Java of this JVM. What it writes to standard error goes to ours, unless that is changed. */
    public static ProcessBuilder processBuilder(
            List<String> flags, String classPath, String mainClass, List<String> arguments) {
        List<String> line = new ArrayList<>();
        line.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        line.addAll(flags);
        line.addAll(List.of("-cp", classPath, mainClass));
        line.addAll(arguments);
        return new ProcessBuilder(line).redirectError(ProcessBuilder.Redirect.INHERIT);
    }

    /** The flags of a node that shares its machine with others: a quick start counts more than peak speed. */
    public static List<String> smallNodeFlags() {
        List<String> flags = new ArrayList<>(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m"));
        if (Runtime.version().feature() >= FIRST_JAVA_WITH_NATIVE_ACCESS_WARNING) {
            flags.addAll(List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
        }
        return flags;
    }

    /** Forks it; messages and threads call it {@code name}. Takes {@code output} over, also if this fails. */
    public static ChildJvm start(String name, ProcessBuilder command, JvmOutputReader output) throws IOException {
        try {
            ChildJvm jvm = new ChildJvm(name, command.start(), output);
            output.start(name, jvm.process.getInputStream());
            jvm.onExit(jvm.pauser::clearPausedState);
            return jvm;
        } catch (IOException startFailure) {
            output.close();
            throw startFailure;
        }
    }

    /** For the forked JVM: takes each line that is {@linkplain #sendLine said} to it, until it is asked to end or its parent is gone. */
    public static void readParentLines(Consumer<String> lineHandler) {
        try (BufferedReader parent = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            parent.lines().forEach(lineHandler);
        } catch (IOException | UncheckedIOException broken) {
            // A broken pipe says the same as its end.
        }
    }

    /** The name given at the start. */
    public String name() {
        return name;
    }

    /** The process, to ask for its id, state and exit code. It is ended by the methods here. */
    public Process process() {
        return process;
    }

    /** Runs {@code action}, in some thread, once it has ended; at once if it has. */
    public void onExit(Runnable action) {
        CompletableFuture<Void> unused = process.onExit().thenRun(action);
    }

    /** Writes a line to its input; fails if it has ended, or was asked to. */
    public void sendLine(String line) throws IOException {
        process.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
    }

    /** What holds it still, as a long garbage collection does. It can be killed meanwhile. */
    public ProcessPauser pauser() {
        return pauser;
    }

    /** Has it killed when this JVM dies, for one that a debugger may hold; kills it now if that cannot be arranged. */
    public void killOnParentDeath() throws IOException {
        try {
            onExit(ProcessPauser.killOnJvmDeath(process.pid())::close);
        } catch (IOException noShell) {
            killWithoutWaiting();
            throw noShell;
        }
    }

    /** Closes its input; see {@link #awaitExitOrKill}. */
    public void requestStop() {
        try {
            process.getOutputStream().close();
        } catch (IOException alreadyExited) {
            // It has ended already.
        }
    }

    /** Waits for its end, and kills it if that takes longer or this thread is interrupted; whether it ended without. */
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

    /** Sends SIGKILL and does not wait. What it has written is still read, while {@link Process#destroyForcibly} closes its output. */
    public void killWithoutWaiting() {
        process.toHandle().destroyForcibly();
    }

    /** Kills it, as {@code kill -9} does, and waits until it is gone and its output read, also in a thread that was interrupted before. */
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
            wasInterrupted = true; // the process has its signal; only the wait is cut short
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
