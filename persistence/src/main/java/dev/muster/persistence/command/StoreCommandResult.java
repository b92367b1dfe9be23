package dev.muster.persistence.command;

import com.typesafe.config.ConfigException;
import java.io.PrintStream;
import java.util.concurrent.Callable;

/**
 * The exit code and output of a command.
 *
 * @param exitCode 0 on success, or 1 if data is damaged or missing
 * @param text the text to print to standard output
 */
public record StoreCommandResult(int exitCode, String text) {
    /**
     * Runs a command, prints its result and exits the JVM. An {@link IllegalStateException} exits with 1. Invalid
     * arguments or settings exit with 2.
     */
    public static void runAndExit(Callable<StoreCommandResult> command) throws Exception {
        // The application's logging may write to standard output, which must hold only the result, such as a script.
        PrintStream output = System.out;
        System.setOut(System.err);
        try {
            StoreCommandResult result = command.call();
            output.println(result.text());
            if (output.checkError()) {
                exit(1, "failed to write to standard output");
            }
            System.exit(result.exitCode());
        } catch (IllegalArgumentException | ConfigException | IllegalStateException failed) {
            exit(failed instanceof IllegalStateException ? 1 : 2, String.valueOf(failed.getMessage()));
        }
    }

    private static void exit(int exitCode, String message) {
        System.err.println("muster ctl: " + Passwords.hide(message));
        System.exit(exitCode);
    }
}
