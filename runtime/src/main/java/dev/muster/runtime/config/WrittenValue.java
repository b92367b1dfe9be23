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
 * Values as people write them, in any source of settings: brought into the form that the configuration library reads, or refused. What
 * it reads already keeps its text, as members compare some settings by that.
 */
final class WrittenValue {
    private static final String BLANK = "[\\s\\p{Z}\\p{Cf}]+";
    private static final Pattern AROUND = Pattern.compile("^" + BLANK + "|" + BLANK + "$");
    private static final Pattern QUOTED = Pattern.compile("\"([^\"]*)\"|'([^']*)'|\\u201C([^\\u201D]*)\\u201D");
    /** A list as JSON has it; an IPv6 address is none. */
    private static final Pattern BRACKETS = Pattern.compile("\\[(?![0-9A-Fa-f:.]+])(.*)]", Pattern.DOTALL);

    private static final Pattern DURATION = Pattern.compile("([0-9]+(?:\\.[0-9]+)?\\s*)([a-zA-Z]*)");
    private static final Set<String> UNITS = Set.of(
            "",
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
    private static final Map<String, String> SHORT_UNITS =
            Map.of("msec", "ms", "sec", "s", "secs", "s", "min", "m", "mins", "m", "hr", "h", "hrs", "h");

    private static final Set<String> SWITCHES = Set.of("true", "yes", "on", "false", "no", "off");

    private WrittenValue() {}

    /**
     * What {@code written} says to a setting, whose default tells what it takes.
     *
     * @throws IllegalArgumentException if that is not clear; the message goes on from the key
     */
    static Object read(ConfigValue byDefault, Object written) {
        if (byDefault.valueType() == ConfigValueType.LIST) {
            return written instanceof List<?> list
                    ? list.stream().map(WrittenValue::text).toList()
                    : list(text(written));
        } else if (written instanceof List<?>) {
            throw new IllegalArgumentException("must be one value, was the list " + written);
        }
        String usual = byDefault.atKey("default").getString("default"); // as it is written, so 6.0 takes fractions
        if (byDefault.valueType() == ConfigValueType.BOOLEAN || SWITCHES.contains(usual)) {
            return onOrOff(line(written));
        } else if (byDefault.valueType() == ConfigValueType.NUMBER) {
            return number(line(written), !usual.contains("."));
        } else if (written instanceof String && usual.matches("[0-9]+ ?(ms|s|m|h)")) {
            return duration(line(written));
        }
        return written instanceof String ? line(written) : written;
    }

    /** Without the blanks, the quotes and the line end that a file or a shell has left around it. */
    static String text(Object written) {
        String bare = AROUND.matcher(String.valueOf(written)).replaceAll("");
        Matcher quoted = QUOTED.matcher(bare);
        return quoted.matches()
                ? AROUND.matcher(bare.substring(1, bare.length() - 1)).replaceAll("")
                : bare;
    }

    /** A path, where {@code ~} is the home folder as in a shell. */
    static String path(String written) {
        String text = line(written);
        return text.equals("~") || text.startsWith("~/") ? System.getProperty("user.home") + text.substring(1) : text;
    }

    private static String line(Object written) {
        String text = text(written);
        if (text.chars().anyMatch(Character::isISOControl)) {
            throw new IllegalArgumentException(
                    "must be one line without control characters, was '" + text.replaceAll("\\p{Cntrl}", "?") + "'");
        }
        return text;
    }

    private static List<String> list(String text) {
        Matcher brackets = BRACKETS.matcher(text);
        return Arrays.stream((brackets.matches() ? brackets.group(1) : text).split("[,;\\r\\n]+", -1))
                .map(WrittenValue::text)
                .filter(element -> !element.isEmpty())
                .toList();
    }

    private static String onOrOff(String text) {
        String lower = text.toLowerCase(Locale.ROOT);
        if (SWITCHES.contains(lower)) {
            return lower;
        }
        return switch (lower) {
            case "1" -> "true";
            case "0" -> "false";
            default -> throw new IllegalArgumentException("must be true or false, was '" + text + "'");
        };
    }

    private static String number(String text, boolean isWhole) {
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

    private static String duration(String text) {
        Matcher parts = DURATION.matcher(text);
        if (parts.matches()) {
            String unit = parts.group(2).toLowerCase(Locale.ROOT);
            String known = SHORT_UNITS.getOrDefault(unit, unit);
            if (UNITS.contains(known)) {
                return parts.group(1) + known;
            }
        }
        throw new IllegalArgumentException("must be a time with its unit, such as 500ms, 5s or 2m, was '" + text + "'");
    }
}
