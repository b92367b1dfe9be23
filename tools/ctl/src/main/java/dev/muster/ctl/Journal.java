package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.Locale;
import picocli.CommandLine.Command;

/** What a running node can say of its journal, and do with it. */
@Command(
        name = "journal",
        description = "The size of the journal, or a backup of it.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {Journal.Size.class, Journal.Backup.class})
final class Journal {
    @Command(name = "size", description = "Where the journal is, how large, and whether it takes writes.")
    static final class Size extends Subcommand {
        @Override
        Exit run(Ctl ctl) {
            JsonNode journal = ctl.ask(Request.open("journal"), "store");
            String place = journal.path("place").asText();
            String sentence = journal.has("bytes")
                    ? "[" + place + "] has " + size(journal.path("bytes")) + " with its log; "
                            + size(journal.path("freeBytes")) + " are free"
                    : "the journal is in Cassandra; nodetool tablestats " + place + " says how large it is";
            ctl.show(journal, () -> ctl.terminal().line(sentence));
            journal.path("faults").forEach(fault -> ctl.terminal().warn(fault.asText()));
            return journal.path("faults").isEmpty() ? Exit.OK : Exit.TROUBLE;
        }
    }

    @Command(name = "backup", description = "Has the node copy its SQLite journal into the folder backups beside it.")
    static final class Backup extends Subcommand {
        @Override
        Exit run(Ctl ctl) {
            ctl.ask(Request.open("journal"), "store"); // nobody is to wait an hour for a node that stands still
            JsonNode copy = ctl.ask(Request.change("journal/backup"), "file", Duration.ofHours(1));
            String sentence = "[" + copy.path("file").asText() + "] at "
                    + copy.path("member").asText() + " has " + size(copy.path("bytes")) + ": "
                    + copy.path("contents").asText();
            return ctl.show(copy, () -> ctl.terminal().line(sentence));
        }
    }

    private static String size(JsonNode bytes) {
        double mebibytes = bytes.asDouble() / (1 << 20);
        return mebibytes < 1024
                ? String.format(Locale.ROOT, "%.1f MiB", mebibytes)
                : String.format(Locale.ROOT, "%.1f GiB", mebibytes / 1024);
    }
}
