package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class StateUpcastTest {
    record Unsorted(List<String> tags) {}

    @Wire(version = 2)
    record Sorted(List<String> tags) {}

    @Wire("Tags")
    static final class First extends DurableEntity<First, Unsorted> {
        record Put() implements Request<First, Void> {}

        First() {
            super(new Unsorted(List.of()));
            on(First.Put.class, put -> save(new Unsorted(List.of("b", "a"))).thenDone());
        }
    }

    @Wire("Tags")
    static final class Second extends DurableEntity<Second, Sorted> {
        record Get() implements Request<Second, List<String>> {}

        Second() {
            super(new Sorted(List.of()));
            upcastState(Unsorted.class, old -> {
                old.tags().sort(null);
                return new Sorted(old.tags());
            });
            on(Get.class, get -> reply(state().tags()));
        }
    }

    @Test
    void an_upcast_may_modify_a_collection_that_was_stored_as_unmodifiable() {
        try (ClusterKit kit = ClusterKit.of(ClusterKit.application().entity(First.class, First::new), 1)) {
            kit.entity(First.class, "a").await(new First.Put());

            kit.switchTo(ClusterKit.application().entity(Second.class, Second::new));

            assertThat(kit.entity(Second.class, "a").await(new Second.Get())).containsExactly("a", "b");
        }
    }
}
