package dev.muster.spring.settings;

import com.typesafe.config.ConfigValue;
import dev.muster.persistence.cassandra.DriverOptions;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Set;
import org.springframework.util.unit.DataSize;

/** What a setting takes, as its default tells. */
enum PropertyType {
    LIST("java.util.List<java.lang.String>"),
    BOOLEAN_FLAG("java.lang.Boolean"),
    INTEGER("java.lang.Integer"),
    DECIMAL("java.lang.Double"),
    DURATION("java.time.Duration"),
    SIZE("org.springframework.util.unit.DataSize"),
    TEXT("java.lang.String");

    private static final Set<String> BOOLEAN_LITERALS = Set.of("true", "false", "on", "off");

    private final String javaType;

    PropertyType(String javaType) {
        this.javaType = javaType;
    }

    static PropertyType of(ConfigValue defaultValue) {
        return switch (defaultValue.valueType()) {
            case LIST -> LIST;
            case NUMBER -> sourceText(defaultValue).contains(".") ? DECIMAL : INTEGER;
            case BOOLEAN, STRING -> inferFromText(sourceText(defaultValue));
            case OBJECT, NULL -> TEXT;
        };
    }

    static PropertyType of(DriverOptions.ValueType valueType) {
        return switch (valueType) {
            case LIST -> LIST;
            case DURATION -> DURATION;
            case OTHER -> TEXT;
        };
    }

    /** As it stands in its file, where 6.0 is not 6. */
    static String sourceText(ConfigValue value) {
        return value.atKey("value").getString("value");
    }

    private static PropertyType inferFromText(String defaultValue) {
        if (BOOLEAN_LITERALS.contains(defaultValue)) {
            return BOOLEAN_FLAG;
        } else if (defaultValue.matches("[0-9]+ ?(ms|s|m|h|d|(milli)?seconds?|minutes?|hours?)")) {
            return DURATION;
        }
        return defaultValue.matches("[0-9]+ ?[KMG]iB") ? SIZE : TEXT;
    }

    /** The type that an editor offers values for. */
    String javaType() {
        return javaType;
    }

    /** Says in Muster's words what only Boot would understand. All else stays as it is, also a mistake, for which the node has a sentence. */
    String toMusterSyntax(Object value) {
        if (Boolean.FALSE.equals(value)) {
            // YAML makes it of the word off, which for some settings is one of several words.
            return "off";
        }
        String text = value.toString();
        String upper = text.strip().toUpperCase(Locale.ROOT);
        if (this == DURATION && upper.startsWith("P")) {
            return convertIsoDuration(text);
        } else if (this == SIZE && upper.matches("[0-9]{1,9} ?[KMG]B")) {
            return String.valueOf(DataSize.parse(upper.replace(" ", "")).toBytes());
        }
        return text;
    }

    private static String convertIsoDuration(String text) {
        try {
            Duration duration = Duration.parse(text.strip());
            return duration.toMillisPart() == 0 ? duration.toSeconds() + "s" : duration.toMillis() + "ms";
        } catch (DateTimeParseException | ArithmeticException e) {
            return text;
        }
    }
}
