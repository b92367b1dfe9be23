package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.sharding.UnserializableMessage;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.Month;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ReadBackTest {
    sealed interface Value {}

    record Prices(SortedSet<BigDecimal> all) implements Value {}

    record Groups(Set<List<String>> all) implements Value {}

    record Counts(Map<String, Integer> all) implements Value {}

    record SortedCounts(SortedMap<String, Integer> all) implements Value {}

    record Bag(Collection<String> all) implements Value {}

    record Nested(Optional<Map<String, Value[]>> inner) implements Value {}

    record Cents(long amount) implements Value {
        Cents {
            amount *= 100;
        }
    }

    record NonEmpty(List<String> items) implements Value {
        NonEmpty {
            if (items.isEmpty()) {
                throw new IllegalArgumentException("no items");
            }
        }
    }

    record WithFee(List<Integer> lines) implements Value {
        WithFee {
            lines.add(1);
        }
    }

    record Sorted(Map<String, List<Integer>> lines) implements Value {
        Sorted {
            lines.values().forEach(Collections::sort);
        }
    }

    record Copied(List<byte[]> parts, String name) implements Value {
        Copied {
            parts = parts.stream().map(byte[]::clone).toList();
            name = name.strip();
        }
    }

    record Tags(Set<String> names) implements Value {
        Tags {
            names.remove("");
        }
    }

    record Pair(Value first, Value second) implements Value {}

    record Gross(List<Long> cents) implements Value {
        Gross {
            cents.replaceAll(net -> net * 120 / 100);
        }
    }

    record GrossByName(Map<String, Long> cents) implements Value {
        GrossByName {
            cents.replaceAll((name, net) -> net * 120 / 100);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // The check compares arrays by content.
    record GrossArray(long[] cents) implements Value {
        GrossArray {
            cents[0] *= 2;
        }
    }

    record Lines(List<Long> cents) {
        Lines {
            cents = new ArrayList<>(cents);
        }
    }

    record GrossLines(Lines lines) implements Value {
        GrossLines {
            lines.cents().replaceAll(net -> net * 120 / 100);
        }
    }

    record NewestFirst(List<Long> ids) implements Value {
        NewestFirst {
            ids = new ArrayList<>(ids);
            Collections.reverse(ids);
        }
    }

    record Flipped(List<Boolean> flags) implements Value {
        Flipped {
            flags = flags.stream().map(flag -> !flag).toList();
        }
    }

    private static final TypeCodec CODEC = TypeCodec.of(Nested.class);

    @SuppressWarnings("UnusedVariable") // A comparator that treats all keys as distinct ignores them.
    static Stream<Value> lossyValues() {
        List<String> emptied = new ArrayList<>(List.of("secret"));
        Value invalid = new NonEmpty(emptied);
        Set<List<String>> mutated = new HashSet<>(List.of(emptied, List.of()));
        emptied.clear();
        Set<List<String>> identical = Collections.newSetFromMap(new IdentityHashMap<>());
        identical.addAll(List.of(List.of("secret"), List.of("secret")));
        SortedMap<String, Integer> repeated = new TreeMap<>((first, second) -> 1);
        Stream.of(1, 2).forEach(count -> repeated.put("secret", count));
        return Stream.of(
                prices(Comparator.comparing(BigDecimal::toString), new BigDecimal("1.0"), new BigDecimal("1.00")),
                prices(Comparator.nullsLast(Comparator.naturalOrder()), BigDecimal.ONE, null),
                new Groups(identical),
                new Groups(mutated),
                new Counts(repeated),
                new SortedCounts(repeated),
                new Counts(Map.of("\u4e2d".repeat(20_000), 1)),
                new Cents(1),
                new Pair(new Tags(new HashSet<>(Set.of("a"))), new Groups(identical)),
                new Gross(new ArrayList<>(List.of(100L))),
                new GrossByName(new TreeMap<>(Map.of("secret", 100L))),
                new GrossArray(new long[] {100}),
                new GrossLines(new Lines(List.of(100L))),
                new Flipped(List.of(true, true, false)),
                new WithFee(new ArrayList<>()),
                invalid);
    }

    @SuppressWarnings("IdentityHashMapUsage") // Such a map is one of the values under test.
    static Stream<Value> wholeValues() {
        SortedMap<String, Integer> caseless = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        caseless.putAll(Map.of("a", 1, "B", 2));
        return Stream.of(
                prices(Comparator.naturalOrder(), BigDecimal.ONE, new BigDecimal(BigInteger.TWO.pow(2000))),
                new SortedCounts(new TreeMap<>(Map.of("a", 1, "B", 2))),
                new Counts(new IdentityHashMap<>(caseless)),
                new Counts(null),
                new Tags(new HashSet<>(Set.of("a", ""))),
                new Sorted(Map.of("key", new ArrayList<>(List.of(2, 1)))),
                new Counts(Map.of("k".repeat(20_000), 1)),
                new Bag(Set.of("a", "b")),
                new NonEmpty(Arrays.asList("a", null)),
                new Copied(List.of(new byte[] {1}), " a "));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("lossyValues")
    void refuses_a_value_that_would_not_be_read_back_whole(Value value) {
        assertThatThrownBy(() -> TypeCodec.of(Nested.class).encodeForStorage(nest(value)))
                .isInstanceOf(UnserializableMessage.class)
                .hasMessageNotContaining("secret");
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("wholeValues")
    void stores_a_value_that_is_read_back_whole(Value value) {
        Cbor stored = TypeCodec.of(Nested.class).encodeForStorage(nest(value));

        assertThat(stored).isEqualTo(CODEC.encode(nest(value)));
        assertThat(CODEC.encode(CODEC.decode(stored)).size()).isEqualTo(stored.size());
    }

    record Pairing(String key, Long value) implements Map.Entry<String, Long> {
        @Override
        public String getKey() {
            return key;
        }

        @Override
        public Long getValue() {
            return value;
        }

        @Override
        public Long setValue(Long other) {
            throw new UnsupportedOperationException();
        }
    }

    record Sku(String text) {
        public static Sku valueOf(String text) {
            return new Sku(text + "?");
        }

        public static Sku fromString(String text) {
            return new Sku(text + "!");
        }
    }

    record Item(Pairing pairing, Sku sku) {}

    @Test
    void the_other_methods_of_a_record_do_not_change_its_encoding() {
        TypeCodec codec = TypeCodec.of(Item.class);
        Item item = new Item(new Pairing("tea", 7L), new Sku("tea"));

        assertThat(codec.decode(codec.encodeForStorage(item))).isEqualTo(item);
    }

    record Account(String id, long cents) {
        Account {
            cents *= 100;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Account that && id.equals(that.id);
        }

        @Override
        public int hashCode() {
            return id.hashCode();
        }
    }

    @Test
    void refuses_a_change_that_equals_ignores_and_names_the_component() {
        assertThatThrownBy(() -> TypeCodec.of(Account.class).encodeForStorage(new Account("a", 1)))
                .hasMessageContaining("the component cents of ReadBackTest.Account changes");
    }

    @Test
    void the_check_does_not_change_the_values_of_a_map() {
        List<Integer> lines = new ArrayList<>(List.of(2));
        Value value = new Sorted(Map.of("key", lines));
        lines.add(1);

        assertThatThrownBy(() -> CODEC.encodeForStorage(nest(value))).hasMessageContaining("reorders");

        assertThat(lines).containsExactly(2, 1);
    }

    @Test
    void refuses_a_value_whose_constructor_reorders_it() {
        assertThatThrownBy(() -> CODEC.encodeForStorage(nest(new NewestFirst(List.of(1L, 2L)))))
                .hasMessageContaining("the component ids of ReadBackTest.NewestFirst changes");
    }

    @Test
    void refuses_to_send_a_sorted_set_in_another_order() {
        record Ranking(SortedSet<Long> scores) {}
        SortedSet<Long> descending = new TreeSet<>(Comparator.reverseOrder());
        descending.addAll(List.of(1L, 2L));
        TypeCodec codec = TypeCodec.of(Ranking.class);

        assertThatThrownBy(() -> codec.encode(new Ranking(descending))).hasMessageContaining("has a comparator");
        assertThatThrownBy(() -> codec.encodeWithMarks(new Ranking(descending)))
                .hasMessageContaining("has a comparator");
    }

    record Links(List<URI> values, Map<URI, Integer> keys) {}

    @Test
    void refuses_a_uri_whose_text_cannot_be_parsed() {
        URI valid = URI.create("https://shop.example/07:00.pdf");
        URI invalid = URI.create("https://shop.example/").relativize(valid);
        TypeCodec codec = TypeCodec.of(Links.class);
        Links readable = new Links(List.of(valid), Map.of(valid, 1));

        assertThat(codec.decode(codec.encodeForStorage(readable))).isEqualTo(readable);
        for (Links links : List.of(new Links(List.of(invalid), Map.of()), new Links(List.of(), Map.of(invalid, 1)))) {
            assertThatThrownBy(() -> codec.encodeForStorage(links))
                    .hasMessageContaining("cannot be decoded once it is stored");
        }
    }

    record Stock(Map<UUID, Long> counts) {}

    @Test
    @SuppressWarnings("unchecked")
    void refuses_a_key_of_another_class_that_cannot_be_read_back() {
        Stock stock = new Stock((Map<UUID, Long>) (Map<?, ?>) Map.of("tea", 1L));

        assertThatThrownBy(() -> TypeCodec.of(Stock.class).encodeForStorage(stock))
                .hasMessageContaining("cannot be");
    }

    record Typed(List<LocalDate> days, Map<String, Boolean> flags, List<Value> values, Optional<URI> link) {}

    static Stream<Typed> mistypedValues() {
        return Stream.of(
                new Typed(cast(List.of("31.12.2026")), null, null, Optional.empty()),
                new Typed(null, cast(Map.of("a", "true")), null, Optional.empty()),
                new Typed(null, null, cast(List.of(Map.of("a", 1))), Optional.empty()),
                new Typed(null, null, null, cast(Optional.of("not a URI"))));
    }

    @ParameterizedTest
    @MethodSource("mistypedValues")
    void refuses_an_element_of_another_class_that_cannot_be_read_back(Typed value) {
        assertThatThrownBy(() -> TypeCodec.of(Typed.class).encodeForStorage(value))
                .isInstanceOf(UnserializableMessage.class);
    }

    @Test
    void stores_an_element_of_another_class_that_can_be_read_back() {
        TypeCodec codec = TypeCodec.of(Typed.class);

        Cbor stored = codec.encodeForStorage(new Typed(cast(List.of("2026-12-31")), null, null, Optional.empty()));

        assertThat(((Typed) codec.decode(stored)).days()).containsExactly(LocalDate.of(2026, 12, 31));
    }

    record Holidays(Set<LocalDate> days, Map<LocalDate, String> names) {}

    @Test
    void refuses_a_set_in_which_an_element_of_another_class_is_read_as_a_duplicate() {
        Holidays holidays = new Holidays(cast(Set.of(LocalDate.of(2026, 12, 31), "2026-12-31")), null);

        assertThatThrownBy(() -> TypeCodec.of(Holidays.class).encodeForStorage(holidays))
                .isInstanceOf(UnserializableMessage.class)
                .hasMessageContaining("would not be read back whole");
    }

    @Test
    void refuses_a_map_in_which_a_key_of_another_class_is_read_as_a_duplicate() {
        Holidays holidays = new Holidays(null, cast(Map.of(LocalDate.of(2026, 12, 31), "a", "2026-12-31", "b")));

        assertThatThrownBy(() -> TypeCodec.of(Holidays.class).encodeForStorage(holidays))
                .isInstanceOf(UnserializableMessage.class)
                .hasMessageContaining("would not be read back whole");
    }

    record Move(UUID from, UUID to) {
        @SuppressWarnings("ReferenceEquality")
        Move {
            if (from != to) {
                throw new IllegalArgumentException("not the same account");
            }
        }
    }

    @Test
    void refuses_a_value_whose_constructor_depends_on_the_identity_of_a_uuid() {
        UUID account = new UUID(1, 2);

        assertThatThrownBy(() -> TypeCodec.of(Move.class).encodeForStorage(new Move(account, account)))
                .hasMessageContaining("cannot be decoded once it is stored");
    }

    record Draft(Optional<String> note, List<String> lines) {
        Draft {
            lines = note == null ? lines : List.of();
        }
    }

    @Test
    void refuses_a_value_that_loses_data_once_its_null_optional_is_read_as_empty() {
        Draft draft = new Draft(cast(null), List.of("a"));

        assertThatThrownBy(() -> TypeCodec.of(Draft.class).encodeForStorage(draft))
                .hasMessageContaining("would not be read back whole");
    }

    record Calendar(List<Month> months, Map<Month, Integer> days, List<BigInteger> counts) {}

    @Test
    void refuses_a_constant_of_another_enum_and_a_fraction_in_place_of_an_integer() {
        for (Calendar calendar : List.of(
                new Calendar(cast(List.of(DayOfWeek.MONDAY)), null, null),
                new Calendar(null, cast(Map.of(DayOfWeek.MONDAY, 1)), null),
                new Calendar(null, null, cast(List.of(new BigDecimal("1.5")))))) {
            assertThatThrownBy(() -> TypeCodec.of(Calendar.class).encodeForStorage(calendar))
                    .isInstanceOf(UnserializableMessage.class);
        }
    }

    record Picky(String currency, Long debit, Long credit, Map<String, Integer> lines) {
        @SuppressWarnings({"ReferenceEquality", "BoxedPrimitiveEquality"}) // This mistake is under test.
        Picky {
            if ((currency != null && currency != "EUR")
                    || debit != credit
                    || (lines != null && !(lines instanceof SortedMap))) {
                throw new IllegalArgumentException("invalid");
            }
        }
    }

    @Test
    void refuses_a_value_whose_constructor_accepts_only_the_original_objects() {
        Long amount = 1000L;
        for (Picky picky : List.of(
                new Picky("EUR", 1L, 1L, null),
                new Picky(null, amount, amount, null),
                new Picky(null, 1L, 1L, new TreeMap<>(Comparator.reverseOrder())))) {
            assertThatThrownBy(() -> TypeCodec.of(Picky.class).encodeForStorage(picky))
                    .hasMessageContaining("cannot be decoded once it is stored");
        }
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    private static <T> T cast(Object value) {
        return (T) value;
    }

    private static Nested nest(Value value) {
        return new Nested(Optional.of(Map.of("key", new Value[] {value})));
    }

    private static Prices prices(Comparator<BigDecimal> order, BigDecimal... prices) {
        SortedSet<BigDecimal> all = new TreeSet<>(order);
        Collections.addAll(all, prices);
        return new Prices(all);
    }
}
