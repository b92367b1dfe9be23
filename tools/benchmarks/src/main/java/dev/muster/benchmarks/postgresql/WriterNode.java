package dev.muster.benchmarks.postgresql;

import dev.muster.benchmarks.postgresql.WriteSubject.Writer;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The child JVM of the {@code postgresql} case, which runs one subject. */
public final class WriterNode {
    private final List<Writer> writers = new ArrayList<>();
    private @Nullable WriteSubject subject;

    private WriterNode() {}

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        String name = NamedValues.parse(arguments[0]).getString("subject");
        WriterNode node = new WriterNode();
        ChildCommandServer.serve(() -> new ChildCommandServer()
                .on("connect", store -> node.connect(name, store))
                .on("write", node::write));
    }

    private NamedValues connect(String name, NamedValues store) throws SQLException {
        subject = switch (name) {
            case "journal" -> new JournalSubject(BenchStore.location(store));
            case "entity" -> new EntitySubject(store);
            case "insert" -> new InsertSubject(BenchStore.location(store));
            default -> throw new IllegalArgumentException("Unknown subject " + name);
        };
        return NamedValues.empty();
    }

    /** Runs a round. Writers are opened on first use, which is in a warm-up round. */
    private NamedValues write(NamedValues request) {
        WriteSubject connected = Objects.requireNonNull(subject, "connect must precede write");
        int entities = request.getInt("entities");
        List<CompletableFuture<Writer>> opening = new ArrayList<>();
        for (int index = writers.size(); index < entities; index++) {
            opening.add(connected.open("entity-" + index));
        }
        opening.forEach(writer -> writers.add(writer.join()));
        return ClosedLoopWrites.run(writers.subList(0, entities), Duration.ofSeconds(request.getInt("seconds")));
    }
}
