package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code unread} subcommand. It needs a node that hosts the type. */
@Command(name = "unread", description = "Lists the values of a withdrawn release that stop entities, or gives them up.")
final class UnreadCommand extends Subcommand {
    /** The node reads every entity of the type. */
    private static final Duration TIMEOUT = Duration.ofHours(1);

    @Parameters(index = "0", paramLabel = "TYPE", description = "The entity type.")
    private String type = "";

    @Parameters(index = "1", arity = "0..1", paramLabel = "ID", description = "The entity's id; all by default.")
    private @Nullable String id;

    @Option(
            names = "--give-up",
            paramLabel = "COUNT",
            description = "Gives up the values, if there are as many as listed before.")
    private @Nullable Long confirmedCount;

    @Override
    CtlExitCode run(Ctl ctl) {
        CtlRequest request = confirmedCount == null
                ? CtlRequest.getWithToken("unread")
                : CtlRequest.post("unread/give-up").withParameter("values", confirmedCount);
        JsonNode found = ctl.send(request.withParameter("type", type).withParameter("id", id), "rows", TIMEOUT);
        long values = found.path("values").asLong();
        String total =
                "values: " + values + ", entities: " + found.path("entities").asLong();
        if (confirmedCount != null) {
            return ctl.printResult(found, () -> ctl.terminal().printLine("given up (" + total + ")"));
        }
        CtlExitCode exitCode = ctl.printResult(
                found,
                "no stored value is unread",
                Column.of("ID", "id"),
                Column.of("COMPONENT", "component"),
                Column.of("VALUES", "values"));
        if (values > 0) {
            ctl.terminal().warn("nothing was changed; to lose these (" + total + "), add --give-up " + values);
        }
        return values == 0 ? exitCode : CtlExitCode.FAILURE;
    }
}
