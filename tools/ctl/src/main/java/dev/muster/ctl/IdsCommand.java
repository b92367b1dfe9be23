package dev.muster.ctl;

import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code ids} subcommand. */
@Command(name = "ids", description = "Prints the ids of the stored entities of a type, without activating them.")
final class IdsCommand extends PagedListCommand {
    @Parameters(paramLabel = "TYPE", description = "An event-sourced entity type, a durable one or a workflow type.")
    private String type = "";

    @Override
    String listName() {
        return "ids";
    }

    @Override
    CtlRequest select(CtlRequest request) {
        return request.withParameter("type", type);
    }
}
