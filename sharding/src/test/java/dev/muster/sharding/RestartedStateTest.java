package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** After a write, an entity has the state that a restart would read. {@link DrawnStatesTest} searches for more cases. */
@SuppressWarnings({"JavaUtilDate", "NullableOptional"}) // Existing classes use these.
class RestartedStateTest {
    record Lists(List<String> first, List<String> second, Set<String> ranks) {}

    static final class Listing extends DurableEntity<Listing, Lists> {
        record Change() implements Request<Listing, Void> {}

        Listing(Lists initial, UnaryOperator<Lists> change) {
            super(initial);
            on(Listing.Change.class, request -> save(change.apply(state())).thenDone());
        }
    }

    @WireBean
    public static class Shift {
        public Date created = new Date(1);
        public Date updated = created;
        public Set<DayOfWeek> days = EnumSet.of(DayOfWeek.FRIDAY);
        public transient @Nullable Object cache;
    }

    static final class Roster extends DurableEntity<Roster, Shift> {
        record Add(DayOfWeek day) implements Request<Roster, Shift> {}

        Roster() {
            super(new Shift());
            on(Add.class, add -> {
                state().days.add(add.day());
                return save(state()).thenReply(saved -> saved);
            });
        }
    }

    record Draft(@Nullable Optional<String> note) {}

    static final class Editor extends DurableEntity<Editor, Draft> {
        record Clear() implements Request<Editor, Boolean> {}

        record IsNull(@Nullable OptionalInt value) implements Request<Editor, Boolean> {}

        Editor() {
            super(new Draft(Optional.of("a")));
            on(Editor.Clear.class, clear -> save(new Draft(null)).thenReply(saved -> saved.note() == null));
            on(IsNull.class, request -> reply(request.value() == null));
        }
    }

    static final class Journal extends EventSourcedEntity<Journal, Boolean, Draft> {
        record Clear() implements Request<Journal, Boolean> {}

        Journal() {
            super(true);
            on(Journal.Clear.class, clear -> persist(new Draft(null)).thenReply(wasNull -> wasNull));
        }

        @Override
        protected Boolean apply(Boolean state, Draft event) {
            return event.note() == null;
        }
    }

    @Test
    void a_null_optional_becomes_empty_in_a_state_a_request_and_an_event() {
        EntityKit<Editor> editor = EntityKit.of(Editor::new, "a");

        assertThat(editor.ask(new Editor.Clear()).reply()).isFalse();
        assertThat(editor.ask(new Editor.IsNull(null)).reply()).isFalse();
        assertThat(EntityKit.of(Journal::new, "a").ask(new Journal.Clear()).reply())
                .isFalse();
    }

    @Test
    void a_sorted_set_that_is_declared_as_a_set_still_sorts_after_a_restart() {
        List<String> added = new ArrayList<>(List.of("b", "a"));
        EntityKit<Listing> kit = open(() -> new Lists(List.of(), List.of(), new TreeSet<>()), state -> {
            state.ranks().add(added.remove(0));
            return state;
        });

        kit.ask(new Listing.Change());
        kit.restart();
        kit.ask(new Listing.Change());

        assertThat(((Lists) kit.state()).ranks()).containsExactly("a", "b");
    }

    static final class Seats extends DurableEntity<Seats, Map<String, Long>> {
        record Take(String seat) implements Request<Seats, List<String>> {}

        Seats() {
            super(new TreeMap<>());
            on(Take.class, take -> {
                state().put(take.seat(), 1L);
                return save(state()).thenReply(saved -> List.copyOf(saved.keySet()));
            });
        }
    }

    @Test
    void a_state_that_is_a_sorted_map_still_sorts_after_a_restart() {
        EntityKit<Seats> kit = EntityKit.of(Seats::new, "a");

        kit.ask(new Seats.Take("b"));
        kit.restart();

        assertThat(kit.ask(new Seats.Take("a")).reply()).containsExactly("a", "b");
    }

    static final class Teams extends DurableEntity<Teams, Map<String, Set<String>>> {
        record Join(String team, String name) implements Request<Teams, List<String>> {}

        Teams() {
            super(new HashMap<>(Map.of("plain", new LinkedHashSet<>(), "sorted", new TreeSet<>())));
            on(Join.class, join -> {
                state().get(join.team()).add(join.name());
                return save(state()).thenReply(saved -> List.copyOf(saved.get(join.team())));
            });
        }
    }

    @Test
    void a_state_that_is_a_map_of_different_sets_keeps_each_kind() {
        EntityKit<Teams> kit = EntityKit.of(Teams::new, "a");
        kit.ask(new Teams.Join("plain", "b"));
        kit.ask(new Teams.Join("sorted", "b"));

        kit.restart();

        assertThat(kit.ask(new Teams.Join("plain", "a")).reply()).containsExactly("b", "a");
        assertThat(kit.ask(new Teams.Join("sorted", "a")).reply()).containsExactly("a", "b");
    }

    @WireBean
    public static class Profile {
        public @Nullable Optional<String> nickname;
        public Date seen = new Date(0);
        public transient @Nullable Object cache;
    }

    static final class User extends DurableEntity<User, Profile> {
        record Touch() implements Request<User, Void> {}

        User() {
            super(new Profile());
            on(Touch.class, touch -> {
                state().seen = new Timestamp(5000);
                return save(state()).thenDone();
            });
        }

        @Override
        protected void onActivate() {
            state().cache = "prepared";
        }
    }

    @Test
    void a_bean_keeps_its_transient_fields_while_its_optional_and_its_date_change() {
        EntityKit<User> kit = EntityKit.of(User::new, "a");

        kit.ask(new User.Touch());

        Profile saved = (Profile) kit.state();
        assertThat(saved.nickname).isEmpty();
        assertThat(saved.seen).isExactlyInstanceOf(Date.class).hasTime(5000);
        assertThat(saved.cache).isEqualTo("prepared");
    }

    @Test
    void a_shared_list_that_is_changed_in_place_is_refused() {
        assertRefused(list -> list);
    }

    @Test
    void a_view_of_a_list_that_is_changed_in_place_is_refused() {
        assertRefused(Collections::unmodifiableList);
        assertRefused(Collections::synchronizedList);
    }

    private static void assertRefused(UnaryOperator<List<String>> share) {
        List<String> list = new ArrayList<>();
        EntityKit<Listing> kit = open(() -> new Lists(list, share.apply(list), Set.of()), state -> {
            state.first().add("a");
            return state;
        });

        assertThatThrownBy(() -> kit.ask(new Listing.Change()))
                .isInstanceOf(UnserializableMessage.class)
                .hasMessageContainingAll("second of", "reaches twice");
    }

    @Test
    void a_list_that_a_copied_state_shares_becomes_two_lists() {
        List<String> list = new ArrayList<>();
        EntityKit<Listing> kit =
                open(() -> new Lists(List.of(), List.of(), Set.of()), state -> new Lists(list, list, Set.of()));

        kit.ask(new Listing.Change());

        assertThat(((Lists) kit.state()).first()).isNotSameAs(((Lists) kit.state()).second());
    }

    @Test
    void a_bean_may_share_a_date_and_have_an_enum_set() {
        EntityKit<Roster> kit = EntityKit.of(Roster::new, "a");

        kit.ask(new Roster.Add(DayOfWeek.SUNDAY));
        Shift saved = (Shift) kit.state();
        kit.restart();
        kit.ask(new Roster.Add(DayOfWeek.MONDAY));

        assertThat(saved.updated).isEqualTo(saved.created).isNotSameAs(saved.created);
        assertThat(((Shift) kit.state()).days).containsExactly(DayOfWeek.MONDAY, DayOfWeek.FRIDAY, DayOfWeek.SUNDAY);
    }

    private static EntityKit<Listing> open(Supplier<Lists> initial, UnaryOperator<Lists> change) {
        return EntityKit.of(() -> new Listing(initial.get(), change), "a");
    }
}
