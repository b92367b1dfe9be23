package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code limits} subcommand, which only groups others. */
@Command(
        name = "limits",
        description = "Ends the pause of a rate limit.",
        subcommands = LimitsCommand.ResumeCommand.class)
final class LimitsCommand extends Subcommand {
    @Override
    CtlExitCode run(Ctl ctl) {
        throw new CtlException(CtlExitCode.USAGE_ERROR, "name a subcommand: limits resume NAME");
    }

    @Command(name = "resume", description = "Ends the pause that a service has asked for with Retry-After.")
    static final class ResumeCommand extends Subcommand {
        @Parameters(paramLabel = "NAME", description = "The rate limit.")
        private String name = "";

        @Override
        CtlExitCode run(Ctl ctl) {
            JsonNode result = ctl.send(CtlRequest.post("limits/resume").withParameter("name", name), "wasPaused");
            String message = "the rate limit [" + name + "] "
                    + (result.path("wasPaused").asBoolean() ? "grants permits again" : "was not paused");
            return ctl.printResult(result, () -> ctl.terminal().printLine(message));
        }
    }
}
