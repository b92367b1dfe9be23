package dev.muster.benchmarks.workingset;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.util.List;
import java.util.stream.IntStream;

/** A stored text of any size, which counts its edits. */
public final class Document extends DurableEntity<Document, Document.Text> {
    static final int LINE_BYTES = 100;

    /** Replaces all lines, and returns the new version. */
    public record Edit(int lines) implements Request<Document, Long> {}

    /** Returns the version that wrote the document's last line. */
    public record Read() implements Request<Document, Long> {}

    /** The state. Each line begins with the version that wrote it. */
    public record Text(long version, List<String> lines) {}

    public Document() {
        super(new Text(0, List.of()));
        on(Edit.class, edit -> save(write(state().version() + 1, edit.lines())).thenReply(Text::version));
        on(Read.class, read -> reply(versionOfLastLine(state().lines())));
    }

    private static Text write(long version, int lines) {
        return new Text(
                version,
                IntStream.range(0, lines)
                        .mapToObj(line -> version + " " + line)
                        .map(start -> start + ".".repeat(LINE_BYTES - start.length()))
                        .toList());
    }

    private static long versionOfLastLine(List<String> lines) {
        return lines.isEmpty() ? 0 : Long.parseLong(lines.get(lines.size() - 1).split(" ", 2)[0]);
    }
}
