package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class WatchedCapacityTest {
    @Test
    void watched_entities_that_exceed_the_capacity_do_not_keep_evicting_each_other() {
        AtomicInteger instances = new AtomicInteger();
        Supplier<Counter> factory = () -> {
            instances.incrementAndGet();
            return new Counter();
        };
        ClusterKit.Application node = ClusterKit.application()
                .entity(Counter.class, factory, EntitySettings.defaults().withCapacity(1));
        try (ClusterKit app = ClusterKit.of(node, 1)) {
            for (int id = 0; id < 10; id++) {
                app.collect(app.entity(Counter.class, "t" + id).watch(new Counter.Get()));
            }
            app.advance(Duration.ofSeconds(5));
            int afterStart = instances.get();

            app.advance(Duration.ofSeconds(20));

            assertThat(instances).hasValue(afterStart);
        }
    }
}
