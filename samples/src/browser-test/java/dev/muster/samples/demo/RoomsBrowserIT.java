package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.Cookie;
import dev.muster.samples.rooms.Rooms;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Plays the game in the tabs of one window, whose 30 streams would not fit into its six connections. */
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
        servers = Server.pair(Rooms.class, directory);
        for (Server server : servers) {
            server.start();
        }
        servers.forEach(Server::awaitReady);
        List<URI> ports = servers.stream().map(server -> server.web).toList();
        nginx = new Nginx(directory, ports, ports);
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
        tabs.get(0)
                .context()
                .addCookies(List.of(
                        new Cookie("session", "1").setUrl(nginx.address().toString())));
        for (int number = 1; number < 10; number++) {
            tabs.add(CHROMIUM.openTab(tabs.get(0).context(), nginx.address().resolve("/?player=p" + number)));
        }
        sayInEachTab();
        assertTabsAreCorrect();
        assertThat(CHROMIUM.complaints()).isEmpty();
        assertThat(nginx.requests()).noneMatch(request -> request.status() >= 400);
        tabs.get(0).screenshot(new Page.ScreenshotOptions().setPath(Path.of("target", "rooms.png")));

        for (Server server : servers) {
            server.jvm.process().destroy();
            sayInEachTab();
            server.jvm.process().waitFor();
            server.start();
            server.awaitReady();
            assertTabsAreCorrect();
        }

        // All tabs have moved to the first node. Their calls reach it while it is frozen, and are then cut off.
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
            assertThat(tab.locator("#problem")).isEmpty();
        }
    }
}
