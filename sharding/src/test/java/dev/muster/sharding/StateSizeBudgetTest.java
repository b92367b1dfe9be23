package dev.muster.sharding;

import static java.util.stream.Collectors.toUnmodifiableMap;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Holds the bytes that a request allocates to the same figure for a small and a large state, before and after a restart.
 * The kit runs the caller, the entity and the store on this thread, so no other work is counted. Its own
 * bookkeeping takes about 8 kB for each request.
 */
@Tag("extended")
class StateSizeBudgetTest {
    private static final List<Integer> SIZES = List.of(100, 100_000);
    private static final Duration UNTIL_PASSIVATED = Duration.ofHours(1);
    private static final int NO_SNAPSHOTS = 1_000_000;
    private static final int ROUNDS = 10;
    private static final int REQUESTS_PER_ROUND = 200;

    record Product(long price, List<String> tags) {}

    static final class Prices extends DurableEntity<Prices, Map<String, Long>> {
        record Fill(int size) implements Request<Prices, Void> {}

        record Find(String sku) implements Request<Prices, Long> {}

        Prices() {
            super(Map.of());
            on(Prices.Fill.class, fill -> save(entries(fill.size(), sku -> 1L)).thenDone());
            on(Prices.Find.class, find -> reply(state().get(find.sku())));
        }
    }

    /** Its products contain lists, so their type does not show that they are immutable. */
    static final class Catalog extends EventSourcedEntity<Catalog, Catalog.Products, Catalog.Changed> {
        record Products(Map<String, Product> bySku, long version) {}

        record Changed(int size) {}

        record Fill(int size) implements Request<Catalog, Void> {}

        record Touch() implements Request<Catalog, Long> {}

        record Find(String sku) implements Request<Catalog, Long> {}

        Catalog() {
            super(new Products(Map.of(), 0));
            on(Catalog.Fill.class, fill -> persist(new Changed(fill.size())).thenDone());
            on(Touch.class, touch -> persist(new Changed(0)).thenReply(Products::version));
            on(Catalog.Find.class, find -> reply(state().bySku().get(find.sku()).price()));
        }

        @Override
        protected Products apply(Products products, Changed changed) {
            return new Products(
                    changed.size() == 0
                            ? products.bySku()
                            : entries(changed.size(), sku -> new Product(1, List.of("new"))),
                    products.version() + 1);
        }
    }

    static final class Inventory extends EventSourcedEntity<Inventory, Inventory.Counts, Inventory.Counted> {
        record Counts(Map<String, Long> bySku) {}

        record Counted(int size) {}

        record Count(int size) implements Request<Inventory, Integer> {}

        record Find(String sku) implements Request<Inventory, Long> {}

        Inventory() {
            super(new Counts(new HashMap<>()));
            on(
                    Count.class,
                    count -> persist(new Counted(count.size()))
                            .thenReply(counts -> counts.bySku().size()));
            on(Inventory.Find.class, find -> reply(state().bySku().get(find.sku())));
        }

        @Override
        protected Counts apply(Counts counts, Counted counted) {
            counts.bySku().putAll(entries(counted.size(), sku -> 1L));
            return counts;
        }
    }

    @Test
    void a_read_of_an_unmodifiable_map() {
        assertSameCost(Prices.class, Prices.Fill::new, new Prices.Find("sku7"), 1, 12_000);
    }

    @Test
    void a_read_of_nested_unmodifiable_collections() {
        assertSameCost(Catalog.class, Catalog.Fill::new, new Catalog.Find("sku7"), 1, 12_000);
    }

    @Test
    void an_event_beside_nested_unmodifiable_collections() {
        assertSameCost(Catalog.class, Catalog.Fill::new, new Catalog.Touch(), NO_SNAPSHOTS, 24_000);
    }

    @Test
    void a_read_of_an_unchecked_state() {
        assertSameCost(Inventory.class, Inventory.Count::new, new Inventory.Find("sku7"), 1, 12_000);
    }

    @Test
    void an_event_of_an_unchecked_state() {
        assertSameCost(Inventory.class, Inventory.Count::new, new Inventory.Count(1), NO_SNAPSHOTS, 24_000);
    }

    /** A snapshot encodes the whole state, so the events are measured between snapshots. */
    private static <E extends Entity<E>> void assertSameCost(
            Class<E> type,
            Function<Integer, Request<E, ?>> fill,
            Request<E, ?> request,
            int snapshotEvery,
            long maxBytes) {
        EntitySettings settings = EntitySettings.defaults().withSnapshotEvery(snapshotEvery);
        try (ClusterKit kit = ClusterKit.of(
                ClusterKit.application()
                        .entity(Prices.class, Prices::new)
                        .entity(Catalog.class, Catalog::new, settings)
                        .entity(Inventory.class, Inventory::new, settings.withUncheckedState()),
                1)) {
            Consumer<String> send = id -> kit.entity(type, id).await(request);
            SIZES.forEach(size -> kit.entity(type, "restarted" + size).await(fill.apply(size)));
            kit.advance(UNTIL_PASSIVATED);
            SIZES.forEach(size -> kit.entity(type, "fresh" + size).await(fill.apply(size)));

            // The rounds alternate, because the compiler removes allocations over time.
            Map<String, Long> bytes = new HashMap<>();
            for (int round = 0; round < ROUNDS; round++) {
                for (int size : SIZES) {
                    List.of("fresh" + size, "restarted" + size)
                            .forEach(id -> bytes.merge(id, bytesPerRequest(() -> send.accept(id)), Math::min));
                }
            }

            LongSummaryStatistics range =
                    bytes.values().stream().mapToLong(Long::longValue).summaryStatistics();
            assertThat(range.getMax())
                    .as("%s", bytes)
                    .isLessThan(range.getMin() * 6 / 5)
                    .isLessThan(maxBytes);
        }
    }

    private static long bytesPerRequest(Runnable request) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int index = 0; index < REQUESTS_PER_ROUND; index++) {
            request.run();
        }
        return (threads.getCurrentThreadAllocatedBytes() - before) / REQUESTS_PER_ROUND;
    }

    private static <V> Map<String, V> entries(int size, Function<String, V> value) {
        return IntStream.range(0, size)
                .mapToObj(number -> "sku" + number)
                .collect(toUnmodifiableMap(sku -> sku, value));
    }
}
