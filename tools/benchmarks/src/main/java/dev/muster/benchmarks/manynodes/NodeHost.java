package dev.muster.benchmarks.manynodes;

import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The child JVM of the {@code many-nodes} case. It runs many nodes of one subject, and the load on them. */
public final class NodeHost {
    static final String ADDRESS = "127.0.0.1";

    private static final long HEALTH_INTERVAL_MILLIS = 50;
    private static final long PRIORITY_INTERVAL_MILLIS = 250;

    private final ScheduledExecutorService healthThread = Executors.newSingleThreadScheduledExecutor();
    private final ScheduledExecutorService loadThread = Executors.newSingleThreadScheduledExecutor();
    private final Poller poller;
    private final int entities;
    private final Path dataDirectory;
    private Future<?> steadyLoad = CompletableFuture.completedFuture(null);

    private NodeHost(NamedValues params) {
        poller = new Poller(Duration.ofSeconds(params.getInt("limit")));
        entities = params.getInt("entities");
        dataDirectory = Path.of(params.getString("data"));
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        NamedValues params = NamedValues.parse(arguments[0]);
        System.setProperty("muster.bench.log", params.getString("log"));
        System.setProperty("logback.configurationFile", "warnings.xml");
        NodeHost host = new NodeHost(params);
        if (Boolean.parseBoolean(params.getString("tuned"))) {
            Future<?> unused = host.healthThread.scheduleWithFixedDelay(
                    JvmTuning::prioritizeThreads, 0, PRIORITY_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        }
        ChildCommandServer.serve(
                params.getString("subject").equals("muster") ? host::musterCommands : host::pekkoCommands);
    }

    /** Adds the counter to the instruments of every actor system that starts afterward. */
    private static void countMessages() {
        String path = "pekko.remote.artery.advanced.instruments";
        List<String> instruments = new ArrayList<>(ConfigFactory.load().getStringList(path));
        instruments.add(MessageCounter.class.getName());
        for (int index = 0; index < instruments.size(); index++) {
            System.setProperty(path + "." + index, instruments.get(index));
        }
        ConfigFactory.invalidateCaches();
    }

    private ChildCommandServer pekkoCommands() {
        return clusterCommands(new NodeGroup<>((port, seeds) -> PekkoNode.start(port, seeds, dataDirectory), poller));
    }

    private ChildCommandServer musterCommands() {
        countMessages();
        NodeGroup<MusterNode> nodes =
                new NodeGroup<>((port, seeds) -> MusterNode.start(port, seeds, dataDirectory), poller);
        KeyedLoad keyed = new KeyedLoad(nodes, entities, poller);
        ReplicatedLoad replicated = new ReplicatedLoad(nodes, poller);
        Runnable write = () -> {
            keyed.incrementAnyEntity();
            replicated.write();
        };
        return clusterCommands(nodes)
                .on("increment-all", request -> {
                    keyed.incrementAllEntities();
                    return NamedValues.empty();
                })
                .on("write", request -> {
                    for (int count = 0; count < request.getInt("count"); count++) {
                        write.run();
                        Thread.sleep(1000 / request.getInt("rate"));
                    }
                    return NamedValues.empty();
                })
                .on("start-load", request -> startLoad(request.getInt("rate"), write))
                .on("stop-load", request -> stopLoad())
                .on("converge", request -> replicated.awaitConvergence())
                .on("audit", request -> keyed.audit());
    }

    private ChildCommandServer clusterCommands(NodeGroup<?> nodes) {
        Future<?> unused = healthThread.scheduleWithFixedDelay(
                nodes::sampleHealth, 0, HEALTH_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        return new ChildCommandServer()
                .on("start", request -> {
                    nodes.start(parsePorts(request.getString("ports")), parsePorts(request.getString("seeds")));
                    return NamedValues.empty();
                })
                .on("stop", request -> {
                    nodes.stop(parsePorts(request.getString("ports")));
                    return NamedValues.empty();
                })
                .on("settle", request -> {
                    nodes.awaitMembers(request.getInt("members"));
                    return NamedValues.empty();
                })
                .on("read-all", request -> {
                    nodes.readEntities(entities);
                    return NamedValues.empty();
                })
                .on("oldest", request -> NamedValues.empty().with("port", nodes.oldestPort()))
                .on("messages", request -> MessageCounter.read().toValues())
                .on("health", request -> nodes.takeHealth().toValues());
    }

    /** Uses a fixed delay, so that a JVM which was paused does not make up for the pause with a burst. */
    private NamedValues startLoad(int perSecond, Runnable write) {
        steadyLoad = loadThread.scheduleWithFixedDelay(write, 0, 1_000_000 / perSecond, TimeUnit.MICROSECONDS);
        return NamedValues.empty();
    }

    /** Cancels the load on its own thread, so that no write is in progress afterward. Throws if a write has failed. */
    private NamedValues stopLoad() throws ExecutionException, InterruptedException {
        Future<?> load = steadyLoad;
        if (!loadThread.submit(() -> load.cancel(false)).get()) {
            load.get();
        }
        return NamedValues.empty();
    }

    static String formatPorts(List<Integer> ports) {
        return ports.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    private static List<Integer> parsePorts(String text) {
        return text.isEmpty()
                ? List.of()
                : Stream.of(text.split(",", -1)).map(Integer::valueOf).toList();
    }
}
