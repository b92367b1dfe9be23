package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import dev.muster.samples.demo.ShopCluster.Shop;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the sample pages keep updating behind a proxy, first when the watched entity's owner is killed and then
 * when the node that serves the page is. The changes come from outside the page, so only a watch can deliver them.
 */
@Tag("slow")
class WatchBrowserIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    @Test
    void the_seat_map_and_the_order_keep_updating_through_both_kills(@TempDir Path directory) throws Exception {
        try (ShopCluster cluster = new ShopCluster(directory)) {
            for (int i = 0; i < 3; i++) {
                cluster.addNode();
            }
            cluster.hold("jazz", "A1");
            Shop owner = awaitPresent(() -> cluster.findOwner("jazz"));
            Shop serving = lastExcept(cluster.liveNodes(), owner);
            try (Nginx proxy = new Nginx(directory, serving.page())) {
                Page page = CHROMIUM.open(proxy.address());
                assertThat(page.locator(".taken")).hasText(new String[] {"A1"});
                page.getByText("Deposit $100").click();
                assertThat(page.locator("#message")).hasText("Deposited $100.");
                assertThat(page.locator("#balance")).hasText("$100.00");
                page.getByLabel("B3").check();
                page.getByText("Hold seats").click();
                assertThat(page.locator("#order")).hasText("Held for ten minutes");
                assertThat(cluster.findOwner("jazz")).contains(owner);

                owner.jvm().kill();
                cluster.hold("jazz", "A2");

                assertThat(page.locator(".taken")).hasText(new String[] {"A1", "A2"});
                assertThat(proxy.failedPaths()).isEmpty();

                cluster.addNode();
                serving.jvm().kill();
                await("a 502 for the watch")
                        .atMost(TIMEOUT)
                        .until(() -> proxy.failedPaths().contains("/concerts/jazz/seats"));
                assertThat(page.locator("#connection")).hasText("Reconnecting…");
                cluster.hold("jazz", "A3");
                proxy.switchTo(cluster.liveNodes().get(0).page());

                assertThat(page.locator(".taken")).hasText(new String[] {"A1", "A2", "A3"});
                assertThat(page.locator("#connection")).hasText("Live");
                cluster.hold("jazz", "A4");
                assertThat(page.locator(".taken")).hasText(new String[] {"A1", "A2", "A3", "A4"});
                page.getByText("Check out").click();
                assertThat(page.locator("#order")).hasText("Sold to you");
                assertThat(page.locator(".mine")).hasText(new String[] {"B3"});
                page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target", "tickets.png")));
                assertThat(CHROMIUM.complaints()).allMatch(text -> text.contains("502"));
            }
        }
    }

    @Test
    void a_second_window_sees_seats_become_free_when_an_order_cannot_be_paid(@TempDir Path directory) throws Exception {
        try (ShopCluster cluster = new ShopCluster(directory)) {
            cluster.addNode();
            Page buyer = CHROMIUM.open(cluster.liveNodes().get(0).page());
            Page bystander = CHROMIUM.open(cluster.liveNodes().get(0).page());
            buyer.getByLabel("C2").check();
            buyer.getByText("Hold seats").click();
            assertThat(bystander.getByLabel("C2")).isDisabled();

            buyer.getByText("Check out").click();

            assertThat(buyer.locator("#order")).hasText("Canceled: your balance is only $0.00");
            assertThat(bystander.getByLabel("C2")).isEnabled();
            assertThat(CHROMIUM.complaints()).isEmpty();
        }
    }

    @Test
    void a_hold_survives_a_reload_and_can_be_released(@TempDir Path directory) throws Exception {
        try (ShopCluster cluster = new ShopCluster(directory)) {
            cluster.addNode();
            Page page = CHROMIUM.open(cluster.liveNodes().get(0).page());
            page.setViewportSize(320, 640);
            page.getByText("Deposit $100").click();
            page.getByLabel("C2").check();
            page.getByText("Hold seats").click();
            assertThat(page.locator("#order")).hasText("Held for ten minutes");

            page.reload();

            assertThat(page.locator("#balance")).hasText("$100.00");
            assertThat(page.locator(".held")).hasText("C2");
            assertThat(page.getByText("Hold seats")).isDisabled();
            assertThat(page.locator("#release")).isEnabled();
            page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target", "shop-phone.png")));

            page.locator("#release").click();

            assertThat(page.locator("#order")).containsText("you released the seats");
            assertThat(page.getByLabel("C2")).isEnabled();
            assertThat(page.getByText("Hold seats")).isEnabled();
            page.navigate(
                    cluster.liveNodes().get(0).page().resolve("/orders.html").toString());
            assertThat(page.locator("tr.canceled").boundingBox().height).isLessThan(100);
            assertThat(page.evaluate("document.documentElement.scrollWidth")).isEqualTo(320);
            page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target", "orders-phone.png")));
        }
    }

    @Test
    void the_visits_counter_keeps_updating_through_both_kills(@TempDir Path directory) throws Exception {
        try (DemoCluster cluster =
                new DemoCluster(directory, DemoNetwork.plainLoopback("the test does not partition"), DemoStore.FILE)) {
            cluster.startInitialNodes();
            DemoNodeProcess owner = awaitPresent(cluster::findVisitsOwner);
            DemoNodeProcess serving = lastExcept(cluster.liveNodes(), owner);
            DemoNodeProcess other = cluster.liveNodes().stream()
                    .filter(node -> node != owner && node != serving)
                    .findFirst()
                    .orElseThrow();
            try (Nginx proxy =
                    new Nginx(directory, serving.startupFuture().join().page())) {
                Page page = CHROMIUM.open(proxy.address());
                // Behind a real proxy, the browser cannot reach the nodes at their own addresses.
                page.route(url -> !url.startsWith(proxy.address().toString()), Route::abort);
                assertThat(page.locator("#nodes a[href]")).hasText(serving.name());
                addVisitAndExpectOnPage(cluster.client(other), page);
                assertThat(page.locator("#visits-foot")).hasText("Lives on " + owner.name());

                owner.kill();

                assertThat(page.locator("#visits-foot")).not().hasText("Lives on " + owner.name());
                addVisitAndExpectOnPage(cluster.client(other), page);
                assertThat(proxy.failedPaths()).isEmpty();

                DemoNodeProcess replacement = cluster.addNode();
                serving.kill();
                await("a 502 for the state").pollInSameThread().atMost(TIMEOUT).until(() -> {
                    page.title(); // Playwright runs the route handler only during a call.
                    return proxy.failedPaths().contains("/api/state");
                });
                proxy.switchTo(replacement.startupFuture().join().page());

                assertThat(page.locator("#nodes a[href]")).hasText(replacement.name());
                addVisitAndExpectOnPage(cluster.client(other), page);
                assertThat(page.locator("#visits-foot")).hasAttribute("data-state", "settled");
                assertThat(page.locator("#views li:has(bdi)").first().locator("bdi"))
                        .hasCount(1);
                page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target", "demo-proxy.png")));
            }
        }
    }

    @Test
    void the_demo_shows_the_counter_as_moving_while_its_owner_is_cut_off(@TempDir Path directory) throws Exception {
        try (DemoCluster cluster =
                new DemoCluster(directory, DemoNetwork.open(DemoNetwork.Mode.PROXY), DemoStore.FILE)) {
            cluster.startInitialNodes();
            DemoNodeProcess owner = awaitPresent(cluster::findVisitsOwner);
            Page page = CHROMIUM.open(lastExcept(cluster.liveNodes(), owner)
                    .startupFuture()
                    .join()
                    .page());
            assertThat(page.locator("#visits-foot")).hasText("Lives on " + owner.name());

            cluster.network().isolate(owner.name());

            assertThat(page.locator("#visits-foot")).hasText("Moving to another node…");
            assertThat(page.locator("#visits-foot")).hasAttribute("data-state", "settled");
            assertThat(page.locator("#visits-foot")).not().hasText("Lives on " + owner.name());
        }
    }

    private static void addVisitAndExpectOnPage(NodeClient client, Page page) {
        await("an acknowledged visit")
                .atMost(TIMEOUT)
                .until(() -> client.click("visits") == NodeClient.ClickResult.ACKNOWLEDGED);
        long total = awaitPresent(client::fetchVisits);
        assertThat(page.locator("#visits")).hasText(Long.toString(total));
    }

    private static <T> T awaitPresent(Callable<Optional<T>> lookup) {
        return await().atMost(TIMEOUT).until(lookup, Optional::isPresent).orElseThrow();
    }

    private static <T> T lastExcept(List<T> nodes, T excluded) {
        return nodes.stream()
                .filter(node -> !node.equals(excluded))
                .reduce((first, second) -> second)
                .orElseThrow();
    }
}
