package dev.muster.samples.frompekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.Request;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Copies what the real behavior has stored through the real JDBC plugin, on H2 and with a read-only role. */
@Tag("extended")
class AccountCopyTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int BATCH_SIZE = 3;

    private static JdbcDatabase database;
    private static ActorSystem pekko;
    private static PekkoSource source;

    private final ApplicationKit app = ApplicationKit.of(bank(), 1);
    private final AccountCopy copy = copyTo(app);

    @BeforeAll
    static void start() throws IOException, SQLException {
        database = JdbcDatabase.h2();
        pekko = ActorSystem.create("bank", database.ownerConfig());
        source = new PekkoSource(database.readerConfig());
    }

    @AfterEach
    void clear() throws SQLException {
        app.close();
        database.execute("DELETE FROM event_journal", "DELETE FROM snapshot");
    }

    @AfterAll
    static void stop() throws SQLException {
        source.close();
        pekko.terminate();
        pekko.getWhenTerminated().toCompletableFuture().join();
        database.execute("SHUTDOWN");
    }

    @Test
    void copies_every_event_in_order_with_its_time() throws SQLException {
        deposit("a", 1, 7);
        deposit("b", 1, 1);
        database.execute("UPDATE event_journal SET write_timestamp = 1000 * sequence_number");

        assertThat(copy.copy()).isEmpty();

        assertThat(amounts(app, "a")).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L);
        assertThat(app.events(BankAccount.class, "b"))
                .containsExactly(new BankAccount.Changed(1, Instant.ofEpochSecond(1)), new BankAccount.Copied(1));
        assertThat(copy.compare()).isEmpty();
    }

    @Test
    void the_role_of_the_copy_cannot_write() {
        assertThatThrownBy(() -> database.executeAsReader("DELETE FROM event_journal"))
                .hasMessageContaining("Not enough rights");
    }

    @Test
    void a_later_pass_copies_only_the_new_events() throws SQLException {
        deposit("a", 1, 4);
        copy.copy();
        deposit("a", 5, 6);
        assertThat(copy.compare()).containsOnlyKeys("a");

        assertThat(copy.copy()).isEmpty();

        assertThat(amounts(app, "a")).containsExactly(1L, 2L, 3L, 4L, 5L, 6L);
        assertThat(copy.compare()).isEmpty();
    }

    @Test
    void resumes_a_week_after_an_interruption_before_or_after_any_request() throws SQLException {
        deposit("a", 1, 7);
        depositWithDeletedPrefix("b");
        int requests = 2 + 3 + 5; // One Get per account, three batches of a, and a snapshot and four batches of b.

        for (int point = 1; point <= 2 * requests; point++) {
            try (ApplicationKit target = ApplicationKit.of(bank(), point)) {
                AtomicInteger countdown = new AtomicInteger(point);
                AccountCopy interrupted = new AccountCopy(
                        source, id -> new Interrupting(target.entity(BankAccount.class, id), countdown), BATCH_SIZE);
                assertThatThrownBy(interrupted::copy).hasMessage("interrupted");
                target.restart();
                target.advance(Duration.ofDays(7));

                assertThat(copyTo(target).copy()).isEmpty();

                assertCopiedOnce(target);
            }
        }
    }

    @Test
    @Tag("slow")
    void resumes_after_crashes_lost_messages_and_failed_writes() throws SQLException {
        deposit("a", 1, 7);
        depositWithDeletedPrefix("b");
        AtomicInteger failedPasses = new AtomicInteger();

        Map<InjectedFault, Long> faults = ApplicationKit.explore(50, AccountCopyTest::bank, target -> {
            target.injectFaults();
            while (!tryCopy(target)) {
                failedPasses.incrementAndGet();
            }
            target.settle();

            assertCopiedOnce(target);
        });

        assertThat(failedPasses).as("failed passes with the faults %s", faults).hasPositiveValue();
    }

    @Test
    void a_batch_that_arrives_again_changes_nothing() throws SQLException {
        deposit("a", 1, 4);
        copy.copy();
        BankAccount.Import late = new BankAccount.Import(0, 1, List.of(new BankAccount.Changed(1, Instant.EPOCH)));

        assertThat(app.entity(BankAccount.class, "a").await(late)).isEqualTo(4);

        assertThat(amounts(app, "a")).containsExactly(1L, 2L, 3L, 4L);
    }

    @Test
    void a_snapshot_replaces_events_that_were_deleted_between_two_passes() throws SQLException {
        deposit("a", 1, 2);
        copy.copy();
        deposit("a", 3, 22);
        awaitDeletionUpTo("a", 10);

        assertThat(copy.copy()).isEmpty();

        assertThat(app.events(BankAccount.class, "a")).containsOnlyOnce(new BankAccount.Restored(55));
        assertThat(copy.compare()).isEmpty();
    }

    @Test
    void finds_an_account_whose_events_have_all_been_deleted() throws SQLException {
        deposit("a", 1, 10);
        await().atMost(PATIENCE).until(() -> source.snapshotIncluding("a", 10).isPresent());
        deleteUpTo(10);

        assertThat(copy.copy()).isEmpty();

        assertThat(app.events(BankAccount.class, "a"))
                .containsExactly(new BankAccount.Restored(55), new BankAccount.Copied(10));
        assertThat(copy.compare()).isEmpty();
    }

    @Test
    void refuses_a_deleted_prefix_without_a_snapshot() throws SQLException {
        deposit("a", 1, 5);
        deleteUpTo(2);

        assertThat(copy.copy())
                .containsExactly(entry("a", "the events up to 2 have been deleted, and no snapshot includes them"));

        assertThat(app.events(BankAccount.class, "a")).isEmpty();
    }

    @Test
    void stops_before_a_gap_and_copies_the_other_accounts() throws SQLException {
        deposit("a", 1, 7);
        deposit("b", 1, 2);
        database.execute("DELETE FROM event_journal WHERE sequence_number = 5");

        assertThat(copy.copy()).containsExactly(entry("a", "the journal has a gap between events 4 and 6"));

        assertThat(amounts(app, "a")).containsExactly(1L, 2L, 3L);
        assertThat(copy.compare()).containsOnlyKeys("a");
    }

    @Test
    void refuses_a_source_that_has_lost_copied_events() throws SQLException {
        deposit("a", 1, 4);
        copy.copy();
        database.execute("DELETE FROM event_journal WHERE sequence_number = 4");

        assertThat(copy.copy()).containsExactly(entry("a", "the source ends at event 3, but 4 has been copied"));
    }

    @Test
    void refuses_to_merge_when_both_systems_have_written() throws SQLException {
        deposit("a", 1, 2);
        copy.copy();
        app.entity(BankAccount.class, "a").await(new BankAccount.Change(100));
        deposit("a", 3, 3);

        assertThat(copy.copy().get("a")).contains("both systems have written after event 2");

        assertThat(amounts(app, "a")).containsExactly(1L, 2L, 100L);
    }

    @Test
    void the_comparison_finds_a_wrong_conversion() throws SQLException {
        deposit("a", 1, 1);
        app.entity(BankAccount.class, "a")
                .await(new BankAccount.Import(0, 1, List.of(new BankAccount.Changed(-1, Instant.EPOCH))));

        assertThat(copy.compare().get("a")).containsSubsequence("expected", "cents=1,", "was", "cents=-1,");
    }

    private static Node.Builder bank() {
        return Node.named("bank").entity(BankAccount.class, BankAccount::new);
    }

    private static AccountCopy copyTo(ApplicationKit target) {
        return new AccountCopy(source, id -> target.entity(BankAccount.class, id), BATCH_SIZE);
    }

    private static boolean tryCopy(ApplicationKit target) throws SQLException {
        try {
            assertThat(copyTo(target).copy()).isEmpty();
            return true;
        } catch (EntityException failure) {
            target.advance(Duration.ofSeconds(1));
            return false;
        }
    }

    private static void assertCopiedOnce(ApplicationKit target) {
        assertThat(amounts(target, "a")).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L);
        assertThat(amounts(target, "b"))
                .isEqualTo(LongStream.rangeClosed(11, 22).boxed().toList());
        assertThat(target.state(BankAccount.class, "b")).isEqualTo(new BankAccount.State(253, 22, false));
    }

    private static List<Long> amounts(ApplicationKit target, String id) {
        return target.events(BankAccount.class, id).stream()
                .filter(BankAccount.Changed.class::isInstance)
                .map(event -> ((BankAccount.Changed) event).cents())
                .toList();
    }

    /** Deposits each amount from {@code first} to {@code last}, so that an amount equals its sequence number. */
    private static void deposit(String id, long first, long last) {
        ActorRef<PekkoAccount.Command> account = Adapter.spawnAnonymous(pekko, new PekkoAccount(id));
        LongStream.rangeClosed(first, last)
                .forEach(cents -> AskPattern.<PekkoAccount.Command, PekkoAccount.Balance>ask(
                                account,
                                replyTo -> new PekkoAccount.Change(cents, replyTo),
                                PATIENCE,
                                Adapter.toTyped(pekko).scheduler())
                        .toCompletableFuture()
                        .join());
    }

    private static void depositWithDeletedPrefix(String id) {
        deposit(id, 1, 22);
        awaitDeletionUpTo(id, 10);
    }

    /** The behavior's retention deletes in the background. */
    private static void awaitDeletionUpTo(String id, long sequenceNr) {
        await().atMost(PATIENCE).until(() -> source.firstSequenceNr(id) == sequenceNr + 1);
    }

    /** Deletes as the plugin does, which keeps the last row and marks it. */
    private static void deleteUpTo(long sequenceNr) throws SQLException {
        database.execute(
                "DELETE FROM event_journal WHERE sequence_number < " + sequenceNr,
                "UPDATE event_journal SET deleted = TRUE WHERE sequence_number = " + sequenceNr);
    }

    /** Counts down before and after each request, and throws at zero. */
    private record Interrupting(EntityRef<BankAccount> account, AtomicInteger countdown)
            implements EntityRef<BankAccount> {
        @Override
        public <R> R await(Request<BankAccount, R> request) {
            countDown();
            R reply = account.await(request);
            countDown();
            return reply;
        }

        private void countDown() {
            if (countdown.decrementAndGet() == 0) {
                throw new IllegalStateException("interrupted");
            }
        }

        @Override
        public String id() {
            return account.id();
        }

        @Override
        public void tell(Request<BankAccount, ?> request) {
            account.tell(request);
        }

        @Override
        public <R> CompletionStage<R> ask(Request<BankAccount, R> request) {
            return account.ask(request);
        }

        @Override
        public <R> CompletionStage<R> ask(Request<BankAccount, R> request, Duration timeout) {
            return account.ask(request, timeout);
        }
    }
}
