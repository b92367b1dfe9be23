package dev.muster.benchmarks.pages;

import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Options.Defaults;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.measure.Turns;
import dev.muster.benchmarks.process.Child;
import dev.muster.benchmarks.process.Machine;
import dev.muster.benchmarks.process.Words;
import dev.muster.harness.WorkFolder;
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

/** The processor time of a resting node while five watch its console, and the time to an answer of {@code /ready} beside half-sent requests. */
public final class PageCosts {
    /** The optimizing compiler works for minutes after a start, and takes more than what is measured. */
    private static final List<String> FLAGS = List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private static final List<String> SUBJECTS = List.of("with", "without");
    private static final Duration LIMIT = Duration.ofMinutes(30);
    private static final int WATCHERS = 5;
    private static final int HALF_SENT = 200;

    /** Few, as the node ends a half-sent request after ten seconds. */
    private static final int PROBES = 50;

    /** Until a stream has noticed that its client is gone, and until what was compiled for a burst is compiled. */
    private static final int SETTLE_SECONDS = 5;

    private final String token = UUID.randomUUID().toString();
    private final Sheet sheet;
    private final int rounds;
    private final int seconds;

    private PageCosts(Options options, Sheet sheet) {
        this.sheet = sheet;
        this.rounds = options.number("rounds", new Defaults("4", "1"), 1000);
        this.seconds = options.number("seconds", new Defaults("20", "3"), 600);
    }

    /** Measures a node in a JVM of its own; the other members share another. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        PageCosts costs = new PageCosts(options, sheet);
        int nodes = options.number("nodes", Defaults.always("3"), 100);
        List<Integer> sizes = options.numbers("shards", new Defaults("256,4096", "256"), 4096);
        sheet.note(Machine.describe() + ", each JVM with " + String.join(" ", FLAGS));
        sheet.columns(SUBJECTS);
        for (int shards : sizes) {
            try (WorkFolder folder = WorkFolder.temporary("muster-pages")) {
                costs.measure(folder.path(), nodes, shards);
            }
        }
    }

    private void measure(Path folder, int nodes, int shards) throws IOException, InterruptedException {
        Words plan = Words.none()
                .with("data", folder)
                .with("token", Files.writeString(folder.resolve("token"), token))
                .with("shards", shards);
        try (Child watched = start("watched", plan.with("nodes", 1).with("seed", "none"))) {
            Words addresses = watched.ask("addresses", Words.none(), LIMIT);
            URI web = URI.create(addresses.text("web"));
            Words others = plan.with("nodes", Math.max(1, nodes - 1)).with("seed", addresses.text("seed"));
            try (Child members = start("others", others)) {
                members.ask("fill", Words.none(), LIMIT);
                watched.ask("fill", Words.none(), LIMIT);
                String cell = Math.max(2, nodes) + " nodes, " + shards + " shards, ";
                watch(watched, web, WATCHERS); // loads the classes
                probe(web, 0);
                for (int round = 0; round < rounds; round++) {
                    for (String subject : Turns.order(SUBJECTS, round)) {
                        sheet.progress(cell + "round " + round + ", " + subject);
                        Words found = watch(watched, web, subject.equals("with") ? WATCHERS : 0);
                        sheet.add(cell + "five watching", "% of a core, process", subject, found.value("process"));
                        sheet.add(cell + "five watching", "% of a core, pages", subject, found.value("pages"));
                        double[] millis = probe(web, subject.equals("with") ? HALF_SENT : 0);
                        sheet.add(cell + "200 half sent", "ready, median ms", subject, Percentile.of(millis, 0.5));
                        sheet.add(cell + "200 half sent", "ready, longest ms", subject, Percentile.of(millis, 1));
                    }
                }
            }
        }
    }

    private static Child start(String name, Words plan) throws IOException, InterruptedException {
        return Child.ready(name, WatchedNodes.class, FLAGS, plan);
    }

    /** Every second watcher has the token. */
    private Words watch(Child node, URI web, int watchers) throws IOException, InterruptedException {
        node.ask("heat", Words.none(), LIMIT);
        List<Socket> sockets = new ArrayList<>();
        AtomicInteger listening = new AtomicInteger();
        try {
            for (int watcher = 0; watcher < watchers; watcher++) {
                String path = watcher % 2 == 0 ? "/console/full/events" : "/console/events";
                sockets.add(send(web, head(path) + "Authorization: Bearer " + token + "\r\n\r\n"));
                listen(sockets.get(watcher), listening);
            }
            TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
            Words found = node.ask("rest", Words.none().with("seconds", seconds), LIMIT);
            if (listening.get() != watchers) {
                throw new IllegalStateException(listening + " of " + watchers + " watchers had a stream until the end");
            }
            return found;
        } finally {
            close(sockets);
        }
    }

    private static void listen(Socket socket, AtomicInteger listening) throws IOException {
        InputStream stream = requireOk(socket);
        listening.incrementAndGet();
        Thread reader = new Thread(() -> {
            try {
                stream.transferTo(OutputStream.nullOutputStream());
            } catch (IOException closed) {
                // The measurement is over, or it will miss this watcher.
            }
            listening.decrementAndGet();
        });
        reader.setDaemon(true);
        reader.start();
    }

    /** Each probe has a connection of its own, as those of Kubernetes have. */
    private static double[] probe(URI web, int halfSent) throws IOException, InterruptedException {
        List<Socket> halves = new ArrayList<>();
        try {
            for (int half = 0; half < halfSent; half++) {
                halves.add(send(web, head("/ready")));
            }
            TimeUnit.MILLISECONDS.sleep(500);
            double[] millis = new double[PROBES];
            for (int probe = 0; probe < PROBES; probe++) {
                long beginNanos = System.nanoTime();
                try (Socket socket = send(web, head("/ready") + "Connection: close\r\n\r\n")) {
                    requireOk(socket).transferTo(OutputStream.nullOutputStream());
                }
                millis[probe] = (System.nanoTime() - beginNanos) / 1e6;
            }
            for (Socket half : halves) { // they were open all the time, if they still get their answers
                half.getOutputStream().write("\r\n".getBytes(StandardCharsets.US_ASCII));
                requireOk(half);
            }
            return millis;
        } finally {
            close(halves);
        }
    }

    private static String head(String path) {
        return "GET " + path + " HTTP/1.1\r\nHost: localhost\r\n";
    }

    private static Socket send(URI web, String text) throws IOException {
        Socket socket = new Socket(web.getHost(), web.getPort());
        socket.setSoTimeout((int) LIMIT.toMillis());
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private static InputStream requireOk(Socket socket) throws IOException {
        String wanted = "HTTP/1.1 200";
        String status = new String(socket.getInputStream().readNBytes(wanted.length()), StandardCharsets.US_ASCII);
        if (!status.equals(wanted)) {
            throw new IllegalStateException("the answer must begin with " + wanted + ", was [" + status + "]");
        }
        return socket.getInputStream();
    }

    private static void close(List<Socket> sockets) throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
