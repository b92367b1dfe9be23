package dev.muster.ctl;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
@Tag("real-time")
@SuppressWarnings("SameNameButDifferent") // each release has its own records of the same name
class ErasuresCommandTest {
    private final Set<String> handled = ConcurrentHashMap.newKeySet();

    @TempDir
    private Path data;

    static final class Old {
        public static final class Tab extends EventSourcedEntity<Tab, Long, Tab.Paid> {
            public record Paid(long number) {}

            public record Pay() implements Request<Tab, Void> {}

            public record Erase() implements Request<Tab, Void> {}

            public record Count() implements Request<Tab, Long> {}

            public Tab() {
                super(0L);
                applyVersion(1); // It keeps the snapshots of the new release.
                on(Pay.class, pay -> persist(new Paid(state() + 1)).thenDone());
                on(Erase.class, erase -> forget().thenDone());
                on(Count.class, count -> reply(state()));
            }

            @Override
            protected Long apply(Long count, Paid paid) {
                return count + 1;
            }
        }
    }

    static final class New {
        public static final class Tab extends EventSourcedEntity<Tab, Long, Tab.Paid> {
            public record Paid(long number, String till) {}

            public record Pay() implements Request<Tab, Void> {}

            public record Erase() implements Request<Tab, Void> {}

            public record Count() implements Request<Tab, Long> {}

            public Tab() {
                super(0L);
                on(Pay.class, pay -> persist(new Paid(state() + 1, "north")).thenDone());
                on(Erase.class, erase -> forget().thenDone());
                on(Count.class, count -> reply(state()));
            }

            @Override
            protected Long apply(Long count, Paid paid) {
                return count + 1;
            }
        }
    }

    @Test
    void an_erasure_whose_events_stay_after_a_rollback_is_listed_and_can_be_forced() {
        startOld().close();
        try (Node node = startNew()) {
            node.consumer("till").pause().toCompletableFuture().join();
            List.of("forced", "later", "kept")
                    .forEach(id -> node.entity(New.Tab.class, id).await(new New.Tab.Pay()));
        }
        try (Node node = startOld()) {
            node.consumer("till").resume().toCompletableFuture().join();
            await().atMost(Shop.PATIENCE)
                    .untilAsserted(
                            () -> assertThat(run(node, "consumers").out()).contains("forced", "later", "kept"));
            List.of("forced", "later")
                    .forEach(id -> node.entity(Old.Tab.class, id).tell(new Old.Tab.Erase()));
            await().atMost(Shop.PATIENCE)
                    .untilAsserted(() -> assertThat(run(node, "erasures").out())
                            .containsPattern("Tab +forced +20.*till.*stalled by a release")
                            .contains("later"));

            assertThat(node.entity(Old.Tab.class, "forced").await(new Old.Tab.Count()))
                    .isZero();

            assertThat(run(node, "erasures", "force", "Tab").code()).isEqualTo(2);
            assertThat(run(node, "erasures", "force", "Tab", "other").code()).isEqualTo(1);
            assertThat(run(node, "erasures", "force", "Tab", "forced").code()).isZero();

            await().atMost(Shop.PATIENCE)
                    .untilAsserted(() -> assertThat(run(node, "erasures").out())
                            .contains("later")
                            .doesNotContain("forced"));
            assertThat(run(node, "erasures", "force", "Tab", "--all").code()).isZero();
            await().atMost(Shop.PATIENCE).until(() -> run(node, "erasures").code() == 0);
        }
        try (Node node = startNew()) {
            node.entity(New.Tab.class, "kept")
                    .ask(new New.Tab.Erase(), Shop.PATIENCE)
                    .toCompletableFuture()
                    .join();
            await().atMost(Shop.PATIENCE)
                    .untilAsserted(() -> assertThat(handled).containsExactly("kept"));
        }
    }

    @Test
    void an_erasing_tell_takes_effect_although_the_consumer_stops_with_the_last_node() {
        try (Node node = startOld()) {
            for (int id = 0; id < 50; id++) {
                node.entity(Old.Tab.class, "" + id).tell(new Old.Tab.Pay());
                node.entity(Old.Tab.class, "" + id).tell(new Old.Tab.Erase());
            }
        }

        try (Node node = startOld()) {
            for (int id = 0; id < 50; id++) {
                assertThat(node.entity(Old.Tab.class, "" + id).await(new Old.Tab.Count()))
                        .isZero();
            }
        }
    }

    private Node startOld() {
        return shop().entity(Old.Tab.class, Old.Tab::new)
                .consumer(
                        "till",
                        Old.Tab.class,
                        event -> completedFuture(handled.add(event.entityId())),
                        erasure -> completedFuture(true))
                .start();
    }

    /** Its snapshots let the old release run the entities, although it cannot read their events. */
    private Node startNew() {
        return shop().entity(
                        New.Tab.class, New.Tab::new, EntitySettings.defaults().withSnapshotEvery(1))
                .consumer(
                        "till",
                        New.Tab.class,
                        event -> completedFuture(handled.add(event.entityId())),
                        erasure -> completedFuture(true))
                .start();
    }

    private Node.Builder shop() {
        Shop.writeToken();
        return Shop.serve(Node.named("shop").port(0).data(data).joinTimeout(Shop.PATIENCE));
    }

    private static CtlRun run(Node node, String... arguments) {
        return CtlRun.at(node.webAddress(), arguments);
    }
}
