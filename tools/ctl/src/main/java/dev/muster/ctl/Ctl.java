package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;

/** {@code muster ctl}: the options that all commands have, and how they end. It knows a node only by HTTP. Each instance runs one command. */
@Command(
        name = "muster ctl",
        description = "Asks and tells a running cluster, through the web port of any of its nodes.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            ClusterCommands.Status.class,
            ClusterCommands.Members.class,
            ClusterCommands.Shards.class,
            ClusterCommands.Decisions.class,
            EntityCommands.Where.class,
            EntityCommands.Hot.class,
            EntityCommands.Entity.class,
            Events.class,
            EntityCommands.Locks.class,
            EntityCommands.Workflows.class,
            Journal.class,
            ClusterCommands.Log.class,
            Drain.class
        },
        footer =
                "%nIn a checkout, ./muster ctl schema, cluster, and journal backup FILE|check|rescue work on the store itself.",
        exitCodeListHeading = "Exit codes:%n",
        exitCodeList = {
            "0:all is well",
            "1:something is wrong, is not there, or was not done",
            "2:the arguments make no sense",
            "3:the node did not answer",
            "4:the token is missing or wrong, or something in front of the node denied access",
            "5:some member did not answer, so that the result is not whole"
        })
public final class Ctl {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration LONGEST_TIMEOUT = Duration.ofDays(1);
    private static final Set<String> ANY_HOST = Set.of("", "0.0.0.0", "::", "[::]");

    private final Map<String, String> environment;
    private final Terminal terminal;

    @Option(
            names = {"-u", "--url"},
            paramLabel = "URL",
            scope = ScopeType.INHERIT,
            description = "The pages of a node, such as http://127.0.0.1:8080, with a path if they have one. Default:"
                    + " MUSTERCTL_URL, or the node's own MUSTER_WEB_PORT.")
    private @Nullable String url;

    @Option(
            names = {"-t", "--token-file"},
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "Has the token, for changes and for user data. Default: MUSTERCTL_TOKEN_FILE, or the node's"
                    + " own MUSTER_WEB_TOKEN_FILE.")
    private @Nullable Path tokenFile;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            scope = ScopeType.INHERIT,
            description = "How long the node may take to answer. Default: 10s, and 1h for a backup.")
    private @Nullable Duration timeout;

    @Option(names = "--json", scope = ScopeType.INHERIT, description = "Prints JSON on one line, for scripts.")
    private boolean isJson;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "Shows this text.")
    @SuppressWarnings("UnusedVariable") // picocli reads it
    private boolean wantsHelp;

    private Ctl(Map<String, String> environment, Terminal terminal) {
        this.environment = environment;
        this.terminal = terminal;
    }

    /**
     * Runs one command, and ends the process with its exit code.
     *
     * @param arguments see {@code --help}
     */
    public static void main(String[] arguments) {
        boolean isUnicode = "UTF-8".equalsIgnoreCase(System.getProperty("native.encoding"));
        Terminal terminal = new Terminal(writer(FileDescriptor.out), writer(FileDescriptor.err), isUnicode);
        System.exit(run(System.getenv(), terminal, arguments));
    }

    /** Not through {@code System.out}, which keeps to itself that nobody reads any more. */
    private static PrintWriter writer(FileDescriptor stream) {
        return new PrintWriter(new FileOutputStream(stream), false, StandardCharsets.UTF_8);
    }

    /** Runs one command, and gives its exit code. */
    static int run(Map<String, String> environment, Terminal terminal, String... arguments) {
        if (!terminal.isUnicode() && Arrays.stream(arguments).anyMatch(word -> word.contains("\uFFFD"))) {
            terminal.warn("an argument has characters that this locale does not know; set LC_ALL=C.UTF-8");
            return Exit.USAGE.code();
        }
        int code = new CommandLine(new Ctl(environment, terminal))
                .registerConverter(Duration.class, Times::parse)
                .setExpandAtFiles(false) // an id may begin with @
                .setColorScheme(Help.defaultColorScheme(Help.Ansi.OFF))
                .setUsageHelpWidth(110)
                .setOut(terminal.out())
                .setErr(terminal.err())
                .setParameterExceptionHandler((wrong, words) -> misused(terminal, wrong))
                .setExecutionExceptionHandler((thrown, command, parsed) -> failed(terminal, thrown))
                .execute(arguments);
        terminal.out().flush();
        terminal.err().flush();
        return code;
    }

    private static int misused(Terminal terminal, ParameterException wrong) {
        terminal.warn(String.valueOf(wrong.getMessage()));
        CommandLine command = wrong.getCommandLine();
        if (command.getSubcommands().isEmpty()) {
            terminal.err().print(command.getHelp().fullSynopsis());
        } else {
            command.usage(terminal.err(), Help.Ansi.OFF);
        }
        return Exit.USAGE.code();
    }

    private static int failed(Terminal terminal, Exception thrown) {
        if (thrown instanceof Failure failure) {
            terminal.warn(String.valueOf(failure.getMessage()));
            return failure.exit().code();
        }
        terminal.warn("failed: " + thrown);
        return Exit.TROUBLE.code();
    }

    Terminal terminal() {
        return terminal;
    }

    boolean isJson() {
        return isJson;
    }

    /**
     * The node's answer.
     *
     * @param field one that such an answer always has, so that the JSON of some other server is not taken for good news
     */
    JsonNode ask(Request request, String field) {
        return ask(request, field, TIMEOUT);
    }

    /** The same for what takes another time, unless the operator has named one. */
    JsonNode ask(Request request, String field, Duration usual) {
        Duration limit = Objects.requireNonNullElse(timeout, usual);
        if (limit.isZero() || limit.compareTo(LONGEST_TIMEOUT) > 0) {
            throw new Failure(Exit.USAGE, "--timeout must be between 1s and 1d");
        }
        JsonNode answer = new Connection(url(), tokenFile()).send(request, limit);
        if (!answer.has(field)) {
            throw new Failure(Exit.NO_ANSWER, "what answers at " + url() + " is no node of Muster");
        }
        return answer;
    }

    /** Prints an answer as JSON if that is wanted, and as {@code forPeople} does otherwise; then says whose part it lacks. */
    Exit show(JsonNode answer, Runnable forPeople) {
        if (isJson) {
            terminal.json(answer);
        } else {
            forPeople.run();
        }
        for (JsonNode missing : answer.path("missing")) {
            terminal.warn(missing.path("member").asText() + " "
                    + missing.path("reason").asText());
        }
        int omitted = answer.path("omitted").asInt();
        if (omitted > 0) {
            terminal.warn(omitted + " more rows did not fit the answers of the members");
        }
        return answer.path("missing").isEmpty() && omitted == 0 ? Exit.OK : Exit.INCOMPLETE;
    }

    /** The same for rows, with a sentence in place of an empty table. */
    Exit show(JsonNode answer, String none, Column... columns) {
        return show(answer, () -> {
            if (answer.path("rows").isEmpty()) {
                terminal.line(none + (answer.path("missing").isEmpty() ? "" : ", as far as members have said"));
            } else {
                terminal.table(answer.path("rows"), List.of(columns));
            }
        });
    }

    /** Variables of this command do not begin with {@code MUSTER_}: a node refuses to start beside one of those that it does not know. */
    private String url() {
        String named = url == null ? variable("MUSTERCTL_URL") : url;
        if (url != null || !named.isEmpty()) {
            return named;
        }
        String port = variable("MUSTER_WEB_PORT");
        if (!port.matches("[1-9][0-9]*")) {
            throw new Failure(Exit.USAGE, "say which node to ask, as in --url http://127.0.0.1:8080 or MUSTERCTL_URL");
        }
        String host = variable("MUSTER_WEB_HOST");
        if (ANY_HOST.contains(host)) {
            return "127.0.0.1:" + port;
        }
        return (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + port;
    }

    private @Nullable Path tokenFile() {
        String own = variable("MUSTERCTL_TOKEN_FILE");
        String named = own.isEmpty() ? variable("MUSTER_WEB_TOKEN_FILE") : own;
        return tokenFile != null || named.isEmpty() ? tokenFile : Path.of(named);
    }

    private String variable(String name) {
        return environment.getOrDefault(name, "").strip();
    }
}
