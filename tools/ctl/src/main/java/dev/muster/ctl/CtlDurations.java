package dev.muster.ctl;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.TypeConversionException;

/** Parses and formats durations in command-line notation, such as {@code 30s} or {@code 2h}. */
final class CtlDurations {
    private static final Pattern DURATION_PATTERN = Pattern.compile("([0-9]{1,7}) ?(|s|m|min|h|d)");

    private CtlDurations() {}

    /** Parses a duration. A number without a unit means seconds. */
    static Duration parse(String text) {
        Matcher matcher = DURATION_PATTERN.matcher(text.strip());
        if (!matcher.matches()) {
            throw new TypeConversionException("expected a duration such as 30s, 5m, 2h or 7d, but was " + text);
        }
        long number = Long.parseLong(matcher.group(1));
        return switch (matcher.group(2)) {
            case "d" -> Duration.ofDays(number);
            case "h" -> Duration.ofHours(number);
            case "m", "min" -> Duration.ofMinutes(number);
            default -> Duration.ofSeconds(number);
        };
    }

    /** Formats a duration using its two largest units, such as {@code 2m12s}. */
    static String format(Duration duration) {
        if (duration.toDays() > 0) {
            return duration.toDays() + "d" + duration.toHoursPart() + "h";
        } else if (duration.toHours() > 0) {
            return duration.toHours() + "h" + duration.toMinutesPart() + "m";
        }
        return (duration.toMinutes() > 0 ? duration.toMinutes() + "m" : "") + duration.toSecondsPart() + "s";
    }

    /** Sleeps between two polls. An interrupt ends the command. */
    static void sleep(Duration duration) {
        try {
            Thread.sleep(duration.toMillis());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new CtlException(CtlExitCode.FAILURE, "interrupted");
        }
    }
}
