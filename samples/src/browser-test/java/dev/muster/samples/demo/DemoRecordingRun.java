package dev.muster.samples.demo;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;

import com.microsoft.playwright.Page;
import dev.muster.harness.WorkDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Plays the tour and saves its frames for {@code samples/record-demo}. Their names sort in order. */
class DemoRecordingRun {
    private static final Path FRAMES = Path.of("target", "frames");
    private static final long FRAME_MILLIS = 450;

    @RegisterExtension
    static final Chromium CHROMIUM = new Chromium();

    @Test
    void record_the_tour(@TempDir Path folder) throws Exception {
        WorkDirectory.deleteRecursively(FRAMES);
        Files.createDirectories(FRAMES);
        try (RunningDemo demo = new RunningDemo(folder)) {
            demo.visitors.start();
            Page page = CHROMIUM.open(demo.page());
            page.setViewportSize(1380, 1010);
            assertThat(page.locator("#ring-note")).containsText(BackgroundLoad.ENTITIES + 1 + " entities");
            page.locator("#tour").click();
            page.mouse().move(0, 0);
            long startNanos = System.nanoTime();
            for (long millis = 0; !page.locator("#tour").textContent().startsWith("Play"); ) {
                if (!page.locator("#waiting").textContent().contains("to start")) { // Skips the start of a JVM.
                    page.screenshot(
                            new Page.ScreenshotOptions().setPath(FRAMES.resolve(String.format("%07d.png", millis))));
                }
                page.waitForTimeout(
                        (double) Math.max(1, millis + FRAME_MILLIS - (System.nanoTime() - startNanos) / 1_000_000));
                millis = (System.nanoTime() - startNanos) / 1_000_000;
            }
            page.screenshot(new Page.ScreenshotOptions().setPath(FRAMES.resolve("last.png")));
            assertThat(page.locator("#narration")).containsText("Now it is your turn");
        }
    }
}
