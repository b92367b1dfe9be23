package dev.muster.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.client.Shop.Counter;
import dev.muster.client.Shop.Mirror;
import dev.muster.client.Shop.Refund;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityFailed;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RequestRejected;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("real-time")
class RealNodeTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private static Node node;
    private static MusterClient client;

    @BeforeAll
    static void start(@TempDir Path data) {
        node = ShopNode.start(data);
        client = builder().build();
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    private static MusterClient.Builder builder() {
        return MusterClient.builder().urls(node.apiAddress()).askTimeout(PATIENCE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a/b", "..", ".", "100% + ?#&;", "Zoë 🎉", "watch", "%2F"})
    void any_id_reaches_its_entity(String id) {
        assertThat(client.entity(Mirror.class, id).await(new Mirror.GetId())).isEqualTo(id);
    }

    @ParameterizedTest
    @ValueSource(strings = {"order-17", "\"quoted\"", " Zoë %41\n"})
    void a_key_is_the_same_key_inside_the_cluster(String key) {
        String id = "keys" + key.hashCode();
        client.entity(Counter.class, id).once(key).await(new Counter.Add(1));

        assertThat(node.entity(Counter.class, id).once(key).await(new Counter.Add(1)))
                .isEqualTo(1);
    }

    @Test
    void a_run_returns_the_final_plan() {
        Refund.Plan plan = new Refund.Plan("refunded", 4);

        assertThat(client.entity(Refund.class, "run").await(Refund.run(plan))).isEqualTo(plan);
    }

    @Test
    void a_wait_for_an_unknown_workflow_is_rejected() {
        // On a busy machine, the rejection can arrive after the timeout.
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThatThrownBy(() -> client.entity(Refund.class, "mistyped")
                                .ask(Refund.end(), Duration.ofSeconds(2))
                                .toCompletableFuture()
                                .join())
                        .cause()
                        .isInstanceOfSatisfying(
                                RequestRejected.class,
                                rejected -> assertThat(rejected.code()).contains("unknown-workflow")));
    }

    @Test
    void a_key_with_another_request_is_rejected() {
        EntityRef<Counter> counter = client.entity(Counter.class, "reused");
        counter.once("k").await(new Counter.Add(1));

        assertThatThrownBy(() -> counter.once("k").await(new Counter.Add(2))).isInstanceOf(RequestRejected.class);
    }

    @Test
    void a_rejection_has_the_reason_of_the_handler() {
        assertThatThrownBy(() -> client.entity(Counter.class, "c").await(new Counter.Add(-1)))
                .isInstanceOf(RequestRejected.class)
                .hasMessage("only upward");
    }

    @Test
    void a_handler_that_throws_fails_the_ask() {
        assertThatThrownBy(() -> client.entity(Mirror.class, "crash").await(new Mirror.Crash()))
                .isInstanceOf(EntityFailed.class);
    }

    @Test
    void a_request_that_is_not_exposed_is_refused() {
        assertThatThrownBy(() -> client.entity(Counter.class, "c").await(new Counter.Hidden()))
                .isInstanceOfSatisfying(
                        CallRefused.class,
                        refused -> assertThat(refused.problemType()).isEqualTo("urn:muster:problem:not-exposed"));
    }

    @Test
    void an_invalid_request_is_refused_with_its_field() {
        assertThatThrownBy(() -> client.entity(Mirror.class, "m").await(new Mirror.Measure(Double.NaN)))
                .isInstanceOfSatisfying(
                        CallRefused.class,
                        refused -> assertThat(refused.field()).isEqualTo("value"));
    }

    @Test
    void a_request_above_the_limit_of_the_node_is_refused() {
        Shop.Order large =
                new Shop.Order(List.of(), Optional.of("x".repeat(3 << 20)), Instant.EPOCH, 1, BigDecimal.ONE);

        assertThatThrownBy(() -> client.entity(Mirror.class, "m").await(new Mirror.Echo(large)))
                .isInstanceOfSatisfying(
                        CallRefused.class,
                        refused -> assertThat(refused.status()).isEqualTo(413));
    }

    @Test
    void a_token_from_the_supplier_grants_access() {
        try (MusterClient withToken = builder()
                .headers(() -> Map.of("Authorization", "Bearer secret"))
                .build()) {
            assertThat(withToken.entity(Counter.class, "private").await(new Counter.Get()))
                    .isZero();
        }
        assertThatThrownBy(() -> client.entity(Counter.class, "private").await(new Counter.Get()))
                .isInstanceOfSatisfying(
                        CallRefused.class,
                        refused -> assertThat(refused.status()).isEqualTo(403));
    }

    @Test
    void close_waits_for_a_tell() {
        try (MusterClient brief = builder().build()) {
            brief.entity(Counter.class, "told").tell(new Counter.Add(5));
        }

        assertThat(node.entity(Counter.class, "told").await(new Counter.Get())).isEqualTo(5);
    }

    @Test
    void a_watch_gets_the_current_reply_and_each_change() {
        EntityRef<Counter> counter = client.entity(Counter.class, "watched");
        List<Long> seen = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> watching = counter.watch(new Counter.Get()).forEach(seen::add);
        await().atMost(PATIENCE).until(() -> seen.size() == 1);

        counter.await(new Counter.Add(7));

        await().atMost(PATIENCE).until(() -> seen.equals(List.of(0L, 7L)));
        watching.cancel(false);
    }

    @Test
    void a_watch_of_a_request_that_writes_is_rejected() {
        assertThat(client.entity(Counter.class, "writes")
                        .watch(new Counter.Add(1))
                        .forEach(sum -> {}))
                .failsWithin(PATIENCE)
                .withThrowableOfType(Exception.class)
                .withCauseInstanceOf(RequestRejected.class);
    }
}
