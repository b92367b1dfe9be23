package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Terminal.Column;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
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
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;

/**
 * The entry point of {@code muster ctl}. It holds the options common to all subcommands, sends their requests, and maps
 * their results to exit codes. It communicates with a node only over HTTP. Each instance runs one command.
 */
@Command(
        name = "muster ctl",
        description = "Inspects and controls a running cluster through the web port of any of its nodes.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            ClusterCommands.StatusCommand.class,
            ClusterCommands.MembersCommand.class,
            ClusterCommands.ShardsCommand.class,
            ClusterCommands.DecisionsCommand.class,
            EntityCommands.WhereCommand.class,
            EntityCommands.HotEntitiesCommand.class,
            UsageCommands.MemoryCommand.class,
            UsageCommands.SlowCommand.class,
            EntityCommands.InspectEntityCommand.class,
            AskCommand.class,
            IdsCommand.class,
            KeysCommand.class,
            ErasuresCommand.class,
            UnreadCommand.class,
            EventsCommand.class,
            ConsumersCommand.class,
            SourcesCommand.class,
            ViewsCommand.class,
            EntityCommands.LocksCommand.class,
            WorkflowsCommand.class,
            LimitsCommand.class,
            MessagesCommand.class,
            JournalCommandGroup.class,
            ClusterCommands.LogLevelCommand.class,
            DrainCommand.class
        },
        footer =
                "%nThe commands schema, upgrade-keyspace, cluster, reshard, restored, and journal backup FILE|check|rescue|copy work directly on "
                        + "the store. Run them with ./muster ctl in a source checkout, or with the main class "
                        + "dev.muster.persistence.ctl.StoreCtl on your application's class path.",
        exitCodeListHeading = "Exit codes:%n",
        exitCodeList = {
            "0:Success.",
            "1:The command found a problem, found nothing, or did not complete its action.",
            "2:The arguments are invalid.",
            "3:The node did not respond or could not serve the request.",
            "4:The token is missing or wrong, or a proxy or filter denied access.",
            "5:The result is incomplete, for example because a member did not respond.",
            "6:The request of ask may or may not have taken effect."
        })
public final class Ctl {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration MAX_TIMEOUT = Duration.ofDays(1);
    private static final Set<String> WILDCARD_HOSTS = Set.of("", "0.0.0.0", "::", "[::]");

    private final Map<String, String> environment;
    private final InputStream input;
    private final Terminal terminal;

    @Option(
            names = {"-u", "--url"},
            paramLabel = "URL",
            scope = ScopeType.INHERIT,
            description = "The base URL of a node's web port, such as http://127.0.0.1:8080; it may include a "
                    + "path. Default: MUSTERCTL_URL, then MUSTER_WEB_HOST and MUSTER_WEB_PORT.")
    private @Nullable String url;

    @Option(
            names = {"-t", "--token-file"},
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "A file that contains the node's token, which is required to make changes and to read "
                    + "user data. Default: MUSTERCTL_TOKEN_FILE, then MUSTER_WEB_TOKEN_FILE.")
    private @Nullable Path tokenFile;

    @Mixin
    private TlsOptions tlsOptions = new TlsOptions();

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            scope = ScopeType.INHERIT,
            description = "How long to wait for a response. Default: 10s; 30s for ask --key, and 1h for a backup.")
    private @Nullable Duration timeout;

    @Option(
            names = "--json",
            scope = ScopeType.INHERIT,
            description = "Prints the result as JSON on one line, for scripts.")
    private boolean isJson;

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "Shows this help.")
    @SuppressWarnings("UnusedVariable") // Read by picocli.
    private boolean isHelpRequested;

    private @Nullable NodeHttpClient client;

    private Ctl(Map<String, String> environment, InputStream input, Terminal terminal) {
        this.environment = environment;
        this.input = input;
        this.terminal = terminal;
    }

    /**
     * Runs one command and exits the process with its exit code.
     *
     * @param arguments the command and its options; see {@code --help}
     */
    public static void main(String[] arguments) {
        boolean isUnicode = "UTF-8".equalsIgnoreCase(System.getProperty("native.encoding"));
        Terminal terminal = new Terminal(openWriter(FileDescriptor.out), openWriter(FileDescriptor.err), isUnicode);
        System.exit(run(System.getenv(), System.in, terminal, arguments));
    }

    /** Bypasses {@code System.out}, which swallows write errors and would hide that the reader has closed the pipe. */
    private static PrintWriter openWriter(FileDescriptor stream) {
        return new PrintWriter(new FileOutputStream(stream), false, StandardCharsets.UTF_8);
    }

    /** Runs one command and returns its exit code. */
    static int run(Map<String, String> environment, InputStream input, Terminal terminal, String... arguments) {
        if (!terminal.isUnicode() && Arrays.stream(arguments).anyMatch(argument -> argument.contains("\uFFFD"))) {
            terminal.warn("an argument contains characters that the current locale cannot decode; set LC_ALL=C.UTF-8");
            return CtlExitCode.USAGE_ERROR.code();
        }
        CommandLine commandLine = new CommandLine(new Ctl(environment, input, terminal));
        AskCommand.removeOperatorOptions(commandLine);
        WorkflowsCommand.removeSubcommandsIfStuck(commandLine, arguments);
        int code = commandLine
                .registerConverter(Duration.class, CtlDurations::parse)
                .setExpandAtFiles(false) // An entity id may begin with @.
                .setColorScheme(Help.defaultColorScheme(Help.Ansi.OFF))
                .setUsageHelpWidth(110)
                .setOut(terminal.out())
                .setErr(terminal.err())
                .setParameterExceptionHandler((usageError, rawArguments) -> onUsageError(terminal, usageError))
                .setExecutionExceptionHandler((thrown, command, parsed) -> onCommandFailure(terminal, thrown))
                .execute(arguments);
        terminal.out().flush();
        terminal.err().flush();
        return code;
    }

    private static int onUsageError(Terminal terminal, ParameterException usageError) {
        terminal.warn(String.valueOf(usageError.getMessage()));
        CommandLine command = usageError.getCommandLine();
        if (command.getSubcommands().isEmpty()) {
            terminal.err().print(command.getHelp().fullSynopsis());
        } else {
            command.usage(terminal.err(), Help.Ansi.OFF);
        }
        return CtlExitCode.USAGE_ERROR.code();
    }

    private static int onCommandFailure(Terminal terminal, Exception thrown) {
        if (thrown instanceof CtlException failure) {
            terminal.warn(String.valueOf(failure.getMessage()));
            return failure.exitCode().code();
        }
        terminal.warn("unexpected error: " + thrown);
        return CtlExitCode.FAILURE.code();
    }

    Terminal terminal() {
        return terminal;
    }

    InputStream input() {
        return input;
    }

    /** Returns whether the command line names the operator's port or token. */
    boolean hasOperatorOptions() {
        return url != null || tokenFile != null;
    }

    /** Returns the value of {@code --timeout}, or the given default. */
    Duration resolveTimeout(Duration defaultTimeout) {
        Duration effectiveTimeout = Objects.requireNonNullElse(timeout, defaultTimeout);
        if (effectiveTimeout.isZero() || effectiveTimeout.compareTo(MAX_TIMEOUT) > 0) {
            throw new CtlException(CtlExitCode.USAGE_ERROR, "--timeout must be between 1s and 1d");
        }
        return effectiveTimeout;
    }

    boolean isJson() {
        return isJson;
    }

    /**
     * Sends a request with the default timeout and returns the node's JSON response.
     *
     * @param requiredField a field that every valid response has, so that JSON from an unrelated server is not mistaken
     *     for success
     */
    JsonNode send(CtlRequest request, String requiredField) {
        return send(request, requiredField, DEFAULT_TIMEOUT);
    }

    /** Sends a request that needs a different default timeout. The {@code --timeout} option still takes precedence. */
    JsonNode send(CtlRequest request, String requiredField, Duration defaultTimeout) {
        Duration effectiveTimeout = resolveTimeout(defaultTimeout);
        if (client == null) {
            client = new NodeHttpClient(
                    new Endpoint(
                            resolveUrl(),
                            "--url",
                            resolveTls(
                                    "MUSTERCTL_CA_FILE",
                                    "MUSTERCTL_CLIENT_CERT",
                                    "MUSTERCTL_CLIENT_KEY",
                                    "MUSTERCTL_CLIENT_PASSWORD_FILE")),
                    resolveTokenFile());
        }
        JsonNode response = client.send(request, effectiveTimeout);
        if (!response.has(requiredField)) {
            throw new CtlException(
                    CtlExitCode.UNAVAILABLE,
                    "the server at " + resolveUrl() + " is not a Muster node" + request.unknownOutcomeNote());
        }
        return response;
    }

    /**
     * Prints the response as JSON if {@code --json} is set, and runs {@code printText} otherwise. Then warns about
     * members that did not respond and rows that were omitted, and returns the corresponding exit code.
     */
    CtlExitCode printResult(JsonNode response, Runnable printText) {
        if (isJson) {
            terminal.printJsonLine(response);
        } else {
            printText.run();
        }
        for (JsonNode missing : response.path("missing")) {
            terminal.warn(missing.path("member").asText() + " "
                    + missing.path("reason").asText());
        }
        int omitted = response.path("omitted").asInt();
        if (omitted > 0) {
            terminal.warn(omitted + " more rows were omitted because the members' responses reached their size limit");
        }
        return response.path("missing").isEmpty() && omitted == 0 ? CtlExitCode.OK : CtlExitCode.INCOMPLETE;
    }

    /** Prints a response that consists of rows as a table, or prints {@code emptyMessage} if it has no rows. */
    CtlExitCode printResult(JsonNode response, String emptyMessage, Column... columns) {
        return printResult(response, () -> printRows(response, emptyMessage, List.of(columns)));
    }

    void printRows(JsonNode response, String emptyMessage, List<Column> columns) {
        if (response.path("rows").isEmpty()) {
            terminal.printLine(emptyMessage
                    + (response.path("missing").isEmpty() ? "" : ", according to the members that responded"));
        } else {
            terminal.printTable(response.path("rows"), columns);
        }
    }

    /**
     * This tool's own variables do not begin with {@code MUSTER_}, because a node refuses to start if its environment
     * has an unknown variable with that prefix.
     */
    private String resolveUrl() {
        String configured = url == null ? readEnvironmentVariable("MUSTERCTL_URL") : url;
        if (url != null || !configured.isEmpty()) {
            return configured;
        }
        String port = readEnvironmentVariable("MUSTER_WEB_PORT");
        if (!port.matches("[1-9][0-9]*")) {
            throw new CtlException(
                    CtlExitCode.USAGE_ERROR,
                    "no node specified; pass --url, as in --url http://127.0.0.1:8080, or set MUSTERCTL_URL");
        }
        return localUrl("MUSTER_WEB_HOST", port, "MUSTER_WEB_TLS_KEY_STORE");
    }

    /** Returns the URL of the server that the node's variables configure on the same machine. */
    String localUrl(String hostVariable, String port, String keyStoreVariable) {
        String scheme = readEnvironmentVariable(keyStoreVariable).isEmpty() ? "" : "https://";
        return scheme + addressOf(readEnvironmentVariable(hostVariable), port);
    }

    /** Returns the TLS files from the options, and otherwise from the given variables. */
    ClientTls resolveTls(String caVariable, String certificateVariable, String keyVariable, String passwordVariable) {
        return new ClientTls(
                resolveFile(tlsOptions.caFile, caVariable),
                resolveFile(tlsOptions.certificate, certificateVariable),
                resolveFile(tlsOptions.key, keyVariable),
                resolveFile(tlsOptions.passwordFile, passwordVariable));
    }

    @Nullable
    Path resolveFile(@Nullable Path option, String variable) {
        String configured = readEnvironmentVariable(variable);
        return option != null || configured.isEmpty() ? option : Path.of(configured);
    }

    /** Returns the address at which a program on the same machine reaches a server that is bound to {@code host}. */
    private static String addressOf(String host, String port) {
        if (WILDCARD_HOSTS.contains(host)) {
            return "127.0.0.1:" + port;
        }
        return (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + port;
    }

    private @Nullable Path resolveTokenFile() {
        return resolveFile(resolveFile(tokenFile, "MUSTERCTL_TOKEN_FILE"), "MUSTER_WEB_TOKEN_FILE");
    }

    /** Returns the value without surrounding white space, or an empty string if the variable is not set. */
    String readEnvironmentVariable(String name) {
        return environment.getOrDefault(name, "").strip();
    }
}
