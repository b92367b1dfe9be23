package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.Locale;
import picocli.CommandLine.Command;

/** The {@code journal} subcommands, which inspect and back up the journal through a running node. */
@Command(
        name = "journal",
        description = "Shows the size of the journal or backs it up.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {JournalCommandGroup.SizeCommand.class, JournalCommandGroup.BackupCommand.class})
final class JournalCommandGroup {
    @Command(name = "size", description = "Shows the journal's location and size, and whether it accepts writes.")
    static final class SizeCommand extends Subcommand {
        @Override
        CtlExitCode run(Ctl ctl) {
            JsonNode journal = ctl.send(CtlRequest.get("journal"), "store");
            String location = journal.path("place").asText();
            String message = journal.has("bytes")
                    ? "[" + location + "] uses " + formatSize(journal.path("bytes"))
                            + " including its write-ahead log; " + formatSize(journal.path("freeBytes"))
                            + " of disk space is free"
                    : journal.path("store").asText().equals("postgresql")
                            ? "the journal is stored in the " + location
                                    + "; list that schema's tables with \\dt+ in psql to see their size"
                            : "the journal is stored in Cassandra; run nodetool tablestats " + location
                                    + " to see its size";
            ctl.printResult(journal, () -> ctl.terminal().printLine(message));
            journal.path("faults").forEach(fault -> ctl.terminal().warn(fault.asText()));
            return journal.path("faults").isEmpty() ? CtlExitCode.OK : CtlExitCode.FAILURE;
        }
    }

    @Command(
            name = "backup",
            description = "Makes the node copy its SQLite journal to the backups directory next to it.")
    static final class BackupCommand extends Subcommand {
        @Override
        CtlExitCode run(Ctl ctl) {
            ctl.send(CtlRequest.get("journal"), "store"); // Fail fast instead of waiting an hour for a stalled node.
            JsonNode backup = ctl.send(CtlRequest.post("journal/backup"), "file", Duration.ofHours(1));
            String message = "created the backup [" + backup.path("file").asText() + "] on "
                    + backup.path("member").asText() + " (" + formatSize(backup.path("bytes")) + "): "
                    + backup.path("contents").asText();
            return ctl.printResult(backup, () -> ctl.terminal().printLine(message));
        }
    }

    private static String formatSize(JsonNode bytes) {
        double mebibytes = bytes.asDouble() / (1 << 20);
        return mebibytes < 1024
                ? String.format(Locale.ROOT, "%.1f MiB", mebibytes)
                : String.format(Locale.ROOT, "%.1f GiB", mebibytes / 1024);
    }
}
