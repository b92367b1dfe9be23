package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import dev.muster.entityapi.protocol.ShardingStats;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fills the memory budget of one node. */
@Tag("real-time")
@Tag("extended")
class OverloadTest {
    private static final int BUDGET_BYTES = 1 << 20;
    private static final Map<String, CompletableFuture<Void>> GATES = new ConcurrentHashMap<>();

    private static ActorTestKit kit;
    private static Sharding sharding;
    private static MemoryBudget budget;

    /** Counts its requests, and blocks in {@code Hold} until the test opens its gate. */
    static final class Sink extends Entity<Sink> {
        record Hold() implements Request<Sink, Void> {}

        record Put(String text) implements Request<Sink, Void> {}

        record Count() implements Request<Sink, Integer> {}

        record Park(String text) implements Request<Sink, Void> {}

        record Release(String text) implements Request<Sink, Void> {}

        record Broadcast(int receivers, int characters) implements Request<Sink, Void> {}

        private final Waiting<Void> parked = new Waiting<>();
        private int count;

        Sink() {
            on(Park.class, park -> replyLater(parked));
            on(Release.class, release -> {
                parked.replyAll(null);
                return done();
            });
            on(Broadcast.class, broadcast -> {
                for (int index = 0; index < broadcast.receivers(); index++) {
                    entity(Sink.class, "receiver-" + index).tell(new Put("x".repeat(broadcast.characters())));
                }
                return done();
            });
            on(Hold.class, hold -> {
                GATES.get(id()).join();
                return done();
            });
            on(Put.class, put -> {
                count++;
                return done();
            });
            on(Count.class, request -> reply(count));
        }
    }

    /** Has its own type, because a type stays overloaded for a while. */
    static final class Quote extends Entity<Quote> {
        record Pause() implements Request<Quote, Void> {}

        record Next() implements Request<Quote, Integer> {}

        private int count;

        Quote() {
            on(Pause.class, pause -> {
                GATES.get(id()).join();
                return done();
            });
            on(Next.class, next -> reply(++count));
        }
    }

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        kit = TestNode.start(snapshots, Map.of("muster.memory-budget", BUDGET_BYTES));
        sharding = Sharding.start(
                kit.system(),
                List.of(
                        new EntityType<>(Sink.class, Sink::new, TestNode.PATIENT),
                        new EntityType<>(Quote.class, Quote::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(1));
        budget = MemoryBudget.of(kit.system());
        sink("first").await(new Sink.Count());
    }

    @AfterEach
    void every_charge_is_released() {
        GATES.values().forEach(gate -> gate.complete(null));

        Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> budget.usedBytes() == 0);
    }

    @AfterAll
    static void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void a_tell_beyond_the_share_of_an_entity_throws_and_the_others_are_handled() {
        EntityRef<Sink> slow = hold("slow");

        int accepted = fill(slow, 10_000);

        assertThat(accepted * 10_000).isBetween(BUDGET_BYTES / 4, BUDGET_BYTES * 3 / 8 + 10_000);
        assertThatExceptionOfType(Overloaded.class).isThrownBy(() -> slow.await(new Sink.Put("x".repeat(10_000))));
        GATES.get("slow").complete(null);
        Awaitility.await().ignoreException(Overloaded.class).until(() -> slow.await(new Sink.Count()) == accepted);
    }

    @Test
    void small_requests_count_by_the_length_of_their_text() {
        assertThat(fill(hold("short"), 600) * 600).isLessThan(BUDGET_BYTES * 3 / 8);
    }

    @Test
    void a_quiet_entity_answers_while_others_hold_their_shares() {
        IntStream.range(0, 3).forEach(index -> fill(hold("busy-" + index), 10_000));

        sink("quiet").await(new Sink.Put("x".repeat(10_000)));

        assertThat(sink("quiet").await(new Sink.Count())).isOne();
    }

    @Test
    void parked_asks_are_bounded_and_leave_room_for_the_request_that_releases_them() {
        CompletableFuture<?> refusal = new CompletableFuture<>();
        Awaitility.await().atMost(Duration.ofMinutes(1)).until(() -> {
            for (int count = 0; count < 50; count++) {
                sink("parked").ask(new Sink.Park("x".repeat(1200))).exceptionally(failure -> {
                    refusal.completeExceptionally(failure);
                    return null;
                });
            }
            return refusal.isDone();
        });
        assertThatThrownBy(refusal::join).hasMessageContaining("pending asks");

        sink("parked").await(new Sink.Release("x".repeat(4000)));
    }

    @Test
    void the_tells_of_a_handler_may_overdraw_the_budget() {
        IntStream.range(0, 3).forEach(index -> hold("receiver-" + index));
        budget.charge(MemoryUse.QUEUED, BUDGET_BYTES);
        try {
            sink("first").await(new Sink.Broadcast(3, 50_000));
        } finally {
            budget.release(MemoryUse.QUEUED, BUDGET_BYTES);
        }
        GATES.values().forEach(gate -> gate.complete(null));

        Awaitility.await()
                .until(() -> IntStream.range(0, 3)
                        .allMatch(index -> sink("receiver-" + index).await(new Sink.Count()) == 1));
    }

    @Test
    void a_request_that_is_larger_than_the_budget_passes_alone() {
        sink("large").await(new Sink.Put("x".repeat(2 * BUDGET_BYTES)));

        assertThat(sink("large").await(new Sink.Count())).isOne();
    }

    @Test
    void a_new_entity_is_refused_while_too_many_are_being_activated() {
        budget.charge(MemoryUse.ACTIVATIONS, BUDGET_BYTES);
        try {
            assertThatThrownBy(() -> sink("new").await(new Sink.Count()))
                    .isInstanceOf(Overloaded.class)
                    .hasMessageContaining("activating too many");
            assertThat(sink("first").await(new Sink.Count())).isZero();
        } finally {
            budget.release(MemoryUse.ACTIVATIONS, BUDGET_BYTES);
        }
    }

    @Test
    void a_few_expired_asks_still_run_but_a_backlog_of_them_is_dropped() {
        assertThat(countAfterExpired("few", 3)).isEqualTo(4);
        assertThat(ShardingStats.of(kit.system()).droppedAsks.sum()).isZero();

        int handled = countAfterExpired("many", 200) - 1;

        assertThat(handled).isLessThan(8);
        assertThat(ShardingStats.of(kit.system()).droppedAsks.sum()).isEqualTo(200 - handled);
    }

    private static int countAfterExpired(String id, int asks) {
        EntityRef<Quote> quote = sharding.entity(Quote.class, id);
        GATES.put(id, new CompletableFuture<>());
        quote.await(new Quote.Next());
        quote.tell(new Quote.Pause());
        List<CompletableFuture<Integer>> expired = new ArrayList<>();
        for (int index = 0; index < asks; index++) {
            expired.add(quote.ask(new Quote.Next(), Duration.ofMillis(50)).toCompletableFuture());
        }
        expired.forEach(ask -> assertThatThrownBy(ask::join).hasCauseInstanceOf(AskTimeout.class));
        GATES.get(id).complete(null);
        return quote.await(new Quote.Next()) - 1;
    }

    private static EntityRef<Sink> hold(String id) {
        GATES.put(id, new CompletableFuture<>());
        sink(id).tell(new Sink.Hold());
        return sink(id);
    }

    /** Sends tells until one is refused, and returns how many were accepted. */
    private static int fill(EntityRef<Sink> sink, int characters) {
        for (int accepted = 0; ; accepted++) {
            try {
                sink.tell(new Sink.Put("x".repeat(characters)));
            } catch (Overloaded full) {
                return accepted;
            }
        }
    }

    private static EntityRef<Sink> sink(String id) {
        return sharding.entity(Sink.class, id);
    }
}
