package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.ctl.Shop.Cart;
import dev.muster.ctl.Shop.Price;
import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import java.math.BigDecimal;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code ctl views} against two nodes in this process. The one that serves the commands declares no view. */
@Tag("slow")
@Tag("real-time")
class ViewsCommandTest {
    private static final Set<String> BROKEN_CARTS = ConcurrentHashMap.newKeySet();
    private static final AtomicReference<String> CURRENCY = new AtomicReference<>("EUR");
    private static final Semaphore PRICE_GATE = new Semaphore(1);

    private static final View<String> CARTS = View.ofEvents("carts", Cart.class, String.class, (id, cart) -> {
        if (BROKEN_CARTS.contains(id)) {
            throw new IllegalStateException("no such\nitem");
        }
        return Optional.of(cart.last());
    });
    private static final View<String> PRICES = View.ofState("prices", Price.class, String.class, (id, price) -> {
        PRICE_GATE.acquireUninterruptibly();
        PRICE_GATE.release();
        return Optional.of(price + " " + CURRENCY.get());
    });

    private static Path data;
    private static Node declaring;
    private static Node serving;

    @BeforeAll
    static void start(@TempDir Path folder) {
        Shop.writeToken();
        data = folder;
        declaring = shop().view(CARTS).view(PRICES).start();
        serving = shop().seeds(declaring.self().node().address()).start();
    }

    @AfterAll
    static void stop() {
        serving.close();
        declaring.close();
    }

    private static Node.Builder shop() {
        return Shop.serve(Node.named("shop").port(0).data(data).joinTimeout(Shop.PATIENCE));
    }

    @Test
    void the_status_leads_to_a_failed_entity_and_its_reason_until_the_function_works_again() {
        String id = "ann's \u001b[31m";
        BROKEN_CARTS.add(id);
        serving.entity(Cart.class, id).await(new Cart.Add("bread"));

        awaitRun(
                status -> {
                    assertThat(status.out())
                            .contains("NEEDS ATTENTION", "the view [carts] has 1 failed entity; run: muster ctl views");
                    assertThat(status.code()).isEqualTo(1);
                },
                "status",
                "--strict");
        assertThat(run("status", "--json").out())
                .contains("\"needsAttention\":true")
                .doesNotContain("ann's", "no such");
        CtlRun list = run("views");
        assertThat(list.out())
                .containsPattern("carts +Cart +ready +\\d+s +1 +1 +"
                        + declaring.self().node().address())
                .contains("run: muster ctl views failures carts");
        assertThat(list.code()).isEqualTo(1);
        CtlRun failures = run("views", "failures", "carts");
        assertThat(failures.out()).containsPattern("Cart +ann's \\\\u001b\\[31m +20\\S+ +.*no such\\\\nitem");
        assertThat(failures.code()).isEqualTo(1);
        assertThat(run("views", "failures", "carts", "--json").column("id")).containsExactly(id);
        assertThat(metric("muster_view_failed_entities", "carts")).isEqualTo(1);
        assertThat(metric("muster_view_failures_total", "carts")).isPositive();

        BROKEN_CARTS.clear();

        awaitRun(views -> assertThat(views.code()).isZero(), "views");
        assertThat(run("views", "failures", "carts"))
                .isEqualTo(new CtlRun(0, "the view [carts] has no failed entities\n", ""));
        assertThat(metric("muster_view_written_rows_total", "carts")).isPositive();
    }

    @Test
    void a_rebuild_computes_the_rows_of_an_idle_view_again_and_shows_as_building_meanwhile() {
        serving.entity(Price.class, "tea").await(new Price.Put(BigDecimal.TEN));
        await().atMost(Shop.PATIENCE).ignoreExceptions().until(() -> prices().equals(List.of("10 EUR")));
        CURRENCY.set("USD");
        PRICE_GATE.acquireUninterruptibly();

        try {
            CtlRun rebuild = run("views", "rebuild", "prices");

            assertThat(rebuild.out()).contains("it is unavailable until it has been built");
            assertThat(rebuild.code()).isZero();
            assertThat(run("views").out()).containsPattern("prices +Price +building");
            assertThat(metric("muster_view_building", "prices")).isEqualTo(1);
        } finally {
            PRICE_GATE.release();
        }
        awaitRun(views -> assertThat(views.out()).containsPattern("prices +Price +ready"), "views");
        assertThat(prices()).containsExactly("10 USD");
    }

    @Test
    void a_change_that_waits_for_its_row_shows_as_lag() {
        PRICE_GATE.acquireUninterruptibly();
        try {
            serving.entity(Price.class, "milk").await(new Price.Put(BigDecimal.ONE));

            awaitRun(views -> assertThat(views.out()).containsPattern("prices +Price +ready +[1-9]\\d*s"), "views");
            assertThat(metric("muster_view_lag_seconds", "prices")).isGreaterThanOrEqualTo(1);
        } finally {
            PRICE_GATE.release();
        }
        serving.entity(Price.class, "milk").await(new Price.Drop());
        await().atMost(Shop.PATIENCE).until(() -> metric("muster_view_lag_seconds", "prices") == 0);
    }

    @Test
    void two_definitions_of_a_view_have_a_row_each() {
        View<Integer> changed = View.ofEvents("carts", Cart.class, Integer.class, (id, cart) -> Optional.of(1));

        try (Node next =
                shop().view(changed).seeds(declaring.self().node().address()).start()) {
            awaitRun(
                    views -> assertThat(views.column("worker"))
                            .hasSize(3)
                            .containsOnlyOnce(next.self().node().address()),
                    "views",
                    "--json");
            assertThat(run("views").out()).containsPattern("VIEW +DEFINITION +TYPE");
            assertThat(run("views", "rebuild", "carts", "--json").json().path("definitions"))
                    .hasSize(2);
        }

        awaitRun(views -> assertThat(views.column("state")).containsExactly("ready", "ready"), "views", "--json");
    }

    @ParameterizedTest
    @ValueSource(strings = {"failures", "rebuild"})
    void an_unknown_view_is_a_usage_error_that_lists_the_known_ones(String command) {
        CtlRun run = run("views", command, "karts");

        assertThat(run.err()).contains("the cluster has no view [karts]; it has [carts, prices]");
        assertThat(run.code()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"views", "views/failures", "views/rebuild"})
    void every_route_needs_the_token(String route) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create(serving.webAddress() + "/muster/" + route + "?name=carts"))
                .method(route.endsWith("rebuild") ? "POST" : "GET", HttpRequest.BodyPublishers.noBody())
                .build();

        assertThat(HttpClient.newHttpClient()
                        .send(request, HttpResponse.BodyHandlers.discarding())
                        .statusCode())
                .isEqualTo(401);
    }

    private static List<String> prices() {
        return declaring.view(PRICES).page(5).toCompletableFuture().join().values();
    }

    private static double metric(String name, String view) {
        return declaring.metrics().stream()
                .filter(metric -> metric.name().equals(name))
                .findFirst()
                .orElseThrow()
                .values()
                .get(view);
    }

    private static void awaitRun(ThrowingConsumer<CtlRun> requirement, String... arguments) {
        await().atMost(Shop.PATIENCE).untilAsserted(() -> requirement.accept(run(arguments)));
    }

    private static CtlRun run(String... arguments) {
        return CtlRun.at(serving.webAddress(), arguments);
    }
}
