package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Activates many more entities at once than their capacity allows. */
class ActivationFloodTest {
    private static final int CAPACITY = 10;

    private final Set<String> active = new HashSet<>();

    public static final class Page extends EventSourcedEntity<Page, Long, Page.Viewed> {
        public record Viewed() {}

        public record Get() implements Request<Page, Long> {}

        private final Set<String> active;

        Page(Set<String> active) {
            super(0L);
            this.active = active;
            on(Get.class, get -> reply(state()));
        }

        @Override
        protected Long apply(Long views, Viewed viewed) {
            return views + 1;
        }

        @Override
        protected void onActivate() {
            active.add(id());
        }

        @Override
        protected void onPassivate() {
            active.remove(id());
        }
    }

    @Test
    void entities_are_evicted_as_fast_as_they_recover() {
        try (ClusterKit app = start(EvictionOrder.LEAST_RECENTLY_USED)) {
            flood(app);

            assertThat(active).hasSizeLessThanOrEqualTo(2 * 3 * CAPACITY);
        }
    }

    @Test
    void recovering_entities_do_not_evict_one_that_is_used_frequently() {
        try (ClusterKit app = start(EvictionOrder.LEAST_FREQUENTLY_USED)) {
            for (int i = 0; i < 20; i++) {
                app.await(app.entity(Page.class, "home").ask(new Page.Get()));
            }

            flood(app);

            assertThat(active).contains("home");
        }
    }

    private ClusterKit start(EvictionOrder order) {
        EntitySettings settings =
                EntitySettings.defaults().withCapacity(CAPACITY).withEvictionOrder(order);
        return ClusterKit.of(ClusterKit.application().entity(Page.class, () -> new Page(active), settings), 1);
    }

    private static void flood(ClusterKit app) {
        app.await(CompletableFuture.allOf(IntStream.range(0, 500)
                .mapToObj(id ->
                        app.entity(Page.class, "p" + id).ask(new Page.Get()).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new)));
    }
}
