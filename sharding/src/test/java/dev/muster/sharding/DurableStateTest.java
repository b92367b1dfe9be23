package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.Shelf.Book;
import dev.muster.sharding.Shelf.Stock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests durable-state entities on one real node. */
@Tag("real-time")
class DurableStateTest {
    private static final Book BOOK = new Book("a");

    private static ActorTestKit kit;
    private static Sharding sharding;

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        kit = TestNode.start(snapshots, Map.of());
        sharding = Sharding.start(
                kit.system(),
                List.of(
                        new EntityType<>(
                                Shelf.class, Shelf::new, TestNode.PATIENT.withPassivateAfter(Duration.ofMillis(300))),
                        new EntityType<>(Counter.class, Counter::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(8));
    }

    @AfterAll
    static void stop() {
        kit.shutdownTestKit();
    }

    @AfterEach
    void mend() {
        TestStates.mend();
    }

    @Test
    void a_request_is_answered_after_its_state_is_stored() {
        EntityRef<Shelf> shelf = sharding.entity(Shelf.class, "held");
        CompletableFuture<Void> gate = new CompletableFuture<>();
        shelf.await(new Shelf.Look());
        TestStates.GATE.set(gate);

        CompletableFuture<Integer> put = put(shelf);
        CompletableFuture<Stock> look = shelf.ask(new Shelf.Look()).toCompletableFuture();
        await(() -> gate.getNumberOfDependents() > 0);

        assertThat(put).isNotDone();
        assertThat(look).isNotDone();
        gate.complete(null);
        assertThat(put).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(1);
        assertThat(look).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(new Stock(List.of(BOOK), 0));
    }

    @Test
    void an_acknowledged_state_survives_passivation() {
        EntityRef<Shelf> shelf = sharding.entity(Shelf.class, "idle");
        shelf.await(new Shelf.Put(BOOK));
        shelf.await(new Shelf.Put(new Book("b")));
        shelf.await(new Shelf.Take());

        await(() -> Shelf.PASSIVATED.contains("idle=1"));

        assertThat(shelf.await(new Shelf.Look())).isEqualTo(new Stock(List.of(new Book("b")), 1));
        assertThat(shelf.await(new Shelf.Put(BOOK)))
                .as("the next revision follows")
                .isEqualTo(2);
    }

    @Test
    void a_rejected_write_fails_its_caller_immediately_and_the_entity_recovers_its_stored_state() {
        EntityRef<Shelf> shelf = sharding.entity(Shelf.class, "fenced");
        shelf.await(new Shelf.Put(BOOK));
        TestStates.FENCED.set(true);

        assertThatExceptionOfType(WriteFailed.class)
                .isThrownBy(() -> shelf.await(new Shelf.Take()))
                .withMessageContaining("Shelf [fenced]: the state store failed the write")
                .withMessageContaining("another node has taken over");
        TestStates.FENCED.set(false);

        await(() -> stock(shelf).equals(Optional.of(new Stock(List.of(BOOK), 0))));
    }

    @Test
    void after_a_failed_erasure_the_entity_continues_from_its_stored_state() {
        EntityRef<Shelf> shelf = sharding.entity(Shelf.class, "kept");
        shelf.await(new Shelf.Put(BOOK));
        TestStates.FENCED.set(true);

        assertThatExceptionOfType(WriteFailed.class)
                .isThrownBy(() -> shelf.await(new Shelf.Clear()))
                .withMessageContaining("the state store failed the write");

        TestStates.FENCED.set(false);
        await(() -> shelf.await(new Shelf.Look()).items().equals(List.of(BOOK)));
    }

    @Test
    void requests_queued_behind_a_failed_write_fail_immediately_without_effect() {
        EntityRef<Shelf> shelf = sharding.entity(Shelf.class, "behind");
        shelf.await(new Shelf.Look());
        CompletableFuture<Void> gate = new CompletableFuture<>();
        TestStates.GATE.set(gate);
        CompletableFuture<Integer> first = put(shelf);
        await(() -> gate.getNumberOfDependents() > 0);
        List<CompletableFuture<Integer>> waiting =
                Stream.generate(() -> put(shelf)).limit(100).toList();
        TestStates.GATE.set(CompletableFuture.completedFuture(null));

        gate.completeExceptionally(new IllegalStateException("no space"));

        assertThatThrownBy(() -> first.get(1, TimeUnit.MINUTES)).hasCauseInstanceOf(WriteFailed.class);
        CompletableFuture<?> all = CompletableFuture.allOf(waiting.toArray(CompletableFuture[]::new))
                .handle((done, failure) -> true);
        assertThat(all).as("answered long before the time-out").succeedsWithin(1, TimeUnit.MINUTES);
        assertThat(waiting.stream().filter(CompletableFuture::isCompletedExceptionally))
                .allSatisfy(lost -> assertThat(lost)
                        .failsWithin(0, TimeUnit.SECONDS)
                        .withThrowableThat()
                        .havingCause()
                        .isInstanceOf(EntityFailed.class)
                        .withMessageContaining("nothing was done"));
    }

    @Test
    void requests_beyond_the_queue_limit_are_rejected_during_a_slow_write() {
        EntityRef<Shelf> shelf = sharding.entity(Shelf.class, "besieged");
        shelf.await(new Shelf.Look());
        CompletableFuture<Void> gate = new CompletableFuture<>();
        TestStates.GATE.set(gate);
        CompletableFuture<Integer> first = put(shelf);
        await(() -> gate.getNumberOfDependents() > 0);
        TestStates.GATE.set(CompletableFuture.completedFuture(null));
        List<CompletionStage<Stock>> reads =
                Stream.generate(() -> shelf.ask(new Shelf.Look())).limit(990).toList();
        List<CompletableFuture<Integer>> writes =
                Stream.generate(() -> put(shelf)).limit(10).toList();

        assertThat(put(shelf))
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(Overloaded.class)
                .withMessage("Shelf [besieged] has 1000 requests waiting");
        gate.complete(null);

        assertThat(first).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(1);
        assertThat(reads).allSatisfy(read -> assertThat(read).succeedsWithin(1, TimeUnit.MINUTES));
        assertThat(writes.get(9)).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(11);
        assertThat(put(shelf)).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(12);
    }

    @Test
    void an_unreadable_state_fails_the_waiting_request_and_recovery_is_retried() {
        EntityRef<Shelf> shelf = sharding.entity(Shelf.class, "unreadable");
        TestStates.UNREADABLE.set(true);

        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> shelf.await(new Shelf.Look()))
                .withMessageContaining("Shelf [unreadable] could not start: IllegalStateException: disk unreadable");
        TestStates.UNREADABLE.set(false);

        await(() -> stock(shelf).isPresent());
    }

    @Test
    void a_failing_handler_fails_its_caller_and_queued_requests_are_still_handled() {
        EntityRef<Shelf> shelf = sharding.entity(Shelf.class, "failing");
        shelf.await(new Shelf.Put(BOOK));
        CompletableFuture<Void> jammed = shelf.ask(new Shelf.Jam("stuck")).toCompletableFuture();
        List<CompletableFuture<Stock>> behind = Stream.generate(
                        () -> shelf.ask(new Shelf.Look()).toCompletableFuture())
                .limit(50)
                .toList();

        assertThatThrownBy(() -> jammed.get(1, TimeUnit.MINUTES))
                .hasCauseInstanceOf(EntityFailed.class)
                .hasMessageContaining("Shelf [failing] failed: IllegalStateException: stuck");

        assertThat(behind)
                .allSatisfy(look ->
                        assertThat(look).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(new Stock(List.of(), -1)));
    }

    @Test
    void an_entity_asks_another_and_pipes_the_reply_to_itself() {
        EntityRef<Shelf> shelf = sharding.entity(Shelf.class, "asking");
        sharding.entity(Counter.class, "asked").await(new Counter.Add(6));

        shelf.await(new Shelf.Count("asked"));

        await(() -> stock(shelf).equals(Optional.of(new Stock(List.of(), 7))));
    }

    private static CompletableFuture<Integer> put(EntityRef<Shelf> shelf) {
        return shelf.ask(new Shelf.Put(BOOK), Duration.ofMinutes(5)).toCompletableFuture();
    }

    private static Optional<Stock> stock(EntityRef<Shelf> shelf) {
        try {
            return Optional.of(shelf.await(new Shelf.Look()));
        } catch (EntityFailed restarting) {
            return Optional.empty();
        }
    }

    private static void await(BooleanSupplier condition) {
        kit.createTestProbe().awaitAssert(Duration.ofMinutes(1), () -> {
            assertThat(condition.getAsBoolean()).isTrue();
            return true;
        });
    }
}
