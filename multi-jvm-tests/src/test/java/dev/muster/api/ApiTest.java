package dev.muster.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Guards the public API against accidental change: each module's {@code api.txt} must list exactly its present
 * signatures. That includes the components of records and the permitted classes of sealed types.
 */
class ApiTest {
    private static final String UPDATE_PROPERTY = "api.update";

    private static final SortedSet<String> API = PublicApi.of(List.of(
            "dev.muster.membership",
            "dev.muster.sharding",
            "dev.muster.crdt",
            "dev.muster.persistence",
            "dev.muster.runtime",
            "dev.muster.runtime.api.Api",
            "dev.muster.runtime.api.ApiCall",
            "dev.muster.runtime.api.Caller",
            "dev.muster.runtime.consumer.ConsumerKit",
            "dev.muster.runtime.consumer.ConsumerStatus",
            "dev.muster.runtime.consumer.EntityErasure",
            "dev.muster.runtime.consumer.EventConsumer",
            "dev.muster.runtime.consumer.EventRef",
            "dev.muster.runtime.consumer.Sender",
            "dev.muster.runtime.consumer.SkippedEvent",
            "dev.muster.runtime.consumer.Sql",
            "dev.muster.runtime.consumer.StalledShare",
            "dev.muster.runtime.coordination.Cell",
            "dev.muster.runtime.coordination.Cells",
            "dev.muster.runtime.coordination.Leadership",
            "dev.muster.runtime.coordination.Lock",
            "dev.muster.runtime.coordination.Locks",
            "dev.muster.runtime.coordination.NotAcquired",
            "dev.muster.runtime.coordination.Semaphore",
            "dev.muster.runtime.coordination.Term",
            "dev.muster.runtime.health.Metric",
            "dev.muster.runtime.health.Readiness",
            "dev.muster.runtime.source.DeadLetter",
            "dev.muster.runtime.source.DeadLetters",
            "dev.muster.runtime.source.LogBatch",
            "dev.muster.runtime.source.LogReader",
            "dev.muster.runtime.source.LogRecord",
            "dev.muster.runtime.source.PartitionStatus",
            "dev.muster.runtime.source.PartitionedLog",
            "dev.muster.runtime.source.PositionLost",
            "dev.muster.runtime.source.Source",
            "dev.muster.runtime.source.SourceLog",
            "dev.muster.runtime.source.SourceStatus",
            "dev.muster.runtime.source.Start",
            "dev.muster.runtime.source.TestLog",
            "dev.muster.runtime.source.UnreadableRecord",
            "dev.muster.runtime.timeline",
            "dev.muster.runtime.web.AsyncHandler",
            "dev.muster.runtime.web.EventStream",
            "dev.muster.runtime.web.EventsHandler",
            "dev.muster.runtime.web.Exchange",
            "dev.muster.runtime.web.Handler",
            "dev.muster.runtime.web.HttpProblem",
            "dev.muster.runtime.web.Json",
            "dev.muster.runtime.web.PresenceJson",
            "dev.muster.runtime.web.Routes",
            "dev.muster.runtime.web.ServerSentEvents",
            "dev.muster.runtime.web.WebRequest",
            "dev.muster.runtime.web.WebResponse",
            "dev.muster.client",
            "dev.muster.kafka",
            "dev.muster.micrometer",
            "dev.muster.spring.Entities",
            "dev.muster.spring.EntityComponent",
            "dev.muster.spring.IdempotentCall",
            "dev.muster.spring.MusterRequests",
            "dev.muster.spring.NodeCustomizer",
            "dev.muster.spring.RequestContextResolver",
            "dev.muster.spring.test.AutoConfigureTestNode",
            "dev.muster.spring.test.MusterTest",
            "dev.muster.faults",
            "dev.muster.testkit",
            "dev.muster.testkit.history",
            "dev.muster.testkit.process.CallTimeoutException",
            "dev.muster.testkit.process.ProcessGoneException",
            "dev.muster.testkit.process.ProcessPausedException",
            "dev.muster.testkit.process.RemoteCallException"));

    @ParameterizedTest
    @CsvSource({
        "membership, membership",
        "entity-api, sharding",
        "crdt, crdt",
        "persistence, persistence",
        "runtime, runtime",
        "integrations/client, client",
        "integrations/kafka, kafka",
        "integrations/micrometer, micrometer",
        "integrations/spring, spring",
        "test-support/faults, faults",
        "multi-jvm-tests, testkit"
    })
    void public_api_matches_api_txt(String module, String name) throws IOException {
        ApiFile file = new ApiFile(Path.of("..", module, "api.txt"));
        List<String> present = API.stream()
                .filter(line -> line.startsWith("dev.muster." + name + "."))
                .toList();

        if (Boolean.getBoolean(UPDATE_PROPERTY)) {
            file.update(present);
        }
        file.check(present);
    }

    /** Only the names of these classes are promised, so {@code api.txt} does not list their members. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "dev.muster.membership.downing.Replay",
                "dev.muster.membership.internal.MusterDowning",
                "dev.muster.membership.internal.SwimFailureDetector",
                "dev.muster.membership.lease.MusterDowning",
                "dev.muster.membership.swim.SwimFailureDetector",
                "dev.muster.persistence.cassandra.CassandraEventLog",
                "dev.muster.persistence.cassandra.CassandraJournal",
                "dev.muster.persistence.cassandra.CassandraSnapshotStore",
                "dev.muster.persistence.cassandra.CassandraStateStore",
                "dev.muster.persistence.ctl.StoreCtl",
                "dev.muster.persistence.postgresql.PostgresqlEventLog",
                "dev.muster.persistence.postgresql.PostgresqlJournal",
                "dev.muster.persistence.postgresql.PostgresqlSnapshotStore",
                "dev.muster.persistence.postgresql.PostgresqlStateStore",
                "dev.muster.persistence.sqlite.SqliteEventLog",
                "dev.muster.persistence.sqlite.SqliteJournal",
                "dev.muster.persistence.sqlite.SqliteSnapshotStore",
                "dev.muster.persistence.sqlite.SqliteStateStore",
                "dev.muster.sharding.threads.CoalescingExecutorConfigurator"
            })
    void a_class_that_settings_or_commands_name_keeps_its_name(String name) throws ClassNotFoundException {
        assertThat(Class.forName(name, false, getClass().getClassLoader())).isPublic();
    }

    @Test
    void a_changed_signature_produces_a_different_line() {
        assertThat(API)
                .contains(
                        "dev.muster.membership.NodeId: final record dev.muster.membership.NodeId",
                        "dev.muster.membership.NodeId: String host()",
                        "dev.muster.sharding.Entity: protected final String id()");
    }
}
