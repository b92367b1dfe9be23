package dev.muster.benchmarks.process;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Key-value pairs on one line, such as {@code rate=12.5 sent=100}, which carry the parameters and results of commands
 * between parent and child. Values must not contain spaces. Immutable.
 */
public final class NamedValues {
    private static final NamedValues EMPTY = new NamedValues(Map.of());

    private final Map<String, String> values;

    private NamedValues(Map<String, String> values) {
        this.values = values;
    }

    public static NamedValues empty() {
        return EMPTY;
    }

    /** Parses the format of {@link #toString}. */
    public static NamedValues parse(String line) {
        NamedValues parsed = EMPTY;
        for (String pair : line.trim().split(" +", -1)) {
            int equals = pair.indexOf('=');
            if (equals > 0) {
                parsed = parsed.with(pair.substring(0, equals), pair.substring(equals + 1));
            }
        }
        return parsed;
    }

    /** Returns a copy with the given value added or replaced. Doubles are written with three decimals. */
    public NamedValues with(String name, Object value) {
        Map<String, String> copy = new LinkedHashMap<>(values);
        copy.put(name, value instanceof Double number ? String.format(Locale.ROOT, "%.3f", number) : value.toString());
        return new NamedValues(Collections.unmodifiableMap(copy));
    }

    public String getString(String name) {
        String value = values.get(name);
        if (value == null) {
            throw new IllegalArgumentException("Missing value " + name + " in [" + this + "]");
        }
        return value;
    }

    public Set<String> names() {
        return values.keySet();
    }

    public int getInt(String name) {
        return Integer.parseInt(getString(name));
    }

    public double getDouble(String name) {
        return Double.parseDouble(getString(name));
    }

    @Override
    public String toString() {
        StringBuilder line = new StringBuilder();
        values.forEach((name, value) ->
                line.append(line.isEmpty() ? "" : " ").append(name).append('=').append(value));
        return line.toString();
    }
}
