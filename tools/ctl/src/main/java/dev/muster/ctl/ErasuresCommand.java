package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import picocli.CommandLine.Command;

/** The {@code erasures} subcommand. The list is in the store, so any node that has the store returns all of it. */
@Command(name = "erasures", description = "Lists the erasures that have begun and whose data is not yet removed.")
final class ErasuresCommand extends Subcommand {
    @Override
    CtlExitCode run(Ctl ctl) {
        JsonNode unfinished = ctl.send(CtlRequest.getWithToken("erasures"), "rows");
        CtlExitCode exitCode = ctl.printResult(
                unfinished,
                "no erasure is unfinished",
                Column.of("TYPE", "type"),
                Column.of("ID", "id"),
                Column.of("SINCE", "since"));
        if (unfinished.path("more").asBoolean()) {
            ctl.terminal().warn("more erasures are unfinished than are shown");
        }
        return unfinished.path("rows").isEmpty() ? exitCode : CtlExitCode.FAILURE;
    }
}
