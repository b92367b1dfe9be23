package dev.muster.runtime.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Writes a store with whichever Muster is on the class path. The arguments are the commit of that Muster, the kind of
 * store, and what to create:
 *
 * <pre>
 * COMMIT sqlite DATA_DIRECTORY
 * COMMIT postgresql DUMP
 * COMMIT cassandra SCRIPT DUMP_OF_VIEWS
 * COMMIT cassandra2 SCRIPT DUMP_OF_VIEWS
 * COMMIT protocol FILE
 * </pre>
 *
 * <p>The kind {@code cassandra2} has the tables of version 2, which a later release runs on without the fast fence. With the
 * prefix {@code crashed-}, a {@link CrashWriter} fills the store, and it has no views.
 */
final class StoreWriter {
    static final String CLUSTER_NAME = "released";

    private static final List<String> RELEASES =
            List.of("9d59e53", "fa4e619f", "1e402c5a", "b0dbc0ff", "d7d4f6ee", "846288a6", "439c92586", "bd94942b2");

    private static final String CRASHED = "crashed-";

    private final String commit;
    private final boolean crashes;

    private StoreWriter(String commit, boolean crashes) {
        if (!RELEASES.contains(commit)) {
            throw new IllegalArgumentException("commit must be one of " + RELEASES + ", was " + commit);
        }
        this.commit = commit;
        this.crashes = crashes;
    }

    public static void main(String[] arguments) throws Exception {
        StoreWriter writer = new StoreWriter(arguments[0], arguments[1].startsWith(CRASHED));
        Path target = Path.of(arguments[2]);
        switch (arguments[1].replace(CRASHED, "")) {
            case "sqlite" -> writer.write(SqlDatabase.sqlite(target), "sqlite", target.toString());
            case "postgresql" -> writer.writePostgresql(target);
            case "cassandra" -> writer.writeCassandra(writer.ownSchema(), target, Path.of(arguments[3]));
            case "cassandra2" ->
                writer.writeCassandra("/dev/muster/cassandra/schema-2.cql", target, Path.of(arguments[3]));
            case "protocol" -> PlanContent.writeProtocol(target);
            default -> throw new IllegalArgumentException("unknown kind of store: " + arguments[1]);
        }
    }

    private void writePostgresql(Path dump) throws Exception {
        try (PostgresqlServer server = PostgresqlServer.start()) {
            server.execute("CREATE DATABASE " + CLUSTER_NAME);
            write(SqlDatabase.postgresql(server.url(CLUSTER_NAME)), "postgresql", server.url(CLUSTER_NAME));
            Files.copy(server.dump(CLUSTER_NAME), dump, StandardCopyOption.REPLACE_EXISTING);
        }
    }

    private void writeCassandra(String schemaResource, Path script, Path dumpOfViews) throws Exception {
        System.setProperty(CassandraDatabase.KEYSPACE_SETTING, CLUSTER_NAME);
        System.setProperty("datastax-java-driver.advanced.protocol.version", "V4"); // The proxy reads no other.
        List<String> schema = readCassandraSchema(schemaResource);
        String address = SharedCassandraServer.findOrStart().address();
        try (PostgresqlServer views = PostgresqlServer.start();
                CassandraDatabase database = new CassandraDatabase(address, CLUSTER_NAME, schema)) {
            views.execute("CREATE DATABASE " + CLUSTER_NAME);
            database.useViewDatabase(views.url(CLUSTER_NAME));
            write(database, "cassandra", address);
            Files.writeString(script, database.dump(schema));
            if (isAtLeast("b0dbc0ff") && !crashes) {
                Files.copy(views.dump(CLUSTER_NAME), dumpOfViews, StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    private String ownSchema() {
        return "/dev/muster/persistence/cassandra/" + (isAtLeast("bd94942b2") ? "schema-3.cql" : "schema.cql");
    }

    /** Returns a schema with smaller partitions. */
    private static List<String> readCassandraSchema(String name) throws IOException {
        try (InputStream resource = Node.class.getResourceAsStream(name)) {
            return CassandraDump.statementsOf(new String(resource.readAllBytes(), UTF_8)
                            .replace("${second}", Long.toString(Instant.now().getEpochSecond()))
                    + "UPDATE ${keyspace}.store SET partition_events = " + CassandraDatabase.PARTITION_EVENTS
                    + " WHERE name = 'muster' IF EXISTS");
        }
    }

    private void write(StoreDatabase database, String kind, String location) throws Exception {
        if (crashes) {
            CrashWriter.write(database, kind, location);
            return;
        }
        List<StoreContent> contents = contentsOf(database);
        for (StoreContent content : contents) {
            content.prepare();
        }
        Node.Builder builder = builderOn(database);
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

    static Node.Builder builderOn(StoreDatabase database) {
        Node.Builder builder = Node.named(CLUSTER_NAME);
        database.configure(builder);
        return builder;
    }

    private List<StoreContent> contentsOf(StoreDatabase database) {
        List<StoreContent> contents = new ArrayList<>();
        contents.add(new EntityContent());
        if (isAtLeast("fa4e619f")) {
            contents.add(new WorkContent(false));
        }
        if (isAtLeast(database instanceof CassandraDatabase ? "fa4e619f" : "439c92586")) {
            contents.add(new ErasureContent());
        }
        if (isAtLeast("1e402c5a")) {
            contents.add(new GraphContent(false));
        }
        if (isAtLeast("d7d4f6ee")) {
            contents.add(new ScheduleContent(database));
            contents.add(new ExpiryContent(database));
            contents.add(new HandOverContent(database));
        }
        if (isAtLeast("846288a6")) {
            contents.add(new ExistingClassContent());
            contents.add(new ContextContent(false));
            contents.add(new PlacementContent(false));
        }
        if (isAtLeast("439c92586")) {
            contents.add(new BeanNoteContent());
            contents.add(new PrincipalContent());
            contents.add(new HeldShareContent(false, database));
            contents.add(new PlanContent());
        }
        if (isAtLeast("bd94942b2")) {
            FolderContent folders = new FolderContent(false, database);
            contents.add(folders);
            contents.add(new KeyContent(folders, database));
            contents.add(new PipeContent(folders));
            contents.add(new UndoContent(true, database));
            contents.add(new PendingErasureContent(folders, database));
        }
        // The view's content comes last, because its calls keep leaving the queue until the node stops.
        if (isAtLeast("b0dbc0ff")) {
            contents.add(new ViewContent(false, database));
        }
        return contents;
    }

    private boolean isAtLeast(String release) {
        return RELEASES.indexOf(commit) >= RELEASES.indexOf(release);
    }
}
