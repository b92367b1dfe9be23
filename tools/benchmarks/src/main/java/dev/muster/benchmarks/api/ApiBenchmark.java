package dev.muster.benchmarks.api;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;

/**
 * The {@code api} case. Sends the same requests to the same entities through the HTTP API and through a hand-written
 * Spring MVC controller. The subjects alternate in one server JVM, and this process generates the load.
 */
public final class ApiBenchmark {
    private static final List<String> SUBJECTS = List.of("muster", "spring-async", "spring-blocking");
    private static final List<String> MODES = List.of("query", "write");
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(1);

    private final BenchProcess server;
    private final NamedValues ports;
    private final int entities;
    private final Duration roundTime;
    private long deposits;

    private ApiBenchmark(BenchProcess server, int entities, Duration roundTime)
            throws IOException, InterruptedException {
        this.server = server;
        this.ports = server.ask("ports", NamedValues.empty(), COMMAND_TIMEOUT);
        this.entities = entities;
        this.roundTime = roundTime;
    }

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        int rounds = options.intValue("rounds", new Defaults("5", "1"), 1000);
        int warmUps = options.intValue("warm-ups", new Defaults("11", "1"), 1000);
        int entities = options.intValue("entities", Defaults.always("200"), 100_000);
        Duration roundTime = Duration.ofSeconds(options.intValue("seconds", Defaults.always("1"), 600));
        List<Integer> connectionCounts = options.intValues("senders", new Defaults("1,64", "64"), 4000);
        List<String> subjects = options.choices("subjects", Defaults.always(String.join(",", SUBJECTS)), SUBJECTS);
        List<String> modes = options.choices("modes", Defaults.always(String.join(",", MODES)), MODES);
        BenchCluster.describeMachine(sheet);
        sheet.setColumnOrder(subjects);
        try (WorkDirectory directory = WorkDirectory.createTemporary("muster-bench");
                BenchProcess server = BenchProcess.startAndAwaitReady(
                        "api",
                        ApiNode.class,
                        BenchCluster.JVM_FLAGS,
                        NamedValues.empty().with("data", directory.path()))) {
            ApiBenchmark benchmark = new ApiBenchmark(server, entities, roundTime);
            benchmark.requireAllDepositsApplied(); // Activates the entities.
            for (int round = -warmUps; round < rounds; round++) {
                sheet.reportProgress("round " + round);
                for (String mode : modes) {
                    for (int connections : round < 0 ? List.of(Collections.max(connectionCounts)) : connectionCounts) {
                        for (String subject : RoundOrder.forRound(subjects, round + warmUps)) {
                            if (round < 0) {
                                benchmark.sendLoad(subject, mode, connections);
                            } else {
                                benchmark.measure(subject, mode, connections, sheet);
                            }
                        }
                    }
                }
            }
            benchmark.requireAllDepositsApplied();
        }
    }

    private void measure(String subject, String mode, int connections, ResultSheet sheet)
            throws IOException, InterruptedException {
        double cpuBefore = serverCpuNanos();
        HttpLoad.Result result = sendLoad(subject, mode, connections);
        double cpuNanos = serverCpuNanos() - cpuBefore;
        Histogram latencies = result.latencyNanos();
        String cell = mode + ", " + connections + (connections == 1 ? " connection" : " connections");
        sheet.add(cell, "thousand requests/s", subject, result.requestsPerSecond() / 1e3);
        sheet.add(cell, "p50 us", subject, latencies.getValueAtPercentile(50) / 1e3);
        sheet.add(cell, "p99 us", subject, latencies.getValueAtPercentile(99) / 1e3);
        sheet.add(cell, "server CPU us", subject, cpuNanos / 1e3 / latencies.getTotalCount());
    }

    private HttpLoad.Result sendLoad(String subject, String mode, int connections) throws IOException {
        boolean isMuster = subject.equals("muster");
        boolean isWrite = mode.equals("write");
        String prefix = isMuster ? "/entities/Account" : subject.replace("spring-", "/");
        String name = isWrite ? "Deposit" : "GetBalance";
        String body = isWrite ? "{\"cents\":1,\"reference\":\"order-17\"}" : "{\"currency\":\"EUR\"}";
        List<byte[]> requests = IntStream.range(0, entities)
                .mapToObj(index -> encodePost(prefix + "/a" + index + "/" + name, body))
                .toList();
        HttpLoad.Result result =
                HttpLoad.run(ports.getInt(isMuster ? "api" : "tomcat"), requests, connections, roundTime);
        deposits += isWrite ? result.latencyNanos().getTotalCount() : 0;
        return result;
    }

    private static byte[] encodePost(String path, String body) {
        return ("POST " + path + " HTTP/1.1\r\nHost: localhost\r\nAccept: application/json\r\n"
                        + "Content-Type: application/json\r\nContent-Length: " + body.length() + "\r\n\r\n" + body)
                .getBytes(StandardCharsets.US_ASCII);
    }

    private double serverCpuNanos() throws IOException, InterruptedException {
        return server.ask("cpu", NamedValues.empty(), COMMAND_TIMEOUT).getDouble("nanos");
    }

    private void requireAllDepositsApplied() throws IOException, InterruptedException {
        long cents = Long.parseLong(server.ask("total", NamedValues.empty().with("entities", entities), COMMAND_TIMEOUT)
                .getString("cents"));
        if (cents != deposits) {
            throw new IllegalStateException(deposits + " deposits were confirmed, but the accounts hold " + cents);
        }
    }
}
