package dev.muster.persistence.cassandra;

import static dev.muster.persistence.StoreWriter.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.datastax.oss.driver.api.core.cql.Row;
import com.typesafe.config.Config;
import dev.muster.membership.store.AcquiredState;
import dev.muster.membership.store.StateFence;
import dev.muster.persistence.ChangeLogContract;
import dev.muster.persistence.FencedException;
import dev.muster.persistence.StoreWriter;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.persistence.view.ChangeLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorSystem;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("real-time")
class CassandraChangeLogTest extends ChangeLogContract {
    @Override
    protected Config config() {
        return TestCassandra.keyspace("changes");
    }

    @Override
    protected Config configOfAnotherStore() {
        return TestCassandra.keyspace("other_changes");
    }

    @Override
    protected DatabaseStore storeOf(ActorSystem system) {
        return CassandraKeyspaceStore.of(system);
    }

    @Test
    void waits_for_an_announced_write_and_reports_it_although_its_writer_dies() {
        Follower follower = follow(IdSource.STATES, begin(IdSource.STATES));
        announceAndDie(id("a"));

        CompletableFuture<ChangeLog.Batch> batch = nextChanges(follower.feed);
        Awaitility.await().during(Duration.ofSeconds(4)).until(() -> !batch.isDone());
        writeUnannounced(id("a"));

        assertThat(await(batch).changes()).singleElement().matches(change -> change.version() == 1);
    }

    @Test
    void locks_out_a_writer_that_has_died_after_its_announcement() {
        Follower follower = follow(IdSource.STATES, begin(IdSource.STATES));
        StateFence held = announceAndDie(id("a"));

        follower.awaitVersions(Map.of("b", write(IdSource.STATES, id("b"))));

        assertThat(follower.versions()).containsOnlyKeys("b");
        assertThatThrownBy(() -> await(store.writeState(id("a"), held, 1, "late")))
                .hasCauseInstanceOf(FencedException.class);
    }

    @Test
    void reports_a_write_that_was_delayed_since_before_the_registration() {
        await(store.acquireState(id("a")));
        CompletableFuture<Boolean> isSent = new CompletableFuture<>();
        CompletableFuture<Boolean> isStored = new CompletableFuture<>();
        CompletableFuture<?> write = newIndex().announceAndWrite(id("a"), 1, 1, () -> {
            isSent.complete(true);
            return isStored;
        });
        await(isSent);
        Follower follower = follow(IdSource.STATES, begin(IdSource.STATES));

        writeUnannounced(id("a"));
        isStored.complete(true);
        await(write);

        follower.awaitVersions(Map.of("a", 1L));
    }

    @Test
    void reports_the_write_of_an_earlier_release_at_the_next_recovery() {
        Follower follower = follow(IdSource.STATES, begin(IdSource.STATES));
        await(store.acquireState(id("a")));
        writeUnannounced(id("a"));

        await(store.acquireState(id("a")));

        follower.awaitVersions(Map.of("a", 1L));
    }

    @Test
    void indexes_only_followed_types_and_lets_their_entries_expire() {
        String offset = begin(IdSource.STATES);
        write(IdSource.STATES, type + "x|a");
        write(IdSource.STATES, id("a"));

        List<Row> entries = await(session().queryAllRows("SELECT entity_type, TTL(last_nr) FROM ${keyspace}.news"));

        assertThat(entries)
                .filteredOn(row -> row.getString(0).startsWith(StateIndex.keyOf(type)))
                .isNotEmpty()
                .allSatisfy(row -> {
                    assertThat(row.getString(0)).isEqualTo(StateIndex.keyOf(type));
                    assertThat(Duration.ofSeconds(row.getInt(1))).isBetween(Duration.ofHours(24), Duration.ofHours(26));
                });
        StateFeed.Offset start = StateFeed.Offset.parse(offset);
        assertRejected(IdSource.STATES, new StateFeed.Offset(start.second() - 86_400, start.registration()).text());
    }

    @Test
    void replays_the_events_on_both_sides_of_a_missing_one_once() {
        StoreWriter writer = new StoreWriter(store, id("a"));
        writer.write(4);
        writer.write(1); // A last write that lacks a row has not been committed.
        await(session()
                .execute(
                        "DELETE FROM ${keyspace}.event USING TIMESTAMP " + Erasure.TIMESTAMP_MICROS
                                + " WHERE persistence_id = ? AND part_nr = 0 AND sequence_nr = 2",
                        id("a")));
        List<Long> replayed = new ArrayList<>();

        try (StoreReader reader = store.openReader()) {
            reader.replay(id("a"), 1, Long.MAX_VALUE, event -> replayed.add(event.sequenceNr()));
        }

        assertThat(replayed).containsExactly(1L, 3L, 4L, 5L);
    }

    private static CompletableFuture<ChangeLog.Batch> nextChanges(ChangeLog.Feed feed) {
        return feed.next()
                .thenCompose(batch ->
                        batch.changes().isEmpty() ? nextChanges(feed) : CompletableFuture.completedFuture(batch));
    }

    private StateFence announceAndDie(String persistenceId) {
        AcquiredState held = await(store.acquireState(persistenceId));
        CompletableFuture<Boolean> isAnnounced = new CompletableFuture<>();
        CompletableFuture<?> unused = newIndex()
                .announceAndWrite(persistenceId, held.fence().epoch(), 1, () -> {
                    isAnnounced.complete(true);
                    return new CompletableFuture<>();
                });
        await(isAnnounced);
        return held.fence();
    }

    /** Stores revision 1 under the first epoch. */
    private void writeUnannounced(String persistenceId) {
        assertThat(await(session()
                                .execute(
                                        "UPDATE ${keyspace}.state SET revision = 1, timestamp = 1"
                                                + " WHERE persistence_id = ? IF owner_epoch = 1",
                                        persistenceId))
                        .wasApplied())
                .isTrue();
    }

    private StateIndex newIndex() {
        return new StateIndex(session(), StoreClock.of(followingSystem));
    }

    private CassandraSession session() {
        return CassandraSession.of(followingSystem);
    }
}
