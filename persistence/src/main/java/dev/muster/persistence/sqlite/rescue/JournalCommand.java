package dev.muster.persistence.sqlite.rescue;

import dev.muster.persistence.command.Arguments;
import dev.muster.persistence.command.Outcome;
import dev.muster.persistence.sqlite.DataOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.ParameterException;

/** {@code ./muster ctl journal}: backs up, checks and rescues the file in which the nodes of one machine keep events and states. */
public final class JournalCommand {
    private static final String USAGE = """
            usage: muster ctl journal COMMAND [--data FOLDER]
              backup FILE         copies the journal into a new file, also while nodes use it
              check [FILE]        says whether the journal, or another file, is sound, and what it has
              rescue DAMAGED NEW  copies what can still be read of a damaged file into a new one
              --data FOLDER       where the journal is, as muster.data of the nodes; default $MUSTER_DATA, or muster-data""";

    private JournalCommand() {}

    /**
     * Exit codes: 0 if all is well, 1 if the file is damaged or something could not be rescued, 2 if there is nothing to work with.
     *
     * @param arguments see the usage
     */
    public static void main(String[] arguments) throws Exception {
        Outcome.exitWith(() -> run(List.of(arguments), System.getenv()));
    }

    /**
     * Does what the arguments say.
     *
     * @throws IllegalArgumentException if they make no sense, or the file is none to work with; then nothing was changed
     */
    static Outcome run(List<String> arguments, Map<String, String> environment) {
        DataOption data = new DataOption(environment);
        List<String> words;
        try {
            words = new ArrayList<>(Arguments.read(data, arguments).unmatched());
        } catch (ParameterException wrong) {
            throw new IllegalArgumentException("--data needs a folder; " + USAGE, wrong);
        }
        String command = words.isEmpty() ? "" : words.remove(0);
        if (command.equals("backup") && words.size() == 1) {
            return backup(DataOption.existing(data.journal()), Path.of(words.get(0)));
        } else if (command.equals("check") && words.size() <= 1) {
            return check(words.isEmpty() ? DataOption.existing(data.journal()) : Path.of(words.get(0)));
        } else if (command.equals("rescue") && words.size() == 2) {
            return rescue(Path.of(words.get(0)), Path.of(words.get(1)));
        }
        throw new IllegalArgumentException(
                (command.isEmpty() ? "" : "cannot do '" + String.join(" ", arguments) + "'; ") + USAGE);
    }

    private static Outcome backup(Path journal, Path copy) {
        Inspection made = Backup.make(journal, copy);
        return new Outcome(0, "[" + copy + "] has what [" + journal + "] had: " + made.counts() + ".");
    }

    private static Outcome check(Path file) {
        Inspection found = Inspection.of(file);
        if (!found.faults().isEmpty()) {
            return new Outcome(
                    1,
                    "[" + file + "] is damaged; muster ctl journal rescue saves what can still be read:\n  "
                            + String.join("\n  ", found.faults()));
        }
        if (found.isEmpty()) {
            return new Outcome(1, "[" + file + "] is a sound journal, but nothing is stored in it.");
        }
        String jumps = found.jumps() == 0
                ? ""
                : "\nBefore " + found.jumps()
                        + " of the events others are missing, which were rejected or could not be rescued.";
        return new Outcome(
                0,
                "[" + file + "] is sound, of format version " + Inspection.PRESENT_VERSION + ": " + found.counts() + "."
                        + jumps);
    }

    private static Outcome rescue(Path damaged, Path fresh) {
        Rescue rescue = Rescue.run(damaged, fresh);
        String saved = "[" + fresh + "] has " + rescue.saved().counts() + ".";
        return rescue.losses().isEmpty()
                ? new Outcome(0, saved + " Nothing is missing.")
                : new Outcome(1, saved + " This could not be read:\n" + rescue.losses());
    }
}
