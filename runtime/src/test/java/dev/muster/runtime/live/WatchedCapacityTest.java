package dev.muster.runtime.live;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class WatchedCapacityTest {
    @Test
    void watched_entities_that_exceed_the_capacity_do_not_keep_evicting_each_other() {
        AtomicInteger instances = new AtomicInteger();
        Supplier<Tally> factory = () -> {
            instances.incrementAndGet();
            return new Tally();
        };
        Node.Builder node = Node.named("live")
                .entity(Tally.class, factory, EntitySettings.defaults().withCapacity(1));
        try (ApplicationKit app = ApplicationKit.of(node, 1)) {
            for (int id = 0; id < 10; id++) {
                Recorder.of(app.entity(Tally.class, "t" + id).watch(new Tally.Get()));
            }
            app.advance(Duration.ofSeconds(5));
            int afterStart = instances.get();

            app.advance(Duration.ofSeconds(20));

            assertThat(instances).hasValue(afterStart);
        }
    }
}
