package dev.muster.testkit;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses durations in annotations and command-line options, such as {@code 20s}, {@code 1.5s}, {@code 300ms} or
 * {@code 2m}.
 */
final class DurationOptionParser {
    private static final Pattern PATTERN = Pattern.compile("(\\d{1,9}(?:\\.\\d{1,3})?)(ms|s|m|h)");

    private DurationOptionParser() {}

    /**
     * Parses {@code text}.
     *
     * @param name the option's name, for the error message
     * @throws IllegalArgumentException if the text is not a duration
     */
    static Duration parse(String name, String text) {
        Matcher matcher = PATTERN.matcher(text.strip());
        if (!matcher.matches()) {
            throw new IllegalArgumentException(
                    name + " must be a number with ms, s, m or h, such as 20s, was '" + text + "'");
        }
        double amount = Double.parseDouble(matcher.group(1));
        return Duration.ofMillis(Math.round(amount * millisPer(matcher.group(2))));
    }

    private static long millisPer(String unit) {
        return switch (unit) {
            case "ms" -> 1;
            case "s" -> 1_000;
            case "m" -> 60_000;
            default -> 3_600_000;
        };
    }
}
