package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class CommittedStateTest {
    private static final Duration UNTIL_PASSIVATED = Duration.ofHours(1);

    enum Ending {
        WRITE,
        REJECT,
        THROW,
        REPLY
    }

    @WireBean
    public static class Items {
        public String owner;
        public List<Integer> all = new ArrayList<>();
    }

    public static final class Saved extends DurableEntity<Saved, Items> {
        public record Put(List<Integer> items, Ending ending) implements Request<Saved, Void> {
            Put(int item, Ending ending) {
                this(List.of(item), ending);
            }
        }

        public record Get() implements Request<Saved, Items> {}

        Saved() {
            super(new Items());
            on(Saved.Get.class, get -> reply(state()));
            on(Saved.Put.class, put -> {
                state().all.addAll(put.items());
                return switch (put.ending()) {
                    case WRITE -> save(state()).thenDone();
                    case REJECT -> reject("invalid");
                    case THROW -> throw new IllegalStateException("planted");
                    case REPLY -> done();
                };
            });
        }

        @Override
        protected void onActivate() {
            state().owner = id();
        }
    }

    public static final class Sourced extends EventSourcedEntity<Sourced, Sourced.Pages, Sourced.Added> {
        public record Pages(List<Integer> current, List<List<Integer>> all) {}

        public record Added(int item, boolean listsPage) {}

        public record Put(int item, Ending ending) implements Request<Sourced, Void> {}

        public record ListPage() implements Request<Sourced, Void> {}

        public record Get() implements Request<Sourced, Pages> {}

        Sourced() {
            super(new Pages(new ArrayList<>(), new ArrayList<>()));
            on(Sourced.Get.class, get -> reply(state()));
            on(ListPage.class, list -> persist(new Added(0, true)).thenDone());
            on(Sourced.Put.class, put -> {
                if (put.ending() == Ending.WRITE) {
                    return persist(new Added(put.item(), false)).thenDone();
                }
                state().current().add(put.item());
                if (put.ending() == Ending.THROW) {
                    throw new IllegalStateException("planted");
                }
                return reject("invalid");
            });
        }

        @Override
        protected Pages apply(Pages pages, Added added) {
            if (added.listsPage()) {
                pages.all().add(pages.current());
            } else {
                pages.current().add(added.item());
            }
            return pages;
        }
    }

    @Test
    void only_the_writes_among_drawn_requests_change_the_state() {
        for (int seed = 1; seed <= 12; seed++) {
            try (ClusterKit kit = open(seed, seed % 2 == 0)) {
                EntityRef<Saved> saved = kit.entity(Saved.class, "a");
                EntityRef<Sourced> sourced = kit.entity(Sourced.class, "a");
                List<Integer> ofSaved = sendDrawn(kit, new Random(seed), saved, Saved.Put::new);
                List<Integer> ofSourced = sendDrawn(kit, new Random(-seed), sourced, Sourced.Put::new);

                for (int activation = 0; activation < 2; activation++) {
                    assertThat(saved.await(new Saved.Get()).all)
                            .as("seed %d", seed)
                            .isNotEmpty()
                            .containsExactlyInAnyOrderElementsOf(ofSaved);
                    assertThat(sourced.await(new Sourced.Get()).current())
                            .as("seed %d", seed)
                            .isNotEmpty()
                            .containsExactlyInAnyOrderElementsOf(ofSourced);
                    kit.advance(UNTIL_PASSIVATED);
                }
            }
        }
    }

    @Test
    void a_write_of_only_a_reply_stores_no_change() {
        try (ClusterKit kit = open(1, false)) {
            EntityRef<Saved> saved = kit.entity(Saved.class, "a");
            saved.await(new Saved.Put(1, Ending.WRITE));
            assertThatThrownBy(() -> saved.once("key").await(new Saved.Put(2, Ending.REJECT)))
                    .isInstanceOf(RequestRejected.class);
            kit.advance(UNTIL_PASSIVATED);

            assertThat(saved.await(new Saved.Get()).all).containsExactly(1);
        }
    }

    @Test
    void unsaved_changes_are_undone_without_what_on_activate_has_prepared() {
        try (ClusterKit kit = open(1, false)) {
            EntityRef<Saved> saved = kit.entity(Saved.class, "a");
            assertThatThrownBy(() -> saved.await(new Saved.Put(1, Ending.REJECT)))
                    .isInstanceOf(RequestRejected.class);

            assertThat(saved.await(new Saved.Get()).owner).isEqualTo("a");
            assertThat(saved.await(new Saved.Get()).all).isEmpty();
        }
    }

    @Test
    void neither_a_snapshot_nor_a_rejection_splits_a_shared_list() {
        try (ClusterKit kit = open(1, false)) {
            EntityRef<Sourced> sourced = kit.entity(Sourced.class, "a");
            sourced.await(new Sourced.ListPage());
            IntStream.range(0, 120).forEach(item -> sourced.await(new Sourced.Put(item, Ending.WRITE)));
            kit.advance(UNTIL_PASSIVATED);
            assertThatThrownBy(() -> sourced.await(new Sourced.Put(-1, Ending.REJECT)))
                    .isInstanceOf(RequestRejected.class);
            sourced.await(new Sourced.Put(120, Ending.WRITE));

            assertThat(sourced.await(new Sourced.Get()).all())
                    .containsExactly(IntStream.rangeClosed(0, 120).boxed().toList());
        }
    }

    @Test
    void a_large_state_is_restored_after_a_request_that_was_taken_for_a_query() {
        try (ClusterKit kit = open(1, false)) {
            EntityRef<Saved> saved = kit.entity(Saved.class, "a");
            saved.await(new Saved.Put(Collections.nCopies(2000, 0), Ending.WRITE));
            saved.await(new Saved.Put(List.of(), Ending.REPLY));
            assertThatThrownBy(() -> saved.await(new Saved.Put(1, Ending.REJECT)))
                    .isInstanceOf(RequestRejected.class);

            assertThat(saved.await(new Saved.Get()).all).hasSize(2000);
        }
    }

    /** Sends bursts of requests, some with a key, and returns the items that were acknowledged. */
    private static <E extends Entity<E>> List<Integer> sendDrawn(
            ClusterKit kit, Random random, EntityRef<E> entity, BiFunction<Integer, Ending, Request<E, Void>> put) {
        List<Integer> acknowledged = new ArrayList<>();
        List<CompletionStage<?>> burst = new ArrayList<>();
        IntStream.range(0, 60).forEach(item -> {
            Ending ending =
                    random.nextInt(20) == 0 ? Ending.THROW : random.nextBoolean() ? Ending.WRITE : Ending.REJECT;
            Request<E, Void> request = put.apply(item, ending);
            CompletionStage<Void> reply =
                    random.nextBoolean() ? entity.once("key " + item).ask(request) : entity.ask(request);
            burst.add(reply.handle((done, failure) -> failure == null && acknowledged.add(item)));
            if (random.nextInt(8) == 0) {
                burst.forEach(kit::await);
            }
        });
        burst.forEach(kit::await);
        kit.advance(Duration.ofSeconds(30)); // Ends any back-off.
        return acknowledged;
    }

    private static ClusterKit open(long seed, boolean isGrouped) {
        EntitySettings settings = isGrouped ? EntitySettings.defaults().withGroupCommit() : EntitySettings.defaults();
        return ClusterKit.of(
                ClusterKit.application()
                        .entity(Saved.class, Saved::new, settings)
                        .entity(Sourced.class, Sourced::new, settings),
                seed);
    }
}
