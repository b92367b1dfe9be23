package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.runtime.api.ApiRequest;
import dev.muster.runtime.api.ApiResponse;
import dev.muster.runtime.api.Caller;
import dev.muster.runtime.live.Recorder;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Remember;
import dev.muster.sharding.Request;
import dev.muster.sharding.Update;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.cluster.placement.ShardId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Tag("real-time")
class CallOnlyClusterTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(TIMEOUT);
    private static final int SHARDS = 8;

    /** One id in each shard. */
    private static final List<String> IDS =
            IntStream.range(0, SHARDS).mapToObj(CallOnlyClusterTest::idInShard).toList();

    private final List<Node> nodes = new ArrayList<>();

    @TempDir
    private Path data;

    @TempDir
    private Path callerData;

    /** Counts only the numbers that arrive in sequence, so a lost or reordered one stops the count. */
    static final class Sequence extends DurableEntity<Sequence, Long> {
        record Next(long number) implements Request<Sequence, Void> {}

        record Get() implements Request<Sequence, Long> {}

        Sequence() {
            super(0L);
            on(
                    Next.class,
                    next -> next.number() == state() + 1 ? save(next.number()).thenDone() : reject("out of order"));
            on(Sequence.Get.class, get -> reply(state()));
        }
    }

    static final class Order extends DurableEntity<Order, Long> {
        record Place(long amount) implements Request<Order, Void> {}

        Order() {
            super(0L);
            on(
                    Place.class,
                    place -> save(place.amount())
                            .thenSend(entity(Tally.class, "sales"), new Tally.Add(place.amount()))
                            .thenDone());
        }
    }

    static final class Deposit extends Workflow<Deposit, Deposit.Plan> {
        record Plan(String account, long amount) {}

        Deposit() {
            step("add", plan -> ask(Tally.class, plan.account(), new Tally.Add(plan.amount())));
        }
    }

    static final class Alarm extends DurableEntity<Alarm, Long> {
        record Arm() implements Request<Alarm, Void> {}

        record Ring() implements Request<Alarm, Void> {}

        Alarm(Set<String> rung) {
            super(0L);
            on(
                    Arm.class,
                    arm -> save(1L).remind("ring", Duration.ofSeconds(5), new Ring())
                            .thenDone());
            on(Ring.class, ring -> {
                rung.add(id());
                return save(2L).thenDone();
            });
        }
    }

    /** Writes as soon as its timers run. */
    static final class Egg extends DurableEntity<Egg, Boolean> {
        record Erase() implements Request<Egg, Void> {}

        record Hatch() implements Request<Egg, Void> {}

        record IsHatched() implements Request<Egg, Boolean> {}

        Egg() {
            super(false);
            on(Erase.class, erase -> forget().thenDone());
            on(Hatch.class, hatch -> save(true).thenDone());
            on(IsHatched.class, query -> reply(state()));
        }

        @Override
        protected void onActivate() {
            timers().after("hatch", Duration.ZERO, new Hatch());
        }
    }

    static final class Daemon extends Entity<Daemon> {
        record Ping() implements Request<Daemon, String> {}

        Daemon() {
            on(Ping.class, ping -> reply(id()));
        }
    }

    @Wire("Tally")
    static final class NextTally extends EventSourcedEntity<NextTally, Long, NextTally.Added> {
        record Add(long by) implements Request<NextTally, Long> {}

        record Get() implements Request<NextTally, Long> {}

        record Reset() implements Request<NextTally, Long> {}

        record Added(long by) {}

        NextTally() {
            super(0L);
            on(Add.class, add -> persist(new Added(add.by())).thenReply(total -> total));
            on(NextTally.Get.class, get -> reply(state()));
            on(Reset.class, reset -> persist(new Added(-state())).thenReply(total -> total));
        }

        @Override
        protected Long apply(Long total, Added event) {
            return total + event.by();
        }
    }

    @AfterEach
    void closeNodes() {
        for (int index = nodes.size() - 1; index >= 0; index--) {
            nodes.get(index).close();
        }
    }

    @Test
    void a_caller_without_a_store_uses_every_kind_of_request() throws Exception {
        Node host = start(host().entity(Deposit.class, Deposit::new).topics());
        Node caller = start(caller(host)
                .calls(Deposit.class, Deposit::new, PATIENT)
                .topics()
                .weight(100)
                .zone("edge")
                .web(0));
        EntityRef<Tally> tally = caller.entity(Tally.class, "t");
        Recorder<Long> watched = Recorder.of(tally.watch(new Tally.Get()));
        Recorder<Update<Tally.Added>> events =
                Recorder.of(caller.eventsOf(Tally.class, "t").after(0));

        tally.tell(new Tally.Add(1));
        assertThat(tally.await(new Tally.Add(2))).isEqualTo(3);
        assertThat(tally.once("key").await(new Tally.Add(4))).isEqualTo(7);
        assertThat(tally.once("key").await(new Tally.Add(4))).isEqualTo(7);
        EntityRef<Deposit> deposit = caller.entity(Deposit.class, "d");
        deposit.await(Deposit.start(new Deposit.Plan("t", 8)));
        assertThat(deposit.await(Deposit.end()).phase()).isEqualTo(WorkflowStatus.Phase.DONE);
        caller.topic("news", String.class)
                .publish("hello")
                .toCompletableFuture()
                .join();

        awaitTrue(() -> watched.elements.contains(15L) && events.valuesAndGaps().size() == 4);
        assertThat(events.valuesAndGaps())
                .containsExactly(new Tally.Added(1), new Tally.Added(2), new Tally.Added(4), new Tally.Added(8));
        for (String id : IDS) {
            caller.where(Tally.class, id)
                    .toCompletableFuture()
                    .join()
                    .ifPresent(owner -> assertThat(owner).isEqualTo(host.self().node()));
        }
        assertThat(caller.where(Tally.class, "t").toCompletableFuture().join())
                .contains(host.self().node());
        awaitTrue(() -> caller.readiness().faults().isEmpty());
        assertThat(NodeAccess.sharding(caller).localShards()).isEmpty();
        assertThat(isRolloutInProgress(host)).isFalse();
        assertThat(get(caller, "/muster/shards"))
                .contains(host.self().node().address())
                .doesNotContain(caller.self().node().address());
        assertThat(get(caller, "/muster/status")).contains("\"healthy\":true");
        assertThat(get(caller, "/metrics")).contains("muster_");
        assertThat(callerData).isEmptyDirectory();
    }

    @Test
    void a_caller_serves_the_http_api_for_its_call_only_types() {
        Node host = start(host());
        Node caller = start(caller(host).api(api -> api.expose(Tally.class, Tally.Add.class)));

        assertThat(postAdd(caller, "order-17")).isEqualTo("200 2");
        assertThat(postAdd(caller, "order-17")).isEqualTo("200 2");
        assertThat(host.entity(Tally.class, "t").await(new Tally.Get())).isEqualTo(2);
    }

    @Test
    void tells_keep_their_order_while_hosts_join_and_leave() {
        Node first = start(named().data(data).entity(Sequence.class, Sequence::new));
        Node caller = start(joining(first).calls(Sequence.class, Sequence::new, PATIENT));
        CompletableFuture<Void> moves = CompletableFuture.runAsync(() -> {
            Node second = start(joining(first).data(data).entity(Sequence.class, Sequence::new));
            awaitTrue(() -> shardCount(second, "Sequence") == SHARDS / 2);
            first.close();
        });

        long sent = 0;
        while (!moves.isDone()) {
            for (int burst = 0; burst < 20; burst++) {
                Sequence.Next next = new Sequence.Next(++sent);
                IDS.forEach(id -> caller.entity(Sequence.class, id).tell(next));
            }
            for (String id : IDS) {
                assertThat(caller.entity(Sequence.class, id).await(new Sequence.Get()))
                        .isEqualTo(sent);
            }
        }

        moves.join();
        awaitTrue(() -> shardCount(nodes.get(2), "Sequence") == SHARDS);
    }

    @Test
    void requests_with_a_key_take_effect_once_when_a_host_crashes() {
        Node first = start(host());
        Node second = start(host().seeds(first.self().node().address()));
        Node caller = start(caller(first));
        IDS.forEach(id -> caller.entity(Tally.class, id).once("before").await(new Tally.Add(1)));
        awaitTrue(() -> shardCount(first, "Tally") > 0 && shardCount(second, "Tally") > 0);

        crash(first);

        for (String id : IDS) {
            assertThat(caller.entity(Tally.class, id).once("before").await(new Tally.Add(1)))
                    .isEqualTo(1);
            assertThat(caller.entity(Tally.class, id).once("after").await(new Tally.Add(1)))
                    .isEqualTo(2);
        }
        awaitTrue(() -> shardCount(second, "Tally") == SHARDS);
    }

    @Test
    void a_caller_that_starts_first_outlives_its_host_and_recovers_with_the_next() {
        Node caller = start(named().calls(Tally.class, Tally::new, PATIENT));
        EntityRef<Tally> tally = caller.entity(Tally.class, "t");
        Node first = start(host().seeds(caller.self().node().address()));
        assertThat(tally.await(new Tally.Add(1))).isEqualTo(1);
        Recorder<Long> watched = Recorder.of(tally.watch(new Tally.Get()));

        first.close();
        awaitNoHost(caller);
        tally.tell(new Tally.Add(2));
        start(host().seeds(caller.self().node().address()));

        assertThat(tally.await(new Tally.Add(4))).isEqualTo(7);
        awaitTrue(() -> watched.elements.contains(7L));
        assertThat(callerData).isEmptyDirectory();
    }

    @Test
    void callers_count_toward_the_quorum_and_admit_a_new_host_after_the_only_one_crashed() {
        Node host = start(host());
        Node caller = start(caller(host));
        start(caller(host));
        caller.entity(Tally.class, "t").await(new Tally.Add(1));

        crash(host);
        awaitNoHost(caller);
        start(host().seeds(caller.self().node().address()));

        assertThat(caller.entity(Tally.class, "t").once("key").await(new Tally.Add(1)))
                .isEqualTo(2);
    }

    @Test
    void a_host_continues_when_the_callers_that_form_the_majority_crash() {
        Node host = start(host());
        Node first = start(caller(host));
        Node second = start(caller(host));

        crash(first, second);

        awaitTrue(() -> host.membership().members().size() == 1);
        assertThat(host.entity(Tally.class, "t").await(new Tally.Add(1))).isEqualTo(1);
    }

    @Test
    void nodes_that_divide_the_types_run_one_release_and_exchange_outbox_messages() {
        Node orders = start(
                named().data(data).entity(Order.class, Order::new, PATIENT).calls(Tally.class, Tally::new, PATIENT));
        orders.entity(Order.class, "early").await(new Order.Place(1));

        Node tallies = start(host().calls(Order.class, Order::new, PATIENT)
                .seeds(orders.self().node().address()));
        tallies.entity(Order.class, "late").await(new Order.Place(2));

        awaitTrue(() -> orders.entity(Tally.class, "sales").await(new Tally.Get()) == 3);
        assertThat(NodeAccess.sharding(orders).localShards()).containsOnlyKeys("Order");
        assertThat(NodeAccess.sharding(tallies).localShards()).containsOnlyKeys("Tally");
        assertThat(isRolloutInProgress(orders)).isFalse();
        assertThat(isRolloutInProgress(tallies)).isFalse();
    }

    @Test
    void hosts_complete_a_rollout_under_callers_of_both_releases() {
        Node oldHost = start(host());
        Node oldCaller = start(caller(oldHost));
        Node newCaller = start(joining(oldHost).calls(NextTally.class, NextTally::new, PATIENT));
        EntityRef<NextTally> tally = newCaller.entity(NextTally.class, "t");
        assertThat(tally.await(new NextTally.Add(1))).isEqualTo(1);
        assertThat(tally.ask(new NextTally.Reset(), Duration.ofSeconds(2)))
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withMessageContaining("Reset");

        Node newHost = start(joining(oldHost).data(data).entity(NextTally.class, NextTally::new));
        oldHost.close();

        awaitTrue(() -> !isRolloutInProgress(newHost));
        assertThat(tally.await(new NextTally.Reset())).isZero();
        assertThat(oldCaller.entity(Tally.class, "t").await(new Tally.Add(5))).isEqualTo(5);
    }

    @Test
    void a_caller_without_a_store_coordinates_a_type_that_remembers_its_entities() {
        EntitySettings remembering = PATIENT.withRemember(Remember.ENTITIES);
        Node earlier = start(named().data(data).entity(Daemon.class, Daemon::new, remembering));
        earlier.entity(Daemon.class, "d").await(new Daemon.Ping());
        earlier.close();

        Node caller = start(named().calls(Daemon.class, Daemon::new, PATIENT));
        Node host = start(joining(caller).data(data).entity(Daemon.class, Daemon::new, remembering));

        awaitTrue(() -> NodeAccess.sharding(host).counters().entities() == 1);
        assertThat(caller.entity(Daemon.class, "other").await(new Daemon.Ping()))
                .isEqualTo("other");
        assertThat(callerData).isEmptyDirectory();
    }

    @Test
    void a_caller_without_a_store_opens_none_for_the_coordinator_of_pekko() {
        Map<String, String> pekkoCoordinator = Map.of("pekko.cluster.sharding.role", "dc-default");
        Node caller = start(named().settings(pekkoCoordinator).calls(Daemon.class, Daemon::new, PATIENT));
        start(joining(caller)
                .settings(pekkoCoordinator)
                .data(data)
                .entity(Daemon.class, Daemon::new, PATIENT.withRemember(Remember.ENTITIES)));

        assertThat(caller.entity(Daemon.class, "d").await(new Daemon.Ping())).isEqualTo("d");
        assertThat(callerData).isEmptyDirectory();
    }

    @Test
    void stored_reminders_fire_although_a_caller_has_the_lowest_address() {
        Set<String> rung = ConcurrentHashMap.newKeySet();
        Node earlier =
                start(named().data(data).entity(Alarm.class, () -> new Alarm(ConcurrentHashMap.newKeySet()), PATIENT));
        earlier.entity(Alarm.class, "a").await(new Alarm.Arm());
        earlier.close();

        Node caller = start(named().host("127.0.0.1").calls(Alarm.class, () -> new Alarm(null)));
        start(joining(caller).host("localhost").data(data).entity(Alarm.class, () -> new Alarm(rung)));

        awaitTrue(() -> rung.contains("a"));
    }

    @Test
    void a_query_through_the_api_of_a_call_only_member_does_not_revive_an_erased_entity() {
        Node host = start(named().data(data).entity(Egg.class, Egg::new, PATIENT));
        Node caller = start(joining(host)
                .calls(Egg.class, Egg::new, PATIENT)
                .api(api -> api.exposeQueries(Egg.class, Egg.IsHatched.class)));
        caller.entity(Egg.class, "e").await(new Egg.Hatch());
        caller.entity(Egg.class, "e").await(new Egg.Erase());
        Caller client = Caller.of(InetAddress.getLoopbackAddress(), Map.of());
        ApiRequest query = new ApiRequest("POST", "/entities/Egg/e/IsHatched", "", client, new byte[0]);

        await().during(Duration.ofSeconds(1)).atMost(TIMEOUT).untilAsserted(() -> {
            ApiResponse response = caller.apiHandler()
                    .orElseThrow()
                    .handle(query)
                    .toCompletableFuture()
                    .join();
            assertThat(response.body()).asString(StandardCharsets.UTF_8).isEqualToIgnoringWhitespace("false");
        });
    }

    private Node.Builder named() {
        return Node.named("shop").shards(SHARDS).data(callerData);
    }

    private Node.Builder joining(Node seed) {
        return named().seeds(seed.self().node().address());
    }

    private Node.Builder host() {
        return named().data(data).entity(Tally.class, Tally::new, PATIENT);
    }

    private Node.Builder caller(Node seed) {
        return joining(seed).calls(Tally.class, Tally::new, PATIENT);
    }

    private Node start(Node.Builder builder) {
        Node node = builder.start();
        nodes.add(node);
        return node;
    }

    private static String idInShard(int shard) {
        return IntStream.range(0, 10_000)
                .mapToObj(number -> "id-" + number)
                .filter(id -> ShardId.of(id, SHARDS).number() == shard)
                .findFirst()
                .orElseThrow();
    }

    /**
     * Stops the nodes without leaving. They are not closed afterward, which would wait for a leave that cannot happen.
     */
    private void crash(Node... victims) {
        for (Node node : victims) {
            nodes.remove(node);
            ((ExtendedActorSystem) node.system().classicSystem()).finalTerminate();
        }
        for (Node node : victims) {
            awaitTrue(() -> node.system().whenTerminated().isCompleted());
        }
    }

    private static void awaitNoHost(Node caller) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThatThrownBy(() -> caller.entity(Tally.class, "t")
                                .ask(new Tally.Get(), Duration.ofSeconds(1))
                                .toCompletableFuture()
                                .join())
                        .hasCauseInstanceOf(NotOwner.class)
                        .hasMessageContaining("no member hosts Tally"));
    }

    private static void awaitTrue(Callable<Boolean> condition) {
        await().atMost(TIMEOUT).until(condition);
    }

    private static int shardCount(Node node, String type) {
        return NodeAccess.sharding(node).localShards().get(type);
    }

    private static boolean isRolloutInProgress(Node node) {
        return ProtocolRegistry.of(node.system()).rollout("Tally").isInProgress();
    }

    private static String postAdd(Node node, String key) {
        Caller client = Caller.of(
                InetAddress.getLoopbackAddress(),
                Map.of("Content-Type", List.of("application/json"), "Idempotency-Key", List.of(key)));
        byte[] body = "{\"by\": 2}".getBytes(StandardCharsets.UTF_8);
        ApiResponse response = node.apiHandler()
                .orElseThrow()
                .handle(new ApiRequest("POST", "/entities/Tally/t/Add", "", client, body))
                .toCompletableFuture()
                .join();
        return response.status() + " " + new String(response.body(), StandardCharsets.UTF_8);
    }

    private static String get(Node node, String path) throws IOException, InterruptedException {
        HttpResponse<String> response = HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(node.webAddress().resolve(path)).build(),
                        HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).isEqualTo(200);
        return response.body();
    }
}
