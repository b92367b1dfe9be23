package dev.muster.sharding;

import static dev.muster.sharding.ProgrammableNode.patiently;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What a move does for the entities that wait must not reorder, drop or delay other requests. The first of two nodes
 * stops. It hosts all shards, and the callers are on the second.
 */
@Tag("real-time")
@Tag("slow")
class MoveBystandersTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final String prefix = UUID.randomUUID() + "-";
    private final List<ActorTestKit> kits = new ArrayList<>();
    private final List<Sharding> nodes = new ArrayList<>();
    private final Map<String, Function<Device, Effect<Integer>>> scripts = new ConcurrentHashMap<>();
    private final Map<String, Function<Gateway, Integer>> gatewayScripts = new ConcurrentHashMap<>();
    private final Map<String, Queue<Integer>> notes = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> stopping = new CompletableFuture<>();
    private final CompletableFuture<Void> running = new CompletableFuture<>();
    private int shards = 1;

    @TempDir
    private Path snapshots;

    static final class Device extends DurableEntity<Device, Integer> {
        record Run(String script) implements Request<Device, Integer> {}

        private final MoveBystandersTest test;
        private final int node;
        private final Waiting<Integer> callers = new Waiting<>();

        Device(MoveBystandersTest test, int node) {
            super(0);
            this.test = test;
            this.node = node;
            on(
                    Run.class,
                    run -> test.scripts.getOrDefault(run.script(), Device::ok).apply(this));
        }

        @Override
        protected void onPassivate() {
            if (id().endsWith("sentinel")) {
                test.stopping.complete(null);
            }
        }

        EntityRef<Gateway> gateway(String name) {
            return entity(Gateway.class, name);
        }

        Effect<Integer> awaitApproval() {
            return state() > 0 ? ok() : replyLater(callers);
        }

        Effect<Integer> approve() {
            return save(1).thenRun(state -> callers.replyAll(node)).thenReply(state -> node);
        }

        Effect<Integer> ok() {
            return reply(node);
        }
    }

    static final class Gateway extends Entity<Gateway> {
        record Do(String script) implements Request<Gateway, Integer> {}

        record Note(int number) implements Request<Gateway, Void> {}

        private final MoveBystandersTest test;

        Gateway(MoveBystandersTest test) {
            this.test = test;
            on(
                    Do.class,
                    request -> reply(test.gatewayScripts
                            .getOrDefault(request.script(), gateway -> 0)
                            .apply(this)));
            on(Note.class, note -> {
                test.notes
                        .computeIfAbsent(id(), first -> new ConcurrentLinkedQueue<>())
                        .add(note.number());
                return done();
            });
        }

        EntityRef<Device> device(String name) {
            return entity(Device.class, test.prefix + name);
        }
    }

    @AfterEach
    void stop() {
        kits.forEach(ActorTestKit::shutdownTestKit);
    }

    @Test
    void a_tell_from_a_reply_callback_precedes_the_callers_next_tell() {
        assertThat(tellInCallbackAndAfter()).containsExactly(1, 2);
    }

    private Queue<Integer> tellInCallbackAndAfter() {
        scripts.put("slow", device -> {
            sleep(100);
            return device.ok();
        });
        CompletableFuture<?> stopped = moveDevicesBeforeGateways(3000);

        Runnable first = () -> gateway("log").tell(new Gateway.Note(1));
        CompletionStage<Integer> reply = device("lamp").ask(run("slow"), MINUTE);
        reply.thenRun(first).toCompletableFuture().join();
        gateway("log").tell(new Gateway.Note(2));

        stopped.join();
        patiently().until(() -> noteCount() == 2);
        return notes.get("log");
    }

    @Test
    void sequential_callers_keep_their_order_under_load() {
        shards = 16;
        scripts.put("report", device -> {
            device.gateway("log" + device.id().substring(prefix.length())).tell(new Gateway.Do("nothing"));
            return device.ok();
        });
        join(0);
        for (int caller = 0; caller < 16; caller++) {
            device("" + caller).ask(run("report"), MINUTE).toCompletableFuture().join();
            gateway("log" + caller)
                    .ask(new Gateway.Do("nothing"), MINUTE)
                    .toCompletableFuture()
                    .join();
        }
        join(1);
        AtomicBoolean isRunning = new AtomicBoolean(true);
        AtomicInteger sent = new AtomicInteger();
        List<CompletableFuture<Void>> callers = IntStream.range(0, 16)
                .mapToObj(caller -> CompletableFuture.runAsync(
                        () -> {
                            EntityRef<Gateway> log = gateway("log" + caller);
                            for (int next = 0; isRunning.get(); next += 2) {
                                Gateway.Note first = new Gateway.Note(next);
                                device("" + caller)
                                        .ask(run("report"), MINUTE)
                                        .thenRun(() -> log.tell(first))
                                        .toCompletableFuture()
                                        .join();
                                log.tell(new Gateway.Note(next + 1));
                                sent.addAndGet(2);
                                sleep(20);
                            }
                        },
                        task -> new Thread(task).start()))
                .toList();
        patiently().until(() -> noteCount() > 500);

        stopFirstNode().join();
        isRunning.set(false);
        callers.forEach(CompletableFuture::join);

        patiently().until(() -> noteCount() == sent.get());
        assertThat(notes.keySet().stream()
                        .filter(log -> !List.copyOf(notes.get(log))
                                .equals(notes.get(log).stream().sorted().toList())))
                .as("logs that are out of order")
                .isEmpty();
    }

    @Test
    void a_moved_entity_that_fans_out_loses_no_tell() {
        scripts.put("broadcast", device -> {
            IntStream.range(0, 100).forEach(id -> device.gateway("g" + id).tell(new Gateway.Note(0)));
            return device.ok();
        });
        CompletableFuture<?> stopped = moveDevicesBeforeGateways(4000);

        IntStream.range(0, 1500).forEach(times -> device("lamp").tell(run("broadcast")));

        device("lamp").ask(run("nothing"), MINUTE).toCompletableFuture().join();
        stopped.join();
        IntStream.range(0, 100).forEach(id -> gateway("g" + id).await(new Gateway.Do("nothing")));
        assertThat(noteCount()).isEqualTo(150_000);
    }

    /** A device has told a gateway earlier. Another gateway is in a slow handler, so the devices move first. */
    private CompletableFuture<?> moveDevicesBeforeGateways(long handlerMillis) {
        scripts.put("report", device -> {
            device.gateway("log").tell(new Gateway.Do("nothing"));
            return device.ok();
        });
        gatewayScripts.put("slow", gateway -> {
            blockUntilStopping();
            sleep(handlerMillis);
            return 0;
        });
        start();
        device("lamp").await(run("report"));
        gateway("berlin").tell(new Gateway.Do("slow"));
        running.join();
        CompletableFuture<?> stopped = stopFirstNode();
        stopping.join();
        return stopped;
    }

    @Test
    void a_parked_ask_from_another_moving_shard_does_not_pin_its_recipient() {
        assertThat(awaitApprovalDuringMove()).isEqualTo("waiter: replied, bystander: replied");
    }

    private String awaitApprovalDuringMove() {
        scripts.put("wait", Device::awaitApproval);
        scripts.put("approve", Device::approve);
        gatewayScripts.put("order", gateway -> {
            blockUntilStopping();
            return gateway.device("door").await(run("wait"));
        });
        CompletableFuture<String> waiter = startOrder();

        device("door").tell(run("approve"));
        String bystander = askBystander();

        return "waiter: " + waiter.join() + ", bystander: " + bystander;
    }

    @Test
    void an_answered_ask_from_another_moving_shard_does_not_pin_its_recipient() {
        gatewayScripts.put("order", gateway -> {
            blockUntilStopping();
            int reply = gateway.device("door").await(run("nothing"));
            sleep(4500);
            return reply;
        });
        CompletableFuture<String> waiter = startOrder();

        String bystander = askBystander();

        assertThat("waiter: " + waiter.join() + ", bystander: " + bystander)
                .isEqualTo("waiter: replied, bystander: replied");
    }

    /** Returns when the devices' shard has begun to stop. It has a queue of two seconds. */
    private CompletableFuture<String> startOrder() {
        scripts.put("work", device -> {
            stopping.orTimeout(60, SECONDS).join();
            sleep(device.node == 0 ? 50 : 0);
            return device.ok();
        });
        start();
        IntStream.range(0, 40).forEach(times -> device("busy").tell(run("work")));
        CompletableFuture<String> waiter = outcomeOf(gateway("berlin").ask(new Gateway.Do("order"), MINUTE));
        running.join();
        CompletableFuture<?> unused = stopFirstNode();
        stopping.join();
        return waiter;
    }

    private String askBystander() {
        return outcomeOf(device("bystander").ask(run("nothing"))).join();
    }

    private int noteCount() {
        return notes.values().stream().mapToInt(Queue::size).sum();
    }

    private static CompletableFuture<String> outcomeOf(CompletionStage<Integer> reply) {
        return reply.handle((value, failure) ->
                        failure == null ? "replied" : failure.getClass().getSimpleName())
                .toCompletableFuture();
    }

    private void blockUntilStopping() {
        running.complete(null);
        stopping.orTimeout(60, SECONDS).join();
    }

    private static void sleep(long millis) {
        new CompletableFuture<Integer>()
                .completeOnTimeout(0, millis, MILLISECONDS)
                .join();
    }

    private static Device.Run run(String script) {
        return new Device.Run(script);
    }

    private EntityRef<Device> device(String name) {
        return nodes.get(nodes.size() - 1).entity(Device.class, prefix + name);
    }

    private EntityRef<Gateway> gateway(String name) {
        return nodes.get(nodes.size() - 1).entity(Gateway.class, name);
    }

    private CompletableFuture<?> stopFirstNode() {
        return CoordinatedShutdown.get(kits.get(0).system())
                .runAll(CoordinatedShutdown.unknownReason())
                .toCompletableFuture();
    }

    private void start() {
        for (int node = 0; node < 2; node++) {
            join(node);
            device("sentinel").ask(run("nothing"), MINUTE).toCompletableFuture().join();
            gateway("berlin")
                    .ask(new Gateway.Do("nothing"), MINUTE)
                    .toCompletableFuture()
                    .join();
        }
    }

    private void join(int node) {
        ActorTestKit kit = TestNode.create(
                snapshots, Map.of("pekko.cluster.sharding.rebalance-interval", "1h", "test-states.shared", true));
        kits.add(kit);
        nodes.add(Sharding.start(
                kit.system(),
                List.of(
                        new EntityType<>(Device.class, () -> new Device(this, node), EntitySettings.defaults()),
                        new EntityType<>(Gateway.class, () -> new Gateway(this), EntitySettings.defaults())),
                ShardingSettings.defaults().withShards(shards)));
        Cluster cluster = Cluster.get(kit.system());
        cluster.manager()
                .tell(Join.create(Cluster.get(kits.get(0).system()).selfMember().address()));
        patiently().until(() -> cluster.selfMember().status().equals(MemberStatus.up()));
    }
}
