package dev.muster.faults.namespaces;

import dev.muster.faults.machine.SystemProgram;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs system commands and turns their failures into exceptions. */
final class CheckedCommand {
    private CheckedCommand() {}

    /** Locates the program and returns its command line. */
    static List<String> commandLine(String program, String... arguments) throws IOException {
        return SystemProgram.require(program).commandLine(arguments);
    }

    /**
     * Runs a command to completion.
     *
     * @throws IOException if it fails or times out; the message contains the command and its output
     */
    static void run(List<String> command, String input) throws IOException {
        SystemProgram.Result result = SystemProgram.run(command, input);
        if (!result.isSuccess()) {
            throw new IOException("[" + String.join(" ", command) + "] failed: "
                    + result.output().strip());
        }
    }

    /** Waits for the command's output, which another thread is reading. */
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
