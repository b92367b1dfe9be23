package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Page;
import dev.muster.samples.rooms.SignedInRooms;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plays the game in the tabs of one window, whose 30 streams would not fit into its six connections. The proxy changes a
 * cookie with every response, and gives each request an identity that soon expires.
 */
@Tag("slow")
class RoomsBrowserIT {
    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    private final List<Page> tabs = new ArrayList<>();
    private final List<String> said = new ArrayList<>();

    @TempDir
    Path directory;

    private List<Server> servers;
    private Nginx nginx;

    @BeforeEach
    void startCluster() throws IOException {
        servers = Server.cluster(3, SignedInRooms.class, directory);
        for (Server server : servers) {
            server.start();
        }
        servers.forEach(Server::awaitReady);
        List<URI> ports = servers.stream().map(server -> server.web).toList();
        nginx = Nginx.fromGuide(
                directory,
                ports,
                "add_header Set-Cookie \"balancer=$request_id; Path=/; HttpOnly\" always; proxy_set_header X-Identity $msec;");
    }

    @AfterEach
    void stopCluster() {
        servers.stream().filter(Server::isAlive).forEach(server -> server.jvm.kill());
        if (nginx != null) {
            nginx.close();
        }
    }

    @Test
    void ten_tabs_stay_correct_through_a_rolling_restart_and_a_kill() throws Exception {
        tabs.add(CHROMIUM.open(nginx.address().resolve("/?player=p0")));

        for (int number = 1; number < 10; number++) {
            tabs.add(CHROMIUM.openTab(tabs.get(0).context(), nginx.address().resolve("/?player=p" + number)));
        }
        sayInEachTab();
        assertTabsAreCorrect();
        assertThat(CHROMIUM.complaints()).isEmpty();
        assertThat(nginx.requests()).noneMatch(request -> request.status() >= 400);
        assertThat(servers).allMatch(server -> server.fallbacks().isEmpty());
        assertThat(tabs.get(0)
                        .request()
                        .get(nginx.address().resolve("/metrics").toString())
                        .status())
                .isEqualTo(404);
        assertLateStreamSharesTheSocket();
        tabs.get(0).screenshot(new Page.ScreenshotOptions().setPath(Path.of("target", "rooms.png")));

        for (Server server : servers) {
            server.jvm.process().destroy();
            sayInEachTab();
            server.jvm.process().waitFor();
            server.start();
            server.awaitReady();
            assertTabsAreCorrect();
        }

        // A restarted node has no sockets at first, so the first node now has the most. Calls reach it while it is
        // frozen.
        new ProcessBuilder(
                        "kill",
                        "-STOP",
                        Long.toString(servers.get(0).jvm.process().pid()))
                .start()
                .waitFor();
        sayInEachTab();
        servers.get(0).jvm.kill();
        assertTabsAreCorrect();

        tabs.remove(9).close();
        assertTabsAreCorrect();
        assertThat(nginx.requests()).noneMatch(request -> request.status() == 401);
    }

    @Test
    void a_page_uses_http_if_the_proxy_does_not_pass_its_socket() throws IOException {
        Page tab = CHROMIUM.open(nginx.address().resolve("/style.css"));
        tab.addInitScript(
                "window.WebSocket = class extends WebSocket { constructor() { super(`ws://${location.host}/none`); } }");
        tab.navigate(nginx.address().resolve("/?player=p0").toString());
        tabs.add(tab);

        sayInEachTab();

        assertTabsAreCorrect();
        assertThat(nginx.requests()).contains(new Nginx.Request(404, "/none"));
        assertThat(servers.stream()
                        .mapToLong(server -> server.fallbacks().getOrDefault("handshake", 0L))
                        .sum())
                .isEqualTo(3);
    }

    /** The identity of the socket's handshake has expired by now, and its cookie has changed many times. */
    private void assertLateStreamSharesTheSocket() {
        Page tab = tabs.get(0);
        await().atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .until(() -> ((Number) tab.evaluate("performance.now()")).doubleValue()
                        > 2 * SignedInRooms.IDENTITY_LIFETIME.toMillis());
        List<String> sockets = new ArrayList<>();
        tab.onWebSocket(socket -> sockets.add(socket.url()));

        Object outcome = tab.evaluate("""
    async () => {
      const { listen } = await import("/muster-events.js");
      return new Promise((resolve) => listen("/rooms/other/players/p0", { connected: () => resolve("open"), refused: resolve }));
    }""");

        assertThat(outcome).isEqualTo("open");
        assertThat(sockets).isEmpty();
        assertThat(servers).allMatch(server -> server.fallbacks().isEmpty());
    }

    private void sayInEachTab() {
        for (int number = 0; number < tabs.size(); number++) {
            String text = "<b>" + said.size();
            tabs.get(number).locator("#text").fill(text);
            tabs.get(number).locator("#text").press("Enter");
            said.add("p" + number + ": " + text);
        }
    }

    private void assertTabsAreCorrect() {
        String[] players =
                IntStream.range(0, tabs.size()).mapToObj(number -> "p" + number).toArray(String[]::new);
        for (Page tab : tabs) {
            assertThat(tab.locator("#connection")).hasText("Live");
            assertThat(tab.locator("#chat li")).hasCount(said.size());
            assertThat(tab.locator("#chat li").allTextContents()).containsExactlyInAnyOrderElementsOf(said);
            assertThat(tab.locator("#players li")).hasText(players);
            assertThat(tab.locator("#online")).hasText(Integer.toString(tabs.size()));
            assertThat(tab.locator("#problem")).isEmpty();
        }
    }
}
