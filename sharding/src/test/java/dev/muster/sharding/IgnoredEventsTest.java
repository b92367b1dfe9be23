package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** An {@code apply} that returns its argument for an ignored event does not change its state in place. */
class IgnoredEventsTest {
    static final class Catalog extends EventSourcedEntity<Catalog, Catalog.Prices, Catalog.Priced> {
        record Prices(Map<String, Integer> bySku) {}

        record Priced(int cents) {}

        record Price(int cents) implements Request<Catalog, Integer> {}

        private final AtomicInteger applied;

        Catalog(AtomicInteger applied) {
            super(new Prices(Map.of()));
            this.applied = applied;
            on(
                    Price.class,
                    price -> persist(new Priced(price.cents()))
                            .thenReply(all -> all.bySku().size()));
        }

        @Override
        protected Prices apply(Prices prices, Priced event) {
            applied.incrementAndGet();
            if (event.cents() == 0) {
                return prices;
            }
            Map<String, Integer> next = new TreeMap<>(prices.bySku());
            next.put("sku " + event.cents(), event.cents());
            return new Prices(next);
        }
    }

    @Test
    void snapshots_of_a_copied_sorted_map_are_still_saved() {
        AtomicInteger applied = new AtomicInteger();
        EntitySettings settings = EntitySettings.defaults().withSnapshotEvery(10);
        try (ClusterKit kit = ClusterKit.of(
                ClusterKit.application().entity(Catalog.class, () -> new Catalog(applied), settings), 1)) {
            EntityRef<Catalog> catalog = kit.entity(Catalog.class, "a");
            IntStream.range(0, 55).forEach(cents -> catalog.await(new Catalog.Price(cents)));
            kit.advance(Duration.ofHours(1));
            applied.set(0);

            assertThat(catalog.await(new Catalog.Price(55))).isEqualTo(55);
            assertThat(applied).hasValueLessThanOrEqualTo(11);
        }
    }
}
