package dev.muster.faults.machine;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A shell command that runs when this JVM exits for any reason, including SIGKILL, unless the hook is closed first.
 *
 * <p>A child shell blocks on a pipe that only this JVM holds open, and runs the command when the kernel closes that
 * pipe. The shell ignores the signals that a terminal sends to its whole process group, so an interrupted build is
 * cleaned up too. Thread safe.
 */
public final class JvmDeathHook implements AutoCloseable {
    private final Process shell;

    private JvmDeathHook(Process shell) {
        this.shell = shell;
    }

    /**
     * Starts a shell that runs {@code script} when this JVM exits.
     *
     * @param script the shell commands to run
     * @param arguments the values of {@code $1}, {@code $2} and so on in the script
     * @throws IOException if the shell cannot be started
     */
    public static JvmDeathHook register(String script, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(
                List.of("sh", "-c", "trap '' HUP INT TERM; read revoked || { " + script + "; }", "muster-last-will"));
        command.addAll(List.of(arguments));
        return new JvmDeathHook(new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start());
    }

    /** Cancels the hook without running the script. Idempotent. */
    @Override
    public void close() {
        shell.destroyForcibly();
    }
}
