package dev.muster.persistence.cassandra;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import com.datastax.oss.driver.api.core.servererrors.InvalidQueryException;
import com.typesafe.config.Config;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.JournalEntry;
import dev.muster.persistence.PluginFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.testkit.javadsl.TestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Upgrades a keyspace of version 2 on a real server, while a journal writes to it. */
@Tag("extended")
@Tag("real-time")
class KeyspaceUpgradeTest {
    private final String keyspace = "upgrade" + Long.toHexString(System.nanoTime());
    private final Config config = TestCassandra.keyspaceOfPreviousVersion(keyspace);
    private final CqlSession cql = TestCassandra.connect(config);
    private final ActorSystem node = PluginFixture.start(config);

    @AfterEach
    void stop() {
        TestKit.shutdownActorSystem(node);
        cql.execute(CassandraSchema.withSchemaTimeout("DROP KEYSPACE " + keyspace));
        cql.close();
    }

    @Test
    void the_upgrade_waits_for_old_members_fails_no_write_and_locks_out_the_previous_release() throws Exception {
        cql.execute("INSERT INTO " + keyspace + ".cluster_record (name, voters) VALUES ('shop', '10.0.0.7:2552#1f')");
        PreparedStatement oldRead =
                cql.prepare("SELECT highest FROM " + keyspace + ".event WHERE persistence_id = ? AND partition_nr = 0");
        Journal journal = recovered();
        AtomicLong written = new AtomicLong();
        AtomicBoolean isDone = new AtomicBoolean();
        CompletableFuture<?> writer = CompletableFuture.runAsync(() -> {
            while (!isDone.get()) {
                append(journal, written.get() + 1);
                written.incrementAndGet();
            }
        });
        assertThatThrownBy(() -> upgrade("--apply")).hasMessageContaining("10.0.0.7:2552 of [shop]");
        assertThat(upgrade("--ignore", "10.0.0.7:2552")).contains("can be upgraded");
        assertThat(cql.execute(oldRead.bind("Cart|a")).one()).isNotNull();

        assertThat(upgrade("--apply", "--ignore", "10.0.0.7:2552")).contains("now has the fast fence");

        long atUpgrade = written.get();
        await().until(() -> written.get() > atUpgrade + 1 || writer.isDone());
        isDone.set(true);
        writer.join();
        append(recovered(), written.get() + 1);
        List<Long> replayed = new ArrayList<>();
        CassandraKeyspaceStore.of(node)
                .openJournal("Cart|a")
                .acquireFenceAndReplay(1, Long.MAX_VALUE, entry -> replayed.add(entry.sequenceNr()))
                .join();
        assertThat(replayed)
                .isEqualTo(LongStream.rangeClosed(1, written.get() + 1).boxed().toList());
        assertThat(cql.execute("SELECT write_first FROM " + keyspace + ".event").all())
                .filteredOn(row -> !row.isNull(0))
                .hasSize(1);
        assertThatThrownBy(() -> cql.execute(oldRead.bind("Cart|a"))).isInstanceOf(InvalidQueryException.class);
        assertThat(upgrade("--apply")).contains("already has");
    }

    @Test
    @Tag("slow")
    void an_interrupted_upgrade_allows_no_provisional_write_and_can_be_repeated() throws Exception {
        append(recovered(), 1);
        assertThatThrownBy(() -> upgrade("--apply")).hasMessageContaining("no record of running members");
        upgrade("--apply", "--no-old-nodes");
        cql.execute("UPDATE " + keyspace + ".store SET version = 2 WHERE name = 'muster' IF EXISTS");

        append(recovered(), 2);

        assertThat(cql.execute("SELECT write_first FROM " + keyspace + ".event").all())
                .hasSize(2)
                .allMatch(row -> row.isNull(0));
        assertThat(upgrade("--apply", "--no-old-nodes")).contains("now has the fast fence");
    }

    @Test
    @Tag("slow")
    void emptied_tables_of_version_2_keep_their_version() throws Exception {
        cql.execute("DELETE FROM " + keyspace + ".store WHERE name = 'muster' IF EXISTS");
        SchemaCommand.run(List.of("--apply", "--servers", TestCassandra.server().address(), "--keyspace", keyspace));

        append(recovered(), 1);

        assertThat(cql.execute("SELECT version FROM " + keyspace + ".store WHERE name = 'muster'")
                        .one()
                        .getInt(0))
                .isEqualTo(2);
        assertThat(upgrade("--apply", "--no-old-nodes")).contains("now has the fast fence");
        append(recovered(), 2);
    }

    @Test
    @Tag("slow")
    void a_table_without_read_repair_is_refused() {
        cql.execute(CassandraSchema.withSchemaTimeout("ALTER TABLE " + keyspace + ".event WITH read_repair = 'NONE'"));

        assertThatThrownBy(() -> upgrade("--apply")).hasMessageContaining("read_repair = 'BLOCKING'");
        assertThat(CassandraStore.inspect(node.settings().config()).risks())
                .anyMatch(risk -> risk.description().contains("read_repair"));
    }

    private String upgrade(String... options) throws InterruptedException {
        List<String> arguments =
                new ArrayList<>(List.of("--servers", TestCassandra.server().address(), "--keyspace", keyspace));
        arguments.addAll(List.of(options));
        return KeyspaceUpgrade.run(arguments);
    }

    private Journal recovered() {
        Journal journal = CassandraKeyspaceStore.of(node).openJournal("Cart|a");
        journal.acquireFence(1).join();
        return journal;
    }

    private static void append(Journal journal, long sequenceNr) {
        journal.append(List.of(new JournalEntry(sequenceNr, "event", 1, "writer")))
                .join();
    }
}
