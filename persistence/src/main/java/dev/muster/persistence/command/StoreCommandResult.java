package dev.muster.persistence.command;

import com.typesafe.config.ConfigException;
import java.util.concurrent.Callable;

/**
 * The exit code and output of a command.
 *
 * @param exitCode 0 on success, or 1 if data is damaged or missing
 * @param text the text to print to standard output
 */
public record StoreCommandResult(int exitCode, String text) {
    /**
     * Runs a command, prints its result and exits the JVM. An {@link IllegalStateException} exits with 1, and invalid
     * arguments or settings exit with 2.
     */
    public static void runAndExit(Callable<StoreCommandResult> command) throws Exception {
        try {
            StoreCommandResult result = command.call();
            System.out.println(result.text());
            System.exit(result.exitCode());
        } catch (IllegalArgumentException | ConfigException | IllegalStateException failed) {
            System.err.println("muster ctl: " + failed.getMessage());
            System.exit(failed instanceof IllegalStateException ? 1 : 2);
        }
    }
}
