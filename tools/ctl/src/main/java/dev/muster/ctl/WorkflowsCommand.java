package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** Lists workflows. Its subcommands show one, print a type's graph, and repair workflows. */
@Command(
        name = "workflows",
        description = "Lists, shows and repairs workflows. With a type and no subcommand, it is the same as list.",
        subcommands = {
            WorkflowsCommand.ListCommand.class,
            WorkflowsCommand.ShowCommand.class,
            WorkflowsCommand.GraphCommand.class,
            WorkflowChangeCommand.RetryCommand.class,
            WorkflowChangeCommand.SkipCommand.class,
            WorkflowChangeCommand.UndoCommand.class
        })
final class WorkflowsCommand extends Subcommand {
    private static final Column PHASE = Column.of("PHASE", "phase");
    private static final Column STEP = Column.of("STEP", "step");
    private static final Column SINCE = Column.of("SINCE", "since");
    private static final Column REASON = Column.of("REASON", "reason");

    @Option(
            names = "--stuck",
            description = "Lists the stuck workflows that the members hold in memory, of all types unless one is "
                    + "given. Exits with 1 if there are any.")
    private boolean isStuck;

    @Mixin
    private Listing listing = new Listing();

    /** With {@code --stuck}, a word such as {@code retry} names a type, so there are no subcommands. */
    static void removeSubcommandsIfStuck(CommandLine root, String... arguments) {
        boolean hasStuckOption = Arrays.stream(arguments)
                .takeWhile(argument -> !argument.equals("--"))
                .anyMatch(argument -> argument.equals("--stuck") || argument.startsWith("--stuck="));
        CommandLine workflows = root.getSubcommands().get("workflows");
        if (hasStuckOption && workflows != null) {
            workflows.getSubcommands().keySet().forEach(workflows.getCommandSpec()::removeSubcommand);
        }
    }

    /** Rejects arguments that precede a subcommand, because ignoring a filter would widen a change. */
    void requireNoArguments() {
        if (listing.type != null || listing.hasOptions()) {
            throw new CtlException(CtlExitCode.USAGE_ERROR, "put the type and the options after the subcommand");
        }
    }

    @Override
    CtlExitCode run(Ctl ctl) {
        return isStuck ? listStuck(ctl) : listing.print(ctl);
    }

    private CtlExitCode listStuck(Ctl ctl) {
        if (listing.hasOptions()) {
            throw new CtlException(
                    CtlExitCode.USAGE_ERROR,
                    "--stuck takes only a type; use workflows TYPE --phase stuck with filters");
        }
        JsonNode stuck =
                ctl.send(CtlRequest.getWithToken("workflows/stuck").withParameter("type", listing.type), "rows");
        CtlExitCode exitCode = ctl.printResult(
                stuck,
                "no workflow is stuck",
                Column.of("TYPE", "type"),
                Column.of("ID", "id"),
                ClusterCommands.MEMBER,
                STEP,
                SINCE,
                REASON);
        return stuck.path("rows").isEmpty() ? exitCode : CtlExitCode.FAILURE;
    }

    /** The arguments and the output of a listing from the store. */
    static final class Listing {
        private static final long DEFAULT_LIMIT = 1000;

        @Parameters(arity = "0..1", paramLabel = "TYPE", description = "The workflow type.")
        private @Nullable String type;

        @Option(names = "--phase", paramLabel = "PHASES", description = WorkflowPages.PHASE_HELP)
        private @Nullable String phases;

        @Option(names = "--step", paramLabel = "STEP", description = "Selects workflows that are at this step.")
        private @Nullable String step;

        @Option(names = "--limit", paramLabel = "N", description = "Stops after this many workflows. Default: 1000.")
        private @Nullable Long limit;

        @Option(
                names = "--after",
                paramLabel = "CURSOR",
                description = "Resumes at the cursor that an earlier run printed.")
        private @Nullable String cursor;

        private boolean hasOptions() {
            return phases != null || step != null || limit != null || cursor != null;
        }

        private CtlExitCode print(Ctl ctl) {
            if (type == null) {
                throw new CtlException(
                        CtlExitCode.USAGE_ERROR,
                        "name a workflow type, or run workflows --stuck for the stuck workflows of all types");
            }
            WorkflowPages pages =
                    new WorkflowPages(ctl, type, phases, step, cursor, limit == null ? DEFAULT_LIMIT : limit);
            while (pages.hasNext() && !ctl.terminal().isOutputClosed()) {
                JsonNode page = pages.next();
                if (ctl.isJson()) {
                    ctl.terminal().printJsonLine(page);
                } else if (!page.path("rows").isEmpty()) {
                    ctl.terminal()
                            .printTable(page.path("rows"), List.of(Column.of("ID", "id"), PHASE, STEP, SINCE, REASON));
                }
            }
            if (pages.matchCount() == 0 && !ctl.isJson()) {
                ctl.terminal().printLine("no workflow matches");
            }
            pages.warnIfLimited();
            return pages.hasUnreadable() ? CtlExitCode.INCOMPLETE : CtlExitCode.OK;
        }
    }

    /** A subcommand of {@code workflows}. */
    abstract static class WorkflowSubcommand extends Subcommand {
        @ParentCommand
        @SuppressWarnings("NullAway.Init") // Injected by picocli.
        private WorkflowsCommand parent;

        @Override
        final CtlExitCode run(Ctl ctl) {
            parent.requireNoArguments();
            return execute(ctl);
        }

        abstract CtlExitCode execute(Ctl ctl);
    }

    @Command(name = "list", description = "Lists the stored workflows of a type, without activating them.")
    static final class ListCommand extends WorkflowSubcommand {
        @Mixin
        private Listing listing = new Listing();

        @Override
        CtlExitCode execute(Ctl ctl) {
            return listing.print(ctl);
        }
    }

    @Command(name = "graph", description = "Prints the steps of a workflow type as a Mermaid flowchart.")
    static final class GraphCommand extends WorkflowSubcommand {
        @Parameters(paramLabel = "TYPE", description = "The workflow type.")
        private String type = "";

        @Override
        CtlExitCode execute(Ctl ctl) {
            JsonNode graph =
                    ctl.send(CtlRequest.getWithToken("workflows/graph").withParameter("type", type), "mermaid");
            return ctl.printResult(
                    graph, () -> graph.path("mermaid").asText().lines().forEach(ctl.terminal()::printLine));
        }
    }

    @Command(
            name = "show",
            description = "Shows what a workflow is waiting for, its recent history, and what each repair would do.")
    static final class ShowCommand extends WorkflowSubcommand {
        @Parameters(index = "0", paramLabel = "TYPE", description = "The workflow type.")
        private String type = "";

        @Parameters(index = "1", paramLabel = "ID", description = "The workflow id.")
        private String id = "";

        @Override
        CtlExitCode execute(Ctl ctl) {
            JsonNode workflow = ctl.send(
                    CtlRequest.getWithToken("workflows/show")
                            .withParameter("type", type)
                            .withParameter("id", id),
                    "status");
            CtlExitCode exitCode = ctl.printResult(workflow, () -> print(ctl.terminal(), workflow));
            if (workflow.has("details")) {
                return exitCode;
            }
            ctl.terminal()
                    .warn("only the stored status is shown, because the workflow did not reply: "
                            + workflow.path("fault").asText());
            return CtlExitCode.INCOMPLETE;
        }

        private void print(Terminal terminal, JsonNode workflow) {
            JsonNode status = workflow.path("status");
            JsonNode details = workflow.path("details");
            int pass = details.path("pass").asInt();
            terminal.printLine(type + " [" + id + "]");
            printField(terminal, "phase", status.path("phase").asText());
            printField(terminal, "step", status.path("step").asText() + (pass > 1 ? " (pass " + pass + ")" : ""));
            printField(terminal, "since", status.path("since").asText());
            printField(terminal, "reason", status.path("reason").asText());
            printField(terminal, "waiting for", details.path("waitingFor").asText());
            printField(
                    terminal,
                    "completed",
                    String.join(
                            ", ",
                            details.path("completedSteps")
                                    .valueStream()
                                    .map(JsonNode::asText)
                                    .toList()));
            printField(terminal, "parent", formatWorkflow(details, "parentType", "parentId", ""));
            if (details.path("branchCount").asInt() > 0) {
                printField(
                        terminal,
                        "branches",
                        details.path("completedBranchCount").asInt() + " of "
                                + details.path("branchCount").asInt() + " completed");
            }
            Column child = new Column("CHILD", row -> formatWorkflow(row, "childType", "childId", "-"));
            printSection(terminal, details.path("branches"), Column.of("BRANCH", "path"), PHASE, SINCE, child, REASON);
            printSection(
                    terminal,
                    details.path("history"),
                    Column.of("AT", "at"),
                    STEP,
                    Column.of("TIMES", "times"),
                    Column.of("EVENT", "text"));
            printRepairs(terminal, workflow.path("repairs"));
        }

        private static void printRepairs(Terminal terminal, JsonNode repairs) {
            if (repairs.path("undo").asText().isEmpty()) {
                return;
            }
            terminal.printLine("");
            terminal.printLine("What a repair would do now:");
            terminal.printLine("  skip: " + repairs.path("skip").asText());
            terminal.printLine("  undo: " + repairs.path("undo").asText());
            String assumed = repairs.path("undoAssumingNoEffect").asText();
            if (!assumed.isEmpty()) {
                terminal.printLine("  undo --assume-no-effect: " + assumed);
            }
        }

        private static String formatWorkflow(JsonNode row, String typeField, String idField, String absent) {
            String typeName = row.path(typeField).asText();
            return typeName.isEmpty()
                    ? absent
                    : typeName + " [" + row.path(idField).asText() + "]";
        }

        private static void printField(Terminal terminal, String label, String value) {
            if (!value.isEmpty()) {
                terminal.printLine(String.format("  %-13s%s", label + ":", value));
            }
        }

        private static void printSection(Terminal terminal, JsonNode rows, Column... columns) {
            if (!rows.isEmpty()) {
                terminal.printLine("");
                terminal.printTable(rows, List.of(columns));
            }
        }
    }
}
