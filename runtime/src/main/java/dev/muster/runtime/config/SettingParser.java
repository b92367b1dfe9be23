package dev.muster.runtime.config;

import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueType;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses setting values leniently, from any source, and normalizes them into the syntax of the configuration library. A
 * value that the library already accepts keeps its exact text, because members compare some settings as strings when
 * they join.
 */
final class SettingParser {
    private static final String BLANK = "[\\s\\p{Z}\\p{Cf}]+";
    private static final Pattern SURROUNDING_BLANKS = Pattern.compile("^" + BLANK + "|" + BLANK + "$");
    private static final Pattern QUOTED = Pattern.compile("\"([^\"]*)\"|'([^']*)'|\\u201C([^\\u201D]*)\\u201D");
    /** Matches a list in JSON-style brackets, but not a bracketed IPv6 address. */
    private static final Pattern BRACKETED_LIST = Pattern.compile("\\[(?![0-9A-Fa-f:.]+])(.*)]", Pattern.DOTALL);

    private static final Pattern DURATION = Pattern.compile("([0-9]+(?:\\.[0-9]+)?\\s*)([a-zA-Z]*)");
    private static final Pattern ZERO = Pattern.compile("0+(\\.0+)?");
    private static final Set<String> UNITS = Set.of(
            "ns",
            "nanosecond",
            "nanoseconds",
            "us",
            "microsecond",
            "microseconds",
            "ms",
            "millisecond",
            "milliseconds",
            "s",
            "second",
            "seconds",
            "m",
            "minute",
            "minutes",
            "h",
            "hour",
            "hours",
            "d",
            "day",
            "days");
    private static final Map<String, String> UNIT_ALIASES =
            Map.of("msec", "ms", "sec", "s", "secs", "s", "min", "m", "mins", "m", "hr", "h", "hrs", "h");

    private static final Set<String> BOOLEAN_WORDS = Set.of("true", "yes", "on", "false", "no", "off");

    private SettingParser() {}

    /**
     * Parses a raw value as the type of the setting's default.
     *
     * @throws IllegalArgumentException if the value is invalid; the message is phrased to follow the key
     */
    static Object parse(ConfigValue defaultValue, Object rawValue) {
        if (defaultValue.valueType() == ConfigValueType.LIST) {
            return rawValue instanceof List<?> list
                    ? list.stream().map(SettingParser::trimAndUnquote).toList()
                    : parseList(trimAndUnquote(rawValue));
        } else if (rawValue instanceof List<?>) {
            throw new IllegalArgumentException("must be one value, was the list " + rawValue);
        }
        // the default as written, so that 6.0 allows fractions
        String defaultText = defaultValue.atKey("default").getString("default");
        if (defaultValue.valueType() == ConfigValueType.BOOLEAN || BOOLEAN_WORDS.contains(defaultText)) {
            return parseBoolean(parseSingleLine(rawValue));
        } else if (defaultValue.valueType() == ConfigValueType.NUMBER) {
            return parseNumber(parseSingleLine(rawValue), !defaultText.contains("."));
        } else if (isDuration(defaultValue)) {
            return parseDuration(rawValue);
        } else if (defaultText.matches("[0-9]+ ?[KMG]iB")) {
            return parseSize(rawValue);
        }
        return rawValue instanceof String ? parseSingleLine(rawValue) : rawValue;
    }

    /** Removes the whitespace, quotes and line breaks that a file or a shell has left around a value. */
    static String trimAndUnquote(Object rawValue) {
        String trimmed = SURROUNDING_BLANKS.matcher(String.valueOf(rawValue)).replaceAll("");
        Matcher quoted = QUOTED.matcher(trimmed);
        return quoted.matches()
                ? SURROUNDING_BLANKS
                        .matcher(trimmed.substring(1, trimmed.length() - 1))
                        .replaceAll("")
                : trimmed;
    }

    /** Parses a path, expanding a leading {@code ~} to the home directory. */
    static String parsePath(String rawValue) {
        String text = parseSingleLine(rawValue);
        return text.equals("~") || text.startsWith("~/") ? System.getProperty("user.home") + text.substring(1) : text;
    }

    private static String parseSingleLine(Object rawValue) {
        String text = trimAndUnquote(rawValue);
        if (text.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(
                    "must be one line without control characters, was '" + text.replaceAll("\\p{Cntrl}", "?") + "'");
        }
        return text;
    }

    private static List<String> parseList(String text) {
        Matcher brackets = BRACKETED_LIST.matcher(text);
        return Arrays.stream((brackets.matches() ? brackets.group(1) : text).split("[,;\\r\\n]+", -1))
                .map(SettingParser::trimAndUnquote)
                .filter(element -> !element.isEmpty())
                .toList();
    }

    private static String parseBoolean(String text) {
        String lower = text.toLowerCase(Locale.ROOT);
        if (BOOLEAN_WORDS.contains(lower)) {
            return lower;
        }
        return switch (lower) {
            case "1" -> "true";
            case "0" -> "false";
            default -> throw new IllegalArgumentException("must be true or false, was '" + text + "'");
        };
    }

    private static String parseNumber(String text, boolean isWhole) {
        try {
            BigDecimal number = new BigDecimal(text);
            if (isWhole && number.stripTrailingZeros().scale() > 0) {
                throw new IllegalArgumentException("must be a whole number, was " + text);
            }
            return number.toPlainString();
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("must be a number, was '" + text + "'", e);
        }
    }

    static boolean isDuration(ConfigValue defaultValue) {
        return defaultValue.unwrapped() instanceof String text
                && text.matches("[0-9]+ ?(ms|s|m|h|d|(milli)?seconds?|minutes?|hours?)");
    }

    /** The library would take a bare number for bytes. It checks the unit when the value is used. */
    static String parseSize(Object rawValue) {
        String text = parseSingleLine(rawValue);
        if (!ZERO.matcher(text).matches() && text.matches(".*[0-9.]")) {
            throw new IllegalArgumentException(
                    "must be a size with its unit, such as 64KiB or 16MiB, was '" + text + "'");
        }
        return text;
    }

    /** The library would take a bare number for milliseconds. A capital M may stand for months. */
    static String parseDuration(Object rawValue) {
        String text = parseSingleLine(rawValue);
        if (ZERO.matcher(text).matches()) {
            return text;
        }
        Matcher parts = DURATION.matcher(text);
        if (parts.matches() && !parts.group(2).equals("M")) {
            String unit = parts.group(2).toLowerCase(Locale.ROOT);
            String canonicalUnit = UNIT_ALIASES.getOrDefault(unit, unit);
            if (UNITS.contains(canonicalUnit)) {
                return parts.group(1) + canonicalUnit;
            }
        }
        throw new IllegalArgumentException("must be a time with its unit, such as 500ms, 5s or 2m, was '" + text + "'");
    }
}
