package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.persistence.JournalProtocol.DeleteMessagesTo;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("real-time")
@Tag("extended")
class ShardingTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static ActorTestKit kit;
    private static Sharding sharding;

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        kit = TestNode.start(
                snapshots,
                Map.of("pekko.persistence.publish-plugin-commands", "on", "muster.largest-message", "64 KiB"));
        EntitySettings brief =
                TestNode.PATIENT.withPassivateAfter(Duration.ofMillis(200)).withSnapshotEvery(3);
        EntitySettings thrifty = TestNode.PATIENT.withSnapshotEvery(30).withKeptEvents(600);
        sharding = Sharding.start(
                kit.system(),
                List.of(
                        new EntityType<>(Counter.class, Counter::new, thrifty),
                        new EntityType<>(EntityKitTest.Picky.class, EntityKitTest.Picky::new, brief),
                        new EntityType<>(Gadget.class, Gadget::new, TestNode.PATIENT),
                        new EntityType<>(Purse.class, Purse::new, brief),
                        new EntityType<>(Diary.class, Diary::new, TestNode.PATIENT.withSnapshotEvery(3)),
                        new EntityType<>(Order.class, Order::new, TestNode.PATIENT),
                        new EntityType<>(Order.Ledger.class, Order.Ledger::new, TestNode.PATIENT),
                        new EntityType<>(Hermit.class, Hermit::new, TestNode.PATIENT),
                        new EntityType<>(Sleeper.class, Sleeper::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(8));
    }

    @AfterAll
    static void stop() {
        kit.shutdownTestKit();
    }

    @AfterEach
    void mend() {
        FencingJournal.FENCED.set(false);
        FencingJournal.UNREADABLE.set(false);
        FencingJournal.REFUSING.set(false);
        FencingJournal.GATE.getAndSet(CompletableFuture.completedFuture(null)).complete(null);
    }

    @Test
    void a_request_is_answered_after_its_event_is_written() {
        EntityRef<Counter> visits = sharding.entity(Counter.class, "visits/ä 1");

        assertThat(visits.await(new Counter.Add(3))).isEqualTo(3L);
        assertThat(visits.await(new Counter.Add(4))).isEqualTo(7L);
        assertThat(visits.await(new Counter.Get())).isEqualTo(7L);
    }

    @Test
    void an_entity_recovers_from_its_snapshot_and_events_after_passivation() {
        EntityRef<EntityKitTest.Picky> picky = sharding.entity(EntityKitTest.Picky.class, "idle");
        for (int i = 1; i <= 5; i++) {
            picky.await(new EntityKitTest.Picky.Put(i));
        }

        await(() -> EntityKitTest.Picky.PASSIVATED.contains("idle=5"));

        assertThat(picky.await(new EntityKitTest.Picky.Sum())).isEqualTo(15);
    }

    @Test
    void old_events_are_deleted_in_batches_of_a_tenth_of_the_retained_count() {
        TestProbe<DeleteMessagesTo> deletions = kit.createTestProbe(DeleteMessagesTo.class);
        kit.system()
                .classicSystem()
                .eventStream()
                .subscribe(Adapter.toClassic(deletions.getRef()), DeleteMessagesTo.class);
        EntityRef<Counter> busy = sharding.entity(Counter.class, "busy");

        for (int i = 0; i < 900; i++) {
            busy.await(new Counter.Add(1));
        }
        long first = nextDeletion(deletions, busy);
        // A slow snapshot store merges batches, so the first deletion may already cover all that is due.
        for (int i = 0; i < 60; i++) {
            busy.await(new Counter.Add(1));
        }
        long second = nextDeletion(deletions, busy);

        assertThat(first).isBetween(60L, 300L);
        assertThat(second).isBetween(first + 60, 360L);
    }

    @Test
    void an_entity_reads_the_clock_of_its_node() {
        Instant before = Instant.now();

        assertThat(sharding.entity(Gadget.class, "clock").await(new Gadget.Clock()))
                .isBetween(before, Instant.now());
    }

    @Test
    void a_failing_handler_fails_its_caller_and_is_not_retried() {
        EntityRef<Gadget> gadget = sharding.entity(Gadget.class, "failing");
        long before = sharding.counters().failures();

        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> gadget.await(new Gadget.Explode("too hot")))
                .withMessage("Gadget [failing] failed: IllegalStateException: too hot");

        assertThat(gadget.await(new Gadget.Ticks())).isZero();
        assertThat(sharding.counters().failures() - before).isEqualTo(1);
    }

    @Test
    void a_handler_failure_is_logged_once_with_its_stack_trace_and_escaped_line_breaks(@TempDir Path folder) {
        ActorTestKit fresh = TestNode.start(folder, Map.of()); // The shared node has already logged this failure.
        EntityRef<Gadget> gadget = Sharding.start(
                        fresh.system(),
                        List.of(new EntityType<>(Gadget.class, Gadget::new, TestNode.PATIENT)),
                        ShardingSettings.defaults().withShards(1))
                .entity(Gadget.class, "loud\nERROR");

        CapturedLog log = new CapturedLog();
        try (log) {
            assertThatExceptionOfType(EntityFailed.class)
                    .isThrownBy(() -> gadget.await(new Gadget.Explode("too\nhot")));
            // The entity has restarted, so its failure has been logged.
            assertThat(gadget.await(new Gadget.Ticks())).isZero();
        } finally {
            fresh.shutdownTestKit();
        }

        assertThat(log.containing("Gadget [")).singleElement().satisfies(line -> {
            assertThat(line.getFormattedMessage())
                    .isEqualTo("Gadget [loud\\nERROR] failed and restarts from its stored state");
            assertThat(line.getThrowableProxy().getMessage()).isEqualTo("java.lang.IllegalStateException: too\\nhot");
            assertThat(line.getThrowableProxy().getStackTraceElementProxyArray())
                    .anyMatch(
                            frame -> frame.getStackTraceElement().getClassName().equals(Gadget.class.getName()));
        });
    }

    @Test
    void a_fenced_write_fails_its_caller_immediately_and_the_entity_recovers() {
        EntityRef<Counter> counter = sharding.entity(Counter.class, "fenced");
        counter.await(new Counter.Add(1));
        FencingJournal.FENCED.set(true);

        assertThatExceptionOfType(WriteFailed.class)
                .isThrownBy(() -> counter.await(new Counter.Add(1)))
                .withMessageContaining("Counter [fenced]: the journal failed the write")
                .withMessageContaining("another node has taken over");
        FencingJournal.FENCED.set(false);

        await(() -> sharding.counters().failedWrites() >= 1);
        await(() -> total(counter).equals(Optional.of(1L)));
    }

    @Test
    void tells_that_arrive_during_a_write_are_not_lost() {
        EntityRef<Counter> counter = sharding.entity(Counter.class, "told while it writes");
        counter.await(new Counter.Get());
        CompletableFuture<Void> gate = new CompletableFuture<>();
        FencingJournal.GATE.set(gate);
        CompletableFuture<Long> first = asked(counter);
        await(() -> gate.getNumberOfDependents() > 0);
        for (int i = 0; i < 3_000; i++) {
            counter.tell(new Counter.Add(1));
        }
        FencingJournal.GATE.set(CompletableFuture.completedFuture(null));
        gate.complete(null);

        assertThat(first).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(1L);
        await(() -> total(counter).equals(Optional.of(3_001L)));
    }

    @Test
    void requests_queued_behind_a_failed_write_fail_immediately_without_effect() {
        EntityRef<Counter> counter = sharding.entity(Counter.class, "behind");
        counter.await(new Counter.Get());
        CompletableFuture<Void> gate = new CompletableFuture<>();
        FencingJournal.GATE.set(gate);
        CompletableFuture<Long> first = asked(counter);
        List<CompletableFuture<Long>> waiting =
                Stream.generate(() -> asked(counter)).limit(200).toList();
        await(() -> gate.getNumberOfDependents() > 0);
        FencingJournal.GATE.set(CompletableFuture.completedFuture(null));

        gate.completeExceptionally(new IllegalStateException("another node has taken over"));

        assertThat(first)
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(WriteFailed.class);
        CompletableFuture<?> all = CompletableFuture.allOf(waiting.toArray(CompletableFuture[]::new))
                .handle((done, failure) -> true);
        assertThat(all).as("answered long before the time-out").succeedsWithin(1, TimeUnit.MINUTES);
        assertThat(waiting.stream().filter(CompletableFuture::isCompletedExceptionally))
                .isNotEmpty()
                .allSatisfy(lost -> assertThat(lost)
                        .failsWithin(0, TimeUnit.SECONDS)
                        .withThrowableThat()
                        .havingCause()
                        .isInstanceOf(EntityFailed.class)
                        .withMessageContaining("nothing was done"));
    }

    @Test
    void requests_beyond_the_queue_limit_are_rejected_during_a_slow_write() {
        EntityRef<Counter> counter = sharding.entity(Counter.class, "besieged");
        counter.await(new Counter.Get());
        long before = sharding.counters().overloads();
        CompletableFuture<Void> gate = new CompletableFuture<>();
        FencingJournal.GATE.set(gate);
        CompletableFuture<Long> first = asked(counter);
        List<CompletableFuture<Long>> waiting =
                Stream.generate(() -> asked(counter)).limit(1000).toList();
        List<CompletableFuture<Long>> beyond =
                Stream.generate(() -> asked(counter)).limit(50).toList();

        assertThat(beyond)
                .allSatisfy(refused -> assertThat(refused)
                        .failsWithin(1, TimeUnit.MINUTES)
                        .withThrowableThat()
                        .havingCause()
                        .isInstanceOf(Overloaded.class)
                        .withMessage("Counter [besieged] has 1000 requests waiting"));
        assertThat(waiting).noneMatch(CompletableFuture::isDone);
        FencingJournal.GATE.set(CompletableFuture.completedFuture(null));
        gate.complete(null);

        assertThat(first).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(1L);
        assertThat(CompletableFuture.allOf(waiting.toArray(CompletableFuture[]::new)))
                .succeedsWithin(1, TimeUnit.MINUTES);
        assertThat(waiting.get(999)).isCompletedWithValue(1001L);
        assertThat(asked(counter)).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(1002L);
        assertThat(sharding.counters().overloads() - before).isEqualTo(50);
    }

    @Test
    void a_rejected_write_fails_its_caller_and_changes_nothing() {
        EntityRef<Counter> counter = sharding.entity(Counter.class, "refused");
        counter.await(new Counter.Add(1));
        FencingJournal.REFUSING.set(true);

        assertThatExceptionOfType(WriteFailed.class)
                .isThrownBy(() -> counter.await(new Counter.Add(1)))
                .withMessageContaining("Counter [refused]: the journal rejected the write");
        FencingJournal.REFUSING.set(false);

        assertThat(counter.await(new Counter.Get())).isEqualTo(1L);
    }

    @Test
    void a_keyed_retry_after_a_timeout_does_not_run_the_request_twice() {
        purse("d").await(new Purse.Deposit(100));
        FencingJournal.GATE.set(new CompletableFuture<>());
        assertThat(purse("d").once("order-1").ask(new Purse.Withdraw(30), Duration.ofMillis(300)))
                .failsWithin(PATIENCE)
                .withThrowableThat()
                .withCauseInstanceOf(AskTimeout.class);
        FencingJournal.GATE.get().complete(null);

        assertThat(purse("d").once("order-1").await(new Purse.Withdraw(30))).isEqualTo(70);

        assertThat(purse("d").await(new Purse.Balance())).isEqualTo(70);
    }

    @Test
    void a_keyed_request_is_resent_until_its_write_succeeds() {
        purse("e").await(new Purse.Deposit(100));
        FencingJournal.REFUSING.set(true);
        CompletableFuture<Long> left =
                purse("e").once("order-1").ask(new Purse.Withdraw(30), PATIENCE).toCompletableFuture();
        assertThatExceptionOfType(EntityException.class)
                .isThrownBy(() -> purse("e").await(new Purse.Deposit(1)));
        FencingJournal.REFUSING.set(false);

        assertThat(left.join()).isEqualTo(70);
    }

    @Test
    void tells_from_a_handler_are_sent_only_if_its_write_commits() {
        FencingJournal.REFUSING.set(true);
        assertThatExceptionOfType(WriteFailed.class).isThrownBy(() -> order("a").await(new Order.Pay(1)));
        FencingJournal.REFUSING.set(false);
        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> order("b").await(new Order.PayBadly(2)));

        order("a").await(new Order.Pay(3));
        order("b").await(new Order.Pay(4));

        EntityRef<Order.Ledger> ledger = sharding.entity(Order.Ledger.class, "all");
        Awaitility.await()
                .atMost(PATIENCE)
                .untilAsserted(() ->
                        assertThat(ledger.await(new Order.Ledger.Booked())).contains("a:3", "b:4"));
        assertThat(ledger.await(new Order.Ledger.Booked())).doesNotContain("a:1", "b:2");
    }

    @Test
    void a_handler_that_blocks_on_an_ask_still_gets_the_reply() {
        assertThat(order("i").await(new Order.Impatient())).isEmpty();
    }

    @Test
    void the_reply_follows_the_erasure_and_queued_requests_reach_the_new_entity_in_order() {
        EntityRef<Diary> diary = sharding.entity(Diary.class, "burnt");
        diary.await(new Diary.Write("secret"));
        CompletableFuture<Void> gate = new CompletableFuture<>();
        FencingJournal.GATE.set(gate);
        CompletableFuture<Diary.Pages> burnt = diary.ask(new Diary.Burn()).toCompletableFuture();
        List<CompletableFuture<Integer>> waiting = IntStream.rangeClosed(1, 50)
                .mapToObj(i -> diary.ask(new Diary.Write("new " + i)).toCompletableFuture())
                .toList();
        await(() -> gate.getNumberOfDependents() > 0);
        assertThat(burnt).isNotDone();

        FencingJournal.GATE.set(CompletableFuture.completedFuture(null));
        gate.complete(null);

        assertThat(burnt).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(new Diary.Pages(List.of("secret")));
        for (int i = 0; i < 50; i++) {
            assertThat(waiting.get(i)).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(i + 1);
        }
    }

    @Test
    void after_a_failed_erasure_the_entity_continues_from_its_stored_state() {
        EntityRef<Diary> diary = sharding.entity(Diary.class, "kept");
        diary.await(new Diary.Write("kept"));
        FencingJournal.FENCED.set(true);

        assertThatExceptionOfType(WriteFailed.class)
                .isThrownBy(() -> diary.await(new Diary.Burn()))
                .withMessageContaining("the journal failed the write");

        FencingJournal.FENCED.set(false);
        await(() -> diary.await(new Diary.Read()).texts().equals(List.of("kept")));
    }

    @Test
    void an_unreadable_journal_fails_the_caller_at_once() {
        FencingJournal.UNREADABLE.set(true);
        EntityRef<Counter> counter = sharding.entity(Counter.class, "unreadable");

        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> counter.await(new Counter.Get()))
                .satisfies(failed -> assertThat(failed.getMessage())
                        .as("the first when the request arrives in time, the second when the actor had stopped by then")
                        .matches("Counter \\[unreadable\\] (could not start: .*disk unreadable|stopped before .*)"));
    }

    @Test
    void where_names_the_node_without_starting_the_entity() {
        sharding.entity(Counter.class, "here").await(new Counter.Get());
        long entities = sharding.counters().entities();
        Cluster cluster = Cluster.get(kit.system());

        assertThat(sharding.where(Counter.class, "here"))
                .succeedsWithin(1, TimeUnit.MINUTES)
                .satisfies(owner -> assertThat(owner.orElseThrow().uid())
                        .isEqualTo(cluster.selfMember().uniqueAddress().longUid()));
        assertThat(sharding.where(Hermit.class, "nobody"))
                .succeedsWithin(1, TimeUnit.MINUTES)
                .isEqualTo(Optional.empty());
        assertThat(sharding.counters().entities()).isLessThanOrEqualTo(entities);
    }

    @Test
    void timer_requests_and_pipe_results_reach_the_entity() {
        EntityRef<Gadget> gadget = sharding.entity(Gadget.class, "busy");

        gadget.await(new Gadget.Arm(Duration.ofMillis(10)));
        gadget.await(new Gadget.Fetch("x"));

        await(() -> gadget.await(new Gadget.Ticks()) >= 2);
        await(() -> gadget.await(new Gadget.Last()).equals("x@busy"));
        gadget.await(new Gadget.Disarm());
        int ticks = gadget.await(new Gadget.Ticks());
        assertThat(ticks).isGreaterThanOrEqualTo(2);
    }

    @Test
    void oversized_messages_fail_as_unserializable() {
        EntityRef<Gadget> gadget = sharding.entity(Gadget.class, "large");

        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> gadget.await(new Gadget.Repeat("x".repeat(70_000), 1)))
                .withMessageMatching("Gadget.Repeat has 70... bytes, more than the 65536 of muster.largest-message");
        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> gadget.await(new Gadget.Repeat("x".repeat(1000), 70)))
                .withMessageMatching(
                        "the reply to Gadget.Repeat has 70... bytes, more than the 65536 of muster.largest-message");
        assertThat(gadget.await(new Gadget.Repeat("x", 3))).isEqualTo("xxx");
    }

    @Test
    void a_timeout_names_the_entity_its_shard_and_the_owner() {
        EntityRef<Sleeper> sleeper = sharding.entity(Sleeper.class, "s");
        sleeper.await(new Sleeper.Nap(0));

        CompletionStage<Long> answer = sleeper.ask(new Sleeper.Nap(700), Duration.ofMillis(100));

        assertThat(answer)
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(AskTimeout.class)
                .withMessageContaining(
                        "Sleeper [s] did not answer Sleeper.Nap within 100 ms; shard 5 is on 127.0.0.1:");
    }

    @Test
    void shards_are_counted_by_type() {
        sharding.entity(Counter.class, "a").await(new Counter.Get());

        assertThat(sharding.localShards())
                .hasEntrySatisfying("Counter", shards -> assertThat(shards).isBetween(1, 8));
    }

    @Test
    void a_hot_entity_and_its_shard_are_reported() {
        EntityRef<Counter> hot = sharding.entity(Counter.class, "hot");
        for (int turn = 0; turn < 30_000; turn++) { // Far more than any other test sends to one entity.
            hot.tell(new Counter.Get());
            if (turn % 500 == 0) {
                hot.await(new Counter.Get());
            }
        }

        assertThat(sharding.hot(Counter.class))
                .first()
                .extracting(HotEntity::id)
                .isEqualTo("hot");
        assertThat(sharding.shards(Counter.class)).hasSize(8).anySatisfy(shard -> {
            assertThat(shard.entities()).isPositive();
            assertThat(shard.perSecond()).isPositive();
            assertThat(shard.epoch()).isPositive();
            assertThat(shard.owner()).isNotNull();
            assertThat(shard.held()).isZero();
            assertThat(shard.handingOff()).isNull();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\ud800"})
    void an_invalid_id_is_rejected(String id) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> sharding.entity(Counter.class, id))
                .withMessageStartingWith("an entity id must");
    }

    @Test
    void a_long_or_missing_id_is_rejected() {
        assertThatIllegalArgumentException().isThrownBy(() -> sharding.entity(Counter.class, "ä".repeat(513)));
        assertThatIllegalArgumentException().isThrownBy(() -> sharding.entity(Counter.class, null));
        assertThat(sharding.entity(Counter.class, "ä".repeat(512)).await(new Counter.Get()))
                .isZero();
    }

    @Test
    void an_unregistered_type_is_rejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> sharding.entity(EntityKitTest.Hasty.class, "p"))
                .withMessage("Hasty is not an entity type of this node; register it before the node starts");
    }

    /** Returns the total, or empty while the entity is restarting. */
    private static Optional<Long> total(EntityRef<Counter> counter) {
        try {
            return Optional.of(counter.await(new Counter.Get()));
        } catch (EntityFailed stopped) {
            return Optional.empty();
        }
    }

    private static CompletableFuture<Long> asked(EntityRef<Counter> counter) {
        return counter.ask(new Counter.Add(1), Duration.ofMinutes(5)).toCompletableFuture();
    }

    /** Skips the deletions of other entities, which may be published after their test has ended. */
    private static long nextDeletion(TestProbe<DeleteMessagesTo> deletions, EntityRef<Counter> counter) {
        return Stream.generate(deletions::receiveMessage)
                .filter(deletion -> deletion.persistenceId().equals("Counter|" + counter.id()))
                .findFirst()
                .orElseThrow()
                .toSequenceNr();
    }

    private static EntityRef<Purse> purse(String id) {
        return sharding.entity(Purse.class, id);
    }

    private static EntityRef<Order> order(String id) {
        return sharding.entity(Order.class, id);
    }

    private static void await(BooleanSupplier condition) {
        kit.<Object>createTestProbe().awaitAssert(Duration.ofMinutes(1), () -> {
            assertThat(condition.getAsBoolean()).isTrue();
            return null;
        });
    }

    /** An entity type that never receives a request. */
    public static final class Hermit extends Entity<Hermit> {}

    /** Blocks its thread, which an entity should not do. */
    public static final class Sleeper extends Entity<Sleeper> {
        public record Nap(long millis) implements Request<Sleeper, Long> {}

        public Sleeper() {
            on(Nap.class, nap -> {
                java.util.concurrent.locks.LockSupport.parkNanos(nap.millis() * 1_000_000);
                return reply(nap.millis());
            });
        }
    }
}
