package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.begin;
import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.failureOf;
import static dev.muster.persistence.postgresql.StoreClient.get;
import static dev.muster.persistence.postgresql.StoreClient.sql;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.membership.store.StateFence;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.store.EntityJournal;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs many entities, large data and other applications' transactions against one store. */
@Tag("slow")
@Tag("real-time")
class PostgresqlLoadTest {
    private String url;
    private StoreClient node;

    @BeforeEach
    void start() {
        url = TestPostgresql.server().createDatabase();
        node = new StoreClient(url, "timeout = 30s");
        node.own("Start|1");
    }

    @AfterEach
    void stop() {
        if (node != null) {
            node.close();
        }
    }

    @Test
    void readers_get_every_event_in_order_while_writers_steal_entities() {
        try (StoreClient second = new StoreClient(url);
                StoreClient third = new StoreClient(url);
                WriteLoad load = new WriteLoad(node, second, third)) {
            load.awaitWrites(2000);

            load.verify();
            assertThat(load.rejectedWrites()).isPositive();
        }
    }

    @Test
    void a_long_foreign_transaction_delays_neither_writers_nor_readers() throws SQLException {
        try (Connection foreign = begin(url, "CREATE TABLE report AS SELECT 1");
                WriteLoad load = new WriteLoad(node)) {
            load.awaitWrites(1000);

            load.verify();
            assertThat(load.failedWrites()).isZero();
            foreign.rollback();
        }
    }

    @Test
    void a_locked_row_delays_only_its_entity() throws SQLException {
        List<EntityJournal> journals = node.ownAll(ids(50));
        StateFence state = node.ownState("S|0");
        node.ownState("S|1");
        List<CompletableFuture<?>> blocked = new ArrayList<>();

        try (Connection foreign = begin(
                url,
                "UPDATE muster.entity SET slice = slice WHERE id IN ('A|0', 'Start|1'); UPDATE muster.state SET epoch = epoch; INSERT INTO muster.entity (id, epoch, owner, slice) VALUES ('B|0', 0, 0, 0)")) {
            blocked.add(node.append(journals.get(0), 1, "a"));
            blocked.add(node.writeState("S|0", state, 1, "a"));
            blocked.add(node.store.states().acquireFence("S|1"));
            blocked.add(node.store.journalOf("Start|1").acquireFence(0));
            blocked.add(node.store.journalOf("B|0").acquireFence(0));
            node.ownAll(IntStream.range(1, 50).mapToObj(i -> "B|" + i).toList());
            journals.stream()
                    .skip(1)
                    .map(journal -> node.append(journal, 1, "a"))
                    .toList()
                    .forEach(StoreClient::get);
            get(journals.get(1).deleteTo(1));
            get(node.writeState("S|2", node.ownState("S|2"), 1, "a"));

            assertThat(get(node.read("A", EventOffset.START, 49))).hasSize(49);
            assertThat(blocked).noneMatch(CompletableFuture::isDone);
            foreign.rollback();
        }
        blocked.forEach(StoreClient::get);
    }

    @Test
    void a_locked_table_piles_up_no_backends() throws SQLException {
        try (StoreClient impatient = new StoreClient(url, "timeout = 2s")) {
            StateFence fence = impatient.ownState("S|1");
            EntityJournal journal = impatient.own("A|1");
            try (Connection foreign = begin(url, "LOCK muster.event, muster.state")) {
                CompletableFuture<?> read = impatient.store.states().readRevision("S|1");
                CompletableFuture<?> write = impatient.append(journal, 1, "a", "b");

                assertThat(failureOf(read)).hasStackTraceContaining("PostgreSQL");
                assertThat(failureOf(write)).hasStackTraceContaining("PostgreSQL");
                eventually()
                        .until(() -> sql(
                                        url,
                                        "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND datname = current_database()")
                                == 0);
                foreign.rollback();
            }
            get(impatient.writeState("S|1", fence, 1, "a"));
        }
    }

    @Test
    void a_thousand_entities_share_a_few_transactions() {
        List<EntityJournal> journals = node.ownAll(ids(1000));
        long recoveries = sql(url, "SELECT count(DISTINCT xmin::text) FROM muster.entity");

        journals.stream().map(journal -> node.append(journal, 1, "a")).toList().forEach(StoreClient::get);

        assertThat(recoveries).isLessThan(100);
        assertThat(sql(url, "SELECT count(DISTINCT xmin::text) FROM muster.event"))
                .isLessThan(100);
    }

    @Test
    void fenced_damaged_and_oversized_entities_do_not_fail_their_batch() {
        List<EntityJournal> journals = node.ownAll(ids(200));
        node.own("A|100");
        sql(url, "INSERT INTO muster.event SELECT key, 1, true, 'garbage' FROM muster.entity WHERE id = 'A|101'");

        CompletableFuture<?> oversized =
                node.store.journalOf("A|" + "x".repeat(3000)).acquireFence(0);
        List<CompletableFuture<?>> writes = new ArrayList<>();
        journals.forEach(journal -> writes.add(node.append(journal, 1, "a")));

        assertThat(failureOf(oversized)).hasMessageContaining("at most 2600 bytes");
        assertThat(failureOf(writes.remove(101))).hasMessageContaining("duplicate key");
        assertThat(failureOf(writes.remove(100))).isInstanceOf(FencedException.class);
        writes.forEach(StoreClient::get);
        assertThatThrownBy(() -> node.replay("A|101")).hasMessageContaining("damaged");
        assertThat(node.fault()).isEmpty();
    }

    @Test
    void ids_that_differ_only_after_a_nul_are_different_entities() {
        get(node.append(node.own("A\0|x\0a"), 1, "a"));
        get(node.append(node.own("A\0|x\0b"), 1, "b"));
        get(node.writeState("S|\0", node.ownState("S|\0"), 1, "c"));

        assertThat(get(node.read("A\0", EventOffset.START, 2)))
                .extracting(EntityEvent::persistenceId)
                .containsExactly("A\0|x\0a", "A\0|x\0b");
        assertThat(node.recoverState("S|\0")).isEqualTo("c");
    }

    @Test
    void events_and_states_larger_than_a_page_are_read_completely() {
        String large = "x".repeat(5 << 20);
        get(node.append(node.own("A|1"), 1, large, "small", large));
        get(node.writeState("S|1", node.ownState("S|1"), 1, large));

        assertThat(node.replay("A|1"))
                .extracting(event -> event.toString().length())
                .containsExactly(5 << 20, 5, 5 << 20);
        assertThat(get(node.read("A", EventOffset.START, 3)))
                .extracting(EntityEvent::sequenceNr)
                .containsExactly(1L, 2L, 3L);
        assertThat(large.equals(node.recoverState("S|1"))).isTrue();
    }

    @Test
    void a_long_journal_is_replayed_in_order() {
        String[] events = numbers(30_000);

        get(node.append(node.own("A|1"), 1, events));

        assertThat(node.replay("A|1")).isEqualTo(List.of(events));
    }

    @Test
    void readers_lose_no_live_event_while_deleted_ones_are_swept() {
        EntityJournal deleted = node.own("A|deleted");
        EntityJournal kept = node.own("A|kept");
        for (int i = 0; i < 60; i++) {
            get(node.append(deleted, i * 100L + 1, numbers(100)));
            get(node.append(kept, i + 1L, "kept"));
        }
        get(node.read("A", EventOffset.START, 1));

        Queue<EntityEvent<Object>> during = node.follow("A");
        get(deleted.deleteTo(5990));
        Queue<EntityEvent<Object>> after = node.follow("A");

        for (Queue<EntityEvent<Object>> read : List.of(during, after)) {
            eventually().until(() -> read.stream().anyMatch(event -> event.key().equals("A|kept#60")));
            assertThat(read.stream().filter(event -> event.entityId().equals("kept")))
                    .hasSize(60);
            long last = 0;
            for (EntityEvent<Object> event : read) {
                if (event.entityId().equals("deleted")) {
                    assertThat(event.sequenceNr()).isEqualTo(event.isGap() ? 5990 : last + 1);
                    last = event.sequenceNr();
                }
            }
            assertThat(last).isEqualTo(6000);
        }
        assertThat(sql(url, "SELECT count(*) FROM muster.event")).isEqualTo(70);
        eventually().until(() -> sql(url, "SELECT sum(cardinality(keys)) FROM muster.log") < 1500);
    }

    private static List<String> ids(int count) {
        return IntStream.range(0, count).mapToObj(i -> "A|" + i).toList();
    }

    private static String[] numbers(int count) {
        return IntStream.range(0, count).mapToObj(Integer::toString).toArray(String[]::new);
    }
}
