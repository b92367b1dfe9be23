package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ReducedMotion;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the demo page stays truthful for a visitor who interrupts, repeats or looks away. The tests share one
 * demo. Its bots are idle, so only a test changes Visits.
 */
@Tag("slow")
class DemoConsistencyBrowserIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String INVALID_FLAG = "-Dmuster.profile=nonsense";

    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    private static RunningDemo demo;
    private Page page;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        demo = new RunningDemo(folder);
    }

    @AfterAll
    static void stop() {
        demo.close();
    }

    @BeforeEach
    void restore() throws Exception {
        demo.nodeFlags.remove(INVALID_FLAG);
        TourLease tour = demo.controls.tour();
        tour.takeOver(() -> {});
        tour.begin("test");
        tour.end("test");
        page = open(demo.page());
        awaitThreeHealthyNodes();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void a_tour_that_is_stopped_during_the_cut_leaves_three_healthy_nodes(int step) {
        playUntilStep(step);
        assertThat(demo.cluster.network().isPartitioned()).isTrue();

        press("Stop the tour");

        assertThat(page.locator("#tour")).hasText("Play the tour");
        awaitThreeHealthyNodes();
        assertThat(page.locator("#failure")).isEmpty();
    }

    @Test
    void a_tour_that_is_stopped_after_the_kill_leaves_three_healthy_nodes() {
        playUntilStep(10);
        assertThat(page.locator("#waiting")).containsText("new clicks to be counted");
        assertThat(demo.cluster.liveNodes()).hasSize(2);

        press("Stop the tour");

        awaitThreeHealthyNodes();
    }

    @Test
    void a_reload_during_the_tour_heals_the_cut_without_waiting_for_the_lease() {
        playUntilStep(3);

        page.reload();

        await().atMost(TourLease.TIMEOUT.dividedBy(2))
                .until(() -> !demo.cluster.network().isPartitioned());
        awaitThreeHealthyNodes();
    }

    @Test
    void a_second_tour_is_refused_and_a_control_in_its_window_ends_the_first() {
        Page second = open(demo.page());
        playUntilStep(1);

        button(second, "Play the tour").click();

        assertThat(second.locator("#failure")).containsText("Another window is playing the tour");
        assertThat(page.locator("#step")).hasText("Step 2 of 11");

        button(second, "Cut off n1").click();

        assertThat(page.locator("#failure")).containsText("a control was used elsewhere");
        assertThat(page.locator("#tour")).hasText("Play the tour");
        assertThat(demo.cluster.network().isIsolated("n1")).isTrue();
    }

    @Test
    void other_windows_show_the_tour_until_it_ends() {
        playUntilStep(1);
        List<Page> others = List.of(
                open(demo.page()),
                open(URI.create(page.locator("#another-window").getAttribute("href"))));

        for (Page other : others) {
            other.waitForCondition(
                    () -> other.locator("#step").isVisible() && storyOf(other).equals(storyOf(page)));
            assertThat(other.locator("section.toured")).hasCount(1);
        }
        press("Stop the tour");

        for (Page other : others) {
            assertThat(other.locator("#tour-status")).isHidden();
            assertThat(other.locator("#narration")).containsText(Pattern.compile("[Kk]ill or cut off"));
        }
    }

    @Test
    void the_tour_goes_on_after_a_visitor_has_overwritten_its_register() {
        playUntilStep(5);

        press("snow on n1");

        assertThat(page.locator("#narration")).hasText("Merged: every click counts, and all copies are equal again.");
        assertThat(page.locator("#step")).hasText("Step 9 of 11");
        assertThat(page.locator("#failure")).isEmpty();
    }

    @Test
    void a_tour_that_has_ended_in_a_hidden_tab_shows_why_when_the_visitor_returns() throws Exception {
        playUntilStep(1);
        page.evaluate("Object.defineProperty(document, 'hidden', { value: true, configurable: true })");
        demo.controls.tour().takeOver(() -> {});
        assertThat(page.locator("#tour")).hasText("Play the tour");
        page.clock().setFixedTime(System.currentTimeMillis() + 60_000);

        page.evaluate("delete document.hidden");

        assertThat(page.locator("#failure")).containsText("a control was used elsewhere");
        page.clock().setFixedTime(System.currentTimeMillis() + 120_000);
        assertThat(page.locator("#failure")).isEmpty();
    }

    private static List<String> storyOf(Page window) {
        return window.locator("#narration, #step").allTextContents();
    }

    @Test
    void a_refusal_is_shown_until_its_cause_is_gone() {
        killAllNodes();
        page.clock().setFixedTime(System.currentTimeMillis()); // Otherwise the refusal would also expire.
        press("Add a node");
        assertThat(status("n1")).hasText("starting");

        press("Add a node");

        assertThat(page.locator("#failure")).hasText("Wait until n1 has formed the cluster");
        assertThat(status("n1")).hasText("up");
        assertThat(page.locator("#failure")).isEmpty();
    }

    @Test
    void a_node_that_fails_to_start_stops_the_tour_with_a_reason_that_fits_a_phone() {
        page.setViewportSize(320, 640);
        demo.nodeFlags.add(INVALID_FLAG);
        press("Kill n3");
        assertThat(status("n3")).hasText("killed");

        press("Play the tour");

        assertThat(page.locator("#failure"))
                .hasText(Pattern.compile("The tour has stopped, because n3 exited.*nonsense.*Play it again"));
        assertThat(status("n3")).hasText("failed to start");
        assertThat(page.evaluate("document.documentElement.scrollWidth")).isEqualTo(320);
        screenshot("failed-phone");

        demo.nodeFlags.remove(INVALID_FLAG);
        playUntilStep(2);

        awaitThreeHealthyNodes();
        assertThat(page.locator("#failure")).isEmpty();
        assertThat(page.evaluate("document.documentElement.scrollWidth")).isEqualTo(320);
        screenshot("tour-phone");
    }

    @Test
    void the_tour_starts_three_nodes_after_all_were_killed() {
        killAllNodes();

        playUntilStep(2);

        awaitThreeHealthyNodes();
    }

    @Test
    void the_tour_does_not_wait_for_shards_that_are_not_in_use() {
        killAllNodes();
        press("Add a node");
        // A single node allocates only the shards that its entities need, which are 174.
        assertThat(page.locator(".owners li")).hasText(new String[] {"n1 174", "not in use 82"});

        playUntilStep(2);

        awaitThreeHealthyNodes();
    }

    @Test
    void visits_never_goes_back_when_its_owner_is_cut_off_and_killed() throws Exception {
        DemoNodeProcess owner = visitsOwner();
        long before = storedVisits();
        demo.controls.cutOff(owner.name());
        // The owner's lease outlasts the cut for a moment, so only the owner sees this visit.
        assertThat(demo.cluster.client(owner).click("visits")).isEqualTo(NodeClient.ClickResult.ACKNOWLEDGED);
        assertThat(page.locator("#visits")).hasText("" + (before + 1));
        page.locator("#visits").evaluate("""
                visits => {
                  window.totals = [visits.textContent];
                  new MutationObserver(() => totals.push(visits.textContent)).observe(visits, { childList: true });
                }""");

        press("Kill " + owner.name());

        assertThat(page.locator("#visits-move")).hasText("moved from " + owner.name());
        assertThat(storedVisits()).isEqualTo(before + 1);
        assertThat(page.evaluate("totals")).isEqualTo(List.of("" + (before + 1)));
    }

    @Test
    void a_click_while_visits_is_moving_waits_and_then_counts() throws Exception {
        long before = storedVisits();
        press("Pause " + visitsOwner().name());
        assertThat(page.locator("#visits-foot")).hasText("Moving to another node…");

        press("Add a visit");

        assertThat(page.locator("#visits-waiting")).hasText("1 click of yours will count when Visits is back.");
        assertThat(page.locator("#visits")).hasText("" + (before + 1));
        assertThat(page.locator("#visits-waiting")).isEmpty();
        assertThat(page.locator("#failure")).isEmpty();
    }

    @Test
    void clicks_that_wait_for_visits_outlast_a_reload() throws Exception {
        long before = storedVisits();
        String owner = visitsOwner().name();
        press("Pause " + owner);
        assertThat(page.locator("#visits-foot")).hasText("Moving to another node…");
        button(page, "Add a visit").click(new Locator.ClickOptions().setClickCount(3));
        assertThat(page.locator("#visits-waiting")).hasText("3 clicks of yours will count when Visits is back.");

        page.reload();
        press("Resume " + owner);

        assertThat(page.locator("#visits")).hasText("" + (before + 3));
        awaitThreeHealthyNodes();
        assertThat(storedVisits()).isEqualTo(before + 3);
    }

    @Test
    void a_click_whose_reply_is_lost_counts_once() throws Exception {
        long before = storedVisits();
        List<String> attempts = new CopyOnWriteArrayList<>();
        page.route(url -> url.contains("/api/visits"), route -> {
            route.fetch();
            attempts.add(route.request().url());
            route.abort();
        });

        press("Add a visit");

        page.waitForCondition(() -> attempts.size() >= 3);
        assertThat(page.locator("#visits-waiting")).hasText("1 click of yours will count when Visits is back.");
        page.waitForResponse(response -> response.url().contains("/api/visits"), page::unrouteAll);
        assertThat(storedVisits()).isEqualTo(before + 1);
        assertThat(page.locator("#failure")).isEmpty();
    }

    @Test
    void a_hidden_tab_stays_in_presence_under_its_own_name_when_its_node_is_killed() {
        Page hidden = open(demo.page());
        String name = (String) hidden.evaluate("JSON.parse(sessionStorage.guest).name");
        assertThat(hidden.locator("#views [data-key=n2] .you")).hasText(name + " (you)");
        assertThat(hidden.locator("#views [data-key=n2] .sessions:has(.you) small"))
                .hasText("on n1");
        hidden.evaluate("Object.defineProperty(document, 'hidden', { value: true })"); // Headless tabs stay visible.

        press("Kill n1");

        assertThat(status("n1")).hasText("killed");
        assertThat(page.locator("#views [data-key=n2] .sessions:not(:has-text('on n1')) bdi:not(.you)"))
                .hasText(new String[] {name});
    }

    @Test
    void a_window_on_a_node_shows_the_same_cut_and_outlives_that_node() {
        Page second = open(URI.create(page.locator("#another-window").getAttribute("href")));
        assertThat(second.locator("#views bdi.you")).hasCount(3);

        press("Cut off n2");

        for (Page window : List.of(page, second)) {
            assertThat(window.locator(".picture .cut path")).hasCount(1);
            assertThat(window.locator("#sides b")).hasText(new String[] {"n1 and n3", "n2, beyond the cut"});
            assertThat(window.locator("#views [data-key=n1]")).containsText("hidden by the cut");
            assertThat(window.locator("#merge")).hasText("Write on both sides of the cut.");
            assertThat(window.locator("#decision-title")).containsText("removes a node 15 s after");
        }

        press("Kill n2");

        assertThat(second.locator("#nodes [data-key=n2] .status")).hasText("killed");
        assertThat(second.locator("#controls")).isHidden();
        assertThat(second.locator("#nodes button:visible")).hasCount(0);
    }

    @Test
    void a_node_that_is_cut_off_soon_after_a_heal_gets_the_announced_wait() {
        press("Cut off n2");
        awaitMemberOfN1("n2", Optional.of(false)::equals);
        press("Heal");
        awaitThreeHealthyNodes();

        press("Cut off n2");
        awaitMemberOfN1("n2", Optional.of(false)::equals);
        long unreachableNanos = System.nanoTime();
        assertThat(page.locator("#decision-title")).containsText("removes a node 15 s after");
        awaitMemberOfN1("n2", Optional::isEmpty);

        assertThat(Duration.ofNanos(System.nanoTime() - unreachableNanos))
                .isBetween(Duration.ofSeconds(13), Duration.ofSeconds(25));
    }

    @Test
    void a_window_on_a_node_works_where_it_cannot_reach_the_launcher() {
        page.route("**/control", Route::abort);

        page.navigate(demo.process("n2").addresses().orElseThrow().page().toString());

        assertThat(page.locator("#connection")).hasText("Reading 3 nodes");
        assertThat(page.locator("#controls")).isHidden();
    }

    @Test
    void a_double_click_is_one_command_except_on_a_counter() throws Exception {
        long before = storedVisits();
        long clicks = Long.parseLong(page.locator("#replicas .count").first().textContent());
        String hadPear = button(page, "pear on n1").getAttribute("aria-pressed");
        List<String> commands = new CopyOnWriteArrayList<>();
        page.onRequest(request -> {
            if (request.method().equals("POST") && !request.url().matches(".*/(visits|clicks|renew).*")) {
                commands.add(URI.create(request.url()).getPath().replaceFirst("^/\\w+/", ""));
            }
        });

        Stream.of("Add a visit", "+1 on n1", "pear on n1", "snow on n1").forEach(this::doubleClick);
        assertThat(page.locator("#visits")).hasText("" + (before + 2));
        assertThat(page.locator("#replicas .count").first()).hasText("" + (clicks + 2));
        Stream.of("Pause n2", "Resume n2", "Cut off n2", "Heal", "Stop n3").forEach(this::doubleClick);
        assertThat(status("n3")).hasText("stopped");
        doubleClick("Kill n2");
        assertThat(status("n2")).hasText("killed");
        doubleClick("Add a node");
        assertThat(status("n2")).hasText("up");
        doubleClick("Play the tour");
        assertThat(page.locator("#step")).hasText("Step 2 of 11");

        assertThat(commands)
                .containsExactly(
                        hadPear.equals("true") ? "fruit/pear/remove" : "fruit/pear/add",
                        "weather/snow",
                        "pause/n2",
                        "resume/n2",
                        "cut/n2",
                        "heal",
                        "stop/n3",
                        "kill/n2",
                        "add",
                        "tour/begin");
        doubleClick("Stop the tour");
        assertThat(page.locator("#tour")).hasText("Play the tour");
        assertThat(page.locator("#failure")).isEmpty();
    }

    /** A small page without animations leaves the processors to the nodes. */
    private static Page open(URI address) {
        Page window = CHROMIUM.open(address);
        window.setViewportSize(800, 600);
        window.emulateMedia(new Page.EmulateMediaOptions().setReducedMotion(ReducedMotion.REDUCE));
        return window;
    }

    private void killAllNodes() {
        for (String name : List.of("n1", "n2", "n3")) {
            press("Kill " + name);
            assertThat(status(name)).hasText("killed");
        }
    }

    private void playUntilStep(int step) {
        press("Play the tour");
        assertThat(page.locator("#step")).isVisible();
        assertThat(page.locator("#step")).hasText("Step " + step + " of 11");
    }

    /** Finds the member by its address, because its name comes from presence, which hides an unreachable node. */
    private static void awaitMemberOfN1(String name, Predicate<Optional<Boolean>> hasReachability) {
        String address = demo.process(name).addresses().orElseThrow().cluster();
        await().atMost(PATIENCE)
                .until(() -> demo.cluster
                        .client(demo.process("n1"))
                        .fetchState()
                        .filter(state -> hasReachability.test(state.members().stream()
                                .filter(member -> member.address().equals(address))
                                .map(DemoState.MemberView::reachable)
                                .findFirst()))
                        .isPresent());
    }

    private void awaitThreeHealthyNodes() {
        await().atMost(PATIENCE)
                .until(() -> !demo.cluster.network().isPartitioned()
                        && demo.cluster.liveNodes().size() == 3
                        && demo.cluster.liveNodes().stream().allMatch(demo::reachesThreeMembers));
        assertThat(page.locator("#nodes .status")).hasText(new String[] {"up", "up", "up"});
        assertThat(page.locator("#sides b")).hasText("n1, n2, and n3");
        assertThat(page.locator("#visits-foot")).hasAttribute("data-state", "settled");
    }

    /** Waits for the rebalance after a restart, which may move Visits. */
    private DemoNodeProcess visitsOwner() throws InterruptedException {
        page.waitForCondition(() -> {
            var shares = page.locator(".owners li").allTextContents().stream()
                    .filter(share -> !share.startsWith("not in use"))
                    .mapToInt(share -> Integer.parseInt(share.replaceFirst(".* ", "")))
                    .summaryStatistics();
            return shares.getCount() == 3 && shares.getMax() - shares.getMin() <= 1;
        });
        storedVisits();
        return demo.cluster.findVisitsOwner().orElseThrow();
    }

    private static long storedVisits() {
        return await().atMost(PATIENCE)
                .until(
                        () -> demo.cluster
                                .client(demo.cluster.liveNodes().get(0))
                                .fetchVisits(),
                        total -> total.isPresent())
                .orElseThrow();
    }

    private Locator status(String name) {
        return page.locator("#nodes [data-key=" + name + "] .status");
    }

    private static Locator button(Page window, String name) {
        return window.getByRole(
                AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name).setExact(true));
    }

    private void press(String name) {
        button(page, name).click();
    }

    private void doubleClick(String name) {
        button(page, name).dblclick();
    }

    private void screenshot(String stage) {
        page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target", "demo-" + stage + ".png")));
    }
}
