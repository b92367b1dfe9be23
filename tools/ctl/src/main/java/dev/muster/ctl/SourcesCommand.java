package dev.muster.ctl;

import static dev.muster.ctl.ConsumersCommand.CONTROL_TIMEOUT;
import static dev.muster.ctl.ConsumersCommand.RESET_TIMEOUT;
import static dev.muster.ctl.ConsumersCommand.control;
import static dev.muster.ctl.ConsumersCommand.fetch;
import static dev.muster.ctl.ConsumersCommand.flatten;
import static dev.muster.ctl.ConsumersCommand.formatCommand;
import static dev.muster.ctl.ConsumersCommand.printSection;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import dev.muster.ctl.Terminal.Column;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code sources} subcommand, which shows sources, and its own subcommands, which control one. */
@Command(
        name = SourcesCommand.GROUP,
        description = "Shows the lag and stalls of sources; pauses, resumes or resets one, or skips a record.",
        subcommands = {
            SourcesCommand.PauseCommand.class,
            SourcesCommand.ResumeCommand.class,
            SourcesCommand.ResetCommand.class,
            SourcesCommand.SkipCommand.class
        })
final class SourcesCommand extends Subcommand {
    static final String GROUP = "sources";

    private static final Column LAG = new Column("LAG", row -> row.path("lag").asText("unknown"));
    private static final List<Column> SOURCE_COLUMNS = List.of(
            Column.of("SOURCE", "name"),
            Column.of("PAUSED", "paused"),
            new Column(
                    "PARTITIONS", row -> Integer.toString(row.path("partitions").size())),
            LAG,
            Column.of("PROBLEMS", "problems"),
            Column.of("FAILURE", "failure"));
    private static final List<Column> PARTITION_COLUMNS = List.of(
            Column.of("SOURCE", "name"),
            Column.of("PARTITION", "partition"),
            Column.of("POSITION", "position"),
            LAG,
            Column.of("PENDING", "pendingMessages"),
            Column.of("SKIPS", "skips"),
            Column.of("STALL", "stall"));

    @Parameters(paramLabel = "NAME", arity = "0..1", description = "Shows only this source, with all its partitions.")
    private @Nullable String selectedName;

    @Override
    CtlExitCode run(Ctl ctl) {
        JsonNode response = fetch(ctl, GROUP, selectedName);
        JsonNode sources = response.path("rows");
        ArrayNode partitions = flatten(sources, "partitions");
        partitions.removeIf(partition -> selectedName == null && !partition.hasNonNull("stall"));
        ctl.printResult(response, () -> {
            if (sources.isEmpty()) {
                ctl.terminal().printLine("this node was started without sources");
                return;
            }
            ctl.terminal().printTable(sources, SOURCE_COLUMNS);
            printSection(ctl, partitions, PARTITION_COLUMNS);
        });
        return sources.valueStream().allMatch(source -> source.path("problems").isEmpty())
                ? CtlExitCode.OK
                : CtlExitCode.FAILURE;
    }

    @Command(name = "pause", description = "Stops reading a source. Messages that it has stored are still delivered.")
    static final class PauseCommand extends Subcommand {
        @Parameters(paramLabel = "NAME", description = "The source.")
        private String name = "";

        @Override
        CtlExitCode run(Ctl ctl) {
            return control(ctl, GROUP, "pause", name, CONTROL_TIMEOUT, "paused the source [" + name + "]");
        }
    }

    @Command(name = "resume", description = "Resumes a source after a pause or a reset.")
    static final class ResumeCommand extends Subcommand {
        @Parameters(paramLabel = "NAME", description = "The source.")
        private String name = "";

        @Override
        CtlExitCode run(Ctl ctl) {
            return control(ctl, GROUP, "resume", name, CONTROL_TIMEOUT, "resumed the source [" + name + "]");
        }
    }

    @Command(
            name = "reset",
            description = "Prints how many offsets a new start would repeat or skip. With --execute, pauses the source "
                    + "and moves it there.")
    static final class ResetCommand extends Subcommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The source.")
        private String name = "";

        @Parameters(
                index = "1",
                paramLabel = "START",
                description = "earliest, latest, or a time such as 2030-01-31T08:00:00Z.")
        private String start = "";

        @Option(names = "--execute", description = "Resets the source. Entities apply the repeated records again.")
        private boolean isConfirmed;

        @Override
        CtlExitCode run(Ctl ctl) {
            ArrayNode partitions = flatten(fetch(ctl, GROUP, name).path("rows"), "partitions");
            JsonNode preview = ctl.send(
                    addParameters(CtlRequest.getWithToken("sources/reset-preview")), "offsets", CONTROL_TIMEOUT);
            JsonNode offsets = preview.path("offsets");
            Runnable printPreview = () -> ctl.terminal()
                    .printTable(
                            partitions,
                            List.of(
                                    Column.of("PARTITION", "partition"),
                                    Column.of("POSITION", "position"),
                                    countColumn("REPEATED", offsets, 1),
                                    countColumn("SKIPPED", offsets, -1)));
            if (!isConfirmed) {
                ctl.printResult(preview, printPreview);
                ctl.terminal()
                        .warn("nothing was reset: entities would apply the repeated records again, and never get the"
                                + " skipped ones; to go ahead, add --execute");
                return CtlExitCode.USAGE_ERROR;
            }
            if (!ctl.isJson()) {
                printPreview.run();
                ctl.terminal().out().flush();
            }
            JsonNode result = ctl.send(addParameters(CtlRequest.post("sources/reset")), "name", RESET_TIMEOUT);
            return ctl.printResult(
                    result,
                    () -> ctl.terminal()
                            .printLine("reset and paused the source [" + name + "]; to continue, run: "
                                    + formatCommand(GROUP, "resume", List.of(name))));
        }

        private CtlRequest addParameters(CtlRequest request) {
            return request.withParameter("name", name).withParameter("start", start);
        }

        /** The preview lacks a partition whose position is lost. */
        private static Column countColumn(String title, JsonNode offsets, int sign) {
            return new Column(title, row -> {
                JsonNode count = offsets.path(row.path("partition").asText());
                return count.isNumber() ? Long.toString(Math.max(0, sign * count.asLong())) : "unknown";
            });
        }
    }

    @Command(name = "skip", description = "Skips the failing record or the lost range at which a partition is stalled.")
    static final class SkipCommand extends Subcommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "The source.")
        private String name = "";

        @Parameters(index = "1", arity = "0..1", paramLabel = "PARTITION", description = "The stalled partition.")
        private @Nullable String partition;

        @Parameters(
                index = "2",
                arity = "0..1",
                paramLabel = "POSITION",
                description = "The partition's position. Without it, nothing is skipped, and the complete command is "
                        + "printed for each stall.")
        private @Nullable String position;

        @Override
        CtlExitCode run(Ctl ctl) {
            JsonNode sources = fetch(ctl, GROUP, name).path("rows");
            if (partition == null || position == null) {
                return suggestCommands(ctl, flatten(sources, "partitions"));
            }
            JsonNode result = ctl.send(
                    CtlRequest.post("sources/skip")
                            .withParameter("name", name)
                            .withParameter("partition", partition)
                            .withParameter("position", position),
                    "skipped",
                    CONTROL_TIMEOUT);
            String subject = "the partition [" + partition + "] of the source [" + name + "]";
            if (!result.path("skipped").asBoolean()) {
                throw new CtlException(
                        CtlExitCode.FAILURE, "nothing was skipped: " + subject + " is not at [" + position + "]");
            }
            return ctl.printResult(
                    result, () -> ctl.terminal().printLine(subject + " skipped its stall at [" + position + "]"));
        }

        private CtlExitCode suggestCommands(Ctl ctl, ArrayNode partitions) {
            partitions.removeIf(row -> !row.path("skippable").asBoolean());
            if (partitions.isEmpty()) {
                throw new CtlException(
                        CtlExitCode.FAILURE,
                        "nothing was skipped: the source [" + name + "] reports no stall that a skip would resolve");
            }
            ctl.terminal().warn("nothing was skipped: name the partition and its position");
            for (JsonNode row : partitions) {
                List<String> arguments = List.of(
                        name,
                        row.path("partition").asText(),
                        row.path("position").asText());
                ctl.terminal().warn("to skip a stall, run: " + formatCommand(GROUP, "skip", arguments));
            }
            return CtlExitCode.USAGE_ERROR;
        }
    }
}
