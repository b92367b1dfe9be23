package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ColorScheme;
import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import dev.muster.samples.Counter;
import dev.muster.samples.food.Courier;
import dev.muster.samples.food.CourierSearch;
import dev.muster.samples.food.FoodOrder;
import dev.muster.samples.food.Payments;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStep;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The console's workflow view and problem reports on two nodes, through a proxy. User text looks like HTML. */
@Tag("slow")
class ConsoleWorkflowsBrowserIT {
    private static final String TOKEN = "0123456789abcdef-token";
    private static final String ID = "<img src=x onerror=alert('secret')> \"a&b=c\" #1+/?%";
    private static final String STEP = "<b>\"secret\"</b> it's";
    private static final String REASON = "</svg><script>alert(\"secret\")</script>";
    private static final String RIGHT_TO_LEFT = Character.toString(0x202E);
    private static final int STUCK_COUNT = 8;

    /** Returns the text of each step or label that overlaps another one, or that is wider than its box. */
    private static final String FIND_OVERLAPS = """
            () => {
              const boxes = [...document.querySelectorAll(".graph :is(.box, .label)")];
              const overlaps = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
              const area = (shape) => shape.getBoundingClientRect();
              return boxes
                .filter((box) => boxes.some((other) => other !== box && overlaps(area(box), area(other)))
                    || [...box.parentNode.querySelectorAll("text")].some((text) => area(text).width > area(box).width))
                .map((box) => box.parentNode.textContent)
                .join("; ");
            }""";

    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    private static Node node;
    private static Node other;
    private static ReverseProxy proxy;

    /** Has every kind of step and edge. It loops once, and then gets stuck. */
    public static final class Review extends Workflow<Review, Integer> {
        public record Approve() implements Request<Review, Void> {}

        public record Amend() implements Request<Review, Void> {}

        Review() {
            step("draft", drafts -> nothing()).keep((drafts, none) -> drafts + 1);
            choose("good enough?", drafts -> drafts < 2 ? "draft" : STEP, "draft", STEP, "publish");
            step(STEP, drafts -> {
                        throw new IllegalStateException(REASON);
                    })
                    .onRefused("escalate");
            waitFor("amend", Amend.class).within(Duration.ofDays(1)).onTimeout("draft");
            waitFor("approve", Approve.class).within(Duration.ofDays(1)).onTimeout("approve");
            forEach("publish", drafts -> List.of("web", "print"), channel -> channel, (drafts, channel) -> nothing());
            step("notify " + "everybody ".repeat(10), drafts -> nothing()).next(WorkflowStep.END);
            step("escalate", drafts -> nothing()).next("approve");
        }
    }

    public static final class Signature extends Workflow<Signature, Integer> {
        public record Sign() implements Request<Signature, Void> {}

        Signature() {
            waitFor("sign", Sign.class);
        }
    }

    /** Sends itself a reminder and another alarm a message, and fails to handle both. */
    public static final class Alarm extends DurableEntity<Alarm, Boolean> {
        public record Arm() implements Request<Alarm, Void> {}

        public record Ring() implements Request<Alarm, Void> {}

        Alarm() {
            super(false);
            on(
                    Arm.class,
                    arm -> save(true)
                            .remind("secret-reminder", Duration.ZERO, new Ring())
                            .thenSend(entity(Alarm.class, "secret-receiver"), new Ring())
                            .thenDone());
            on(Ring.class, ring -> {
                throw new IllegalStateException(REASON);
            });
        }
    }

    private static final class WorkingPayments implements Payments {
        @Override
        public CompletionStage<Void> charge(String key, long cents) {
            return completedFuture(null);
        }

        @Override
        public CompletionStage<Void> refund(String key, String chargeKey) {
            return completedFuture(null);
        }
    }

    @BeforeAll
    static void start(@TempDir Path folder) throws IOException {
        Files.writeString(folder.resolve("token"), TOKEN);
        node = shop(folder).start();
        other = shop(folder)
                .view(View.ofEvents("totals", Counter.class, String.class, (id, count) -> Optional.of(id)))
                .view(View.ofState("armed-alarms", Alarm.class, String.class, (id, isArmed) -> {
                    throw new IllegalStateException(REASON);
                }))
                .seeds(node.self().node().address())
                .start();
        proxy = new ReverseProxy(node.webAddress());
        node.entity(Alarm.class, ID).await(new Alarm.Arm());
        node.entity(Counter.class, ID).await(new Counter.Add(1));
        node.entity(Review.class, ID).await(Review.start(0));
        IntStream.range(1, STUCK_COUNT)
                .forEach(i -> node.entity(Review.class, "review-" + i).await(Review.start(0)));
    }

    @ParameterizedTest
    @MethodSource("idsAndTheirTexts")
    void an_id_is_listed_so_that_it_can_be_retyped(String id, String text) {
        node.entity(Signature.class, id).await(Signature.start(0));
        Page page = CHROMIUM.open(proxy.address("/console#workflows"));
        page.locator("#token").fill(TOKEN);
        page.locator("#token").press("Enter");

        page.locator("#workflow-list-type").selectOption("Signature");
        page.locator("#workflow-list-form button").first().click();
        assertThat(page.locator("#workflow-list-note")).containsText("as of");
        assertThat(page.locator("#workflow-list code").allInnerTexts()).contains(text);

        show(page, "Signature", text);
        assertThat(page.locator("#workflow-facts")).containsText("sign");
        page.locator("#tabs [value=entities]").click();
        page.locator("#entity-type").selectOption("Signature");
        page.locator("#entity-id").fill(text);
        page.locator("#entity-id").press("Enter");
        assertThat(page.locator("#entity-stored")).containsText("\"id\": \"");
        assertThat(page.locator("#entity-stored").textContent()).doesNotContain(RIGHT_TO_LEFT);
    }

    static Stream<Arguments> idsAndTheirTexts() {
        return Stream.of(
                arguments(RIGHT_TO_LEFT + "evil", "\"\\u202eevil\""),
                arguments(" a  b", "\" a \\u0020b\""),
                arguments("\"quoted\"", "\"\\\"quoted\\\"\""),
                arguments("cafe" + Character.toString(0x301), "\"cafe\\u0301\""),
                arguments("Zoë 東京", "Zoë 東京"));
    }

    private static Node.Builder shop(Path folder) {
        return Node.named("food")
                .data(folder)
                .shards(8)
                .settings(
                        Map.of("muster.web-token-file", folder.resolve("token").toString()))
                .entity(FoodOrder.class, () -> new FoodOrder(new WorkingPayments()))
                .entity(CourierSearch.class, CourierSearch::new)
                .entity(Courier.class, Courier::new)
                .entity(Review.class, Review::new)
                .entity(Signature.class, Signature::new)
                .entity(Alarm.class, Alarm::new)
                .entity(Counter.class, Counter::new)
                .consumer("invoices", Counter.class, event -> failedFuture(new IllegalStateException(REASON)))
                .web(0);
    }

    @AfterAll
    static void stop() {
        proxy.close();
        other.close();
        node.close();
    }

    @Test
    void problems_of_all_members_are_counted_without_the_token_and_detailed_with_it() throws Exception {
        Page page = CHROMIUM.open(proxy.address("/console"));
        assertThat(page.locator("#stuck-workflows-total")).hasText(STUCK_COUNT + " in the cluster");
        assertThat(page.locator("#stalled-consumers")).containsText("invoices details hidden");
        assertThat(page.locator("#overdue-messages-total")).hasText("2 in the cluster");
        assertThat(page.locator("#workflow")).isHidden();
        for (String report : List.of("stuck-workflows", "stalled-consumers", "overdue-messages")) {
            assertThat(get("/console/" + report, "").body()).contains("since").doesNotContain("secret");
            assertThat(get("/console/full/" + report, "").statusCode()).isEqualTo(401);
        }
        assertThat(get("/console/full/workflow-types", "").statusCode()).isEqualTo(401);
        assertThat(get("/console/full/workflow?type=Review&id=review-1", "").statusCode())
                .isEqualTo(401);

        unlock(page);

        for (String text : List.of(ID, REASON)) {
            assertThat(page.locator("#stuck-workflows")).containsText(text);
            assertThat(page.locator("#stalled-consumers")).containsText(text);
            assertThat(page.locator("#overdue-messages")).containsText(text);
        }
        assertThat(page.locator("#overdue-messages")).containsText("secret-reminder");
        assertThat(page.locator("#overdue-messages")).containsText("secret-receiver");
        assertThat(page.locator("main :is(img, script)")).hasCount(0);
        assertThat(page.locator("#tabs [value=workflows] b")).hasText("" + STUCK_COUNT);
        page.locator("#tabs [value=delivery]").click();
        screenshot(page.locator("main"), "problems");
        assertThat(CHROMIUM.complaints()).isEmpty();
    }

    @Test
    void the_views_of_another_member_are_listed_and_a_problem_leads_to_its_command() throws Exception {
        Page page = CHROMIUM.open(proxy.address("/console#delivery"));

        assertThat(page.locator("#views-problems")).containsText("armed-alarms has 1 failed entity");
        assertThat(page.locator("#views-problems code")).hasText("muster ctl views failures armed-alarms");
        assertThat(page.locator("#views th")).hasText(new String[] {"armed-alarms Alarm", "totals Counter"});
        assertThat(page.locator("#views tr.good")).containsText("ready");
        assertThat(page.locator("#views tr.good"))
                .containsText(other.self().node().address());
        assertThat(get("/console/views", "").body()).doesNotContain("secret");
        assertThat(get("/console/full/views", "").statusCode()).isEqualTo(401);
        screenshot(page.locator("#views-panel"), "views");

        page.setViewportSize(320, 640);

        assertThat(page.evaluate("document.documentElement.scrollWidth - document.documentElement.clientWidth"))
                .isEqualTo(0);
        screenshot(page.locator("#views-panel"), "views-phone");
        assertThat(CHROMIUM.complaints()).isEmpty();
    }

    @Test
    void a_click_on_a_stuck_workflow_shows_its_position_and_user_text_stays_text() {
        Page page = openUnlocked();

        page.locator("#stuck-workflows button")
                .filter(new Locator.FilterOptions().setHasText(ID))
                .click();

        assertThat(page.locator("#workflow-id")).hasValue(ID);
        assertThat(page.locator(".graph .current .name")).hasText(STEP);
        assertThat(page.locator(".graph .current .position")).hasText("stuck");
        assertThat(page.locator(".graph .completed .name")).hasText(new String[] {"✓ draft", "✓ good enough?"});
        assertThat(page.locator(".graph .loop:not(.failure)")).not().hasCount(0);
        assertThat(page.locator(".graph .failure text")).hasCount(3);
        assertThat(page.locator("#workflow-facts")).containsText(REASON);
        assertThat(page.locator("#workflow-history")).containsText(STEP);
        assertThat(page.locator("main :is(img, script), .graph b, #workflow-facts b, #workflow-history b b"))
                .hasCount(0);
        assertThat(page.evaluate(FIND_OVERLAPS)).isEqualTo("");
        screenshot(page.locator("#workflow"), "review");

        page.getByText("Hide user data").click();

        assertThat(page.content()).doesNotContain("secret");
        assertThat(page.locator("#workflow-id")).hasValue("");
        assertThat(proxy.asked()).allMatch(target -> target.startsWith("/console") && !target.contains(TOKEN));
        assertThat(CHROMIUM.complaints()).isEmpty();
    }

    @Test
    void the_view_follows_an_order_to_its_child_through_a_loop_and_back_to_its_end() {
        Page page = openUnlocked();
        node.entity(FoodOrder.class, "17")
                .await(FoodOrder.start(new FoodOrder.Plan(1800, false, List.of("ann", "bob"), "")));

        show(page, "FoodOrder", "17");

        assertThat(page.locator(".graph .current")).containsText("1 of 2 completed");
        assertThat(page.locator(".graph .current")).containsText("charge: done");
        assertThat(page.locator("#workflow-facts")).containsText("the child workflow");
        page.screenshot(new Page.ScreenshotOptions()
                .setPath(Path.of("target", "console-order.png"))
                .setFullPage(true));

        page.locator("#workflow-branches button").click();

        assertThat(page.locator(".graph .current .position")).hasText("waiting · pass 2");
        assertThat(page.locator(".graph .current .name")).hasText("accept");
        assertThat(page.locator("#workflow-facts")).containsText("the signal Accept");
        assertThat(page.locator(".graph .loop")).hasCount(1);
        assertThat(page.locator(".graph .failure text")).hasText("timed out");
        assertThat(page.evaluate(FIND_OVERLAPS)).isEqualTo("");
        page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.DARK));
        screenshot(page.locator("#workflow"), "courier-dark");

        page.locator("#workflow-facts button").click();
        assertThat(page.locator("#workflow-id")).hasValue("17");
        node.entity(Courier.class, "bob").await(new Courier.AcceptOffer());

        assertThat(page.locator("#workflow-facts .state")).hasText("done");
        assertThat(page.locator(".graph .completed title"))
                .hasText(new String[] {"start", "prepare", "confirm", "end"});
        assertThat(CHROMIUM.complaints()).isEmpty();
    }

    @Test
    void an_unknown_id_shows_the_graph_of_the_type_and_stores_nothing() throws Exception {
        Page page = openUnlocked();

        show(page, "Review", "no-such-id");

        assertThat(page.locator("#workflow-note")).containsText("No Review with this id has been started");
        assertThat(page.locator(".graph .step")).hasCount(8);
        assertThat(page.locator(".graph :is(.current, .completed)")).hasCount(0);
        assertThat(get("/muster/ids?type=Review", TOKEN).body())
                .contains("review-1")
                .doesNotContain("no-such-id");
    }

    @Test
    void the_workflow_view_fits_into_320_pixels() {
        Page page = openUnlocked();
        page.setViewportSize(320, 640);
        page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.DARK));

        show(page, "Review", ID);

        assertThat(page.locator(".graph .current .name")).hasText(STEP);
        assertThat(page.evaluate("document.documentElement.scrollWidth - document.documentElement.clientWidth"))
                .isEqualTo(0);
        screenshot(page.locator("#workflow"), "review-phone");
    }

    private static Page openUnlocked() {
        Page page = CHROMIUM.open(proxy.address("/console#workflows"));
        unlock(page);
        return page;
    }

    private static void unlock(Page page) {
        page.locator("#token").fill(TOKEN);
        page.locator("#token").press("Enter");
    }

    private static void show(Page page, String type, String id) {
        page.locator("#workflow-type").selectOption(type);
        page.locator("#workflow-id").fill(id);
        page.locator("#workflow-id").press("Enter");
    }

    private static void screenshot(Locator part, String name) {
        part.screenshot(new Locator.ScreenshotOptions().setPath(Path.of("target", "console-" + name + ".png")));
    }

    private static HttpResponse<String> get(String target, String token) throws Exception {
        URI address = node.webAddress().resolve(target);
        HttpRequest.Builder request = HttpRequest.newBuilder(address);
        if (!token.isEmpty()) {
            request.header("Authorization", "Bearer " + token);
        }
        return HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
}
