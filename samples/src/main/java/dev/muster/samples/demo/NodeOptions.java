package dev.muster.samples.demo;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command-line options of {@code ./muster node}. An omitted option is null and falls back to the usual node
 * settings, such as {@code MUSTER_PORT}.
 */
@Command(
        name = "muster node",
        customSynopsis = "[--name NAME] [--port PORT] [--seeds HOST:PORT,...] [--web PORT] [--data FOLDER]")
final class NodeOptions {
    /** The directory of the journal, which all nodes on this machine share. */
    @Option(names = "--data")
    @Nullable
    Path data;

    /** Whether the process exits with its parent, which it detects by the end of standard input. */
    @Option(names = "--with-parent")
    boolean endsWithParent;

    String name = "node-" + ProcessHandle.current().pid();

    @Nullable
    Integer port;

    @Nullable
    List<String> seeds;

    private @Nullable Integer web;

    /** Sets the name under which the page shows this node. */
    @Option(names = "--name")
    void setName(String value) {
        if (!value.matches("[A-Za-z0-9._-]{1,32}")) {
            throw new IllegalArgumentException(
                    "--name must be 1 to 32 letters, digits, dots, underscores or dashes, was '" + value + "'");
        }
        name = value;
    }

    /** Sets the cluster port; 0 picks a free port. */
    @Option(names = "--port")
    void setPort(String value) {
        port = parsePort("--port", value);
    }

    /**
     * Sets the members to join through, as comma-separated {@code host:port} pairs. An empty value forms a new cluster.
     */
    @Option(names = "--seeds")
    void setSeeds(String value) {
        seeds = value.isEmpty() ? List.of() : List.of(value.split(",", -1));
    }

    @Option(names = "--web")
    void setWebPort(String value) {
        web = parsePort("--web", value);
    }

    /**
     * Returns the port of the page from {@code --web}, or else from {@code MUSTER_WEB_PORT}. The default is 0, which
     * picks a free port.
     */
    int webPort(Map<String, String> environment) {
        String fromEnvironment = environment.getOrDefault("MUSTER_WEB_PORT", "");
        return web != null
                ? web
                : fromEnvironment.isBlank() ? 0 : parsePort("MUSTER_WEB_PORT", fromEnvironment.strip());
    }

    private static int parsePort(String option, String value) {
        if (!value.matches("[0-9]{1,5}") || Integer.parseInt(value) > 65_535) {
            throw new IllegalArgumentException(option + " must be a port between 0 and 65535, was '" + value + "'");
        }
        return Integer.parseInt(value);
    }
}
