package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Wire;
import java.io.IOException;
import java.lang.module.Configuration;
import java.lang.module.ModuleFinder;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Currency;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("extended")
class PlainValuesTest {
    private static final List<List<?>> SAMPLES = List.of(
            List.of(
                    "",
                    " a ",
                    "null",
                    "@type",
                    "@a=",
                    "\0",
                    "\ud83d",
                    "\ude00x",
                    "\ud83d\ude00".repeat(3000),
                    "k".repeat(60_000)),
            List.of(0, Integer.MIN_VALUE, Integer.MAX_VALUE),
            List.of(0L, Long.MIN_VALUE, Long.MAX_VALUE, 1L << 31, -(1L << 32)),
            List.of(Byte.MIN_VALUE, Byte.MAX_VALUE),
            List.of(Short.MIN_VALUE, Short.MAX_VALUE),
            List.of(0.1f, -0f, Float.NaN, Float.MIN_VALUE, Float.NEGATIVE_INFINITY),
            List.of(0.1, -0d, Double.NaN, Double.MAX_VALUE, Double.POSITIVE_INFINITY),
            List.of(true, false),
            List.of(new byte[0], new byte[] {-1}),
            List.of(new UUID(0, 0), new UUID(-1, -1)),
            List.of(Currency.getInstance("EUR")),
            List.of(LocalDate.MIN, LocalDate.MAX, LocalDate.EPOCH, LocalDate.of(-1, 1, 1)),
            List.of(LocalDateTime.MIN, LocalDateTime.MAX),
            List.of(LocalTime.MIN, LocalTime.MAX),
            List.of(Instant.EPOCH, Instant.MIN, Instant.MAX, Instant.ofEpochSecond(1, 1)),
            Stream.of("0.00", "1E+9", "-" + "9".repeat(40) + ".10", "-18446744073709551616", "9".repeat(3000))
                    .map(BigDecimal::new)
                    .toList(),
            List.of(Size.SMALL, Size.LARGE),
            List.of(new Line("a", 1, Double.NaN, -0f), new Line(null, Long.MIN_VALUE, 0, 0.1f)),
            List.of(
                    new End(),
                    new Link(null),
                    new Link(new Line("", 0, 0, 0)),
                    chainOf(120),
                    new Doubled(1),
                    new Masked("a")));

    private final Random random = new Random(1);

    enum Size {
        SMALL,
        LARGE {
            @Override
            public String toString() {
                return "SMALL";
            }
        }
    }

    sealed interface Part {}

    record End() implements Part {}

    record Link(Part next) implements Part {}

    record Line(@Wire("id") String sku, long cents, double weight, float share) implements Part {}

    record Doubled(int count) implements Part {
        Doubled {
            count *= 2;
        }
    }

    record Masked(String text) implements Part {
        @Override
        public String text() {
            return text + "*";
        }
    }

    record Swapped(int first, int second) {
        Swapped(int first, int second) {
            this.first = second;
            this.second = first;
        }
    }

    record Holder<T>(T value) {}

    private record Drawn(JavaType type, Supplier<Object> values) {}

    @Test
    void only_records_without_code_are_plain() {
        assertThat(List.of(new Link(new End()), new Line("a", 1, 2, 3))).allMatch(PlainValuesTest::isPlain);
        assertThat(List.of(new Link(new Doubled(1)), new Masked("a"), new Swapped(1, 2), chainOf(60)))
                .noneMatch(PlainValuesTest::isPlain);
    }

    @Test
    void every_plain_value_passes_the_full_check() {
        int checked = 0;
        for (int round = 0; round < Integer.getInteger("muster.seeds", 1500); round++) {
            Drawn drawn = draw(3);
            boolean isHeld = random.nextBoolean();
            TypeCodec codec = TypeCodec.of(isHeld ? typeOf(Holder.class, drawn.type()) : drawn.type(), "the value");
            for (int count = 0; count < 10; count++) {
                Object value = isHeld ? new Holder<>(valueOf(drawn)) : valueOf(drawn);
                checked += codec.isPlain(value) && checkUnlessRefused(codec, value) ? 1 : 0;
            }
        }
        assertThat(checked).isGreaterThan(5000);
    }

    @Test
    void the_plain_decoder_agrees_with_jackson_or_gives_up() throws IOException {
        int intact = 0;
        int damaged = 0;
        for (int round = 0; round < Integer.getInteger("muster.seeds", 1500); round++) {
            Drawn drawn = draw(3);
            TypeCodec writer = TypeCodec.of(typeOf(Holder.class, drawn.type()), "the value");
            // Another type stands for another release.
            JavaType readAs = random.nextInt(4) == 0 ? typeOf(Holder.class, draw(1).type()) : writer.type();
            PlainDecoder decoder = new PlainDecoder(readAs, true);
            for (int count = 0; count < 10; count++) {
                try {
                    byte[] bytes =
                            writer.encodeReadable(new Holder<>(valueOf(drawn))).bytes();
                    intact += compareUnlessUndecoded(decoder, readAs, bytes) ? 1 : 0;
                    damaged += compareUnlessUndecoded(decoder, readAs, damage(bytes)) ? 1 : 0;
                } catch (UnserializableMessage ignored) {
                    // The encoder has refused the value.
                }
            }
        }
        assertThat(intact).isGreaterThan(3000);
        assertThat(damaged).isGreaterThan(100);
    }

    @Test
    void a_record_of_a_package_that_is_exported_but_not_open_is_stored(@TempDir Path module) throws Exception {
        Path descriptor = Files.writeString(module.resolve("module-info.java"), "module money { exports money; }");
        Path source = Files.writeString(
                module.resolve("Money.java"), "package money; public record Money(long cents, String currency) {}");
        ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-d", module.toString(), descriptor.toString(), source.toString());
        Configuration resolved =
                ModuleLayer.boot().configuration().resolve(ModuleFinder.of(module), ModuleFinder.of(), Set.of("money"));
        Class<?> type = ModuleLayer.boot()
                .defineModulesWithOneLoader(resolved, getClass().getClassLoader())
                .findLoader("money")
                .loadClass("money.Money");
        Object money = type.getConstructor(long.class, String.class).newInstance(5L, "EUR");
        TypeCodec codec = TypeCodec.of(type);

        Cbor stored = codec.encodeForStorage(money);

        assertThat(codec.decode(stored)).isEqualTo(money);
    }

    @Test
    void a_value_that_can_be_decoded_but_not_encoded_is_read() {
        Cbor stored = TypeCodec.of(String.class).encode("UND");

        assertThat(TypeCodec.of(Locale.class).decode(stored)).isEqualTo(Locale.forLanguageTag("UND"));
    }

    @Test
    void the_plain_decoder_runs_no_code_of_a_record() {
        TypeCodec codec = TypeCodec.of(Link.class);

        Object decoded = codec.tryDecodePlain(codec.encodeReadable(new Link(new Doubled(1))));

        assertThat(decoded).isSameAs(PlainDecoder.UNDECODED);
    }

    private static boolean compareUnlessUndecoded(PlainDecoder decoder, JavaType type, byte[] bytes)
            throws IOException {
        Object plain = decoder.tryDecode(new Cbor(bytes));
        if (plain == PlainDecoder.UNDECODED) {
            return false;
        }
        Object expected = Mappers.of(type).wire().readerFor(type).readValue(bytes);
        assertThat(describe(plain))
                .as("%s from %s", type, HexFormat.of().formatHex(bytes))
                .isEqualTo(describe(expected));
        return true;
    }

    /** Includes the classes, because a handler may rely on a modifiable list or on the order of a map. */
    private static String describe(Object value) {
        Stream<?> parts;
        if (value instanceof Holder<?> holder) {
            parts = Stream.of((Object) holder.value());
        } else if (value instanceof Optional<?> optional) {
            parts = optional.stream();
        } else if (value instanceof Collection<?> elements) {
            parts = elements.stream();
        } else if (value instanceof Map<?, ?> map) {
            parts = Stream.concat(map.keySet().stream(), map.values().stream());
        } else if (value == null || value instanceof byte[]) {
            return Arrays.toString((byte[]) value);
        } else {
            return value.getClass().getName() + " " + value;
        }
        return value.getClass().getName() + parts.map(PlainValuesTest::describe).toList();
    }

    private byte[] damage(byte[] bytes) {
        byte[] copy = Arrays.copyOf(bytes, bytes.length + (random.nextInt(8) == 0 ? random.nextInt(3) - 1 : 0));
        copy[random.nextInt(copy.length)] ^= (byte) (1 << random.nextInt(8));
        return copy;
    }

    private static boolean checkUnlessRefused(TypeCodec codec, Object value) {
        Cbor encoded;
        try {
            encoded = codec.encodeReadable(value);
        } catch (UnserializableMessage refusedByEncoder) {
            return false;
        }
        assertThat(encoded)
                .as("%s", codec.type())
                .satisfies(
                        bytes -> assertThat(ReadBackComparison.findDifference(value, codec.decode(bytes), false, false))
                                .as("%s", value)
                                .isEmpty());
        return true;
    }

    private Drawn draw(int depth) {
        if (depth == 0 || random.nextInt(4) == 0) {
            List<?> samples = pick(SAMPLES);
            return new Drawn(
                    WireCodec.typeFactory()
                            .constructType(
                                    samples.get(0) instanceof End
                                            ? Part.class
                                            : samples.get(0).getClass()),
                    () -> pick(samples));
        }
        Drawn inner = draw(depth - 1);
        Drawn key = draw(0);
        Supplier<List<Object>> elements = () ->
                Stream.generate(() -> valueOf(inner)).limit(random.nextInt(3)).toList();
        return pick(List.of(
                new Drawn(typeOf(Optional.class, inner.type()), () -> Optional.ofNullable(valueOf(inner))),
                new Drawn(typeOf(List.class, inner.type()), elements::get),
                new Drawn(typeOf(List.class, inner.type()), () -> {
                    List<Object> all = new CopyOnWriteArrayList<>(elements.get());
                    return pick(List.of(
                            all.subList(0, all.size()),
                            Collections.unmodifiableList(all),
                            Collections.singletonList(valueOf(inner))));
                }),
                new Drawn(
                        typeOf(List.class, inner.type()),
                        () -> Arrays.asList(elements.get().toArray())),
                new Drawn(typeOf(Collection.class, inner.type()), () -> new ArrayList<>(elements.get())),
                new Drawn(typeOf(Set.class, inner.type()), () -> new HashSet<>(elements.get())),
                new Drawn(typeOf(Map.class, key.type(), inner.type()), () -> {
                    Map<Object, Object> map = new HashMap<>();
                    elements.get().forEach(element -> map.put(valueOf(key), element));
                    return map.containsKey(null) || map.containsValue(null) || random.nextBoolean()
                            ? map
                            : Map.copyOf(map);
                })));
    }

    /** Some values are null, or have another class, as after an unchecked cast. */
    private Object valueOf(Drawn drawn) {
        int choice = random.nextInt(20);
        return choice == 0
                ? null
                : choice == 1 ? pick(pick(SAMPLES)) : drawn.values().get();
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static JavaType typeOf(Class<?> generic, JavaType... arguments) {
        return WireCodec.typeFactory().constructParametricType(generic, arguments);
    }

    private static Part chainOf(int length) {
        return length == 0 ? new End() : new Link(chainOf(length - 1));
    }

    private static boolean isPlain(Object value) {
        return TypeCodec.of(value.getClass()).isPlain(value);
    }
}
