package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static dev.muster.samples.demo.OnCallNode.METER;
import static dev.muster.samples.demo.OnCallNode.PAYMENTS;
import static dev.muster.samples.demo.OnCallNode.REASON;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.microsoft.playwright.Page;
import dev.muster.postgresql.PostgresqlServer;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * What the person on call sees in the console of three processes on PostgreSQL, with stuck workflows. The tests share
 * the cluster, so those that pause a node, kill it and repair the workflows come last.
 */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConsoleOnCallBrowserIT {
    private static final String TOKEN = "0123456789abcdef-token";
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final String ALL_STUCK = PAYMENTS.size() + " in the cluster";
    private static final Pattern DOUBT = Pattern.compile("^(Incomplete|Unknown): ");

    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    @TempDir
    static Path folder;

    private static DemoStore store;
    private static List<Server> servers = List.of();

    @BeforeAll
    static void start() throws IOException {
        Assumptions.assumeTrue(PostgresqlServer.unavailableReason().isEmpty(), "needs PostgreSQL");
        Files.writeString(folder.resolve("token"), TOKEN);
        store = new DemoStore.PostgresqlProcess(PostgresqlServer.start());
        servers = Server.cluster(3, OnCallNode.class, folder);
        start(servers.get(0));
        patiently().ignoreExceptions().until(() -> get("/console/state").has("cluster"));
    }

    private static void formCluster() throws IOException {
        for (Server server : servers.subList(1, 3)) {
            start(server);
        }
        servers.forEach(Server::awaitReady);
        patiently().until(() -> post("/readings") == 200 && post("/payments") == 200);
        patiently().until(() -> get("/muster/workflows/stuck").path("rows").size() == PAYMENTS.size());
    }

    /** A paused member stays a member. A killed one is removed at once, because its exit is proven. */
    private static void start(Server server) throws IOException {
        List<String> flags = new ArrayList<>(store.jvmFlags());
        flags.add("-Dmuster.web-token-file=" + folder.resolve("token"));
        flags.add("-Dmuster.downing.local.stable-after=600s");
        flags.add("-Dmuster.downing.local.give-up-after=600s");
        server.start(flags, store.environment());
    }

    @AfterAll
    static void stop() {
        servers.stream().filter(Server::isAlive).forEach(server -> server.jvm.kill());
        if (store != null) {
            store.close();
        }
    }

    @BeforeEach
    void formClusterAfterItsTest(TestInfo test) throws IOException {
        if (servers.get(1).jvm == null && !test.getTags().contains("unjoined")) {
            formCluster();
        }
    }

    @Test
    @Order(0)
    @Tag("unjoined")
    void a_node_that_waits_for_the_others_has_not_joined_yet_and_reports_no_error() throws IOException {
        Page page = open("workflows");

        assertThat(page.locator("#reachable")).hasText("Not joined yet");
        assertThat(page.locator("#stuck-workflows-note")).hasText("Not joined yet.");
        assertThat(page.locator("#tabs [value=delivery] b")).hasText("?");
        for (String report : List.of(
                "stuck-workflows",
                "overdue-messages",
                "stalled-consumers",
                "readiness",
                "views",
                "shards",
                "memory",
                "slow",
                "subscriptions",
                "sources")) {
            assertThat(send(request("/console/" + report)).statusCode())
                    .as(report)
                    .isEqualTo(200);
        }
        screenshot(page, "not-joined");

        formCluster();
        assertThat(page.locator("#stuck-workflows-total")).hasText(ALL_STUCK);
        assertThat(CHROMIUM.complaints()).isEmpty();
    }

    @Test
    @Order(1)
    void the_number_of_entities_is_that_of_ctl() {
        Page page = open("cluster");

        patiently().untilAsserted(() -> {
            JsonNode own = get("/muster/status")
                    .path("rows")
                    .valueStream()
                    .filter(row -> row.path("member").asText().equals(addressOf(0)))
                    .findFirst()
                    .orElseThrow();
            assertThat(own.path("entities").asInt()).isPositive();
            assertThat(page.locator("#entities").textContent())
                    .isEqualTo(own.path("entities").asText());
        });
    }

    @Test
    @Order(1)
    void the_shard_counts_are_those_of_ctl() {
        Page page = open("entities");

        patiently().untilAsserted(() -> {
            List<String> expected = new ArrayList<>();
            for (String type : List.of("Meter", "Payment")) {
                get("/muster/shards")
                        .path("rows")
                        .valueStream()
                        .filter(row -> row.path("type").asText().equals(type)
                                && row.path("shards").asInt() > 0)
                        .forEach(row -> expected.add(row.path("member").asText() + " " + row.path("shards")));
            }
            assertThat(page.locator("#shards .dot").allTextContents())
                    .contains("not started " + (OnCallNode.SHARDS - 1))
                    .filteredOn(text -> !text.startsWith("not started"))
                    .containsExactlyInAnyOrderElementsOf(expected);
        });
    }

    @Test
    @Order(2)
    void an_entity_is_found_only_with_the_token_and_its_data_stays_text() {
        Page page = open("entities");
        assertThat(page.locator("#entity-panel")).isHidden();
        for (String lookup : List.of("entity", "where", "workflows")) {
            for (String prefix : List.of("/console/", "/console/full/")) {
                assertThat(send(request(prefix + lookup + "?type=Payment&id=1")).statusCode())
                        .isIn(401, 404);
            }
        }
        unlock(page);

        page.locator("#entity-type").selectOption("Meter");
        page.locator("#entity-id").fill(METER);
        page.locator("#entity-id").press("Enter");

        JsonNode location = get("/muster/where?type=Meter&id=" + URLEncoder.encode(METER, UTF_8));
        assertThat(page.locator("#entity-owner"))
                .containsText(location.path("owner").asText());
        assertThat(page.locator("#entity-stored")).containsText("\"state\": " + OnCallNode.READING);
        assertThat(page.locator("#entity-stored")).containsText("<img src=x");
        screenshot(page, "entity");
        assertUserDataIsTextAndCanBeHidden(page);
    }

    @Test
    @Order(3)
    void the_workflows_of_a_type_are_listed_in_pages() {
        Page page = open("workflows");
        unlock(page);

        page.locator("#workflow-list-phase").selectOption("stuck");
        page.locator("#workflow-list-form button").first().click();
        assertThat(page.locator("#workflow-list-note")).containsText("Incomplete: the first 50 workflows");
        page.locator("#workflow-list-more").click();

        assertThat(page.locator("#workflow-list-note")).containsText(PAYMENTS.size() + " workflows of Payment, as of");
        assertThat(page.locator("#workflow-list code").allTextContents()).containsExactlyInAnyOrderElementsOf(PAYMENTS);
        assertThat(page.locator("#workflow-list")).containsText(REASON);
        screenshot(page, "list");
        assertUserDataIsTextAndCanBeHidden(page);
    }

    @Test
    @Order(4)
    void a_paused_consumer_is_listed_and_counted() {
        assertThat(post("/muster/consumers/pause?name=bills")).isEqualTo(200);

        Page page = open("delivery");

        assertThat(page.locator("#stalled-consumers")).containsText("bills is paused");
        assertThat(page.locator("#tabs [value=delivery] b")).hasText("1");
        screenshot(page, "paused-consumer");
        assertThat(post("/muster/consumers/resume?name=bills")).isEqualTo(200);
    }

    @Test
    @Order(5)
    void memory_and_time_are_requested_only_while_their_tab_is_open() {
        Page page = open("cluster");
        List<String> requested = new CopyOnWriteArrayList<>();
        page.onRequest(request -> requested.add(request.url().replaceAll(".*/", "")));
        unlock(page);
        AtomicBoolean isLoaded = new AtomicBoolean(true);
        CompletableFuture<Void> load = CompletableFuture.runAsync(() -> {
            while (isLoaded.get()) {
                post("/readings");
            }
        });
        try {
            page.locator("#tabs [value=usage]").click();

            assertThat(page.locator("#memory")).containsText("Payment");
            assertThat(page.locator("#memory-entities")).containsText("secret");
            assertThat(page.locator("#slow")).containsText("Meter");
            assertThat(page.locator("#slow-entities")).containsText(METER);
        } finally {
            isLoaded.set(false);
        }
        load.join();
        screenshot(page, "usage");
        assertUserDataIsTextAndCanBeHidden(page);

        page.locator("#tabs [value=cluster]").click();
        page.waitForCondition(() -> requested.get(requested.size() - 1).startsWith("picture"));
        requested.clear();
        page.waitForCondition(() -> requested.stream().filter("views"::equals).count() == 2);
        assertThat(requested).doesNotContain("memory", "slow");
    }

    @Test
    @Order(6)
    void a_paused_node_is_a_warning_on_every_tab_and_a_second_console_gets_no_old_all_clear() throws Exception {
        Page first = open("delivery");
        assertThat(first.locator("#stalled-consumers-note")).hasText("No consumer is stalled.");
        assertThat(first.locator("#overdue-messages-note")).hasText("No message or reminder is overdue.");
        assertThat(first.locator("#warning")).isHidden();

        servers.get(2).jvm.pauser().pause();
        try {
            assertThat(first.locator("#warning")).containsText(addressOf(2) + " (unreachable)");
            assertThat(first.locator("#tabs [value=cluster] b")).containsText("1");
            assertThat(first.locator("#stalled-consumers-note")).hasText(DOUBT);

            patiently()
                    .until(() ->
                            get("/muster/members").findValuesAsText("reachable").contains("false"));
            Page second = open("delivery");
            assertThat(get("/console/overdue-messages").path("missing")).isNotEmpty();
            assertThat(second.locator("#overdue-messages-note")).containsText("no report from " + addressOf(2));
            screenshot(second, "paused-node");
        } finally {
            servers.get(2).jvm.pauser().resume();
        }
        assertThat(first.locator("#warning")).isHidden();
    }

    @Test
    @Order(7)
    void a_node_without_a_lease_looks_unhealthy() throws Exception {
        Page page = open("cluster");

        servers.get(1).jvm.pauser().pause();
        servers.get(2).jvm.pauser().pause();
        try {
            assertThat(page.locator("#members .bad:has-text('this node') .state"))
                    .hasText("no lease");
            assertThat(page.locator("#warning")).containsText(addressOf(0) + " (no lease)");
            screenshot(page, "no-lease");
        } finally {
            servers.get(1).jvm.pauser().resume();
            servers.get(2).jvm.pauser().resume();
        }
        assertThat(page.locator("#warning")).isHidden();
    }

    @Test
    @Order(8)
    void stuck_workflows_stay_listed_or_the_list_is_incomplete_after_their_owner_is_killed() {
        Page page = open("workflows");
        assertThat(page.locator("#stuck-workflows-total")).hasText(ALL_STUCK);
        assertThat(get("/muster/workflows/stuck").findValuesAsText("member")).contains(addressOf(2));

        Page withoutReports = open("delivery");
        assertThat(withoutReports.locator("#overdue-messages-note")).hasText("No message or reminder is overdue.");
        withoutReports.route("**/overdue-messages", route -> {});
        withoutReports.evaluate("""
                () => new MutationObserver(() => {
                  if (element("reachable").textContent === "2 of 2") {
                    window.noteAfterRemoval ??= element("overdue-messages-note").textContent;
                  }
                }).observe(element("reachable"), { childList: true })""");

        servers.get(2).jvm.kill();

        patiently().until(() -> {
            assertThat(page.locator("#stuck-workflows-total").textContent())
                    .matches(ALL_STUCK + "|.*in the reports received");
            JsonNode status = get("/muster/status");
            boolean isComplete =
                    status.path("missing").isEmpty() && status.path("unchecked").isEmpty();
            if (isComplete) {
                assertThat(status.findValues("stuckWorkflows").stream()
                                .mapToInt(JsonNode::asInt)
                                .sum())
                        .isEqualTo(PAYMENTS.size());
            }
            return isComplete;
        });
        assertThat(page.locator("#reachable")).hasText("2 of 2");
        assertThat(withoutReports
                        .waitForFunction("window.noteAfterRemoval")
                        .jsonValue()
                        .toString())
                .containsPattern(DOUBT);
        assertThat(page.locator("#stuck-workflows-total")).hasText(ALL_STUCK);
    }

    @Test
    @Order(9)
    void workflows_that_have_moved_leave_the_list_when_they_are_repaired() throws IOException {
        Page page = open("workflows");
        if (!servers.get(2).isAlive()) {
            start(servers.get(2));
        }
        patiently()
                .until(() -> get("/muster/workflows/stuck")
                        .path("rows")
                        .findValuesAsText("member")
                        .contains(addressOf(2)));

        Files.createFile(OnCallNode.serviceIn(folder));
        PAYMENTS.forEach(id -> post("/muster/workflows/retry?type=Payment&id=" + URLEncoder.encode(id, UTF_8)));

        assertThat(page.locator("#stuck-workflows-note")).hasText("No workflow is stuck.");
        assertThat(CHROMIUM.complaints()).isEmpty();
    }

    private static void assertUserDataIsTextAndCanBeHidden(Page page) {
        assertThat(page.locator("main :is(img, script, code b, pre *)")).hasCount(0);
        page.getByText("Hide user data").click();
        assertThat(page.content()).doesNotContain("secret");
        assertThat(CHROMIUM.complaints()).isEmpty();
    }

    private static Page open(String tab) {
        return CHROMIUM.open(servers.get(0).web.resolve("/console#" + tab));
    }

    private static void unlock(Page page) {
        page.locator("#token").fill(TOKEN);
        page.locator("#token").press("Enter");
    }

    private static void screenshot(Page page, String name) {
        page.screenshot(new Page.ScreenshotOptions()
                .setPath(Path.of("target", "console-on-call-" + name + ".png"))
                .setFullPage(true));
    }

    private static String addressOf(int server) {
        return "127.0.0.1:" + servers.get(server).clusterPort;
    }

    /** Playwright allows only one thread. */
    private static ConditionFactory patiently() {
        return await().atMost(PATIENCE).pollInSameThread();
    }

    private static JsonNode get(String target) {
        try {
            return new ObjectMapper()
                    .readTree(send(request(target).header("Authorization", "Bearer " + TOKEN))
                            .body());
        } catch (IOException malformed) {
            throw new AssertionError(target, malformed);
        }
    }

    private static int post(String target) {
        return send(request(target)
                        .header("Authorization", "Bearer " + TOKEN)
                        .POST(HttpRequest.BodyPublishers.noBody()))
                .statusCode();
    }

    private static HttpRequest.Builder request(String target) {
        return HttpRequest.newBuilder(servers.get(0).web.resolve(target)).timeout(PATIENCE);
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) {
        return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .join();
    }
}
