package dev.muster.membership.resolver;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DowningReasonTest {
    @Test
    void the_manual_has_the_same_table() throws IOException {
        List<String> rows = Stream.of(DowningReason.values())
                .map(reason -> "| `%s` | `%s` | %s | %s |"
                        .formatted(
                                reason,
                                reason.kind,
                                reason.late == DowningReason.Late.CLAIMS ? "Yes" : "No",
                                reason.turn == DowningReason.Turn.WAITS ? "Yes" : "No"))
                .toList();

        List<String> documented = Files.readAllLines(Path.of("../docs/internals/split-brain.md")).stream()
                .filter(line -> line.matches("\\| `[A-Z_]+` \\|.*"))
                .map(line -> line.replaceFirst("` \\|[^|]*\\|", "` |"))
                .toList();

        assertThat(documented).isEqualTo(rows);
    }
}
