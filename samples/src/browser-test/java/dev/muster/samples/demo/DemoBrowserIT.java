package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.LocatorAssertions;
import com.microsoft.playwright.options.ColorScheme;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the demo page end to end with Debian's chromium, three node processes, and a kill. */
@Tag("slow")
class DemoBrowserIT {
    private static final double SOON_MILLIS = 60_000;
    private static final double FAILOVER_MILLIS = 120_000;
    private static final long REBALANCED_NANOS = 12_000_000_000L;
    private static final long PATIENCE_NANOS = 180_000_000_000L;

    private static DemoCluster cluster;

    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        cluster = new DemoCluster(folder, DemoNetwork.plainLoopback("the test does not partition"), DemoStore.FILE);
        cluster.startInitialNodes();
    }

    @AfterAll
    static void end() throws InterruptedException {
        for (DemoNodeProcess node : cluster.liveNodes()) {
            node.kill();
        }
        cluster.close();
    }

    @Test
    void two_tabs_on_two_nodes_see_each_other_and_the_count_goes_on_when_the_owner_is_killed() throws Exception {
        DemoNodeProcess owner = awaitOwner();
        DemoNodeProcess other = cluster.liveNodes().stream()
                .filter(node -> node != owner)
                .findFirst()
                .orElseThrow();
        long visits = visits();
        Page first = open(owner);
        Page second = open(other);

        assertThat(first.locator("#present li")).hasCount(2, within(SOON_MILLIS));
        first.getByText("Add a visit").click();
        second.getByText("Add a visit").click();
        first.getByText("Add a click").click();
        second.getByText("Add a click").click();
        for (Page page : List.of(first, second)) {
            assertThat(page.locator("#visits")).hasText("" + (visits + 2), textWithin(SOON_MILLIS));
            assertThat(page.locator("#clicks")).hasText("2", textWithin(SOON_MILLIS));
            assertThat(page.locator("#visits-foot")).hasText("Lives on " + owner.name(), textWithin(SOON_MILLIS));
            assertThat(page.locator("#nodes li.up")).hasCount(3, within(SOON_MILLIS));
        }
        Locator console = first.frameLocator("#console").locator("#node");
        assertThat(console).containsText(owner.startupFuture().join().cluster());
        screenshots(second);

        owner.kill();

        assertThat(first.locator("#served-text")).not().hasText("Served by " + owner.name(), textWithin(SOON_MILLIS));
        assertThat(first.locator("#served[data-state=live]")).hasCount(1, within(SOON_MILLIS));
        assertThat(console).not().containsText(owner.startupFuture().join().cluster());
        assertThat(first.frameLocator("#console").locator("#connection")).containsText("Live");
        assertThat(second.locator("#nodes li")).hasCount(2, within(FAILOVER_MILLIS));
        assertThat(second.locator("#visits-foot[data-state=settled]")).hasCount(1, within(FAILOVER_MILLIS));
        first.getByText("Add a visit").click();
        for (Page page : List.of(first, second)) {
            assertThat(page.locator("#visits")).hasText("" + (visits + 3), textWithin(FAILOVER_MILLIS));
            assertThat(page.locator("#clicks")).hasText("2", textWithin(SOON_MILLIS));
            assertThat(page.locator("#present li")).hasCount(2, within(SOON_MILLIS));
        }
        assertThat(CHROMIUM.complaints())
                .as("what the browser's console complained about")
                .isEmpty();
    }

    @Test
    void the_page_works_at_320_pixels_and_by_keyboard_alone() throws Exception {
        long visits = visits();
        Page page = open(cluster.liveNodes().get(0));
        page.setViewportSize(320, 640);

        Locator button = page.getByText("Add a visit");
        for (int i = 0; i < 5 && !(boolean) button.evaluate("one => one === document.activeElement"); i++) {
            page.keyboard().press("Tab");
        }
        page.keyboard().press("Enter");

        assertThat(page.locator("#visits")).hasText("" + (visits + 1), textWithin(SOON_MILLIS));
        Object overflow = page.evaluate("document.documentElement.scrollWidth - document.documentElement.clientWidth");
        assertThat(overflow).isEqualTo(0);
        assertThat(page.locator("#status")).hasText(Pattern.compile("\\w+"), textWithin(SOON_MILLIS));
        page.screenshot(new Page.ScreenshotOptions()
                .setPath(Path.of("target", "demo-phone.png"))
                .setFullPage(true));
        assertThat(CHROMIUM.complaints())
                .as("what the browser's console complained about")
                .isEmpty();
    }

    private static long visits() throws InterruptedException {
        return cluster.client(cluster.liveNodes().get(0)).fetchVisits().orElseThrow();
    }

    /**
     * Returns the owner of visits once it has been stable for longer than the interval between two rebalances.
     */
    private DemoNodeProcess awaitOwner() throws InterruptedException {
        Optional<DemoNodeProcess> owner = Optional.empty();
        long sinceNanos = System.nanoTime();
        long deadlineNanos = sinceNanos + PATIENCE_NANOS;
        while (System.nanoTime() - deadlineNanos < 0) {
            // The request blocks until it is answered, so this is not a busy loop.
            cluster.client(cluster.liveNodes().get(0)).fetchVisits();
            Optional<DemoNodeProcess> now = cluster.findVisitsOwner();
            if (!now.equals(owner)) {
                owner = now;
                sinceNanos = System.nanoTime();
            } else if (owner.isPresent() && System.nanoTime() - sinceNanos > REBALANCED_NANOS) {
                return owner.get();
            }
        }
        throw new AssertionError("visits has no lasting owner, but " + owner.map(DemoNodeProcess::name));
    }

    private Page open(DemoNodeProcess node) {
        Page page = CHROMIUM.open(node.startupFuture().join().page());
        assertThat(page.locator("#served-text")).hasText("Served by " + node.name(), textWithin(SOON_MILLIS));
        return page;
    }

    private static void screenshots(Page page) throws Exception {
        Path picture = Path.of("target", "demo.png");
        page.screenshot(new Page.ScreenshotOptions().setPath(picture).setFullPage(true));
        page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.DARK));
        page.screenshot(new Page.ScreenshotOptions()
                .setPath(Path.of("target", "demo-dark.png"))
                .setFullPage(true));
        page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.LIGHT));
        String wanted = System.getProperty("muster.demo.picture", "");
        if (!wanted.isEmpty()) {
            Path target = Path.of(wanted).toAbsolutePath();
            Files.createDirectories(Objects.requireNonNull(target.getParent()));
            Files.copy(picture, target, StandardCopyOption.REPLACE_EXISTING);
        }
    }

    private static LocatorAssertions.HasCountOptions within(double millis) {
        return new LocatorAssertions.HasCountOptions().setTimeout(millis);
    }

    private static LocatorAssertions.HasTextOptions textWithin(double millis) {
        return new LocatorAssertions.HasTextOptions().setTimeout(millis);
    }
}
