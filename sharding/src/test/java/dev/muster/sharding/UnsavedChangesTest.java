package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

class UnsavedChangesTest {
    private static final String REMEDY = "without storing the change";
    private static final Duration UNTIL_PASSIVATED = Duration.ofHours(1);

    record Label(String text) {}

    @WireBean
    public static class Stock {
        public int count;
        public Set<String> codes = new HashSet<>(Set.of("Aa", "BB")); // They have the same hash code.
        public Map<String, Label> labels = new HashMap<>(Map.of("a", new Label("old")));
        public Map<String, List<String>> byShelf = new HashMap<>(Map.of("empty", new ArrayList<>()));
        public Map<String, Map<String, List<String>>> byRoom = new HashMap<>();
        public List<String> notes;
        transient int reads;
    }

    enum Ending {
        REPLY,
        KEYED_REPLY,
        THEN_REPLY
    }

    static final class Store extends DurableEntity<Store, Stock> {
        record Change(Ending ending) implements Request<Store, Integer> {}

        record Refuse() implements Request<Store, Void> {}

        record Save() implements Request<Store, Void> {}

        record Get() implements Request<Store, Stock> {}

        Store(Consumer<Stock> change) {
            super(new Stock());
            on(Store.Get.class, get -> reply(state()));
            on(Store.Save.class, save -> save(state()).thenDone());
            on(Refuse.class, refuse -> {
                change.accept(state());
                return reject("invalid");
            });
            on(Change.class, request -> {
                if (request.ending() == Ending.THEN_REPLY) {
                    return save(state()).thenReply(saved -> {
                        change.accept(saved);
                        return saved.count;
                    });
                }
                change.accept(state());
                return reply(state().count);
            });
        }
    }

    static final class Queue extends EventSourcedEntity<Queue, Queue.Jobs, Queue.Moved> {
        record Jobs(List<String> waiting, List<String> taken) {}

        record Moved(String job, boolean isTaken) {}

        record Take(boolean storesEvent) implements Request<Queue, String> {}

        record Get() implements Request<Queue, Jobs> {}

        Queue() {
            super(new Jobs(new ArrayList<>(List.of("a", "b")), new ArrayList<>()));
            on(Queue.Get.class, get -> reply(state()));
            on(Take.class, take -> {
                String job = state().waiting().remove(0);
                return persist(new Moved(job, take.storesEvent())).thenReply(jobs -> job);
            });
        }

        @Override
        protected Jobs apply(Jobs jobs, Moved moved) {
            if (moved.isTaken()) {
                jobs.waiting().remove(moved.job());
                jobs.taken().add(moved.job());
            }
            return jobs;
        }
    }

    static final class Shelves extends EventSourcedEntity<Shelves, Map<String, Stock>, Shelves.Added> {
        record Added(String shelf) {}

        record Add(String shelf) implements Request<Shelves, Integer> {}

        Shelves() {
            super(new HashMap<>());
            on(
                    Add.class,
                    add -> stockOf(state(), add.shelf()).count > 5
                            ? reject("full")
                            : persist(new Added(add.shelf())).thenReply(all -> stockOf(all, add.shelf()).count));
        }

        private static Stock stockOf(Map<String, Stock> all, String shelf) {
            return all.computeIfAbsent(shelf, key -> new Stock());
        }

        @Override
        protected Map<String, Stock> apply(Map<String, Stock> all, Added added) {
            stockOf(all, added.shelf()).count++;
            return all;
        }
    }

    static final class Twins extends DurableEntity<Twins, Queue.Jobs> {
        record Share() implements Request<Twins, Void> {}

        Twins() {
            super(new Queue.Jobs(List.of(), List.of()));
            on(Share.class, share -> {
                List<String> both = new ArrayList<>(List.of("a"));
                return save(new Queue.Jobs(both, both)).thenDone();
            });
        }
    }

    @Test
    void an_unchecked_state_that_is_replaced_may_have_one_list_in_two_places() {
        EntityKit<Twins> kit =
                EntityKit.of(Twins::new, "a", EntitySettings.defaults().withUncheckedState());

        kit.ask(new Twins.Share());

        assertThat(kit.state()).isEqualTo(new Queue.Jobs(List.of("a"), List.of("a")));
    }

    @ParameterizedTest
    @EnumSource
    void a_request_fails_if_its_change_is_not_stored(Ending ending) {
        try (ClusterKit kit = open(stock -> stock.count++, EntitySettings.defaults())) {
            EntityRef<Store> store = kit.entity(Store.class, "a");

            assertThatThrownBy(() -> change(store, ending))
                    .isInstanceOf(EntityFailed.class)
                    .hasMessageContainingAll(REMEDY, "save(state())");

            assertThat(store.await(new Store.Get()).count).isZero();
        }
    }

    static Stream<Named<Consumer<Stock>>> changes() {
        return Stream.of(
                Named.of("another value", stock -> stock.labels.put("a", new Label("new"))),
                Named.of("an entry with an empty record", stock -> stock.labels.put("b", new Label(null))),
                Named.of(
                        "a lazy entry that is filled",
                        stock -> stock.byShelf
                                .computeIfAbsent("new", key -> new ArrayList<>())
                                .add("a")),
                Named.of("an entry with null", stock -> stock.labels.put("b", null)),
                Named.of("the removal of an empty list", stock -> stock.byShelf.remove("empty")),
                Named.of("a new list with an element", stock -> stock.notes = new ArrayList<>(List.of("a"))),
                Named.of("an emptied set", stock -> stock.codes.clear()));
    }

    @ParameterizedTest
    @MethodSource("changes")
    void any_stored_value_counts_as_a_change(Consumer<Stock> change) {
        try (ClusterKit kit = open(change, EntitySettings.defaults())) {
            assertThatThrownBy(() -> change(kit.entity(Store.class, "a"), Ending.REPLY))
                    .hasMessageContaining(REMEDY);
        }
    }

    static Stream<Named<Consumer<Stock>>> nonChanges() {
        return Stream.of(
                Named.of("a lazy field", stock -> stock.notes = new ArrayList<>()),
                Named.of("a lazy entry", stock -> stock.byShelf.computeIfAbsent("new", key -> new ArrayList<>())),
                Named.of(
                        "nested lazy entries",
                        stock -> stock.byRoom
                                .computeIfAbsent("room", key -> new HashMap<>())
                                .computeIfAbsent("shelf", key -> new ArrayList<>())),
                Named.of("an equal value", stock -> stock.labels.put("a", new Label("old"))),
                Named.of("an element that is put back", stock -> {
                    String first = stock.codes.iterator().next();
                    stock.codes.remove(first);
                    stock.codes.add(first);
                }),
                Named.of("a transient field", stock -> stock.reads++));
    }

    @ParameterizedTest
    @MethodSource("nonChanges")
    void a_request_that_leaves_the_same_values_succeeds(Consumer<Stock> change) {
        for (Ending ending : Ending.values()) {
            try (ClusterKit kit = open(change, EntitySettings.defaults())) {
                EntityRef<Store> store = kit.entity(Store.class, "a");

                assertThat(change(store, ending)).isZero();

                assertThat(store.await(new Store.Get()).byShelf).containsOnlyKeys("empty");
            }
        }
    }

    @Test
    void a_change_that_the_events_repeat_takes_effect_once() {
        try (ClusterKit kit = open(stock -> {}, EntitySettings.defaults())) {
            EntityRef<Queue> queue = kit.entity(Queue.class, "a");

            assertThat(queue.await(new Queue.Take(true))).isEqualTo("a");

            assertThat(queue.await(new Queue.Get())).isEqualTo(new Queue.Jobs(List.of("b"), List.of("a")));
        }
    }

    @Test
    void a_handler_may_create_an_entry_that_its_events_create_too() {
        try (ClusterKit kit = open(stock -> {}, EntitySettings.defaults())) {
            assertThat(kit.entity(Shelves.class, "a").await(new Shelves.Add("top")))
                    .isEqualTo(1);
        }
    }

    @Test
    void a_change_that_the_events_do_not_repeat_fails() {
        try (ClusterKit kit = open(stock -> {}, EntitySettings.defaults())) {
            EntityRef<Queue> queue = kit.entity(Queue.class, "a");

            assertThatThrownBy(() -> queue.await(new Queue.Take(false))).hasMessageContainingAll(REMEDY, "apply");

            assertThat(queue.await(new Queue.Get()).waiting()).containsExactly("a", "b");
        }
    }

    @Test
    void an_unchecked_state_holds_what_the_handlers_have_left_until_it_is_loaded_again() {
        try (ClusterKit kit =
                open(stock -> stock.count++, EntitySettings.defaults().withUncheckedState())) {
            EntityRef<Store> store = kit.entity(Store.class, "a");

            assertThat(change(store, Ending.REPLY)).isEqualTo(1);
            assertThatThrownBy(() -> store.await(new Store.Refuse())).isInstanceOf(RequestRejected.class);
            store.await(new Store.Save());
            assertThat(change(store, Ending.REPLY)).isEqualTo(3);
            kit.advance(UNTIL_PASSIVATED);

            assertThat(store.await(new Store.Get()).count).isEqualTo(2);
        }
    }

    private static int change(EntityRef<Store> store, Ending ending) {
        Store.Change request = new Store.Change(ending);
        return ending == Ending.KEYED_REPLY ? store.once("key").await(request) : store.await(request);
    }

    private static ClusterKit open(Consumer<Stock> change, EntitySettings settings) {
        return ClusterKit.of(
                ClusterKit.application()
                        .entity(Store.class, () -> new Store(change), settings)
                        .entity(Queue.class, Queue::new, settings)
                        .entity(Shelves.class, Shelves::new, settings),
                1);
    }
}
