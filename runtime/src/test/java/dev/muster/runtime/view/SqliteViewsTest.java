package dev.muster.runtime.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.muster.persistence.sqlite.SqliteStore;
import dev.muster.persistence.view.ViewStore.Table;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.View;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.bridge.StoredEntityInspector;
import dev.muster.sharding.bridge.StoredEntityInspectors;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

@Tag("real-time")
@Tag("extended")
class SqliteViewsTest extends NodeViewsContract {
    @TempDir
    private Path data;

    static final class Tally extends EventSourcedEntity<Tally, Long, Tally.Added> {
        record Add() implements Request<Tally, Void> {}

        record Added() {}

        private final Duration timeToApply;

        Tally(Duration timeToApply) {
            super(0L);
            this.timeToApply = timeToApply;
            on(Add.class, add -> persist(new Added()).thenDone());
        }

        @Override
        protected Long apply(Long total, Added added) {
            LockSupport.parkNanos(timeToApply.toNanos());
            return total + 1;
        }
    }

    static final class Gated extends EventSourcedEntity<Gated, Long, Gated.Touched> {
        record Touch() implements Request<Gated, Void> {}

        record Touched() {}

        private final Runnable beforeApply;

        Gated(Runnable beforeApply) {
            super(0L);
            this.beforeApply = beforeApply;
            on(Touch.class, touch -> persist(new Touched()).thenDone());
        }

        @Override
        protected Long apply(Long total, Touched touched) {
            beforeApply.run();
            return total + 1;
        }
    }

    /** A view starts only a few loads until it knows how large the states are. */
    @Test
    void more_loads_start_even_if_the_first_ones_all_block_in_the_function() {
        int entities = 20;
        try (Node node =
                builder().entity(Gated.class, () -> new Gated(() -> {})).start()) {
            IntStream.range(0, entities)
                    .forEach(n -> node.entity(Gated.class, "gated " + n).await(new Gated.Touch()));
        }
        Semaphore reads = new Semaphore(0);
        Semaphore functions = new Semaphore(0);
        View<Long> view = View.ofEvents("totals", Gated.class, Long.class, (id, total) -> {
            functions.acquireUninterruptibly();
            return Optional.of(total);
        });
        try (Node node = builder()
                .entity(Gated.class, () -> new Gated(reads::acquireUninterruptibly))
                .view(view)
                .start()) {
            try {
                await().atMost(PATIENCE).until(() -> reads.getQueueLength() == RowLoader.MIN_RUNNING_LOADS);
                reads.release(1000);

                await().atMost(RowLoader.TIME_LIMIT.dividedBy(2)).until(() -> functions.getQueueLength() == entities);
            } finally {
                reads.release(1000);
                functions.release(1000);
            }

            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> get(node.view(view).count()) == entities);
        }
    }

    @Test
    void a_collected_failure_is_committed_although_a_large_state_lowers_the_limit_on_loads() {
        try (Node node = builder().start()) {
            for (String id : List.of("a0", "a1", "a2", "a3", "broken", "large", "x", "y", "z")) {
                node.entity(Profile.class, id).await(new Profile.Rename("x".repeat(id.equals("large") ? 500_000 : 1)));
            }
        }
        Semaphore functions = new Semaphore(0);
        View<Integer> view = View.ofState("lengths", Profile.class, Integer.class, (id, name) -> {
            if (id.equals("broken")) {
                throw new IllegalStateException("as requested");
            }
            functions.acquireUninterruptibly();
            return Optional.of(name.length());
        });
        // The second view halves the heap that the first may use.
        try (Node node = builder().view(view).view(Lot.OPEN).start()) {
            try {
                await().atMost(RowLoader.TIME_LIMIT.dividedBy(2))
                        .until(() -> get(node.view(view).status()).failures().size() == 1);
            } finally {
                functions.release(1000);
            }
        }
    }

    /** The function is so slow that the changes alone are more than the view can load. */
    @Test
    void a_build_ends_while_writes_outrun_the_view() {
        try (Node node = builder().start()) {
            IntStream.range(0, 500)
                    .mapToObj(n -> node.entity(Lot.class, "old " + n)
                            .ask(new Lot.Offer("ann", 1))
                            .toCompletableFuture())
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        View<Lot.State> view = View.ofEvents("lots", Lot.class, Lot.State.class, (id, lot) -> {
                    LockSupport.parkNanos(id.startsWith("new") ? 200_000_000 : 0);
                    return Optional.of(lot);
                })
                .index(Lot.State::seller);
        try (Node node = builder().view(view).start()) {
            await().atMost(PATIENCE).pollInterval(Duration.ofMillis(1)).until(() -> {
                IntStream.range(0, 600)
                        .mapToObj(n -> node.entity(Lot.class, "new " + n)
                                .ask(new Lot.Offer("bob", 1))
                                .toCompletableFuture())
                        .toList()
                        .forEach(CompletableFuture::join);
                return node.readiness().faults().isEmpty();
            });

            assertThat(node.view(view)
                            .where(Lot.State::seller)
                            .is("ann")
                            .count()
                            .toCompletableFuture()
                            .join())
                    .isEqualTo(500);
        }
    }

    @Override
    Node.Builder withStore(Node.Builder builder) {
        return builder.data(data);
    }

    @Test
    @Tag("slow")
    void few_large_states_are_loaded_at_a_time() {
        try (Node node = builder().start()) {
            IntStream.range(0, 60)
                    .forEach(id -> node.entity(Profile.class, "p" + id).await(new Profile.Rename("x".repeat(500_000))));
        }
        AtomicInteger running = new AtomicInteger();
        LongAccumulator most = new LongAccumulator(Math::max, 0);
        View<Integer> lengths = View.ofState("lengths", Profile.class, Integer.class, (id, name) -> {
            most.accumulate(running.incrementAndGet());
            LockSupport.parkNanos(Duration.ofMillis(150).toNanos());
            running.decrementAndGet();
            return Optional.of(name.length());
        });

        try (Node node = builder().view(lengths).start()) {
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> get(node.view(lengths).count()) == 60);
        }

        assertThat(most.get()).isLessThanOrEqualTo(8);
    }

    @Test
    @Tag("slow")
    void a_history_that_takes_longer_than_the_time_limit_gets_its_row() {
        View<Long> totals = View.ofEvents("totals", Tally.class, Long.class, (id, total) -> Optional.of(total));
        long events = RowLoader.TIME_LIMIT.toSeconds() + 5;
        try (Node node =
                builder().entity(Tally.class, () -> new Tally(Duration.ZERO)).start()) {
            LongStream.range(0, events)
                    .forEach(n -> node.entity(Tally.class, "t").await(new Tally.Add()));
        }

        try (Node node = builder()
                .entity(Tally.class, () -> new Tally(Duration.ofSeconds(1)))
                .view(totals)
                .start()) {
            await().atMost(PATIENCE.multipliedBy(3))
                    .until(() -> get(node.view(totals).status()).isReady());

            assertThat(get(node.view(totals).page(5)).values()).containsExactly(events);
        }
    }

    @Test
    void a_state_is_read_although_its_owner_keeps_deleting_the_events_ahead_of_the_reader() {
        EntitySettings trimming = EntitySettings.defaults().withSnapshotEvery(2).withKeptEvents(0);
        try (Node node = builder()
                .entity(Tally.class, () -> new Tally(Duration.ZERO), trimming)
                .start()) {
            ReaderSource source = new ReaderSource(SqliteStore.of(node.system()));
            AtomicInteger replays = new AtomicInteger();

            StoredEntityInspector.RebuiltState rebuilt = StoredEntityInspectors.of(node.system())
                    .forType("Tally")
                    .rebuildState("t", source::readNewestSnapshot, (from, consumer) -> {
                        if (replays.incrementAndGet() <= 3) {
                            await().atMost(PATIENCE).until(() -> {
                                node.entity(Tally.class, "t").await(new Tally.Add());
                                List<Long> stored = new ArrayList<>();
                                source.replay("Tally|t", from, event -> stored.add(event.sequenceNr()));
                                return !stored.contains(from);
                            });
                        }
                        return source.replay("Tally|t", from, consumer);
                    });

            assertThat(replays).hasValueGreaterThan(3);
            assertThat(rebuilt.fault()).isNull();
        }
    }

    @Test
    void a_restart_writes_only_the_rows_that_have_changed() {
        AtomicInteger surcharge = new AtomicInteger();
        View<Long> prices =
                View.ofEvents("prices", Lot.class, Long.class, (id, lot) -> Optional.of(lot.price() * surcharge.get()));
        Table built;
        try (Node node = builder().view(prices).start()) {
            IntStream.range(0, 450)
                    .mapToObj(n -> node.entity(Lot.class, "lot " + n).ask(new Lot.Offer("ann", n == 7 ? 1 : 0)))
                    .toList()
                    .forEach(NodeViewsContract::get);
            await().atMost(PATIENCE)
                    .ignoreExceptions()
                    .until(() -> get(node.view(prices).count()) == 450);
            built = tableOf(node);
        }
        surcharge.set(10);

        try (Node node = builder().view(prices).start()) {
            awaitScanAfter(node, positionOf(built).codes());

            assertThat(get(node.view(prices).page(500)).values()).containsOnlyOnce(10L);
            assertThat(tableOf(node).changeCount()).isEqualTo(built.changeCount() + 1);
        }
    }

    /** The first node builds the view alone. When it has gone, a node with the old setting is still left. */
    @Test
    @SuppressWarnings("try") // The nodes stop before the end of their blocks.
    void a_rolling_restart_with_another_setting_leaves_no_row_of_the_old_one() {
        try (Node first = builder().view(surcharges(0)).start()) {
            first.entity(Lot.class, "a").await(new Lot.Offer("ann", 1));
            awaitSurcharge(first, 0);
            try (Node second = joining(first).view(surcharges(0)).start();
                    Node third = joining(first).view(surcharges(10)).start()) {
                Set<String> formerCodes = positionOf(tableOf(third)).codes();
                first.close();
                awaitScanAfter(third, formerCodes);
                get(second.view(surcharges(0)).including("a").page(1));

                second.close();

                awaitSurcharge(third, 10);
            }
        }
    }

    private Node.Builder joining(Node seed) {
        return builder().seeds(seed.self().node().address());
    }

    private static View<Integer> surcharges(int setting) {
        return View.ofEvents("surcharges", Lot.class, Integer.class, (id, lot) -> Optional.of(setting));
    }

    private static void awaitSurcharge(Node node, int expected) {
        await().atMost(PATIENCE)
                .ignoreExceptions()
                .until(() -> get(node.view(surcharges(expected)).page(1)).values(), List.of(expected)::equals);
    }

    private static void awaitScanAfter(Node node, Set<String> formerCodes) {
        await().atMost(PATIENCE)
                .until(
                        () -> positionOf(tableOf(node)),
                        position -> !position.codes().containsAll(formerCodes) && !position.isScanning());
    }

    private static Table tableOf(Node node) {
        return get(SqliteStore.of(node.system()).viewStore().orElseThrow().listTables())
                .get(0);
    }

    private static FillPosition positionOf(Table table) {
        return FillPosition.of(table.progress()).orElseThrow();
    }

    @Test
    void a_node_with_a_view_database_does_not_start() {
        Node.Builder builder = builder().view(Lot.OPEN).viewDatabase(new PGSimpleDataSource());

        assertThatThrownBy(builder::start)
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("viewDatabase(...) is only for clusters on Cassandra");
    }
}
