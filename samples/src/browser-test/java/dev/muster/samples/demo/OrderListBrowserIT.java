package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import dev.muster.samples.demo.ShopCluster.Shop;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the ticket shop's list of orders. The page is never reloaded, so only its watch can change it. */
@Tag("slow")
class OrderListBrowserIT {
    private static final String SEATS = "#orders td:nth-child(4)";
    private static final String MARKUP = "<b>bold</b>";
    private static final List<String> TWELVE_SEATS =
            List.of("A1", "A2", "A3", "A4", "A5", "A6", "B1", "B2", "B3", "B4", "B5", "B6");

    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    @Test
    void an_order_appears_and_waits_for_its_payment_behind_a_rush(@TempDir Path directory) throws Exception {
        try (ShopCluster cluster = new ShopCluster(directory)) {
            cluster.addNode();
            Shop shop = cluster.liveNodes().get(0);
            Page list = CHROMIUM.open(shop.page().resolve("/orders.html"));
            Page buyer = CHROMIUM.open(shop.page());
            Locator order = list.locator("#orders tr").filter(new Locator.FilterOptions().setHasText("jazz"));
            assertThat(list.locator("#empty")).isVisible();
            buyer.getByText("Deposit $100").click();
            assertThat(buyer.locator("#message")).hasText("Deposited $100.");
            buyer.getByLabel("B3").check();

            list.locator("#stage").selectOption("WAITING");
            for (int rush = 0; rush < 3; rush++) {
                list.waitForResponse("**/rush", () -> list.locator("#rush").click());
            }
            assertThat(list.locator("#orders .waiting")).hasCount(10);
            // The oldest workflow goes first, so the buyer's must start after the rush.
            list.locator("#stage").selectOption("HELD");
            buyer.getByText("Hold seats").click();
            assertThat(order).containsText("Held");
            list.locator("#stage").selectOption("WORKING");
            assertThat(list.locator("#connection")).hasText("Live");
            // Too few orders are still on their way to the queue to push the buyer's off the first page.
            assertThat(list.locator("#orders tr")).not().hasCount(10);
            list.locator("#stage").selectOption("WAITING");
            buyer.getByText("Check out").click();

            assertThat(order).containsText("Waiting for the payment provider");
            list.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target", "orders-waiting.png")));
            assertThat(buyer.locator("#order")).hasText("Waiting for the payment provider");
            list.locator("#stage").selectOption("");
            assertThat(order).containsText("Sold");
            assertThat(buyer.locator("#order")).hasText("Sold to you");
            list.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target", "orders-sold.png")));
            assertThat(CHROMIUM.complaints()).isEmpty();
        }
    }

    @Test
    void a_later_page_shows_text_as_text_and_continues_on_another_node(@TempDir Path directory) throws Exception {
        try (ShopCluster cluster = new ShopCluster(directory)) {
            cluster.addNode();
            cluster.addNode();
            Shop serving = cluster.liveNodes().get(1);
            try (Nginx proxy = new Nginx(directory, serving.page())) {
                Page list = CHROMIUM.open(proxy.address().resolve("/orders.html"));
                for (String seat : TWELVE_SEATS) {
                    cluster.hold(URLEncoder.encode(MARKUP, StandardCharsets.UTF_8), seat);
                    assertThat(list.locator("tr.held[title=" + seat + "]")).isVisible();
                }
                assertThat(list.locator(SEATS)).hasText(seatsDownFrom(12, 10));

                list.locator("#older").click();

                assertThat(list.locator(SEATS)).hasText(seatsDownFrom(2, 2));
                assertThat(list.locator("#older")).isDisabled();
                assertThat(list.locator("#orders td:nth-child(3)")).hasText(new String[] {MARKUP, MARKUP});
                list.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target", "orders-page-2.png")));

                serving.jvm().process().toHandle().destroy();
                assertThat(list.locator("#connection")).hasText("Reconnecting…");
                serving.jvm().process().waitFor();
                proxy.switchTo(cluster.liveNodes().get(0).page());
                assertThat(list.locator("#connection")).hasText("Live");
                assertThat(list.locator("#page")).hasText("Page 2");
                cluster.checkOut("A1"); // Its customer has no money.
                assertThat(list.locator(SEATS)).hasText(seatsDownFrom(2, 1));
                list.locator("#newer").click();
                assertThat(list.locator("#orders tr").first()).containsText("Canceled");
                assertThat(CHROMIUM.complaints()).allMatch(text -> text.contains("502"));
            }
        }
    }

    @Test
    void a_suspended_shop_is_not_live_for_a_new_filter_or_a_tab_that_returns(@TempDir Path directory) throws Exception {
        try (ShopCluster cluster = new ShopCluster(directory)) {
            cluster.addNode();
            Shop shop = cluster.liveNodes().get(0);
            cluster.hold("jazz", "A1");
            Page list = CHROMIUM.open(shop.page().resolve("/orders.html"));
            Page seats = CHROMIUM.open(shop.page());
            assertThat(list.locator("#orders tr.held")).hasCount(1);
            assertThat(seats.locator("#connection")).hasText("Live");
            setHidden(seats, true);
            shop.jvm().pauser().pause();

            list.locator("#stage").selectOption("CANCELED");
            setHidden(seats, false);

            assertThat(list.locator("#orders tr").count()).isZero();
            assertThat(list.locator("#empty").isVisible()).isFalse();
            assertThat(list.locator("#connection").textContent()).isEqualTo("Connecting…");
            assertThat(seats.locator("#connection").textContent()).isEqualTo("Connecting…");

            shop.jvm().pauser().resume();
            assertThat(list.locator("#empty")).isVisible();
            assertThat(list.locator("#connection")).hasText("Live");
            assertThat(seats.locator("#connection")).hasText("Live");
        }
    }

    @Test
    void the_rows_match_the_filter_after_going_back_to_the_list(@TempDir Path directory) throws Exception {
        try (ShopCluster cluster = new ShopCluster(directory)) {
            cluster.addNode();
            URI shop = cluster.liveNodes().get(0).page();
            cluster.hold("jazz", "A1");
            Page list = CHROMIUM.open(shop.resolve("/orders.html"));
            assertThat(list.locator("#orders tr.held")).hasCount(1);
            list.locator("#stage").selectOption("CANCELED");
            list.navigate(shop.toString());

            list.goBack();

            assertThat(list.locator("#connection")).hasText("Live");
            assertThat(list.locator("#orders tr.held")).hasCount(1);
            assertThat(list.locator("#stage").inputValue()).isEmpty();
        }
    }

    private static String[] seatsDownFrom(int highest, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> TWELVE_SEATS.get(highest - i - 1))
                .toArray(String[]::new);
    }

    @Test
    void hidden_tabs_leave_their_connections_to_others_where_no_socket_is_offered(@TempDir Path directory)
            throws Exception {
        try (ShopCluster cluster = new ShopCluster(directory)) {
            cluster.addNode();
            URI shop = cluster.liveNodes().get(0).page();
            Page first = CHROMIUM.open(shop);
            first.context().addInitScript("window.WebSocket = undefined");
            first.reload();

            Page tab = first;
            for (int number = 0; number < 14; number++) {
                setHidden(tab, true);
                tab = CHROMIUM.openTab(first.context(), shop.resolve(number % 2 == 0 ? "/orders.html" : "/"));
                assertThat(tab.locator("#connection")).hasText("Live");
            }
            cluster.hold("jazz", "A1");
            setHidden(first, false);

            assertThat(first.getByLabel("A1")).isDisabled();
        }
    }

    /** A headless browser never hides a tab. */
    private static void setHidden(Page tab, boolean isHidden) {
        tab.evaluate("""
                (value) => {
                  Object.defineProperty(document, "hidden", { value, configurable: true });
                  document.dispatchEvent(new Event("visibilitychange"));
                }""", isHidden);
    }
}
