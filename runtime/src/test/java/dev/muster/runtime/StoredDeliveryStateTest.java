package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the delivery state (stored replies, messages and reminders) in SQLite across node restarts. */
@Tag("real-time")
@Tag("extended")
class StoredDeliveryStateTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final EntitySettings SETTINGS = EntitySettings.defaults().withAskTimeout(PATIENCE);

    @TempDir
    private Path data;

    static final class Meter extends EventSourcedEntity<Meter, Long, Meter.Ticked> {
        record Ticked() {}

        record Tick() implements Request<Meter, Long> {}

        record Touch() implements Request<Meter, Void> {}

        record Report(String to) implements Request<Meter, Void> {}

        Meter() {
            super(0L);
            on(Tick.class, tick -> persist(new Ticked()).thenReply(count -> count));
            on(
                    Touch.class,
                    touch -> persist()
                            .remind("idle", Duration.ofDays(1), new Tick())
                            .thenDone());
            on(
                    Report.class,
                    report -> persist()
                            .thenSend(entity(Note.class, report.to()), new Note.Write("reported"))
                            .thenDone());
        }

        @Override
        protected Long apply(Long count, Ticked event) {
            return count + 1;
        }
    }

    static final class Note extends DurableEntity<Note, String> {
        record Write(String text) implements Request<Note, String> {}

        record Read() implements Request<Note, String> {}

        record Erase() implements Request<Note, Void> {}

        Note() {
            super("");
            on(Write.class, write -> save(write.text()).thenReply(text -> text));
            on(Read.class, read -> reply(state()));
            on(Erase.class, erase -> forget().thenDone());
        }
    }

    @Test
    void retention_counts_only_events_across_restarts() {
        EntitySettings retaining = SETTINGS.withSnapshotEvery(10).withKeptEvents(30);
        for (int run = 0; run < 2; run++) {
            try (Node node = notes().entity(Meter.class, Meter::new, retaining).start()) {
                EntityRef<Meter> meter = node.entity(Meter.class, "m");
                for (int tick = 0; tick < 20; tick++) {
                    IntStream.range(0, 5).forEach(touch -> meter.await(new Meter.Touch()));
                    meter.once(run + "-" + tick).await(new Meter.Tick());
                }
                int minimum = run == 0 ? 20 : 30;
                int maximum = run == 0 ? 20 : 39;

                await().atMost(PATIENCE)
                        .untilAsserted(() -> assertThat(storedEvents()).isBetween(minimum, maximum));
            }
        }
    }

    @Test
    void a_receiver_can_be_erased_after_the_type_of_its_sender_was_removed() {
        try (Node node = notes().entity(Meter.class, Meter::new, SETTINGS).start()) {
            node.entity(Meter.class, "m").await(new Meter.Report("n"));
            await().atMost(PATIENCE)
                    .until(() -> node.unanswered(Meter.class).isEmpty()
                            && !node.entity(Note.class, "n")
                                    .await(new Note.Read())
                                    .isEmpty());
        }
        try (Node node = notes().start()) {
            node.entity(Note.class, "n").await(new Note.Erase());

            assertThat(node.entity(Note.class, "n").await(new Note.Read())).isEmpty();
        }
    }

    private Node.Builder notes() {
        return Node.named("demo").data(data).shards(1).entity(Note.class, Note::new, SETTINGS);
    }

    private int storedEvents() throws SQLException {
        try (Connection journal = DriverManager.getConnection("jdbc:sqlite:" + data.resolve("journal.db"));
                Statement statement = journal.createStatement();
                ResultSet rows = statement.executeQuery("""
                        SELECT count(*) FROM event JOIN entity USING (entity)
                        WHERE persistence_id = 'Meter|m' AND instr(payload, CAST('Ticked' AS BLOB)) > 0""")) {
            return rows.getInt(1);
        }
    }
}
