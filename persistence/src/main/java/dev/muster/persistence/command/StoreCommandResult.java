package dev.muster.persistence.command;

import com.typesafe.config.ConfigException;
import java.util.concurrent.Callable;

/**
 * What came of a command.
 *
 * @param exitCode 0 if all is well, 1 if something is damaged or missing
 * @param text what to tell
 */
public record StoreCommandResult(int exitCode, String text) {
    /** Runs a command, tells what came of it and ends the process: with 1 if it cannot be done now, with 2 if arguments or settings make no sense. */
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
