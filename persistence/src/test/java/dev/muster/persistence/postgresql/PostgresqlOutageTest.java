package dev.muster.persistence.postgresql;

import static dev.muster.persistence.postgresql.StoreClient.eventually;
import static dev.muster.persistence.postgresql.StoreClient.failureOf;
import static dev.muster.persistence.postgresql.StoreClient.get;
import static dev.muster.persistence.postgresql.StoreClient.sql;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.membership.store.StateFence;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.health.StoreFault;
import dev.muster.persistence.postgresql.connection.PostgresqlSchema;
import dev.muster.persistence.postgresql.connection.PostgresqlSettings;
import dev.muster.persistence.postgresql.connection.StartupCheck;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.postgresql.PgBouncer;
import dev.muster.postgresql.PostgresqlServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kills, freezes, replaces and restores the server under a running store. */
@Tag("real-time")
class PostgresqlOutageTest {
    private static final String WAITING_FOR_STANDBY = " FROM pg_stat_activity WHERE wait_event = 'SyncRep'";

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private PostgresqlServer primary;

    @BeforeEach
    void start() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        primary = closeLater(PostgresqlServer.start());
    }

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @Test
    void a_killed_server_that_restarts_within_the_timeout_fails_no_write() {
        StoreClient node = closeLater(new StoreClient(primary.url(), "timeout = 50s"));
        WriteLoad load = closeLater(new WriteLoad(node));

        for (int i = 0; i < 2; i++) {
            load.awaitWrites(200);
            primary.kill();
            eventually().until(() -> node.fault().isPresent());
            primary.restart();
        }
        load.awaitWrites(200);

        load.verify();
        assertThat(load.failedWrites()).isZero();
        eventually().until(() -> node.fault().isEmpty());
    }

    @Test
    void writes_continue_on_a_promoted_synchronous_standby() {
        PostgresqlServer standby = closeLater(primary.startStandby(true));
        String url = PostgresqlServer.multiHostUrl("postgres", standby, primary);
        StoreClient node = closeLater(new StoreClient(url.replace("&targetServerType=primary", "")));
        WriteLoad load = closeLater(new WriteLoad(node));
        load.awaitWrites(200);

        primary.kill();
        standby.promote();
        load.awaitWrites(200);

        load.verify();
        eventually().until(() -> node.fault().isEmpty());
    }

    @Test
    @Tag("slow")
    void finds_the_primary_behind_a_pooler_that_still_announces_a_standby() {
        PgBouncer.unavailableReason().ifPresent(Assumptions::abort);
        PostgresqlServer promoted = closeLater(primary.startStandby(false));
        PostgresqlServer standby = closeLater(primary.startStandby(false));
        PgBouncer first = closeLater(PgBouncer.start(standby));
        PgBouncer second = closeLater(PgBouncer.start(promoted));
        sql(second.url("postgres"), "SELECT 1");
        promoted.promote();

        StoreClient node = closeLater(new StoreClient(listBefore(first.port(), second.url("postgres"))));

        get(node.append(node.own("A|1"), 1, "a"));
    }

    @Test
    @Tag("slow")
    void a_silent_host_delays_only_the_first_connection_to_a_later_one() throws IOException {
        ServerSocket silent = closeLater(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
        String url = listBefore(silent.getLocalPort(), primary.url());

        StartupCheck.run(PostgresqlSettings.from(StoreClient.config(url, "timeout = 3s"), null));
        StoreClient node = closeLater(new StoreClient(url, "timeout = 3s"));

        get(node.append(node.own("A|1"), 1, "a"));
    }

    @Test
    @Tag("slow")
    void a_frozen_primary_costs_one_timeout_for_all_connections() {
        PostgresqlServer standby = closeLater(primary.startStandby(true));
        StoreClient node = closeLater(
                new StoreClient(PostgresqlServer.multiHostUrl("postgres", primary, standby), "timeout = 6s"));
        WriteLoad load = closeLater(new WriteLoad(node));
        load.awaitWrites(200);
        EntityJournal idle = node.own("Idle|1");
        get(idle.deleteTo(1));

        primary.pause();
        standby.promote();
        eventually().until(() -> load.failedWrites() > 0);
        load.awaitWrites(200);

        get(idle.deleteTo(2));
        load.verify();
        eventually().until(() -> node.fault().isEmpty());
    }

    @Test
    @Tag("slow")
    void an_absent_standby_stops_acknowledgments_without_piling_up_backends() {
        PostgresqlServer standby = closeLater(primary.startStandby(true));
        StoreClient node = closeLater(new StoreClient(primary.url(), "timeout = 2s"));
        WriteLoad load = closeLater(new WriteLoad(node));
        load.awaitWrites(50);
        EntityJournal journal = node.own("A|1");

        standby.stop();
        for (int i = 0; i < 4; i++) {
            assertThat(failureOf(node.append(journal, 1, "a"))).hasStackTraceContaining("PostgreSQL");
        }

        assertThat(sql(primary.url(), "SELECT count(*)" + WAITING_FOR_STANDBY)).isBetween(1L, 5L);
        eventually().until(() -> node.fault().orElseThrow().sentence().contains("synchronous standby"));
        standby.restart();
        load.awaitWrites(50);
        load.verify();
        eventually().until(() -> node.fault().isEmpty());
    }

    @Test
    @Tag("slow")
    void a_canceled_wait_for_the_standby_is_not_acknowledged_even_if_warnings_are_off() {
        primary.execute("ALTER DATABASE postgres SET client_min_messages = error");
        PostgresqlServer standby = closeLater(primary.startStandby(true));
        StoreClient node = closeLater(new StoreClient(primary.url(), "timeout = 50s"));
        StateFence fence = node.ownState("A|1");
        long revision = 0;
        while (sql(primary.url(), "SELECT count(*) FROM muster.writer") < 3) { // Until both writers have connected.
            get(node.writeState("A|1", fence, ++revision, "before"));
        }
        standby.stop();
        CompletableFuture<?> write = node.writeState("A|1", fence, revision + 1, "a");

        String cancel = "SELECT count(pg_cancel_backend(pid))" + WAITING_FOR_STANDBY;
        for (int i = 0; i < 3; i++) {
            eventually().until(() -> write.isDone() || sql(primary.url(), cancel) > 0);
        }

        assertThat(write).isNotDone();
        standby.restart();
        get(write);
        assertThat(node.recoverState("A|1")).isEqualTo("a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void a_promoted_stale_replica_stops_the_store(boolean isBehindPgBouncer) {
        if (isBehindPgBouncer) {
            PgBouncer.unavailableReason().ifPresent(Assumptions::abort);
        }
        PostgresqlServer replica = closeLater(primary.startStandby(true));
        PgBouncer bouncer = isBehindPgBouncer ? closeLater(PgBouncer.start(primary)) : null;
        StoreClient node = closeLater(new StoreClient(
                isBehindPgBouncer
                        ? bouncer.url("postgres")
                        : PostgresqlServer.multiHostUrl("postgres", primary, replica)));
        EntityJournal journal = node.own("A|1");
        get(node.append(journal, 1, "kept"));
        EventOffset kept = get(node.read("A", EventOffset.START, 1)).get(0).offset();
        replica.stop();
        primary.execute("ALTER SYSTEM SET synchronous_standby_names = ''");
        primary.execute("SELECT pg_reload_conf()");
        get(node.append(journal, 2, "lost"));
        EventOffset lost = get(node.read("A", kept, 1)).get(0).offset();

        primary.pause();
        replica.restart();
        replica.promote();
        if (isBehindPgBouncer) {
            bouncer.retarget(replica);
        }
        primary.kill();

        assertThat(failureOf(node.store.journalOf("A|1").acquireFence(0))).hasMessageContaining("has lost writes");
        assertThat(node.fault().map(StoreFault::kind)).contains(StoreFault.Kind.DAMAGED);
        assertThat(failureOf(node.append(journal, 3, "more"))).hasMessageContaining("has lost writes");
        assertThat(failureOf(node.store.states().readRevision("B|1"))).hasMessageContaining("has lost writes");
        assertThat(failureOf(node.read("A", EventOffset.START, 1))).hasMessageContaining("has lost writes");

        await().atMost(Duration.ofMinutes(1))
                .until(() -> PostgresqlStore.of(node.system)
                        .database()
                        .whenWritesLost()
                        .toCompletableFuture()
                        .isDone());
        try (StoreClient unaware = new StoreClient(replica.url())) {
            assertThat(failureOf(unaware.store.states().readRevision("B|1")))
                    .hasMessageContaining("muster ctl restored");
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> PostgresqlStore.of(unaware.system)
                            .database()
                            .whenWritesLost()
                            .toCompletableFuture()
                            .isDone());
        }
        replica.execute("DELETE FROM muster.detected_loss");

        StoreClient restarted = closeLater(new StoreClient(replica.url()));
        assertThat(failureOf(restarted.read("A", lost, 1))).hasMessageContaining("ahead of the store");
        get(restarted.append(restarted.own("A|1"), 2, "new"));
        assertThat(get(restarted.read("A", kept, 1)).get(0).event()).isEqualTo("new");
        assertThat(failureOf(restarted.read("A", lost, 1))).hasMessageContaining("ahead of the store");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void a_pooler_that_leads_to_a_lagging_standby_causes_no_loss_and_no_stale_read(boolean isUpgraded) {
        PgBouncer.unavailableReason().ifPresent(Assumptions::abort);
        primary.execute(isUpgraded ? PostgresqlSchema.completeScript("muster") : PostgresqlSchema.script("muster"));
        PostgresqlServer standby = closeLater(primary.startStandby(true));
        PgBouncer bouncer = closeLater(PgBouncer.start(primary));
        StoreClient node = closeLater(new StoreClient(bouncer.url("postgres"), "timeout = 50s", "create-schema = off"));
        standby.execute("SELECT pg_wal_replay_pause()");
        eventually().until(() -> sql(standby.url(), "SELECT (pg_get_wal_replay_pause_state() = 'paused')::int") == 1);
        get(node.writeState("S|1", node.ownState("S|1"), 1, "a"));
        for (int i = 0; i < 10; i++) { // Connects both readers.
            get(node.store.states().readRevision("S|1"));
        }

        bouncer.retarget(standby);
        primary.kill();
        var revision = node.store.states().readRevision("S|1");
        var recovery = node.store.states().acquireFence("S|1");
        eventually().until(() -> node.fault().isPresent());

        assertThat(node.fault().map(StoreFault::kind)).contains(StoreFault.Kind.UNAVAILABLE);
        standby.promote();
        assertThat(get(revision)).isEqualTo(1);
        assertThat(get(recovery).fence().revision()).isEqualTo(1);
        eventually().until(() -> node.fault().isEmpty());
    }

    @Test
    @Tag("slow")
    void a_pooler_that_leads_to_another_store_causes_no_loss() {
        PgBouncer.unavailableReason().ifPresent(Assumptions::abort);
        PostgresqlServer other = closeLater(primary.startStandby(false));
        other.promote();
        other.execute(PostgresqlSchema.completeScript("muster"));
        PgBouncer bouncer = closeLater(PgBouncer.start(primary));
        StoreClient node = closeLater(new StoreClient(bouncer.url("postgres")));
        node.own("A|1");

        bouncer.retarget(other);

        assertThat(failureOf(node.store.journalOf("A|1").acquireFence(0))).hasMessageContaining("another store");
        bouncer.retarget(primary);
        eventually().until(() -> node.fault().isEmpty());
        assertThat(sql(other.url(), "SELECT count(*) FROM muster.detected_loss"))
                .isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"off", "local"})
    @Tag("slow")
    void commits_wait_for_the_standby_after_a_reload_has_lowered_synchronous_commit(String level) {
        PostgresqlServer standby = closeLater(primary.startStandby(true));
        StoreClient node = closeLater(new StoreClient(primary.url(), "timeout = 50s"));
        StateFence fence = node.ownState("S|1");
        get(node.writeState("S|1", fence, 1, "a"));
        primary.execute("ALTER SYSTEM SET synchronous_commit = " + level);
        primary.execute("SELECT pg_reload_conf()");
        standby.stop();

        CompletableFuture<?> write = node.writeState("S|1", fence, 2, "b");
        eventually().until(() -> write.isDone() || sql(primary.url(), "SELECT count(*)" + WAITING_FOR_STANDBY) > 0);

        assertThat(write).isNotDone();
        standby.restart();
        get(write);
    }

    @Test
    @Tag("slow")
    void no_write_is_acknowledged_after_a_reload_has_turned_off_fsync() {
        StoreClient node = closeLater(new StoreClient(primary.url()));
        StateFence fence = node.ownState("S|1");
        get(node.writeState("S|1", fence, 1, "a"));

        primary.execute("ALTER SYSTEM SET fsync = off");
        primary.execute("SELECT pg_reload_conf()");
        eventually().until(() -> node.fault().isPresent());

        assertThat(failureOf(node.writeState("S|1", fence, 2, "b"))).hasStackTraceContaining("fsync is off");
    }

    @Test
    @Tag("slow")
    void offsets_continue_after_a_dump_is_restored_on_another_server() {
        EventOffset offset;
        try (StoreClient node = new StoreClient(primary.url())) {
            EntityJournal journal = node.own("A|1");
            get(node.append(journal, 1, "a"));
            offset = get(node.read("A", EventOffset.START, 1)).get(0).offset();
            get(node.append(journal, 2, "b"));
        }

        String url = TestPostgresql.server().restore(primary.dump("postgres"), "restored_" + primary.port());
        StoreClient node = closeLater(new StoreClient(url));
        get(node.append(node.own("A|1"), 3, "c"));
        get(node.append(node.own("A|2"), 1, "d"));

        assertThat(get(node.read("A", offset, 3)))
                .extracting(EntityEvent::event)
                .containsExactly("b", "c", "d");
    }

    @Test
    @Tag("slow")
    void tls_accepts_only_the_right_certificate_authority() {
        String url = primary.url() + "&sslmode=verify-full&sslrootcert=";
        String trusting = url + primary.enableTls();
        String mistrusting = url + closeLater(PostgresqlServer.start()).enableTls();

        StoreClient node = closeLater(new StoreClient(trusting));
        get(node.append(node.own("A|1"), 1, "a"));

        assertThat(
                        sql(
                                primary.url(),
                                "SELECT count(*) FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE ssl AND application_name = 'muster'"))
                .isPositive();
        assertThatThrownBy(() -> StartupCheck.run(PostgresqlSettings.from(StoreClient.config(mistrusting), null)))
                .hasMessageContaining("SSL error")
                .hasMessageNotContaining(primary.password());
    }

    @Test
    @Tag("slow")
    void a_server_without_fsync_is_refused() {
        primary.execute("ALTER SYSTEM SET fsync = off");
        primary.restart();

        assertThatThrownBy(() -> StartupCheck.run(PostgresqlSettings.from(StoreClient.config(primary.url()), null)))
                .hasMessageContaining("fsync is off");
    }

    @Test
    @Tag("slow")
    void two_nodes_share_one_server_connection_of_pgbouncer() {
        PgBouncer.unavailableReason().ifPresent(Assumptions::abort);
        String url = closeLater(PgBouncer.start(primary, "default_pool_size=1")).url("postgres");
        WriteLoad load = closeLater(new WriteLoad(closeLater(new StoreClient(url)), closeLater(new StoreClient(url))));

        load.awaitWrites(300);
        primary.kill();
        primary.restart();
        load.awaitWrites(300);

        load.verify();
    }

    private static String listBefore(int port, String url) {
        return url.replaceFirst("//", "//127.0.0.1:" + port + ",");
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }
}
