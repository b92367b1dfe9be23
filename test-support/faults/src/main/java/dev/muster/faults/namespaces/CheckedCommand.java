package dev.muster.faults.namespaces;

import dev.muster.faults.machine.SystemProgram;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Commands that must succeed. */
final class CheckedCommand {
    private CheckedCommand() {}

    /** The words of a command whose first is a program to be looked for. */
    static List<String> commandLine(String program, String... arguments) throws IOException {
        return SystemProgram.require(program).commandLine(arguments);
    }

    /**
     * Runs a command to its end.
     *
     * @throws IOException if it fails, or does not end in time; names it, and what it printed
     */
    static void run(List<String> command, String input) throws IOException {
        SystemProgram.Result result = SystemProgram.run(command, input);
        if (!result.isSuccess()) {
            throw new IOException("[" + String.join(" ", command) + "] failed: "
                    + result.output().strip());
        }
    }

    /** What another thread reads from it. */
    static String awaitOutput(List<String> command, CompletableFuture<String> output)
            throws IOException, InterruptedException {
        try {
            return output.get(SystemProgram.TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException failed) {
            throw new IOException(
                    "[" + String.join(" ", command) + "] produced no output within " + SystemProgram.TIMEOUT_SECONDS
                            + " s",
                    failed);
        }
    }
}
