package dev.muster.ctl;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code ask} subcommand. Unlike all others, it calls the entities' HTTP API, so it uses neither the operator's URL
 * nor the operator's token.
 */
@Command(
        name = "ask",
        description = "Sends an exposed request to an entity through a node's HTTP API, and prints the reply as JSON.",
        exitCodeListHeading = "Exit codes:%n",
        exitCodeList = {
            "0:The entity replied.",
            "1:The entity rejected the request.",
            "2:The arguments are invalid, or the request is not exposed. Nothing happened.",
            "3:The API is unreachable, unavailable or overloaded. Nothing happened.",
            "4:Access was denied. Nothing happened.",
            "6:The request may or may not have taken effect."
        })
final class AskCommand extends Subcommand {
    private static final String DEFAULT_URL = "127.0.0.1:8090";
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

    /** Long enough for a failover. */
    private static final Duration DEFAULT_TIMEOUT_WITH_KEY = Duration.ofSeconds(30);

    /** The highest value of {@code muster.api.max-body}. */
    private static final int MAX_INPUT_BYTES = 16 << 20;

    private static final Pattern HEADER = Pattern.compile("([\\w!#$%&'*+.^`|~-]+):([\\t -~]*)");

    /** The command sets these itself, or the JDK would drop them without an error. */
    private static final Set<String> RESERVED_HEADERS = Set.of(
            "connection",
            "content-length",
            "content-type",
            "host",
            "idempotency-first-tried",
            "idempotency-key",
            "keep-alive",
            "muster-timeout-ms",
            "origin",
            "trailer",
            "transfer-encoding",
            "upgrade",
            "via");

    @Parameters(index = "0", paramLabel = "TYPE", description = "An entity type or a workflow type.")
    private String type = "";

    @Parameters(index = "1", paramLabel = "ID", description = "The entity's id, without any URL encoding.")
    private String id = "";

    @Parameters(index = "2", paramLabel = "REQUEST", description = "The request's name, such as Add, Add@2 or Start.")
    private String request = "";

    @Parameters(
            index = "3",
            arity = "0..1",
            paramLabel = "JSON",
            description =
                    "The request's fields as JSON, @FILE to read them from a file, or - for standard input. Default: {}.")
    private String json = "{}";

    @Option(
            names = "--api-url",
            paramLabel = "URL",
            description = "The base URL of the HTTP API. Default: MUSTERCTL_API_URL, then MUSTER_API_HOST and "
                    + "MUSTER_API_PORT, then " + DEFAULT_URL + ".")
    private @Nullable String url;

    @Option(
            names = "--api-token-file",
            paramLabel = "FILE",
            description = "A file that contains a bearer token for the API. Default: MUSTERCTL_API_TOKEN_FILE.")
    private @Nullable Path tokenFile;

    @Option(
            names = {"-H", "--header"},
            paramLabel = "HEADER",
            description = "Adds a header, given as 'Name: value', or those in @FILE, one per line. Can be repeated.")
    private List<String> headerArguments = new ArrayList<>();

    @Option(
            names = {"-k", "--key"},
            paramLabel = "KEY",
            description = "An idempotency key. The request then runs once, and is retried until the timeout.")
    private @Nullable String key;

    @Option(
            names = "--first-tried",
            paramLabel = "TIME",
            description = "When the key was first sent, such as 2030-01-31T09:30:00Z. A retry that comes too late is "
                    + "then refused instead of run again.")
    private @Nullable String firstTried;

    /** Removes the inherited options that do not apply, so that the help does not offer them. */
    static void removeOperatorOptions(CommandLine root) {
        CommandSpec ask =
                Objects.requireNonNull(root.getSubcommands().get("ask")).getCommandSpec();
        ask.remove(ask.findOption("--url"));
        ask.remove(ask.findOption("--token-file"));
    }

    @Override
    CtlExitCode run(Ctl ctl) {
        if (ctl.hasOperatorOptions()) {
            throw usageError(
                    "--url and --token-file are for the operator's port; ask takes --api-url and --api-token-file");
        } else if (type.isEmpty() || id.isEmpty() || request.isEmpty() || "".equals(key)) {
            throw usageError("the type, the id, the request and the key must not be empty");
        }
        Duration timeout = ctl.resolveTimeout(key == null ? DEFAULT_TIMEOUT : DEFAULT_TIMEOUT_WITH_KEY);
        ApiHttpClient client = new ApiHttpClient(
                new Endpoint(
                        resolveUrl(ctl),
                        "--api-url",
                        ctl.resolveTls(
                                "MUSTERCTL_API_CA_FILE",
                                "MUSTERCTL_API_CLIENT_CERT",
                                "MUSTERCTL_API_CLIENT_KEY",
                                "MUSTERCTL_API_CLIENT_PASSWORD_FILE")),
                resolveHeaders(ctl));
        Instant firstTriedTime = parseFirstTried();

        String reply =
                client.ask(new ApiHttpClient.Call(type, id, request, readBody(ctl), key, firstTriedTime), timeout);

        if (!reply.isEmpty()) {
            ctl.terminal().out().println(reply);
        }
        return CtlExitCode.OK;
    }

    private String resolveUrl(Ctl ctl) {
        String configured = url == null ? ctl.readEnvironmentVariable("MUSTERCTL_API_URL") : url;
        if (url != null || !configured.isEmpty()) {
            return configured;
        }
        String port = ctl.readEnvironmentVariable("MUSTER_API_PORT");
        return port.matches("[1-9][0-9]*")
                ? ctl.localUrl("MUSTER_API_HOST", port, "MUSTER_API_TLS_KEY_STORE")
                : DEFAULT_URL;
    }

    private List<Map.Entry<String, String>> resolveHeaders(Ctl ctl) {
        List<Map.Entry<String, String>> headers = new ArrayList<>();
        for (String argument : headerArguments) {
            if (argument.startsWith("@")) {
                new String(readFile(argument.substring(1)), StandardCharsets.UTF_8)
                        .lines()
                        .filter(line -> !line.isBlank())
                        .forEach(line -> headers.add(parseHeader(line)));
            } else {
                headers.add(parseHeader(argument));
            }
        }
        Path token = ctl.resolveFile(tokenFile, "MUSTERCTL_API_TOKEN_FILE");
        if (token != null
                && headers.stream().noneMatch(header -> header.getKey().equalsIgnoreCase("Authorization"))) {
            headers.add(Map.entry("Authorization", "Bearer " + Http.readToken(token)));
        }
        return headers;
    }

    private static Map.Entry<String, String> parseHeader(String line) {
        Matcher header = HEADER.matcher(line);
        if (!header.matches()) {
            // Do not echo the line, because it may contain a secret.
            throw usageError("a header must have the form 'Name: value', in printable ASCII");
        }
        String name = header.group(1);
        if (RESERVED_HEADERS.contains(name.toLowerCase(Locale.ROOT))) {
            throw usageError("--header cannot set " + name
                    + "; see muster ctl ask --help for --key, --first-tried and --timeout");
        }
        return Map.entry(name, header.group(2).strip());
    }

    private @Nullable Instant parseFirstTried() {
        if (firstTried == null) {
            return null;
        } else if (key == null) {
            throw usageError("--first-tried requires --key");
        }
        try {
            return OffsetDateTime.parse(firstTried).toInstant();
        } catch (DateTimeException malformed) {
            throw usageError("--first-tried must be a time such as 2030-01-31T09:30:00Z, was " + firstTried);
        }
    }

    private byte[] readBody(Ctl ctl) {
        byte[] body;
        if (json.equals("-")) {
            try {
                body = readBounded(ctl.input());
            } catch (IOException unreadable) {
                throw usageError("cannot read standard input: " + unreadable.getMessage());
            }
        } else {
            body = json.startsWith("@") ? readFile(json.substring(1)) : json.getBytes(StandardCharsets.UTF_8);
        }
        if (body.length == 0) {
            // The API would accept it as {}, but it is more likely an unset variable or a failed command in a pipeline.
            throw usageError("the JSON is empty; pass {} for a request without fields");
        }
        return body;
    }

    private static byte[] readFile(String name) {
        try (InputStream in = Files.newInputStream(Path.of(name))) {
            return readBounded(in);
        } catch (NoSuchFileException missing) {
            throw usageError("the file " + name + " does not exist");
        } catch (IOException | InvalidPathException unreadable) {
            throw usageError("cannot read the file " + name + ": " + unreadable);
        }
    }

    private static byte[] readBounded(InputStream in) throws IOException {
        byte[] bytes = in.readNBytes(MAX_INPUT_BYTES + 1);
        if (bytes.length > MAX_INPUT_BYTES) {
            throw new IOException("it is larger than " + (MAX_INPUT_BYTES >> 20) + " MiB");
        }
        return bytes;
    }

    private static CtlException usageError(String message) {
        return new CtlException(CtlExitCode.USAGE_ERROR, message);
    }
}
