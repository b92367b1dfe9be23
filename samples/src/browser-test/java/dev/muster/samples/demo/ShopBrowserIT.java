package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Mouse;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Request;
import com.microsoft.playwright.Response;
import com.microsoft.playwright.Route;
import dev.muster.samples.demo.ShopCluster.Shop;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the ticket shop's pages with failing nodes, failing requests and an impatient customer. The tests share a
 * cluster, so each uses seats of its own. Its first node serves the pages, and is never harmed.
 */
@Tag("slow")
class ShopBrowserIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Pattern HOLD = Pattern.compile("/orders/[^/]+\\?");
    private static final Pattern DEPOSIT = Pattern.compile("/deposit\\?");
    private static final Pattern ACCOUNT = Pattern.compile("/account");

    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    private static ShopCluster cluster;

    @BeforeAll
    static void startCluster(@TempDir Path directory) throws Exception {
        cluster = new ShopCluster(directory);
        growToThreeNodes();
    }

    @AfterAll
    static void stopCluster() {
        cluster.close();
    }

    @Test
    void every_order_of_a_rush_is_sold_although_a_node_is_killed() throws Exception {
        growToThreeNodes();
        Page list = CHROMIUM.open(serving().page().resolve("/orders.html"));
        Locator rows = list.locator("#orders tr[title^=rush-]");

        list.waitForRequest("**/rush", () -> list.locator("#rush").dblclick());
        cluster.liveNodes().get(1).jvm().kill();

        String customer = rows.first().locator("td").nth(1).textContent();
        await("all tickets").atMost(TIMEOUT).untilAsserted(() -> {
            JsonNode account = cluster.get("/customers/" + customer);
            assertThat(account.path("tickets")).hasSize(50).doesNotHaveDuplicates();
            assertThat(account.path("cents").asLong()).isZero();
        });
        for (int page = 1; page <= 5; page++) {
            assertThat(list.locator("#page")).hasText("Page " + page);
            assertThat(list.locator("#orders tr.sold[title^=" + customer + "]")).hasCount(10);
            if (page < 5) {
                list.locator("#older").click();
            }
        }
        assertThat(list.locator("#rush")).isEnabled();
        assertThat(list.locator("#message")).isEmpty();
    }

    @Test
    void a_hold_succeeds_with_its_key_although_the_owner_of_the_order_is_paused() throws Exception {
        growToThreeNodes();
        Route hold;
        Shop owner;
        do { // The page draws the id of its order.
            hold = interceptHold(openShop(), "A1");
            String order = orderOf(hold.request());
            cluster.get("/orders/" + order);
            owner = cluster.findOwner("Order", order).orElseThrow();
        } while (owner.equals(serving()));
        Page page = hold.request().frame().page();
        page.route(HOLD, Route::resume);
        List<Response> responses = new ArrayList<>();
        page.onResponse(response -> {
            if (HOLD.matcher(response.url()).find()) {
                responses.add(response);
            }
        });

        try {
            owner.jvm().pauser().pause();
            hold.resume();

            assertThat(page.locator("#order")).hasText("Held for ten minutes");
        } finally {
            owner.jvm().kill();
        }
        assertThat(page.locator(".held")).hasText("A1");
        assertThat(page.locator("#message")).isEmpty();
        assertThat(responses).isNotEmpty().allSatisfy(response -> {
            assertThat(response.status()).isIn(200, 503, 504);
            assertThat(response.headers()).containsKey("muster-key-used");
        });
    }

    @Test
    void a_reload_repeats_a_hold_that_never_arrived_with_the_same_key() {
        Page page = openShop();
        Request lost = interceptHold(page, "B1").request();
        page.route(HOLD, Route::resume);

        Request repeated = page.waitForRequest(HOLD, page::reload);

        assertThat(page.locator("#order")).hasText("Held for ten minutes");
        assertThat(page.locator(".held")).hasText("B1");
        assertThat(keyOf(repeated)).isNotNull().isEqualTo(keyOf(lost));
    }

    @Test
    void a_hold_that_arrives_after_a_reload_is_shown_as_held_until_it_is_paid() {
        Page page = openShop();
        deposit(page);
        String delayed = interceptHold(page, "B2").request().url();
        page.route(HOLD, Route::abort);
        page.reload();
        assertThat(page.locator("#balance")).hasText("$100.00");

        cluster.post(delayed);

        assertThat(page.getByLabel("B2")).hasAttribute("title", "Held for you");
        page.unroute(HOLD);
        assertThat(page.locator("#order")).hasText("Held for ten minutes");
        assertThat(page.locator(".mine")).hasCount(0);
        page.getByText("Check out").click();
        assertThat(page.getByLabel("B2")).hasAttribute("title", "Yours");
        assertThat(page.locator("#balance")).hasText("$75.00");
    }

    @Test
    void a_double_click_deposits_once_even_if_the_reply_comes_between_the_clicks() {
        Page page = openShop();
        List<String> keys = recordDepositKeys(page);

        deposit(page);
        page.mouse().down(new Mouse.DownOptions().setClickCount(2));
        page.mouse().up(new Mouse.UpOptions().setClickCount(2));

        buy(page, "C1");
        assertThat(keys).hasSize(1);
        assertThat(page.locator("#balance")).hasText("$75.00");
    }

    @Test
    void a_click_during_a_deposit_is_ignored_and_a_later_one_counts() {
        Page page = openShop();
        List<String> keys = recordDepositKeys(page);

        page.locator("#deposit").evaluate("(button) => { button.click(); button.click(); }");
        assertThat(page.locator("#message")).hasText("Deposited $100.");
        page.locator("#deposit").click();

        buy(page, "C2");
        assertThat(keys).hasSize(2);
        assertThat(page.locator("#balance")).hasText("$175.00");
    }

    @Test
    void a_deposit_whose_response_is_lost_is_repeated_and_counts_once() {
        Page page = openShop();
        List<String> keys = recordDepositKeys(page);
        page.route(
                DEPOSIT,
                route -> {
                    route.fetch();
                    route.abort();
                },
                new Page.RouteOptions().setTimes(1));

        deposit(page);

        buy(page, "C3");
        assertThat(keys).containsExactly(keys.get(0), keys.get(0));
        assertThat(page.locator("#balance")).hasText("$75.00");
    }

    @Test
    void a_seat_that_does_not_exist_is_refused_and_its_name_stays_text() {
        Page page = openShop();
        page.getByLabel("D1").evaluate("(seat) => seat.value = '<b>Z9</b>'");

        hold(page, "D1");

        assertThat(page.locator("#message")).hasText("Refused: there is no seat <b>Z9</b>");
        assertThat(page.getByText("Hold seats")).isEnabled();
    }

    @Test
    void the_request_to_choose_seats_ends_with_the_first_choice() {
        Page page = openShop();
        page.getByText("Hold seats").click();
        assertThat(page.locator("#message")).hasText("Choose some seats first.");

        page.getByLabel("D4").check();

        assertThat(page.locator("#message")).isEmpty();
    }

    @Test
    void an_empty_customer_is_refused() {
        Page page = openShop();
        page.evaluate("sessionStorage.setItem('shop', JSON.stringify({ customer: '', orders: [] }))");
        page.reload();

        hold(page, "D2");

        assertThat(page.locator("#message"))
                .hasText("Refused: the customer and the concert need names of 1 to 100 characters");
        assertThat(page.getByText("Hold seats")).isEnabled();
        assertThat(page.getByLabel("D2")).isEnabled();
    }

    @Test
    void a_balance_that_cannot_be_read_is_hidden_until_a_retry_succeeds() {
        Page page = openShop();
        page.route(ACCOUNT, route -> route.fulfill(new Route.FulfillOptions().setStatus(500)));
        page.evaluate("import('/muster-events.js').then((events) => events.reconnect())");

        deposit(page);

        assertThat(page.locator("#balance")).hasText("–");
        page.unroute(ACCOUNT);
        assertThat(page.locator("#balance")).hasText("$100.00");
    }

    @Test
    void the_checkout_of_an_order_that_has_just_ended_is_refused_in_plain_words() {
        Page page = openShop();
        String order = orderOf(page.waitForRequest(HOLD, () -> hold(page, "D3")));
        page.route("**/checkout", route -> {
            cluster.post("/orders/" + order + "/cancel");
            route.resume();
        });

        page.getByText("Check out").click();

        assertThat(page.locator("#message")).hasText("Refused: this order has no seats on hold");
        assertThat(page.locator("#order")).hasText("Canceled: you released the seats");
        assertThat(page.getByLabel("D3")).isEnabled();
    }

    @Test
    void a_cancellation_just_after_the_checkout_either_cancels_or_is_refused() throws Exception {
        Page page = openShop();
        cluster.post("/customers/hasty/deposit?cents=100000");

        for (int millis = 0; millis < 100; millis += 4) {
            String order = "/orders/hasty-" + millis;
            cluster.post(order + "?customer=hasty&seats=A1&concert=hasty-" + millis);
            await().atMost(TIMEOUT)
                    .until(() -> cluster.get(order).path("phase").asText().equals("WAITING"));
            Object failure = page.evaluate("""
                    async ([order, millis]) => {
                      const { newRequest, post } = await import("/page.js");
                      await post(newRequest(`${order}/checkout`));
                      await new Promise((resolve) => setTimeout(resolve, millis));
                      return post(newRequest(`${order}/cancel`));
                    }""", List.of(order, millis));

            String phase = await().atMost(TIMEOUT)
                    .until(() -> cluster.get(order).path("phase").asText(), name -> name.endsWith("DONE"));
            assertThat(failure).as(order).isEqualTo(phase.equals("DONE") ? "Refused: this order is not open" : "");
        }
    }

    @Test
    void a_purchase_and_the_list_of_orders_fit_a_phone() {
        Page page = openShop();
        page.setViewportSize(320, 640);

        deposit(page);
        buy(page, "A2");

        assertThat(page.evaluate("document.documentElement.scrollWidth")).isEqualTo(320);
        page.screenshot(new Page.ScreenshotOptions().setFullPage(true).setPath(Path.of("target", "shop-phone.png")));
        page.navigate(serving().page().resolve("/orders.html").toString());
        assertThat(page.locator("#orders tr.sold").first()).isVisible();
        assertThat(page.evaluate("document.documentElement.scrollWidth")).isEqualTo(320);
        page.screenshot(new Page.ScreenshotOptions().setFullPage(true).setPath(Path.of("target", "orders-phone.png")));
    }

    private static void growToThreeNodes() throws Exception {
        while (cluster.liveNodes().size() < 3) {
            cluster.addNode();
        }
    }

    private static Shop serving() {
        return cluster.liveNodes().get(0);
    }

    private static Page openShop() {
        Page page = CHROMIUM.open(serving().page());
        assertThat(page.locator("#balance")).hasText("$0.00");
        return page;
    }

    private static void deposit(Page page) {
        page.locator("#deposit").click();
        assertThat(page.locator("#message")).hasText("Deposited $100.");
    }

    private static void hold(Page page, String seat) {
        page.getByLabel(seat).check();
        page.getByText("Hold seats").click();
    }

    /** A purchase comes after all earlier deposits, so the balance is final when it has ended. */
    private static void buy(Page page, String seat) {
        hold(page, seat);
        page.getByText("Check out").click();
        assertThat(page.locator(".mine")).hasText(seat);
    }

    /** Returns the request for a seat, which stays in the browser until the test resumes it. */
    private static Route interceptHold(Page page, String seat) {
        List<Route> routes = new ArrayList<>();
        page.route(HOLD, routes::add);
        hold(page, seat);
        page.waitForCondition(() -> !routes.isEmpty());
        return routes.get(0);
    }

    private static List<String> recordDepositKeys(Page page) {
        List<String> keys = new ArrayList<>();
        page.onRequest(request -> {
            if (DEPOSIT.matcher(request.url()).find()) {
                keys.add(keyOf(request));
            }
        });
        return keys;
    }

    private static String keyOf(Request request) {
        return request.headers().get("idempotency-key");
    }

    private static String orderOf(Request hold) {
        return URI.create(hold.url()).getPath().substring("/orders/".length());
    }
}
