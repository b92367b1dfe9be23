package dev.muster.benchmarks.watch;

import com.hazelcast.core.HazelcastInstance;
import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.FixedRateLoad;
import dev.muster.benchmarks.load.StockHazelcastMember;
import dev.muster.benchmarks.load.StockPekkoNode;
import dev.muster.benchmarks.load.TargetEntity;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.apache.pekko.actor.ActorSystem;
import org.jspecify.annotations.Nullable;

/** The child JVM of the {@code watch} case. It publishes to, or subscribes to, one channel at a time. */
public final class WatchNode {
    /** How many writes the {@code saturate} command keeps in flight. */
    static final int WRITE_WINDOW = 64;

    /** How long a tick may take to reach all subscribers. */
    static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration PROBE_INTERVAL = Duration.ofMillis(200);
    private static final int MAX_NAMES_TO_TRY = 1000;

    private final Map<String, Function<String, Channel>> channelsBySubject;
    private final AtomicReference<@Nullable Throwable> publishFailure = new AtomicReference<>();
    private @Nullable Channel channel;
    private Audience audience = new Audience(0, 0);
    private long sequence;

    private WatchNode(Map<String, Function<String, Channel>> channelsBySubject) {
        this.channelsBySubject = channelsBySubject;
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> start(NamedValues.parse(arguments[0])));
    }

    private static ChildCommandServer start(NamedValues params) {
        BenchNodeConfig config = BenchNodeConfig.fromParams(params);
        return switch (params.getString("kind")) {
            case "pekko" -> {
                ActorSystem system = StockPekkoNode.start(config, ConfigFactory.empty());
                yield new WatchNode(Map.of("pekko", name -> new PekkoChannel(system, name))).commands();
            }
            case "hazelcast" -> {
                HazelcastInstance member = StockHazelcastMember.start(
                        config.endpoint(), List.of(config.seed().address()));
                yield new WatchNode(Map.of("hazelcast", name -> new HazelcastChannel(member, name))).commands();
            }
            default -> {
                MusterChannels muster = new MusterChannels(config, Path.of(params.getString("folder")));
                yield new WatchNode(Map.of("topic", muster::topic, "watch", muster::watch, "events", muster::events))
                        .commands()
                        .on("web", request -> NamedValues.empty().with("port", muster.webPort()));
            }
        };
    }

    private ChildCommandServer commands() {
        return new ChildCommandServer()
                .on("create", this::createLocalChannel)
                .on("subscribe", this::subscribe)
                .on("probe", request -> {
                    channel().publish(Tick.PROBE).toCompletableFuture().join();
                    return NamedValues.empty();
                })
                .on("probed", request -> NamedValues.empty().with("all", audience.await(0, PROBE_INTERVAL)))
                .on("publish", request -> publishAtFixedRate(request.getInt("count"), request.getInt("interval")))
                .on("saturate", request -> saturate(Duration.ofSeconds(request.getInt("seconds"))))
                .on("await", request -> audience.awaitReport(request.getInt("sequence"), DELIVERY_TIMEOUT))
                .on("verify", request -> verify())
                .on(
                        "weigh",
                        request -> NamedValues.empty()
                                .with(
                                        "threads",
                                        ManagementFactory.getThreadMXBean().getThreadCount())
                                .with("bytes", heapBytesAfterFullCollection()));
    }

    /** The current usage would include the allocation buffers that the node's threads have claimed since. */
    private static long heapBytesAfterFullCollection() {
        System.gc();
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                .sum();
    }

    private Channel channel() {
        return Objects.requireNonNull(channel, "no channel is open");
    }

    private Channel open(String subject, String name) {
        Channel opened =
                Objects.requireNonNull(channelsBySubject.get(subject), subject).apply(name);
        channel = opened;
        sequence = 0;
        return opened;
    }

    /** Tries names until this node owns one, so that every tick crosses the network exactly once. */
    private NamedValues createLocalChannel(NamedValues request) {
        for (int attempt = 0; attempt < MAX_NAMES_TO_TRY; attempt++) {
            String name = request.getString("prefix") + "-" + attempt;
            Channel candidate = open(request.getString("subject"), name);
            // A first request may time out while a busy machine is still starting the cluster.
            boolean isAnswered = candidate
                    .publish(Tick.PROBE)
                    .handle((reply, failure) -> failure == null)
                    .toCompletableFuture()
                    .join();
            if (isAnswered && candidate.isOwnedLocally()) {
                return NamedValues.empty().with("name", name);
            }
        }
        throw new IllegalStateException("This node owns none of " + MAX_NAMES_TO_TRY + " channels");
    }

    private NamedValues subscribe(NamedValues request) {
        audience = new Audience(request.getInt("count"), request.getInt("interval"));
        open(request.getString("subject"), request.getString("name")).subscribe(audience.subscribers());
        return NamedValues.empty();
    }

    /** Does not wait for acknowledgments, and stamps each tick with its due time, which avoids coordinated omission. */
    private NamedValues publishAtFixedRate(int count, long intervalNanos) {
        long startNanos = System.nanoTime();
        for (int index = 0; index < count; index++) {
            long dueNanos = startNanos + index * intervalNanos;
            FixedRateLoad.waitUntil(dueNanos);
            publish(dueNanos, () -> {});
        }
        return NamedValues.empty().with("sequence", sequence);
    }

    private NamedValues saturate(Duration duration) throws InterruptedException {
        Semaphore window = new Semaphore(WRITE_WINDOW);
        long startNanos = System.nanoTime();
        while (System.nanoTime() - startNanos < duration.toNanos()) {
            window.acquire();
            publish(System.nanoTime(), window::release);
        }
        window.acquire(WRITE_WINDOW);
        return NamedValues.empty()
                .with("sequence", sequence)
                .with("rate", sequence * 1e9 / (System.nanoTime() - startNanos));
    }

    private void publish(long dueNanos, Runnable onCompletion) {
        channel()
                .publish(new Tick(++sequence, dueNanos))
                .whenCompleteAsync(
                        (reply, failure) -> {
                            if (failure != null) {
                                publishFailure.set(failure);
                            }
                            onCompletion.run();
                        },
                        TargetEntity.DIRECT_EXECUTOR);
    }

    private NamedValues verify() {
        Throwable failure = publishFailure.get();
        if (failure != null) {
            throw new IllegalStateException("Failed to publish an update: " + failure, failure);
        }
        if (!channel().isOwnedLocally()) {
            throw new IllegalStateException("The channel moved to the subscribers' node during the measurement");
        }
        return NamedValues.empty();
    }
}
