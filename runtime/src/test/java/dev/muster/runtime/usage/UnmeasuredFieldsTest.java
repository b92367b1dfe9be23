package dev.muster.runtime.usage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.Node;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.io.CharArrayWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a node in its own JVM, whose entities keep their data where no estimate finds it. */
@Tag("extended")
@Tag("real-time")
class UnmeasuredFieldsTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int REPORTS = 2500;
    private static final int CHARACTERS = 100_000;

    public record Print() implements Request<Report, Void> {}

    public static final class Report extends DurableEntity<Report, Integer> {
        private final CharArrayWriter printed = new CharArrayWriter();

        Report() {
            super(0);
            on(Print.class, print -> {
                printed.append("x".repeat(CHARACTERS));
                return save(printed.size()).thenDone();
            });
        }
    }

    /** Exits with 0 once all reports have been printed. */
    public static final class Printer {
        private Printer() {}

        public static void main(String[] arguments) {
            try (Node node = Node.named("unmeasured")
                    .data(Path.of(arguments[0]))
                    .shards(4)
                    .entity(Report.class, Report::new)
                    .start()) {
                List<CompletableFuture<Void>> replies = IntStream.range(0, REPORTS)
                        .mapToObj(number -> node.entity(Report.class, "r" + number)
                                .ask(new Print(), PATIENCE)
                                .toCompletableFuture())
                        .toList();
                replies.forEach(CompletableFuture::join);
            }
            System.exit(0);
        }
    }

    @Test
    void a_burst_of_twice_the_heap_is_served(@TempDir Path directory) throws IOException, InterruptedException {
        Path log = directory.resolve("log");
        Process printer = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:+UseG1GC",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Printer.class.getName(),
                        directory.resolve("data").toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();

        try {
            assertThat(printer.waitFor(2 * PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            assertThat(printer.exitValue()).as(Files.readString(log)).isZero();
        } finally {
            printer.destroyForcibly().waitFor();
        }
    }
}
