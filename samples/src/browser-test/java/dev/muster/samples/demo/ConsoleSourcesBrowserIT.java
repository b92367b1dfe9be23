package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import dev.muster.runtime.Node;
import dev.muster.runtime.source.Start;
import dev.muster.runtime.source.TestLog;
import dev.muster.samples.Counter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The console's panel of sources, for a log in memory. */
@Tag("slow")
class ConsoleSourcesBrowserIT {
    private static final String TOKEN = "0123456789abcdef-token";
    private static final String REASON = "<b>secret</b>" + "W".repeat(100);

    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    private final TestLog log = new TestLog(2);
    private final AtomicBoolean isFailing = new AtomicBoolean();

    @Test
    void the_panel_follows_a_pause_a_stall_and_an_outage(@TempDir Path folder) throws IOException {
        try (Node node = start(folder)) {
            Page page = CHROMIUM.open(node.webAddress().resolve("/console#delivery"));
            Locator cells = page.locator("#sources td");
            Locator problems = page.locator("#sources-problems");
            Locator badge = page.locator("#tabs [value=delivery] b");
            assertThat(cells).hasText(new String[] {"reading", "0", "2"});
            assertThat(page.locator("#sources th")).hasText("payments");
            assertThat(badge).isEmpty();

            node.source("payments").pause().toCompletableFuture().join();
            log.append("ann", "1");
            log.append("ann", "2");
            assertThat(cells).hasText(new String[] {"paused", "2", "2"});
            assertThat(problems).containsText("payments is paused");
            assertThat(badge).hasText("1");

            isFailing.set(true);
            node.source("payments").resume().toCompletableFuture().join();
            assertThat(cells).hasText(new String[] {"needs attention", "2", "2"});
            assertThat(problems).containsText("payments is stalled in 1 of 2 partitions");
            assertThat(page.content()).doesNotContain("secret");

            page.locator("#token").fill(TOKEN);
            page.locator("#token").press("Enter");
            assertThat(problems).containsText("<b>secret</b>");
            screenshot(page, "stalled");
            page.setViewportSize(320, 640);
            screenshot(page, "phone");
            assertThat(page.evaluate("document.documentElement.scrollWidth")).isEqualTo(320);
            page.getByText("Hide user data").click();
            assertThat(page.content()).doesNotContain("secret");

            isFailing.set(false);
            assertThat(cells).hasText(new String[] {"reading", "0", "2"});
            assertThat(badge).isEmpty();

            log.setAvailable(false);
            assertThat(cells).hasText(new String[] {"needs attention", "unknown", "2"});
            log.setAvailable(true);
            assertThat(cells).hasText(new String[] {"reading", "0", "2"});
            assertThat(CHROMIUM.complaints()).isEmpty();
        }
    }

    private Node start(Path folder) throws IOException {
        Path token = Files.writeString(folder.resolve("token"), TOKEN);
        return Node.named("wallet")
                .data(folder)
                .settings(Map.of("muster.web-token-file", token.toString()))
                .entity(Counter.class, Counter::new)
                .source("payments", log.from(Start.EARLIEST), (record, to) -> {
                    if (isFailing.get()) {
                        throw new IllegalStateException(REASON);
                    }
                    to.send(Counter.class, "ann", new Counter.Add(1));
                })
                .web(0)
                .start();
    }

    private static void screenshot(Page page, String name) {
        page.screenshot(new Page.ScreenshotOptions()
                .setPath(Path.of("target", "console-sources-" + name + ".png"))
                .setFullPage(true));
    }
}
