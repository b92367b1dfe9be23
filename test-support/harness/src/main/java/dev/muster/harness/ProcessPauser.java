package dev.muster.harness;

import dev.muster.faults.machine.JvmDeathHook;
import dev.muster.faults.machine.SystemProgram;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds one process still by SIGSTOP, as a long garbage collection or a suspended virtual machine does, and lets it go on
 * by SIGCONT. Thread safe.
 *
 * <p>The kernel goes on to accept connections and bytes for a stopped process until its buffers are full. A process that
 * is stopped when this JVM dies is killed: it could not notice by itself.
 */
public final class ProcessPauser {
    private static final Path PROC = Path.of("/proc");
    private static final char STOPPED = 'T';
    private static final Duration SIGNAL_TIMEOUT = Duration.ofSeconds(10);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final long pid;
    private @Nullable JvmDeathHook deathHook;
    private volatile boolean isPaused;

    ProcessPauser(long pid) {
        this.pid = pid;
    }

    /** Whether this system shows that threads stand still. Where not, the signals are sent and nothing is waited for. */
    public static boolean canObserveThreadStates() {
        return Files.isDirectory(PROC.resolve("self/task"));
    }

    static JvmDeathHook killOnJvmDeath(long pid) throws IOException {
        return JvmDeathHook.register("kill -KILL \"$1\"", Long.toString(pid));
    }

    /** Whether the process is being held. */
    public boolean isPaused() {
        return isPaused;
    }

    /** Stops the process and waits until every thread of it stands. Does nothing if it is stopped already. */
    public synchronized void pause() throws IOException, InterruptedException {
        if (isPaused) {
            return;
        }
        deathHook = killOnJvmDeath(pid);
        isPaused = true;
        try {
            sendSignal("STOP");
        } catch (IOException failure) {
            clearPausedState();
            throw failure;
        }
        awaitTransition("pause", () -> readThreadStates().chars().allMatch(state -> state == STOPPED));
    }

    /** Lets the process go on and waits until it does. Does nothing if it is not stopped. */
    public synchronized void resume() throws IOException, InterruptedException {
        if (!isPaused) {
            return;
        }
        sendSignal("CONT");
        awaitTransition("resume", () -> readThreadStates().indexOf(STOPPED) < 0);
        clearPausedState();
    }

    /** The process is gone: there is nothing to hold any more. */
    synchronized void clearPausedState() {
        isPaused = false;
        if (deathHook != null) {
            deathHook.close();
            deathHook = null;
        }
    }

    private void sendSignal(String signal) throws IOException {
        Optional<String> failure =
                SystemProgram.runAndGetError("sh", "-c", "kill -" + signal + " \"$1\"", "sh", Long.toString(pid));
        if (failure.isPresent()) {
            throw new IOException("Failed to send SIG" + signal + " to process " + pid + ": " + failure.orElseThrow());
        }
    }

    /** The states of its threads, one letter each; a thread that ends meanwhile is left out. */
    private String readThreadStates() {
        StringBuilder states = new StringBuilder();
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(PROC.resolve(pid + "/task"))) {
            for (Path thread : threads) {
                readThreadState(thread).ifPresent(states::append);
            }
        } catch (IOException | DirectoryIteratorException exited) {
            throw new IllegalStateException("Process " + pid + " exited while it was being paused or resumed", exited);
        }
        return states.toString();
    }

    /** The letter behind the command, which is in parentheses and may contain any character. */
    private static Optional<Character> readThreadState(Path thread) {
        try {
            String stat = Files.readString(thread.resolve("stat"), StandardCharsets.ISO_8859_1);
            return Optional.of(stat.charAt(stat.lastIndexOf(')') + 2));
        } catch (IOException exited) {
            return Optional.empty();
        }
    }

    private void awaitTransition(String action, BooleanSupplier condition) throws InterruptedException {
        long deadlineNanos = System.nanoTime() + SIGNAL_TIMEOUT.toNanos();
        while (canObserveThreadStates() && !condition.getAsBoolean()) {
            if (System.nanoTime() - deadlineNanos >= 0) {
                throw new IllegalStateException(
                        "Process " + pid + " did not " + action + " within " + SIGNAL_TIMEOUT.toSeconds() + " s");
            }
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}
