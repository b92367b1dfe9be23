package dev.muster.spring.settings;

import com.typesafe.config.ConfigValue;
import dev.muster.persistence.cassandra.DriverOptions;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.Set;
import org.springframework.util.unit.DataSize;

/** The value type of a setting, inferred from its default value. */
enum PropertyType {
    LIST("java.util.List<java.lang.String>"),
    BOOLEAN_FLAG("java.lang.Boolean"),
    INTEGER("java.lang.Integer"),
    DECIMAL("java.lang.Double"),
    DURATION("java.time.Duration"),
    SIZE("org.springframework.util.unit.DataSize"),
    /** Text whose default is {@code auto}. A value that looks like a size is read as one. */
    SIZE_OR_AUTO("java.lang.String"),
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

    /** Returns the value as it is written in its file, so that 6.0 can be distinguished from 6. */
    static String sourceText(ConfigValue value) {
        return value.atKey("value").getString("value");
    }

    private static PropertyType inferFromText(String defaultValue) {
        if (BOOLEAN_LITERALS.contains(defaultValue)) {
            return BOOLEAN_FLAG;
        } else if (defaultValue.matches("[0-9]+ ?(ms|s|m|h|d|(milli)?seconds?|minutes?|hours?)")) {
            return DURATION;
        } else if (defaultValue.equals("auto")) {
            return SIZE_OR_AUTO;
        }
        return defaultValue.matches("[0-9]+ ?[KMG]iB") ? SIZE : TEXT;
    }

    /** Returns the name of the Java type that the configuration metadata declares for IDEs. */
    String javaType() {
        return javaType;
    }

    /**
     * Converts values in Spring Boot's own syntax, such as {@code PT2M} or {@code 4MB}, to Muster's. Other values pass
     * through unchanged, including invalid ones, which the node reports itself.
     */
    String toMusterSyntax(Object value) {
        if (Boolean.FALSE.equals(value)) {
            // YAML parses the word off as false, but for some settings off is one of several named values.
            return "off";
        }
        String text = value.toString();
        String upper = text.strip().toUpperCase(Locale.ROOT);
        if (this == DURATION && upper.startsWith("P")) {
            return convertIsoDuration(text);
        } else if ((this == SIZE || this == SIZE_OR_AUTO) && upper.matches("[0-9]{1,9} ?[KMG]B")) {
            return DataSize.parse(upper.replace(" ", "")).toBytes() + " B";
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
