package dev.muster.entities.delivery;

import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;

/** The five fields of a cron expression, in order, and the parser for their common syntax. */
enum CronField {
    MINUTE("minute", 0, 59, List.of()),
    HOUR("hour", 0, 23, List.of()),
    DAY_OF_MONTH("day of month", 1, 31, List.of()),
    MONTH("month", 1, 12, List.of("JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC")),
    DAY_OF_WEEK("day of week", 0, 7, List.of("SUN", "MON", "TUE", "WED", "THU", "FRI", "SAT"));

    /**
     * A parsed field.
     *
     * @param bits has bit n set if the value n matches
     * @param text the field in the numeric form in which it is stored
     */
    record ParsedField(long bits, String text) {
        boolean contains(int value) {
            return (bits >>> value & 1) != 0;
        }

        boolean startsWithStar() {
            return text.startsWith("*");
        }

        boolean isStar() {
            return text.equals("*");
        }
    }

    private final String label;
    private final int min;
    private final int max;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    private final List<String> names;

    CronField(String label, int min, int max, List<String> names) {
        this.label = label;
        this.min = min;
        this.max = max;
        this.names = names;
    }

    /** Parses a list of values, ranges and steps, or throws {@link IllegalArgumentException}. */
    ParsedField parse(String field) {
        long bits = 0;
        StringJoiner text = new StringJoiner(",");
        for (String item : field.toUpperCase(Locale.ROOT).split(",", -1)) {
            ParsedField parsedField = parseItem(withoutIgnoredSuffix(item.trim()));
            bits |= parsedField.bits();
            text.add(parsedField.text());
        }
        return new ParsedField(bits, text.toString());
    }

    /** Removes a stray suffix, as in {@code 1-5-} or {@code 1-9/2/1}, which earlier releases accepted and ignored. */
    private static String withoutIgnoredSuffix(String item) {
        int secondSlash = item.indexOf('/', item.indexOf('/') + 1);
        if (secondSlash >= 0 && item.contains("-")) {
            return item.substring(0, secondSlash);
        }
        int end = item.length();
        while (end > 0 && (item.charAt(end - 1) == '-' || item.charAt(end - 1) == '/')) {
            end--;
        }
        String rest = item.substring(0, end);
        return end < item.length() && rest.indexOf(item.charAt(end)) >= 0 ? rest : item;
    }

    private ParsedField parseItem(String item) {
        int slash = item.indexOf('/');
        String range = slash < 0 ? item : item.substring(0, slash);
        int step = slash < 0 ? 1 : parseStep(item.substring(slash + 1));
        if (range.trim().equals("*") || (slash >= 0 && range.trim().isEmpty())) {
            return selectRange(min, max, step, "*");
        }
        int dash = range.indexOf('-');
        int first = parseValue(dash < 0 ? range : range.substring(0, dash));
        if (dash < 0) {
            first = this == DAY_OF_WEEK ? first % 7 : first;
            return slash < 0
                    ? selectRange(first, first, 1, Integer.toString(first))
                    : selectRange(first, max, step, step == 1 ? first + "-" + max : Integer.toString(first));
        }
        int last = parseValue(range.substring(dash + 1));
        if (this == DAY_OF_WEEK && first > last) { // Sunday is both 0 and 7, so it can begin or end a range.
            first = first == 7 ? 0 : first;
            last = last == 0 && first > 0 ? 7 : last;
        }
        if (first > last) {
            throw new IllegalArgumentException(
                    "a range of the " + label + " must ascend; write a list of two ranges instead");
        }
        return selectRange(first, last, step, first + "-" + last);
    }

    private ParsedField selectRange(int first, int last, int step, String range) {
        long bits = 0;
        for (int value = first; value <= last; value += step) {
            bits |= 1L << (this == DAY_OF_WEEK ? value % 7 : value);
        }
        // A step that spans the whole field is stored as the single value that it selects.
        if (step > max || (Long.bitCount(bits) == 1 && !range.equals("*"))) {
            return new ParsedField(bits, Integer.toString(first));
        }
        return new ParsedField(bits, step == 1 ? range : range + "/" + step);
    }

    private int parseValue(String text) {
        int index = names.indexOf(text);
        int value = index >= 0 ? min + index : parseNumber(text);
        if (value < min || value > max) {
            String orName = names.isEmpty() ? "" : " or one of " + String.join(", ", names);
            throw new IllegalArgumentException(
                    "the " + label + " must be a number from " + min + " to " + max + orName);
        }
        return value;
    }

    private int parseStep(String text) {
        int step = parseNumber(text);
        int maxStep = this == DAY_OF_WEEK ? max : max - min + 1;
        if (step < 1 || step > maxStep) {
            throw new IllegalArgumentException("a step of the " + label + " must be a number from 1 to " + maxStep);
        }
        return step;
    }

    /** Parses an integer. Returns -1, which is outside every field's range, if the text is not a number. */
    private static int parseNumber(String text) {
        try {
            return Integer.parseInt(text.trim());
        } catch (NumberFormatException notANumber) {
            return -1;
        }
    }
}
