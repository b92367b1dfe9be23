package dev.muster.samples.demo;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command line of one node. What it does not say is null, and comes from the settings of any node, such as {@code MUSTER_PORT}. */
@Command(
        name = "muster node",
        customSynopsis = "[--name NAME] [--port PORT] [--seeds HOST:PORT,...] [--web PORT] [--data FOLDER]")
final class NodeOptions {
    /** The folder of the journal, shared by all nodes of this machine. */
    @Option(names = "--data")
    @Nullable
    Path data;

    /** Whether the process also ends when whoever started it is gone: standard input ends then. */
    @Option(names = "--with-parent")
    boolean endsWithParent;

    String name = "node-" + ProcessHandle.current().pid();

    @Nullable
    Integer port;

    @Nullable
    List<String> seeds;

    private @Nullable Integer web;

    /** What the page calls the node. */
    @Option(names = "--name")
    void setName(String value) {
        if (!value.matches("[A-Za-z0-9._-]{1,32}")) {
            throw new IllegalArgumentException(
                    "--name must be 1 to 32 letters, digits, dots, underscores or dashes, was '" + value + "'");
        }
        name = value;
    }

    /** The port for members; 0 takes a free one. */
    @Option(names = "--port")
    void setPort(String value) {
        port = parsePort("--port", value);
    }

    /** Members to join through, as {@code host:port}; none forms a new cluster. */
    @Option(names = "--seeds")
    void setSeeds(String value) {
        seeds = value.isEmpty() ? List.of() : List.of(value.split(",", -1));
    }

    @Option(names = "--web")
    void setWebPort(String value) {
        web = parsePort("--web", value);
    }

    /** The port of the page: that of the command line, or else of {@code MUSTER_WEB_PORT}, or else a free one, as for 0. */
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
