package dev.muster.sharding;

import static dev.muster.sharding.ProgrammableNode.patiently;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.delivery.Outbox;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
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

/** The first of two nodes stops while the entities of its only shard ask each other. */
@Tag("real-time")
@Tag("slow")
class SiblingAskPatternsTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final String prefix = UUID.randomUUID() + "-";
    private final List<ActorTestKit> kits = new ArrayList<>();
    private final Map<String, Function<Device, Effect<Integer>>> scripts = new ConcurrentHashMap<>();
    private final Map<String, Consumer<Device>> onActivate = new ConcurrentHashMap<>();
    private final Map<String, Consumer<Device>> onPassivate = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> stopping = new CompletableFuture<>();
    private final CompletableFuture<Void> running = new CompletableFuture<>();
    private final List<Integer> noted = new CopyOnWriteArrayList<>();
    private final AtomicInteger count = new AtomicInteger();
    private Sharding sharding;

    @TempDir
    private Path snapshots;

    static final class Device extends DurableEntity<Device, Integer> {
        record Run(String script, int number) implements Request<Device, Integer> {}

        private final SiblingAskPatternsTest test;
        private final int node;
        private final Waiting<Integer> callers = new Waiting<>();
        private int number;

        Device(SiblingAskPatternsTest test, int node) {
            super(0);
            this.test = test;
            this.node = node;
            on(Run.class, run -> {
                number = run.number();
                return test.scripts.getOrDefault(run.script(), Device::ok).apply(this);
            });
        }

        @Override
        protected void onActivate() {
            test.onActivate.getOrDefault(name(), device -> {}).accept(this);
        }

        @Override
        protected void onPassivate() {
            test.onPassivate.getOrDefault(name(), device -> {}).accept(this);
        }

        String name() {
            return id().substring(test.prefix.length());
        }

        EntityRef<Device> sibling(String name) {
            return entity(Device.class, test.prefix + name);
        }

        void pipeAsk(String name, Device.Run request) {
            pipe(sibling(name).ask(request), reply -> run("nothing"), failure -> run("nothing"));
        }

        Effect<Integer> ok() {
            return reply(node);
        }
    }

    /** Keeps a total in memory. */
    static final class Tally extends Entity<Tally> {
        record Add() implements Request<Tally, Integer> {}

        record Get() implements Request<Tally, Integer> {}

        record AddThriceThenGet() implements Request<Tally, Integer> {}

        private final SiblingAskPatternsTest test;
        private int total;

        Tally(SiblingAskPatternsTest test) {
            this.test = test;
            on(Add.class, add -> reply(++total));
            on(Get.class, get -> reply(total));
            on(AddThriceThenGet.class, request -> {
                test.blockUntilStopping();
                EntityRef<Tally> child = entity(Tally.class, "child");
                IntStream.range(0, 3).forEach(times -> child.tell(new Add()));
                child.ask(new Get(), MINUTE).thenAccept(test.noted::add);
                return reply(0);
            });
        }

        @Override
        protected void onPassivate() {
            if (id().equals("sentinel")) {
                test.stopping.complete(null);
            }
        }
    }

    record Total(int events) {
        /** Stands for a release with another state schema, which cannot use the snapshots. */
        static volatile boolean isSnapshotUnusable;

        Total {
            if (events > 0 && isSnapshotUnusable) {
                throw new IllegalArgumentException("another schema");
            }
        }
    }

    /** Has a long history, and is told by its siblings. */
    static final class Ledger extends EventSourcedEntity<Ledger, Total, Ledger.Booked> {
        record Booked() {}

        record Fill() implements Request<Ledger, Void> {}

        record Restart() implements Request<Ledger, Void> {}

        record Note(int number) implements Request<Ledger, Void> {}

        record Report() implements Request<Ledger, Void> {}

        private final SiblingAskPatternsTest test;

        Ledger(SiblingAskPatternsTest test) {
            super(new Total(0));
            this.test = test;
            on(
                    Fill.class,
                    fill -> persist(Collections.nCopies(1000, new Booked()).toArray(new Booked[0]))
                            .thenDone());
            on(Restart.class, restart -> {
                Total.isSnapshotUnusable = true;
                test.isReplaySlow = true;
                throw new IllegalStateException("restarts the entity");
            });
            on(Note.class, note -> {
                test.noted.add(note.number());
                return done();
            });
            on(Report.class, report -> {
                IntStream.range(0, 5)
                        .forEach(number -> entity(Ledger.class, "ledger").tell(new Note(number)));
                return done();
            });
        }

        @Override
        protected Total apply(Total total, Booked event) {
            if (test.isReplaySlow) {
                Total.isSnapshotUnusable = false;
                test.running.complete(null);
                LockSupport.parkNanos(1_000_000);
            }
            return new Total(total.events() + 1);
        }
    }

    private volatile boolean isReplaySlow;

    @AfterEach
    void stop() {
        kits.forEach(ActorTestKit::shutdownTestKit);
    }

    @Test
    void a_child_that_replies_after_a_pipe_makes_its_call_once_and_is_awaited() {
        scriptSlowCall(200);
        scripts.put("parent", parent -> {
            blockUntilStopping();
            return parent.reply(parent.sibling("child").await(run("call")));
        });
        start(EntitySettings.defaults());
        CompletableFuture<String> outcome = outcomeOf(device("parent").ask(run("parent"), MINUTE));
        running.join();

        stopFirstNode();

        assertThat(outcome.join() + ", calls: " + count).isEqualTo("replied, calls: 1");
    }

    @Test
    void a_once_request_late_in_the_move_makes_its_call_once() {
        scriptSlowCall(200);
        scripts.put("parent", parent -> {
            blockUntilStopping();

            sleep(2100);
            return parent.reply(parent.sibling("child").once("key").await(run("call")));
        });
        start(EntitySettings.defaults());
        CompletableFuture<String> outcome = outcomeOf(device("parent").ask(run("parent"), MINUTE));
        running.join();

        stopFirstNode();

        assertThat(outcome.join() + ", calls: " + count).isEqualTo("replied, calls: 1");
    }

    @Test
    void entities_that_ask_each_other_in_onActivate_do_not_hold_up_the_move() {
        onActivate.put("parent", parent -> {
            count.incrementAndGet();
            parent.pipeAsk("child", run("nothing"));
        });
        onActivate.put("child", child -> child.pipeAsk("parent", run("nothing")));
        scripts.put("visit", visitor -> {
            blockUntilStopping();
            sleep(200);
            visitor.pipeAsk("child", run("nothing"));
            return visitor.ok();
        });
        start(EntitySettings.defaults());
        device("visitor").tell(run("visit"));
        running.join();

        assertThat(askBystanderDuringMove()).as("%s activations", count).isEqualTo("replied");
    }

    @Test
    void entities_that_ask_each_other_in_onPassivate_do_not_hold_up_the_move() {
        onPassivate.put("parent", parent -> {
            count.incrementAndGet();
            ignore(parent.sibling("child").ask(run("nothing")));
        });
        onPassivate.put("child", child -> ignore(child.sibling("parent").ask(run("nothing"))));
        start(EntitySettings.defaults());
        device("parent").await(run("nothing"));

        assertThat(askBystanderDuringMove()).as("%s passivations", count).isEqualTo("replied");
    }

    @Test
    void asks_of_a_sender_that_has_stopped_do_not_hold_up_the_move() {
        scripts.put("work", child -> {
            sleep(child.node == 0 ? 100 : 0);
            return child.ok();
        });
        scripts.put("parent", parent -> {
            blockUntilStopping();
            IntStream.range(0, 80).forEach(job -> ignore(parent.sibling("child").ask(run("work"), MINUTE)));
            return parent.ok();
        });
        start(EntitySettings.defaults());
        device("parent").tell(run("parent"));
        running.join();

        assertThat(askBystanderDuringMove()).isEqualTo("replied");
    }

    @Test
    void a_tell_from_a_third_entity_does_not_fail_an_awaited_ask() {
        CompletableFuture<Void> isQueued = new CompletableFuture<>();
        scripts.put("slow", child -> {
            blockUntilStopping();
            sleep(1500);
            return child.ok();
        });
        scripts.put("report", sensor -> {
            sensor.sibling("child").tell(run("nothing"));
            return sensor.ok();
        });
        scripts.put("parent", parent -> {
            isQueued.complete(null);
            blockUntilStopping();
            return parent.reply(parent.sibling("child").await(run("nothing")));
        });
        start(EntitySettings.defaults());
        device("child").tell(run("slow"));
        running.join();
        device("sensor").await(run("report"));
        CompletableFuture<String> outcome = outcomeOf(device("parent").ask(run("parent"), MINUTE));
        isQueued.join();

        stopFirstNode();

        assertThat(outcome.join()).isEqualTo("replied");
    }

    @Test
    void a_tell_does_not_overtake_asks_that_are_returned() {
        scripts.put("note", child -> {
            blockUntilStopping();
            sleep(child.node == 0 ? 100 : 0);
            noted.add(child.number);
            return child.ok();
        });
        scripts.put("parent", parent -> {
            EntityRef<Device> child = parent.sibling("child");
            IntStream.range(0, 30).forEach(number -> ignore(child.ask(new Device.Run("note", number))));
            child.tell(new Device.Run("note", 30));
            return parent.ok();
        });
        start(TestNode.PATIENT);
        queueBehindWrite("parent");

        stopFirstNode();

        patiently().until(() -> noted.size() == 31);
        assertThat(noted).isSorted();
    }

    @Test
    void a_tell_does_not_overtake_asks_when_another_ask_arrives() {
        scripts.put("note", child -> {
            blockUntilStopping();
            noted.add(child.number);
            if (child.number == 0) {
                sleep(1500);
                return child.ok();
            }
            return child.save(child.number).thenReply(state -> 0);
        });
        scripts.put("parent", parent -> {
            EntityRef<Device> child = parent.sibling("child");
            IntStream.range(0, 4).forEach(number -> ignore(child.ask(new Device.Run("note", number), MINUTE)));
            child.tell(new Device.Run("note", 4));
            return parent.ok();
        });
        scripts.put("visit", visitor -> {
            ignore(visitor.sibling("child").ask(run("nothing"), MINUTE));
            return visitor.ok();
        });
        start(EntitySettings.defaults());
        queueBehindWrite("parent");
        device("visitor").await(run("visit"));

        stopFirstNode();

        patiently().until(() -> noted.size() == 5);
        assertThat(noted).isSorted();
    }

    @Test
    void an_ask_sees_the_tells_that_were_sent_with_it() {
        start(EntitySettings.defaults());
        sharding.entity(Tally.class, "sentinel").await(new Tally.Get());
        onPassivate.remove("sentinel");
        sharding.entity(Tally.class, "parent").tell(new Tally.AddThriceThenGet());
        running.join();

        stopFirstNode();

        patiently().until(() -> !noted.isEmpty());
        assertThat(noted).containsExactly(3);
    }

    @Test
    void a_leaving_node_loses_none_of_the_tells_that_precede_an_ask() {
        scripts.put("work", child -> {
            sleep(child.node == 0 ? 100 : 0);
            return child.reply(count.incrementAndGet());
        });
        scripts.put("parent", parent -> {
            blockUntilStopping();
            EntityRef<Device> child = parent.sibling("child");
            IntStream.range(0, 150).forEach(job -> child.tell(run("work")));
            parent.pipeAsk("child", run("nothing"));
            return parent.ok();
        });
        start(EntitySettings.defaults());
        device("parent").tell(run("parent"));
        running.join();

        stopFirstNode();

        patiently().untilAsserted(() -> assertThat(count).hasValue(150));
    }

    @Test
    void remembered_children_that_are_written_erased_and_created_during_the_move_are_consistent() {
        scripts.put("add", child -> child.save(child.state() + 1).thenReply(state -> state));
        scripts.put("erase", child -> child.forget().thenReply(state -> 0));
        List<String> started = new CopyOnWriteArrayList<>();
        for (String name : List.of("kept", "erased")) {
            onActivate.put(name, child -> started.add(name + child.node));
        }
        scripts.put("parent", parent -> {
            blockUntilStopping();
            for (int round = 0; round < 20; round++) {
                parent.sibling("kept").await(run("add"));
                noted.add(parent.sibling("kept").once("key" + round).await(run("add")));
                parent.sibling("erased").await(run("add"));
                parent.sibling("erased").await(run("erase"));
            }
            return parent.ok();
        });
        start(EntitySettings.defaults().withRemember(Remember.ENTITIES));
        CompletableFuture<String> outcome = outcomeOf(device("parent").ask(run("parent"), MINUTE));
        running.join();

        stopFirstNode();

        assertThat(outcome.join()).isEqualTo("replied");
        assertThat(noted)
                .isEqualTo(IntStream.rangeClosed(1, 20)
                        .map(round -> 2 * round)
                        .boxed()
                        .toList());
        patiently().until(() -> started.contains("kept1"));
        assertThat(started).doesNotContain("erased1");
    }

    @Test
    void a_long_replay_loses_no_tells_from_siblings() {
        start(EntitySettings.defaults());
        EntityRef<Ledger> ledger = sharding.entity(Ledger.class, "ledger");
        IntStream.range(0, 11)
                .forEach(times -> ledger.ask(new Ledger.Fill(), MINUTE)
                        .toCompletableFuture()
                        .join());
        sleep(1000);
        ledger.tell(new Ledger.Restart());
        running.orTimeout(20, SECONDS).join();
        sharding.entity(Ledger.class, "sibling").await(new Ledger.Report());
        ledger.tell(new Ledger.Note(99));

        stopFirstNode();

        patiently().untilAsserted(() -> assertThat(noted).containsExactlyInAnyOrder(0, 1, 2, 3, 4, 99));
    }

    @Test
    void blocked_tells_from_siblings_reach_the_next_owner() {
        int children = 20;
        scripts.put("ignore", silent -> silent.replyLater(silent.callers));
        scripts.put("fill", child -> {
            Persisted<Integer> write = child.save(1);
            IntStream.range(0, Outbox.MAX_MESSAGES / 10)
                    .forEach(index -> write.thenSend(child.sibling("silent"), run("ignore")));
            return write.thenReply(state -> 0);
        });
        scripts.put("hold", sink -> sink.node == 0 ? sink.replyLater(sink.callers) : sink.ok());
        scripts.put(
                "send",
                child -> child.save(1)
                        .thenSend(child.sibling("sink"), run("hold"))
                        .thenReply(state -> 0));
        scripts.put("erase", child -> {
            count.addAndGet(child.node);
            return child.forget().thenReply(state -> 0);
        });
        scripts.put("close", parent -> {
            parent.sibling("child" + parent.number).tell(run("erase"));
            return parent.ok();
        });
        start(TestNode.PATIENT);
        for (int child = 0; child < children; child++) {
            device("child" + child).await(run("fill"));
            device("child" + child).await(run("send"));
            device("parent").await(new Device.Run("close", child));
            sleep(3); // Spreads the ticks of the queues.
        }

        stopFirstNode();

        patiently().untilAsserted(() -> assertThat(count).hasValue(children));
    }

    /** No handler awaits anything. The parent merely handles its next request while its ask is held. */
    @Test
    void a_piped_ask_does_not_start_an_entity_whose_onActivate_then_times_out() {
        onActivate.put("child", child -> {
            sleep(200); // Stands for the recovery.
            child.sibling("config").await(run("nothing"));
        });
        scripts.put("note", child -> child.reply(count.incrementAndGet()));
        scripts.put("parent", parent -> {
            blockUntilStopping();
            IntStream.range(0, 5).forEach(times -> parent.sibling("child").tell(run("note")));
            parent.pipeAsk("child", run("nothing"));
            return parent.ok();
        });
        scripts.put("work", parent -> {
            sleep(100);
            return parent.ok();
        });
        start(EntitySettings.defaults());
        device("parent").tell(run("parent"));
        device("parent").tell(run("work"));
        running.join();

        String bystander = askBystanderDuringMove();

        patiently()
                .untilAsserted(() -> assertThat("tells: " + count + ", bystander: " + bystander)
                        .isEqualTo("tells: 5, bystander: replied"));
    }

    @Test
    void a_piped_ask_of_a_busy_parent_makes_its_call_once() {
        scriptSlowCall(400);
        scripts.put("parent", parent -> {
            blockUntilStopping();
            parent.pipeAsk("child", run("call"));
            return parent.ok();
        });
        scripts.put("work", parent -> {
            sleep(100);
            return parent.ok();
        });
        start(EntitySettings.defaults());
        device("parent").tell(run("parent"));
        device("parent").tell(run("work"));
        running.join();

        stopFirstNode();

        device("child").await(run("nothing"));
        assertThat(count).hasValue(1);
    }

    @Test
    void an_await_succeeds_in_a_queue_that_a_sibling_has_filled() {
        scripts.put("work", parent -> {
            blockUntilStopping();
            sleep(parent.node == 0 ? 50 : 0);
            parent.sibling("child").await(run("nothing"));
            return parent.reply(count.incrementAndGet());
        });
        scripts.put("feed", gateway -> {
            IntStream.range(0, 60).forEach(job -> gateway.sibling("parent").tell(run("work")));
            return gateway.ok();
        });
        start(EntitySettings.defaults());
        device("gateway").await(run("feed"));
        running.join();

        String bystander = askBystanderDuringMove();

        patiently()
                .untilAsserted(() -> assertThat("tells: " + count + ", bystander: " + bystander)
                        .isEqualTo("tells: 60, bystander: replied"));
    }

    @Test
    void an_await_succeeds_in_onActivate_and_thenRun() {
        CompletableFuture<Void> isActivating = new CompletableFuture<>();
        onActivate.put("starter", starter -> {
            isActivating.complete(null);
            blockUntilStopping();
            starter.sibling("config").await(run("nothing"));
        });
        CompletableFuture<Void> isCommitted = new CompletableFuture<>();
        scripts.put(
                "write",
                writer -> writer.save(1)
                        .thenRun(state -> {
                            isCommitted.complete(null);
                            blockUntilStopping();
                            writer.sibling("config").await(run("nothing"));
                            count.incrementAndGet();
                        })
                        .thenReply(state -> 0));
        start(EntitySettings.defaults());
        CompletableFuture<String> started = outcomeOf(device("starter").ask(run("nothing"), MINUTE));
        CompletableFuture<String> written = outcomeOf(device("writer").ask(run("write"), MINUTE));
        CompletableFuture.allOf(isActivating, isCommitted).join();

        stopFirstNode();

        assertThat(List.of(written.join(), "finished thenRun: " + count, started.join()))
                .containsExactly("replied", "finished thenRun: 1", "replied");
    }

    /** Runs a script while the child's handler is about to write, so that the child stashes what the script sends. */
    private void queueBehindWrite(String script) {
        CompletableFuture<Void> isSent = new CompletableFuture<>();
        CompletableFuture<Void> isStarted = new CompletableFuture<>();
        scripts.put("write", child -> {
            isStarted.complete(null);
            isSent.join();
            return child.save(-1).thenReply(state -> 0);
        });
        device("child").tell(run("write"));
        isStarted.join();
        device(script).await(run(script));
        device(script).await(run("nothing"));
        isSent.complete(null);
        running.join();
    }

    private void scriptSlowCall(int millis) {
        scripts.put("call", child -> {
            count.incrementAndGet();
            child.pipe(
                    new CompletableFuture<Integer>().completeOnTimeout(1, millis, MILLISECONDS), done -> run("done"));
            return child.replyLater(child.callers);
        });
        scripts.put("done", child -> {
            child.callers.replyAll(1);
            return child.ok();
        });
    }

    /** Asks an unrelated entity with the default timeout as soon as the shard is stopping. */
    private String askBystanderDuringMove() {
        CompletableFuture<String> outcome = stopping.thenComposeAsync(
                unused -> outcomeOf(device("bystander").ask(run("nothing"))));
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

    private static void ignore(CompletionStage<Integer> unusedReply) {}

    private static Device.Run run(String script) {
        return new Device.Run(script, 0);
    }

    private EntityRef<Device> device(String name) {
        return sharding.entity(Device.class, prefix + name);
    }

    private void stopFirstNode() {
        CoordinatedShutdown.get(kits.get(0).system())
                .runAll(CoordinatedShutdown.unknownReason())
                .toCompletableFuture()
                .join();
    }

    private void start(EntitySettings settings) {
        onPassivate.put("sentinel", sentinel -> stopping.complete(null));
        for (int node = 0; node < 2; node++) {
            join(node, settings);
            device("sentinel").ask(run("nothing"), MINUTE).toCompletableFuture().join();
            sharding.entity(Tally.class, "parent")
                    .ask(new Tally.Get(), MINUTE)
                    .toCompletableFuture()
                    .join();
            sharding.entity(Ledger.class, "sibling")
                    .ask(new Ledger.Fill(), MINUTE)
                    .toCompletableFuture()
                    .join();
        }
    }

    private void join(int node, EntitySettings settings) {
        ActorTestKit kit = TestNode.create(snapshots, Map.of("pekko.cluster.sharding.rebalance-interval", "1h"));
        kits.add(kit);
        sharding = Sharding.start(
                kit.system(),
                List.of(
                        new EntityType<>(Device.class, () -> new Device(this, node), settings),
                        new EntityType<>(Tally.class, () -> new Tally(this), settings),
                        new EntityType<>(Ledger.class, () -> new Ledger(this), settings)),
                ShardingSettings.defaults().withShards(1));
        Cluster cluster = Cluster.get(kit.system());
        cluster.manager()
                .tell(Join.create(Cluster.get(kits.get(0).system()).selfMember().address()));
        patiently().until(() -> cluster.selfMember().status().equals(MemberStatus.up()));
    }
}
