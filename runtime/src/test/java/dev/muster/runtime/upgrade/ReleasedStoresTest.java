package dev.muster.runtime.upgrade;

import static dev.muster.runtime.upgrade.ExistingClassContent.customer;
import static dev.muster.runtime.upgrade.StoreContent.PATIENCE;
import static dev.muster.runtime.upgrade.StoreContent.ask;
import static dev.muster.runtime.upgrade.WorkContent.awaitLines;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.muster.persistence.EventOffset;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.upgrade.BeanNoteContent.Gate;
import dev.muster.runtime.upgrade.BeanNoteContent.Ticket;
import dev.muster.runtime.upgrade.BeanNoteContent.Wallet;
import dev.muster.runtime.upgrade.ContextContent.Desk;
import dev.muster.runtime.upgrade.EntityContent.Ledger;
import dev.muster.runtime.upgrade.EntityContent.Profile;
import dev.muster.runtime.upgrade.ErasureContent.Score;
import dev.muster.runtime.upgrade.ErasureContent.Tally;
import dev.muster.runtime.upgrade.ExistingClassContent.Account;
import dev.muster.runtime.upgrade.ExistingClassContent.Club;
import dev.muster.runtime.upgrade.ExistingClassContent.Customer;
import dev.muster.runtime.upgrade.ExistingClassContent.Sensor;
import dev.muster.runtime.upgrade.FolderContent.Handle;
import dev.muster.runtime.upgrade.FolderContent.Place;
import dev.muster.runtime.upgrade.GraphContent.Payroll;
import dev.muster.runtime.upgrade.HeldShareContent.Mailbox;
import dev.muster.runtime.upgrade.KeyContent.Audit;
import dev.muster.runtime.upgrade.PlanContent.Trip;
import dev.muster.runtime.upgrade.PlanContent.TripWithRequiredPlan;
import dev.muster.runtime.upgrade.StoreDatabase.Entry;
import dev.muster.runtime.upgrade.UndoContent.Order;
import dev.muster.runtime.upgrade.ViewContent.Diary;
import dev.muster.runtime.upgrade.ViewContent.Mailing;
import dev.muster.runtime.upgrade.WorkContent.Booking;
import dev.muster.runtime.upgrade.WorkContent.Notebook;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.WorkflowStatus;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.apache.pekko.stream.javadsl.Sink;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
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
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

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
        StoreDatabase open(Path directory) throws IOException {
            return sqlite("9d59e53", directory);
        }
    }

    @Nested
    class SqliteOfFa4e619f extends WithWork {
        @Override
        StoreDatabase open(Path directory) throws IOException {
            return sqlite("fa4e619f", directory);
        }
    }

    @Nested
    class SqliteOf1e402c5a extends WithGraphs {
        @Override
        StoreDatabase open(Path directory) throws IOException {
            return sqlite("1e402c5a", directory);
        }
    }

    @Nested
    class PostgresqlOf1e402c5a extends WithGraphs {
        @Override
        StoreDatabase open(Path directory) throws IOException {
            return postgresql("1e402c5a", directory);
        }
    }

    @Nested
    class SqliteOfB0dbc0ff extends WithViews {
        @Override
        StoreDatabase open(Path directory) throws IOException {
            return sqlite("b0dbc0ff", directory);
        }
    }

    @Nested
    class PostgresqlOfB0dbc0ff extends WithViews {
        @Override
        StoreDatabase open(Path directory) throws IOException {
            return postgresql("b0dbc0ff", directory);
        }
    }

    @Nested
    class SqliteOfD7d4f6ee extends WithSchedules {
        @Override
        StoreDatabase open(Path directory) throws IOException {
            return sqlite("d7d4f6ee", directory);
        }
    }

    @Nested
    class PostgresqlOfD7d4f6ee extends WithSchedules {
        @Override
        StoreDatabase open(Path directory) throws IOException {
            return postgresql("d7d4f6ee", directory);
        }
    }

    @Nested
    class SqliteOf846288a6 extends WithContexts {
        @Override
        StoreDatabase open(Path directory) throws IOException {
            return sqlite("846288a6", directory);
        }
    }

    @Nested
    class PostgresqlOf846288a6 extends WithContexts {
        @Override
        StoreDatabase open(Path directory) throws IOException {
            return postgresql("846288a6", directory);
        }
    }

    @Nested
    class SqliteOf439c92586 extends WithNotes implements WithErasures {
        @Override
        StoreDatabase open(Path directory) throws IOException {
            return sqlite("439c92586", directory);
        }
    }

    @Nested
    class PostgresqlOf439c92586 extends WithNotes implements WithErasures {
        @Override
        StoreDatabase open(Path directory) throws IOException {
            return postgresql("439c92586", directory);
        }
    }

    @Nested
    class SqliteOfBd94942b2 extends WithArchives {
        @Override
        StoreDatabase open(Path directory) throws IOException {
            return sqlite("bd94942b2", directory);
        }
    }

    @Nested
    class PostgresqlOfBd94942b2 extends WithArchives {
        @Override
        StoreDatabase open(Path directory) throws IOException {
            return postgresql("bd94942b2", directory);
        }
    }

    @Nested
    class CrashedSqliteOfBd94942b2 extends AfterCrash {
        CrashedSqliteOfBd94942b2() {
            super(CrashWriter.ANSWERING_MARK);
        }

        @Override
        StoreDatabase open(Path directory) throws IOException {
            return sqlite("bd94942b2-crashed", directory);
        }
    }

    @Nested
    class CrashedPostgresqlOfBd94942b2 extends AfterCrash {
        CrashedPostgresqlOfBd94942b2() {
            super(CrashWriter.ANSWERING_MARK, CrashWriter.CHALLENGE_MARK);
        }

        @Override
        StoreDatabase open(Path directory) throws IOException {
            return postgresql("bd94942b2-crashed", directory);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"439c92586", "bd94942b2"})
    void a_protocol_file_admits_the_same_plan_only(String commit, @TempDir Path directory) throws IOException {
        Path file = copy(commit + "-protocol.txt", directory);
        ProtocolTable changed =
                ProtocolTable.of(List.of(EntityType.of(TripWithRequiredPlan.class, TripWithRequiredPlan::new)));

        assertThat(Files.readAllLines(file)).contains(PlanContent.MARK);
        PlanContent.protocol().requireRollout(file);
        assertThatThrownBy(() -> changed.requireRollout(file)).hasMessageContaining(PlanContent.REFUSAL);
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class WithEntities {
        final EntityContent entities = new EntityContent();
        StoreDatabase database;
        Node node;

        /** Returns a copy of the released store. */
        abstract StoreDatabase open(Path directory) throws IOException, InterruptedException;

        /** Runs before the node starts, so it can also inspect the store as the release has left it. */
        void register(Node.Builder builder) {
            entities.register(builder);
            if (this instanceof WithErasures) {
                new ErasureContent().register(builder);
            }
        }

        public Node node() {
            return node;
        }

        @BeforeAll
        void start(@TempDir Path directory) throws IOException, InterruptedException {
            database = open(directory);
            Node.Builder builder = StoreWriter.builderOn(database);
            register(builder);
            node = builder.start();
        }

        @AfterAll
        void stop() {
            if (node != null) {
                node.close();
            }
            if (database != null) {
                database.close();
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

    /** For the stores that have an {@link ErasureContent}. */
    interface WithErasures {
        Node node();

        @Test
        default void an_erased_entity_starts_from_its_initial_state() {
            assertThat(ask(node(), Tally.class, "gone", new Tally.Count())).isEqualTo(1);
            assertThat(ask(node(), Score.class, "gone", new Score.Count())).isEqualTo(1);
        }

        @Test
        default void a_revived_entity_has_only_what_was_written_after_its_erasure() {
            assertThat(ask(node(), Tally.class, "revived", new Tally.Count())).isEqualTo(3);
            assertThat(ask(node(), Score.class, "revived", new Score.Count())).isEqualTo(3);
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

    abstract static class AfterCrash extends WithWork {
        private final String[] marks;

        AfterCrash(String... marks) {
            this.marks = marks;
        }

        @Override
        void register(Node.Builder builder) {
            super.register(builder);
            assertThat(database.formerMembers()).as("the stored record").contains(marks);
            CrashWriter.atRecordedAddress(builder);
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
        private ViewContent views;
        private long secretsAtStart;

        @Override
        void register(Node.Builder builder) {
            super.register(builder);
            views = new ViewContent(true, database);
            secretsAtStart = views.countSecrets();
            views.register(builder);
        }

        @Test
        void a_view_serves_its_stored_rows_until_it_has_recomputed_them() {
            assertThat(views.findRow(node, "kept")).hasValue(new Diary.Row(2, false));

            views.recomputing.complete(null);

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(views.findRow(node, "kept")).hasValue(new Diary.Row(2, true)));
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
        final ContextContent contexts = new ContextContent(true);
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

    abstract static class WithNotes extends WithContexts {
        private HeldShareContent shares;
        private List<Entry> eventsAtStart;
        private List<Entry> statesAtStart;
        private Throwable refusalOfChangedPlan;

        @Override
        void register(Node.Builder builder) {
            super.register(builder);
            new BeanNoteContent().register(builder);
            new PrincipalContent().register(builder);
            new PlanContent().register(builder);
            shares = new HeldShareContent(true, database);
            shares.register(builder);
            eventsAtStart = database.events();
            statesAtStart = database.states();
            // This comes first, because the current version could add the mark to the contract.
            refusalOfChangedPlan = catchThrowable(() -> StoreWriter.builderOn(database)
                    .entity(TripWithRequiredPlan.class, TripWithRequiredPlan::new)
                    .start()
                    .close());
        }

        /** In CBOR, F6 is null, and D9 4D 55 is the tag of a value that replaces a default. */
        @ParameterizedTest
        @CsvSource({
            "header, @=, f6",
            "note on an initial value, @language=, f6",
            "internal field in a note, @printedBy=ZndyaXRlcg, f6",
            "internal field that is left to the setters, @hash=, f6",
            "internal field as a component, punches, 03",
            "null that replaces a default, seat, d94d55f6"
        })
        void a_stored_bean_has_each_form_of_field(String form, String key, String hexValue) {
            String field = key + new String(HexFormat.of().parseHex(hexValue), ISO_8859_1);

            assertThat(storedTickets()).as(form).hasSize(4).allMatch(ticket -> ticket.contains(field));
        }

        @Test
        void a_stored_bean_has_its_dates_as_instants() {
            List<String> instants = List.of(
                    BeanNoteContent.ISSUED.toString(),
                    BeanNoteContent.ISSUED.plusMillis(1).toString(),
                    BeanNoteContent.ISSUED.plusMillis(2).toString(),
                    BeanNoteContent.SCANNED.toString());

            assertThat(storedTickets())
                    .hasSize(4)
                    .allSatisfy(ticket -> assertThat(ticket).contains(instants));
        }

        @Test
        void a_bean_with_notes_is_read_from_a_durable_state() {
            assertThat(ask(node, Wallet.class, "main", new Wallet.Read()).fields())
                    .isEqualTo(BeanNoteContent.storedFieldsOf("Zoë"));
        }

        @Test
        void beans_with_notes_are_recovered_from_a_snapshot_and_a_later_event() {
            assertThat(ask(node, Gate.class, "main", new Gate.Read()))
                    .map(Ticket::fields)
                    .isEqualTo(BeanNoteContent.HOLDERS.stream()
                            .map(BeanNoteContent::storedFieldsOf)
                            .toList());
        }

        /** The other caller comes first, so only the stored fingerprint can name the owner. */
        @Test
        void a_key_stays_bound_to_its_principal() throws IOException, InterruptedException {
            HttpResponse<String> ofOther = PrincipalContent.addAs(node, "ann");
            HttpResponse<String> ofOwner = PrincipalContent.addAs(node, PrincipalContent.OWNER);

            assertThat(ofOther.statusCode()).isEqualTo(422);
            assertThat(ofOther.body()).contains("key-reused");
            assertThat(ofOwner.body()).isEqualTo("5");
        }

        @Test
        void a_held_share_delays_the_deletion_of_events_until_it_has_read_them() {
            assertThat(HeldShareContent.countHeldShares(statesAtStart)).isPositive();

            ask(node, Mailbox.class, "main", new Mailbox.Erase());

            assertThat(storedLetters()).anyMatch(letter -> letter.contains("unread"));

            node.consumer(HeldShareContent.CONSUMER)
                    .resume()
                    .toCompletableFuture()
                    .join();

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(storedLetters()).noneMatch(letter -> letter.contains("unread")));
            assertThat(shares.archived).containsExactly("unread");
        }

        private List<String> storedLetters() {
            return database.events().stream()
                    .filter(entry -> entry.persistenceId().equals("Mailbox|main"))
                    .map(Entry::payload)
                    .toList();
        }

        @Test
        void the_contract_refuses_a_plan_that_ceases_to_be_optional() {
            assertThat(statesAtStart).anyMatch(state -> state.payload().contains(PlanContent.MARK));

            assertThat(refusalOfChangedPlan).isInstanceOf(StartFailure.class).hasMessageContaining(PlanContent.REFUSAL);
        }

        @Test
        void a_workflow_continues_with_its_optional_plan() {
            ask(node, Trip.class, "main", new Trip.Depart());

            assertThat(ask(node, Trip.class, "main", Trip.awaitResult()).plan()).hasValue("Oslo");
        }

        /** Returns the wallet's state and the gate's events. */
        private List<String> storedTickets() {
            return Stream.concat(statesAtStart.stream(), eventsAtStart.stream())
                    .filter(entry -> entry.persistenceId().matches("(Wallet|Gate)\\|main"))
                    .map(Entry::payload)
                    .toList();
        }
    }

    /** The writer has checked that the store contains each form that these tests depend on. */
    abstract static class WithArchives extends WithNotes implements WithErasures {
        private FolderContent folders;
        private KeyContent keys;
        private PendingErasureContent erasures;
        private List<Entry> viewPositionsAtStart;
        private String settingsAtStart;
        private Throwable refusalOfOtherCluster;

        @Override
        void register(Node.Builder builder) {
            viewPositionsAtStart = database.viewPositions();
            settingsAtStart = database.states().stream()
                    .map(Entry::payload)
                    .filter(state -> state.contains("hosted-by"))
                    .findFirst()
                    .orElseThrow();
            super.register(builder);
            folders = new FolderContent(true, database);
            keys = new KeyContent(folders, database);
            erasures = new PendingErasureContent(folders, database);
            List.of(folders, keys, erasures, new UndoContent(false, database))
                    .forEach(content -> content.register(builder));

            Node.Builder other = Node.named("other");
            database.configure(other);
            new EntityContent().register(other);
            other.consumer("audit", Ledger.class, event -> completedFuture(null));
            refusalOfOtherCluster = catchThrowable(() -> other.start().close());
        }

        @ParameterizedTest
        @EnumSource
        void archived_keys_get_their_replies_also_after_the_next_write(Place place) {
            Handle entity = folders.find(node, place, "archived");
            assertArchivedReplies(entity);

            entity.addOnce(RequestContext.empty(), "new");
            entity.passivate();

            assertArchivedReplies(entity);
            assertThat(entity.lines()).hasSize(KeyContent.KEYS.size() + 1);
        }

        private static void assertArchivedReplies(Handle entity) {
            assertThat(KeyContent.KEYS)
                    .allSatisfy(key -> assertThat(entity.addOnce(RequestContext.empty(), key))
                            .isEqualTo(KeyContent.KEYS.indexOf(key) + 1));
        }

        /** Java code has no principal, so only the stored context can tell the two callers apart. */
        @ParameterizedTest
        @EnumSource
        void a_key_stays_bound_to_its_context_also_after_the_next_write(Place place)
                throws IOException, InterruptedException {
            Handle entity = folders.find(node, place, "called");
            RequestContext other = RequestContext.of("user", "bob");
            assertKeyReused(() -> entity.addOnce(other, KeyContent.OUTSIDE_KEY));

            entity.note("new");
            entity.passivate();

            assertKeyReused(() -> entity.addOnce(other, KeyContent.OUTSIDE_KEY));
            assertThat(entity.addOnce(RequestContext.empty(), KeyContent.OUTSIDE_KEY))
                    .isEqualTo(1);
            assertThat(KeyContent.addOverHttp(node, entity).body()).isEqualTo("1");
        }

        @Test
        void a_fan_out_continues_with_the_contexts_and_the_keys_in_its_patch_log() {
            GraphContent.ITEMS.stream()
                    .filter(item -> item >= GraphContent.GATED_ITEM)
                    .forEach(item -> contexts.awaitWorkOf("auditor", "item " + item));

            assertThat(ask(node, Audit.class, "main", Audit.awaitResult()).plan())
                    .isEqualTo(new Audit.Plan(GraphContent.ITEMS, 210, "signer"));
            assertThat(keys.calledItems).isEmpty();
            assertKeyReused(() -> KeyContent.startAudit(node, "stranger"));
            assertKeyReused(() -> KeyContent.signAudit(node, "stranger"));
            assertThat(KeyContent.startAudit(node, "auditor").step()).isEqualTo("check");
        }

        private static void assertKeyReused(ThrowingCallable request) {
            assertThatThrownBy(request)
                    .cause()
                    .isInstanceOfSatisfying(
                            EntityException.class,
                            failure -> assertThat(failure.reason()).isEqualTo(FailureReason.KEY_REUSED));
        }

        @ParameterizedTest
        @EnumSource
        void a_pipe_that_an_activation_restarts_delivers_its_result(Place place) {
            folders.find(node, place, "piping")
                    .awaitLines(FolderContent.DOWNLOADING, "restarted", FolderContent.DOWNLOADED);
        }

        @ParameterizedTest
        @EnumSource
        void a_waiting_message_runs_again_and_erases_its_receiver(Place place) {
            Handle entity = folders.find(node, place, "waiting");

            entity.sender().awaitLines(FolderContent.ANSWERED);

            assertThat(entity.lines()).isEmpty();
            assertRanOnceMore(entity);
        }

        @ParameterizedTest
        @EnumSource(names = {"JOURNAL", "STATE"})
        void a_waiting_reminder_runs_again_and_erases_its_entity(Place place) {
            Handle entity = folders.find(node, place, "reminded");

            entity.awaitLines();

            assertRanOnceMore(entity);
        }

        @ParameterizedTest
        @EnumSource
        void an_overtaken_erasure_is_refused(Place place) {
            Handle entity = folders.find(node, place, "overtaken");

            entity.sender().awaitLines("erasure-overtaken");

            assertThat(entity.lines()).containsExactly("before", "after");
        }

        private void assertRanOnceMore(Handle entity) {
            assertThat(ask(node, Score.class, entity.id, new Score.Count()))
                    .as("the handler's increments before and after the upgrade, and this one")
                    .isEqualTo(3);
        }

        @ParameterizedTest
        @EnumSource(names = {"JOURNAL", "STATE"})
        void a_confirmed_erasure_finishes(Place place) {
            Handle entity = folders.find(node, place, "confirmed");

            entity.sender().awaitLines(FolderContent.ANSWERED);

            assertThat(entity.lines()).isEmpty();
        }

        @ParameterizedTest
        @EnumSource
        void a_resent_message_does_not_erase_its_receiver_again(Place place) {
            Handle entity = folders.find(node, place, "unacknowledged");

            entity.sender().awaitLines(FolderContent.ANSWERED);

            assertThat(entity.lines()).containsExactly("after");
        }

        @Test
        void an_erased_entity_leaves_the_list_of_remembered_ones_without_a_request() {
            await().atMost(PATIENCE)
                    .until(() -> erasures.listEventsOfErasedLantern().isEmpty());

            await().atMost(PATIENCE)
                    .untilAsserted(
                            () -> assertThat(erasures.litLanterns).containsExactly(PendingErasureContent.KEPT_LANTERN));
        }

        @Test
        void a_revived_entity_recovers_from_the_snapshot_after_its_erasure() {
            assertThat(folders.find(node, Place.SNAPSHOT, "revived").lines()).containsExactly("after");
        }

        /** Without the stored count, the events before the snapshot would count as one, and none would be deleted. */
        @Test
        void old_events_are_deleted_by_the_count_in_a_snapshot() {
            Handle entity = folders.find(node, Place.SNAPSHOT, "counted");

            IntStream.range(0, FolderContent.SNAPSHOT_EVERY).forEach(number -> entity.note("more"));

            String persistenceId = "Folder|" + entity.id;
            await().atMost(PATIENCE)
                    .until(() -> !StoreDatabase.payloadsOf(persistenceId, database.events())
                            .contains("oldest"));
            assertThat(database.events())
                    .filteredOn(event -> event.persistenceId().equals(persistenceId))
                    .hasSizeGreaterThanOrEqualTo(FolderContent.KEPT_EVENTS);
        }

        @Test
        void a_workflow_is_stuck_at_each_undo_that_it_has_lost() {
            ask(node, Order.class, "main", Order.undo("canceled"));

            UndoContent.awaitStatus(node, WorkflowStatus.Phase.STUCK, "ship");
            ask(node, Order.class, "main", Order.skip("ship"));
            UndoContent.awaitStatus(node, WorkflowStatus.Phase.STUCK, "pay");
            ask(node, Order.class, "main", Order.skip("pay/card"));

            awaitLines(node, "order", "reserve", "charge", "ship", "release");
        }

        @Test
        void the_consumers_stay_with_the_cluster_that_owns_them() {
            assertThat(settingsAtStart).contains("owned-by", "cluster-id");

            assertThat(refusalOfOtherCluster)
                    .isInstanceOf(StartFailure.class)
                    .hasMessageContaining("belong to the cluster [released]");
        }

        /** The tests of {@link WithViews} show that the view recomputes its rows and follows new writes. */
        @Test
        void a_stored_view_has_the_hash_of_its_code() {
            String prefix = Base64.getEncoder().encodeToString("muster-view-cod".getBytes(ISO_8859_1));

            assertThat(viewPositionsAtStart)
                    .singleElement()
                    .satisfies(position -> assertThat(position.payload()).contains(" " + prefix));
        }
    }

    private static StoreDatabase postgresql(String commit, Path directory) throws IOException {
        return SqlDatabase.postgresql(restore(commit + "-postgresql.dump", directory));
    }

    /** Returns the URL of the restored database. */
    static String restore(String resource, Path directory) throws IOException {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        return PostgresqlServer.shared().restore(copy(resource, directory), StoreWriter.CLUSTER_NAME);
    }

    private static Path copy(String resource, Path directory) throws IOException {
        Path file = directory.resolve(resource);
        try (InputStream stream = ReleasedStoresTest.class.getResourceAsStream(resource)) {
            Files.copy(stream, file);
        }
        return file;
    }

    private static StoreDatabase sqlite(String commit, Path directory) throws IOException {
        String resource = commit + "-sqlite.zip";
        try (ZipInputStream zip = new ZipInputStream(ReleasedStoresTest.class.getResourceAsStream(resource))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (!entry.isDirectory()) {
                    Path file = directory.resolve(entry.getName());
                    Files.createDirectories(file.getParent());
                    Files.copy(zip, file);
                }
            }
        }
        return SqlDatabase.sqlite(directory);
    }
}
