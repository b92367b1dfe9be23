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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What a move does for the entities that wait must not reorder, drop or delay other requests. The first of two nodes
 * stops. It hosts all shards, and the callers are on the second.
 */
@Tag("real-time")
@Tag("extended")
class MoveBystandersTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final String prefix = UUID.randomUUID() + "-";
    private final List<ActorTestKit> kits = new ArrayList<>();
    private final List<Sharding> nodes = new ArrayList<>();
    private final Map<String, Function<Device, Effect<Integer>>> scripts = new ConcurrentHashMap<>();
    private final Map<String, Function<Gateway, Integer>> gatewayScripts = new ConcurrentHashMap<>();
    private final Map<String, Function<Meter, Effect<Integer>>> meterScripts = new ConcurrentHashMap<>();
    private final Map<String, Queue<Integer>> notes = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> stopping = new CompletableFuture<>();
    private final CompletableFuture<Void> gatewaysStopping = new CompletableFuture<>();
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

        EntityRef<Meter> meter(String name) {
            return entity(Meter.class, test.prefix + name);
        }

        Effect<Integer> replyAfter(CompletionStage<Integer> stage) {
            pipe(stage, value -> new Run("done"), failure -> new Run("done"));
            return replyLater(callers);
        }

        Effect<Integer> awaitApproval() {
            return state() > 0 ? ok() : replyLater(callers);
        }

        Effect<Integer> approve() {
            return save(1).thenRun(state -> callers.replyAll(node)).thenReply(state -> node);
        }

        Effect<Integer> finish() {
            callers.replyAll(node);
            return ok();
        }

        Effect<Integer> ok() {
            return reply(node);
        }
    }

    static final class Meter extends DurableEntity<Meter, Integer> {
        record Read(String script) implements Request<Meter, Integer> {}

        record Done() implements Request<Meter, Void> {}

        private final MoveBystandersTest test;
        private final Waiting<Integer> callers = new Waiting<>();

        Meter(MoveBystandersTest test) {
            super(0);
            this.test = test;
            on(
                    Read.class,
                    run -> test.meterScripts
                            .getOrDefault(run.script(), meter -> reply(0))
                            .apply(this));
            on(Done.class, done -> {
                callers.replyAll(0);
                return done();
            });
        }

        EntityRef<Device> device(String name) {
            return entity(Device.class, test.prefix + name);
        }

        Effect<Integer> replyAfter(CompletionStage<Integer> stage) {
            pipe(stage, value -> new Done(), failure -> new Done());
            return replyLater(callers);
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

        @Override
        protected void onPassivate() {
            test.gatewaysStopping.complete(null);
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

    @Test
    void a_reply_callback_on_its_own_executor_may_await_another_entity() {
        scripts.put("first", device -> {
            blockUntilStopping();
            return device.ok();
        });
        start();
        EntityRef<Device> second = nodes.get(0).entity(Device.class, prefix + "second");
        CompletionStage<Integer> first =
                nodes.get(0).entity(Device.class, prefix + "first").ask(run("first"), MINUTE);
        Function<Integer, Integer> next = reply -> second.await(run("nothing"));
        CompletableFuture<String> caller = outcomeOf(first.thenApplyAsync(next));
        running.join();
        CompletableFuture<?> unused = stopFirstNode();
        stopping.join();

        String bystander = askBystander();

        assertThat("caller: " + caller.join() + ", bystander: " + bystander)
                .isEqualTo("caller: replied, bystander: replied");
    }

    /** Each pipe makes an external call, which ends during the move, and then asks an idle entity of the other type. */
    @Test
    void once_pipes_between_two_moving_types_run_once() {
        AtomicInteger calls = new AtomicInteger();
        scripts.put("pay", device -> {
            EntityRef<Meter> meter = device.meter("idle");
            calls.incrementAndGet();
            return device.replyAfter(afterStopping(200).thenCompose(paid -> meter.ask(new Meter.Read("nothing"))));
        });
        meterScripts.put("pay", meter -> {
            EntityRef<Device> device = meter.device("idle");
            calls.incrementAndGet();
            return meter.replyAfter(afterStopping(200).thenCompose(paid -> device.ask(run("nothing"))));
        });
        start();
        List<CompletableFuture<String>> outcomes = new ArrayList<>();
        outcomes.add(outcomeOf(device("payer").once("a").ask(run("pay"))));
        outcomes.add(outcomeOf(meter("payer").once("b").ask(new Meter.Read("pay"))));
        patiently().until(() -> calls.get() == outcomes.size());

        CompletableFuture<?> unused = stopFirstNode();

        assertThat(outcomes.stream().map(CompletableFuture::join)).containsExactly("replied", "replied");
        assertThat(calls).hasValue(2);
    }

    @Test
    void an_awaited_entity_finishes_its_pipe_when_another_await_in_its_shard_ends() {

        AtomicInteger calls = new AtomicInteger();
        CompletableFuture<Void> isDoorRunning = new CompletableFuture<>();
        scripts.put("call", device -> {
            calls.incrementAndGet();
            return device.replyAfter(afterStopping(600));
        });
        scripts.put("lookup", device -> {
            isDoorRunning.complete(null);
            afterStopping(200).join();
            return device.reply(device.gateway("paris").await(new Gateway.Do("nothing")));
        });
        gatewayScripts.put("switch", gateway -> {
            blockUntilStopping();
            sleep(200);
            return gateway.device("lamp").await(run("call"));
        });
        start();
        CompletableFuture<String> waiter = outcomeOf(gateway("berlin").ask(new Gateway.Do("switch"), MINUTE));
        device("door").tell(run("lookup"));
        CompletableFuture.allOf(running, isDoorRunning).join();

        CompletableFuture<?> unused = stopFirstNode();

        assertThat(waiter.join()).isEqualTo("replied");
        assertThat(calls).hasValue(1);
    }

    @Test
    void crossed_waits_end_if_one_joins_a_derived_stage() {

        CompletableFuture<Void> isDoorRunning = new CompletableFuture<>();
        gatewayScripts.put("switch", gateway -> {
            blockUntilStopping();
            sleep(200);
            return gateway.device("lamp").await(run("nothing"));
        });
        scripts.put("lookup", device -> {
            isDoorRunning.complete(null);
            afterStopping(200).join();
            CompletionStage<Integer> ask =
                    nodes.get(device.node).entity(Gateway.class, "paris").ask(new Gateway.Do("nothing"));
            return device.reply(
                    ask.thenApply(value -> value + 1).toCompletableFuture().join());
        });
        start();
        CompletableFuture<String> first = outcomeOf(gateway("berlin").ask(new Gateway.Do("switch"), MINUTE));
        CompletableFuture<String> second = outcomeOf(device("door").ask(run("lookup"), MINUTE));
        CompletableFuture.allOf(running, isDoorRunning).join();

        CompletableFuture<?> unused = stopFirstNode();

        assertThat(List.of(first.join(), second.join())).containsExactly("replied", "replied");
    }

    @Test
    void a_slow_handler_in_the_recipients_shard_does_not_stall_the_waiters_shard() {
        CompletableFuture<Void> isDoorRunning = new CompletableFuture<>();
        gatewayScripts.put("switch", gateway -> {
            blockUntilStopping();
            return gateway.device("lamp").await(run("nothing"));
        });
        scripts.put("slow", device -> {
            isDoorRunning.complete(null);
            afterStopping(6000).join();
            return device.ok();
        });
        start();
        CompletableFuture<String> waiter = outcomeOf(gateway("berlin").ask(new Gateway.Do("switch"), MINUTE));
        device("door").tell(run("slow"));
        CompletableFuture.allOf(running, isDoorRunning).join();

        CompletableFuture<?> unused = stopFirstNode();
        afterStopping(100).join();
        String bystander = outcomeOf(gateway("paris").ask(new Gateway.Do("nothing"), Duration.ofSeconds(4)))
                .join();

        assertThat("waiter: " + waiter.join() + ", bystander: " + bystander)
                .isEqualTo("waiter: replied, bystander: replied");
    }

    @Test
    void a_moved_entity_that_keeps_fanning_out_loses_no_tell() {
        assertThat(fanOutWithoutPause(1500)).isZero();
    }

    /** Returns how many tells were lost. After the first burst, the device sends about 20,000 tells a second. */
    private int fanOutWithoutPause(int burst) {
        scripts.put("broadcast", device -> {
            IntStream.range(0, 100).forEach(id -> device.gateway("g" + id).tell(new Gateway.Note(0)));
            return device.ok();
        });
        CompletableFuture<?> stopped = moveDevicesBeforeGateways(4000);

        IntStream.range(0, burst).forEach(times -> device("lamp").tell(run("broadcast")));
        int sent = burst;
        for (; !stopped.isDone() && noteCount() == 0; sent++) {
            device("lamp").ask(run("broadcast"), MINUTE).toCompletableFuture().join();
            sleep(5);
        }

        stopped.join();
        IntStream.range(0, 100).forEach(id -> gateway("g" + id).await(new Gateway.Do("nothing")));
        return sent * 100 - noteCount();
    }

    @Test
    void an_entity_that_moves_twice_loses_no_tell_while_its_recipient_stops_slowly() {
        assertThat(moveTwice(8000)).containsExactly(0, 1, 2);
    }

    /** The device tells a gateway from each of three nodes. The second node stops while the first is still stopping. */
    private Queue<Integer> moveTwice(long handlerMillis) {
        AtomicInteger next = new AtomicInteger();
        scripts.put("note", device -> {
            device.gateway("log").tell(new Gateway.Note(next.getAndIncrement()));
            return device.ok();
        });
        gatewayScripts.put("slow", gateway -> {
            blockUntilStopping();
            sleep(handlerMillis);
            return 0;
        });
        start();
        join(2);
        assertThat(device("lamp").await(run("note"))).isZero();
        gateway("berlin").tell(new Gateway.Do("slow"));
        running.join();
        CompletableFuture<?> first = stopFirstNode();
        stopping.join();
        int owner = device("lamp").await(run("note"));
        Sharding survivor = nodes.get(3 - owner);

        CompletableFuture<?> second = CoordinatedShutdown.get(kits.get(owner).system())
                .runAll(CoordinatedShutdown.unknownReason())
                .toCompletableFuture();
        EntityRef<Device> lamp = survivor.entity(Device.class, prefix + "lamp");
        patiently().until(() -> lamp.await(run("nothing")) != owner);
        lamp.await(run("note"));

        CompletableFuture.allOf(first, second).join();
        scripts.put("flush", device -> device.reply(device.gateway("log").await(new Gateway.Do("nothing"))));
        lamp.ask(run("flush"), MINUTE).toCompletableFuture().join();
        return notes.get("log");
    }

    @ParameterizedTest
    @CsvSource({"500, 1500", "1400, 1500", "1400, 2200"})
    void an_awaited_pipe_runs_once_however_long_another_handler_delays_its_shard(long handlerMillis, long pipeMillis) {
        assertThat(awaitBesideHandler(handlerMillis, "call", pipeMillis)).isEqualTo("waiter: replied, calls: 1");
    }

    /** The approval waits for the next owner, so the parked ask has to be sent again. */
    @Test
    void a_parked_ask_beside_a_slow_handler_is_answered() {
        assertThat(awaitBesideHandler(1400, "wait", 0)).startsWith("waiter: replied");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void calls_beside_a_slow_handler_run_once_and_in_order(boolean isHandlerAwaited) {
        assertThat(callRepeatedlyBesideSlowHandler(isHandlerAwaited)).containsExactly(0, 1, 2, 3, 4, 5);
    }

    /** One gateway awaits an idle device six times. Another gateway may await the slow device. */
    private Queue<Integer> callRepeatedlyBesideSlowHandler(boolean isAwaited) {
        Queue<Integer> handled = new ConcurrentLinkedQueue<>();
        CompletableFuture<Void> isDoorRunning = new CompletableFuture<>();
        IntStream.range(0, 6)
                .forEach(number -> scripts.put("step" + number, device -> {
                    handled.add(number);
                    return device.replyAfter(new CompletableFuture<Integer>().completeOnTimeout(0, 300, MILLISECONDS));
                }));
        scripts.put("slow", device -> {
            isDoorRunning.complete(null);
            afterStopping(4000).join();
            return device.ok();
        });
        gatewayScripts.put("open", gateway -> gateway.device("door").await(run("slow")));
        gatewayScripts.put("switch", gateway -> {
            blockUntilStopping();
            for (int number = 0; number < 6; number++) {
                gateway.device("lamp").await(run("step" + number));
            }
            return 0;
        });
        start();
        CompletableFuture<String> waiter = outcomeOf(gateway("berlin").ask(new Gateway.Do("switch"), MINUTE));
        if (isAwaited) {
            gateway("paris").tell(new Gateway.Do("open"));
        } else {
            device("door").tell(run("slow"));
        }
        CompletableFuture.allOf(running, isDoorRunning).join();

        CompletableFuture<?> unused = stopFirstNode();

        assertThat(waiter.join()).isEqualTo("replied");
        return handled;
    }

    /** A gateway awaits an idle device, which replies later. An unrelated device is in a handler when the move begins. */
    private String awaitBesideHandler(long handlerMillis, String script, long pipeMillis) {
        AtomicInteger calls = new AtomicInteger();
        CompletableFuture<Void> isDoorRunning = new CompletableFuture<>();
        scripts.put("call", device -> {
            calls.incrementAndGet();
            return device.replyAfter(new CompletableFuture<Integer>().completeOnTimeout(0, pipeMillis, MILLISECONDS));
        });
        scripts.put("wait", device -> {
            calls.incrementAndGet();
            return device.awaitApproval();
        });
        scripts.put("approve", Device::approve);
        scripts.put("slow", device -> {
            isDoorRunning.complete(null);
            afterStopping(handlerMillis).join();
            return device.ok();
        });
        gatewayScripts.put("switch", gateway -> {
            blockUntilStopping();
            return gateway.device("lamp").await(run(script));
        });
        start();
        CompletableFuture<String> waiter = outcomeOf(gateway("berlin").ask(new Gateway.Do("switch"), MINUTE));
        device("door").tell(run("slow"));
        CompletableFuture.allOf(running, isDoorRunning).join();

        CompletableFuture<?> unused = stopFirstNode();
        if (script.equals("wait")) {
            afterStopping(300).join();
            device("lamp").tell(run("approve"));
        }

        return "waiter: " + waiter.join() + ", calls: " + calls.get();
    }

    @Test
    void a_move_does_not_reorder_the_callbacks_of_local_asks() {
        scripts.put("first", device -> {
            blockUntilStopping();
            return device.ok();
        });
        start();
        EntityRef<Device> lamp = nodes.get(0).entity(Device.class, prefix + "lamp");
        Queue<Integer> order = new ConcurrentLinkedQueue<>();
        lamp.tell(run("first"));
        running.join();
        CompletableFuture<?>[] callbacks = IntStream.range(0, 100)
                .mapToObj(number -> lamp.ask(run("nothing"), MINUTE)
                        .thenRun(() -> {
                            sleep(number % 10 == 0 ? 5 : 0);
                            order.add(number);
                        })
                        .toCompletableFuture())
                .toArray(CompletableFuture[]::new);

        CompletableFuture<?> unused = stopFirstNode();
        CompletableFuture.allOf(callbacks).join();

        assertThat(List.copyOf(order)).isSorted();
    }

    @Test
    void a_stopping_node_sends_the_tell_of_a_slow_reply_callback() {
        scripts.put("first", device -> {
            blockUntilStopping();
            return device.ok();
        });
        start();
        EntityRef<Gateway> log = nodes.get(0).entity(Gateway.class, "log");
        CompletionStage<Void> callback = nodes.get(0)
                .entity(Device.class, prefix + "lamp")
                .ask(run("first"), MINUTE)
                .thenRun(() -> {
                    sleep(3000);
                    log.tell(new Gateway.Note(1));
                });
        running.join();

        stopFirstNode().join();

        assertThat(callback).succeedsWithin(MINUTE);
        patiently().until(() -> noteCount() == 1);
    }

    /** The approval waits for the next owner. Only the ask that has started no pipe is sent there again. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void an_unrelated_pipe_of_an_awaited_entity_does_not_stall_the_move(boolean hasPipe) {
        scripts.put("wait", device -> {
            if (hasPipe) {
                Effect<Integer> unused = device.replyAfter(new CompletableFuture<>());
            }
            return device.awaitApproval();
        });
        scripts.put("approve", Device::approve);

        assertThat(awaitWithBystander("wait"))
                .isEqualTo("waiter: " + (hasPipe ? "EntityFailed" : "replied") + ", bystander: replied");
    }

    /** The call leads through another node, so it waits for the next owner. The ask that has made it is not repeated. */
    @Test
    void a_pipe_that_leads_back_to_its_shard_does_not_stall_the_move() {
        scripts.put("call", device -> device.replyAfter(device("other").ask(run("nothing"), MINUTE)));

        assertThat(awaitWithBystander("call")).isEqualTo("waiter: EntityFailed, bystander: replied");
    }

    @Test
    void a_gateway_that_keeps_calling_does_not_stall_the_move() {
        scripts.put(
                "step",
                device -> device.replyAfter(new CompletableFuture<Integer>().completeOnTimeout(0, 300, MILLISECONDS)));

        assertThat(awaitWithBystander("step")).isEqualTo("waiter: replied, bystander: replied");
    }

    /** Like {@link #awaitBesideHandler}. A caller with the default timeout asks another device when the move begins. */
    private String awaitWithBystander(String script) {
        CompletableFuture<Void> isDoorRunning = new CompletableFuture<>();
        scripts.put("slow", device -> {
            isDoorRunning.complete(null);
            afterStopping(1400).join();
            return device.ok();
        });
        gatewayScripts.put("switch", gateway -> {
            blockUntilStopping();
            for (int call = 0; call < (script.equals("step") ? 18 : 1); call++) {
                gateway.device("lamp").await(run(script));
            }
            return 0;
        });
        start();
        CompletableFuture<String> waiter = outcomeOf(gateway("berlin").ask(new Gateway.Do("switch"), MINUTE));
        device("door").tell(run("slow"));
        CompletableFuture.allOf(running, isDoorRunning).join();

        CompletableFuture<?> unused = stopFirstNode();
        stopping.join();
        CompletableFuture<String> bystander = outcomeOf(device("bystander").ask(run("nothing")));
        if (script.equals("wait")) {
            afterStopping(300).join();
            device("lamp").tell(run("approve"));
        }
        return "waiter: " + waiter.join() + ", bystander: " + bystander.join();
    }

    private CompletableFuture<Integer> afterStopping(long millis) {
        return stopping.thenCompose(
                unused -> new CompletableFuture<Integer>().completeOnTimeout(0, millis, MILLISECONDS));
    }

    private String askBystander() {
        return outcomeOf(device("bystander").ask(run("nothing"), Duration.ofSeconds(4)))
                .join();
    }

    private EntityRef<Meter> meter(String name) {
        return nodes.get(nodes.size() - 1).entity(Meter.class, prefix + name);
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
        // If the gateways were still serving when the devices stop, the next owner would have nothing to wait for.
        scripts.put("hold", device -> {
            gatewaysStopping.orTimeout(60, SECONDS).join();
            return device.ok();
        });
        device("door").tell(run("hold"));
        gateway("berlin").tell(new Gateway.Do("slow"));
        running.join();
        CompletableFuture<?> stopped = stopFirstNode();
        stopping.join();
        return stopped;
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
        scripts.put("done", Device::finish);
        for (int node = 0; node < 2; node++) {
            join(node);
            meter("idle")
                    .ask(new Meter.Read("nothing"), MINUTE)
                    .toCompletableFuture()
                    .join();
            device("sentinel").ask(run("nothing"), MINUTE).toCompletableFuture().join();
            gateway("berlin")
                    .ask(new Gateway.Do("nothing"), MINUTE)
                    .toCompletableFuture()
                    .join();
        }
    }

    private void join(int node) {
        ActorTestKit kit = TestNode.create(
                snapshots,
                Map.of(
                        "pekko.cluster.sharding.rebalance-interval",
                        "1h",
                        "test-states.shared",
                        true,
                        "pekko.coordinated-shutdown.phases.cluster-leave.timeout",
                        "11s"));
        kits.add(kit);
        nodes.add(Sharding.start(
                kit.system(),
                List.of(
                        new EntityType<>(Device.class, () -> new Device(this, node), EntitySettings.defaults()),
                        new EntityType<>(Meter.class, () -> new Meter(this), EntitySettings.defaults()),
                        new EntityType<>(Gateway.class, () -> new Gateway(this), EntitySettings.defaults())),
                ShardingSettings.defaults().withShards(shards)));
        Cluster cluster = Cluster.get(kit.system());
        cluster.manager()
                .tell(Join.create(Cluster.get(kits.get(0).system()).selfMember().address()));
        patiently().until(() -> cluster.selfMember().status().equals(MemberStatus.up()));
    }
}
