package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.sql;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventLog;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.Slices;
import dev.muster.persistence.StoreWriter;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.store.CommitNotices;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Counts the statements that events cost a node with waiting readers, in a cluster whose other members are idle. */
@Tag("real-time")
@Tag("extended")
class PostgresqlLogCostTest {
    private static final int SHARES = 16;

    private final String url = TestPostgresql.server().createDatabase();
    private final RecordingDataSource dataSource = new RecordingDataSource();
    private final AtomicInteger sentNotices = new AtomicInteger();
    private final Queue<EntityEvent<Object>> striped = new ConcurrentLinkedQueue<>();
    private final Queue<EntityEvent<Object>> ranged = new ConcurrentLinkedQueue<>();
    private StoreClient node;
    private CommitNotices notices;

    @AfterEach
    void stop() {
        node.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void an_own_event_costs_all_readers_one_poll_and_one_query_and_starts_no_frequent_polls(int schemaVersion) {
        startReaders(schemaVersion);
        List<StoreWriter> entities = IntStream.range(0, 10)
                .mapToObj(id -> new StoreWriter(node.store, "A|" + id))
                .toList();
        dataSource.statements.clear();

        for (StoreWriter entity : entities) {
            int expected = striped.size() + 1;
            entity.write(1);
            eventually().until(() -> striped.size() >= expected && ranged.size() >= expected);
        }

        assertThat(List.of(striped, ranged))
                .allSatisfy(events -> assertThat(events)
                        .extracting(EntityEvent::persistenceId)
                        .isEqualTo(entities.stream().map(StoreWriter::id).toList()));
        // A reader that returns late needs a poll and a query of its own.
        assertThat(countCalls("read_log")).isLessThanOrEqualTo(2L * entities.size());
        assertThat(countCalls("advance_log")).isLessThanOrEqualTo(2L * entities.size());
        assertThat(notices.isQuiet()).as("polls once a second").isTrue();
        assertThat(sentNotices).hasPositiveValue();
    }

    @Test
    void an_event_that_arrives_without_a_notice_starts_frequent_polls() {
        startReaders(2);

        try (StoreClient outsider = new StoreClient(url, "create-schema = off")) {
            new StoreWriter(outsider.store, "A|1").write(1);
            eventually().until(() -> !striped.isEmpty());

            assertThat(notices.isQuiet()).as("polls once a second").isFalse();
        }
    }

    private void startReaders(int schemaVersion) {
        sql(url, schemaVersion == 1 ? PostgresqlSchema.script("muster") : PostgresqlSchema.completeScript("muster"));
        dataSource.setUrl(url);
        node = new StoreClient(dataSource, "create-schema = off");
        notices = CommitNotices.of(node.system);
        notices.connect(new CommitNotices.Peers() {
            @Override
            public boolean allSendNotices() {
                return true;
            }

            @Override
            public void sendNotice() {
                sentNotices.incrementAndGet();
            }
        });

        EventLog log = EventLog.of(node.system);
        for (int share = 0; share < SHARES; share++) {
            log.stripe("A", share, SHARES, EventOffset.START).runForeach(striped::add, node.system);
            log.events("A", Slices.share(share, SHARES), EventOffset.START).runForeach(ranged::add, node.system);
        }
        eventually().until(() -> countCalls("read_log") >= 2 * SHARES);
        // A poll must see the empty log first, because the node expects any change before that.
        long earlierPolls = countCalls("advance_log");
        eventually().until(() -> countCalls("advance_log") > earlierPolls);
    }

    private long countCalls(String function) {
        return dataSource.statements.stream()
                .filter(statement -> statement.contains("muster." + function))
                .count();
    }

    private static final class RecordingDataSource extends PGSimpleDataSource {
        private static final long serialVersionUID = 1;

        final ConcurrentLinkedQueue<String> statements = new ConcurrentLinkedQueue<>();

        @Override
        public Connection getConnection() throws SQLException {
            Connection real = super.getConnection();
            return (Connection) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                        if (method.getName().equals("prepareStatement")) {
                            statements.add(arguments[0].toString());
                        }
                        try {
                            return method.invoke(real, arguments);
                        } catch (InvocationTargetException failed) {
                            throw failed.getCause();
                        }
                    });
        }
    }
}
