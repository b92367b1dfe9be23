package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The consoles of three node processes, of which one is cut off and one is killed. */
@Tag("slow")
class ConsoleFaultsBrowserIT {
    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    private DemoCluster cluster;

    @BeforeEach
    void start(@TempDir Path folder) throws Exception {
        cluster = new DemoCluster(folder, DemoNetwork.open(DemoNetwork.Mode.PROXY), DemoStore.FILE);
        cluster.startInitialNodes();
    }

    @AfterEach
    void end() throws InterruptedException {
        for (DemoNodeProcess node : cluster.liveNodes()) {
            node.kill();
        }
        cluster.close();
    }

    @Test
    void both_sides_report_a_partition_and_a_killed_node() throws Exception {
        DemoNodeProcess stays = cluster.liveNodes().get(0);
        DemoNodeProcess killed = cluster.liveNodes().get(1);
        DemoNodeProcess cut = cluster.liveNodes().get(2);
        try (ReverseProxy proxy = new ReverseProxy(killed.startupFuture().join().page())) {
            Page atStays = CHROMIUM.open(stays.startupFuture().join().page().resolve("/console"));
            Page atKilled = CHROMIUM.open(proxy.address("/console"));
            Page atCut = CHROMIUM.open(cut.startupFuture().join().page().resolve("/console"));
            for (Page page : List.of(atStays, atKilled, atCut)) {
                assertThat(page.locator("#reachable")).hasText("3 of 3");
                assertThat(page.locator("#members")).containsText("link up · round trip");
            }

            cluster.network().isolate(cut.name());

            assertThat(atCut.locator("#faults")).containsText("too few members can reach it");
            assertThat(atCut.locator("#members")).containsText("has no lease");
            screenshot(atCut, "console-cut-off.png");
            assertIsGone(cut, atStays);
            assertThat(atCut.locator("#lost")).containsText("Lost the connection to the node: it is not responding.");
            screenshot(atCut, "console-lost.png");
            Pattern decision = Pattern.compile("downed " + Pattern.quote(address(cut)) + ", as .* of 3 members");
            atStays.waitForCondition(() ->
                    decision.matcher(decisions(atStays) + decisions(atKilled)).find());

            cluster.network().heal();
            cluster.restartExitedNodes();
            assertThat(atStays.locator("#reachable")).hasText("3 of 3");
            killed.kill();

            assertThat(atKilled.locator("#connection")).hasText("No connection");
            assertIsGone(killed, atStays);
            proxy.leadTo(stays.startupFuture().join().page());
            assertThat(atKilled.locator("#node")).containsText(address(stays));
            assertThat(atKilled.locator("#lost")).isHidden();
            screenshot(atStays, "console.png");
        }
        assertThat(CHROMIUM.complaints()).isEmpty();
    }

    private static void assertIsGone(DemoNodeProcess node, Page page) {
        assertThat(page.locator("#timeline")).containsText(address(node) + " removed");
        assertThat(page.locator("#reachable")).hasText("2 of 2");
        assertThat(page.locator("#members")).not().containsText(address(node));
        assertThat(page.locator("#shards")).not().containsText(address(node));
    }

    private static String decisions(Page page) {
        return page.locator("#decisions").textContent();
    }

    private static String address(DemoNodeProcess node) {
        return node.startupFuture().join().cluster();
    }

    private static void screenshot(Page page, String name) {
        page.screenshot(
                new Page.ScreenshotOptions().setPath(Path.of("target", name)).setFullPage(true));
    }
}
