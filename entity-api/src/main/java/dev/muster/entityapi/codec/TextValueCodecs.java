package dev.muster.entityapi.codec;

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
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Jackson serializers for the JDK value types that are encoded as their standard text, both as values and as map keys.
 */
public final class TextValueCodecs {
    private static final int MAX_CHARS_IN_MESSAGE = 100;

    /** {@code YearMonth.toString} prints a year such as 12345 in a form that {@code YearMonth.parse} rejects. */
    private static final DateTimeFormatter YEAR_AND_MONTH = DateTimeFormatter.ofPattern("uuuu-MM", Locale.ROOT);

    private static final List<TextFormat<?>> FORMATS = List.of(
            new TextFormat<>(Instant.class, InstantFormatter::format, InstantParser::parse),
            usingToString(Duration.class, Duration::parse),
            usingToString(LocalDate.class, LocalDate::parse),
            usingToString(LocalDateTime.class, LocalDateTime::parse),
            usingToString(LocalTime.class, LocalTime::parse),
            usingToString(OffsetDateTime.class, OffsetDateTime::parse),
            usingToString(OffsetTime.class, OffsetTime::parse),
            usingToString(ZonedDateTime.class, ZonedDateTime::parse),
            usingToString(Year.class, text -> Year.of(Integer.parseInt(text))),
            new TextFormat<>(YearMonth.class, YEAR_AND_MONTH::format, text -> YearMonth.parse(text, YEAR_AND_MONTH)),
            usingToString(MonthDay.class, MonthDay::parse),
            usingToString(Period.class, Period::parse),
            usingToString(ZoneId.class, ZoneId::of),
            usingToString(ZoneOffset.class, ZoneOffset::of),
            usingToString(URI.class, URI::create),
            usingToString(Currency.class, Currency::getInstance),
            new TextFormat<>(Locale.class, TextValueCodecs::toLanguageTag, TextValueCodecs::parseLanguageTag));

    private record TextFormat<T>(Class<T> type, Function<T, String> formatter, Function<String, T> parser) {}

    private TextValueCodecs() {}

    /** Returns whether a text can be decoded as the supported type with the given simple name. */
    public static boolean isValidText(String typeName, String text) {
        return supportedTypes().stream()
                .filter(type -> type.getSimpleName().equals(typeName))
                .allMatch(type -> parserOf(type).apply(text).isPresent());
    }

    static Set<Class<?>> supportedTypes() {
        return FORMATS.stream().map(TextFormat::type).collect(Collectors.toUnmodifiableSet());
    }

    /** Returns a parser for one of the supported types. It accepts only values that can also be encoded. */
    static Function<String, Optional<Object>> parserOf(Class<?> type) {
        TextFormat<?> format = formatOf(type);
        return text -> parseIfValid(format, text);
    }

    /** Returns the parser that decodes one of the supported types. It throws for a malformed text. */
    static Function<String, ?> uncheckedParserOf(Class<?> type) {
        return formatOf(type).parser();
    }

    private static TextFormat<?> formatOf(Class<?> type) {
        return FORMATS.stream()
                .filter(candidate -> candidate.type() == type)
                .findFirst()
                .orElseThrow();
    }

    private static <T> Optional<Object> parseIfValid(TextFormat<T> format, String text) {
        try {
            T value = format.parser().apply(text);
            return value.equals(format.parser().apply(format.formatter().apply(value)))
                    ? Optional.of(value)
                    : Optional.empty();
        } catch (RuntimeException malformed) { // Period.parse, for one, also throws ArithmeticException.
            return Optional.empty();
        }
    }

    static void registerAll(SimpleModule module) {
        FORMATS.forEach(format -> register(module, format));
    }

    private static <T> TextFormat<T> usingToString(Class<T> type, Function<String, T> parser) {
        return new TextFormat<>(type, Object::toString, parser);
    }

    /**
     * Rejects a locale that its language tag does not reproduce. The {@code Locale} constructor accepts arbitrary
     * strings.
     */
    private static String toLanguageTag(Locale locale) {
        String tag = locale.toLanguageTag();
        if (!Locale.forLanguageTag(tag).equals(locale)) {
            throw new IllegalArgumentException(
                    "the locale [" + locale + "] has no language tag; make it with Locale.forLanguageTag");
        }
        return tag;
    }

    private static Locale parseLanguageTag(String tag) {
        new Locale.Builder().setLanguageTag(tag); // validates the tag; forLanguageTag ignores malformed parts
        return Locale.forLanguageTag(tag);
    }

    private static <T> void register(SimpleModule module, TextFormat<T> format) {
        module.addSerializer(new TextSerializer<>(format, false));
        module.addKeySerializer(format.type(), new TextSerializer<>(format, true));
        module.addDeserializer(format.type(), new TextDeserializer<>(format));
        module.addKeyDeserializer(format.type(), new KeyDeserializer() {
            @Override
            public Object deserializeKey(String key, DeserializationContext context) throws IOException {
                return parse(format, key, context);
            }
        });
    }

    private static <T> T parse(TextFormat<T> format, String stored, DeserializationContext context) throws IOException {
        try {
            return format.parser().apply(stored);
        } catch (DateTimeException | IllegalArgumentException | IllformedLocaleException malformed) {
            String component = context.getParser().currentName();
            String abbreviated = Unicode.abbreviate(stored, MAX_CHARS_IN_MESSAGE);
            throw JsonMappingException.from(
                    context.getParser(),
                    (component == null || component.equals(stored) ? "" : component + " is ") + "[" + abbreviated
                            + "], which is no " + format.type().getSimpleName(),
                    malformed);
        }
    }

    private static final class TextSerializer<T> extends StdSerializer<T> {
        private static final long serialVersionUID = 1L;

        private final transient TextFormat<T> format;
        private final boolean isKey;

        TextSerializer(TextFormat<T> format, boolean isKey) {
            super(format.type());
            this.format = format;
            this.isKey = isKey;
        }

        @Override
        public void serialize(T value, JsonGenerator out, SerializerProvider provider) throws IOException {
            String written;
            try {
                written = format.formatter().apply(value);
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

    private static final class TextDeserializer<T> extends FromStringDeserializer<T> {
        private static final long serialVersionUID = 1L;

        private final transient TextFormat<T> format;

        TextDeserializer(TextFormat<T> format) {
            super(format.type());
            this.format = format;
        }

        @Override
        protected T _deserialize(String stored, DeserializationContext context) throws IOException {
            return parse(format, stored, context);
        }

        /** The empty string is a valid URI. */
        @Override
        protected Object _deserializeFromEmptyString(DeserializationContext context) throws IOException {
            return parse(format, "", context);
        }
    }
}
