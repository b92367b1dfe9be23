package dev.muster.persistence.sqlite.rescue;

import dev.muster.persistence.command.CommandArguments;
import dev.muster.persistence.command.StoreCommandResult;
import dev.muster.persistence.sqlite.DataOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.ParameterException;

/**
 * Implements {@code ./muster ctl journal}, which backs up, checks and rescues the SQLite file in which the nodes of one
 * machine store events and states.
 */
public final class JournalCommand {
    private static final String USAGE = """
            usage: muster ctl journal COMMAND [--data FOLDER]
              backup FILE         copies the journal into a new file, also while nodes use it
              check [FILE]        checks the integrity of the journal, or of another file, and counts its contents
              rescue DAMAGED NEW  copies what can still be read of a damaged file into a new one
              copy --to JDBC-URL  moves a stopped store to PostgreSQL; run "copy" alone for its options
              --data FOLDER       where the journal is, as muster.data of the nodes; default $MUSTER_DATA, or muster-data""";

    private JournalCommand() {}

    /**
     * Runs the command and exits the JVM: with 0 on success, 1 if the file is damaged or empty or the rescue lost data,
     * and 2 if the arguments are invalid or the file is unusable.
     *
     * @param arguments {@code backup FILE}, {@code check [FILE]} or {@code rescue DAMAGED NEW}, optionally with
     *     {@code --data FOLDER}
     */
    public static void main(String[] arguments) throws Exception {
        StoreCommandResult.runAndExit(() -> run(List.of(arguments), System.getenv()));
    }

    /**
     * Runs the command without exiting.
     *
     * @throws IllegalArgumentException if the arguments are invalid or the file is unusable; nothing is changed in that
     *     case
     */
    public static StoreCommandResult run(List<String> arguments, Map<String, String> environment) {
        DataOption data = new DataOption(environment);
        List<String> positionals;
        try {
            positionals =
                    new ArrayList<>(CommandArguments.parse(data, arguments).unmatched());
        } catch (ParameterException invalid) {
            throw new IllegalArgumentException("--data needs a folder; " + USAGE, invalid);
        }
        String command = positionals.isEmpty() ? "" : positionals.remove(0);
        if (command.equals("backup") && positionals.size() == 1) {
            return backup(DataOption.requireExists(data.journalPath()), Path.of(positionals.get(0)));
        } else if (command.equals("check") && positionals.size() <= 1) {
            return check(
                    positionals.isEmpty() ? DataOption.requireExists(data.journalPath()) : Path.of(positionals.get(0)));
        } else if (command.equals("rescue") && positionals.size() == 2) {
            return rescue(Path.of(positionals.get(0)), Path.of(positionals.get(1)));
        }
        throw new IllegalArgumentException(
                (command.isEmpty() ? "" : "cannot do '" + String.join(" ", arguments) + "'; ") + USAGE);
    }

    private static StoreCommandResult backup(Path journal, Path copy) {
        JournalInspection inspection = JournalBackup.create(journal, copy);
        return new StoreCommandResult(
                0, "[" + copy + "] is a backup of [" + journal + "]: " + inspection.describeCounts() + ".");
    }

    private static StoreCommandResult check(Path file) {
        JournalInspection inspection = JournalInspection.inspect(file);
        if (!inspection.faults().isEmpty()) {
            return new StoreCommandResult(
                    1,
                    "[" + file + "] is damaged; muster ctl journal rescue saves what can still be read:\n  "
                            + String.join("\n  ", inspection.faults()));
        }
        if (inspection.isEmpty()) {
            return new StoreCommandResult(1, "[" + file + "] is an intact journal, but nothing is stored in it.");
        }
        String gapNote = inspection.sequenceGaps() == 0
                ? ""
                : "\n" + inspection.sequenceGaps()
                        + " events follow a gap in the sequence numbers, left by events that were rejected or "
                        + "could not be rescued.";
        return new StoreCommandResult(
                0,
                "[" + file + "] is intact, format version " + JournalInspection.CURRENT_VERSION + ": "
                        + inspection.describeCounts() + "." + gapNote);
    }

    private static StoreCommandResult rescue(Path damaged, Path target) {
        JournalRescue rescue = JournalRescue.run(damaged, target);
        String saved = "[" + target + "] has " + rescue.saved().describeCounts() + ".";
        return rescue.losses().isEmpty()
                ? new StoreCommandResult(0, saved + " Nothing is missing.")
                : new StoreCommandResult(1, saved + " This could not be read:\n" + rescue.losses());
    }
}
