package dev.muster.runtime.upgrade;

import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/**
 * Writes a store with whichever Muster is on the class path. The arguments are the commit of that Muster, {@code sqlite}
 * or {@code postgresql}, and the data directory or the dump file to create.
 */
final class StoreWriter {
    static final String CLUSTER_NAME = "released";

    private StoreWriter() {}

    public static void main(String[] arguments) throws Exception {
        Path target = Path.of(arguments[2]);
        if (arguments[1].equals("sqlite")) {
            write(Node.named(CLUSTER_NAME).data(target), contentsOf(arguments[0], sqliteUrl(target)));
        } else {
            try (PostgresqlServer server = PostgresqlServer.start()) {
                server.execute("CREATE DATABASE " + CLUSTER_NAME);
                String url = server.url(CLUSTER_NAME);
                write(Node.named(CLUSTER_NAME).postgresql(url), contentsOf(arguments[0], url));
                Files.copy(server.dump(CLUSTER_NAME), target, StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    static String sqliteUrl(Path data) {
        return "jdbc:sqlite:" + data.resolve("journal.db") + "?busy_timeout=60000";
    }

    private static List<StoreContent> contentsOf(String commit, String jdbcUrl) {
        StoreDatabase database = new StoreDatabase(jdbcUrl);
        return switch (commit) {
            case "9d59e53" -> List.of(new EntityContent());
            case "fa4e619f" -> List.of(new EntityContent(), new WorkContent(false));
            case "1e402c5a" -> List.of(new EntityContent(), new WorkContent(false), new GraphContent(false));
            case "b0dbc0ff" ->
                List.of(
                        new EntityContent(),
                        new WorkContent(false),
                        new GraphContent(false),
                        new ViewContent(false, database));
            // The view's content comes last, because its calls keep leaving the queue until the node stops.
            case "d7d4f6ee" ->
                List.of(
                        new EntityContent(),
                        new WorkContent(false),
                        new GraphContent(false),
                        new ScheduleContent(database),
                        new ExpiryContent(database),
                        new HandOverContent(database),
                        new ViewContent(false, database));
            case "846288a6" ->
                List.of(
                        new EntityContent(),
                        new WorkContent(false),
                        new GraphContent(false),
                        new ScheduleContent(database),
                        new ExpiryContent(database),
                        new HandOverContent(database),
                        new ExistingClassContent(),
                        new ContextContent(false),
                        new PlacementContent(false),
                        new ViewContent(false, database));
            default -> throw new IllegalArgumentException("commit must be a released one, was " + commit);
        };
    }

    private static void write(Node.Builder builder, List<StoreContent> contents) throws Exception {
        contents.forEach(content -> content.register(builder));
        try (Node node = builder.start()) {
            for (StoreContent content : contents) {
                content.write(node);
            }
        }
        for (StoreContent content : contents) {
            content.cleanUp();
        }
    }
}
