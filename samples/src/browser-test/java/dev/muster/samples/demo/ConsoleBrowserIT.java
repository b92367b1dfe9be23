package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.ColorScheme;
import dev.muster.runtime.Node;
import dev.muster.samples.Counter;
import dev.muster.sharding.FeedPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Flow;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The console of one busy node, through a proxy. All user-supplied names look like HTML. */
@Tag("slow")
class ConsoleBrowserIT {
    private static final String TOKEN = "0123456789abcdef-token";
    private static final String ID = "<img src=x onerror=alert('secret-id')>" + "W".repeat(100);
    private static final String TOPIC = "</code><script>alert('secret-topic')</script>";
    private static final String KEY = "<b>secret-key</b> &amp;";
    private static final String EVENT = "<iframe src=//secret.invalid>\n\ndata: {}";

    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    private static final ScheduledExecutorService LOAD = Executors.newSingleThreadScheduledExecutor();
    private static Node node;

    private ReverseProxy proxy;

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        Path token = Files.writeString(folder.resolve("token"), TOKEN);
        node = Node.named("shop")
                .data(folder)
                .settings(Map.of("muster.web-token-file", token.toString()))
                .entity(Counter.class, Counter::new)
                .topics()
                .web(0)
                .start();
        var unusedSession = node.presence(TOPIC).join(KEY, Map.of());
        node.timeline().record("member", EVENT);
        var unusedLoad = LOAD.scheduleWithFixedDelay(
                () -> node.entity(Counter.class, ID).ask(new Counter.Add(1), Duration.ofMinutes(1)),
                0,
                10,
                TimeUnit.MILLISECONDS);
    }

    @BeforeEach
    void openProxy() throws IOException {
        proxy = new ReverseProxy(node.webAddress());
    }

    @AfterEach
    void closeProxy() {
        proxy.close();
    }

    @AfterAll
    static void end() {
        LOAD.shutdownNow();
        node.close();
    }

    @Test
    void user_data_is_shown_only_with_the_token_and_stays_text() {
        Page page = CHROMIUM.open(proxy.address("/console"));
        assertThat(page.locator("#hot")).containsText("id hidden");
        assertThat(page.locator("#present")).hasText("1 session in 1 topic");
        assertThat(page.locator("#withheld")).hasText("1 application event hidden");
        assertThat(page.locator("#rates tr:has-text('Counter') td:last-child")).hasText(Pattern.compile("[\\d.]+ m?s"));
        assertThat(page.locator("#writes")).hasText(Pattern.compile("^[1-9]"));
        assertThat(page.content()).doesNotContain("secret");

        unlock(page, TOKEN);

        assertThat(page.locator("#hot code")).hasText(ID);
        assertThat(page.locator("#topics code")).hasText(new String[] {TOPIC, KEY});
        assertThat(page.locator("#timeline")).containsText(EVENT);
        assertThat(page.locator("main :is(img, script, iframe), #topics b")).hasCount(0);
        page.waitForCondition(() -> proxy.asked().contains("/console/full/events"));
        assertThat(proxy.asked())
                .noneMatch(target -> target.contains(TOKEN) || target.matches(".*\\?(?!type=(Counter)?$).*"));
        assertThat(page.url()).isEqualTo(proxy.address("/console").toString());

        page.getByText("Hide user data").click();

        assertThat(page.content()).doesNotContain("secret");
        assertThat(page.locator("#hot")).containsText("id hidden");
        assertThat(CHROMIUM.complaints()).isEmpty();
    }

    @Test
    void subscribers_and_gaps_are_shown_and_their_sources_are_named_only_with_the_token() {
        List<Flow.Subscription> subscriptions = List.of(
                subscribe(node.entity(Counter.class, ID).watch(new Counter.Get())),
                subscribe(node.entity(Counter.class, ID).watch(new Counter.Get())),
                subscribe(node.topic(TOPIC, String.class).after(new FeedPosition(7, 7))));
        try {
            Page page = CHROMIUM.open(proxy.address("/console"));
            assertThat(page.locator("#subscriptions-facts dd"))
                    .containsText(new String[] {"2 subscribers", "0 subscribers", "1 subscriber", "1 owner changed"});
            assertThat(page.locator("#subscriptions small")).hasText(new String[] {"id hidden", "name hidden"});
            assertThat(page.content()).doesNotContain("secret");

            unlock(page, TOKEN);

            assertThat(page.locator("#subscriptions code")).hasText(new String[] {ID, TOPIC});
            page.screenshot(new Page.ScreenshotOptions()
                    .setPath(Path.of("target", "console-subscriptions.png"))
                    .setFullPage(true));

            page.getByText("Hide user data").click();

            assertThat(page.content()).doesNotContain("secret");
            assertThat(CHROMIUM.complaints()).isEmpty();
        } finally {
            subscriptions.forEach(Flow.Subscription::cancel);
        }
    }

    @Test
    void a_wrong_token_is_reported_and_the_counts_keep_updating() {
        Page page = CHROMIUM.open(proxy.address("/console/"));

        unlock(page, "schlüssel ☃");
        assertThat(page.locator("#token-note")).containsText("ASCII");
        unlock(page, "not-the-token-of-this-node");

        assertThat(page.locator("#token-note")).hasText("The node rejected this token.");
        assertThat(page.locator("#hot")).containsText("id hidden");
        assertThat(page.locator("#connection")).containsText("Live");
    }

    @Test
    void the_page_reports_a_lost_connection_and_recovers_after_a_503() {
        Page page = CHROMIUM.open(proxy.address("/console"));
        assertThat(page.locator("#connection")).containsText("Live");

        proxy.be(ReverseProxy.Mode.UNAVAILABLE);
        assertThat(page.locator("#lost"))
                .containsText("connection to the node: it returned HTTP 503. The data shown is from");
        assertThat(page.locator("#lost")).isVisible();
        proxy.be(ReverseProxy.Mode.PASSING);

        assertThat(page.locator("#lost")).isHidden();
        assertIsLive(page, "after-503");
    }

    @Test
    void behind_a_proxy_that_buffers_the_page_polls() {
        proxy.be(ReverseProxy.Mode.BUFFERING);

        Page page = CHROMIUM.open(proxy.address("/console"));

        assertThat(page.locator("#connection")).hasText("Live, by polling");
        assertIsLive(page, "buffered");
    }

    @Test
    void the_page_works_at_320_pixels_by_keyboard_alone_and_in_the_dark() {
        Page page = CHROMIUM.open(node.webAddress().resolve("/console"));
        page.setViewportSize(320, 640);
        Object light = page.evaluate("getComputedStyle(document.body).backgroundColor");
        page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.DARK));

        page.keyboard().press("Tab");
        page.keyboard().press("ArrowRight");
        assertThat(page.locator("#hot")).isVisible();
        assertThat(page.locator("#members")).isHidden();
        page.keyboard().press("Tab");
        page.keyboard().type(TOKEN + "\n");

        assertThat(page.locator("#hot code")).hasText(ID);
        assertThat(page.locator("#toggle")).isFocused();
        assertThat(page.evaluate("document.documentElement.scrollWidth - document.documentElement.clientWidth"))
                .isEqualTo(0);
        assertThat(page.evaluate("getComputedStyle(document.body).backgroundColor"))
                .isNotEqualTo(light);
        page.screenshot(new Page.ScreenshotOptions()
                .setPath(Path.of("target", "console-phone.png"))
                .setFullPage(true));
        assertThat(CHROMIUM.complaints()).isEmpty();
    }

    @Test
    void only_the_panels_of_features_in_use_are_shown() {
        Page page = CHROMIUM.open(proxy.address("/console#live"));

        assertThat(page.locator("#presence-panel")).isVisible();
        assertThat(page.locator("#tabs :visible[role=tab]"))
                .hasText(new String[] {"Cluster", "Entities", "Usage", "Live"});
        assertThat(page.locator("#ring-type option")).hasText(new String[] {"Counter"});
        // The first tab was open until the panel of this one appeared.
        int askedBefore = proxy.asked().size();
        page.waitForCondition(() -> proxy.asked().size() > askedBefore + 10);
        assertThat(proxy.asked().stream().skip(askedBefore + 3)).noneMatch(target -> target.contains("picture?"));
    }

    @Test
    void fifty_members_do_not_overlap_in_the_picture() {
        Page page = CHROMIUM.open(proxy.address("/console#entities"));
        assertThat(page.locator("#connection")).containsText("Live");
        String members = IntStream.range(0, 50)
                .mapToObj(number -> String.format(
                        "{'address':'shop-%d.shop:7355','uid':'%d','status':'up','reachable':true,'self':%b,'roles':[],"
                                + "'liveness':'%s','link':'up','suspicion':%d,'roundTripMillis':1}",
                        number, number, number == 0, number > 44 ? "unreachable" : "alive", number > 44 ? 9 : 0))
                .collect(Collectors.joining(","));
        String picture = "{'membership':{'run':'a','address':'shop-0.shop:7355','leaseMillis':2000,'threshold':2,"
                + "'probes':[],'members':[" + members + "]},'ring':{'owners':"
                + IntStream.range(0, 50)
                        .mapToObj(number -> "'shop-" + number + ".shop:7355'")
                        .toList()
                + ",'ownerOfShard':"
                + IntStream.range(0, 256).mapToObj(shard -> shard * 37 % 50).toList()
                + ",'entities':"
                + IntStream.range(0, 256)
                        .mapToObj(shard -> shard % 50 == 0 ? 900 : 0)
                        .toList() + "}}";
        page.route(
                "**/picture?*", route -> route.fulfill(new Route.FulfillOptions().setBody(picture.replace('\'', '"'))));

        page.locator("[role=tab][value=cluster]").click();

        assertThat(page.locator(".picture .node")).hasCount(50);
        assertThat(page.locator(".owners li")).hasCount(50);
        page.waitForFunction("""
                () => [...document.querySelectorAll(".picture .body")].map((body) => body.getBoundingClientRect())
                    .every((a, _, all) => a.width > 10 && all.every((b) => a === b || Math.hypot(a.x - b.x, a.y - b.y) >= a.width))""");
        page.screenshot(new Page.ScreenshotOptions().setPath(Path.of("target", "console-fifty.png")));
    }

    private static Flow.Subscription subscribe(Flow.Publisher<?> publisher) {
        CompletableFuture<Flow.Subscription> subscribed = new CompletableFuture<>();
        publisher.subscribe(new Flow.Subscriber<Object>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(Long.MAX_VALUE);
                subscribed.complete(subscription);
            }

            @Override
            public void onNext(Object element) {}

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onComplete() {}
        });
        return subscribed.join();
    }

    private static void unlock(Page page, String token) {
        page.locator("#token").fill(token);
        page.locator("#token").press("Enter");
    }

    private static void assertIsLive(Page page, String topic) {
        assertThat(page.locator("#present")).hasText("1 session in 1 topic");
        var session = node.presence(topic).join("ann", Map.of());
        try {
            assertThat(page.locator("#present")).hasText("2 sessions in 2 topics");
        } finally {
            session.close();
        }
    }
}
