package dev.muster.samples.demo;

import static org.awaitility.Awaitility.await;

import dev.muster.harness.ChildJvm;
import dev.muster.harness.JvmOutputReader;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The ports of a node, and the process that currently uses them. */
final class Server {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    final int clusterPort = ShopCluster.findFreePort();
    final URI web = URI.create("http://127.0.0.1:" + ShopCluster.findFreePort());
    final URI api = URI.create("http://127.0.0.1:" + ShopCluster.findFreePort());
    ChildJvm jvm;
    private int starts;

    private final Class<?> main;
    private final Path directory;
    private final List<Server> servers;

    private Server(Class<?> main, Path directory, List<Server> servers) throws IOException {
        this.main = main;
        this.directory = directory;
        this.servers = servers;
    }

    /** Returns the stopped nodes of one cluster, whose main class gets the web port and the API port. */
    static List<Server> cluster(int size, Class<?> main, Path directory) throws IOException {
        List<Server> servers = new ArrayList<>();
        while (servers.size() < size) {
            servers.add(new Server(main, directory, servers));
        }
        return servers;
    }

    void start() throws IOException {
        start(List.of(), Map.of());
    }

    void start(List<String> moreFlags, Map<String, String> moreEnvironment) throws IOException {
        List<String> flags = new ArrayList<>(ChildJvm.smallNodeFlags());
        flags.add("-Dmuster.demo.folder=" + directory);
        flags.addAll(moreFlags);
        ProcessBuilder command = ChildJvm.processBuilder(
                flags,
                System.getProperty("java.class.path"),
                main.getName(),
                List.of(Integer.toString(web.getPort()), Integer.toString(api.getPort())));
        Map<String, String> environment = command.environment();
        environment.putAll(moreEnvironment);
        environment.put("MUSTER_PORT", Integer.toString(clusterPort));
        environment.put("MUSTER_DATA", directory.resolve("data").toString());
        environment.put("MUSTER_WEB_PORT", Integer.toString(web.getPort()));
        environment.put("MUSTER_WEB_SOCKETS", "streams");
        environment.put("MUSTER_INITIAL_NODES", Integer.toString(servers.size()));
        environment.put(
                "MUSTER_SEEDS",
                servers.stream()
                        .map(server -> "127.0.0.1:" + server.clusterPort)
                        .collect(Collectors.joining(",")));
        String name = "node-" + clusterPort + "-" + ++starts;
        Path log = Files.createDirectories(Path.of("target", "deployment-logs")).resolve(name + ".log");
        jvm = ChildJvm.start(name, command, JvmOutputReader.loggedTo(log, line -> {}, () -> {}));
        jvm.killOnParentDeath();
    }

    boolean isAlive() {
        return jvm != null && jvm.process().isAlive();
    }

    boolean isReady() {
        return HTTP.sendAsync(HttpRequest.newBuilder(web.resolve("/ready")).build(), BodyHandlers.discarding())
                .handle((response, failure) -> failure == null && response.statusCode() == 200)
                .join();
    }

    /** Returns how many streams have used HTTP instead of a socket, by reason. */
    Map<String, Long> fallbacks() {
        String metrics = HTTP.sendAsync(
                        HttpRequest.newBuilder(web.resolve("/metrics")).build(), BodyHandlers.ofString())
                .join()
                .body();
        return Pattern.compile("fallbacks_total\\{reason=\"(\\w+)\"} ([1-9]\\d*)")
                .matcher(metrics)
                .results()
                .collect(Collectors.toMap(found -> found.group(1), found -> Long.valueOf(found.group(2))));
    }

    void awaitReady() {
        await(jvm.name() + " is ready")
                .atMost(TIMEOUT)
                .failFast(() -> !isAlive())
                .until(this::isReady);
    }
}
