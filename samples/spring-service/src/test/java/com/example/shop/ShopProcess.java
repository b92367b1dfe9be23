package com.example.shop;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A process that runs the fat jar and, as in production, reads its settings from the environment. Its log is written to
 * {@code target}.
 */
record ShopProcess(Process process, Path logFile) {
    static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static final Pattern PORT = Pattern.compile("Tomcat started on port ([0-9]+)");

    static ShopProcess start(int nodePort, List<Integer> seedPorts, Path data) throws IOException {
        Path log = Path.of("target", "shop-" + nodePort + ".log");
        ProcessBuilder command = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-jar",
                        "target/shop.jar",
                        "--server.address=127.0.0.1",
                        "--server.port=0",
                        "--management.server.address=127.0.0.1",
                        "--management.server.port=0",
                        "--management.tracing.sampling.probability=0",
                        // Tolerate long pauses on a busy machine. A killed process is still detected immediately.
                        "--muster.swim.local.suspicion.least=15s",
                        "--muster.downing.local.lease=15s",
                        "--spring.lifecycle.timeout-per-shutdown-phase=1h")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        Map<String, String> environment = command.environment();
        environment.put("MUSTER_PORT", String.valueOf(nodePort));
        environment.put("MUSTER_DATA", data.toString());
        environment.put("MUSTER_JOINTIMEOUT", "PT5M");
        for (int i = 0; i < seedPorts.size(); i++) {
            environment.put("MUSTER_SEEDS_" + i, "127.0.0.1:" + seedPorts.get(i));
        }
        return new ShopProcess(command.start(), log);
    }

    String log() throws IOException {
        return Files.readString(logFile);
    }

    /** Returns the application port and then the management port, omitting any that is not open yet. */
    List<String> ports() throws IOException {
        Matcher lines = PORT.matcher(log());
        return lines.results().map(line -> line.group(1)).toList();
    }

    URI application(String path) throws IOException {
        return URI.create("http://127.0.0.1:" + ports().get(0) + path);
    }

    URI management(String path) throws IOException {
        return URI.create("http://127.0.0.1:" + ports().get(1) + path);
    }

    boolean isReady() throws IOException, InterruptedException {
        if (!process.isAlive()) {
            throw new AssertionError("the process has ended:\n" + log());
        }
        return ports().size() == 2
                && get(management("/actuator/health/readiness")).statusCode() == 200;
    }

    static HttpResponse<String> get(URI page) throws IOException, InterruptedException {
        return send(HttpRequest.newBuilder(page));
    }

    static HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
}
