package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ReducedMotion;
import dev.muster.postgresql.PostgresqlServer;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The demo on PostgreSQL, with its bots. */
@Tag("slow")
class DemoOnPostgresqlBrowserIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    @Test
    void a_reload_during_the_cut_leaves_three_healthy_nodes_and_quitting_leaves_no_control(@TempDir Path folder)
            throws Exception {
        Assumptions.assumeTrue(PostgresqlServer.unavailableReason().isEmpty(), "needs PostgreSQL");
        Page page;
        try (RunningDemo demo = new RunningDemo(folder, new DemoStore.PostgresqlProcess(PostgresqlServer.start()))) {
            demo.visitors.start();
            page = CHROMIUM.open(demo.page());
            page.emulateMedia(new Page.EmulateMediaOptions().setReducedMotion(ReducedMotion.REDUCE));

            playUntilCut(page);
            page.reload();
            awaitThreeHealthyNodes(demo, page);

            playUntilCut(page);
            assertThat(page.locator("#sides .bad")).containsText("No lease");
            page.reload();
            awaitThreeHealthyNodes(demo, page);

            page.locator("#tour").click();
            assertThat(page.locator("#step")).isVisible();
        }

        assertThat(page.locator("#narration")).containsText("The demo has stopped");
        assertThat(page.locator("#tour-status")).isHidden();
        assertThat(page.locator("button:visible:enabled:not([aria-disabled=true])"))
                .hasCount(0);
        assertThat(page.locator("#failure")).isEmpty();
    }

    private static void playUntilCut(Page page) {
        page.locator("#tour").click();
        assertThat(page.locator("#step")).hasText("Step 3 of 11");
    }

    private static void awaitThreeHealthyNodes(RunningDemo demo, Page page) {
        await().atMost(PATIENCE).until(() -> !demo.cluster.network().isPartitioned());
        // A node that is still doomed by the cut would be removed within this time.
        await().during(Duration.ofSeconds(DemoControls.GRACE_SECONDS))
                .atMost(PATIENCE)
                .until(() -> demo.cluster.liveNodes().stream()
                                .filter(demo::reachesThreeMembers)
                                .count()
                        == 3);
        assertThat(page.locator("#nodes .status")).hasText(new String[] {"up", "up", "up"});
        long sent = demo.visitors.tally().sent();
        await().atMost(PATIENCE).until(() -> demo.visitors.tally().acknowledged() > sent);
        assertThat(demo.visitors.tally().lost()).isZero();
    }
}
