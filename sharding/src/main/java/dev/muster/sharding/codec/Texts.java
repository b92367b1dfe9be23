package dev.muster.sharding.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.std.FromStringDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.StdSerializer;
import dev.muster.membership.wire.Unicode;
import java.io.IOException;
import java.net.URI;
import java.time.DateTimeException;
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
import java.time.format.DateTimeFormatter;
import java.util.Currency;
import java.util.IllformedLocaleException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/** JDK values that travel as their standard text, wherever they stand: also as the keys of a map. */
final class Texts {
    private static final int LONGEST_SHOWN = 100;

    /** {@code YearMonth} writes the year 12345 as it does not read it. */
    private static final DateTimeFormatter YEAR_AND_MONTH = DateTimeFormatter.ofPattern("uuuu-MM", Locale.ROOT);

    private static final List<Text<?>> ALL = List.of(
            asIs(Instant.class, Instant::parse),
            asIs(Duration.class, Duration::parse),
            asIs(LocalDate.class, LocalDate::parse),
            asIs(LocalDateTime.class, LocalDateTime::parse),
            asIs(LocalTime.class, LocalTime::parse),
            asIs(OffsetDateTime.class, OffsetDateTime::parse),
            asIs(OffsetTime.class, OffsetTime::parse),
            asIs(ZonedDateTime.class, ZonedDateTime::parse),
            asIs(Year.class, text -> Year.of(Integer.parseInt(text))),
            new Text<>(YearMonth.class, YEAR_AND_MONTH::format, text -> YearMonth.parse(text, YEAR_AND_MONTH)),
            asIs(MonthDay.class, MonthDay::parse),
            asIs(Period.class, Period::parse),
            asIs(ZoneId.class, ZoneId::of),
            asIs(ZoneOffset.class, ZoneOffset::of),
            asIs(URI.class, URI::create),
            asIs(Currency.class, Currency::getInstance),
            new Text<>(Locale.class, Texts::tag, Texts::locale));

    private record Text<T>(Class<T> type, Function<T, String> writer, Function<String, T> reader) {}

    private Texts() {}

    /** Their types. */
    static Set<Class<?>> types() {
        return ALL.stream().map(Text::type).collect(Collectors.toUnmodifiableSet());
    }

    static void addTo(SimpleModule module) {
        ALL.forEach(text -> add(module, text));
    }

    private static <T> Text<T> asIs(Class<T> type, Function<String, T> reader) {
        return new Text<>(type, Object::toString, reader);
    }

    /** A locale from the constructor may have anything in it. */
    private static String tag(Locale locale) {
        String tag = locale.toLanguageTag();
        if (!Locale.forLanguageTag(tag).equals(locale)) {
            throw new IllegalArgumentException(
                    "the locale [" + locale + "] has no language tag; make it with Locale.forLanguageTag");
        }
        return tag;
    }

    private static Locale locale(String tag) {
        new Locale.Builder().setLanguageTag(tag); // forLanguageTag passes over what is wrong
        return Locale.forLanguageTag(tag);
    }

    private static <T> void add(SimpleModule module, Text<T> text) {
        module.addSerializer(new Writer<>(text, false));
        module.addKeySerializer(text.type(), new Writer<>(text, true));
        module.addDeserializer(text.type(), new Reader<>(text));
        module.addKeyDeserializer(text.type(), new KeyDeserializer() {
            @Override
            public Object deserializeKey(String key, DeserializationContext context) throws IOException {
                return read(text, key, context);
            }
        });
    }

    private static <T> T read(Text<T> text, String stored, DeserializationContext context) throws IOException {
        try {
            return text.reader().apply(stored);
        } catch (DateTimeException | IllegalArgumentException | IllformedLocaleException malformed) {
            String component = context.getParser().currentName();
            String shown = Unicode.abbreviate(stored, LONGEST_SHOWN);
            throw JsonMappingException.from(
                    context.getParser(),
                    (component == null || component.equals(stored) ? "" : component + " is ") + "[" + shown
                            + "], which is no " + text.type().getSimpleName(),
                    malformed);
        }
    }

    private static final class Writer<T> extends StdSerializer<T> {
        private static final long serialVersionUID = 1L;

        private final transient Text<T> text;
        private final boolean isKey;

        Writer(Text<T> text, boolean isKey) {
            super(text.type());
            this.text = text;
            this.isKey = isKey;
        }

        @Override
        public void serialize(T value, JsonGenerator out, SerializerProvider provider) throws IOException {
            String written;
            try {
                written = text.writer().apply(value);
            } catch (IllegalArgumentException unwritable) {
                throw JsonMappingException.from(out, unwritable.getMessage(), unwritable);
            }
            if (isKey) {
                out.writeFieldName(written);
            } else {
                out.writeString(written);
            }
        }
    }

    private static final class Reader<T> extends FromStringDeserializer<T> {
        private static final long serialVersionUID = 1L;

        private final transient Text<T> text;

        Reader(Text<T> text) {
            super(text.type());
            this.text = text;
        }

        @Override
        protected T _deserialize(String stored, DeserializationContext context) throws IOException {
            return read(text, stored, context);
        }

        /** There is a URI without a letter. */
        @Override
        protected Object _deserializeFromEmptyString(DeserializationContext context) throws IOException {
            return read(text, "", context);
        }
    }
}
