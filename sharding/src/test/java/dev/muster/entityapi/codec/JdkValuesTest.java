package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import java.lang.constant.ConstantDesc;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Collections;
import java.util.Currency;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests serialization of the JDK types that applications commonly use in their records. */
class JdkValuesTest {
    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");
    private static final ZonedDateTime SECOND_HALF_PAST_TWO =
            ZonedDateTime.of(2026, 10, 25, 2, 30, 0, 0, BERLIN).withLaterOffsetAtOverlap();

    enum Plan {
        FREE,
        PRO {
            @Override
            int seats() {
                return 50;
            }
        };

        int seats() {
            return 1;
        }
    }

    sealed interface Payer permits Firm, Plan2 {}

    record Firm(Optional<String> name) implements Payer {}

    enum Plan2 implements Payer {
        FREE,
        PRO {
            @Override
            public String toString() {
                return "professional";
            }
        }
    }

    record Page<T>(T first, List<T> others) {}

    record Order(
            Optional<String> note,
            Optional<Payer> payer,
            Optional<List<Optional<LocalDate>>> days,
            OptionalInt count,
            OptionalLong cents,
            OptionalDouble share,
            Plan plan,
            Set<Plan> plans,
            Map<Plan, Optional<Currency>> currencies,
            List<Payer> payers,
            Page<Plan> page) {}

    static Stream<Object> texts() {
        return Stream.of(
                Instant.parse("2026-11-24T10:00:00.123456789Z"),
                Duration.ofMillis(-1500),
                LocalDate.of(12345, 2, 28),
                LocalDateTime.of(2026, 2, 28, 0, 0),
                LocalDateTime.MAX,
                LocalTime.MIDNIGHT,
                OffsetDateTime.of(2026, 2, 28, 12, 0, 0, 1, ZoneOffset.ofHoursMinutesSeconds(1, 2, 3)),
                OffsetTime.of(12, 30, 0, 0, ZoneOffset.UTC),
                SECOND_HALF_PAST_TWO,
                SECOND_HALF_PAST_TWO.withEarlierOffsetAtOverlap(),
                ZonedDateTime.of(2026, 2, 28, 0, 0, 0, 0, ZoneOffset.UTC),
                ZonedDateTime.of(2026, 2, 28, 0, 0, 0, 0, ZoneId.of("UTC")),
                Year.of(2026),
                Year.of(476),
                YearMonth.of(2026, 2),
                YearMonth.of(12345, 2),
                YearMonth.of(-44, 3),
                MonthDay.of(2, 29),
                Period.of(1, -2, 3),
                BERLIN,
                ZoneId.of("UTC+01:00"),
                ZoneOffset.ofHours(-3),
                URI.create("https://example.org/a%20b?c=ä#d"),
                URI.create(""),
                Currency.getInstance("EUR"),
                Locale.GERMANY,
                Locale.ROOT,
                new Locale("ja", "JP", "JP"));
    }

    @Test
    void a_sealed_type_of_the_jdk_is_not_encoded_with_the_names_of_its_subtypes() {
        assertThat(ConstantDesc.class.isSealed()).isTrue();

        assertThat(Stream.of(ConstantDesc.class, ZoneId.class)).noneMatch(WireNames::isSealedHierarchy);
    }

    @ParameterizedTest
    @MethodSource("texts")
    void a_jdk_value_round_trips_as_a_value_and_as_a_map_key(Object value) {
        Class<?> type = value instanceof ZoneId && !(value instanceof ZoneOffset) ? ZoneId.class : value.getClass();
        JavaType map = WireCodec.typeFactory().constructMapType(Map.class, type, type);

        assertThat(there(WireCodec.typeFactory().constructType(type), value)).isEqualTo(value);
        assertThat(there(map, Map.of(value, value))).isEqualTo(Map.of(value, value));
    }

    @Test
    void every_zone_and_locale_of_the_jdk_round_trips() {
        Instant now = Instant.parse("2026-10-25T01:30:00Z");
        JavaType zoned = WireCodec.typeFactory().constructType(ZonedDateTime.class);
        JavaType locale = WireCodec.typeFactory().constructType(Locale.class);

        assertThat(ZoneId.getAvailableZoneIds()).allSatisfy(id -> {
            ZonedDateTime there = now.atZone(ZoneId.of(id));
            assertThat(there(zoned, there)).isEqualTo(there);
        });
        assertThat(Locale.getAvailableLocales())
                // Java itself converts this one to nn-NO.
                .filteredOn(each -> !each.equals(new Locale("no", "NO", "NY")))
                .allSatisfy(each -> assertThat(there(locale, each)).isEqualTo(each));
    }

    @Test
    void optionals_and_enum_constants_with_a_body_round_trip_in_every_position() {
        Order full = new Order(
                Optional.of("now"),
                Optional.of(new Firm(Optional.of("A"))),
                Optional.of(List.of(Optional.of(LocalDate.EPOCH), Optional.empty())),
                OptionalInt.of(1),
                OptionalLong.of(1L << 40),
                OptionalDouble.of(0.5),
                Plan.PRO,
                Set.of(Plan.PRO, Plan.FREE),
                Map.of(Plan.PRO, Optional.of(Currency.getInstance("EUR")), Plan.FREE, Optional.empty()),
                List.of(Plan2.PRO, Plan2.FREE, new Firm(Optional.empty())),
                new Page<>(Plan.PRO, List.of(Plan.FREE, Plan.PRO)));
        Order empty = new Order(
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                OptionalInt.empty(),
                OptionalLong.empty(),
                OptionalDouble.empty(),
                Plan.FREE,
                Set.of(),
                Map.of(),
                List.of(),
                new Page<>(Plan.FREE, List.of()));

        assertThat(there(WireCodec.typeFactory().constructType(Order.class), full))
                .isEqualTo(full);
        assertThat(there(WireCodec.typeFactory().constructType(Order.class), empty))
                .isEqualTo(empty);
    }

    record WithNull(@Nullable String name, @Nullable Long count) {}

    record WithOptional(Optional<String> name, OptionalLong count) {}

    record Without() {}

    @Test
    void an_optional_is_encoded_as_its_value_or_null() {
        assertThat(describe(WithOptional.class))
                .isEqualTo(describe(WithNull.class).replace("WithNull", "WithOptional"));
        assertThat(readAs(WithOptional.class, new WithNull("a", 3L)))
                .isEqualTo(new WithOptional(Optional.of("a"), OptionalLong.of(3)));
        assertThat(readAs(WithNull.class, new WithOptional(Optional.of("a"), OptionalLong.empty())))
                .isEqualTo(new WithNull("a", null));
        assertThat(readAs(WithOptional.class, new Without()))
                .isEqualTo(new WithOptional(Optional.empty(), OptionalLong.empty()));
    }

    /** Holds {@link Plan} as it was before one of its constants had a body. */
    private static final class Before {
        enum Plan {
            FREE,
            PRO
        }
    }

    @Test
    void a_body_of_a_constant_changes_neither_the_protocol_nor_the_bytes() {
        assertThat(describe(Plan.class)).isEqualTo(describe(Before.Plan.class));
        assertThat(readAs(Plan.class, Before.Plan.PRO)).isEqualTo(Plan.PRO);
        assertThat(readAs(Before.Plan.class, Plan.PRO)).isEqualTo(Before.Plan.PRO);
    }

    record Places(Map<String, Integer> map) {}

    @Test
    void a_null_map_key_is_rejected_with_a_clear_message() {
        Places places = new Places(Collections.singletonMap(null, 1));

        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() ->
                        new TypeCodec(WireCodec.typeFactory().constructType(Places.class), "Places").encode(places))
                .withMessage("Places cannot be encoded: a map in it has null for a key");
    }

    record Ordered(Set<String> set, Map<String, Integer> map) {}

    @Test
    void sets_and_maps_keep_the_order_in_which_they_are_sent() {
        List<String> names = List.of("zeta", "alpha", "omega", "beta", "17", "4");
        Map<String, Integer> places = new LinkedHashMap<>();
        names.forEach(name -> places.put(name, places.size()));
        Set<String> sorted = new TreeSet<>(Collections.reverseOrder());
        sorted.addAll(names);

        Ordered received = (Ordered) readAs(Ordered.class, new Ordered(new LinkedHashSet<>(names), places));

        assertThat(received.set()).containsExactlyElementsOf(names);
        assertThat(received.map().keySet()).containsExactlyElementsOf(names);
        assertThat(((Ordered) readAs(Ordered.class, new Ordered(sorted, Map.of()))).set())
                .containsExactlyElementsOf(sorted);
    }

    record Due(LocalDate day, Map<Currency, Long> prices) {}

    record StoredDue(String day, Map<String, Long> prices) {}

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "2026-02-30; EUR; day is [2026-02-30], which is no LocalDate",
                "'';         EUR; day is [], which is no LocalDate",
                "2026-02-28; EU;  [EU], which is no Currency"
            })
    void the_error_quotes_stored_text_that_cannot_be_parsed(String day, String currency, String message) {
        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> readAs(Due.class, new StoredDue(day, Map.of(currency, 1L))))
                .withMessageContaining(message);
    }

    @Test
    void a_locale_without_a_language_tag_is_rejected_before_it_is_sent() {
        assertThatExceptionOfType(UnserializableMessage.class)
                .isThrownBy(() -> there(WireCodec.typeFactory().constructType(Locale.class), new Locale("de_DE")))
                .withMessageContaining("the locale [de_de] has no language tag; make it with Locale.forLanguageTag");
    }

    record Bag<T>(List<Page<T>> pages) {}

    record Things(
            Optional<Thread> thread,
            Bag<Object> bag,
            List<Thread[]> threads,
            Map<DayOfWeek, Iterable<String>> lines,
            Optional<Optional<String>> twice,
            Map<Double, String> keyed,
            SortedSet<Without> sorted,
            SortedMap<Locale, String> texts) {}

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "thread;  contains java.lang.Thread",
                "bag;     component first of component pages of component bag of it cannot be serialized: it is or contains java.lang.Object",
                "threads; contains java.lang.Thread",
                "lines;   contains java.lang.Iterable<java.lang.String>",
                "twice;   use one Optional",
                "keyed;   the keys of a map must be an enum",
                "sorted;  has no natural order",
                "texts;   java.util.Locale has no natural order"
            })
    void an_unsupported_type_is_rejected_at_any_nesting_depth(String component, String message) {
        JavaType things = WireCodec.typeFactory().constructType(Things.class);
        JavaType type = Component.listOf(Things.class).stream()
                .filter(each -> each.name().equals(component))
                .map(each -> each.resolveType(things))
                .findFirst()
                .orElseThrow();

        assertThatIllegalArgumentException()
                .isThrownBy(() -> new SchemaDescriber("Cart").describe(type, "component " + component + " of it"))
                .withMessageContaining(message);
    }

    @Test
    void the_error_lists_the_supported_types() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> describe(Thread.class))
                .withMessage("it cannot be serialized: it is or contains java.lang.Thread; declare"
                        + " Conversion.of(Thread.class, ThreadValue.class, to, from)\n"
                        + "List each Conversion in a ConversionProvider, or use records, enums, sealed"
                        + " interfaces of these, arrays, Collection, List, Set, SortedSet, Map, SortedMap, Optional,"
                        + " OptionalInt, OptionalLong, OptionalDouble, primitive types, BigDecimal, BigInteger, Boolean,"
                        + " Byte, Character, Currency, Double, Duration, Float, Instant, Integer, LocalDate, LocalDateTime,"
                        + " LocalTime, Locale, Long, MonthDay, OffsetDateTime, OffsetTime, Period, Short, String, URI, UUID,"
                        + " Void, Year, YearMonth, ZoneId, ZoneOffset or ZonedDateTime");
    }

    /** An entity whose state, events and replies use these value types. */
    static final class Account extends EventSourcedEntity<Account, Plan, Account.Chosen> {
        record Choose(Plan plan) implements Request<Account, Plan> {}

        record Find(YearMonth month) implements Request<Account, Optional<Plan>> {}

        record Chosen(Plan plan) {}

        Account() {
            super(Plan.FREE);
            on(Choose.class, choose -> persist(new Chosen(choose.plan())).thenReply(plan -> plan));
            on(Find.class, find -> reply(find.month().getMonthValue() == 1 ? Optional.empty() : Optional.of(state())));
        }

        @Override
        protected Plan apply(Plan plan, Chosen event) {
            return event.plan();
        }
    }

    @Test
    void entities_accept_return_and_store_jdk_values() {
        EntityKit<Account> account = EntityKit.of(Account::new, "a");

        assertThat(account.ask(new Account.Choose(Plan.PRO)).reply()).isEqualTo(Plan.PRO);
        account.restart();
        assertThat(account.state()).isEqualTo(Plan.PRO);
        assertThat(account.ask(new Account.Find(YearMonth.of(2026, 1))).reply()).isEmpty();
        assertThat(account.ask(new Account.Find(YearMonth.of(2026, 2))).reply()).contains(Plan.PRO);
    }

    private static String describe(Class<?> type) {
        SchemaDescriber shape = new SchemaDescriber("Cart");
        return shape.describe(WireCodec.typeFactory().constructType(type), "it")
                + shape.hashedLines()
                + shape.comparableLines();
    }

    private static @Nullable Object there(JavaType type, Object value) {
        new SchemaDescriber("Cart").describe(type, "it");
        return new TypeCodec(type, "it").decode(new TypeCodec(type, "it").encode(value));
    }

    private static @Nullable Object readAs(Class<?> type, Object stored) {
        Cbor bytes = new TypeCodec(WireCodec.typeFactory().constructType(stored.getClass()), "it").encode(stored);
        return new TypeCodec(WireCodec.typeFactory().constructType(type), "it").decode(bytes);
    }
}
