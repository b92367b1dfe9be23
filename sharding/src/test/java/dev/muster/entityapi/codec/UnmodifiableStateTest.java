package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.entityapi.codec.ExistingClasses.Pile;
import dev.muster.sharding.WireBean;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class UnmodifiableStateTest {
    record Line(List<String> tags) {}

    record Plain(List<Line> lines, Set<String> codes, Map<String, Long> prices, List<String> log) {}

    record Nested(
            Map<String, List<String>> mixed,
            Map<Line, Line> byRecord,
            Optional<List<String>> optional,
            SortedSet<String> sorted,
            Map<String, Long> ranks) {}

    record ByLine(Map<Line, Map<String, List<String>>> tags) {}

    record Defensive(List<String> items) {
        @Override
        public List<String> items() {
            return List.copyOf(items);
        }
    }

    record Sorting(List<String> items) {
        Sorting {
            items.sort(null);
            items = List.copyOf(items);
        }
    }

    record Concrete(ArrayList<String> tags) {}

    static final class PersistentTags extends ArrayList<String> {
        private static final long serialVersionUID = 1L;
    }

    record Converted(Pile<Line> lines) {}

    @WireBean
    public static class Bean {
        private List<String> fixed = List.of();
        private List<String> hidden = new ArrayList<>();
        private List<String> lazy;

        public List<String> getFixed() {
            return fixed;
        }

        public void setFixed(List<String> fixed) {
            this.fixed = fixed;
        }

        public List<String> getHidden() {
            return Collections.unmodifiableList(hidden);
        }

        public void setHidden(List<String> hidden) {
            this.hidden = hidden;
        }

        public List<String> getLazy() {
            return lazy == null ? List.of() : lazy;
        }

        public void setLazy(List<String> lazy) {
            this.lazy = lazy;
        }
    }

    @Test
    void each_collection_of_a_state_stays_as_modifiable_as_it_was() {
        Map<String, Long> prices = new LinkedHashMap<>();
        prices.put("z", 1L);
        prices.put("a", null);
        Plain state = new Plain(
                List.of(new Line(List.of("a")), new Line(new ArrayList<>())),
                Set.of("x"),
                Collections.unmodifiableMap(prices),
                new ArrayList<>());

        Plain restarted = restart(restart(state));

        assertThat(restarted).isEqualTo(state);
        assertThat(restarted.prices().keySet()).containsExactly("z", "a");
        assertThat(modifiabilityOf(
                        restarted.lines(), restarted.lines().get(0).tags(), restarted.codes(), restarted.prices()))
                .containsOnly(false);
        assertThat(modifiabilityOf(restarted.lines().get(1).tags(), restarted.log()))
                .containsOnly(true);
    }

    @Test
    void a_restarted_state_needs_no_read_back_for_its_next_write() {
        Plain restarted = restart(new Plain(List.of(), Set.of("x"), Map.of("a", 1L), List.of()));
        TypeCodec codec = codecOf(restarted);

        assertThat(codec.isPlain(restarted)).isTrue();
        assertThat(codec.tryDecodePlain(codec.encodeForStorage(restarted))).isEqualTo(restarted);
    }

    @Test
    void nested_and_sorted_collections_stay_unmodifiable() {
        Line line = new Line(List.of("a"));
        Nested state = new Nested(
                new HashMap<>(Map.of("fixed", List.of("a"), "open", new ArrayList<>())),
                Map.of(line, line),
                Optional.of(List.of("a")),
                Collections.unmodifiableSortedSet(new TreeSet<>(Set.of("b", "a"))),
                Collections.unmodifiableSortedMap(new TreeMap<>(Map.of("a", 1L))));

        Nested restarted = restart(restart(state));

        assertThat(restarted).isEqualTo(state);
        assertThat(restarted.ranks()).isInstanceOf(SortedMap.class);
        assertThat(modifiabilityOf(
                        restarted.mixed().get("fixed"),
                        restarted.byRecord(),
                        restarted.byRecord().get(line).tags(),
                        restarted.optional().orElseThrow(),
                        restarted.sorted(),
                        restarted.ranks()))
                .containsOnly(false);
        assertThat(modifiabilityOf(restarted.mixed().get("open"), restarted.mixed()))
                .containsOnly(true);
    }

    @Test
    void a_map_with_records_as_keys_keeps_its_nested_collections_unmodifiable() {
        Line key = new Line(List.of("a"));
        ByLine state = new ByLine(Map.of(key, Map.of("b", List.of("c"))));

        ByLine restarted = restart(state);

        assertThat(restarted).isEqualTo(state);
        assertThat(modifiabilityOf(
                        restarted.tags().get(key).get("b"), restarted.tags().get(key), restarted.tags()))
                .containsOnly(false);
    }

    @Test
    void a_reader_other_than_the_entity_may_modify_its_copy() {
        Line stored = new Line(List.of("a"));
        TypeCodec codec = codecOf(stored);

        Line copy =
                (Line) codec.readModifiable("", codec.encodeForStorage(stored)).valueEvenIfPartial();

        assertThat(isModifiable(copy.tags())).isTrue();
    }

    @Test
    void the_field_decides_and_not_what_its_getter_returns() {
        Bean bean = restart(new Bean());
        Defensive defensive = restart(new Defensive(new ArrayList<>(List.of("a"))));

        assertThat(modifiabilityOf(bean.fixed, bean.hidden, defensive.items)).containsExactly(false, true, true);
        assertThat(bean.lazy == null || isModifiable(bean.lazy)).isTrue();
    }

    @Test
    void a_constructor_may_change_its_argument_before_it_copies_it() {
        assertThat(restart(new Sorting(new ArrayList<>(List.of("b", "a")))).items())
                .containsExactly("a", "b");
    }

    @Test
    void a_conversion_gets_modifiable_collections() {
        Converted restarted = restart(new Converted(new Pile<>(List.of(new Line(List.of("a"))))));

        assertThat(modifiabilityOf(restarted.lines().items.get(0).tags(), restarted.lines().items))
                .containsOnly(true);
    }

    @Test
    void a_release_that_declares_a_modifiable_class_gets_that() {
        Line stored = new Line(List.of("a"));

        Object read = TypeCodec.of(Concrete.class).decode(codecOf(stored).encodeForStorage(stored));

        assertThat(read).isEqualTo(new Concrete(new ArrayList<>(List.of("a"))));
    }

    @Test
    void the_receiver_of_a_message_may_modify_its_collections() {
        TypeCodec codec = TypeCodec.of(Line.class);

        Line received = (Line) codec.decode(codec.encode(restart(new Line(List.of("a")))));

        assertThat(isModifiable(received.tags())).isTrue();
    }

    @Test
    void an_unmodifiable_collection_takes_one_more_byte() {
        Line line = new Line(List.of());

        assertThat(codecOf(line).encodeForStorage(line).size())
                .isEqualTo(codecOf(line)
                                .encodeForStorage(new Line(new ArrayList<>()))
                                .size()
                        + 1);
    }

    @Test
    void the_name_of_a_class_does_not_make_it_unmodifiable() {
        assertThat(isModifiable(restart(new Line(new PersistentTags())).tags())).isTrue();
    }

    @Test
    void a_modification_fails_with_the_remedy() {
        List<String> tags = restart(new Line(List.of("a"))).tags();

        assertThatThrownBy(() -> tags.add("b")).hasMessageContaining("declare it as an ArrayList");
    }

    private static TypeCodec codecOf(Object state) {
        return TypeCodec.ofState(WireCodec.typeFactory().constructType(state.getClass()), "the state");
    }

    @SuppressWarnings("unchecked")
    private static <S> S restart(S state) {
        TypeCodec codec = codecOf(state);
        return (S) codec.decode(codec.encodeForStorage(state));
    }

    private static List<Boolean> modifiabilityOf(Object... collections) {
        return Arrays.stream(collections)
                .map(UnmodifiableStateTest::isModifiable)
                .toList();
    }

    /** Empties a modifiable collection. */
    private static boolean isModifiable(Object collection) {
        try {
            (collection instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) collection).clear();
            return true;
        } catch (UnsupportedOperationException unmodifiable) {
            return false;
        }
    }
}
