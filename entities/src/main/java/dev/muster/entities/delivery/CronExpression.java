package dev.muster.entities.delivery;

import dev.muster.entities.delivery.CronField.ParsedField;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A cron expression in the dialect of crontab(5). It matches local times; {@link Recurrence} adds the time zone.
 *
 * @param requiresBothDayFields whether a date must match both day fields, rather than either one
 */
record CronExpression(
        ParsedField minutes,
        ParsedField hours,
        ParsedField daysOfMonth,
        ParsedField months,
        ParsedField daysOfWeek,
        boolean requiresBothDayFields) {
    /**
     * Parses a single expression or several alternatives. Alternatives are an extension of crontab(5), and are written
     * either as {@code 0 6 * * * || 30 7 * * *} or field by field, as {@code 0|30 6|7 * * *}.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    static List<CronExpression> parseAll(String text) {
        List<CronExpression> expressions = new ArrayList<>();
        for (String alternative : splitNonEmpty(text, "\\|\\|")) {
            List<List<String>> fields = splitNonEmpty(expandNickname(alternative.trim()), "\\s+").stream()
                    .map(field -> splitNonEmpty(field, "\\|"))
                    .toList();
            if (fields.size() != CronField.values().length) {
                throw new IllegalArgumentException("it must have 5 fields, but has " + fields.size());
            }
            int count = fields.stream().mapToInt(List::size).max().orElseThrow();
            if (fields.stream().anyMatch(field -> field.size() != 1 && field.size() != count)) {
                throw new IllegalArgumentException("all fields with '|' must have the same number of alternatives");
            }
            for (int index = 0; index < count; index++) {
                expressions.add(parseAlternative(fields, index));
            }
        }
        return List.copyOf(expressions);
    }

    /** Splits the text and ignores trailing separators, as earlier releases did. Never returns an empty list. */
    private static List<String> splitNonEmpty(String text, String separator) {
        List<String> parts = List.of(text.split(separator, 0));
        return parts.isEmpty() ? List.of("") : parts;
    }

    private static String expandNickname(String text) {
        if (!text.startsWith("@")) {
            return text;
        }
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "@yearly", "@annually" -> "0 0 1 1 *";
            case "@monthly" -> "0 0 1 * *";
            case "@weekly" -> "0 0 * * 0";
            case "@daily", "@midnight" -> "0 0 * * *";
            case "@hourly" -> "0 * * * *";
            default ->
                throw new IllegalArgumentException(
                        "the nicknames are @yearly, @annually, @monthly, @weekly, @daily, @midnight and @hourly");
        };
    }

    private static CronExpression parseAlternative(List<List<String>> fields, int alternative) {
        List<ParsedField> parsed = new ArrayList<>();
        for (CronField field : CronField.values()) {
            List<String> texts = fields.get(parsed.size());
            parsed.add(field.parse(texts.get(texts.size() == 1 ? 0 : alternative)));
        }
        boolean requiresBothDayFields =
                parsed.get(2).startsWithStar() || parsed.get(4).startsWithStar();
        return new CronExpression(
                parsed.get(0), parsed.get(1), parsed.get(2), parsed.get(3), parsed.get(4), requiresBothDayFields);
    }

    /**
     * Returns this expression as earlier releases interpret it: a date needs to match only one of the day fields,
     * unless one of them is exactly {@code *}.
     */
    CronExpression withLegacyDayRule() {
        return new CronExpression(
                minutes, hours, daysOfMonth, months, daysOfWeek, daysOfMonth.isStar() || daysOfWeek.isStar());
    }

    /** Returns whether cron(8) treats this as a job at a particular time, rather than as a wildcard job. */
    boolean isAtFixedTime() {
        return !minutes.startsWithStar() && !hours.startsWithStar();
    }

    /** Returns the first matching minute after a time, or null if there is none up to the end of {@code lastYear}. */
    @Nullable
    LocalDateTime nextMatchAfter(LocalDateTime after, int lastYear) {
        LocalDateTime time = after.truncatedTo(ChronoUnit.MINUTES).plusMinutes(1);
        while (time.getYear() <= lastYear) {
            LocalDate date = time.toLocalDate();
            if (!months.contains(date.getMonthValue())) {
                time = date.withDayOfMonth(1).plusMonths(1).atStartOfDay();
            } else if (!matchesDay(date)) {
                time = date.plusDays(1).atStartOfDay();
            } else if (!hours.contains(time.getHour())) {
                time = time.withMinute(0).plusHours(1);
            } else if (!minutes.contains(time.getMinute())) {
                time = time.plusMinutes(1);
            } else {
                return time;
            }
        }
        return null;
    }

    private boolean matchesDay(LocalDate date) {
        boolean matchesDayOfMonth = daysOfMonth.contains(date.getDayOfMonth());
        boolean matchesDayOfWeek = daysOfWeek.contains(date.getDayOfWeek().getValue() % 7);
        return requiresBothDayFields ? matchesDayOfMonth && matchesDayOfWeek : matchesDayOfMonth || matchesDayOfWeek;
    }

    String toText() {
        return String.join(" ", minutes.text(), hours.text(), daysOfMonth.text(), months.text(), daysOfWeek.text());
    }
}
