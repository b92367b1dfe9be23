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
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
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

/** The first of two nodes stops while its entities wait for each other. Each type has one shard. */
@Tag("real-time")
@Tag("extended")
class AwaitDuringMoveTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final String prefix = UUID.randomUUID() + "-";
    private final List<ActorTestKit> kits = new ArrayList<>();
    private final List<Sharding> nodes = new ArrayList<>();
    private final Map<String, Function<Device, Effect<Integer>>> scripts = new ConcurrentHashMap<>();
    private final Map<String, Function<Gateway, Integer>> gatewayScripts = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> stopping = new CompletableFuture<>();
    private final CompletableFuture<Void> running = new CompletableFuture<>();
    private final AtomicInteger count = new AtomicInteger();

    @TempDir
    private Path snapshots;

    static final class Device extends DurableEntity<Device, Integer> {
        record Run(String script) implements Request<Device, Integer> {}

        private final AwaitDuringMoveTest test;
        private final int node;
        private final Waiting<Integer> callers = new Waiting<>();

        Device(AwaitDuringMoveTest test, int node) {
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

        EntityRef<Device> sibling(String name) {
            return entity(Device.class, test.prefix + name);
        }

        EntityRef<Gateway> gateway(String name) {
            return entity(Gateway.class, name);
        }

        Effect<Integer> replyAfter(CompletionStage<Integer> work) {
            pipe(work, reply -> run("done"));
            return replyLater(callers);
        }

        Effect<Integer> ok() {
            return reply(node);
        }
    }

    static final class Gateway extends Entity<Gateway> {
        record Do(String script) implements Request<Gateway, Integer> {}

        private final AwaitDuringMoveTest test;

        Gateway(AwaitDuringMoveTest test) {
            this.test = test;
            on(
                    Do.class,
                    request -> reply(test.gatewayScripts
                            .getOrDefault(request.script(), gateway -> 0)
                            .apply(this)));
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
    void a_gateway_awaits_a_device_that_has_reported_earlier() {
        assertThat(awaitDeviceDuringMove(gateway -> gateway.device("lamp").await(run("nothing"))))
                .isEqualTo("replied");
    }

    @Test
    void a_device_that_has_moved_can_await_a_shard_that_it_does_not_wait_for() {
        scripts.put("ask", device -> device.reply(device.sibling("other").await(run("nothing"))));

        assertThat(awaitDeviceDuringMove(gateway -> gateway.device("lamp").await(run("ask"))))
                .isEqualTo("replied");
    }

    @Test
    void no_tell_is_lost_behind_a_once_request_to_a_device_that_has_reported_earlier() {
        String outcome = awaitDeviceDuringMove(
                gateway -> gateway.device("lamp").once("key").await(run("nothing")));

        patiently()
                .untilAsserted(() -> assertThat(outcome + ", tells: " + count).isEqualTo("replied, tells: 20"));
    }

    private String awaitDeviceDuringMove(Function<Gateway, Integer> call) {
        CompletableFuture<Void> isReported = new CompletableFuture<>();
        gatewayScripts.put("reported", gateway -> isReported.complete(null) ? 1 : 0);
        gatewayScripts.put("count", gateway -> count.incrementAndGet());
        scripts.put("report", device -> {
            device.gateway("berlin").tell(new Gateway.Do("reported"));
            return device.ok();
        });
        gatewayScripts.put("switch", gateway -> {
            blockUntilStopping();
            return call.apply(gateway);
        });
        start();
        device("lamp").await(run("report"));
        isReported.join();
        CompletableFuture<String> outcome = outcomeOf(gateway("berlin").ask(new Gateway.Do("switch"), MINUTE));
        running.join();
        IntStream.range(0, 20).forEach(times -> gateway("berlin").tell(new Gateway.Do("count")));
        stopFirstNode();
        return outcome.join();
    }

    @Test
    void two_types_await_each_other_without_a_cycle_of_entities() {
        CompletableFuture<Void> isDeviceRunning = new CompletableFuture<>();
        gatewayScripts.put("switch", gateway -> {
            blockUntilStopping();
            sleep(200);
            return gateway.device("lamp").await(run("nothing"));
        });
        scripts.put("lookup", device -> {
            isDeviceRunning.complete(null);
            stopping.join();
            sleep(200);
            return device.reply(device.gateway("paris").await(new Gateway.Do("nothing")));
        });
        start();
        CompletableFuture<String> first = outcomeOf(gateway("berlin").ask(new Gateway.Do("switch"), MINUTE));
        CompletableFuture<String> second = outcomeOf(device("door").ask(run("lookup"), MINUTE));
        CompletableFuture.allOf(running, isDeviceRunning).join();

        stopFirstNode();

        assertThat(List.of(first.join(), second.join())).containsOnly("replied");
    }

    @Test
    void a_once_pipe_that_asks_a_busy_sibling_during_the_move_runs_once() {
        assertThat(pipeToBusySibling(false, true)).isEqualTo("replied, calls: 1");
    }

    @Test
    void a_once_pipe_that_asked_a_busy_sibling_before_the_move_runs_once() {
        assertThat(pipeToBusySibling(true, true)).isEqualTo("replied, calls: 1");
    }

    @Test
    void an_awaited_entity_that_asks_a_busy_sibling_during_the_move_replies() {
        assertThat(pipeToBusySibling(false, false)).isEqualTo("replied, calls: 1");
    }

    @Test
    void an_awaited_entity_that_asked_a_busy_sibling_before_the_move_replies() {
        assertThat(pipeToBusySibling(true, false)).isEqualTo("replied, calls: 1");
    }

    private String pipeToBusySibling(boolean asksBeforeMove, boolean isOnce) {
        CompletableFuture<Void> isAsking = new CompletableFuture<>();
        scripts.put("work", child -> {
            blockUntilStopping();
            sleep(child.node == 0 ? 50 : 0);
            return child.ok();
        });
        scripts.put("charge", child -> child.reply(count.incrementAndGet()));
        scripts.put("parent", parent -> {
            EntityRef<Device> child = parent.sibling("child");
            isAsking.complete(null);
            return parent.replyAfter(
                    asksBeforeMove
                            ? child.ask(run("charge"), MINUTE)
                            : stopping.thenComposeAsync(unused -> child.ask(run("charge"), MINUTE)));
        });
        scripts.put("top", top -> top.reply(top.sibling("parent").await(run("parent"))));
        start();
        IntStream.range(0, 40).forEach(times -> device("child").tell(run("work")));
        running.join();
        CompletableFuture<String> outcome = outcomeOf(
                isOnce
                        ? device("parent").once("key").ask(run("parent"))
                        : device("top").ask(run("top"), MINUTE));
        isAsking.join();
        device("parent").await(run("nothing"));

        stopFirstNode();

        String result = outcome.join();
        device("child").await(run("nothing"));
        return result + ", calls: " + count;
    }

    @Test
    void a_once_pipe_that_asked_a_sibling_before_the_move_does_not_repeat_its_call() {
        scripts.put("call", child -> {
            count.incrementAndGet();
            running.complete(null);
            return child.replyAfter(stopping.thenComposeAsync(
                    unused -> new CompletableFuture<Integer>().completeOnTimeout(1, 200, MILLISECONDS)));
        });
        scripts.put(
                "parent", parent -> parent.replyAfter(parent.sibling("child").ask(run("call"), MINUTE)));
        start();
        CompletableFuture<String> outcome =
                outcomeOf(device("parent").once("key").ask(run("parent")));
        running.join();

        stopFirstNode();

        assertThat(outcome.join() + ", calls: " + count).isEqualTo("replied, calls: 1");
    }

    @Test
    void an_await_through_an_injected_reference_succeeds() {
        assertThat(runDuringMove(parent -> nodes.get(parent.node)
                        .entity(Device.class, prefix + "child")
                        .await(run("nothing"))))
                .isEqualTo("replied");
    }

    @Test
    void an_awaited_entity_that_continues_with_a_tell_to_itself_replies() {
        scripts.put("steps", child -> {
            child.self().tell(run("done"));
            return child.replyLater(child.callers);
        });

        assertThat(runDuringMove(parent -> parent.sibling("child").await(run("steps"))))
                .isEqualTo("replied");
    }

    @Test
    void chains_and_failing_handlers_work_during_the_move() {
        scripts.put("first", child -> child.reply(child.sibling("second").await(run("second"))));
        scripts.put("second", child -> child.reply(child.sibling("third").await(run("nothing"))));
        scripts.put("throw", child -> {
            throw new IllegalStateException("fails");
        });

        String outcome = runDuringMove(parent -> {
            for (int round = 0; round < 5; round++) {
                try {
                    parent.sibling("child").await(run("throw"));
                } catch (EntityFailed expected) {
                    count.addAndGet(parent.sibling("child").await(run("first")) + 1);
                }
            }
            return 0;
        });

        assertThat(outcome + ", chains: " + count).isEqualTo("replied, chains: 5");
    }

    private String runDuringMove(Function<Device, Integer> call) {
        scripts.put("parent", parent -> {
            blockUntilStopping();
            return parent.reply(call.apply(parent));
        });
        start();
        CompletableFuture<String> outcome = outcomeOf(device("parent").ask(run("parent"), MINUTE));
        running.join();
        stopFirstNode();
        return outcome.join();
    }

    private static CompletableFuture<String> outcomeOf(CompletionStage<Integer> reply) {
        return reply.handle((value, failure) -> failure == null ? "replied" : failure.toString())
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

    private void stopFirstNode() {
        CoordinatedShutdown.get(kits.get(0).system())
                .runAll(CoordinatedShutdown.unknownReason())
                .toCompletableFuture()
                .join();
    }

    private void start() {
        scripts.put("done", device -> {
            device.callers.replyAll(1);
            return device.ok();
        });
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
                ShardingSettings.defaults().withShards(1)));
        Cluster cluster = Cluster.get(kit.system());
        cluster.manager()
                .tell(Join.create(Cluster.get(kits.get(0).system()).selfMember().address()));
        patiently().until(() -> cluster.selfMember().status().equals(MemberStatus.up()));
    }
}
