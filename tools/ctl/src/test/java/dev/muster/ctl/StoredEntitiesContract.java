package dev.muster.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.ctl.Shop.Cart;
import dev.muster.ctl.Shop.Order;
import dev.muster.ctl.Shop.Price;
import dev.muster.runtime.EntityIds;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands that read stored entities, and {@link Node#ids}, which must behave the same on every store. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class StoredEntitiesContract {
    private Path data;
    private Node node;
    private EntityIds idsOfStoppedNode;

    /** Configures a node to use the store under test. */
    abstract Node.Builder stored(Node.Builder node) throws Exception;

    @BeforeAll
    void start(@TempDir Path folder) throws Exception {
        Shop.writeToken();
        data = folder;
        try (Node before = open()) {
            add(before.entity(Cart.class, "asleep"), 2);
            idsOfStoppedNode = before.ids(Cart.class);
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
    void memory_names_the_largest_entity() {
        node.entity(Cart.class, "large").await(new Cart.Add("x".repeat(100_000)));

        await().atMost(Shop.PATIENCE).untilAsserted(() -> {
            CtlRun run = run("memory");
            assertThat(run.out()).containsPattern("SIZE +MEMBER +TYPE +ID\\R *\\S+iB +\\S+ +Cart +large");
            assertThat(run.code()).isZero();
        });
    }

    @Test
    void slow_names_an_entity_that_waits_for_the_store() {
        AtomicBoolean isLoaded = new AtomicBoolean(true);
        CompletableFuture<Void> load = CompletableFuture.runAsync(() -> {
            while (isLoaded.get()) {
                node.entity(Price.class, "loaded").await(new Price.Put(BigDecimal.valueOf(System.nanoTime())));
            }
        });

        try {
            await().atMost(Shop.PATIENCE).untilAsserted(() -> {
                CtlRun run = run("slow");
                assertThat(run.out()).contains("STORE-MS", "STORE-%").containsPattern("Price +loaded");
                assertThat(run.code()).isZero();
            });
        } finally {
            isLoaded.set(false);
        }
        load.join();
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

    @Test
    void replicated_keys_are_listed_by_prefix_and_resume_at_a_cursor() {
        List.of("user/a", "user/b c", "user/d", "visits")
                .forEach(key -> node.counters().get(key).increment());

        CtlRun first = run("keys", "counter", "--prefix", "user/", "--limit", "2");

        assertThat(first.out().lines()).containsExactly("user/a", "user/b c");
        assertThat(first.err()).contains("--after user/b c");
        assertThat(run("keys", "counter", "--prefix", "user/", "--after", "user/b c")
                        .out()
                        .lines())
                .containsExactly("user/d");
        assertThat(run("keys", "counters").err()).contains("kind must be one of");
    }

    @Test
    void listing_ids_activates_no_entity() {
        int activations = Shop.ACTIVATIONS.get();

        assertThat(run("ids", "Cart").out().lines()).contains("asleep");
        assertThat(node.ids(Cart.class)).contains("asleep");
        assertThat(Shop.ACTIVATIONS).hasValue(activations);
    }

    @Test
    void an_erased_entity_is_listed_again_once_it_is_written() {
        EntityRef<Cart> cart = node.entity(Cart.class, "relisted");
        EntityRef<Price> price = node.entity(Price.class, "relisted");
        add(cart, 14);
        price.await(new Price.Put(BigDecimal.ONE));

        cart.await(new Cart.Close());
        price.await(new Price.Drop());
        assertThat(node.ids(Cart.class)).doesNotContain("relisted");
        assertThat(node.ids(Price.class)).doesNotContain("relisted");

        add(cart, 1);
        price.await(new Price.Put(BigDecimal.TEN));
        assertThat(node.ids(Cart.class)).containsOnlyOnce("relisted");
        assertThat(node.ids(Price.class)).containsOnlyOnce("relisted");
    }

    @Test
    void a_stuck_workflow_is_listed_but_one_that_was_only_queried_is_not() {
        node.entity(Order.class, "listed").await(Order.start(new Order.Plan("bob")));
        node.entity(Order.class, "queried").await(Order.status());

        assertThat(node.ids(Order.class).stream()).contains("listed").doesNotContain("queried");
        await().atMost(Shop.PATIENCE)
                .untilAsserted(
                        () -> assertThat(run("workflows", "--stuck").out()).contains("listed", "no address for bob"));
    }

    @Test
    void ids_are_escaped_in_text_and_exact_in_json() {
        String id = "a|\0\n\033[2J\uD83D\uDE00";
        node.entity(Price.class, id).await(new Price.Put(BigDecimal.ONE));

        assertThat(run("ids", "Price").out().lines()).contains("a|\\u0000\\n\\u001b[2J\uD83D\uDE00");
        assertThat(run("ids", "Price", "--json").out().lines())
                .flatMap(line -> new CtlRun(0, line, "")
                        .json()
                        .path("ids")
                        .valueStream()
                        .map(JsonNode::asText)
                        .toList())
                .contains(id);
    }

    @Test
    void iterating_and_resuming_at_a_cursor_list_each_id_once() {
        List<String> stored =
                IntStream.range(0, 1010).mapToObj(i -> "paged-" + i).toList();
        for (int from = 0; from < stored.size(); from += 101) {
            CompletableFuture.allOf(stored.subList(from, from + 101).stream()
                            .map(id -> node.entity(Price.class, id)
                                    .ask(new Price.Put(BigDecimal.ONE))
                                    .toCompletableFuture())
                            .toArray(CompletableFuture<?>[]::new))
                    .join();
        }

        List<String> all = node.ids(Price.class).stream().toList();
        CtlRun first = run("ids", "Price", "--limit", "3");
        String cursor = first.err().strip().replaceFirst(".* --after ", "");
        List<String> printed = new ArrayList<>(first.out().lines().toList());
        printed.addAll(run("ids", "Price", "--after", cursor).out().lines().toList());

        assertThat(all).containsAll(stored).doesNotHaveDuplicates();
        assertThat(first.out()).hasLineCount(3);
        assertThat(printed).containsAll(stored).hasSameSizeAs(all);
        assertThat(node.ids(Price.class).after(cursor).stream().toList()).isEqualTo(all.subList(3, all.size()));
    }

    @Test
    void listing_ids_explains_invalid_arguments() {
        assertUsageError(run("ids", "Bell"), "Bell stores nothing");
        assertUsageError(run("ids", "Car"), "this node has no entity type [Car]");
        assertUsageError(run("ids", "Cart", "--after", "asleep"), "the cursor is not valid");
        assertUsageError(run("ids", "Cart", "--limit", "0"), "--limit must be at least 1");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> node.ids(Shop.Bell.class))
                .withMessageContaining("Bell stores nothing");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> node.ids(String.class))
                .withMessageContaining("String is not an entity type");
    }

    @Test
    void a_stopped_node_lists_no_ids() {
        assertThatIllegalStateException()
                .isThrownBy(() -> idsOfStoppedNode.page(1))
                .withMessageContaining("this node has stopped");
    }

    private static void assertUsageError(CtlRun run, String message) {
        assertThat(run.err()).contains(message);
        assertThat(run.code()).isEqualTo(2);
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
