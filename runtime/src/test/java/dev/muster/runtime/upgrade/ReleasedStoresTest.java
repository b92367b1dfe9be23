package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.ExistingClassContent.customer;
import static dev.muster.runtime.upgrade.StoreContent.PATIENCE;
import static dev.muster.runtime.upgrade.StoreContent.ask;
import static dev.muster.runtime.upgrade.WorkContent.awaitLines;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.persistence.EventOffset;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.upgrade.ContextContent.Desk;
import dev.muster.runtime.upgrade.EntityContent.Ledger;
import dev.muster.runtime.upgrade.EntityContent.Profile;
import dev.muster.runtime.upgrade.ExistingClassContent.Account;
import dev.muster.runtime.upgrade.ExistingClassContent.Club;
import dev.muster.runtime.upgrade.ExistingClassContent.Customer;
import dev.muster.runtime.upgrade.ExistingClassContent.Sensor;
import dev.muster.runtime.upgrade.GraphContent.Payroll;
import dev.muster.runtime.upgrade.ViewContent.Diary;
import dev.muster.runtime.upgrade.ViewContent.Mailing;
import dev.muster.runtime.upgrade.WorkContent.Booking;
import dev.muster.runtime.upgrade.WorkContent.Notebook;
import dev.muster.sharding.WorkflowStatus;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The current version opens a copy of each released store, finds all of its data, and finishes the work that was in
 * flight. The tests of one store share a node, and each uses entities of its own.
 */
@Tag("real-time")
@Tag("extended")
class ReleasedStoresTest {
    @Nested
    class SqliteOf9d59e53 extends WithEntities {
        @Override
        void useStore(Node.Builder builder, Path directory) throws IOException {
            builder.data(unzip("9d59e53-sqlite.zip", directory));
        }
    }

    @Nested
    class SqliteOfFa4e619f extends WithWork {
        @Override
        void useStore(Node.Builder builder, Path directory) throws IOException {
            builder.data(unzip("fa4e619f-sqlite.zip", directory));
        }
    }

    @Nested
    class SqliteOf1e402c5a extends WithGraphs {
        @Override
        void useStore(Node.Builder builder, Path directory) throws IOException {
            builder.data(unzip("1e402c5a-sqlite.zip", directory));
        }
    }

    @Nested
    class PostgresqlOf1e402c5a extends WithGraphs {
        @Override
        void useStore(Node.Builder builder, Path directory) throws IOException {
            builder.postgresql(restore("1e402c5a-postgresql.dump", directory));
        }
    }

    @Nested
    class SqliteOfB0dbc0ff extends WithViews {
        @Override
        String openStore(Node.Builder builder, Path directory) throws IOException {
            builder.data(unzip("b0dbc0ff-sqlite.zip", directory));
            return StoreWriter.sqliteUrl(directory);
        }
    }

    @Nested
    class PostgresqlOfB0dbc0ff extends WithViews {
        @Override
        String openStore(Node.Builder builder, Path directory) throws IOException {
            String url = restore("b0dbc0ff-postgresql.dump", directory);
            builder.postgresql(url);
            return url;
        }
    }

    @Nested
    class SqliteOfD7d4f6ee extends WithSchedules {
        @Override
        String openStore(Node.Builder builder, Path directory) throws IOException {
            builder.data(unzip("d7d4f6ee-sqlite.zip", directory));
            return StoreWriter.sqliteUrl(directory);
        }
    }

    @Nested
    class PostgresqlOfD7d4f6ee extends WithSchedules {
        @Override
        String openStore(Node.Builder builder, Path directory) throws IOException {
            String url = restore("d7d4f6ee-postgresql.dump", directory);
            builder.postgresql(url);
            return url;
        }
    }

    @Nested
    class SqliteOf846288a6 extends WithContexts {
        @Override
        String openStore(Node.Builder builder, Path directory) throws IOException {
            builder.data(unzip("846288a6-sqlite.zip", directory));
            return StoreWriter.sqliteUrl(directory);
        }
    }

    @Nested
    class PostgresqlOf846288a6 extends WithContexts {
        @Override
        String openStore(Node.Builder builder, Path directory) throws IOException {
            String url = restore("846288a6-postgresql.dump", directory);
            builder.postgresql(url);
            return url;
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class WithEntities {
        final EntityContent entities = new EntityContent();
        Node node;

        abstract void useStore(Node.Builder builder, Path directory) throws IOException;

        void register(Node.Builder builder) {
            entities.register(builder);
        }

        @BeforeAll
        void start(@TempDir Path directory) throws IOException {
            Node.Builder builder = Node.named(StoreWriter.CLUSTER_NAME);
            useStore(builder, directory);
            register(builder);
            node = builder.start();
        }

        @AfterAll
        void stop() {
            if (node != null) {
                node.close();
            }
        }

        @Test
        void an_entity_recovers_from_its_snapshot_and_the_later_events() {
            assertThat(ask(node, Ledger.class, "main", new Ledger.Add(1000))).isEqualTo(1325);

            assertThat(entities.appliedEvents)
                    .as("five events after the snapshot, and the new one")
                    .hasValue(6);
        }

        @Test
        void the_event_stream_has_every_event_in_order() {
            var amounts = node.eventsOf(Ledger.class)
                    .after(EventOffset.START)
                    .filter(event -> event.entityId().equals("main"))
                    .map(event -> event.event().amount())
                    .take(EntityContent.AMOUNTS.size())
                    .runWith(Sink.seq(), node.system());

            assertThat(amounts).succeedsWithin(PATIENCE).isEqualTo(EntityContent.AMOUNTS);
        }

        @Test
        void a_durable_state_is_read_and_replaced() {
            Profile.Replace replace = new Profile.Replace(new Profile.Details("new", List.of()));

            assertThat(ask(node, Profile.class, "zoë/1", replace)).isEqualTo(EntityContent.DETAILS);
        }

        @Test
        void remembered_entities_start_without_a_request() {
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(entities.activeBeacons).hasSameElementsAs(EntityContent.BEACONS));
        }
    }

    /** These tests read the receivers first, because a request would wake a sender that the upgrade has stranded. */
    abstract static class WithWork extends WithEntities {
        final WorkContent work = new WorkContent(true);

        @Override
        void register(Node.Builder builder) {
            super.register(builder);
            work.register(builder);
        }

        @Test
        void a_repeated_request_gets_its_stored_reply() {
            assertThat(WorkContent.writeOnce(node, "first")).isEqualTo(1);

            awaitLines(node, "keyed", "first", "second");
        }

        @Test
        void pending_messages_arrive_once_and_the_sender_continues_its_sequence() {
            awaitLines(node, "receiver", "1", "2", "3");

            WorkContent.send(node, new Notebook.Write("4", false));

            awaitLines(node, "receiver", "1", "2", "3", "4");
        }

        @Test
        void a_reminder_fires() {
            awaitLines(node, "reminded", "due");
        }

        @Test
        void a_workflow_repeats_its_unfinished_call_and_uses_its_stored_signal() {
            awaitLines(node, "calling", "reserve", "finish");
        }

        @Test
        void a_waiting_workflow_continues_after_its_signal() {
            ask(node, Booking.class, "waiting", new Booking.Approve());

            awaitLines(node, "waiting", "reserve", "finish");
        }

        @Test
        void a_paused_consumer_resumes_at_its_offset() {
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> node.consumer("audit")
                            .status()
                            .toCompletableFuture()
                            .join()
                            .isPaused());

            node.consumer("audit").resume().toCompletableFuture().join();

            await().atMost(PATIENCE).until(() -> work.consumedAmounts.contains(2L));
            assertThat(work.consumedAmounts).containsExactly(2L);
        }

        @Test
        void a_durable_key_has_its_value() {
            assertThat(node.counters().get("kept/visits").value()).isEqualTo(1);
        }
    }

    abstract static class WithGraphs extends WithWork {
        final GraphContent graphs = new GraphContent(true);

        @Override
        void register(Node.Builder builder) {
            super.register(builder);
            graphs.register(builder);
        }

        @Test
        void a_fan_out_continues_from_its_patch_log() {
            await().atMost(PATIENCE).until(() -> !graphs.calledItems.isEmpty());

            assertThat(ask(node, Payroll.class, "may", Payroll.awaitResult())
                            .plan()
                            .paid())
                    .isEqualTo(210);
            assertThat(graphs.calledItems)
                    .isEqualTo(GraphContent.ITEMS.stream()
                            .filter(item -> item >= GraphContent.GATED_ITEM)
                            .toList());
        }

        @Test
        void a_key_stays_bound_to_the_fingerprint_of_its_request() throws IOException, InterruptedException {
            assertThat(GraphContent.addWithKey(node, 8).statusCode()).isEqualTo(422);
            assertThat(GraphContent.addWithKey(node, 7).body()).isEqualTo("7");
        }
    }

    abstract static class WithViews extends WithGraphs {
        StoreDatabase database;
        private ViewContent views;
        private long secretsAtStart;

        /** Returns the store's JDBC URL. */
        abstract String openStore(Node.Builder builder, Path directory) throws IOException;

        @Override
        void useStore(Node.Builder builder, Path directory) throws IOException {
            database = new StoreDatabase(openStore(builder, directory));
            views = new ViewContent(true, database);
            secretsAtStart = views.countSecrets();
            views.register(builder);
        }

        @Test
        void a_view_keeps_its_stored_rows() {
            assertThat(views.findRow(node, "kept")).hasValue(new Diary.Row(2, false));
        }

        @Test
        void a_view_follows_new_writes() {
            ask(node, Diary.class, "continued", new Diary.Write("more", 1));

            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(views.findRow(node, "continued")).hasValue(new Diary.Row(4, true)));
        }

        @Test
        void an_unfinished_erasure_finishes_without_a_request() {
            assertThat(secretsAtStart).isPositive();

            await().atMost(PATIENCE).until(() -> views.countSecrets() == 0);
            await().atMost(PATIENCE)
                    .until(() -> ViewContent.unfinishedErasures(node).isEmpty());
            await().atMost(PATIENCE).until(() -> views.findRow(node, "erased").isEmpty());
        }

        @Test
        void calls_that_waited_for_a_rate_limit_are_made_without_a_request() {
            await().atMost(PATIENCE).until(() -> views.mailed.size() >= ViewContent.MAILINGS.size());

            assertThat(ViewContent.MAILINGS)
                    .allSatisfy(id -> assertThat(
                                    ask(node, Mailing.class, id, Mailing.end()).phase())
                            .isEqualTo(WorkflowStatus.Phase.DONE));
            assertThat(views.mailed).containsExactlyInAnyOrderElementsOf(ViewContent.MAILINGS);
        }
    }

    abstract static class WithSchedules extends WithViews {
        private ScheduleContent schedules;
        private HandOverContent handOvers;
        private long chunksAtStart;

        @Override
        void register(Node.Builder builder) {
            super.register(builder);
            schedules = new ScheduleContent(database);
            schedules.register(builder);
            new ExpiryContent(database).register(builder);
            handOvers = new HandOverContent(database);
            handOvers.register(builder);
            chunksAtStart = handOvers.countChunks();
        }

        /** A schedule without stored progress would wait for its next occurrence. */
        @Test
        void a_schedule_makes_up_for_its_missed_occurrences() {
            await().atMost(PATIENCE).until(() -> schedules.rings.get() > 0);
        }

        @Test
        void a_key_expires_by_its_prefix_from_its_stored_stamp() {
            await().atMost(PATIENCE).until(() -> ExpiryContent.cart(node).size() == 0);
        }

        @Test
        void a_key_expires_by_its_stored_time_to_live() {
            await().atMost(PATIENCE).until(() -> ExpiryContent.offer(node).value() == 0);
        }

        @Test
        void an_exempt_key_outlives_a_later_one_of_its_prefix() {
            ExpiryContent.briefCounter(node, "later").increment();

            await().atMost(PATIENCE)
                    .until(() -> ExpiryContent.briefCounter(node, "later").value() == 0);

            assertThat(ExpiryContent.briefCounter(node, "exempt").value()).isEqualTo(3);
        }

        @Test
        void a_hand_over_is_merged_once_and_then_deleted() {
            assertThat(chunksAtStart).isPositive();

            await().atMost(PATIENCE).until(() -> handOvers.countChunks() == 0);

            assertThat(HandOverContent.sales(node).value()).isEqualTo(7);
            assertThat(HandOverContent.guests(node).values()).containsExactlyInAnyOrder("stayed", "arrived");
        }
    }

    abstract static class WithContexts extends WithSchedules {
        private final ContextContent contexts = new ContextContent(true);
        private final PlacementContent placement = new PlacementContent(true);

        @Override
        void register(Node.Builder builder) {
            super.register(builder);
            new ExistingClassContent().register(builder);
            contexts.register(builder);
            placement.register(builder);
        }

        @Test
        void a_bean_is_read_from_a_durable_state() {
            Customer stored = ask(node, Account.class, "main", new Account.Replace(customer("new")));

            assertThat(stored.properties()).isEqualTo(customer("Zoë").properties());
        }

        @Test
        void a_repeated_request_with_a_bean_gets_its_stored_reply() {
            Customer reply = ExistingClassContent.replaceOnce(node, "Bob");

            assertThat(reply.properties()).isEqualTo(customer("Ann").properties());
        }

        @Test
        void beans_are_recovered_from_a_snapshot_and_a_later_event() {
            assertThat(ask(node, Club.class, "main", new Club.Read()))
                    .map(Customer::properties)
                    .isEqualTo(ExistingClassContent.CUSTOMERS.stream()
                            .map(Customer::properties)
                            .toList());
        }

        @Test
        void protobuf_messages_are_recovered_with_their_unknown_fields() {
            assertThat(ask(node, Sensor.class, "main", new Sensor.Read())).isEqualTo(ExistingClassContent.TIMES);
        }

        @Test
        void an_event_has_the_stored_keys_of_its_own_context() {
            var stored = node.eventsOf(Desk.class)
                    .after(EventOffset.START)
                    .filter(event -> event.entityId().equals("events"))
                    .map(event -> event.context())
                    .take(2)
                    .runWith(Sink.seq(), node.system());

            assertThat(stored).succeedsWithin(PATIENCE).isEqualTo(List.of(Map.of("user", "zoë"), Map.of()));
        }

        @ParameterizedTest
        @CsvSource({"journal, ann", "snapshot, bob", "state, cem"})
        void a_pending_message_arrives_with_its_context(String place, String user) {
            contexts.awaitWorkOf(user, "message in " + place);
        }

        @ParameterizedTest
        @CsvSource({"journal, ann", "snapshot, bob", "state, cem"})
        void a_reminder_fires_with_its_context(String place, String user) {
            contexts.awaitWorkOf(user, "reminder in " + place);
        }

        @Test
        void a_workflow_continues_with_the_context_of_its_start() {
            contexts.awaitWorkOf("claimant", "step");
        }

        @Test
        void a_stored_signal_has_the_context_of_its_sender() {
            contexts.awaitWorkOf("approver", "signal");
        }

        @Test
        void entities_with_a_placement_key_wake_up_for_their_reminders_with_their_states() {
            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(placement.inspectedDevices).hasSameElementsAs(PlacementContent.IDS));
        }

        @Test
        void remembered_entities_with_a_placement_key_start_without_a_request() {
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(placement.activeLamps).hasSameElementsAs(PlacementContent.IDS));
        }
    }

    /** Returns the URL of the restored database. */
    private static String restore(String resource, Path directory) throws IOException {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        Path dump = directory.resolve("store.dump");
        try (InputStream stream = ReleasedStoresTest.class.getResourceAsStream(resource)) {
            Files.copy(stream, dump);
        }
        return PostgresqlServer.shared().restore(dump, StoreWriter.CLUSTER_NAME);
    }

    private static Path unzip(String resource, Path directory) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(ReleasedStoresTest.class.getResourceAsStream(resource))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (!entry.isDirectory()) {
                    Path file = directory.resolve(entry.getName());
                    Files.createDirectories(file.getParent());
                    Files.copy(zip, file);
                }
            }
        }
        return directory;
    }
}
