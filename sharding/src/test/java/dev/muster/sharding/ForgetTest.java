package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.muster.sharding.Diary.Burn;
import dev.muster.sharding.Diary.Pages;
import dev.muster.sharding.Diary.Read;
import dev.muster.sharding.Diary.Remind;
import dev.muster.sharding.Diary.Write;
import dev.muster.sharding.Shelf.Book;
import dev.muster.sharding.Shelf.Stock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/** Tests entity erasure on one real node. */
@Tag("real-time")
class ForgetTest {
    private static ActorTestKit kit;
    private static Sharding sharding;

    private EntityRef<Diary> diary;
    private EntityRef<Shelf> shelf;

    @BeforeAll
    static void start(@TempDir Path snapshots) {
        kit = TestNode.start(snapshots, Map.of());
        sharding = Sharding.start(
                kit.system(),
                List.of(
                        new EntityType<>(Diary.class, Diary::new, TestNode.PATIENT.withSnapshotEvery(3)),
                        new EntityType<>(Counter.class, Counter::new, TestNode.PATIENT),
                        new EntityType<>(Shelf.class, Shelf::new, TestNode.PATIENT.withRemember(Remember.ENTITIES))),
                ShardingSettings.defaults().withShards(8));
    }

    @AfterAll
    static void stop() {
        kit.shutdownTestKit();
    }

    @BeforeEach
    void choose_entities(TestInfo test) {
        diary = sharding.entity(Diary.class, test.getDisplayName());
        shelf = sharding.entity(Shelf.class, test.getDisplayName());
    }

    @AfterEach
    void mend() {
        FencingJournal.FENCED.set(false);
        FencingJournal.GATE.getAndSet(CompletableFuture.completedFuture(null)).complete(null);
        TestStates.mend();
    }

    @Test
    void an_erased_entity_replies_with_its_last_state_and_restarts_in_its_initial_state() {
        for (int i = 1; i <= 7; i++) {
            assertThat(diary.await(new Write("secret"))).isEqualTo(i);
        }

        assertThat(diary.await(new Burn()).texts()).hasSize(7);

        assertThat(diary.await(new Read())).isEqualTo(pages());
        assertThat(diary.await(new Write("new"))).isEqualTo(1);
        assertThat(diary.await(new Burn())).isEqualTo(pages("new"));
        assertThat(diary.await(new Burn())).isEqualTo(pages());
    }

    @Test
    void an_erased_durable_entity_restarts_in_its_initial_state() {
        shelf.await(new Shelf.Put(new Book("a")));

        assertThat(shelf.await(new Shelf.Clear())).isEqualTo(1);

        assertThat(shelf.await(new Shelf.Look())).isEqualTo(new Stock(List.of(), 0));
        assertThat(shelf.await(new Shelf.Put(new Book("b")))).isEqualTo(1);
    }

    @Test
    void the_reply_follows_the_erasure_and_queued_requests_reach_the_new_entity_in_order() {
        diary.await(new Write("secret"));
        CompletableFuture<Void> gate = new CompletableFuture<>();
        FencingJournal.GATE.set(gate);
        CompletableFuture<Pages> burnt = diary.ask(new Burn()).toCompletableFuture();
        List<CompletableFuture<Integer>> waiting = IntStream.rangeClosed(1, 50)
                .mapToObj(i -> diary.ask(new Write("new " + i)).toCompletableFuture())
                .toList();
        await(() -> gate.getNumberOfDependents() > 0);
        assertThat(burnt).isNotDone();

        FencingJournal.GATE.set(CompletableFuture.completedFuture(null));
        gate.complete(null);

        assertThat(burnt).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(pages("secret"));
        for (int i = 0; i < 50; i++) {
            assertThat(waiting.get(i)).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(i + 1);
        }
    }

    @Test
    void after_a_failed_erasure_the_entity_continues_from_its_stored_state() {
        diary.await(new Write("kept"));
        shelf.await(new Shelf.Put(new Book("kept")));
        FencingJournal.FENCED.set(true);
        TestStates.FENCED.set(true);

        assertThatExceptionOfType(WriteFailed.class)
                .isThrownBy(() -> diary.await(new Burn()))
                .withMessageContaining("the journal failed the write");
        assertThatExceptionOfType(WriteFailed.class)
                .isThrownBy(() -> shelf.await(new Shelf.Clear()))
                .withMessageContaining("the state store failed the write");
        FencingJournal.FENCED.set(false);
        TestStates.FENCED.set(false);

        await(() -> diary.await(new Read()).equals(pages("kept")));
        await(() -> shelf.await(new Shelf.Look()).items().equals(List.of(new Book("kept"))));
    }

    @Test
    void an_entity_is_erased_although_its_reply_function_throws() {
        diary.await(new Write("secret"));

        assertThatExceptionOfType(EntityFailed.class)
                .isThrownBy(() -> diary.await(new Diary.BurnBadly()))
                .withMessageContaining("burnt fingers");

        assertThat(diary.await(new Read())).isEqualTo(pages());
    }

    @Test
    void erasure_cancels_the_timers() {
        diary.await(new Remind("old", Duration.ofMillis(100)));
        diary.await(new Burn());
        diary.await(new Remind("new", Duration.ofMillis(300)));

        await(() -> !diary.await(new Read()).texts().isEmpty());

        assertThat(diary.await(new Read())).isEqualTo(pages("new"));
    }

    @Test
    void pending_pipe_results_of_an_erased_entity_do_not_reach_the_new_one() {
        CompletableFuture<String> letter = new CompletableFuture<>();
        Diary.LETTER.set(letter);
        diary.await(new Diary.AwaitLetter());
        CompletableFuture<Void> gate = new CompletableFuture<>();
        FencingJournal.GATE.set(gate);
        CompletableFuture<Pages> burnt = diary.ask(new Burn()).toCompletableFuture();
        CompletableFuture<Pages> behind = diary.ask(new Read()).toCompletableFuture();
        await(() -> gate.getNumberOfDependents() > 0);
        gate.complete(null);
        assertThat(burnt).succeedsWithin(1, TimeUnit.MINUTES);
        assertThat(behind).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo(pages());

        letter.complete("of an old friend");

        assertThat(diary.await(new Read())).isEqualTo(pages());
    }

    private static Pages pages(String... texts) {
        return new Pages(List.of(texts));
    }

    private static void await(BooleanSupplier condition) {
        kit.<Object>createTestProbe().awaitAssert(Duration.ofMinutes(1), () -> {
            assertThat(condition.getAsBoolean()).isTrue();
            return null;
        });
    }
}
