package dev.muster.benchmarks.watch;

import dev.muster.benchmarks.load.BenchCluster;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.NodeEndpoint;
import dev.muster.benchmarks.load.StockHazelcastMember;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.BuildVariant;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.measure.RoundOrder;
import dev.muster.benchmarks.process.NamedValues;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The {@code watch} case. Compares Muster's topics, watches and event feeds with the topics of Pekko and Hazelcast.
 * Each system runs on two JVMs: one owns the channel and publishes, and the other has the subscribers.
 */
public final class WatchBenchmark implements AutoCloseable {
    private static final List<String> SUBJECTS = List.of("topic", "watch", "events", "pekko", "hazelcast");
    private static final List<String> MUSTER_SUBJECTS = List.of("topic", "watch", "events");
    private static final List<String> MODES = List.of("fan-out", "streams", "writer", "latency");
    private static final List<Integer> WRITER_AUDIENCES = List.of(0, 1, 100);
    private static final int SHARDS = 256;

    /** Hazelcast registers each listener with a blocking call to every member, so more would take most of the run. */
    private static final int MAX_HAZELCAST_SUBSCRIBERS = 10_000;

    /** A moderate rate would take minutes to get the code compiled. */
    private static final int WARM_UP_RATE = 5000;

    private final Map<String, BenchCluster> clusters = new LinkedHashMap<>();
    private final ResultSheet sheet;
    private final List<String> subjects;
    private final int rounds;
    private final int warmUps;
    private final int seconds;
    private final int updates;

    private WatchBenchmark(BenchOptions options, ResultSheet sheet) {
        this.sheet = sheet;
        this.subjects = options.choices("subjects", Defaults.always(String.join(",", SUBJECTS)), SUBJECTS);
        this.rounds = options.intValue("rounds", new Defaults("3", "1"), 1000);
        this.warmUps = options.intValue("warm-ups", new Defaults("2", "1"), 1000);
        this.seconds = options.intValue("seconds", new Defaults("2", "1"), 600);
        this.updates = options.intValue("events", new Defaults("10", "2"), 10_000);
    }

    public static void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException {
        List<String> modes = options.choices("modes", Defaults.always(String.join(",", MODES)), MODES);
        int rate = options.intValue("rate", new Defaults("500", "100"), 100_000);
        List<Integer> audiences = options.intValues("subscribers", new Defaults("10000,100000", "100"), 1_000_000);
        int streams = options.intValue("streams", new Defaults("10000", "100"), MusterChannels.MAX_STREAMS);
        try (WatchBenchmark benchmark = new WatchBenchmark(options, sheet)) {
            BenchCluster.describeMachine(sheet);
            sheet.addNote("topic, pekko and hazelcast store nothing; watch and events include a commit to SQLite");
            sheet.setColumnOrder(benchmark.subjects);
            if (modes.contains("fan-out")) {
                benchmark.warmUpFanOut();
                for (int size : audiences) {
                    benchmark.measureFanOut(size);
                }
            }
            if (modes.contains("streams") && benchmark.subjects.contains("watch")) {
                benchmark.discardMusterCluster();
                benchmark.measureStreams(streams);
            }
            if (modes.contains("writer")) {
                benchmark.discardMusterCluster();
                benchmark.measureWriter();
            }
            if (modes.contains("latency")) {
                benchmark.discardMusterCluster();
                benchmark.measureLatency(rate);
            }
        }
    }

    /** Covers only Muster, because the other topics do not slow a publisher down, and drop messages instead. */
    private void measureWriter() throws IOException, InterruptedException {
        for (int round = -1; round < rounds; round++) {
            sheet.reportProgress("writer, round " + round);
            for (String subject :
                    subjects.stream().filter(MUSTER_SUBJECTS::contains).toList()) {
                for (int size : RoundOrder.forRound(WRITER_AUDIENCES, Math.max(0, round))) {
                    ChannelSession channel = newChannel(subject);
                    if (size > 0) {
                        channel.subscribe(size, 0);
                    }
                    NamedValues written = channel.saturate(Math.max(1, seconds / 2));
                    int count = written.getInt("sequence");
                    double deliveries =
                            size == 0 ? 0 : channel.awaitReport(count).getDouble("deliveries");
                    channel.verify();
                    if (subject.equals("events")) {
                        requireAllDelivered(subject, deliveries, (long) count * size);
                    }
                    if (round >= 0) {
                        String cell = "writer, " + size + " subscribed";
                        sheet.add(cell, "thousand writes/s", subject, written.getDouble("rate") / 1e3);
                        if (size > 0) {
                            sheet.add(cell, "% delivered", subject, 100 * deliveries / count / size);
                        }
                    }
                }
            }
        }
    }

    private void measureLatency(int rate) throws IOException, InterruptedException {
        String cell = rate + " updates/s, 1 subscriber";
        sheet.reportProgress("latency, warm-up");
        for (int round = 0; round < warmUps; round++) {
            for (String subject : subjects) {
                warmUpLatency(subject);
            }
        }
        long intervalNanos = TimeUnit.SECONDS.toNanos(1) / rate;
        for (int round = 0; round < rounds; round++) {
            sheet.reportProgress(cell + ", round " + round);
            for (String subject : RoundOrder.forRound(subjects, round)) {
                ChannelSession channel = newChannel(subject);
                channel.subscribe(1, intervalNanos);
                int count = channel.publish(rate * seconds, intervalNanos);
                NamedValues report = channel.awaitReport(count);
                channel.verify();
                if (!subject.equals("watch")) {
                    requireAllDelivered(subject, report.getDouble("deliveries"), count);
                }
                for (String percentile : List.of("p50", "p99", "max")) {
                    sheet.add(cell, percentile + " ms", subject, report.getDouble(percentile));
                }
                sheet.add(cell, "% delivered", subject, 100 * report.getDouble("deliveries") / count);
            }
        }
    }

    /** One stored entity may not sustain the warm-up rate, so it writes as fast as it can instead. */
    private void warmUpLatency(String subject) throws IOException, InterruptedException {
        long intervalNanos = TimeUnit.SECONDS.toNanos(1) / WARM_UP_RATE;
        ChannelSession channel = newChannel(subject);
        channel.subscribe(1, intervalNanos);
        boolean isStored = subject.equals("watch") || subject.equals("events");
        channel.awaitReport(
                isStored
                        ? channel.saturate(seconds).getInt("sequence")
                        : channel.publish(WARM_UP_RATE * seconds, intervalNanos));
    }

    private void warmUpFanOut() throws IOException, InterruptedException {
        sheet.reportProgress("fan-out, warm-up");
        for (String subject : subjects) {
            ChannelSession channel = newChannel(subject);
            channel.subscribe(100, 0);
            channel.awaitReport(channel.publish(500 * seconds, TimeUnit.MILLISECONDS.toNanos(1)));
        }
    }

    private void measureFanOut(int size) throws IOException, InterruptedException {
        String cell = size + " subscribers";
        for (String subject : subjects) {
            if (subject.equals("hazelcast") && size > MAX_HAZELCAST_SUBSCRIBERS) {
                sheet.addNote("hazelcast is not measured with " + cell + ", because it registers them one at a time");
                continue;
            }
            sheet.reportProgress(cell + ", " + subject);
            ChannelSession channel = newChannel(subject);
            double heapBefore = channel.heapBytes();
            channel.subscribe(size, 0);
            timeUpdates(cell, subject, size, channel, channel::awaitReport);
            sheet.add(cell, "heap B each", subject, (channel.heapBytes() - heapBefore) / size);
        }
    }

    private void measureStreams(int count) throws IOException, InterruptedException {
        String cell = count + " browser streams";
        sheet.reportProgress(cell);
        ChannelSession channel = newChannel("watch");
        NamedValues before = channel.weighSubscriberNode();
        Audience audience = new Audience(count, 0);
        try (BrowserStreams browsers = new BrowserStreams()) {
            long startNanos = System.nanoTime();
            browsers.open(
                    channel.subscriberWebPort(), MusterChannels.STREAM_PATH + channel.name(), audience.subscribers());
            sheet.add(cell, "s to open all", "watch", (System.nanoTime() - startNanos) / 1e9);
            timeUpdates(
                    cell,
                    "watch",
                    count,
                    channel,
                    sequence -> audience.awaitReport(sequence, WatchNode.DELIVERY_TIMEOUT));
            NamedValues after = channel.weighSubscriberNode();
            sheet.add(cell, "heap B each", "watch", (after.getDouble("bytes") - before.getDouble("bytes")) / count);
            sheet.add(cell, "threads before", "watch", before.getInt("threads"));
            sheet.add(cell, "threads with streams", "watch", after.getInt("threads"));
        }
    }

    @FunctionalInterface
    private interface ReportSource {
        NamedValues awaitReport(int sequence) throws IOException, InterruptedException;
    }

    /** Sends each update when the previous one has reached everyone, so that a watch has nothing to skip. */
    private void timeUpdates(String cell, String subject, int size, ChannelSession channel, ReportSource audience)
            throws IOException, InterruptedException {
        for (int update = -updates; update < updates; update++) {
            int sequence = channel.publish(1, 0);
            NamedValues report = audience.awaitReport(sequence);
            requireAllDelivered(subject, report.getDouble("deliveries"), (long) sequence * size);
            if (update >= 0) {
                double millis = report.getDouble("slowest");
                sheet.add(cell, "ms until all have it", subject, millis);
                sheet.add(cell, "thousand deliveries/s", subject, size / millis);
            }
        }
        channel.verify();
    }

    private static void requireAllDelivered(String subject, double deliveries, long expected) {
        if ((long) deliveries != expected) {
            throw new IllegalStateException(subject + " made " + (long) deliveries + " of " + expected + " deliveries");
        }
    }

    /** Creates a channel, and starts the subject's cluster if this is its first. */
    private ChannelSession newChannel(String subject) throws IOException, InterruptedException {
        String system = MUSTER_SUBJECTS.contains(subject) ? "muster" : subject;
        BenchCluster cluster = clusters.get(system);
        if (cluster == null) {
            cluster = startCluster(system);
            clusters.put(system, cluster);
        }
        return new ChannelSession(cluster, subject);
    }

    /** Keeps the threads and subscribers that one mode leaves behind out of the next. */
    private void discardMusterCluster() throws IOException {
        BenchCluster used = clusters.remove("muster");
        if (used != null) {
            used.close();
        }
    }

    private static BenchCluster startCluster(String system) throws IOException, InterruptedException {
        BenchCluster.ClusterSpec spec = new BenchCluster.ClusterSpec(
                WatchNode.class, BuildVariant.ofThisCheckout(system), 2, SHARDS, BenchNodeConfig.NO_PASSIVATION);
        if (!system.equals("hazelcast")) {
            return BenchCluster.create(spec).startNodes(2);
        }
        // Members that start at the same time could each form a cluster.
        return BenchCluster.create(
                        spec,
                        new BenchCluster.NodeLaunchOptions(NodeEndpoint::freeLoopback, StockHazelcastMember.JVM_FLAGS))
                .startNodes(1)
                .startNodes(1);
    }

    @Override
    public void close() throws IOException {
        for (BenchCluster cluster : clusters.values()) {
            cluster.close();
        }
    }
}
