package dev.muster.benchmarks.store;

import dev.muster.benchmarks.process.NamedValues;
import dev.muster.runtime.Node;
import java.nio.file.Path;

/** Selects the store of a benchmark node. The parent creates the values, and the child applies them to its node. */
public final class BenchStore {
    private BenchStore() {}

    /** Returns the values that select the SQLite store in a directory. */
    public static NamedValues sqlite(Path directory) {
        return NamedValues.empty().with("store", "sqlite").with("location", directory);
    }

    /** Returns the values that select a PostgreSQL database. Send them in a command if the URL has a password. */
    public static NamedValues postgresql(String url) {
        return NamedValues.empty().with("store", "postgresql").with("location", url);
    }

    /** Returns the directory or the JDBC URL of the selected store. */
    public static String location(NamedValues values) {
        return values.getString("location");
    }

    /** Makes a node use the selected store. */
    public static Node.Builder configure(Node.Builder node, NamedValues values) {
        String store = values.getString("store");
        return switch (store) {
            case "sqlite" -> node.data(Path.of(location(values)));
            case "postgresql" -> node.postgresql(location(values));
            default -> throw new IllegalArgumentException("store must be sqlite or postgresql, was " + store);
        };
    }
}
