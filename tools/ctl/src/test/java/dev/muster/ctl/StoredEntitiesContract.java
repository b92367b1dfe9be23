package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Shop.Cart;
import dev.muster.ctl.Shop.Order;
import dev.muster.ctl.Shop.Price;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests the output of the {@code entity} and {@code events} commands, which must be the same on every store. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class StoredEntitiesContract {
    private Path data;
    private Node node;

    /** Configures a node to use the store under test. */
    abstract Node.Builder stored(Node.Builder node) throws Exception;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        Shop.writeToken();
        data = folder;
        try (Node before = open()) {
            add(before.entity(Cart.class, "asleep"), 2);
        }
        node = open();
    }

    private Node open() throws Exception {
        return stored(Shop.serve(Node.named("shop").port(0).data(data).joinTimeout(Shop.PATIENCE)))
                .start();
    }

    @AfterAll
    void stop() {
        if (node != null) {
            node.close();
        }
    }

    @Test
    void inspecting_an_entity_does_not_activate_it() {
        int activations = Shop.ACTIVATIONS.get();

        assertThat(entity("Cart", "asleep").path("state")).hasToString("{\"items\":2,\"last\":\"item 2\"}");
        assertThat(Shop.ACTIVATIONS).hasValue(activations);
    }

    @Test
    void inspecting_an_entity_does_not_take_its_journal_fence() {
        EntityRef<Cart> cart = node.entity(Cart.class, "busy");
        EntityRef<Price> price = node.entity(Price.class, "busy");
        add(cart, 1);
        price.await(new Price.Put(BigDecimal.ONE));

        entity("Cart", "busy");
        entity("Price", "busy");

        assertThat(cart.await(new Cart.Add("more"))).isEqualTo(2);
        price.await(new Price.Put(BigDecimal.TEN));
        assertThat(entity("Price", "busy").path("revision").asInt()).isEqualTo(2);
    }

    @Test
    void the_state_is_rebuilt_from_the_snapshot_when_earlier_events_are_deleted() {
        add(node.entity(Cart.class, "long"), 24);

        await().atMost(Shop.PATIENCE).untilAsserted(() -> {
            JsonNode cart = entity("Cart", "long");
            assertThat(items(cart)).startsWith("item 18").endsWith("item 24").hasSize(7);
            assertThat(cart.path("state").path("items").asInt()).isEqualTo(24);
        });
        assertThat(items(entity("Cart", "long", "--events", "2"))).containsExactly("item 23", "item 24");
        assertThat(items(entity("Cart", "long", "--events", "0"))).isEmpty();
    }

    @Test
    void an_entity_that_cannot_recover_shows_its_events_and_the_one_that_fails() {
        List.of("bread", "fish", "salt")
                .forEach(item -> node.entity(Cart.class, "broken").await(new Cart.Add(item)));
        Shop.SPOILED.add("fish");
        try {
            CtlRun run = run("entity", "Cart", "broken");

            assertThat(run.err()).contains("event 2 cannot be applied", "fish is spoiled");
            assertThat(run.code()).isEqualTo(1);
            assertThat(run.json().has("state")).isFalse();
            assertThat(items(run.json())).containsExactly("bread", "fish", "salt");
        } finally {
            Shop.SPOILED.clear();
        }
    }

    @Test
    void stored_replies_are_not_shown_as_events() {
        EntityRef<Cart> cart = node.entity(Cart.class, "once");
        cart.once("first").await(new Cart.Add("tea"));
        cart.once("second").await(new Cart.Add("milk"));

        assertThat(items(entity("Cart", "once", "--events", "2"))).containsExactly("tea", "milk");
    }

    @Test
    void an_erased_entity_shows_nothing_and_its_next_generation_shows_only_new_data() {
        EntityRef<Cart> cart = node.entity(Cart.class, "erased");
        add(cart, 12);
        cart.await(new Cart.Close());
        node.entity(Price.class, "erased").await(new Price.Put(BigDecimal.ONE));
        node.entity(Price.class, "erased").await(new Price.Drop());

        for (String type : List.of("Cart", "Price")) {
            for (String id : List.of("erased", "never")) {
                CtlRun run = run("entity", type, id);
                assertThat(run.err()).contains("nothing is stored for " + type + " [" + id + "]");
                assertThat(run.code()).isEqualTo(1);
            }
        }
        cart.await(new Cart.Add("anew"));
        assertThat(entity("Cart", "erased").path("state")).hasToString("{\"items\":1,\"last\":\"anew\"}");
        assertThat(items(entity("Cart", "erased"))).containsExactly("anew");
    }

    @Test
    void numbers_keep_their_digits_and_ids_their_characters() {
        String id = "a/../b?c=d&e+f%20|ä \n";
        node.entity(Price.class, id).await(new Price.Put(new BigDecimal("12345678901234567890.1234567890")));

        assertThat(run("entity", "Price", id).out()).contains("12345678901234567890.1234567890");
    }

    @Test
    void a_workflow_shows_its_plan_and_progress() {
        node.entity(Order.class, "17").await(Order.start(new Order.Plan("ann")));

        JsonNode state = entity("Order", "17").path("state");

        assertThat(state.path("plan").path("customer").asText()).isEqualTo("ann");
        assertThat(state.path("progress").path("step").asText()).isEqualTo("ship");
    }

    @Test
    void events_are_complete_across_pages_and_exclude_those_before_the_start_time() {
        List<String> ids = IntStream.range(0, 520).mapToObj(i -> "many-" + i).toList();
        for (int first = 0; first < ids.size(); first += 10) {
            ids.subList(first, first + 10).stream()
                    .map(id ->
                            node.entity(Cart.class, id).ask(new Cart.Add("tea")).toCompletableFuture())
                    .toList()
                    .forEach(CompletableFuture::join);
        }

        CtlRun run = run("events", "Cart", "--since", "1h", "--json");

        assertThat(run.out()
                        .lines()
                        .map(line -> new CtlRun(0, line, "").json().path("id").asText()))
                .as(run.err())
                .containsAll(ids)
                .contains("asleep");
        await().atMost(Shop.PATIENCE)
                .untilAsserted(
                        () -> assertThat(run("events", "Cart", "--since", "1s")).isEqualTo(new CtlRun(0, "", "")));
    }

    @Test
    void the_jar_follows_events_as_they_are_stored() throws IOException {
        Path out = data.resolve("followed");
        node.entity(Cart.class, "followed").await(new Cart.Add("before"));
        Process follower = CtlRun.jar(node.webAddress(), "events", "Cart", "--follow", "--timeout", "2m")
                .redirectErrorStream(true)
                .redirectOutput(out.toFile())
                .start();
        try {
            awaitLine(out, "followed #1  Added {\"item\":\"before\"}");
            node.entity(Cart.class, "followed").await(new Cart.Add("after"));
            awaitLine(out, "followed #2  Added {\"item\":\"after\"}");
            assertThat(Files.readString(out)).containsOnlyOnce("followed #1");
        } finally {
            follower.destroyForcibly();
        }
    }

    private static void awaitLine(Path file, String text) {
        await().atMost(Shop.PATIENCE)
                .untilAsserted(() -> assertThat(Files.readString(file)).contains(text));
    }

    /** Runs a command, retrying on exit code 3, because on a busy machine the node's store query may time out. */
    final CtlRun run(String... arguments) {
        return await().atMost(Shop.PATIENCE)
                .pollDelay(Duration.ZERO)
                .until(() -> CtlRun.at(node.webAddress(), arguments), run -> run.code() != 3);
    }

    private JsonNode entity(String... arguments) {
        CtlRun run =
                run(Stream.concat(Stream.of("entity"), Stream.of(arguments)).toArray(String[]::new));
        assertThat(run.code()).as(run.err()).isZero();
        return run.json();
    }

    private static List<String> items(JsonNode cart) {
        return cart.path("events").findValuesAsText("item");
    }

    private static void add(EntityRef<Cart> cart, int items) {
        IntStream.rangeClosed(1, items).forEach(number -> cart.await(new Cart.Add("item " + number)));
    }
}
