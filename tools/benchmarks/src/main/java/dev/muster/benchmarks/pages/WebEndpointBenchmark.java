package dev.muster.benchmarks.pages;

import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.BenchProcess;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.harness.WorkDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The {@code pages} case. Measures the CPU time of an idle node while five clients stream its console, and the latency
 * of {@code /ready} while other clients hold half-sent requests open.
 */
public final class WebEndpointBenchmark {
    /**
     * Disables the C2 compiler, which stays busy for minutes after startup and uses more CPU time than the code being
     * measured.
     */
    private static final List<String> JVM_FLAGS = List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private static final List<String> SUBJECTS = List.of("with", "without");
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(30);
    private static final int CONSOLE_VIEWERS = 5;
    private static final int HALF_SENT_REQUESTS = 200;

    /** Kept small because the node closes a half-sent request after ten seconds. */
    private static final int PROBES = 50;

    /**
     * The time for an event stream to detect that its client has disconnected, and for JIT compilation after a burst to
     * finish.
     */
    private static final int SETTLE_SECONDS = 5;

    private final String token = UUID.randomUUID().toString();
    private final ResultSheet sheet;
    private final int rounds;
    private final int seconds;

    private WebEndpointBenchmark(BenchOptions options, ResultSheet sheet) {
        this.sheet = sheet;
        this.rounds = options.intValue("rounds", new Defaults("4", "1"), 1000);
        this.seconds = options.intValue("seconds", new Defaults("20", "3"), 600);
    }

    /** Runs the measured node in its own JVM and all other members in a second JVM. */
    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        WebEndpointBenchmark benchmark = new WebEndpointBenchmark(options, sheet);
        int nodes = options.intValue("nodes", Defaults.always("3"), 100);
        List<Integer> sizes = options.intValues("shards", new Defaults("256,4096", "256"), 4096);
        sheet.addNote(HostMachine.describe() + ", each JVM with " + String.join(" ", JVM_FLAGS));
        sheet.setColumnOrder(SUBJECTS);
        for (int shards : sizes) {
            try (WorkDirectory directory = WorkDirectory.createTemporary("muster-pages")) {
                benchmark.measure(directory.path(), nodes, shards);
            }
        }
    }

    private void measure(Path directory, int nodes, int shards) throws IOException, InterruptedException {
        NamedValues params = NamedValues.empty()
                .with("data", directory)
                .with("token", Files.writeString(directory.resolve("token"), token))
                .with("shards", shards);
        try (BenchProcess measuredNode =
                startChild("watched", params.with("nodes", 1).with("seed", "none"))) {
            NamedValues addresses = measuredNode.ask("addresses", NamedValues.empty(), COMMAND_TIMEOUT);
            URI baseUri = URI.create(addresses.getString("web"));
            NamedValues others = params.with("nodes", Math.max(1, nodes - 1)).with("seed", addresses.getString("seed"));
            try (BenchProcess members = startChild("others", others)) {
                members.ask("fill", NamedValues.empty(), COMMAND_TIMEOUT);
                measuredNode.ask("fill", NamedValues.empty(), COMMAND_TIMEOUT);
                String cell = Math.max(2, nodes) + " nodes, " + shards + " shards, ";
                measureConsoleCpu(measuredNode, baseUri, CONSOLE_VIEWERS); // warm-up that loads the classes
                measureReadyLatencies(baseUri, 0);
                for (int round = 0; round < rounds; round++) {
                    for (String subject : RoundOrder.forRound(SUBJECTS, round)) {
                        sheet.reportProgress(cell + "round " + round + ", " + subject);
                        NamedValues result =
                                measureConsoleCpu(measuredNode, baseUri, subject.equals("with") ? CONSOLE_VIEWERS : 0);
                        sheet.add(
                                cell + "5 console viewers",
                                "% of a core, process",
                                subject,
                                result.getDouble("process"));
                        sheet.add(
                                cell + "5 console viewers",
                                "% of a core, HTTP threads",
                                subject,
                                result.getDouble("pages"));
                        double[] millis =
                                measureReadyLatencies(baseUri, subject.equals("with") ? HALF_SENT_REQUESTS : 0);
                        sheet.add(
                                cell + "200 half-sent requests",
                                "ready, median ms",
                                subject,
                                Percentile.of(millis, 0.5));
                        sheet.add(
                                cell + "200 half-sent requests",
                                "ready, longest ms",
                                subject,
                                Percentile.of(millis, 1));
                    }
                }
            }
        }
    }

    private static BenchProcess startChild(String name, NamedValues params) throws IOException, InterruptedException {
        return BenchProcess.startAndAwaitReady(name, ConsoleNodes.class, JVM_FLAGS, params);
    }

    /**
     * Opens the event streams and measures the CPU usage of the idle node. Every second viewer streams the full
     * console, which requires the token.
     */
    private NamedValues measureConsoleCpu(BenchProcess node, URI baseUri, int viewers)
            throws IOException, InterruptedException {
        node.ask("heat", NamedValues.empty(), COMMAND_TIMEOUT);
        List<Socket> sockets = new ArrayList<>();
        AtomicInteger openStreams = new AtomicInteger();
        try {
            for (int viewer = 0; viewer < viewers; viewer++) {
                String path = viewer % 2 == 0 ? "/console/full/events" : "/console/events";
                sockets.add(connectAndSend(baseUri, requestHead(path) + "Authorization: Bearer " + token + "\r\n\r\n"));
                drainInBackground(sockets.get(viewer), openStreams);
            }
            TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
            NamedValues result = node.ask("rest", NamedValues.empty().with("seconds", seconds), COMMAND_TIMEOUT);
            if (openStreams.get() != viewers) {
                throw new IllegalStateException(
                        "Only " + openStreams + " of " + viewers + " console streams stayed open until the end");
            }
            return result;
        } finally {
            closeAll(sockets);
        }
    }

    private static void drainInBackground(Socket socket, AtomicInteger openStreams) throws IOException {
        InputStream stream = requireOk(socket);
        openStreams.incrementAndGet();
        Thread reader = new Thread(() -> {
            try {
                stream.transferTo(OutputStream.nullOutputStream());
            } catch (IOException closed) {
                // Either the measurement is over, or the check of the open stream count will fail it.
            }
            openStreams.decrementAndGet();
        });
        reader.setDaemon(true);
        reader.start();
    }

    /**
     * Returns the latencies of {@code /ready} in milliseconds. Each probe opens a new connection, as Kubernetes probes
     * do.
     */
    private static double[] measureReadyLatencies(URI baseUri, int halfSent) throws IOException, InterruptedException {
        List<Socket> halfSentSockets = new ArrayList<>();
        try {
            for (int half = 0; half < halfSent; half++) {
                halfSentSockets.add(connectAndSend(baseUri, requestHead("/ready")));
            }
            TimeUnit.MILLISECONDS.sleep(500);
            double[] millis = new double[PROBES];
            for (int probe = 0; probe < PROBES; probe++) {
                long startNanos = System.nanoTime();
                try (Socket socket = connectAndSend(baseUri, requestHead("/ready") + "Connection: close\r\n\r\n")) {
                    requireOk(socket).transferTo(OutputStream.nullOutputStream());
                }
                millis[probe] = (System.nanoTime() - startNanos) / 1e6;
            }
            for (Socket half : halfSentSockets) { // a response proves that the connection stayed open
                half.getOutputStream().write("\r\n".getBytes(StandardCharsets.US_ASCII));
                requireOk(half);
            }
            return millis;
        } finally {
            closeAll(halfSentSockets);
        }
    }

    private static String requestHead(String path) {
        return "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n";
    }

    private static Socket connectAndSend(URI baseUri, String text) throws IOException {
        Socket socket = new Socket(baseUri.getHost(), baseUri.getPort());
        socket.setSoTimeout((int) COMMAND_TIMEOUT.toMillis());
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private static InputStream requireOk(Socket socket) throws IOException {
        String expected = "HTTP/1.1 200";
        String status = new String(socket.getInputStream().readNBytes(expected.length()), StandardCharsets.US_ASCII);
        if (!status.equals(expected)) {
            throw new IllegalStateException("The response must begin with " + expected + ", was [" + status + "]");
        }
        return socket.getInputStream();
    }

    private static void closeAll(List<Socket> sockets) throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
