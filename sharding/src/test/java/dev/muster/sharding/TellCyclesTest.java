package dev.muster.sharding;

import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entities.foundation.memory.MemoryBudget;
import dev.muster.entities.foundation.memory.MemoryUse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tells that multiply in a cycle on one node never stall it, although they exceed the memory budget. */
@Tag("real-time")
@Tag("extended")
class TellCyclesTest {
    private static final int BUDGET_BYTES = 4 << 20;
    private static final int PAGES = 120;
    private static final int ROWS_PER_PAGE = 10;
    private static final String PAYLOAD = "x".repeat(4_000);

    private final CompletableFuture<Void> gate = new CompletableFuture<>();
    private final Queue<Integer> rows = new ConcurrentLinkedQueue<>();
    private final AtomicLong peakWaitingBytes = new AtomicLong();
    private ActorTestKit kit;
    private Sharding sharding;

    /** Becomes rows for the importer {@code via}, which sends each on to the page's importer {@code hops} times. */
    private record Page(int number, String via, int hops) implements Request<Importer, Void> {}

    private record Row(int number, String home, int hops, String payload) implements Request<Importer, Void> {}

    /** Becomes pages that the importer sends to itself, so that no row may pass them. */
    private record Book() implements Request<Importer, Void> {}

    private record Write() implements Request<Importer, Void> {}

    private record Imported() {}

    private record Split(int number) implements Request<Splitter, Void> {}

    private record Part(int number, String payload) implements Request<Splitter, Void> {}

    private final class Importer extends EventSourcedEntity<Importer, Integer, Imported> {
        Importer() {
            super(0);
            on(Book.class, book -> {
                IntStream.range(0, PAGES).forEach(page -> self().tell(new Page(page, id(), 0)));
                return done();
            });
            on(Page.class, page -> {
                gate.join();
                rowsOf(page.number())
                        .forEach(row ->
                                entity(Importer.class, page.via()).tell(new Row(row, id(), page.hops(), PAYLOAD)));
                return persist(new Imported()).thenDone();
            });
            on(Row.class, row -> {
                if (row.hops() == 0) {
                    onRow(row.number());
                } else {
                    entity(Importer.class, row.home()).tell(new Row(row.number(), row.home(), row.hops() - 1, PAYLOAD));
                }
                return done();
            });
            on(Write.class, write -> persist(new Imported()).thenDone());
        }

        @Override
        protected Integer apply(Integer count, Imported event) {
            return count + 1;
        }
    }

    /** Stores nothing, so its handlers cannot run again. */
    private final class Splitter extends Entity<Splitter> {
        Splitter() {
            on(Split.class, split -> {
                gate.join();
                rowsOf(split.number()).forEach(row -> self().tell(new Part(row, PAYLOAD)));
                return done();
            });
            on(Part.class, part -> {
                onRow(part.number());
                return done();
            });
        }
    }

    private static IntStream rowsOf(int page) {
        return IntStream.range(page * ROWS_PER_PAGE, (page + 1) * ROWS_PER_PAGE);
    }

    private void onRow(int number) {
        peakWaitingBytes.accumulateAndGet(waitingBytes(), Math::max);
        rows.add(number);
    }

    private long waitingBytes() {
        return MemoryBudget.of(kit.system()).usedBytes(MemoryUse.WAITING_TELLS);
    }

    @BeforeEach
    void start(@TempDir Path snapshots) {
        kit = TestNode.start(snapshots, Map.of("muster.memory-budget", BUDGET_BYTES));
        sharding = Sharding.start(
                kit.system(),
                List.of(
                        new EntityType<>(Importer.class, Importer::new, TestNode.PATIENT),
                        new EntityType<>(Splitter.class, Splitter::new, TestNode.PATIENT)),
                ShardingSettings.defaults().withShards(4));
    }

    @AfterEach
    void stop() {
        gate.complete(null);
        kit.shutdownTestKit();
    }

    @Test
    void an_entity_handles_all_its_own_tells_in_order_and_leaves_room_for_its_type() {
        importPages(PAGES, "a", 0);

        awaitRowsInOrder(PAGES);
        assertThat(peakWaitingBytes.get()).isBetween(1L, BUDGET_BYTES / 2L);
    }

    @Test
    void an_entitys_own_tells_have_room_for_a_next_step() {
        importPages(PAGES, "a", 1);

        awaitRowsInOrder(PAGES);
    }

    @Test
    void two_entities_whose_tells_multiply_in_a_cycle_handle_them_all() {
        importPages(PAGES * 2, "b", 1);

        awaitRowsInOrder(PAGES * 2);
    }

    @Test
    void an_entity_that_stores_nothing_handles_all_its_own_tells() {
        IntStream.range(0, PAGES)
                .forEach(page -> sharding.entity(Splitter.class, "s").tell(new Split(page)));
        gate.complete(null);

        awaitRowsInOrder(PAGES);
    }

    @Test
    void a_deadlock_that_no_order_can_end_drops_tells_with_a_warning_until_the_rest_fits() {
        EntityRef<Importer> importer = sharding.entity(Importer.class, "a");
        gate.complete(null);

        try (CapturedLog log = new CapturedLog()) {
            importer.tell(new Book());
            patiently().until(() -> !rows.isEmpty() && waitingBytes() == 0);

            assertThat(log.containing("waits for this entity in turn")).isNotEmpty();
        }
        importer.await(new Write());
        assertThat(List.copyOf(rows)).isSorted().doesNotHaveDuplicates();
        assertThat(rows.size() % ROWS_PER_PAGE).isZero();
        assertThat(peakWaitingBytes.get()).isLessThan(BUDGET_BYTES / 2L);
    }

    private void importPages(int count, String via, int hops) {
        IntStream.range(0, count)
                .forEach(page -> sharding.entity(Importer.class, "a").tell(new Page(page, via, hops)));
        gate.complete(null);
    }

    private void awaitRowsInOrder(int pages) {
        patiently().until(() -> rows.size() >= pages * ROWS_PER_PAGE);
        assertThat(rows)
                .containsExactlyElementsOf(
                        IntStream.range(0, pages * ROWS_PER_PAGE).boxed().toList());
    }
}
