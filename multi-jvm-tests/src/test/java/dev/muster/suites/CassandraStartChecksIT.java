package dev.muster.suites;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.datastax.oss.driver.api.core.CqlSession;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the startup checks also work on Cassandra. The {@code runtime} module tests each of them on SQLite. */
@Tag("slow")
class CassandraStartChecksIT {
    private static final EntitySettings PATIENT = EntitySettings.defaults().withAskTimeout(Duration.ofSeconds(60));

    static final class Alarm extends EventSourcedEntity<Alarm, Integer, Alarm.Rung> {
        record Rung() {}

        record Wind() implements Request<Alarm, Void> {}

        record Ring() implements Request<Alarm, Void> {}

        Alarm() {
            super(0);
            on(
                    Wind.class,
                    wind -> persist()
                            .remind("ring", Duration.ofDays(30), new Ring())
                            .thenDone());
            on(Ring.class, ring -> persist(new Rung()).thenDone());
        }

        @Override
        protected Integer apply(Integer count, Rung rung) {
            return count + 1;
        }
    }

    static final class Approval extends Workflow<Approval, Approval.Plan> {
        record Plan() {}

        record Approve() implements Request<Approval, Void> {}

        Approval() {
            waitFor("approval", Approve.class);
        }
    }

    @Wire("Alarm")
    static final class QuietAlarm extends EventSourcedEntity<QuietAlarm, Integer, QuietAlarm.Muted> {
        record Muted() {}

        record Mute() implements Request<QuietAlarm, Void> {}

        record Erase() implements Request<QuietAlarm, Void> {}

        QuietAlarm() {
            super(0);
            upcast(Alarm.Rung.class, rung -> new Muted());
            on(Mute.class, mute -> persist(new Muted()).thenDone());
            on(Erase.class, erase -> forget().thenDone());
        }

        @Override
        protected Integer apply(Integer count, Muted muted) {
            return count;
        }
    }

    @BeforeAll
    static void start() throws IOException, InterruptedException {
        OnCassandra.requireServer();
        OnCassandra.reachedAt(SharedCassandraServer.findOrStart().address());
    }

    @Test
    void a_start_that_would_strand_stored_data_is_rejected() {
        try (Node node = both(8).start()) {
            node.entity(Approval.class, "a").await(Approval.start(new Approval.Plan()));
            for (int id = 0; id < 20; id++) {
                node.entity(Alarm.class, "alarm-" + id).await(new Alarm.Wind());
            }
        }

        assertRefused(node(8).entity(Alarm.class, Alarm::new), "the workflow Approval [a] is still running");
        assertRefused(node(8).entity(Approval.class, Approval::new), "has the pending reminder [ring]");
        assertRefused(both(4), "muster.shards = 8, but this node has 4");

        try (CqlSession session = OnCassandra.connect()) {
            session.execute("DELETE FROM start_checks.state WHERE persistence_id = 'muster settings|'");
        }
        assertRefused(both(4), "muster.shards = 8, but this node has 4 and would not find them");
    }

    @Test
    void an_event_prevents_a_rollback_only_while_it_is_stored() {
        Map<String, String> keyspace = Map.of("muster.persistence.cassandra.keyspace", "rollback_checks");
        Node.Builder former = node(4).settings(keyspace).entity(Alarm.class, Alarm::new, PATIENT);
        Node.Builder next = node(4).settings(keyspace).entity(QuietAlarm.class, QuietAlarm::new, PATIENT);
        try (Node node = former.start()) {
            node.entity(Alarm.class, "hall").await(new Alarm.Ring());
        }
        try (Node node = next.start()) {
            node.entity(QuietAlarm.class, "bed").await(new QuietAlarm.Mute());
        }
        assertRefused(former, "the event Muted is stored");

        try (Node node = next.start()) {
            node.entity(QuietAlarm.class, "bed").await(new QuietAlarm.Erase());
        }

        former.start().close();
    }

    private static void assertRefused(Node.Builder node, String reason) {
        assertThatThrownBy(() -> node.start().close())
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining(reason);
    }

    private static Node.Builder both(int shards) {
        return node(shards).entity(Alarm.class, Alarm::new, PATIENT).entity(Approval.class, Approval::new, PATIENT);
    }

    private static Node.Builder node(int shards) {
        Node.Builder node = Node.named("checks")
                .shards(shards)
                .settings(Map.of(
                        "muster.persistence.cassandra.schema", "created",
                        "muster.persistence.cassandra.keyspace", "start_checks"));
        OnCassandra.choose(node);
        return node;
    }
}
