package dev.muster.runtime.upgrade;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.muster.runtime.Node;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;

/** A store in SQLite or PostgreSQL. Triggers refuse the writes. */
final class SqlDatabase implements StoreDatabase {
    private static final String SQLITE_REFUSAL = """
            CREATE TRIGGER refuse BEFORE INSERT ON event
            WHEN NEW.entity = (SELECT entity FROM entity WHERE persistence_id = '${id}')
            BEGIN SELECT RAISE(ABORT, 'refused'); END""";
    private static final String POSTGRESQL_REFUSAL = """
            CREATE FUNCTION public.refuse() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
                IF NEW.key = (SELECT key FROM muster.entity WHERE id = '${id}') THEN
                    RAISE 'refused';
                END IF;
                RETURN NEW;
            END $$;
            CREATE TRIGGER refuse BEFORE INSERT ON muster.event
            FOR EACH ROW EXECUTE FUNCTION public.refuse()""";

    private static final String SQLITE_FILTER = """
            CREATE TRIGGER filter_contents BEFORE INSERT ON event WHEN instr(NEW.payload, x'${hex}') > 0
            BEGIN SELECT RAISE(ABORT, 'refused'); END""";
    private static final String POSTGRESQL_FILTER = """
            ALTER TABLE muster.event ADD CONSTRAINT filter_contents
            CHECK (position(decode('${hex}', 'hex') IN body) = 0)""";

    private static final String SQLITE_INTERRUPTION = """
            CREATE TRIGGER interrupt BEFORE UPDATE OF previous ON event
            WHEN EXISTS (SELECT 1 FROM erasure WHERE NOT is_finished)
            BEGIN SELECT RAISE(ABORT, 'interrupted'); END""";
    private static final String POSTGRESQL_INTERRUPTION = """
            CREATE FUNCTION public.interrupt() RETURNS trigger LANGUAGE plpgsql AS $$
            BEGIN
                IF NOT EXISTS (SELECT FROM muster.event WHERE key = OLD.key) THEN
                    RAISE 'interrupted';
                END IF;
                RETURN NULL;
            END $$;
            CREATE TRIGGER interrupt AFTER DELETE ON muster.event FOR EACH ROW EXECUTE FUNCTION public.interrupt()""";

    private final String jdbcUrl;
    private final Consumer<Node.Builder> configuration;

    private SqlDatabase(String jdbcUrl, Consumer<Node.Builder> configuration) {
        this.jdbcUrl = jdbcUrl;
        this.configuration = configuration;
    }

    static SqlDatabase sqlite(Path data) {
        String url = "jdbc:sqlite:" + data.resolve("journal.db") + "?busy_timeout=60000";
        return new SqlDatabase(url, builder -> builder.data(data));
    }

    static SqlDatabase postgresql(String url) {
        return new SqlDatabase(url, builder -> builder.postgresql(url));
    }

    @Override
    public void configure(Node.Builder builder) {
        configuration.accept(builder);
    }

    @Override
    public List<Entry> events() {
        return query(
                "SELECT coalesce(persistence_id, ''), payload FROM event LEFT JOIN entity USING (entity)"
                        + " WHERE payload IS NOT NULL",
                "SELECT coalesce(id, ''), body FROM muster.event LEFT JOIN muster.entity USING (key)");
    }

    @Override
    public List<Entry> snapshots() {
        return query("SELECT persistence_id, payload FROM snapshot", "SELECT id, body FROM muster.snapshot");
    }

    @Override
    public List<Entry> viewPositions() {
        return query(
                "SELECT name, scan_position FROM view_table WHERE name IS NOT NULL",
                "SELECT name, scan_position FROM muster_views.view_table WHERE name IS NOT NULL");
    }

    @Override
    public String formerMembers() {
        return StoreDatabase.payloadsOf(
                StoreWriter.CLUSTER_NAME,
                query("SELECT name, removed FROM cluster_record", "SELECT name, removed FROM muster.cluster_record"));
    }

    @Override
    public List<Entry> states() {
        return query(
                "SELECT persistence_id, payload FROM state WHERE revision > 0 AND payload IS NOT NULL",
                "SELECT id, body FROM muster.state WHERE revision > 0 AND body IS NOT NULL");
    }

    @Override
    public void refuseEvents(String persistenceId) {
        execute(SQLITE_REFUSAL.replace("${id}", persistenceId), POSTGRESQL_REFUSAL.replace("${id}", persistenceId));
    }

    @Override
    public void allowEvents() {
        execute("DROP TRIGGER refuse", "DROP FUNCTION public.refuse CASCADE");
    }

    @Override
    public void refuseEventsContaining(String text) {
        String hex = HexFormat.of().formatHex(text.getBytes(ISO_8859_1));
        execute(SQLITE_FILTER.replace("${hex}", hex), POSTGRESQL_FILTER.replace("${hex}", hex));
    }

    @Override
    public void allowAllContents() {
        execute("DROP TRIGGER filter_contents", "ALTER TABLE muster.event DROP CONSTRAINT filter_contents");
    }

    @Override
    public int eventsPerLargeWrite() {
        return 500;
    }

    /** Interrupts the erasures of all other entities too. */
    @Override
    public void interruptErasure(String entityId) {
        execute(SQLITE_INTERRUPTION, POSTGRESQL_INTERRUPTION);
    }

    @Override
    public void allowErasures() {
        execute("DROP TRIGGER interrupt", "DROP FUNCTION public.interrupt CASCADE");
    }

    private void execute(String onSqlite, String onPostgresql) {
        try (Connection connection = DriverManager.getConnection(jdbcUrl);
                Statement statement = connection.createStatement()) {
            statement.execute(isSqlite() ? onSqlite : onPostgresql);
        } catch (SQLException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private List<Entry> query(String onSqlite, String onPostgresql) {
        try (Connection connection = DriverManager.getConnection(jdbcUrl);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(isSqlite() ? onSqlite : onPostgresql)) {
            List<Entry> entries = new ArrayList<>();
            while (rows.next()) {
                entries.add(Entry.of(rows.getBytes(1), rows.getBytes(2)));
            }
            return entries;
        } catch (SQLException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private boolean isSqlite() {
        return jdbcUrl.startsWith("jdbc:sqlite:");
    }
}
