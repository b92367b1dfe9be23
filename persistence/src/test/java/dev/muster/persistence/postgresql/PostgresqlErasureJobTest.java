package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.begin;
import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.failureOf;
import static dev.muster.persistence.postgresql.StoreClient.get;
import static dev.muster.persistence.postgresql.StoreClient.sql;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.Erasures;
import dev.muster.persistence.store.SerializedValue;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Interrupts erasures in PostgreSQL, and leaves data behind as an earlier release would. */
@Tag("slow")
@Tag("real-time")
class PostgresqlErasureJobTest {
    private static final long END = JournalGenerations.SPAN;

    private final String url = TestPostgresql.server().createDatabase();
    private StoreClient node;

    @AfterEach
    void stop() {
        if (node != null) {
            node.close();
        }
    }

    @Test
    void an_interrupted_erasure_is_listed_and_finished_without_harming_the_next_generation() throws SQLException {
        node = new StoreClient(url, "timeout = 2s");
        EntityJournal journal = withEventsAndSnapshots("A|1", 2500);
        try (Connection blocker = begin(url, "SELECT FROM muster.event WHERE nr = 1500 FOR UPDATE")) {
            failureOf(journal.deleteTo(END));
            blocker.rollback();
        }
        get(node.append(node.own("A|1"), END + 1, "new"));
        Erasures erasures = node.store.erasures();
        assertThat(sql(url, "SELECT count(*) FROM muster.snapshot")).isZero();

        Erasures.Unfinished listed = get(erasures.listUnfinished(10)).get(0);
        get(erasures.finish(listed));

        assertThat(listed.persistenceId()).isEqualTo("A|1");
        assertThat(get(erasures.listUnfinished(10))).isEmpty();
        assertThat(sql(url, "SELECT sum(nr) FROM muster.event")).isEqualTo(END + 1);
    }

    @Test
    void an_erasure_waits_for_a_snapshot_that_another_node_is_saving() throws SQLException {
        node = new StoreClient(url);
        EntityJournal journal = withEventsAndSnapshots("A|1", 3);
        sql(url, "INSERT INTO muster.writer (id, writes) VALUES (7, 0)");
        CompletableFuture<?> erased;

        try (Connection saving =
                begin(url, "SELECT muster.change_snapshots(7, 1, '{A#2|1}', '{3}', '{3}', '{0}', '{0}', '{late}')")) {
            long attempts = sql(url, "SELECT sum(writes) FROM muster.writer");
            erased = journal.deleteTo(END);
            eventually().until(() -> sql(url, "SELECT sum(writes) FROM muster.writer") > attempts + 2);
            assertThat(erased).isNotDone();
            saving.commit();
        }

        get(erased);
        assertThat(sql(url, "SELECT count(*) FROM muster.snapshot")).isZero();
    }

    @Test
    void an_erasure_removes_the_snapshots_on_schema_version_1() {
        sql(url, PostgresqlSchema.script("muster"));
        node = new StoreClient(url, "create-schema = off");
        EntityJournal journal = withEventsAndSnapshots("A|1", 1200);

        get(journal.deleteTo(END));

        assertThat(sql(url, "SELECT count(*) FROM muster.snapshot")).isZero();
        assertThat(sql(url, "SELECT count(*) FROM muster.event")).isZero();
        assertThat(get(node.store.erasures().listUnfinished(10))).isEmpty();
    }

    @Test
    void a_sweep_removes_unlisted_leftovers_and_nothing_else() {
        node = new StoreClient(url);
        node.own("Start|1");
        sql(
                url,
                "INSERT INTO muster.entity (id, epoch, owner, slice) SELECT ('B|' || i)::bytea, 1, 1, 0 FROM generate_series(1, 1500) i");
        withEventsAndSnapshots("A|events", 1200);
        withEventsAndSnapshots("A|snapshot", 2);
        withEventsAndSnapshots("A|live", 2);
        sql(url, "UPDATE muster.snapshot SET body = overlay(body PLACING int4send(1771001) FROM 6)");
        get(withEventsAndSnapshots("Actor|1", 2).deleteTo(2));
        sql(
                url,
                "UPDATE muster.entity SET deleted_to = 1048576, last_nr = 1048576 WHERE id IN ('A|events', 'A|snapshot', 'Actor|1')");
        sql(
                url,
                "DELETE FROM muster.event WHERE key = (SELECT key FROM muster.entity WHERE id = 'A|snapshot'); DELETE FROM muster.snapshot WHERE id = 'A|snapshot'");

        int cleaned = 0;
        Optional<String> position = Optional.empty();
        do {
            Erasures.SweepStep step = get(node.store.erasures().sweep(position));
            cleaned += step.cleaned();
            position = step.next();
        } while (position.isPresent());

        assertThat(cleaned).isEqualTo(2);
        assertThat(sql(url, "SELECT count(*) FROM muster.event")).isEqualTo(2);
        assertThat(sql(url, "SELECT count(*) FROM muster.snapshot")).isEqualTo(4);
        assertThat(node.replay("A|live")).hasSize(2);
    }

    private EntityJournal withEventsAndSnapshots(String id, int count) {
        EntityJournal journal = node.own(id);
        get(node.append(journal, 1, Collections.nCopies(count, "secret").toArray(String[]::new)));
        for (String snapshotId : JournalGenerations.snapshotIdsOf(id)) {
            get(node.store
                    .snapshots()
                    .save(new SnapshotMetadata(snapshotId, 1, 1), node.serialize("secret"), SerializedValue.ABSENT));
        }
        return journal;
    }
}
