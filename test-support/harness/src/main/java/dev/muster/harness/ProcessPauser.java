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
 * Pauses a process with SIGSTOP and resumes it with SIGCONT, to simulate a long garbage collection or a suspended
 * virtual machine. Thread safe.
 *
 * <p>The kernel keeps accepting connections and data for a paused process until its buffers are full. A process that is
 * paused when this JVM dies is killed, because it cannot notice the death itself.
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

    /**
     * Returns whether this system exposes thread states in {@code /proc}. If it does not, signals are sent without
     * waiting for their effect.
     */
    public static boolean canObserveThreadStates() {
        return Files.isDirectory(PROC.resolve("self/task"));
    }

    static JvmDeathHook killOnJvmDeath(long pid) throws IOException {
        return JvmDeathHook.register("kill -KILL \"$1\"", Long.toString(pid));
    }

    public boolean isPaused() {
        return isPaused;
    }

    /** Pauses the process and waits until all of its threads have stopped. Does nothing if it is already paused. */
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

    /** Resumes the process and waits until its threads are running. Does nothing if it is not paused. */
    public synchronized void resume() throws IOException, InterruptedException {
        if (!isPaused) {
            return;
        }
        sendSignal("CONT");
        awaitTransition("resume", () -> readThreadStates().indexOf(STOPPED) < 0);
        clearPausedState();
    }

    /** Marks the process as not paused and cancels the kill hook, after it has resumed or exited. */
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

    /** Returns one state letter per thread of the process, skipping threads that exit during the scan. */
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

    /** The state letter follows the command name, which is in parentheses and may contain any character. */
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
