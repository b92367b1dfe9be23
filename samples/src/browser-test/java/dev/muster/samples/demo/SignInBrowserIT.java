package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import com.microsoft.playwright.Page;
import dev.muster.runtime.Node;
import dev.muster.runtime.web.HttpProblem;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.runtime.web.WebRequest;
import dev.muster.runtime.web.WebResponse;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.FeedPosition;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the streams of two tabs follow the browser's session, with and without a socket. */
@Tag("slow")
class SignInBrowserIT {
    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    private static final String LISTEN = """
            async () => {
              const { listen, reconnect } = await import("/muster-events.js");
              const show = (text) => document.body.append(` ${text}`);
              window.reconnect = reconnect;
              listen("/inbox", { message: ({ text }) => show(text), gap: () => show("gap"), refused: show });
            }""";

    private final Map<String, String> usersByCookie = new ConcurrentHashMap<>();

    @TempDir
    Path directory;

    private Node node;

    static final class Inbox extends EventSourcedEntity<Inbox, Integer, Inbox.Received> {
        record Send(String text) implements Request<Inbox, Void> {}

        record Received(String text) {}

        Inbox() {
            super(0);
            on(Send.class, send -> persist(new Received(send.text())).thenDone());
        }

        @Override
        protected Integer apply(Integer count, Received event) {
            return count + 1;
        }
    }

    private Page start(String sockets, Duration checkInterval) {
        node = Node.named("mail")
                .data(directory)
                .settings(Map.of("muster.web-sockets", sockets))
                .entity(Inbox.class, Inbox::new)
                .web(0, (self, routes) -> {
                    routes.get("/", request -> WebResponse.of(200, "text/html", "<!doctype html><body>"));
                    routes.resource("/muster-events.js", "META-INF/resources/muster-events.js");
                    routes.post("/session", this::replaceSession);
                    routes.withAccessCheck(request -> usersByCookie.containsValue(userOf(request)))
                            .events(
                                    "/inbox",
                                    request -> ServerSentEvents.of(
                                                    self.eventsOf(Inbox.class, userOf(request)), FeedPosition.START)
                                            .withAccessCheckEvery(checkInterval));
                })
                .start();
        send("ann", "ann1");
        send("bob", "bob1");
        return CHROMIUM.open(node.webAddress());
    }

    @AfterEach
    void stop() {
        node.close();
    }

    private String userOf(WebRequest request) {
        return request.header("Cookie").map(usersByCookie::get).orElseThrow(() -> new HttpProblem(401, "sign in"));
    }

    private WebResponse replaceSession(WebRequest request) {
        String cookie = "session=" + UUID.randomUUID();
        usersByCookie.put(cookie, request.body());
        return WebResponse.noContent().with("Set-Cookie", cookie + "; Path=/; HttpOnly");
    }

    /** Ends the earlier sessions only once the browser has its new cookie. */
    private void signIn(Page page, String user) {
        List<String> earlier = List.copyOf(usersByCookie.keySet());
        page.evaluate("async (body) => { await fetch('/session', { method: 'POST', body }); }", user);
        earlier.forEach(usersByCookie::remove);
    }

    private void send(String user, String text) {
        node.entity(Inbox.class, user).await(new Inbox.Send(text));
    }

    private static void expect(String text, Page... tabs) {
        for (Page tab : tabs) {
            assertThat(tab.locator("body")).hasText(text);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"streams", "off"})
    void both_tabs_follow_a_sign_in_a_switch_and_a_sign_out(String sockets) {
        Page first = start(sockets, Duration.ofDays(1));
        Page second = CHROMIUM.openTab(first.context(), node.webAddress());
        first.evaluate(LISTEN);
        second.evaluate(LISTEN);
        expect("401", first, second);

        signIn(first, "ann");
        first.evaluate("reconnect()");
        expect("401 ann1", first, second);

        signIn(second, "bob");
        second.evaluate("reconnect()");
        expect("401 ann1 gap bob1", first, second);
        send("ann", "ann2");
        send("bob", "bob2");
        expect("401 ann1 gap bob1 bob2", first, second);

        usersByCookie.clear();
        first.evaluate("reconnect()");
        expect("401 ann1 gap bob1 bob2 401", first, second);
    }

    @Test
    void the_node_makes_a_socket_and_a_plain_event_source_follow_the_session() {
        Page script = start("streams", Duration.ofMillis(200));
        Page plain = CHROMIUM.openTab(script.context(), node.webAddress());
        signIn(script, "ann");
        script.evaluate(LISTEN);
        plain.evaluate("""
                () => {
                  const source = new EventSource("/inbox");
                  source.onmessage = (event) => document.body.append(` ${JSON.parse(event.data).text}=${event.lastEventId}`);
                  source.addEventListener("gap", () => document.body.append(" gap"));
                  source.onerror = () => source.readyState === EventSource.CLOSED && document.body.append(" closed");
                }""");
        expect("ann1", script);
        expect("ann1=1", plain);

        signIn(script, "bob");
        expect("ann1 gap bob1", script);
        expect("ann1=1 gap bob1=1", plain);

        usersByCookie.clear();
        expect("ann1 gap bob1 401", script);
        expect("ann1=1 gap bob1=1 closed", plain);
    }
}
