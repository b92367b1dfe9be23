package dev.muster.runtime.upgrade;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.Row;
import dev.muster.cassandra.CassandraServer;
import dev.muster.persistence.cassandra.SchemaCommand;
import dev.muster.runtime.Node;
import dev.muster.runtime.store.CassandraStatementLimiter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.postgresql.ds.PGSimpleDataSource;

/** A keyspace, and the PostgreSQL database of its views. Nodes connect through a proxy, which refuses the writes. */
final class CassandraDatabase implements StoreDatabase {
    /** So few that the events of several entities span partitions. */
    static final int PARTITION_EVENTS = 20;

    static final String KEYSPACE_SETTING = "muster.persistence.cassandra.keyspace";

    private final String keyspace;
    private final CassandraStatementLimiter proxy;
    private final CqlSession session;
    private final PGSimpleDataSource views = new PGSimpleDataSource();
    private String viewUrl = "";

    /** Creates the keyspace by running the statements. */
    CassandraDatabase(String address, String keyspace, List<String> statements) throws IOException {
        String[] hostAndPort = address.split(":", -1);
        InetSocketAddress server = new InetSocketAddress(hostAndPort[0], Integer.parseInt(hostAndPort[1]));
        this.keyspace = keyspace;
        this.proxy = new CassandraStatementLimiter(server);
        this.session = CqlSession.builder()
                .addContactPoint(server)
                .withLocalDatacenter(CassandraServer.DATACENTER)
                .build();
        session.setSchemaMetadataEnabled(false); // Each CREATE would wait a second for its refresh.
        CassandraDump.restore(session, keyspace, statements);
    }

    /** Adds the missing tables, as an operator does. */
    void applySchema() {
        SchemaCommand.run(List.of("--apply", "--servers", proxy.address(), "--keyspace", keyspace));
    }

    void useViewDatabase(String url) {
        viewUrl = url;
        views.setUrl(url);
    }

    String dump(List<String> schema) {
        return CassandraDump.dump(session, keyspace, schema);
    }

    /** The writer names the keyspace in a system property, because the builder of 9d59e53 takes no settings. */
    @Override
    public void configure(Node.Builder builder) {
        builder.cassandra(CassandraServer.DATACENTER, proxy.address());
        if (!keyspace.equals(System.getProperty(KEYSPACE_SETTING))) {
            builder.settings(Map.of(KEYSPACE_SETTING, keyspace));
        }
    }

    @Override
    public void configureViews(Node.Builder builder) {
        builder.viewDatabase(views);
    }

    @Override
    public List<Entry> events() {
        return entriesOf("event");
    }

    @Override
    public List<Entry> snapshots() {
        return entriesOf("snapshot");
    }

    @Override
    public List<Entry> viewPositions() {
        return SqlDatabase.postgresql(viewUrl).viewPositions();
    }

    @Override
    public String formerMembers() {
        Row row = CassandraDump.execute(session, "SELECT removed FROM " + keyspace + ".cluster_record")
                .one();
        return row == null ? "" : row.getString(0);
    }

    @Override
    public List<Entry> states() {
        return entriesOf("state");
    }

    @Override
    public void refuseEvents(String persistenceId) {
        proxy.limit(persistenceId, 0);
    }

    @Override
    public void allowEvents() {
        proxy.removeLimits();
    }

    @Override
    public void refuseEventsContaining(String text) {
        proxy.limit(text, 0);
    }

    @Override
    public void allowAllContents() {
        proxy.removeLimits();
    }

    @Override
    public int eventsPerLargeWrite() {
        return PARTITION_EVENTS / 2;
    }

    /**
     * The first step of an erasure empties the last partition. This refuses the deletion in the first one, whose values
     * are the persistence id, the partition number 0 and a sequence number. The protocol puts a length before each.
     */
    @Override
    public void interruptErasure(String entityId) {
        ByteBuffer afterId =
                ByteBuffer.allocate(16).putInt(Long.BYTES).putLong(0).putInt(Long.BYTES);
        proxy.limit("|" + entityId + ISO_8859_1.decode(afterId.flip()), 0);
    }

    @Override
    public void allowErasures() {
        proxy.removeLimits();
    }

    /** Drops the keyspace, because each table takes some of the server's heap. */
    @Override
    public void close() {
        try (session;
                proxy) {
            CassandraDump.execute(session, "DROP KEYSPACE " + keyspace);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private List<Entry> entriesOf(String table) {
        List<Entry> entries = new ArrayList<>();
        for (Row row :
                CassandraDump.execute(session, "SELECT persistence_id, payload FROM " + keyspace + "." + table)) {
            if (!row.isNull(1)) {
                entries.add(new Entry(
                        row.getString(0),
                        ISO_8859_1.decode(row.getByteBuffer(1)).toString()));
            }
        }
        return entries;
    }
}
