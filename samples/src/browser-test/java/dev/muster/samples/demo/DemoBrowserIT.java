package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.ColorScheme;
import com.microsoft.playwright.options.ReducedMotion;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Presses each control of the demo page in Chromium, and compares what the page shows with the node processes. */
@Tag("slow")
class DemoBrowserIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Pattern BOT = Pattern.compile("^Bot ");

    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    private RunningDemo demo;
    private Page page;

    @BeforeEach
    void start(@TempDir Path folder) throws Exception {
        demo = new RunningDemo(folder);
        page = CHROMIUM.open(demo.page());
        awaitBalancedRing("n1", "n2", "n3");
    }

    @AfterEach
    void end() {
        demo.close();
    }

    @Test
    void the_ring_follows_a_kill_a_join_and_a_stop() throws Exception {
        Page second = CHROMIUM.open(URI.create(page.locator("#another-window").getAttribute("href")));
        assertThat(second.locator("#views bdi.you")).hasCount(3);
        assertThat(visitorsSeenBy("n2")).hasCount(2);
        assertThat(second.locator("#controls")).isHidden();
        assertThat(page.locator("#ring-note")).containsText(BackgroundLoad.ENTITIES + 1 + " entities");
        page.waitForCondition(() -> page.locator(".probe.ack").count() > 0);
        press("Add a visit");
        assertThat(second.locator("#visits")).hasText("1");
        screenshot("start");
        List<String> before = ownersAccordingTo("n2");

        press("Kill n1");

        assertThat(status("n1")).hasText("killed");
        assertThat(demo.process("n1").isAlive()).isFalse();
        assertThat(page.locator("#decision")).containsText("removed n1, whose process had exited");
        awaitBalancedRing("n2", "n3");
        assertThat(page.locator(".ring .figure")).hasText("" + Collections.frequency(before, "n1"));
        assertThat(countChanges(before, ownersAccordingTo("n2"))).isEqualTo(Collections.frequency(before, "n1"));
        assertThat(visitorsSeenBy("n2")).hasCount(2);
        assertThat(page.locator("#visits-foot")).hasText(Pattern.compile("Lives on n[23]"));
        press("Add a visit");
        assertThat(page.locator("#visits")).hasText("2");
        screenshot("killed");
        second.close();
        before = ownersAccordingTo("n2");

        press("Add a node");

        awaitBalancedRing("n1", "n2", "n3");
        assertThat(page.locator(".ring .figure")).hasText("" + countChanges(before, ownersAccordingTo("n2")));

        press("Stop n2");

        assertThat(status("n2")).hasText("stopped");
        assertThat(demo.process("n2").isAlive()).isFalse();
        awaitBalancedRing("n1", "n3");
        assertThat(CHROMIUM.complaints()).isEmpty();
    }

    @Test
    void the_copies_diverge_in_a_partition_and_merge_when_it_heals() throws Exception {
        press("Cut off n3");
        assertThat(page.locator(".picture .cut path")).hasCount(1);
        press("+1 on n1");
        press("+1 on n3");
        assertThat(page.locator("#replicas .count")).hasText(new String[] {"1", "1", "1"});
        assertThat(page.locator("#merge")).containsText("The copies differ: the counters have the same total");
        assertThat(page.locator("#replicas .differs .count")).hasCount(3);
        for (String write : List.of("+1 on n3", "apple on n1", "plum on n3", "snow on n3")) {
            press(write);
        }

        assertThat(page.locator("#replicas .count")).hasText(new String[] {"1", "1", "2"});
        assertThat(List.of(stateOf("n2").clicks(), stateOf("n3").clicks())).containsExactly(1L, 2L);
        assertThat(page.locator("#merge")).containsText("The copies differ");
        assertThat(page.locator("#sides .bad")).containsText("n3");
        assertThat(pictureOf("n3").at("/membership/leaseMillis").asLong(-1)).isZero();
        assertThat(page.locator("#sides .good")).containsText("n1 and n2");
        screenshot("cut");

        press("Heal");

        assertThat(page.locator("#merge"))
                .hasText("Merged with nothing lost: 0 before the cut + 1 on n1 + 2 on n3 = 3.");
        awaitBalancedRing("n1", "n2", "n3");
        assertThat(page.locator("#replicas [data-key=n1] [aria-pressed=true]"))
                .hasText(new String[] {"apple", "plum", "snow"});
        for (String name : List.of("n1", "n2", "n3")) {
            DemoState state = stateOf(name);
            assertThat(List.of(state.clicks(), state.fruit(), state.weather()))
                    .containsExactly(3L, List.of("apple", "plum"), "snow");
        }
        screenshot("merged");
        assertThat(CHROMIUM.complaints()).isEmpty();
    }

    @Test
    void a_control_ends_the_tour_and_a_node_that_is_stopped_beyond_the_cut_hands_over_its_clicks() throws Exception {
        press("Play the tour");
        assertThat(page.locator("#step")).isVisible();
        press("Cut off n3");
        assertThat(page.locator("#tour")).hasText("Play the tour");
        press("+1 on n3");
        assertThat(page.locator("#replicas .count")).hasText(new String[] {"0", "0", "1"});

        press("Stop n3");

        assertThat(page.locator("#merge")).hasText("Merged with nothing lost: 0 before the cut + 1 on n3 = 1.");
        assertThat(stateOf("n1").clicks()).isEqualTo(1);
    }

    @Test
    void a_paused_node_is_removed_and_returns_on_a_dark_phone_without_motion_or_a_mouse() throws Exception {
        Object light = page.evaluate("getComputedStyle(document.body).backgroundColor");
        page.setViewportSize(320, 640);
        page.emulateMedia(
                new Page.EmulateMediaOptions().setColorScheme(ColorScheme.DARK).setReducedMotion(ReducedMotion.REDUCE));
        for (int tabs = 0;
                tabs < 30 && !(boolean) button("Pause n2").evaluate("one => one === document.activeElement");
                tabs++) {
            page.keyboard().press("Tab");
        }

        page.keyboard().press("Enter");

        assertThat(page.locator("#nodes [data-key=n2] .trend").first()).hasClass(Pattern.compile("doubt|bad"));
        assertThat(demo.process("n2").state()).isEqualTo(DemoNodeProcess.State.PAUSED);
        assertThat(status("n2")).hasText("paused, removed");
        assertThat(page.locator("#decision")).containsText("removed n2, whose lease had run out");
        assertThat(page.locator("#probes")).containsText("acks");
        assertThat(page.evaluate("document.getAnimations().length")).isEqualTo(0);
        assertThat(page.evaluate("document.documentElement.scrollWidth")).isEqualTo(320);
        assertThat(page.evaluate("getComputedStyle(document.body).backgroundColor"))
                .isNotEqualTo(light);
        assertThat(button("Resume n2")).isFocused();
        assertThat(page.locator("button").all()).allMatch(button -> button.boundingBox().height >= 44);
        screenshot("paused-phone");
        long pausedPid = demo.process("n2").pid();

        page.keyboard().press("Enter");

        awaitBalancedRing("n1", "n2", "n3");
        assertThat(demo.process("n2").pid()).isNotEqualTo(pausedPid);
        assertThat(CHROMIUM.complaints()).isEmpty();
    }

    @Test
    void the_tour_splits_presence_and_moves_the_counter_without_losing_a_click() throws Exception {
        demo.visitors.start();
        List<String> names = List.of("n1", "n2", "n3");
        names.forEach(name -> assertThat(visitorsSeenBy(name)).hasCount(7));
        page.locator("#waiting").evaluate("""
                line => {
                  window.waits = "";
                  new MutationObserver(() => waits += line.textContent).observe(line, { childList: true });
                }""");

        press("Play the tour");

        assertThat(page.locator("#narration")).containsText("Each side sees only its own visitors");
        assertThat(page.locator("#step")).hasText("Step 5 of 11");
        assertThat(page.locator("#views .beyond-cut bdi")).hasText(new Pattern[] {BOT, BOT});
        assertThat(page.locator("#views .beyond-cut")).containsText("Waits at");
        assertThat(page.locator("#views li:not(.beyond-cut) h3")).containsText(new String[] {"sees 5", "sees 5"});
        assertThat(page.locator(".owners")).containsText("(no lease)");

        assertThat((String) page.evaluate("waits")).containsPattern("Waiting for the lease of n. to run out");
        assertThat(page.locator("#narration")).containsText("Merged: every click counts");
        assertThat(stateOf("n1").clicks()).isEqualTo(5);
        assertThat(page.locator("#narration")).containsText("kill -9 ends the node");
        DemoNodeProcess victim = demo.cluster.findVisitsOwner().orElseThrow();
        assertThat(page.locator("#narration"))
                .containsText(Pattern.compile("Visits moved from " + victim.name() + " to n. and lost none"));
        assertThat(page.locator("#step")).hasText("Step 11 of 11");
        assertThat(victim.isAlive()).isFalse();
        String survivor = victim.name().equals("n1") ? "n2" : "n1";
        assertThat(visitorsSeenBy(survivor)).hasCount(7);
        demo.visitors.stopNewClicks();
        await().atMost(PATIENCE).until(demo.visitors::tally, tally -> tally.acknowledged() == tally.sent());
        long clicks = demo.visitors.tally().acknowledged();
        assertThat(demo.cluster.client(demo.process(survivor)).fetchVisits()).contains(clicks);
        assertThat(page.locator("#visits")).hasText(String.format(Locale.ENGLISH, "%,d", clicks));
        assertThat(button("Play the tour")).isVisible();
        assertThat(page.locator("#failure")).isEmpty();
        assertThat(CHROMIUM.complaints()).isEmpty();

        press("Add a visit");
        assertThat(page.locator("#narration")).containsText("Kill or cut off a node");
    }

    /** Waits until these nodes are up and share the ring equally, and the page shows what the first of them reports. */
    private void awaitBalancedRing(String... names) {
        for (String name : names) {
            assertThat(status(name)).hasText("up");
        }
        await().pollInSameThread().atMost(PATIENCE).untilAsserted(() -> {
            List<String> owners = ownersAccordingTo(names[0]);
            List<String> shares = new ArrayList<>();
            for (String name : names) {
                assertThat(Collections.frequency(owners, name)).isGreaterThanOrEqualTo(owners.size() / names.length);
                assertThat(ownersAccordingTo(name))
                        .as("each node has its own copy")
                        .isEqualTo(owners);
                shares.add(name + " " + Collections.frequency(owners, name));
            }
            assertThat(page.locator(".owners li").allTextContents()).isEqualTo(shares);
        });
    }

    private List<String> ownersAccordingTo(String name) throws Exception {
        JsonNode ring = pictureOf(name).get("ring");
        List<String> owners = new ArrayList<>();
        for (JsonNode owner : ring.get("ownerOfShard")) {
            String address = ring.at("/owners/" + owner.asInt()).asText();
            owners.add(demo.cluster.allNodes().stream()
                    .filter(node -> node.addresses()
                            .filter(up -> up.cluster().equals(address))
                            .isPresent())
                    .map(DemoNodeProcess::name)
                    .findFirst()
                    .orElse(""));
        }
        return owners;
    }

    private static long countChanges(List<String> before, List<String> after) {
        return IntStream.range(0, before.size())
                .filter(shard -> !before.get(shard).equals(after.get(shard)))
                .count();
    }

    private JsonNode pictureOf(String name) throws Exception {
        URI address = demo.process(name).addresses().orElseThrow().page().resolve("/console/picture?type=Counter");
        return new ObjectMapper()
                .readTree(page.request().get(address.toString()).body());
    }

    private DemoState stateOf(String name) throws InterruptedException {
        return demo.cluster.client(demo.process(name)).fetchState().orElseThrow();
    }

    private Locator visitorsSeenBy(String name) {
        return page.locator("#views [data-key=" + name + "] bdi");
    }

    private Locator status(String name) {
        return page.locator("#nodes [data-key=" + name + "] .status");
    }

    private Locator button(String name) {
        return page.getByRole(
                AriaRole.BUTTON, new Page.GetByRoleOptions().setName(name).setExact(true));
    }

    private void press(String name) {
        button(name).click();
    }

    private void screenshot(String stage) {
        page.screenshot(new Page.ScreenshotOptions()
                .setPath(Path.of("target", "demo-" + stage + ".png"))
                .setFullPage(true));
    }
}
