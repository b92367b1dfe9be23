package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Page;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that pages behind nginx stay correct while their two nodes are restarted, killed and stopped. A page is correct
 * if both watches show the last acknowledged total, the feed has every event once and in order, and the room has one
 * session for each open page. No page is ever reloaded.
 */
@Tag("slow")
class DeploymentBrowserIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String API_WATCH = "/entities/Counter/c/Get/watch";
    private static final List<String> STREAMS = List.of(API_WATCH, "/watch", "/feed", "/room");
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    private static List<Server> servers = List.of();
    private static Nginx nginx;
    private static Path holdFile;

    /** The number of acknowledged events. Each event adds its own number to the counter. */
    private static long events;

    private final Map<String, Page> pages = new TreeMap<>();

    @BeforeAll
    static void startProxy(@TempDir Path directory) throws IOException {
        holdFile = LivePagesNode.holdFileIn(directory);
        servers = Server.cluster(2, LivePagesNode.class, directory);
        nginx = new Nginx(
                directory,
                servers.stream().map(server -> server.web).toList(),
                servers.stream().map(server -> server.api).toList());
    }

    @AfterAll
    static void stopAll() {
        servers.stream().filter(Server::isAlive).forEach(server -> server.jvm.kill());
        if (nginx != null) {
            nginx.close();
        }
    }

    @BeforeEach
    void openPages() throws IOException {
        startStoppedServers();
        addEvents();
        List.of("ann", "bob", "cy").forEach(this::open);
        assertPagesAreCorrect();
    }

    @Test
    void pages_stay_correct_through_a_rolling_restart() throws IOException {
        for (Server server : servers) {
            server.jvm.process().destroy();
            while (server.isAlive()) {
                addEvents();
            }
            server.start();
            addEvents();
            assertPagesAreCorrect();
            server.awaitReady();
        }
        pages.remove("bob").close();
        addEvents();

        assertPagesAreCorrect();
    }

    @Test
    void pages_stay_correct_when_each_node_is_killed_in_turn() throws IOException {
        for (Server server : servers) {
            startStoppedServers();
            addEvents();

            server.jvm.kill();
            pages.remove(pages.keySet().iterator().next()).close();
            addEvents();

            assertPagesAreCorrect();
        }
    }

    @Test
    void pages_stay_correct_through_a_full_stop_and_a_node_that_is_held_in_its_start() throws IOException {
        int beforeStop = nginx.requests().size();
        servers.forEach(server -> server.jvm.process().destroy());
        await("the exit of all nodes")
                .atMost(TIMEOUT)
                .until(() -> servers.stream().noneMatch(Server::isAlive));
        awaitResponseToEachStream(beforeStop, 502);
        pages.remove("bob").close();

        // This node cannot finish its start, so only its API port is open.
        Files.createFile(holdFile);
        int beforeStart = nginx.requests().size();
        Server held = servers.get(1);
        held.start();
        await("a response of the starting node")
                .atMost(TIMEOUT)
                .until(() -> nginx.requests().stream()
                        .skip(beforeStart)
                        .anyMatch(new Nginx.Request(204, API_WATCH)::equals));
        assertThat(held.isReady()).isFalse();
        Files.delete(holdFile);
        startStoppedServers();
        addEvents();
        open("dee");

        assertPagesAreCorrect();
    }

    @Test
    void a_page_leaves_while_it_is_cached_and_catches_up_when_it_returns() {
        // Playwright turns the back/forward cache off, so the test sends the events that the cache would.
        Page cached = pages.remove("ann");
        cached.evaluate("dispatchEvent(new PageTransitionEvent('pagehide', { persisted: true }))");
        addEvents();
        assertPagesAreCorrect();

        cached.evaluate("dispatchEvent(new PageTransitionEvent('pageshow', { persisted: true }))");
        pages.put("ann", cached);

        assertPagesAreCorrect();
    }

    @Test
    void a_page_reconnects_when_it_is_online_again() throws IOException {
        int before = nginx.requests().size();
        pages.get("ann").context().setOffline(true);
        addEvents();

        pages.get("ann").context().setOffline(false);

        awaitResponseToEachStream(before, 204); // The offer of a socket.
        addEvents();
        assertPagesAreCorrect();
    }

    @Test
    void a_refused_page_stops_trying() {
        Page page = CHROMIUM.open(nginx.address());
        assertThat(page.locator("#problems")).hasText("refused:403");

        Object opened = page.evaluate("""
                () => new Promise((resolve) => {
                  const paths = [];
                  const realFetch = fetch;
                  window.fetch = (url, request) => (paths.push(url.pathname), realFetch(url, request));
                  dispatchEvent(new Event("online"));
                  setTimeout(() => resolve([...new Set(paths)].join(" ")), 2000); // Longer than the first backoff.
                })""");

        assertThat(opened).isEqualTo(API_WATCH + " /watch /feed");
        assertPagesAreCorrect();
    }

    private void open(String user) {
        pages.put(user, CHROMIUM.open(nginx.address().resolve("/?user=" + user)));
    }

    private void assertPagesAreCorrect() {
        String total = Long.toString(LongStream.rangeClosed(1, events).sum());
        String feed = LongStream.rangeClosed(1, events).mapToObj(Long::toString).collect(Collectors.joining(" "));
        for (Page page : pages.values()) {
            assertThat(page.locator("#api")).hasText(total);
            assertThat(page.locator("#watch")).hasText(total);
            assertThat(page.locator("#feed")).hasText(feed);
            assertThat(page.locator("#room")).hasText(String.join(" ", pages.keySet()));
            assertThat(page.locator("#problems").textContent()).isEmpty();
        }
    }

    /** Adds a few events through nginx, and retries each with its idempotency key until it is acknowledged. */
    private static void addEvents() {
        for (int i = 0; i < 3; i++) {
            long number = events + 1;
            HttpRequest add = HttpRequest.newBuilder(nginx.address().resolve("/entities/Counter/c/Add"))
                    .header("Content-Type", "application/json")
                    .header("Idempotency-Key", "add-" + number)
                    .POST(HttpRequest.BodyPublishers.ofString("{\"by\":" + number + "}"))
                    .build();
            await("the acknowledgment of event " + number)
                    .atMost(TIMEOUT)
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .untilAsserted(() -> assertThat(
                                    HTTP.send(add, BodyHandlers.ofString()).body())
                            .isEqualTo(Long.toString(number * (number + 1) / 2)));
            events = number;
        }
    }

    private static void awaitResponseToEachStream(int skipped, int status) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(nginx.requests().stream()
                                .skip(skipped)
                                .filter(request -> request.status() == status)
                                .map(Nginx.Request::path)
                                .distinct())
                        .containsAll(STREAMS));
    }

    private static void startStoppedServers() throws IOException {
        for (Server server : servers) {
            if (!server.isAlive()) {
                server.start();
            }
        }
        servers.forEach(Server::awaitReady);
    }
}
