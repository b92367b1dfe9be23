package dev.muster.persistence.postgresql;

import static dev.muster.persistence.StoreWriter.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.persistence.ChangeLogContract;
import dev.muster.persistence.PluginFixture;
import dev.muster.persistence.reading.StoreReader.IdSource;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.persistence.view.ChangeLog;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorSystem;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("real-time")
class PostgresqlChangeLogTest extends ChangeLogContract {
    private String url;

    @Override
    protected Config config() {
        url = TestPostgresql.server().createDatabase();
        return TestPostgresql.on(url);
    }

    @Override
    protected Config configOfAnotherStore() {
        return TestPostgresql.on(url)
                .withValue("muster.persistence.postgresql.schema", ConfigValueFactory.fromAnyRef("other"));
    }

    @Override
    protected DatabaseStore storeOf(ActorSystem system) {
        return PostgresqlStore.of(system);
    }

    @Test
    void begin_waits_for_a_write_that_has_missed_the_registration() {
        assertBeginWaitsForWriter(log);
    }

    @Test
    void begin_also_waits_if_the_role_may_not_read_pg_locks() {
        write(IdSource.STATES, id("first"));
        String role = "restricted_" + type.toLowerCase(Locale.ROOT);
        try (SqlClient client = new SqlClient(url)) {
            client.run("CREATE ROLE " + role + "; GRANT USAGE ON SCHEMA muster TO " + role
                    + "; GRANT ALL ON ALL TABLES IN SCHEMA muster TO " + role
                    + "; REVOKE SELECT ON pg_locks FROM PUBLIC");
        }
        ActorSystem restricted = PluginFixture.start(TestPostgresql.on(url + "&options=-c%20role%3D" + role));
        try {
            assertBeginWaitsForWriter(storeOf(restricted).changeLog());
        } finally {
            PluginFixture.stop(restricted);
        }
    }

    private void assertBeginWaitsForWriter(ChangeLog changes) {
        write(IdSource.STATES, id("a"));
        try (SqlClient writer = new SqlClient(url);
                SqlClient observer = new SqlClient(url)) {
            writer.run("BEGIN");
            writer.run("UPDATE muster.state SET revision = 2 WHERE id = '" + id("a") + "'");

            CompletableFuture<String> begun = changes.begin(type, IdSource.STATES);
            Awaitility.await()
                    .atMost(Duration.ofSeconds(20))
                    .until(() -> observer.number("SELECT count(*) FROM muster.state_log" + whereType()) > 0);
            Awaitility.await().during(Duration.ofMillis(500)).until(() -> !begun.isDone());
            writer.run("COMMIT");

            assertThat(await(begun)).isNotEmpty();
        }
    }

    @Test
    void prunes_changes_after_an_hour_and_rejects_the_offsets_before_them() {
        String start = begin(IdSource.STATES);
        Follower follower = follow(IdSource.STATES, start);
        follower.awaitVersions(Map.of("a", write(IdSource.STATES, id("a"))));
        String idleOffset = follower.offset;
        try (SqlClient client = new SqlClient(url)) {
            client.run("UPDATE muster.state_log SET stored_at = stored_at - interval '61 minutes'" + whereType());
            await(log.prune(Set.of(type)));
            follower.awaitVersions(Map.of("b", write(IdSource.STATES, id("b"))));
            await(log.prune(Set.of(type)));

            assertThat(client.number("SELECT count(*) FROM muster.state_log" + whereType()))
                    .isEqualTo(1);
        }
        assertRejected(IdSource.STATES, start);
        follow(IdSource.STATES, idleOffset).awaitVersions(Map.of("b", 1L));
    }

    @Test
    void removes_the_changes_of_a_type_that_is_no_longer_followed() {
        follow(IdSource.STATES, begin(IdSource.STATES)).awaitVersions(Map.of("a", write(IdSource.STATES, id("a"))));

        await(log.prune(Set.of()));
        write(IdSource.STATES, id("b"));

        try (SqlClient client = new SqlClient(url)) {
            client.advanceLog();
            assertThat(client.number("SELECT count(*) FROM muster.state_log" + whereType()))
                    .isZero();
        }
    }

    @Test
    void rejects_an_offset_whose_position_was_lost_or_assigned_again() {
        Follower follower = follow(IdSource.STATES, begin(IdSource.STATES));
        follower.awaitVersions(Map.of("a", write(IdSource.STATES, id("a"))));
        follower.feed.cancel();
        try (SqlClient client = new SqlClient(url)) {
            client.run("UPDATE muster.state_log SET mark = mark + 1" + whereType() + " AND revision > 0");
            assertRejected(IdSource.STATES, follower.offset);

            client.run("DELETE FROM muster.state_log" + whereType() + " AND revision > 0");
            assertRejected(IdSource.STATES, follower.offset);

            write(IdSource.STATES, id("b"));
            client.advanceLog();
            assertRejected(IdSource.STATES, follower.offset);
        }
    }

    @Test
    void names_the_setting_if_the_event_log_is_turned_off() {
        ActorSystem system =
                PluginFixture.start(ConfigFactory.parseString("muster.persistence.postgresql.journal.event-log = null")
                        .withFallback(TestPostgresql.on(url)));
        try {
            assertThatThrownBy(() -> await(storeOf(system).changeLog().begin(type, IdSource.JOURNALS)))
                    .hasMessageContaining("Restore the default of muster.persistence.postgresql.journal.event-log");
        } finally {
            PluginFixture.stop(system);
        }
    }

    private String whereType() {
        return " WHERE type = '" + type + "'";
    }
}
