package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code erasures} subcommand. It needs a node that has the store. */
@Command(
        name = "erasures",
        description = "Lists the erasures that wait or whose data is not yet removed, or forces one.",
        subcommands = ErasuresCommand.ForceCommand.class)
final class ErasuresCommand extends Subcommand {
    @Override
    CtlExitCode run(Ctl ctl) {
        JsonNode unfinished = ctl.send(CtlRequest.getWithToken("erasures"), "rows");
        CtlExitCode exitCode = ctl.printResult(
                unfinished,
                "no erasure is unfinished",
                Column.of("TYPE", "type"),
                Column.of("ID", "id"),
                Column.of("SINCE", "since"),
                Column.of("REASON", "reason"));
        if (unfinished.path("more").asBoolean()) {
            ctl.terminal().warn("more erasures are unfinished than are shown");
        }
        return unfinished.path("rows").isEmpty() ? exitCode : CtlExitCode.FAILURE;
    }

    @Command(name = "force", description = "Lets a waiting erasure delete events that a consumer has not read.")
    static final class ForceCommand extends Subcommand {
        @Parameters(index = "0", paramLabel = "TYPE", description = "The entity type.")
        private String type = "";

        @Parameters(index = "1", arity = "0..1", paramLabel = "ID", description = "The entity's id.")
        private @Nullable String id;

        @Option(names = "--all", description = "Forces all erasures of the type that are waiting now.")
        private boolean isAll;

        @Override
        CtlExitCode run(Ctl ctl) {
            if (isAll == (id != null)) {
                throw new CtlException(CtlExitCode.USAGE_ERROR, "give either an id or --all");
            }
            JsonNode result = ctl.send(
                    CtlRequest.post("erasures/force")
                            .withParameter("type", type)
                            .withParameter("id", id)
                            .withParameter("all", isAll),
                    "forced");
            return ctl.printResult(
                    result,
                    () -> ctl.terminal()
                            .printLine("forced " + result.path("forced").asInt()
                                    + " of the waiting erasures; their next checks delete the events"));
        }
    }
}
