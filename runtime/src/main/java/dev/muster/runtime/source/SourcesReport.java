package dev.muster.runtime.source;

import dev.muster.runtime.feature.ConsoleSection;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The console's section on sources. */
record SourcesReport(List<Summary> sources) implements ConsoleSection {
    /** @param reason the first failure or stall, which may quote a record; null for clients without the token */
    record Summary(
            String name,
            boolean paused,
            @Nullable Long lag,
            int partitions,
            List<String> problems,
            @Nullable String reason) {
        Summary withReason(@Nullable String text) {
            return new Summary(name, paused, lag, partitions, problems, text);
        }
    }

    static SourcesReport of(List<SourceRow> rows) {
        return new SourcesReport(rows.stream().map(SourcesReport::summarize).toList());
    }

    private static Summary summarize(SourceRow row) {
        String reason = Stream.concat(
                        Stream.of(row.failure()), row.partitions().stream().map(SourceRow.Partition::stall))
                .filter(Objects::nonNull)
                .findFirst()
                .map(ConsoleSection::truncate)
                .orElse(null);
        return new Summary(row.name(), row.paused(), row.lag(), row.partitions().size(), row.problems(), reason);
    }

    @Override
    public ConsoleSection withoutUserData() {
        return new SourcesReport(
                sources.stream().map(source -> source.withReason(null)).toList());
    }
}
